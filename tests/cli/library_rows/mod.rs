//! Commands understand the contents that the library really writes into its rows (facts §15).

mod envelopes;
mod errors;
mod generations;
mod types;

use serde_json::Value;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).run()
}

/// Runs a command that succeeds, and returns one field of each row of its report.
#[track_caller]
fn field(db: &TestDatabase, args: &[&str], name: &str) -> Vec<Value> {
    let output = run(db, &[args, &["-o", "json"]].concat()).expect_status(0);
    let report = output.json();
    let rows = report["data"].as_array().unwrap();
    rows.iter().map(|row| row[name].clone()).collect()
}

/// Runs a change of one item that is refused, and returns the code of the refusal.
#[track_caller]
fn refusal(db: &TestDatabase, args: &[&str]) -> Value {
    let flags = ["--reason", "r", "--yes", "-o", "json"];
    let output = run(db, &[args, &flags].concat()).expect_status(6);
    output.json()["data"][0]["code"].clone()
}
