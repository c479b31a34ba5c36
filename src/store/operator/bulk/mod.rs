//! Runs bulk operations. One statement selects and stores the *members*, which are the items that
//! remain to be processed, each with an *ordinal* that gives its position. The members are then
//! processed in chunks, and each chunk has its own transaction and audit record.
//!
//! A claim on members is only a row lock, so another process can resume immediately after kill -9
//! or a lost connection.

mod canary;
mod cancel;
mod member_list;
mod members;
mod no_ops;
mod progress;
mod reserve;
mod selection;
mod spared;
mod summary;
mod warnings;

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

pub use self::canary::{
    CanaryProgress, choose_canary, count_backlog, fetch_canary_progress, preview_canary,
    save_judged_counts,
};
pub use self::cancel::require_no_effect;
pub use self::member_list::MemberList;
pub use self::members::{BreakerRows, MemberSelection, SparedPostponements};
pub use self::no_ops::{count_no_ops, find_handed_over};
pub use self::progress::{
    OperationProgress, OperationStanding, ResultGroup, fetch_changed_paces, fetch_middle_ordinal,
    fetch_operation, fetch_outcomes_from, fetch_results, fetch_standing, fetch_totals,
};
pub use self::reserve::count_reserved;
pub use self::selection::{drop_members, keep_members, list_members, select_members};
pub use self::spared::{SparedRow, find_spared};
pub use self::summary::{GroupSpan, MemberKinds, group_alike, summarize};
pub use self::warnings::{fetch_old_instances_warning, fetch_poison_warning, status_warnings};
use super::operations::{self, OperationTotals};
use crate::domain::change::{ItemOutcome, ItemResult, ItemTally};
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::read::read;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    // Takes the lock of `LOCK_SHARED` exclusively, which waits for running chunks.
    pub(in crate::store) STOP = ["
        SELECT pg_advisory_xact_lock(hashtext('whizbang_operator.operation'),
                                     hashtext($operation::uuid::text))"];

    // Removes and returns all members of an operation that runs in one transaction.
    TAKE_ALL = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $operation
        RETURNING m.ordinal, m.id,
                  CASE WHEN m.message_id = m.id THEN m.source_table END AS work_table"];

    FIRST_MEMBER = ["
        SELECT m.ordinal, m.id,
               CASE WHEN m.message_id = m.id THEN m.source_table END AS work_table
        FROM whizbang_operator.members AS m
        WHERE m.operation_id = $operation
        ORDER BY m.ordinal
        LIMIT 1"];

    // The messages of some streams that an operation has skipped, or failed to change.
    UNCHANGED = ["
        SELECT i.message_id AS id
        FROM whizbang_operator.items AS i
        WHERE i.operation_id = $operation AND i.result IN ('skipped', 'failed')
          AND i.stream_id = ANY ($streams)"];

    // Finishes planning an operation. Our schema counts the members, computes the plan's digest and
    // decides whether it needs approval.
    SAVE_PLAN = ["
        UPDATE whizbang_operator.operations AS o SET state = 'planned', parameters = $parameters
        WHERE o.operation_id = $operation
        RETURNING o.matched AS members, o.plan_digest AS digest,
                  o.state = 'awaiting-approval' AS awaits"];

    // Starts a chunk by taking the operation's lock in shared mode, before any other lock. Ending
    // the operation then waits for running chunks, and new chunks wait for the end. The two-key
    // form avoids the service's one-key locks. Parallel scans are disabled so that a chunk takes no
    // extra CPUs from the service.
    LOCK_SHARED = ["
        SELECT pg_advisory_xact_lock_shared(hashtext('whizbang_operator.operation'),
                                            hashtext($operation::uuid::text)),
               set_config('max_parallel_workers_per_gather', '0', true)"];

    CLAIM = [include_str!("claim.sql")];

    // Removes a chunk's members from the remaining work. The redundant range is for the planner,
    // which does not know how many members remain and would otherwise read them all.
    REMOVE_MEMBERS = ["
        DELETE FROM whizbang_operator.members AS m
        WHERE m.operation_id = $operation AND m.ordinal = ANY ($ordinals)
          AND m.ordinal BETWEEN $first_ordinal AND $last_ordinal"];

    END_CHUNK = [include_str!("end_chunk.sql")];

    // Locks an operation. Returns no row if it has ended.
    LOCK_OPERATION = ["
        SELECT o.operation_id
        FROM whizbang_operator.operations AS o
        WHERE o.operation_id = $operation AND o.state IN ('awaiting-approval', 'planned', 'running')
        FOR NO KEY UPDATE"];

    // Appends the record of a chunk to the audit chain.
    APPEND_AUDIT = ["
        SELECT whizbang_operator.append_audit_of_chunk($operation, $chunk, $attribution)
            AS sequence"];
}

/// A planned operation.
#[derive(Clone, Debug, FromRow)]
pub struct SavedPlan {
    /// The number of members.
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

impl Attribution {
    /// Returns a copy with one more field in its audit record.
    pub fn with_field(&self, field: &str, value: Value) -> Self {
        let mut record = self.record.clone();
        if let Some(fields) = record.as_object_mut() {
            fields.insert(field.to_owned(), value);
        }
        Self { record }
    }
}

/// The members that a transaction has locked for its chunk.
#[derive(Clone, Debug, Default)]
pub struct MemberClaim {
    pub ordinals: Vec<i32>,
    pub ids: Vec<Uuid>,
    /// The members' work table, if a filter selected them. A bare id may exist in two tables.
    pub table: Option<WorkTable>,
}

/// A range of up to `size` ordinals. It starts with the first member at or after `from`, and ends
/// before `below`.
#[derive(Clone, Copy, Debug)]
pub struct OrdinalWindow {
    pub from: i32,
    pub below: Option<i32>,
    pub size: u32,
}

/// The result of one attempt at a chunk.
#[derive(Clone, Debug)]
pub struct ChunkResult {
    /// The operation's totals after this chunk. `None` if no item was settled, for example because
    /// other sessions hold the rows or are working on earlier parts of their streams.
    pub tally: Option<ItemTally>,
    /// The ordinal at which the next search for members begins.
    pub next_ordinal: i32,
}

#[derive(FromRow)]
struct OperationMember {
    ordinal: i32,
    id: Uuid,
    work_table: Option<String>,
}

impl MemberClaim {
    /// Creates a claim for a few explicit ids, in the given order.
    pub fn from_ids(ids: &[Uuid]) -> Self {
        Self {
            ordinals: (0..).take(ids.len()).collect(),
            ids: ids.to_vec(),
            table: None,
        }
    }

    /// Creates a claim for members that all have the same table, or no known table.
    fn from_members(members: &[OperationMember]) -> Self {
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

    /// Splits members into claims that each cover one work table, in the order of their ordinals.
    fn split_by_table(mut members: Vec<OperationMember>) -> Vec<Self> {
        members.sort_unstable_by_key(|member| member.ordinal);
        members
            .chunk_by(|a, b| a.work_table == b.work_table)
            .map(Self::from_members)
            .collect()
    }

    pub fn retain(&mut self, keep: impl Fn(Uuid) -> bool) {
        let members = self.ordinals.iter().copied().zip(self.ids.iter().copied());
        let (ordinals, ids) = members.filter(|&(_, id)| keep(id)).unzip();
        self.ordinals = ordinals;
        self.ids = ids;
    }
}

/// Returns the leading members that share a table. Tables are kept apart because the same id may
/// exist in two.
fn same_table_prefix<T>(members: &[T], table: impl Fn(&T) -> Option<&str>) -> &[T] {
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

/// Removes all members so that this transaction can process them. Each claim covers one work table.
pub async fn take_all(tx: &mut AuditedTx<'_>) -> Result<Vec<MemberClaim>> {
    let delete = statement(TAKE_ALL).param("operation", tx.operation_id());
    let members: Vec<OperationMember> = tx.fetch_all("claim the operation's items", delete).await?;
    Ok(MemberClaim::split_by_table(members))
}

/// Reads the first member of the transaction's operation, if it has one.
pub async fn fetch_first_member(tx: &mut AuditedTx<'_>) -> Result<MemberClaim> {
    let query = statement(FIRST_MEMBER).param("operation", tx.operation_id());
    let members: Vec<OperationMember> = tx.fetch_all("read the selected items", query).await?;
    Ok(MemberClaim::from_members(&members))
}

/// Finds the messages of these streams that earlier chunks have left unchanged.
pub async fn fetch_unchanged_messages(
    tx: &mut AuditedTx<'_>,
    streams: Vec<Uuid>,
) -> Result<Vec<Uuid>> {
    let query = statement(UNCHANGED)
        .param("operation", tx.operation_id())
        .param("streams", streams);
    tx.fetch_ids("read the results of earlier chunks", query)
        .await
}

/// Finishes planning the transaction's operation.
pub(in crate::store) async fn save_plan(tx: &mut AuditedTx<'_>) -> Result<SavedPlan> {
    tx.saves_plan = true;
    let update = statement(SAVE_PLAN)
        .param("operation", tx.operation_id())
        .param("parameters", Json(tx.parameters().clone()));
    tx.fetch_one("save the plan", update).await
}

impl Store {
    /// Processes the next chunk. Returns `None` if no member is left in the window.
    ///
    /// `work` returns one outcome per member, in order. Members whose outcome is pending remain for
    /// a later chunk. Fails with conflict (exit code 6) if the operation has ended meanwhile. Any
    /// failure rolls back the whole chunk.
    pub async fn process_chunk(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
        window: OrdinalWindow,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>, &MemberClaim) -> Result<Vec<ItemOutcome>>,
    ) -> Result<Option<ChunkResult>> {
        let process = async |tx: &mut AuditedTx<'_>| {
            let Some((claim, next)) = claim_next(tx, window).await? else {
                return Ok(None);
            };
            let Some(&first_ordinal) = claim.ordinals.first() else {
                return Ok(Some(ChunkResult {
                    tally: None,
                    next_ordinal: next,
                }));
            };

            tx.begin_chunk(first_ordinal);
            reserve::release_claimed(tx, &claim.ordinals).await?;
            let outcomes = work(tx, &claim).await?;

            let tally = finish_chunk(tx, attribution, claim, outcomes).await?;
            Ok(Some(ChunkResult {
                tally,
                next_ordinal: next,
            }))
        };

        Ok(self.transact(spec, CommitMode::Apply, process).await?)
    }
}

/// Locks the members in `window` that are free and share a work table. Returns them with the
/// ordinal to continue from, or `None` if no member is left in the window.
async fn claim_next(
    tx: &mut AuditedTx<'_>,
    window: OrdinalWindow,
) -> Result<Option<(MemberClaim, i32)>> {
    const ERROR_CONTEXT: &str = "claim the next items";

    let operation = tx.operation_id();
    let limit = i32::try_from(window.size).unwrap_or(i32::MAX);

    // Before claiming, wait for any session that is ending the operation.
    let share = statement(LOCK_SHARED).param("operation", operation);
    let claim = statement(CLAIM)
        .param("operation", operation)
        .param("from_ordinal", window.from)
        .param("ordinal_count", limit)
        .param("below_ordinal", window.below.unwrap_or(i32::MAX));
    let [_, rows] = tx.batch(ERROR_CONTEXT, [share, claim]).await?;
    let rows: Vec<ClaimRow> = read(ERROR_CONTEXT, &rows)?;
    let Some(first_row) = rows.first() else {
        return Ok(None);
    };

    let same_table = same_table_prefix(&rows, |row| row.work_table.as_deref());
    let next = match same_table.last().and_then(|last| last.ordinal) {
        Some(last) if same_table.len() < rows.len() => last.saturating_add(1),
        _ => first_row.first.saturating_add(limit),
    };

    let (ordinals, ids) = same_table
        .iter()
        .filter(|row| row.taken)
        .filter_map(|row| Some((row.ordinal?, row.id?)))
        .unzip();
    let table = first_row
        .work_table
        .as_deref()
        .and_then(WorkTable::from_wh_name);
    Ok(Some((
        MemberClaim {
            ordinals,
            ids,
            table,
        },
        next,
    )))
}

/// Records the outcomes that are not pending, and returns the operation's totals. If all are
/// pending, the transaction is rolled back.
async fn finish_chunk(
    tx: &mut AuditedTx<'_>,
    attribution: &Attribution,
    claim: MemberClaim,
    outcomes: Vec<ItemOutcome>,
) -> Result<Option<ItemTally>> {
    if outcomes.len() != claim.ids.len() {
        return Err(Error::bug("an item is missing from the chunk's results"));
    }

    let (ordinals, outcomes): (Vec<i32>, Vec<ItemOutcome>) = claim
        .ordinals
        .into_iter()
        .zip(outcomes)
        .filter(|(_, outcome)| outcome.result != ItemResult::Pending)
        .unzip();
    if ordinals.is_empty() {
        tx.make_dry_run();
        return Ok(None);
    }

    settle(tx, attribution, &ordinals, &outcomes)
        .await
        .map(Some)
}

/// Records the outcomes of items and adds them to the operation's totals.
pub(in crate::store) async fn settle(
    tx: &mut AuditedTx<'_>,
    attribution: &Attribution,
    ordinals: &[i32],
    outcomes: &[ItemOutcome],
) -> Result<ItemTally> {
    operations::settle_items(tx, ordinals, outcomes).await?;

    let count = |result| -> i32 {
        let count = outcomes
            .iter()
            .filter(|outcome| outcome.result == result)
            .count();
        i32::try_from(count).unwrap_or(i32::MAX)
    };

    let operation = tx.operation_id();
    let error_context = "record the totals";
    let remove_members = statement(REMOVE_MEMBERS)
        .param("operation", operation)
        .param("ordinals", ordinals)
        .param(
            "first_ordinal",
            ordinals.first().copied().unwrap_or_default(),
        )
        .param("last_ordinal", ordinals.last().copied().unwrap_or_default());

    // This statement locks the operation's row until the commit, so it comes late.
    let end = statement(END_CHUNK)
        .param("operation", operation)
        .param("done", count(ItemResult::Done))
        .param("skipped", count(ItemResult::Skipped))
        .param("failed", count(ItemResult::Failed));
    let [_, totals] = tx.batch(error_context, [remove_members, end]).await?;
    let totals: Vec<OperationTotals> = read(error_context, &totals)?;
    let Some(totals) = totals.first() else {
        return Err(already_ended_error(operation));
    };

    append_audit(tx, attribution).await?;
    Ok(totals.tally())
}

/// Locks the operation. Fails with conflict (exit code 6) if it has ended.
pub(super) async fn lock_operation(tx: &mut AuditedTx<'_>) -> Result<()> {
    if try_lock_operation(tx).await? {
        Ok(())
    } else {
        Err(already_ended_error(tx.operation_id()))
    }
}

/// Locks the operation if it is open, and returns whether it is.
pub(super) async fn try_lock_operation(tx: &mut AuditedTx<'_>) -> Result<bool> {
    let lock = statement(LOCK_OPERATION).param("operation", tx.operation_id());
    let locked: Vec<Uuid> = tx.fetch_ids("read the operation", lock).await?;
    Ok(!locked.is_empty())
}

pub fn already_ended_error(operation: Uuid) -> Error {
    Error::conflict("the operation has already completed or been cancelled")
        .hint(format!("run {}", command!("operation show {operation}")))
}

/// Appends to the audit chain. The chain's lock must be the last that the transaction takes.
pub(in crate::store) async fn append_audit(
    tx: &mut AuditedTx<'_>,
    attribution: &Attribution,
) -> Result<()> {
    tx.has_audit_record = true;
    let append = statement(APPEND_AUDIT)
        .param("operation", tx.operation_id())
        .param("chunk", tx.chunk())
        .param("attribution", Json(attribution.record.clone()));
    tx.fetch_raw("write the audit record", append)
        .await
        .map_err(|error| operations::to_audit_error(tx, error))?;
    Ok(())
}
