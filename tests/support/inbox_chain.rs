//! The service's inbox chain, which stores received events before they run (facts §4).
//!
//! The library calls it from `claim_work`, which the tests don't use, so the simulated worker does.
//! From 0.4521 on, the test databases have the function. Before that, this module does its work.

use chrono::{DateTime, Utc};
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
    received_at: DateTime<Utc>,
    origin: Uuid,
    origin_sequence: i64,
}

/// Passes the unstored events that `instance` has claimed through the chain, and returns them in
/// that order.
pub async fn run(
    connection: &mut PgConnection,
    era: Era,
    instance: Uuid,
    claimed: &[Uuid],
) -> Vec<(Uuid, ChainOutcome)> {
    let unstored = fetch_unstored_events(connection, era).await;
    if era >= Era::V0_4521 {
        return call_function(connection, instance, claimed, &unstored).await;
    }

    let (held, others): (Vec<_>, Vec<_>) = unstored
        .iter()
        .partition(|event| claimed.contains(&event.message_id));

    let mut outcomes = Vec::new();
    for event in &held {
        let same_stream = held.iter().filter(|it| it.stream_id == event.stream_id);
        let newest_held_at = same_stream.map(|it| it.received_at).max();
        let is_blocked = others.iter().any(|other| {
            other.stream_id == event.stream_id
                && other.message_id < event.message_id
                && Some(other.received_at) <= newest_held_at
        });

        let outcome = if era >= Era::V0_2624 && is_blocked {
            return_attempt(connection, event).await
        } else {
            store(connection, era, event).await
        };
        outcomes.push((event.message_id, outcome));
    }
    outcomes
}

async fn call_function(
    connection: &mut PgConnection,
    instance: Uuid,
    claimed: &[Uuid],
    unstored: &[UnstoredEvent],
) -> Vec<(Uuid, ChainOutcome)> {
    let chain = "SELECT _emit_event_store_chain_for_inbox($1,
                     (SELECT max(lease_expiry) FROM wh_inbox_state WHERE instance_id = $1), now())";
    sqlx::query(chain)
        .bind(instance)
        .execute(&mut *connection)
        .await
        .unwrap();

    let states: Vec<(Uuid, bool, bool)> = sqlx::query_as(
        "SELECT s.message_id, e.event_id IS NOT NULL, s.processed_at IS NOT NULL
         FROM wh_inbox_state AS s LEFT JOIN wh_event_store AS e ON e.event_id = s.message_id
         WHERE s.message_id = ANY ($1) ORDER BY e.version, s.message_id",
    )
    .bind(Vec::from_iter(
        unstored.iter().map(|event| event.message_id),
    ))
    .fetch_all(connection)
    .await
    .unwrap();

    let outcome = |(id, is_stored, is_processed)| match (is_stored, is_processed) {
        (true, _) => Some((id, ChainOutcome::Stored)),
        (_, true) => Some((id, ChainOutcome::Refused)),
        _ => claimed.contains(&id).then_some((id, ChainOutcome::Waits)),
    };
    states.into_iter().filter_map(outcome).collect()
}

/// Fetches all unstored events by id, which is the order in which they are stored up to 0.4521.
async fn fetch_unstored_events(connection: &mut PgConnection, era: Era) -> Vec<UnstoredEvent> {
    let sql = format!(
        "SELECT i.message_id, i.stream_id, i.received_at, i.source_service_id AS origin,
           i.source_commit_sequence AS origin_sequence
         FROM wh_inbox AS i JOIN {} AS s USING (message_id)
         WHERE i.is_event AND i.stream_id IS NOT NULL AND s.processed_at IS NULL
           AND NOT EXISTS (SELECT FROM wh_event_store AS e WHERE e.event_id = i.message_id)
         ORDER BY i.message_id",
        era.inbox_states()
    );

    sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .fetch_all(connection)
        .await
        .unwrap()
}

/// A waiting event keeps its lease and gets its attempt back. Nothing else marks it.
async fn return_attempt(connection: &mut PgConnection, event: &UnstoredEvent) -> ChainOutcome {
    let sql = "UPDATE wh_inbox_state SET attempts = attempts - 1 WHERE message_id = $1";
    sqlx::query(sql)
        .bind(event.message_id)
        .execute(connection)
        .await
        .unwrap();
    ChainOutcome::Waits
}

async fn store(connection: &mut PgConnection, era: Era, event: &UnstoredEvent) -> ChainOutcome {
    // The alphas keep bodies in the event store itself.
    let (body_columns, body) = if era == Era::V0_502 {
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

    if era >= Era::V0_2603 {
        let mark = "UPDATE wh_inbox_state SET chain_emitted_at = now() WHERE message_id = $1";
        sqlx::query(mark)
            .bind(event.message_id)
            .execute(connection)
            .await
            .unwrap();
    }

    ChainOutcome::Stored
}
