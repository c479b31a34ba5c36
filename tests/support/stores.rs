//! Stores work rows through the service's own functions, which exist from 0.2624 on (facts §3.4).

use serde_json::{Map, Value, json};
use sqlx::PgConnection;

/// The columns that a store function fills, each with its field in the function's argument.
const FIELDS: [(&str, &str); 17] = [
    ("message_id", "MessageId"),
    ("event_work_id", "EventWorkId"),
    ("stream_id", "StreamId"),
    ("message_type", "MessageType"),
    ("envelope_type", "EnvelopeType"),
    ("destination", "Destination"),
    ("handler_name", "HandlerName"),
    ("event_data", "Envelope"),
    ("metadata", "Metadata"),
    ("scope", "Scope"),
    ("flags", "Flags"),
    ("priority", "Priority"),
    ("source_service_id", "SourceServiceId"),
    ("source_commit_sequence", "SourceCommitSequence"),
    ("source_stream_version", "SourceStreamVersion"),
    ("perspective_name", "PerspectiveName"),
    ("event_id", "EventId"),
];

/// Whether a store function decides the value of this column.
pub fn writes(column: &str) -> bool {
    FIELDS.iter().any(|(name, _)| *name == column)
}

/// Stores the row with these `values` in `table`. Returns false if there is no function for that,
/// or if it would drop the message as a duplicate.
///
/// An outbox event is not appended, because a test says itself what the event store has.
pub async fn store_row(connection: &mut PgConnection, table: &str, values: &Value) -> bool {
    let appends_event = table == "wh_outbox";
    let is_event = values["is_event"] == true && !appends_event;
    store(connection, table, values, is_event).await
}

/// Like [`store_row`] for the outbox, and also appends an event as the service does.
pub async fn send(connection: &mut PgConnection, values: &Value) -> bool {
    store(connection, "wh_outbox", values, values["is_event"] == true).await
}

async fn store(connection: &mut PgConnection, table: &str, values: &Value, is_event: bool) -> bool {
    let function = match table {
        "wh_outbox" => "store_outbox_messages",
        "wh_inbox" => "store_inbox_messages",
        "wh_perspective_events" => "store_perspective_events",
        _ => return false,
    };
    let can_store = "SELECT to_regproc($1) IS NOT NULL AND NOT EXISTS (
                         SELECT FROM wh_message_deduplication
                         WHERE $1 = 'store_inbox_messages' AND message_id = $2::uuid)";
    let can_store: bool = sqlx::query_scalar(can_store)
        .bind(function)
        .bind(values["message_id"].as_str())
        .fetch_one(&mut *connection)
        .await
        .unwrap();
    if !can_store {
        return false;
    }

    let mut message = Map::from_iter([("IsEvent".to_owned(), json!(is_event))]);
    for (column, field) in FIELDS {
        if let Some(value) = values.get(column) {
            message.insert(field.to_owned(), value.clone());
        }
    }

    let sql = format!("SELECT count(*) FROM {function}($1, NULL, NULL, now(), 10000)");
    let stored_count: i64 = sqlx::query_scalar(sqlx::AssertSqlSafe(sql))
        .bind(json!([message]))
        .fetch_one(&mut *connection)
        .await
        .unwrap_or_else(|error| panic!("cannot store {values}: {error}"));
    assert_eq!(stored_count, 1, "{function} declined {values}");

    sqlx::query("SELECT ring_doorbells()")
        .execute(connection)
        .await
        .unwrap();
    true
}
