//! Bulk operations. One statement selects and stores the members, which are then processed in chunks. Each chunk has
//! its own transaction and audit record.
//!
//! The remaining members are the remaining work. A claim is only a row lock, so another process can resume immediately
//! after kill -9 or a lost connection.

mod canary;
mod look;
mod reserve;
mod standing;
mod warnings;

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

pub use self::canary::{canary, choose_canary, keep_judgement, waiting};
pub use self::look::{Kinds, Span, kinds_of, page, seen, size};
pub use self::reserve::reserved;
pub use self::standing::{Operation, ResultGroup, operation, results, totals};
pub use self::warnings::warnings;
use super::operations::{self, Totals};
use crate::domain::change::{Action, ItemResult, Outcome, Tally};
use crate::domain::filter::{DeadLetterFilter, WorkFilter};
use crate::domain::printed::command;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::batch::Inline;
use crate::store::postgres::change::{AuditedTx, Mode, Request};
use crate::store::postgres::read::read;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::filters::{self, FilterContext, on_dead_letters, on_work_rows};
use crate::store::service::judged;
use crate::store::service::writes::dispositions;

/// The number of ids sent per statement. There may be a million, and memory is bounded.
const PORTION: usize = 20_000;

/// How the members of an operation are selected.
#[derive(Clone, Debug)]
pub enum Members {
    /// The dead letters that pass a filter.
    DeadLetters(Box<DeadLetterFilter>),
    /// One matching dead letter per message. The flag includes messages that were already recovered.
    Messages(Box<DeadLetterFilter>, bool),
    /// The matching dead letters that the service's sweep for this generation would take.
    Swept(Box<DeadLetterFilter>, String),
    /// The matching dead letters that were recovered or given up.
    Finished(Box<DeadLetterFilter>),
    /// The dead letters that an operation purged.
    Purged(Uuid),
    /// The unprocessed work rows that pass a filter.
    WorkRows(Box<WorkFilter>),
    /// The rows that quarantines of a stream have parked.
    Quarantined(Uuid),
    /// Work rows, in one table or any, and their followers.
    Tails(Vec<Uuid>, Option<WorkTable>),
    /// Explicit ids, each judged when its turn comes.
    Ids(Vec<Uuid>),
    /// The items that another operation changed.
    DoneBy {
        operation: Uuid,
        /// Whether its items are named by their message rather than by their dead letter.
        by_message: bool,
    },
}

/// A planned operation.
#[derive(Clone, Debug, FromRow)]
pub struct Plan {
    pub members: i64,
    /// A hash of the action, parameters and members.
    pub digest: String,
    /// Whether the plan needs a second person's approval before it may run.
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

/// The result of one attempt at a chunk.
#[derive(Clone, Debug)]
pub struct Chunk {
    /// The operation's totals after this chunk. `None` if no item was settled, for example because other sessions hold
    /// the rows or are working on earlier parts of their streams.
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
        Self { ordinals: (0..).take(ids.len()).collect(), ids: ids.to_vec(), table: None }
    }

    /// The members must all have the same table, or no known table.
    fn of(members: &[Member]) -> Self {
        let table = members.first().and_then(|member| member.work_table.as_deref());
        let (ordinals, ids) = members.iter().map(|member| (member.ordinal, member.id)).unzip();
        Self { ordinals, ids, table: table.and_then(WorkTable::from_wh_name) }
    }

    pub fn retain(&mut self, keep: impl Fn(Uuid) -> bool) {
        let members = std::mem::take(&mut self.ordinals).into_iter().zip(std::mem::take(&mut self.ids));
        (self.ordinals, self.ids) = members.filter(|(_, id)| keep(*id)).unzip();
    }
}

