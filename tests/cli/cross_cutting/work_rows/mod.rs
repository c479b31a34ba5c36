//! Tests of the commands that change work rows, and of how the service reacts.

mod contention;
mod follower_counts;
mod guards;
mod inbox_retention;
mod live_instances;
mod same_stream;
mod undo_command;
mod unreadable;
mod wakeups;

use serde_json::Value;
use uuid::Uuid;

use crate::support::change::change_because;
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};

/// Builds a change command with a reason, `--yes` and JSON output.
fn change_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    change_because(db, args, "test").json_output()
}

#[track_caller]
pub fn run_change(db: &TestDatabase, expected_status: i32, args: &[&str]) -> Output {
    change_command(db, args)
        .run()
        .expect_status(expected_status)
}

pub fn first_item(output: &Output) -> Value {
    output.json()["data"][0].clone()
}

/// The items' codes, in the order of the ids.
pub fn item_codes(output: &Output) -> Vec<Value> {
    output.json()["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|item| item["code"].clone())
        .collect()
}

pub fn text(id: Uuid) -> String {
    id.to_string()
}

/// An instance that stays alive for as long as a test takes.
pub fn long_lived_instance() -> Row {
    Row::live_instance().column("last_heartbeat_at", time("1h"))
}

/// The table that holds the schedule and the lease of a work row.
fn state_table(db: &TestDatabase, table: WorkTable) -> &'static str {
    match table {
        WorkTable::Inbox if db.era() >= Era::V0_2603 => "wh_inbox_state",
        table => table.name(),
    }
}

/// Fetches a column of a work row as text, or `None` if it is NULL.
pub async fn fetch_column(
    db: &TestDatabase,
    table: WorkTable,
    id: Uuid,
    column: &str,
) -> Option<String> {
    let name = state_table(db, table);
    let key = table.key_column();
    // Either form of a park reads as `infinity`.
    db.scalar(&format!(
        "SELECT regexp_replace({column}::text, '^9999-01-01 .*', 'infinity')
         FROM {name} WHERE {key} = '{id}'"
    ))
    .await
}
