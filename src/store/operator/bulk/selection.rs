//! Selects the members of an operation, and stores or returns them.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use super::members::bind_filter;
use super::{MemberClaim, MemberSelection, OperationMember};
use crate::domain::change::ChangeAction;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::operator::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, MATCHING, around_work_rows};
use crate::store::service::writes::dispositions;

queries! {
    // Stores a batch of ids as members, in the given order. They are resolved when their turn
    // comes. Negative ordinals stage them for `ORDER_IDS_TO_PROMOTE`.
    // $1 operation  $2 ids  $3 ordinal of the first
    CHOOSE_IDS = ["
        INSERT INTO whizbang_operator.members (operation_id, ordinal, id)
        SELECT $1, $3::int + given.ordinal::int - 1, given.id
        FROM unnest($2::uuid[]) WITH ORDINALITY AS given (id, ordinal)"];

    ORDER_IDS_TO_PROMOTE = [include_str!("order_ids_to_promote.sql")];
    ORDER_IDS_OF_DEAD_LETTERS = [include_str!("order_ids_of_dead_letters.sql")],
        needs: ["wh_dead_letters"];
    CHOOSE_IDS_OF_DEAD_LETTERS = [include_str!("choose_ids_of_dead_letters.sql")],
        needs: ["wh_dead_letters"];
    CHOOSE_QUARANTINED = [include_str!("choose_quarantined.sql")];
    CHOOSE_WITH_FOLLOWERS = [include_str!("choose_tails.sql")];

    // Stores an operation's done items as the members of its undo. They are in reverse order, so
    // that a stream does not run until its head is restored. An ordinal n becomes -1 - n, which
    // shows which item was undone (see undo/items.sql).
    // $1 operation  $2 the operation to undo
    // $3 whether its items are named by their message rather than their dead letter
    CHOOSE_DONE = ["
        INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, stream_id)
        SELECT $1, -1 - i.ordinal, CASE WHEN $3 THEN i.message_id ELSE i.dead_letter_id END,
               i.source_table, i.stream_id
        FROM whizbang_operator.items AS i
        WHERE i.operation_id = $2 AND i.result = 'done'"];

    CHOOSE_DEAD_LETTERS =
        [FILTERED_DEAD_LETTERS, MATCHING, include_str!("choose_dead_letters.sql")],
        needs: ["wh_dead_letters"];
    CHOOSE_SWEPT = [FILTERED_DEAD_LETTERS, include_str!("choose_swept.sql")],
        needs: ["wh_dead_letters"];

    // Like `CHOOSE_DEAD_LETTERS`, for dead letters that were given up or recovered. The filter's
    // minimum age also applies to the recovery.
    // $20 operation
    CHOOSE_FINISHED = [FILTERED_DEAD_LETTERS, "
        INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
        SELECT $20, row_number() OVER (ORDER BY d.stream_id, d.source_id, d.dead_letter_id) - 1,
               d.dead_letter_id, d.source_table, d.source_id, d.stream_id
        FROM passing AS d
        WHERE d.recovered_at < $11 OR d.recovered_at IS NULL AND d.recovery_status IN (3, 4)"],
        needs: ["wh_dead_letters"];

    // Stores the dead letters that a purge deleted as members.
    // $1 operation  $2 the purge
    CHOOSE_PURGED = ["
        INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
        SELECT $1, row_number() OVER (ORDER BY i.ordinal) - 1,
               i.dead_letter_id, i.source_table, i.message_id, i.stream_id
        FROM whizbang_operator.items AS i
        WHERE i.operation_id = $2 AND i.result = 'done' AND i.dead_letter_id IS NOT NULL"];

    // The rows of one work table that the enclosing statement stores as members.
    WORK_ROW_KEYS = around_work_rows(include_str!("choose_work_rows.sql"), concat!("
        SELECT p.source_table, p.message_id, p.stream_id, p.created_at
        FROM passing AS p
        WHERE ", include_str!("work_row_no_op.sql"), " IS NULL"), ") AS c");

    // Removes the given members.
    // $1 operation  $2 ids
    DROP_MEMBERS = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $1 AND m.id = ANY ($2::uuid[])"];

    // Removes all members except the given ones.
    // $1 operation  $2 the ids to keep  $3 their work tables, or empty texts
    DROP_OTHER_MEMBERS = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $1 AND NOT EXISTS (
            SELECT FROM unnest($2::uuid[], $3::text[]) AS kept (id, source_table)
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
    let operation = tx.operation_id();
    let select = match selection {
        MemberSelection::Ids(ids) => return store_ids(tx, ids, action).await,
        selection => selection_statement(tx, operation, selection, action).await?,
    };
    tx.execute("select the items", select).await
}

/// Stores explicit ids as members, and returns their number. If they have to be reordered, they are
/// staged under negative ordinals first.
async fn store_ids(tx: &mut AuditedTx<'_>, ids: &[Uuid], action: ChangeAction) -> Result<u64> {
    let operation = tx.operation_id();
    let (insert, reorder) = if action == ChangeAction::Promote {
        (CHOOSE_IDS, Some(ORDER_IDS_TO_PROMOTE))
    } else if tx.capabilities().has_dead_letters() {
        (CHOOSE_IDS_OF_DEAD_LETTERS, Some(ORDER_IDS_OF_DEAD_LETTERS))
    } else {
        (CHOOSE_IDS, None)
    };

    let mut first_ordinal = if reorder.is_some() { i32::MIN } else { 0 };
    for batch in ids.chunks(IDS_PER_STATEMENT) {
        let insert = statement(insert)
            .bind(operation)
            .bind(batch.to_vec())
            .bind(first_ordinal);
        tx.execute("record the ids", insert).await?;
        first_ordinal =
            first_ordinal.saturating_add(i32::try_from(batch.len()).unwrap_or(i32::MAX));
    }

    match reorder {
        Some(reorder) => {
            tx.execute("select the items", statement(reorder).bind(operation))
                .await
        }
        None => Ok(ids.len() as u64),
    }
}

/// Like [`select_members`], but returns the members instead of storing them, so it needs no write
/// privilege.
pub async fn preview_members(
    tx: &mut ReadTx<'_>,
    selection: &MemberSelection,
    action: ChangeAction,
) -> Result<Vec<MemberClaim>> {
    if let MemberSelection::Ids(ids) = selection {
        return Ok(vec![MemberClaim::from_ids(ids)]);
    }

    // Every selection is an INSERT .. SELECT with the same leading columns.
    let select = selection_statement(tx, Uuid::nil(), selection, action)
        .await?
        .without_insert();
    let mut selected = Vec::new();
    tx.for_each_row("select the items", select, |SelectedMember(member)| {
        selected.push(member);
    })
    .await?;

    Ok(MemberClaim::split_by_table(selected))
}

/// A member as a selection would insert it: operation, ordinal, id, table and, except in an undo,
/// the message id.
struct SelectedMember(OperationMember);

impl FromRow<'_, PgRow> for SelectedMember {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let ordinal = row
            .try_get::<i32, _>(1)
            .or_else(|_| row.try_get::<i64, _>(1).map(|wide| wide as i32))?;
        let id = row.try_get(2)?;
        let is_work_row = row.len() == 6 && row.try_get::<Option<Uuid>, _>(4)? == Some(id);

        Ok(Self(OperationMember {
            ordinal,
            id,
            work_table: if is_work_row { row.try_get(3)? } else { None },
        }))
    }
}

/// Removes these members, and returns how many there were.
pub async fn drop_members(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<u64> {
    let delete = statement(DROP_MEMBERS)
        .bind(tx.operation_id())
        .bind(ids.to_vec());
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
        .bind(tx.operation_id())
        .bind(ids)
        .bind(tables);
    tx.execute("exclude the unconfirmed items", delete).await
}

/// Builds the statement that stores the members. This does not handle explicit ids.
async fn selection_statement(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    selection: &MemberSelection,
    action: ChangeAction,
) -> Result<Statement> {
    let is_reversed = action == ChangeAction::Promote;
    Ok(match selection {
        MemberSelection::Ids(_) => return Err(Error::bug("explicit ids need no selection")),
        MemberSelection::Quarantined(stream) => statement(CHOOSE_QUARANTINED)
            .bind(operation)
            .bind(tx.service())
            .bind(stream.to_string()),
        MemberSelection::WithFollowers(heads, table) => statement(CHOOSE_WITH_FOLLOWERS)
            .bind(operation)
            .bind(heads.clone())
            .bind(table.map(|table| vec![table.wh_name()])),
        MemberSelection::DoneBy {
            operation: undone,
            by_message,
        } => statement(CHOOSE_DONE)
            .bind(operation)
            .bind(*undone)
            .bind(*by_message),
        MemberSelection::DeadLetters(matching) => matching
            .bind(tx, CHOOSE_DEAD_LETTERS)
            .await?
            .bind(operation),
        MemberSelection::Swept(filter, generation) => {
            let skipped_statuses = dispositions::statuses_skipped_by_sweep(tx);
            bind_filter(tx, CHOOSE_SWEPT, filter)
                .await?
                .bind(operation)
                .bind(generation.clone())
                .bind(skipped_statuses)
        }
        MemberSelection::Finished(filter) => bind_filter(tx, CHOOSE_FINISHED, filter)
            .await?
            .bind(operation),
        MemberSelection::Purged(purge) => statement(CHOOSE_PURGED).bind(operation).bind(*purge),
        MemberSelection::WorkRows(rows) => rows
            .bind(tx, WORK_ROW_KEYS)
            .await?
            .bind(operation)
            .bind(is_reversed),
    })
}
