//! The items that a replay sends in [waves](crate::domain::replay::waves).

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::error::Result;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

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
        SELECT i.message_id AS id FROM whizbang_operator.items AS i
        WHERE i.message_id = ANY ($messages) AND i.operation_id <> $operation AND i.result = 'done'
          AND i.after ? 'in_waves_since' AND NOT was_undone(i)"];

    // The replay that has last requeued messages in each stream that has waves.
    WITH_WAVES_LEFT = ["
        SELECT waiting.stream_id, replay.operation_id
        FROM (
            SELECT DISTINCT w.stream_id FROM outbox_rows AS w
            WHERE w.scheduled_for > now() AND w.scheduled_for <= now() + 2 * wave_wait() AND w.processed_at IS NULL
              AND is_in_wave(w) AND ($stream::uuid IS NULL OR w.stream_id = $stream)
        ) AS waiting
        CROSS JOIN LATERAL (
            SELECT i.operation_id
            FROM (SELECT * FROM readable_items AS i WHERE i.stream_id = waiting.stream_id OFFSET 0) AS i
            WHERE i.after ? 'in_waves_since'
            ORDER BY (i.after ->> 'in_waves_since')::timestamptz DESC
            LIMIT 1
        ) AS replay"];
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
    if messages.is_empty() {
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

impl Store {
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
