//! The service's inbox chain, which stores received events before they run (facts §4).
//!
//! The library calls it from its claim. The test schema's claim doesn't, so the simulated worker
//! does.

use sqlx::PgConnection;
use uuid::Uuid;

use super::era::Era;

/// What the chain did with an event that a worker has claimed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChainOutcome {
    Stored,
    /// The event waits for an earlier unstored event of its stream, which this worker has not
    /// claimed.
    Waits,
    /// The stream rejected the event. It was dead-lettered, and its inbox row is marked as
    /// processed.
    Refused,
}

#[derive(sqlx::FromRow)]
struct UnstoredEvent {
    message_id: Uuid,
    stream_id: Uuid,
    flags: i32,
    origin: Uuid,
    origin_sequence: i64,
}

/// Passes the unstored events among `claimed` through the chain, and returns them in that order.
pub async fn run(
    connection: &mut PgConnection,
    era: Era,
    claimed: &[Uuid],
) -> Vec<(Uuid, ChainOutcome)> {
    let mut outcomes = Vec::new();
    let mut blocked_streams = Vec::new();
    for event in fetch_unstored_events(connection, era).await {
        if !claimed.contains(&event.message_id) {
            blocked_streams.push(event.stream_id);
            continue;
        }

        let outcome = if era >= Era::E && blocked_streams.contains(&event.stream_id) {
            mark_waiting(connection, &event).await
        } else if let Some(reason) = fetch_refusal_reason(connection, era, &event).await {
            refuse(connection, &event, reason).await
        } else {
            store(connection, era, &event).await
        };

        outcomes.push((event.message_id, outcome));
    }

    outcomes
}

fn state_table(era: Era) -> &'static str {
    if era >= Era::D {
        "wh_inbox_state"
    } else {
        "wh_inbox"
    }
}

/// Fetches all unstored events, in the order in which they get their versions.
async fn fetch_unstored_events(connection: &mut PgConnection, era: Era) -> Vec<UnstoredEvent> {
    let arrival = if era >= Era::E { "i.received_at," } else { "" };
    let sql = format!(
        "SELECT i.message_id, i.stream_id, i.flags, i.source_service_id AS origin,
           i.source_commit_sequence AS origin_sequence
         FROM wh_inbox AS i JOIN {} AS s USING (message_id)
         WHERE i.is_event AND i.stream_id IS NOT NULL AND s.processed_at IS NULL
           AND NOT EXISTS (SELECT FROM wh_event_store AS e WHERE e.event_id = i.message_id)
         ORDER BY i.source_commit_sequence, {arrival} i.message_id",
        state_table(era)
    );

    sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .fetch_all(connection)
        .await
        .unwrap()
}

/// Marks an event as waiting for its stream's head. It keeps its lease and gets its attempt back.
async fn mark_waiting(connection: &mut PgConnection, event: &UnstoredEvent) -> ChainOutcome {
    let sql = "UPDATE wh_inbox_state
                 SET failure_reason = 30, error = 'waiting for the stream head',
                 attempts = attempts - 1
               WHERE message_id = $1";
    sqlx::query(sql)
        .bind(event.message_id)
        .execute(connection)
        .await
        .unwrap();
    ChainOutcome::Waits
}

/// Returns the failure reason if the stream refuses the event: 25 if the stream is sealed, and 22
/// if it would mix ephemeral and permanent events.
async fn fetch_refusal_reason(
    connection: &mut PgConnection,
    era: Era,
    event: &UnstoredEvent,
) -> Option<i32> {
    if era < Era::EPlus {
        return None;
    }

    let sql = "SELECT CASE
                   WHEN EXISTS (SELECT FROM wh_stream_lifecycle WHERE stream_id = $1
                     AND sealed_at IS NOT NULL) THEN 25
                   WHEN EXISTS (SELECT FROM wh_event_store WHERE stream_id = $1
                     AND flags & 8 <> $2 & 8) THEN 22
               END";

    sqlx::query_scalar(sql)
        .bind(event.stream_id)
        .bind(event.flags)
        .fetch_one(connection)
        .await
        .unwrap()
}

async fn refuse(connection: &mut PgConnection, event: &UnstoredEvent, reason: i32) -> ChainOutcome {
    let sql = "WITH refused AS (
                   UPDATE wh_inbox_state
                     SET processed_at = now(), status = status | 32768, instance_id = NULL,
                     lease_expiry = NULL
                   WHERE message_id = $1
               )
               INSERT INTO wh_dead_letters (dead_letter_id, source_table, source_id, stream_id,
                 message_type, envelope,
                                            metadata, failure_reason, error_text,
                                              attempts_when_dlq, generation)
               SELECT gen_random_uuid(), 'wh_inbox', message_id, stream_id, message_type,
                      jsonb_build_object('event_data', event_data, 'metadata', metadata),
                      metadata, $2, 'the stream refused the event', 0, 'whizbang/event-store-copy'
               FROM wh_inbox WHERE message_id = $1";

    sqlx::query(sql)
        .bind(event.message_id)
        .bind(reason)
        .execute(connection)
        .await
        .unwrap();
    ChainOutcome::Refused
}

async fn store(connection: &mut PgConnection, era: Era, event: &UnstoredEvent) -> ChainOutcome {
    // Era B keeps bodies in the event store itself.
    let (body_columns, body) = if era == Era::B {
        (", event_data, metadata", ", '{}', '{}'")
    } else {
        ("", "")
    };
    let sql = format!(
        "INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type,
           scope, flags, version,
                                     origin_service_id, origin_commit_sequence{body_columns})
         SELECT message_id, stream_id, stream_id, 'Stock', normalize_event_type(message_type),
                scope, flags,
                (SELECT coalesce(max(e.version), 0) + 1 FROM wh_event_store AS e
                  WHERE e.stream_id = i.stream_id), $2, $3{body}
         FROM wh_inbox AS i WHERE message_id = $1"
    );

    let query = sqlx::query(sqlx::AssertSqlSafe(sql))
        .bind(event.message_id)
        .bind(event.origin)
        .bind(event.origin_sequence);
    query.execute(&mut *connection).await.unwrap();

    if era >= Era::D {
        let mark = "UPDATE wh_inbox_state SET chain_emitted_at = now() WHERE message_id = $1";
        sqlx::query(mark)
            .bind(event.message_id)
            .execute(connection)
            .await
            .unwrap();
    }

    ChainOutcome::Stored
}
