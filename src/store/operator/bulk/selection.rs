//! Selects the members of an operation, and stores or returns them.

use uuid::Uuid;

use super::members::bind_filter;
use super::spared::TAILS;
use super::{MemberList, MemberSelection};
use crate::domain::change::ChangeAction;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, MATCHING, around_work_rows};

const INSERT_MEMBERS: &str = include_str!("insert_members.sql");

// The selections. Each is declared twice below: to return its members, and to store them.
const DEAD_LETTERS: &str = include_str!("choose_dead_letters.sql");
const FINISHED: &str = include_str!("choose_finished.sql");
const PURGED: &str = include_str!("choose_purged.sql");
const QUARANTINED: &str = include_str!("choose_quarantined.sql");
const CROWDING: &str = include_str!("choose_crowding.sql");
const WITH_FOLLOWERS: &str = include_str!("choose_tails.sql");
const DONE: &str = include_str!("choose_done.sql");

/// The part of `choose_work_rows.sql` that is repeated for each work table.
const ROWS_OF_ONE_TABLE: &str = concat!(
    include_str!("rows_of_one_table.sql"),
    include_str!("work_row_no_op.sql"),
    " IS NULL AND (SELECT true FROM (",
    include_str!("spared_row.sql"),
    ") AS spared) IS NULL"
);

// Explicit ids. A selection of them follows a part that defines `given`.
const GIVEN_DEAD_LETTERS: &str = include_str!("given_dead_letters.sql");
const GIVEN_IDS: &str = "
    WITH given AS (
        SELECT $first_ordinal::int + g.ordinal::int - 1 AS ordinal, g.id,
               NULL::text AS source_table, NULL::uuid AS message_id, NULL::uuid AS stream_id
        FROM unnest($ids::uuid[]) WITH ORDINALITY AS g (id, ordinal)
    )";
const GIVEN_STAGED: &str = "
    WITH given AS (
        DELETE FROM whizbang_operator.members AS m WHERE m.operation_id = $operation RETURNING m.*
    )";
const AS_GIVEN: &str = "
    SELECT $operation::uuid AS operation_id, g.ordinal, g.id, g.source_table, g.message_id,
           g.stream_id
    FROM given AS g";
const IN_STREAM_ORDER: &str = include_str!("order_ids_of_dead_letters.sql");
const IN_REVERSE_ORDER: &str = include_str!("order_ids_to_promote.sql");

queries! {
    STORE_IDS = [GIVEN_IDS, INSERT_MEMBERS, AS_GIVEN];

    SELECT_IDS_TO_PROMOTE = [GIVEN_IDS, IN_REVERSE_ORDER];
    ORDER_IDS_TO_PROMOTE = [GIVEN_STAGED, INSERT_MEMBERS, IN_REVERSE_ORDER];

    SELECT_IDS_OF_DEAD_LETTERS = [GIVEN_DEAD_LETTERS, IN_STREAM_ORDER], needs: ["wh_dead_letters"];
    STORE_IDS_OF_DEAD_LETTERS = [GIVEN_DEAD_LETTERS, INSERT_MEMBERS, AS_GIVEN],
        needs: ["wh_dead_letters"];
    ORDER_IDS_OF_DEAD_LETTERS = [GIVEN_STAGED, INSERT_MEMBERS, IN_STREAM_ORDER],
        needs: ["wh_dead_letters"];

    SELECT_DEAD_LETTERS = [FILTERED_DEAD_LETTERS, MATCHING, DEAD_LETTERS],
        needs: ["wh_dead_letters"];
    STORE_DEAD_LETTERS = [FILTERED_DEAD_LETTERS, MATCHING, INSERT_MEMBERS, DEAD_LETTERS],
        needs: ["wh_dead_letters"];

    SELECT_FINISHED = [FILTERED_DEAD_LETTERS, FINISHED], needs: ["wh_dead_letters"];
    STORE_FINISHED = [FILTERED_DEAD_LETTERS, INSERT_MEMBERS, FINISHED], needs: ["wh_dead_letters"];

    SELECT_PURGED = [PURGED];
    STORE_PURGED = [INSERT_MEMBERS, PURGED];

    SELECT_QUARANTINED = [QUARANTINED];
    STORE_QUARANTINED = [INSERT_MEMBERS, QUARANTINED];

    SELECT_CROWDING = [CROWDING];
    STORE_CROWDING = [INSERT_MEMBERS, CROWDING];

    SELECT_WITH_FOLLOWERS = [TAILS, WITH_FOLLOWERS];
    STORE_WITH_FOLLOWERS = [TAILS, INSERT_MEMBERS, WITH_FOLLOWERS];

    SELECT_DONE = [DONE];
    STORE_DONE = [INSERT_MEMBERS, DONE];

    SELECT_WORK_ROWS =
        around_work_rows(include_str!("choose_work_rows.sql"), ROWS_OF_ONE_TABLE, ") AS c");
    STORE_WORK_ROWS = around_work_rows(
        concat!(include_str!("insert_members.sql"), include_str!("choose_work_rows.sql")),
        ROWS_OF_ONE_TABLE,
        ") AS c",
    );

    // Removes the given members.
    DROP_MEMBERS = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $operation AND m.id = ANY ($ids::uuid[])"];

    // Removes all members except the given ones.
    DROP_OTHER_MEMBERS = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $operation AND NOT EXISTS (
            SELECT FROM unnest($kept_ids::uuid[], $kept_tables::text[]) AS kept (id, source_table)
            WHERE kept.id = m.id AND kept.source_table IN ('', m.source_table)
        )"];
}

