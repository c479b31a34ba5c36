//! Paces bulk operations: chooses the canary members that run first, and measures the workers'
//! backlog.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::MemberList;
use crate::domain::signature::{ErrorSignature, signature};
use crate::error::Result;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    CANARY_CANDIDATES = [include_str!("canary/canary_candidates.sql")], needs: ["wh_dead_letters"];

    // Like `CANARY_CANDIDATES`, for members that aren't stored.
    LISTED_CANDIDATES = ["
        SELECT m.ordinal, error_start(d.error_text) AS text
        FROM unnest($ordinals::int[], $ids::uuid[]) AS m (ordinal, id)
        LEFT JOIN wh_dead_letters AS d ON d.dead_letter_id = m.id
        ORDER BY m.ordinal"],
        needs: ["wh_dead_letters"];

    // Moves members to the front by giving them negative ordinals, below any that were moved there
    // earlier.
    MOVE_TO_FRONT = ["
        UPDATE whizbang_operator.members AS m
        SET ordinal = chosen.place - cardinality($ordinals::int[]) - 1
            + (SELECT least(min(i.ordinal), 0)
               FROM whizbang_operator.items AS i WHERE i.operation_id = $operation)
        FROM unnest($ordinals::int[]) WITH ORDINALITY AS chosen (ordinal, place)
        WHERE m.operation_id = $operation AND m.ordinal = chosen.ordinal"];

    // The progress of a canary: its remaining members, its done and its scheduled items, whether
    // later members were started, and the lowest item ordinal, below which a further canary goes.
    CANARY_PROGRESS = ["
        SELECT (SELECT count(*) FROM whizbang_operator.members AS m
                WHERE m.operation_id = $operation AND m.ordinal < $below_ordinal) AS left_to_do,
               (SELECT count(*) FROM whizbang_operator.items AS i
                WHERE i.operation_id = $operation AND i.ordinal < $below_ordinal
                  AND i.result = 'done' AND NOT has_kept_schedule(i)) AS done,
               ARRAY(SELECT i.ordinal FROM whizbang_operator.items AS i
                     WHERE i.operation_id = $operation AND i.ordinal < $below_ordinal
                       AND has_kept_schedule(i)) AS scheduled,
               EXISTS (SELECT FROM whizbang_operator.items AS i
                       WHERE i.operation_id = $operation AND i.ordinal >= 0) AS passed,
               (SELECT least(min(i.ordinal), 0) FROM whizbang_operator.items AS i
                WHERE i.operation_id = $operation) AS first"];

    // The largest number of due rows in any one work table, capped at a limit.
    COUNT_BACKLOG = ["
        SELECT greatest(
            (SELECT count(*) FROM (SELECT FROM outbox_rows AS w
                WHERE w.processed_at IS NULL
                  AND is_due(w)
                LIMIT $limit) AS waiting),
            (SELECT count(*) FROM (SELECT FROM inbox_states AS w
                WHERE w.processed_at IS NULL
                  AND is_due(w)
                LIMIT $limit) AS waiting),
            (SELECT count(*) FROM (SELECT FROM perspective_rows AS w
                WHERE w.processed_at IS NULL
                  AND is_due(w)
                LIMIT $limit) AS waiting)
        ) AS waiting"];

    // Records how many members a plan judged, and how many of those were ready.
    SAVE_JUDGED_COUNTS = ["
        UPDATE whizbang_operator.operations SET judged = $judged, ready = $ready
        WHERE operation_id = $operation"];
}

#[derive(FromRow)]
struct CanaryCandidate {
    ordinal: i32,
    text: Option<String>,
}

/// The progress of an operation's canary.
#[derive(Clone, Debug, FromRow)]
pub struct CanaryProgress {
    pub left_to_do: i64,
    /// The number of messages released to the workers.
    pub done: i64,
    /// The ordinals of the messages that wait for the application's time, and so prove nothing.
    pub scheduled: Vec<i32>,
    /// Whether members outside the canary were started, which means that the canary passed.
    pub passed: bool,
    /// The lowest ordinal so far. A further canary gets ordinals below this one.
    pub first: i32,
}

/// Moves the members of a canary to the front, and returns how many it moved.
pub async fn choose_canary(tx: &mut AuditedTx<'_>, count: u32) -> Result<usize> {
    let candidates = statement(CANARY_CANDIDATES).param("operation", tx.operation_id());
    let chosen = pick_canary(tx, candidates, count).await?;

    let moved_count = chosen.len();
    let to_front = statement(MOVE_TO_FRONT)
        .param("operation", tx.operation_id())
        .param("ordinals", chosen);
    tx.execute("move the canary to the front", to_front).await?;
    Ok(moved_count)
}

/// Returns the ordinals that [`choose_canary`] would move.
pub async fn preview_canary(
    tx: &mut ReadTx<'_>,
    members: &MemberList,
    count: u32,
) -> Result<Vec<i32>> {
    let heads = members.stream_heads.clone();
    let candidates = statement(LISTED_CANDIDATES)
        .param("ordinals", heads.ordinals)
        .param("ids", heads.ids);
    pick_canary(tx, candidates, count).await
}

/// Picks the ordinals of up to `count` candidates that cover as many error signatures as possible.
/// Each candidate is the first of its stream.
async fn pick_canary(tx: &mut ReadTx<'_>, query: Statement, count: u32) -> Result<Vec<i32>> {
    let count = count as usize;
    let mut by_signature: BTreeMap<Option<ErrorSignature>, Vec<i32>> = BTreeMap::new();
    tx.for_each_row("look for a canary", query, |row: CanaryCandidate| {
        let ordinals = by_signature
            .entry(row.text.as_deref().and_then(signature))
            .or_default();
        if ordinals.len() < count {
            ordinals.push(row.ordinal);
        }
    })
    .await?;

    // Take one member of each signature in turn.
    let mut chosen: Vec<i32> = Vec::new();
    let rounds = by_signature.values().map(Vec::len).max().unwrap_or(0);
    for round in 0..rounds {
        chosen.extend(
            by_signature
                .values()
                .filter_map(|ordinals| ordinals.get(round)),
        );
    }
    chosen.truncate(count);
    chosen.sort_unstable();
    Ok(chosen)
}

/// Fetches the progress of the canary below ordinal `below`, which is 0 or the first ordinal of the
/// previous canary.
pub async fn fetch_canary_progress(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    below: i32,
) -> Result<CanaryProgress> {
    let query = statement(CANARY_PROGRESS)
        .param("operation", operation)
        .param("below_ordinal", below);
    tx.fetch_one("read the canary", query).await
}

impl Store {
    /// Runs `choose_canary` in its own transaction, to add canary members to an operation that is
    /// already planned.
    pub async fn choose_canary(&mut self, spec: &OperationSpec, count: u32) -> Result<usize> {
        let choose = async |tx: &mut AuditedTx<'_>| choose_canary(tx, count).await;
        Ok(self.transact(spec, CommitMode::Apply, choose).await?)
    }
}

#[derive(FromRow)]
struct WaitingCount {
    waiting: i64,
}

/// Counts the due rows in the work table that has the most, up to `limit`.
pub async fn count_backlog(tx: &mut ReadTx<'_>, limit: i64) -> Result<i64> {
    let query = statement(COUNT_BACKLOG).param("limit", limit);
    let row: WaitingCount = tx.fetch_one("count the waiting items", query).await?;
    Ok(row.waiting)
}

/// Records how many members the plan judged, and how many of those were ready.
pub async fn save_judged_counts(tx: &mut AuditedTx<'_>, judged: i64, ready: i64) -> Result<()> {
    let update = statement(SAVE_JUDGED_COUNTS)
        .param("operation", tx.operation_id())
        .param("judged", judged)
        .param("ready", ready);
    tx.execute("save the plan's item counts", update)
        .await
        .map(drop)
}
