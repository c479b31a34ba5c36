//! Upgrades a test's service to a later era while it keeps its rows, as a deploy does.

use sqlx::FromRow;

use super::database::{SCHEMA, TestDatabase};
use super::era::Era;

/// A replay takes its locks in this order, so a deploy during one can't deadlock with it.
const LOCK_TABLES: &str = "LOCK TABLE wh_dead_letters, wh_event_store, wh_outbox, wh_inbox";

/// The columns that 0.2350 moves from wh_inbox to wh_inbox_state.
const INBOX_STATE: [&str; 9] = [
    "partition_number",
    "status",
    "attempts",
    "error",
    "instance_id",
    "lease_expiry",
    "failure_reason",
    "scheduled_for",
    "processed_at",
];

#[derive(FromRow, PartialEq)]
struct Definition {
    name: String,
    creation: String,
    removal: Option<String>,
}

/// Returns the script that gives `db` the objects of era `to`. It is derived from the two catalogs,
/// so it adds no settings or other rows.
pub async fn upgrade_sql(db: &TestDatabase, to: Era) -> String {
    let old = fetch_definitions(db).await;
    let new = fetch_definitions(&TestDatabase::new(to).await).await;

    let removals = old
        .iter()
        .filter(|object| new.iter().all(|kept| kept.name != object.name))
        .filter_map(|object| object.removal.clone());
    let creations = new
        .iter()
        .filter(|object| !old.contains(object))
        .map(|object| object.creation.clone());

    let mut statements = vec![
        format!("SET search_path = {SCHEMA}, public"),
        "SET check_function_bodies = off".to_owned(),
        LOCK_TABLES.to_owned(),
    ];
    statements.extend(removals.chain(creations));
    if db.era().inbox_states() != to.inbox_states() {
        statements.push(split_inbox_sql());
    }

    statements.join(";\n") + ";\n"
}

fn split_inbox_sql() -> String {
    let copied = format!(
        "message_id, stream_id, received_at, is_event, {}",
        INBOX_STATE.join(", ")
    );
    let dropped = INBOX_STATE.map(|column| format!("DROP COLUMN {column}"));

    format!(
        "INSERT INTO wh_inbox_state ({copied}) SELECT {copied} FROM wh_inbox;
         ALTER TABLE wh_inbox {}",
        dropped.join(", ")
    )
}

async fn fetch_definitions(db: &TestDatabase) -> Vec<Definition> {
    sqlx::query_as(include_str!("../fixtures/definitions.sql"))
        .fetch_all(&mut db.connect().await)
        .await
        .unwrap()
}