/// The leading members that share a table. Tables are kept apart because the same id may exist in two.
fn of_one_table<T>(members: &[T], table: impl Fn(&T) -> Option<&str>) -> &[T] {
    let first = members.first().and_then(&table);
    let end = members.iter().position(|member| table(member) != first).unwrap_or(members.len());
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
/// Members are in stream order. A promote reverses that, because removing a row lets its followers run.
pub async fn choose(tx: &mut AuditedTx<'_>, members: &Members, action: Action) -> Result<u64> {
    let operation = tx.operation_id();
    let last_first = action == Action::Promote;
    let choose = match members {
        Members::Ids(ids) => {
            let (note, order) = match (last_first, tx.capabilities().dead_letters()) {
                (true, _) => {
                    (sql!("record/bulk/choose_ids.sql"), Some(sql!("record/bulk/order_ids_to_promote.sql")))
                }
                (false, true) => {
                    let order = sql!("record/bulk/order_ids_of_dead_letters.sql");
                    (sql!("record/bulk/choose_ids_of_dead_letters.sql"), Some(order))
                }
                (false, false) => (sql!("record/bulk/choose_ids.sql"), None),
            };
            let mut first = if order.is_some() { i32::MIN } else { 0 };
            for portion in ids.chunks(PORTION) {
                let note = statement(note).bind(operation).bind(portion.to_vec()).bind(first);
                tx.execute("note the ids", note).await?;
                first = first.saturating_add(i32::try_from(portion.len()).unwrap_or(i32::MAX));
            }
            let Some(order) = order else { return Ok(ids.len() as u64) };
            statement(order).bind(operation)
        }
        Members::Quarantined(stream) => statement(sql!("record/bulk/choose_quarantined.sql"))
            .bind(operation)
            .bind(tx.capabilities().service.clone())
            .bind(stream.to_string()),
        Members::Tails(heads, table) => statement(sql!("record/bulk/choose_tails.sql"))
            .bind(operation)
            .bind(heads.clone())
            .bind(table.map(|table| vec![table.wh_name()])),
        Members::DoneBy { operation: undone, by_message } => {
            statement(sql!("record/bulk/choose_done.sql")).bind(operation).bind(*undone).bind(*by_message)
        }
        Members::DeadLetters(filter) => {
            passing(tx, on_dead_letters!("record/bulk/choose_dead_letters.sql"), filter).await?
        }
        Members::Messages(filter, came_back) => {
            let holds_older = tx.capabilities().recovery().follows_message;
            passing(tx, on_dead_letters!("record/bulk/choose_messages.sql"), filter)
                .await?
                .bind(*came_back)
                .bind(holds_older)
        }
        Members::Swept(filter, generation) => {
            let left_alone = dispositions::left_by_sweep(tx);
            passing(tx, on_dead_letters!("record/bulk/choose_swept.sql"), filter)
                .await?
                .bind(generation.clone())
                .bind(left_alone)
        }
        Members::Finished(filter) => {
            passing(tx, on_dead_letters!("record/bulk/choose_finished.sql"), filter).await?
        }
        Members::Purged(purge) => {
            statement(sql!("record/bulk/choose_purged.sql")).bind(operation).bind(*purge)
        }
        Members::WorkRows(filter) => {
            let admitted = judged::work_rows(tx, filter).await?;
            let keys = on_work_rows(tx, filter, sql!("record/bulk/work_row_keys.sql"));
            let sql = [sql!("record/bulk/choose_work_rows.sql"), &keys, ") AS c"].concat();
            filters::work_rows(sql, filter, &admitted, tx.now()).bind(operation).bind(last_first)
        }
    };
    tx.execute("choose the members", choose).await
}

/// Binds `filter` and the operation to a statement that selects dead letters.
async fn passing(
    tx: &mut AuditedTx<'_>,
    choose: &'static str,
    filter: &DeadLetterFilter,
) -> Result<Statement> {
    tx.capabilities().require_dead_letters()?;
    let (admitted, _) = judged::dead_letters(tx, filter, false).await?;
    Ok(filters::dead_letters(choose, filter, &admitted, FilterContext::by(tx)).bind(tx.operation_id()))
}

/// Removes all members so that this transaction can process them. Each claim covers one work table.
pub async fn take_all(tx: &mut AuditedTx<'_>) -> Result<Vec<Claim>> {
    let take = statement(sql!("record/bulk/take_all.sql")).bind(tx.operation_id());
    let mut members: Vec<Member> = tx.rows("take the members", take).await?;
    members.sort_unstable_by_key(|member| member.ordinal);
    let of_one = members.chunk_by(|one, next| one.work_table == next.work_table);
    Ok(of_one.map(Claim::of).collect())
}

/// Finishes planning the transaction's operation.
pub(in crate::store) async fn keep(tx: &mut AuditedTx<'_>) -> Result<Plan> {
    let keep =
        statement(sql!("record/bulk/plan.sql")).bind(tx.operation_id()).bind(Json(tx.parameters().clone()));
    tx.row("keep the plan", keep).await
}

impl Store {
    /// Processes the next chunk: a window of `limit` ordinals that starts at the first member at or after `from` and
    /// ends before `below`. Returns `None` if no member is left between these two.
    ///
    /// `work` returns one outcome per member, in order, and pending ones stay members. Fails with conflict (6) if the
    /// operation has ended meanwhile. Any failure rolls back the whole chunk.
    pub async fn chunk(
        &mut self,
        request: &Request,
        by: &Attribution,
        (from, below): (i32, Option<i32>),
        limit: i32,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>, &Claim) -> Result<Vec<Outcome>>,
    ) -> Result<Option<Chunk>> {
        self.transact(request, Mode::Apply, async |tx| {
            let operation = tx.operation_id();
            let doing = "claim the next items";
            // Before claiming, wait for any session that is ending the operation.
            let share = Inline::new(sql!("record/bulk/share.sql")).id(operation);
            let claim = Inline::new(sql!("record/bulk/claim.sql"))
                .id(operation)
                .int(from)
                .int(limit)
                .int(below.unwrap_or(i32::MAX));
            let [_, claimed] = tx.batch(doing, [share, claim]).await?;
            let claimed: Vec<ClaimRow> = read(doing, &claimed)?;
            let Some(first) = claimed.first().map(|one| one.first) else { return Ok(None) };
            let of_one = of_one_table(&claimed, |one| one.work_table.as_deref());
            let next = match of_one.last().and_then(|last| last.ordinal) {
                Some(last) if of_one.len() < claimed.len() => last.saturating_add(1),
                _ => first.saturating_add(limit),
            };
            let taken = of_one.iter().filter(|one| one.taken);
            let (ordinals, ids): (Vec<i32>, Vec<Uuid>) =
                taken.filter_map(|one| one.ordinal.zip(one.id)).unzip();
            let table = of_one.first().and_then(|one| one.work_table.as_deref());
            let claim = Claim { ordinals, ids, table: table.and_then(WorkTable::from_wh_name) };
            let Some(&number) = claim.ordinals.first() else {
                return Ok(Some(Chunk { tally: None, next }));
            };
            tx.begin_chunk(number);
            reserve::give_back_claimed(tx, &claim.ordinals).await?;
            let outcomes = work(tx, &claim).await?;
            if outcomes.len() != claim.ids.len() {
                return Err(Error::bug("a chunk lost an item"));
            }
            let settled = claim.ordinals.into_iter().zip(outcomes);
            let (ordinals, outcomes): (Vec<i32>, Vec<Outcome>) =
                settled.filter(|(_, outcome)| outcome.result != ItemResult::Pending).unzip();
            if ordinals.is_empty() {
                tx.keep_nothing();
                return Ok(Some(Chunk { tally: None, next }));
            }
            let tally = settle(tx, by, &ordinals, &outcomes).await?;
            Ok(Some(Chunk { tally: Some(tally), next }))
        })
        .await
        .map_err(Error::from)
    }

    /// Cancels the rest of an operation and returns its totals. Fails with conflict (6) if it has already ended, or if
    /// a chunk outlasts the lock timeout.
    pub async fn cancel_operation(&mut self, request: &Request, by: &Attribution) -> Result<Tally> {
        self.unreserve(request, by).await?;
        self.transact(request, Mode::Apply, async |tx| {
            let stop = statement(sql!("record/bulk/stop.sql")).bind(tx.operation_id());
            tx.execute("wait for the chunks that are on their way", stop).await?;
            lock_operation(tx).await?;
            let cancel = statement(sql!("record/bulk/cancel.sql")).bind(tx.operation_id());
            tx.execute("leave the rest undone", cancel).await?;
            append_audit(tx, by).await?;
            let operation = tx.operation_id();
            standing::totals(tx, operation).await?.ok_or_else(|| Error::bug("the operation is gone"))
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
        let count = outcomes.iter().filter(|outcome| outcome.result == result).count();
        i32::try_from(count).unwrap_or(i32::MAX)
    };
    let operation = tx.operation_id();
    let doing = "record the totals";
    let take_out = Inline::new(sql!("record/bulk/take_out.sql"))
        .id(operation)
        .ints(ordinals)
        .int(ordinals.first().copied().unwrap_or_default())
        .int(ordinals.last().copied().unwrap_or_default());
    // This statement locks the operation's row until the commit, so it comes late.
    let end = Inline::new(sql!("record/bulk/end_chunk.sql"))
        .id(operation)
        .int(count(ItemResult::Done))
        .int(count(ItemResult::Skipped))
        .int(count(ItemResult::Failed));
    let [_, totals] = tx.batch(doing, [take_out, end]).await?;
    let totals: Vec<Totals> = read(doing, &totals)?;
    let Some(totals) = totals.first() else { return Err(has_ended(operation)) };
    append_audit(tx, by).await?;
    Ok(totals.tally())
}

/// Locks the operation, unless it has ended.
pub(super) async fn lock_operation(tx: &mut AuditedTx<'_>) -> Result<()> {
    let operation = tx.operation_id();
    let lock = statement(sql!("record/bulk/lock_operation.sql")).bind(operation);
    let locked: Vec<Uuid> = tx.ids("look at the operation", lock).await?;
    if locked.is_empty() { Err(has_ended(operation)) } else { Ok(()) }
}

fn has_ended(operation: Uuid) -> Error {
    Error::new(ExitStatus::Conflict, "the operation has ended: it was cancelled, or all of it is done")
        .hint(format!("run {}", command!("operation show {operation}")))
}

/// Appends to the audit chain. The chain's lock must be the last that the transaction takes.
pub(in crate::store) async fn append_audit(tx: &mut AuditedTx<'_>, by: &Attribution) -> Result<()> {
    tx.learn_xid().await?;
    let append = statement(sql!("record/bulk/append_audit.sql"))
        .bind(tx.operation_id())
        .bind(tx.chunk())
        .bind(Json(by.record.clone()));
    let appended = tx.raw_rows("write the audit record", append).await;
    appended.map(drop).map_err(|error| operations::audit_failure(tx, error))
}
