//! Commands follow the rules of the library's stores, claims and recovery (facts §17).

mod futile_replays;
mod healthy_waits;
mod received_events;
mod without_tenants;

use serde_json::Value;

use crate::support::change::run_change;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

/// Runs a read-only command that succeeds, and returns the first row of its report.
#[track_caller]
fn first_row(db: &TestDatabase, line: &str) -> Value {
    let output = run(db, &format!("{line} -o json")).expect_status(0);
    output.json()["data"][0].clone()
}

/// Runs a change of one item that is refused, and returns the code of the refusal.
#[track_caller]
fn refusal(db: &TestDatabase, line: &str) -> Value {
    run_change(db, line).expect_status(6).json()["data"][0]["code"].clone()
}
