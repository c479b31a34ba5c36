//! Bulk operations. One statement selects and stores the members, which are then processed in
//! chunks. Each chunk has its own transaction and audit record.
//!
//! The remaining members are the remaining work. A claim is only a row lock, so another process can
//! resume immediately after kill -9 or a lost connection.

mod canary;
mod members;
mod no_ops;
mod progress;
mod reserve;
mod summary;
mod warnings;

use serde_json::Value;
use sqlx::postgres::PgRow;
use sqlx::types::Json;
use sqlx::{FromRow, Row};
use uuid::Uuid;

pub use self::canary::{canary, choose_canary, keep_judgement, waiting};
pub use self::members::Members;
use self::members::bind_filter;
pub use self::no_ops::count_no_ops;
pub use self::progress::{Operation, ResultGroup, operation, results, totals};
pub use self::reserve::reserved;
pub use self::summary::{Kinds, Span, kinds_of, page, seen, size};
pub use self::warnings::{statuses, warnings};
use super::operations::{self, Totals};
use super::repairs;
use crate::domain::change::{Action, ItemResult, Outcome, Tally};
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::{AuditedTx, Mode, Request};
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::fragments::{MATCHING, PASSING, around_work_rows};
use crate::store::service::writes::dispositions;

queries! {
    // Takes the lock of share.sql exclusively, which waits for running chunks.
    // $1 operation
    pub(in crate::store) STOP = ["
        SELECT pg_advisory_xact_lock(hashtext('whizbang_operator.operation'), hashtext($1::uuid::text))"];

    // Stores a batch of ids as members, in the given order. They are resolved when their turn
    // comes. Negative ordinals stage them for order_ids_to_promote.sql.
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
    CHOOSE_TAILS = [include_str!("choose_tails.sql")];

    // Stores an operation's done items as the members of its undo. They are in reverse order, so
    // that a stream does not run until its head is restored. An ordinal n becomes -1 - n, which
    // shows which item was undone (record/undo/items.sql). $1 operation  $2 the operation to undo
    // $3 whether its items are named by their message rather than their dead letter
    CHOOSE_DONE = ["
        INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, stream_id)
        SELECT $1, -1 - i.ordinal, CASE WHEN $3 THEN i.message_id ELSE i.dead_letter_id END, i.source_table, i.stream_id
        FROM whizbang_operator.items AS i
        WHERE i.operation_id = $2 AND i.result = 'done'"];

    CHOOSE_DEAD_LETTERS = [PASSING, MATCHING, include_str!("choose_dead_letters.sql")], needs: ["wh_dead_letters"];
    CHOOSE_SWEPT = [PASSING, include_str!("choose_swept.sql")], needs: ["wh_dead_letters"];

    // Like choose_dead_letters.sql, for dead letters that were given up or recovered. The filter's
    // minimum age also applies to the recovery.
    // $20 operation
    CHOOSE_FINISHED = [PASSING, "
        INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
        SELECT $20, row_number() OVER (ORDER BY d.stream_id, d.source_id, d.dead_letter_id) - 1, d.dead_letter_id, d.source_table,
               d.source_id, d.stream_id
        FROM passing AS d
        WHERE d.recovered_at < $11 OR d.recovered_at IS NULL AND d.recovery_status IN (3, 4)"],
        needs: ["wh_dead_letters"];

    // Stores the dead letters that a purge deleted as members.
    // $1 operation  $2 the purge
    CHOOSE_PURGED = ["
        INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
        SELECT $1, row_number() OVER (ORDER BY i.ordinal) - 1, i.dead_letter_id, i.source_table, i.message_id, i.stream_id
        FROM whizbang_operator.items AS i
        WHERE i.operation_id = $2 AND i.result = 'done' AND i.dead_letter_id IS NOT NULL"];

    // The rows of one work table that the enclosing statement stores as members.
    WORK_ROW_KEYS = around_work_rows(include_str!("choose_work_rows.sql"), concat!("
        SELECT p.source_table, p.message_id, p.stream_id, p.created_at
        FROM passing AS p
        WHERE ", include_str!("work_row_no_op.sql"), " IS NULL"), ") AS c");

    // $1 operation  $2 ids
    DROP_AMONG = ["
        DELETE FROM whizbang_operator.members AS m WHERE m.operation_id = $1 AND m.id = ANY ($2::uuid[])"];

    // $1 operation  $2 the ids to keep  $3 their work tables, or empty texts
    DROP_OTHERS = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $1 AND NOT EXISTS (
            SELECT FROM unnest($2::uuid[], $3::text[]) AS kept (id, source_table)
            WHERE kept.id = m.id AND kept.source_table IN ('', m.source_table)
        )"];

    // Removes and returns all members of an operation that runs in one transaction.
    // $1 operation
    TAKE_ALL = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $1
        RETURNING m.ordinal, m.id, CASE WHEN m.message_id = m.id THEN m.source_table END AS work_table"];

    // Finishes planning an operation. Our schema counts the members, computes the plan's digest and
    // decides whether it needs approval.
    // $1 operation  $2 parameters
    PLAN = ["
        UPDATE whizbang_operator.operations AS o SET state = 'planned', parameters = $2
        WHERE o.operation_id = $1
        RETURNING o.matched AS members, o.plan_digest AS digest, o.state = 'awaiting-approval' AS awaits"];

    // Starts a chunk by taking the operation's lock in shared mode, before any other lock. Ending
    // the operation then waits for running chunks, and new chunks wait for the end. The two-key
    // form avoids the service's one-key locks. Parallel scans are disabled so that a chunk takes no
    // extra CPUs from the service.
    // $1 operation
    SHARE = ["
        SELECT pg_advisory_xact_lock_shared(hashtext('whizbang_operator.operation'), hashtext($1::uuid::text)),
               set_config('max_parallel_workers_per_gather', '0', true)"];

    CLAIM = [include_str!("claim.sql")];

    // Ends an operation and marks its remaining members as cancelled.
    // $1 operation
    CANCEL = ["
        SELECT whizbang_operator.leave_undone($1, 'cancelled', 'the operation was cancelled before it came to this')"];

    // Removes a chunk's members from the remaining work. The redundant range is for the planner,
    // which does not know how many members remain and would otherwise read them all.
    // $1 operation  $2 ordinals  $3 the first  $4 the last
    TAKE_OUT = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $1 AND m.ordinal = ANY ($2) AND m.ordinal BETWEEN $3 AND $4"];

    END_CHUNK = [include_str!("end_chunk.sql")];

    // Locks an operation. Returns no row if it has ended.
    // $1 operation
    LOCK_OPERATION = ["
        SELECT o.operation_id
        FROM whizbang_operator.operations AS o
        WHERE o.operation_id = $1 AND o.state IN ('awaiting-approval', 'planned', 'running')
        FOR NO KEY UPDATE"];

    // Appends the record of a chunk to the audit chain.
    // $1 operation  $2 chunk (null: a record of the whole)  $3 who did it and why
    APPEND_AUDIT = ["SELECT whizbang_operator.append_audit_of_chunk($1, $2, $3) AS sequence"];
}

/// The number of ids sent per statement. There may be a million, and memory is bounded.
const PORTION: usize = 20_000;

/// A planned operation.
#[derive(Clone, Debug, FromRow)]
pub struct Plan {
    pub members: i64,
    /// A hash of the action, parameters and members.
    pub digest: String,
    /// Whether the plan needs approval before it may run.
    pub awaits: bool,
}

/// Who runs a part of an operation, and why. This need not be the person who planned it.
#[derive(Clone, Debug)]
pub struct Attribution {
    /// The recorded fields: actor, os_user, host, reason and ticket.
    pub record: Value,
}

/// The members that a transaction has locked for its chunk.
#[derive(Clone, Debug, Default)]
pub struct Claim {
    pub ordinals: Vec<i32>,
    pub ids: Vec<Uuid>,
    /// The members' work table, if a filter selected them. A bare id may exist in two tables.
    pub table: Option<WorkTable>,
}

/// Up to `size` ordinals, from the first member at or after `from`, and before `below`.
#[derive(Clone, Copy, Debug)]
pub struct Window {
    pub from: i32,
    pub below: Option<i32>,
    pub size: u32,
}

/// The result of one attempt at a chunk.
#[derive(Clone, Debug)]
pub struct Chunk {
    /// The operation's totals after this chunk. `None` if no item was settled, for example because
    /// other sessions hold the rows or are working on earlier parts of their streams.
    pub tally: Option<Tally>,
    /// Where the next search for members begins.
    pub next: i32,
}

#[derive(FromRow)]
struct Member {
    ordinal: i32,
    id: Uuid,
    work_table: Option<String>,
}

impl Claim {
    /// A claim for a few explicit ids, in the given order.
    pub fn named(ids: &[Uuid]) -> Self {
        Self {
            ordinals: (0..).take(ids.len()).collect(),
            ids: ids.to_vec(),
            table: None,
        }
    }

    /// The members must all have the same table, or no known table.
    fn of(members: &[Member]) -> Self {
        let table = members
            .first()
            .and_then(|member| member.work_table.as_deref());
        let (ordinals, ids) = members
            .iter()
            .map(|member| (member.ordinal, member.id))
            .unzip();

        Self {
            ordinals,
            ids,
            table: table.and_then(WorkTable::from_wh_name),
        }
    }

    pub fn retain(&mut self, keep: impl Fn(Uuid) -> bool) {
        let members = std::mem::take(&mut self.ordinals)
            .into_iter()
            .zip(std::mem::take(&mut self.ids));
        (self.ordinals, self.ids) = members.filter(|(_, id)| keep(*id)).unzip();
    }
}

/// The leading members that share a table. Tables are kept apart because the same id may exist in
/// two.
fn of_one_table<T>(members: &[T], table: impl Fn(&T) -> Option<&str>) -> &[T] {
    let first = members.first().and_then(&table);
    let end = members
        .iter()
        .position(|member| table(member) != first)
        .unwrap_or(members.len());
    &members[..end]
}

#[derive(FromRow)]
struct ClaimRow {
    first: i32,
    ordinal: Option<i32>,
    id: Option<Uuid>,
    work_table: Option<String>,
    taken: bool,
}

/// Selects the operation's members in one snapshot, and returns their number.
///
/// Members are in stream order. A promote reverses that, because removing a row lets its followers
/// run.
pub async fn choose(tx: &mut AuditedTx<'_>, members: &Members, action: Action) -> Result<u64> {
    let operation = tx.operation_id();
    let choose = match members {
        Members::Ids(ids) => {
            let (note, order) = match (action == Action::Promote, tx.capabilities().dead_letters())
            {
                (true, _) => (CHOOSE_IDS, Some(ORDER_IDS_TO_PROMOTE)),
                (false, true) => {
                    let order = ORDER_IDS_OF_DEAD_LETTERS;
                    (CHOOSE_IDS_OF_DEAD_LETTERS, Some(order))
                }
                (false, false) => (CHOOSE_IDS, None),
            };
            let mut first = if order.is_some() { i32::MIN } else { 0 };

            for portion in ids.chunks(PORTION) {
                let note = statement(note)
                    .bind(operation)
                    .bind(portion.to_vec())
                    .bind(first);
                tx.execute("record the ids", note).await?;
                first = first.saturating_add(i32::try_from(portion.len()).unwrap_or(i32::MAX));
            }

            let Some(order) = order else {
                return Ok(ids.len() as u64);
            };

            statement(order).bind(operation)
        }
        members => selection(tx, operation, members, action).await?,
    };

    tx.execute("select the items", choose).await
}

/// Like [`choose`], but returns the members instead of storing them, so it needs no write
/// privilege.
pub async fn matches(tx: &mut ReadTx<'_>, members: &Members, action: Action) -> Result<Vec<Claim>> {
    if let Members::Ids(ids) = members {
        return Ok(vec![Claim::named(ids)]);
    }

    // Every selection is an INSERT .. SELECT with the same leading columns.
    let select = selection(tx, Uuid::nil(), members, action)
        .await?
        .without_insert();
    let mut found = Vec::new();
    let take = |Match(member)| found.push(member);
    tx.each("select the items", select, take).await?;
    found.sort_unstable_by_key(|member| member.ordinal);

    Ok(found
        .chunk_by(|one, next| one.work_table == next.work_table)
        .map(Claim::of)
        .collect())
}

/// A member as a selection would insert it: operation, ordinal, id, table and, except in an undo,
/// the message id.
struct Match(Member);

impl FromRow<'_, PgRow> for Match {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let ordinal = row
            .try_get::<i32, _>(1)
            .or_else(|_| row.try_get::<i64, _>(1).map(|wide| wide as i32))?;
        let id = row.try_get(2)?;
        let is_work_row = row.len() == 6 && row.try_get::<Option<Uuid>, _>(4)? == Some(id);

        Ok(Self(Member {
            ordinal,
            id,
            work_table: if is_work_row { row.try_get(3)? } else { None },
        }))
    }
}

/// Removes these members, and returns how many there were.
pub async fn drop_members(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<u64> {
    let drop = statement(DROP_AMONG)
        .bind(tx.operation_id())
        .bind(ids.to_vec());
    tx.execute("leave out the refused items", drop).await
}

/// Removes all other members, and returns how many there were.
pub async fn keep_members(
    tx: &mut AuditedTx<'_>,
    kept: &[(Option<WorkTable>, Uuid)],
) -> Result<u64> {
    let (tables, ids): (Vec<String>, Vec<Uuid>) = kept
        .iter()
        .map(|(table, id)| {
            (
                table.map(WorkTable::wh_name).unwrap_or_default().to_owned(),
                *id,
            )
        })
        .unzip();

    let drop = statement(DROP_OTHERS)
        .bind(tx.operation_id())
        .bind(ids)
        .bind(tables);
    tx.execute("exclude the unconfirmed items", drop).await
}

/// The statement that stores the members, unless they are explicit ids.
async fn selection(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    members: &Members,
    action: Action,
) -> Result<Statement> {
    let last_first = action == Action::Promote;
    Ok(match members {
        Members::Ids(_) => return Err(Error::bug("explicit ids need no selection")),
        Members::Quarantined(stream) => statement(CHOOSE_QUARANTINED)
            .bind(operation)
            .bind(tx.service())
            .bind(stream.to_string()),
        Members::Tails(heads, table) => statement(CHOOSE_TAILS)
            .bind(operation)
            .bind(heads.clone())
            .bind(table.map(|table| vec![table.wh_name()])),
        Members::DoneBy {
            operation: undone,
            by_message,
        } => statement(CHOOSE_DONE)
            .bind(operation)
            .bind(*undone)
            .bind(*by_message),
        Members::DeadLetters(letters) => {
            letters.bind(tx, CHOOSE_DEAD_LETTERS).await?.bind(operation)
        }
        Members::Swept(filter, generation) => {
            let left_alone = dispositions::left_by_sweep(tx);
            let choose = bind_filter(tx, CHOOSE_SWEPT, filter).await?;
            choose
                .bind(operation)
                .bind(generation.clone())
                .bind(left_alone)
        }
        Members::Finished(filter) => bind_filter(tx, CHOOSE_FINISHED, filter)
            .await?
            .bind(operation),
        Members::Purged(purge) => statement(CHOOSE_PURGED).bind(operation).bind(*purge),
        Members::WorkRows(rows) => rows
            .bind(tx, WORK_ROW_KEYS)
            .await?
            .bind(operation)
            .bind(last_first),
    })
}

/// Removes all members so that this transaction can process them. Each claim covers one work table.
pub async fn take_all(tx: &mut AuditedTx<'_>) -> Result<Vec<Claim>> {
    let take = statement(TAKE_ALL).bind(tx.operation_id());
    let mut members: Vec<Member> = tx.rows("claim the operation's items", take).await?;
    members.sort_unstable_by_key(|member| member.ordinal);
    let of_one = members.chunk_by(|one, next| one.work_table == next.work_table);
    Ok(of_one.map(Claim::of).collect())
}

/// Finishes planning the transaction's operation.
pub(in crate::store) async fn keep(tx: &mut AuditedTx<'_>) -> Result<Plan> {
    let keep = statement(PLAN)
        .bind(tx.operation_id())
        .bind(Json(tx.parameters().clone()));
    tx.row("save the plan", keep).await
}

impl Store {
    /// Processes the next chunk. Returns `None` if no member is left in the window.
    ///
    /// `work` returns one outcome per member, in order, and pending ones stay members. Fails with
    /// conflict (6) if the operation has ended meanwhile. Any failure rolls back the whole chunk.
    pub async fn chunk(
        &mut self,
        request: &Request,
        by: &Attribution,
        Window { from, below, size }: Window,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>, &Claim) -> Result<Vec<Outcome>>,
    ) -> Result<Option<Chunk>> {
        let limit = i32::try_from(size).unwrap_or(i32::MAX);
        self.transact(request, Mode::Apply, async |tx| {
            let operation = tx.operation_id();
            let doing = "claim the next items";

            // Before claiming, wait for any session that is ending the operation.
            let share = statement(SHARE).bind(operation);
            let claim = statement(CLAIM)
                .bind(operation)
                .bind(from)
                .bind(limit)
                .bind(below.unwrap_or(i32::MAX));
            let [_, claimed] = tx.batch(doing, [share, claim]).await?;
            let claimed: Vec<ClaimRow> = read(doing, &claimed)?;
            let Some(first) = claimed.first().map(|one| one.first) else {
                return Ok(None);
            };

            let of_one = of_one_table(&claimed, |one| one.work_table.as_deref());
            let next = match of_one.last().and_then(|last| last.ordinal) {
                Some(last) if of_one.len() < claimed.len() => last.saturating_add(1),
                _ => first.saturating_add(limit),
            };
            let taken = of_one.iter().filter(|one| one.taken);
            let (ordinals, ids): (Vec<i32>, Vec<Uuid>) =
                taken.filter_map(|one| one.ordinal.zip(one.id)).unzip();
            let table = of_one.first().and_then(|one| one.work_table.as_deref());
            let claim = Claim {
                ordinals,
                ids,
                table: table.and_then(WorkTable::from_wh_name),
            };
            let Some(&number) = claim.ordinals.first() else {
                return Ok(Some(Chunk { tally: None, next }));
            };

            tx.begin_chunk(number);
            reserve::give_back_claimed(tx, &claim.ordinals).await?;
            let outcomes = work(tx, &claim).await?;
            if outcomes.len() != claim.ids.len() {
                return Err(Error::bug("an item is missing from the chunk's results"));
            }

            let settled = claim.ordinals.into_iter().zip(outcomes);
            let (ordinals, outcomes): (Vec<i32>, Vec<Outcome>) = settled
                .filter(|(_, outcome)| outcome.result != ItemResult::Pending)
                .unzip();

            if ordinals.is_empty() {
                tx.keep_nothing();
                return Ok(Some(Chunk { tally: None, next }));
            }

            let tally = settle(tx, by, &ordinals, &outcomes).await?;
            Ok(Some(Chunk {
                tally: Some(tally),
                next,
            }))
        })
        .await
        .map_err(Error::from)
    }

    /// Cancels the rest of an operation and returns its totals. Fails with conflict (6) if it has
    /// already ended, if it is a repair that may have taken effect, or if a chunk outlasts the lock
    /// timeout.
    pub async fn cancel_operation(&mut self, request: &Request, by: &Attribution) -> Result<Tally> {
        self.unreserve(request, by).await?;
        self.transact(request, Mode::Apply, async |tx| {
            let stop = statement(STOP).bind(tx.operation_id());
            tx.execute("wait for chunks in progress", stop).await?;
            lock_operation(tx).await?;
            repairs::require_no_effect(tx, request).await?;

            let cancel = statement(CANCEL).bind(tx.operation_id());
            tx.execute("cancel the remaining items", cancel).await?;
            append_audit(tx, by).await?;

            let operation = tx.operation_id();
            progress::totals(tx, operation)
                .await?
                .ok_or_else(|| Error::bug("the operation no longer exists"))
        })
        .await
        .map_err(Error::from)
    }
}

/// Records the outcomes of items and adds them to the operation's totals.
pub(in crate::store) async fn settle(
    tx: &mut AuditedTx<'_>,
    by: &Attribution,
    ordinals: &[i32],
    outcomes: &[Outcome],
) -> Result<Tally> {
    operations::settle_items(tx, ordinals, outcomes).await?;
    let count = |result| -> i32 {
        let count = outcomes
            .iter()
            .filter(|outcome| outcome.result == result)
            .count();
        i32::try_from(count).unwrap_or(i32::MAX)
    };

    let operation = tx.operation_id();
    let doing = "record the totals";
    let take_out = statement(TAKE_OUT)
        .bind(operation)
        .bind(ordinals)
        .bind(ordinals.first().copied().unwrap_or_default())
        .bind(ordinals.last().copied().unwrap_or_default());

    // This statement locks the operation's row until the commit, so it comes late.
    let end = statement(END_CHUNK)
        .bind(operation)
        .bind(count(ItemResult::Done))
        .bind(count(ItemResult::Skipped))
        .bind(count(ItemResult::Failed));
    let [_, totals] = tx.batch(doing, [take_out, end]).await?;
    let totals: Vec<Totals> = read(doing, &totals)?;
    let Some(totals) = totals.first() else {
        return Err(has_ended(operation));
    };

    append_audit(tx, by).await?;
    Ok(totals.tally())
}

/// Locks the operation, unless it has ended.
pub(super) async fn lock_operation(tx: &mut AuditedTx<'_>) -> Result<()> {
    let operation = tx.operation_id();
    let lock = statement(LOCK_OPERATION).bind(operation);
    let locked: Vec<Uuid> = tx.ids("read the operation", lock).await?;
    if locked.is_empty() {
        Err(has_ended(operation))
    } else {
        Ok(())
    }
}

fn has_ended(operation: Uuid) -> Error {
    Error::new(
        ExitStatus::Conflict,
        "the operation has already completed or been cancelled",
    )
    .hint(format!("run {}", command!("operation show {operation}")))
}

/// Appends to the audit chain. The chain's lock must be the last that the transaction takes.
pub(in crate::store) async fn append_audit(tx: &mut AuditedTx<'_>, by: &Attribution) -> Result<()> {
    tx.learn_xid().await?;
    let append = statement(APPEND_AUDIT)
        .bind(tx.operation_id())
        .bind(tx.chunk())
        .bind(Json(by.record.clone()));
    let appended = tx.raw_rows("write the audit record", append).await;

    appended
        .map(drop)
        .map_err(|error| operations::audit_failure(tx, error))
}
