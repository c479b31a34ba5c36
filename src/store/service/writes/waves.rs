//! Reads the streams that a replay sends in [waves](crate::domain::replay::waves), and makes the
//! later waves wait.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::replay::late_types::LateTypes;
use crate::domain::replay::waves::{LineEntry, LineState};
use crate::error::{Error, Result};
use crate::store::column;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    LINES = [include_str!("waves/lines.sql")];
    HOLD = [include_str!("waves/hold.sql")];

    // The streams whose outbox has had a new dead letter since their times, or one that an undo has reopened.
    DEAD_LETTERED = ["
        SELECT asked.stream_id AS id
        FROM unnest($streams::uuid[], $times::timestamptz[]) AS asked (stream_id, since)
        WHERE (
            SELECT true FROM wh_dead_letters AS d
            WHERE d.stream_id = asked.stream_id AND d.source_table = 'wh_outbox' AND d.recovered_at IS NULL
              AND (d.dead_lettered_at >= asked.since OR is_open(d) AND EXISTS (
                  SELECT FROM (SELECT * FROM readable_items AS i WHERE i.dead_letter_id = d.dead_letter_id OFFSET 0) AS i
                  CROSS JOIN LATERAL operation_of(i) AS o
                  WHERE o.action = 'undo' AND i.result = 'done' AND o.started_at >= asked.since
              ))
            LIMIT 1
        )"],
        needs: ["wh_dead_letters"];
}

#[derive(FromRow)]
struct LineRow {
    stream_id: Uuid,
    id: Uuid,
    message_type: Option<String>,
    state: String,
    has_failed: bool,
    seconds_left: f64,
}

/// Reads the waiting messages of each stream, in their order. None is marked as replayed.
pub async fn fetch_lines(
    tx: &mut ReadTx<'_>,
    streams: &[Uuid],
    late_types: &LateTypes,
) -> Result<BTreeMap<Uuid, Vec<LineEntry>>> {
    let mut lines: BTreeMap<Uuid, Vec<LineEntry>> = BTreeMap::new();
    if streams.is_empty() {
        return Ok(lines);
    }

    let query = statement(LINES)
        .param("streams", streams)
        .param("with_types", !late_types.0.is_empty())
        .in_index_order();
    let rows: Vec<LineRow> = tx.fetch_all("read the waiting messages", query).await?;
    for row in rows {
        let state = row.state.parse::<LineState>();
        lines.entry(row.stream_id).or_default().push(LineEntry {
            id: row.id,
            state: state.map_err(|_| Error::bug("a message has an unknown state"))?,
            has_failed: row.has_failed,
            may_be_late: row.message_type.is_some_and(|it| late_types.includes(&it)),
            is_replayed: false,
            due_in: Duration::try_from_secs_f64(row.seconds_left).unwrap_or(Duration::MAX),
        });
    }
    Ok(lines)
}

/// Finds the streams in which a message was dead-lettered since their times. To its stream, such a
/// message looks as if it had been sent.
pub async fn find_dead_lettered(
    tx: &mut ReadTx<'_>,
    streams: &[(Uuid, Instant)],
) -> Result<BTreeSet<Uuid>> {
    if streams.is_empty() {
        return Ok(BTreeSet::new());
    }
    let query = statement(DEAD_LETTERED)
        .param("streams", column(streams, |(stream, _)| *stream))
        .param("times", column(streams, |(_, since)| *since));
    tx.fetch_ids("look for new dead letters", query).await
}

/// Makes rows wait in later waves, or renews that. Those that a worker is claiming are left alone.
pub async fn hold(tx: &mut AuditedTx<'_>, waits: &[(Uuid, Duration)]) -> Result<()> {
    if !waits.is_empty() {
        let update = statement(HOLD)
            .param("ids", column(waits, |(id, _)| *id))
            .param("waits", column(waits, |(_, wait)| wait.as_secs_f64()));
        tx.execute("schedule the later waves", update).await?;
    }
    Ok(())
}
