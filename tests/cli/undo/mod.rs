//! `undo` and `operation undo` restore every column, and skip rows that someone else has changed
//! since.

mod bulk;
mod deploy;
mod last_change;
mod refusals;
mod restored_tables;
mod warnings;

use crate::support::change::change_because;
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;

/// Overrides the objections that arise only from the test setup.
const OVERRIDES: [&str; 4] = [
    "--allow-out-of-order",
    "--allow-lossy",
    "--assume-own",
    "--again",
];

fn change_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    change_because(db, args, "it was the wrong one").json_output()
}

/// Returns the message tables whose dead letters whizbang replays itself.
fn message_tables(db: &TestDatabase) -> impl Iterator<Item = WorkTable> {
    WorkTable::replayed_by_whizbang(db.era()).filter(|&table| table != WorkTable::Perspective)
}

/// Makes the change and returns its operation id.
#[track_caller]
fn run_change(db: &TestDatabase, args: &[&str]) -> String {
    run_change_with_stdin(db, args, "")
}

/// Like [`run_change`], but passes `input` on standard input.
#[track_caller]
fn run_change_with_stdin(db: &TestDatabase, args: &[&str], input: &str) -> String {
    let output = change_command(db, args).stdin(input).run().expect_status(0);
    output.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn undo(db: &TestDatabase, operation: &str, flags: &[&str]) -> Output {
    change_command(db, &[&["operation", "undo", operation], flags].concat()).run()
}

fn totals(output: &Output) -> [u64; 5] {
    let summary = output.json()["summary"].clone();
    ["matched", "done", "skipped", "failed", "pending"].map(|name| summary[name].as_u64().unwrap())
}

/// The code and the message of the first item.
fn skip_reason(output: &Output) -> (String, String) {
    let row = output.json()["data"][0].clone();
    let text = |name: &str| row[name].as_str().unwrap_or_default().to_owned();
    (text("code"), text("message"))
}

const BODY: &str = r#"{"sku": "right", "n": 1.10}"#;

/// Exports all dead letters, and deletes them.
async fn export_and_delete(db: &TestDatabase) -> String {
    let lines = Whizbang::new(db)
        .args(["dlq", "export"])
        .run()
        .expect_status(0)
        .stdout;
    db.execute("DELETE FROM wh_dead_letters").await;
    lines
}