/// The number of ids sent per statement. There may be a million, and memory is bounded.
const IDS_PER_STATEMENT: usize = 20_000;

/// Selects the operation's members in one snapshot, and returns their number.
///
/// Members are in stream order. A promote reverses that, because removing a row lets its followers
/// run.
pub async fn select_members(
    tx: &mut AuditedTx<'_>,
    selection: &MemberSelection,
    action: ChangeAction,
) -> Result<u64> {
    let mode = SelectionMode::Store(tx.operation_id());
    let select = match selection {
        MemberSelection::Ids(ids) => return store_ids(tx, ids, action).await,
        selection => {
            let admitted = selection.find_admitted(tx).await?;
            selection_statement(tx, selection, &admitted, action, mode).await?
        }
    };
    tx.execute("select the items", select).await
}

/// The queries that select explicit ids for a change.
struct IdQueries {
    select: Query,
    store: Query,
    /// Sorts the ids that `store` has staged.
    reorder: Query,
}

impl IdQueries {
    fn choose(action: ChangeAction) -> Self {
        if action == ChangeAction::Promote {
            Self {
                select: SELECT_IDS_TO_PROMOTE,
                store: STORE_IDS,
                reorder: ORDER_IDS_TO_PROMOTE,
            }
        } else {
            Self {
                select: SELECT_IDS_OF_DEAD_LETTERS,
                store: STORE_IDS_OF_DEAD_LETTERS,
                reorder: ORDER_IDS_OF_DEAD_LETTERS,
            }
        }
    }
}

/// Stores explicit ids as members, and returns their number. They are staged under negative
/// ordinals, and then sorted.
async fn store_ids(tx: &mut AuditedTx<'_>, ids: &[Uuid], action: ChangeAction) -> Result<u64> {
    let operation = tx.operation_id();
    let IdQueries { store, reorder, .. } = IdQueries::choose(action);

    let mut first_ordinal = i32::MIN;
    for batch in ids.chunks(IDS_PER_STATEMENT) {
        let insert = statement(store)
            .param("operation", operation)
            .param("ids", batch.to_vec())
            .param("first_ordinal", first_ordinal);
        tx.execute("record the ids", insert).await?;
        first_ordinal =
            first_ordinal.saturating_add(i32::try_from(batch.len()).unwrap_or(i32::MAX));
    }

    let reorder = statement(reorder).param("operation", operation);
    tx.execute("select the items", reorder).await
}

/// Like [`select_members`], but returns the members instead of storing them.
pub async fn list_members(
    tx: &mut ReadTx<'_>,
    selection: &MemberSelection,
    admitted: &AdmittedRows,
    action: ChangeAction,
) -> Result<MemberList> {
    let mode = SelectionMode::Return;
    let select = match selection {
        MemberSelection::Ids(ids) => {
            let first_ordinal = 0;
            statement(IdQueries::choose(action).select)
                .param("operation", mode.operation())
                .param("ids", ids.clone())
                .param("first_ordinal", first_ordinal)
        }
        selection => selection_statement(tx, selection, admitted, action, mode).await?,
    };
    MemberList::fetch(tx, select).await
}

