//! `audit`: who did what, and whether the audit log is intact.

mod affected;
mod export;
mod list;
mod privileges;
mod prune;
mod screens;
mod show;
mod verify;

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;

fn audit(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(["audit"]).args(args).run()
}

/// Changes a dead letter and returns the operation id.
fn change_dead_letter(db: &TestDatabase, verb: &str, id: Uuid, extra_args: &[&str]) -> String {
    let output = Whizbang::new(db)
        .args([
            "dlq",
            verb,
            &id.to_string(),
            "--reason",
            "broker was down",
            "--yes",
            "-o",
            "json",
        ])
        .args(extra_args)
        .run();

    output.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn verify_audit(db: &TestDatabase) -> Value {
    let output = audit(db, &["verify", "-o", "json"]);
    let verdict = output.json()["data"][0].clone();
    assert_eq!(
        output.status,
        i32::from(verdict["result"] != "whole"),
        "{output:?}"
    );
    verdict
}

/// Holds `records` dead letters, one by one. Returns the ids of the operations.
async fn record_operations(db: &TestDatabase, records: usize) -> Vec<String> {
    let mut operations = Vec::new();
    for _ in 0..records {
        let id = db.insert(DeadLetter::outbox()).await;
        operations.push(change_dead_letter(db, "hold", id, &[]));
    }
    operations
}
