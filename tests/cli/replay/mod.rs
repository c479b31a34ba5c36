//! `whizbang replay`: each rule as a test, on each era.

mod as_sent;
mod by_service;
mod choice;
mod contract;
mod declined;
mod earlier_messages;
mod emission_order;
mod incarnations;
mod late_types;
mod later_messages;
mod left_behind;
mod objections;
mod overtaken;
mod ownership;
mod placement;
mod races;
mod received;
mod receptors;
mod redeliver;
mod resend;
mod restored_columns;
mod shared_table;
mod targets;

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

/// Overrides the objection that arises only from the test setup.
const OUT_OF_ORDER: &str = "--allow-out-of-order";

fn replay_command(db: &TestDatabase, ids: &[Uuid], flags: &[&str]) -> Whizbang {
    Whizbang::new(db)
        .args(["replay", "--schema", "orders_svc"])
        .args(["--reason", "the cause is mended", "--yes", "-o", "json"])
        .args(flags)
        .args(ids.iter().map(Uuid::to_string))
}

fn replay(db: &TestDatabase, id: Uuid, flags: &[&str]) -> Output {
    replay_command(db, &[id], flags).run()
}

/// The first item of a report.
fn first_item(output: &Output) -> Value {
    output.json()["data"][0].clone()
}

/// Replays, and expects success.
#[track_caller]
fn expect_done(db: &TestDatabase, id: Uuid, flags: &[&str]) -> Output {
    let output = replay(db, id, flags).expect_status(0);
    let item = first_item(&output);
    assert_eq!(item["result"], "done", "{item}");
    output
}

/// Replays, and expects a refusal with this code.
#[track_caller]
fn expect_refused(db: &TestDatabase, id: Uuid, flags: &[&str], code: &str) -> Output {
    let output = replay(db, id, flags).expect_status(6);
    let item = first_item(&output);
    assert_eq!(
        (item["result"].as_str(), item["code"].as_str()),
        (Some("skipped"), Some(code)),
        "{item}"
    );
    output
}

/// Like [`expect_done`], but returns the item.
#[track_caller]
fn expect_done_item(db: &TestDatabase, id: Uuid, flags: &[&str]) -> Value {
    first_item(&expect_done(db, id, flags))
}

/// Like [`expect_refused`], but returns the item.
#[track_caller]
fn expect_refused_item(db: &TestDatabase, id: Uuid, flags: &[&str], code: &str) -> Value {
    first_item(&expect_refused(db, id, flags, code))
}

/// Promotes a work row with whizbang, so that it has a before-image. Returns the dead letter's id.
#[track_caller]
fn promote(db: &TestDatabase, id: Uuid) -> Uuid {
    let args = [
        "promote",
        "--reason",
        "test",
        "--yes",
        "--generation",
        "1.0.0",
        "-o",
        "json",
    ];

    let output = Whizbang::new(db)
        .args(args)
        .args([id.to_string()])
        .run()
        .expect_status(0);
    serde_json::from_value(output.json()["data"][0]["dead_letter_id"].clone()).unwrap()
}

/// Fetches a row as JSON, or null if it doesn't exist.
async fn fetch_row(db: &TestDatabase, table: &str, key: &str, id: Uuid) -> Value {
    let sql = format!(
        "SELECT coalesce((SELECT to_jsonb(r) FROM {table} AS r WHERE r.{key} = '{id}'), 'null')"
    );
    db.scalar(&sql).await
}

async fn fetch_dead_letter(db: &TestDatabase, id: Uuid) -> Value {
    fetch_row(db, "wh_dead_letters", "dead_letter_id", id).await
}

/// Fetches an inbox row as JSON, merged with its state row.
async fn fetch_inbox_row(db: &TestDatabase, id: Uuid) -> Value {
    let mut inbox = fetch_row(db, "wh_inbox", "message_id", id).await;
    let split: bool = db
        .scalar("SELECT to_regclass('wh_inbox_state') IS NOT NULL")
        .await;

    if split && let Value::Object(inbox) = &mut inbox {
        let Value::Object(state) = fetch_row(db, "wh_inbox_state", "message_id", id).await else {
            panic!("the state row is missing")
        };
        inbox.extend(state);
    }
    inbox
}

/// Returns the names of the columns that differ.
fn differing_columns(left: &Value, right: &Value) -> Vec<String> {
    let (Value::Object(left), Value::Object(right)) = (left, right) else {
        panic!("{left}\n{right}")
    };
    assert_eq!(
        left.keys().collect::<Vec<_>>(),
        right.keys().collect::<Vec<_>>()
    );

    let mut names: Vec<String> = left
        .iter()
        .filter(|(name, value)| right[*name] != **value)
        .map(|(name, _)| name.clone())
        .collect();
    names.sort();
    names
}
