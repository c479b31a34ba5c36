//! The items that a replay sends in [waves](crate::domain::replay::waves).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::json;
use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::ChangeAction;
use crate::domain::operation::OperationState;
use crate::domain::replay::waves::WaveDecision;
use crate::error::Result;
use crate::store::operator::operations;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::named_lock::{LockAttempt, NamedLock};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::{Statement, statement};

const WAVES_LEFT: &str = include_str!("left.sql");

queries! {
    ITEMS = ["
        SELECT i.ordinal, i.stream_id, i.message_id, i.dead_letter_id, was_undone(i) AS is_undone,
               (i.after ->> 'in_waves_since')::timestamptz AS since
        FROM whizbang_operator.items AS i
        WHERE i.operation_id = $operation AND i.result = 'done' AND i.source_table = 'outbox'
          AND i.after ? 'in_waves_since'"];

    RETURNED = ["
        SELECT i.stream_id, count(*) AS count
        FROM readable_operations AS undo JOIN readable_items AS i USING (operation_id)
        WHERE undo.parent_id = $operation AND undo.action = 'undo' AND i.result = 'done' AND i.stream_id IS NOT NULL
        GROUP BY i.stream_id"];

    OF_OTHER_REPLAYS = ["
        SELECT i.message_id AS id FROM readable_items AS i
        WHERE i.message_id = ANY ($messages) AND i.operation_id <> $operation AND i.result = 'done'
          AND i.after ? 'in_waves_since' AND NOT was_undone(i)"];

    WITH_WAVES_LEFT = [WAVES_LEFT, "SELECT w.stream_id, w.operation_id FROM waves_left AS w"];
    ABANDONED = [WAVES_LEFT, include_str!("abandoned.sql")];

    IS_CANCELLED = ["
        SELECT o.operation_id AS id FROM whizbang_operator.operations AS o
        WHERE o.operation_id = $operation AND o.state = 'cancelled'
           OR o.parent_id = $operation AND o.selection ? 'cancels_waves'"];
}

/// A message that was requeued in a stream with waves.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct WaveItem {
    pub stream_id: Uuid,
    pub message_id: Uuid,
    pub dead_letter_id: Uuid,
    pub since: Instant,
}

#[derive(Clone, Copy, Debug, FromRow)]
pub struct RecordedWaveItem {
    #[sqlx(flatten)]
    pub item: WaveItem,
    pub ordinal: i32,
    /// Whether it has returned to the dead letters.
    pub is_undone: bool,
}

pub async fn fetch_items(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<RecordedWaveItem>> {
    let query = statement(ITEMS).param("operation", operation);
    tx.fetch_all("read the replay's waves", query).await
}

/// Counts the messages in each stream that the replay's waves have returned to the dead letters.
pub async fn count_returned(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<BTreeMap<Uuid, i64>> {
    let query = statement(RETURNED).param("operation", operation);
    let counts: Vec<(Uuid, i64)> = tx.fetch_all("count the returned messages", query).await?;
    Ok(counts.into_iter().collect())
}

/// Finds those of the messages that another replay has requeued in waves.
pub async fn find_of_other_replays(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    messages: Vec<Uuid>,
) -> Result<BTreeSet<Uuid>> {
    if messages.is_empty() || !tx.capabilities().operations_readable {
        return Ok(BTreeSet::new());
    }
    let query = statement(OF_OTHER_REPLAYS)
        .param("operation", operation)
        .param("messages", messages);
    tx.fetch_ids("look for other replays", query).await
}

/// Finds the streams whose later waves are waiting, each with the replay that looks after them.
pub async fn find_streams(tx: &mut ReadTx<'_>, only: Option<Uuid>) -> Result<BTreeMap<Uuid, Uuid>> {
    let query = statement(WITH_WAVES_LEFT).param("stream", only);
    let streams: Vec<(Uuid, Uuid)> = tx.fetch_all("look for waves", query).await?;
    Ok(streams.into_iter().collect())
}

/// Finds the replays whose later waves are waiting, in one stream or in all.
pub async fn find_replays(tx: &mut ReadTx<'_>, stream: Option<Uuid>) -> Result<BTreeSet<Uuid>> {
    Ok(find_streams(tx, stream).await?.into_values().collect())
}

/// A replay whose later waves wait, although no process sends them.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct AbandonedWaves {
    pub operation_id: Uuid,
    pub count: i64,
}

/// Leaves out the replays that have ended within `grace`.
pub async fn list_abandoned(tx: &mut ReadTx<'_>, grace: Duration) -> Result<Vec<AbandonedWaves>> {
    match abandoned_query(tx, grace) {
        Some(query) => tx.fetch_all("look for abandoned waves", query).await,
        None => Ok(Vec::new()),
    }
}

/// The query of [`list_abandoned`], for prefetching.
pub fn abandoned_query(tx: &ReadTx<'_>, grace: Duration) -> Option<Statement> {
    tx.rules().sorts_by_id.then(|| {
        statement(ABANDONED)
            .param("stream", None::<Uuid>)
            .param("grace_seconds", grace.as_secs().cast_signed())
    })
}

pub async fn is_cancelled(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<bool> {
    let query = statement(IS_CANCELLED).param("operation", operation);
    let records: Vec<Uuid> = tx.fetch_ids("look for a cancellation", query).await?;
    Ok(!records.is_empty())
}

impl Store {
    /// Shows other terminals that this process sends the waves of a replay, unless another does.
    pub async fn try_lock_waves(&mut self, operation: Uuid) -> Result<Option<NamedLock>> {
        let sticks_to_server = false;
        let attempt = self
            .try_lock_with(&[format!("waves {operation}")], sticks_to_server)
            .await?;
        Ok(match attempt {
            LockAttempt::Held(lock) => Some(lock),
            LockAttempt::Taken { .. } => None,
        })
    }

    /// Records a decision about the waves of a replay. Whichever process sends them notices a
    /// cancellation.
    pub async fn record_wave_decision(
        &mut self,
        replay: &OperationSpec,
        decision: WaveDecision,
    ) -> Result<()> {
        let mut step = OperationSpec {
            operation_id: Uuid::now_v7(),
            action: match decision {
                WaveDecision::CancelsWaves => ChangeAction::Undo,
                WaveDecision::ResumesWaves => ChangeAction::Replay,
            },
            selection: json!({<&str>::from(decision): true}),
            parameters: json!({"operation": replay.operation_id}),
            requested_ids: Vec::new(),
            ..replay.clone()
        };
        step.actor.parent_operation = Some(replay.operation_id);

        let record = async |tx: &mut AuditedTx<'_>| {
            operations::start(tx, &step).await?;
            operations::settle(tx, &[], &OperationState::Settled, None).await?;
            operations::append_audit(tx).await
        };
        Ok(self.transact(&step, CommitMode::Apply, record).await?)
    }

    /// Runs a transaction that moves a replay's waves on. It needs no record of its own, because the
    /// replay's items say that they are sent in waves.
    pub async fn advance_waves(
        &mut self,
        replay: &OperationSpec,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<()>,
    ) -> Result<()> {
        Ok(self.transact(replay, CommitMode::Apply, work).await?)
    }
}
