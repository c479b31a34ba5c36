//! `message show` and `message report`.

mod body;
mod journey;
mod report;
mod show;
mod timeline;

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

fn show(db: &TestDatabase, id: Uuid, args: &[&str]) -> Output {
    Whizbang::new(db)
        .args(["message", "show", &id.to_string()])
        .args(args)
        .run()
}

fn show_json(db: &TestDatabase, id: Uuid) -> Output {
    show(db, id, &["-o", "json"]).expect_status(0)
}

/// The only message in a report.
fn message_in(output: &Output) -> Value {
    let report = output.json();
    assert_eq!(report["kind"], "message");
    assert_eq!(report["data"].as_array().unwrap().len(), 1);
    report["data"][0].clone()
}

fn fetch_message(db: &TestDatabase, id: Uuid) -> Value {
    message_in(&show_json(db, id))
}

/// Returns the entries of a message's timeline, without their times.
fn timeline(message: &Value) -> Vec<&str> {
    message["timeline"]
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| entry["what"].as_str().unwrap())
        .collect()
}