/// Removes these members, and returns how many there were.
pub async fn drop_members(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<u64> {
    let delete = statement(DROP_MEMBERS)
        .param("operation", tx.operation_id())
        .param("ids", ids.to_vec());
    tx.execute("leave out the refused items", delete).await
}

/// Removes all members except `kept`, and returns how many it removed.
pub async fn keep_members(
    tx: &mut AuditedTx<'_>,
    kept: &[(Option<WorkTable>, Uuid)],
) -> Result<u64> {
    let ids = column(kept, |&(_, id)| id);
    let tables = column(kept, |(table, _)| {
        table.map(WorkTable::wh_name).unwrap_or_default().to_owned()
    });
    let delete = statement(DROP_OTHER_MEMBERS)
        .param("operation", tx.operation_id())
        .param("kept_ids", ids)
        .param("kept_tables", tables);
    tx.execute("exclude the unconfirmed items", delete).await
}

/// What a statement does with the members that it selects.
#[derive(Clone, Copy)]
enum SelectionMode {
    Return,
    /// Stores them for this operation.
    Store(Uuid),
}

impl SelectionMode {
    fn pick(self, select: Query, store: Query) -> Query {
        match self {
            Self::Return => select,
            Self::Store(_) => store,
        }
    }

    /// The value of the `operation_id` column, which nothing reads if the members are returned.
    fn operation(self) -> Uuid {
        match self {
            Self::Return => Uuid::nil(),
            Self::Store(operation) => operation,
        }
    }
}

/// Builds the statement that selects the members. This does not handle explicit ids.
async fn selection_statement(
    tx: &mut ReadTx<'_>,
    selection: &MemberSelection,
    admitted: &AdmittedRows,
    action: ChangeAction,
    mode: SelectionMode,
) -> Result<Statement> {
    let operation = mode.operation();

    Ok(match selection {
        MemberSelection::Ids(_) => return Err(Error::bug("explicit ids need no selection")),
        MemberSelection::Quarantined(stream) => {
            let query = mode.pick(SELECT_QUARANTINED, STORE_QUARANTINED);
            statement(query)
                .param("operation", operation)
                .param("service", tx.service())
                .param("stream", stream.to_string())
        }
        MemberSelection::Crowding {
            stream,
            includes_projections,
        } => {
            let rules = tx.rules();
            let includes_projections =
                *includes_projections && rules.has_claim_window(WorkTable::Perspective);
            statement(mode.pick(SELECT_CROWDING, STORE_CROWDING))
                .param("operation", operation)
                .param("includes_outbox", rules.has_claim_window(WorkTable::Outbox))
                .param("includes_inbox", rules.has_claim_window(WorkTable::Inbox))
                .param("includes_projections", includes_projections)
                .param("stream", *stream)
        }
        MemberSelection::WithFollowers(tails) => {
            let query = mode.pick(SELECT_WITH_FOLLOWERS, STORE_WITH_FOLLOWERS);
            tails.bind(tx, query).param("operation", operation)
        }
        MemberSelection::DoneBy {
            operation: undone,
            by_message,
        } => {
            let query = mode.pick(SELECT_DONE, STORE_DONE);
            statement(query)
                .param("operation", operation)
                .param("operation_to_undo", *undone)
                .param("by_message", *by_message)
        }
        MemberSelection::DeadLetters(matching) => {
            let query = mode.pick(SELECT_DEAD_LETTERS, STORE_DEAD_LETTERS);
            matching
                .bind(tx, query, admitted)
                .param("operation", operation)
        }
        MemberSelection::Finished(filter) => {
            let query = mode.pick(SELECT_FINISHED, STORE_FINISHED);
            bind_filter(tx, query, filter, admitted).param("operation", operation)
        }
        MemberSelection::Purged(purge) => {
            let query = mode.pick(SELECT_PURGED, STORE_PURGED);
            statement(query)
                .param("operation", operation)
                .param("purge", *purge)
        }
        MemberSelection::WorkRows(rows) => {
            let query = mode.pick(SELECT_WORK_ROWS, STORE_WORK_ROWS);
            let is_reversed = action == ChangeAction::Promote;
            rows.bind(tx, query, admitted)
                .param("operation", operation)
                .param("is_reversed", is_reversed)
        }
    })
}
