//! `stream blocked` and `stream show`.

mod blocked_arguments;
mod blocked_list;
mod blocked_remedies;
mod causes;
mod consistency;
mod delays;
mod erase;
mod inbox;
mod inbox_chain;
mod odd_rows;
mod outbox;
mod perspective;
mod rebuild;
mod screens;
mod show;
mod streamless_rows;
mod waits_on_purpose;
mod without_audit_log;

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::worker::Worker;

fn json_output(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db)
        .args(args)
        .args(["-o", "json"])
        .run()
        .expect_status(0)
}

fn run(db: &TestDatabase, args: &[&str]) -> Value {
    json_output(db, args).json()
}

/// Runs `stream blocked ID`.
fn run_explain(db: &TestDatabase, id: Uuid) -> Output {
    json_output(db, &["stream", "blocked", &id.to_string()])
}

/// The lanes of `stream blocked ID`.
fn explain(db: &TestDatabase, id: Uuid) -> Vec<Value> {
    run_explain(db, id).json()["data"]
        .as_array()
        .unwrap()
        .clone()
}

/// The lane of one table.
fn fetch_lane(db: &TestDatabase, id: Uuid, table: WorkTable) -> Value {
    lane_in(&run_explain(db, id), table)
}

/// The lane of one table in the output of `stream blocked ID`.
fn lane_in(output: &Output, table: WorkTable) -> Value {
    let name = table
        .name()
        .trim_start_matches("wh_")
        .trim_end_matches("_events");
    let report = output.json();
    let lanes = report["data"].as_array().unwrap();

    lanes
        .iter()
        .find(|lane| lane["table"] == name)
        .unwrap_or_else(|| panic!("no {name} in {lanes:?}"))
        .clone()
}

fn find_remedy<'v>(lane: &'v Value, name: &str) -> &'v Value {
    lane["remedies"]
        .as_array()
        .unwrap()
        .iter()
        .find(|remedy| remedy["remedy"] == name)
        .unwrap()
}

/// Runs the command of a remedy as it is printed.
fn run_remedy(db: &TestDatabase, lane: &Value, name: &str) {
    let command = find_remedy(lane, name)["command"].as_str().unwrap();
    let words = command
        .strip_prefix("whizbang ")
        .unwrap()
        .replace("'..'", "test");

    Whizbang::new(db)
        .args(words.split(' '))
        .args(["--yes"])
        // A terminal would ask about a park that has no record.
        .args((name != "release").then_some("--include-postponed"))
        .run()
        .expect_status(0);
}

/// Claims and completes rows until there are no more, and returns their ids.
async fn claim_all(worker: &mut Worker, table: WorkTable) -> BTreeSet<Uuid> {
    let mut claimed = BTreeSet::new();
    loop {
        let ids = worker.claim_without_fetch(table).await;
        if ids.is_empty() {
            return claimed;
        }

        for id in ids {
            assert!(worker.complete(table, id).await);
            claimed.insert(id);
        }
    }
}

fn id_set<const N: usize>(ids: [Uuid; N]) -> BTreeSet<Uuid> {
    ids.into()
}

/// Inserts projection rows together with their events, and returns their ids in event order.
async fn insert_projection_rows(db: &TestDatabase, stream: Uuid, rows: Vec<Row>) -> Vec<Uuid> {
    let mut ids = Vec::new();
    for (version, row) in (1..).zip(rows) {
        let event = db.insert(Row::stored_event(stream, version)).await;
        ids.push(db.insert(row.stream(stream).event(event)).await);
    }
    ids
}
