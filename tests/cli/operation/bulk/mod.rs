//! Bulk changes: planned as one operation, applied in chunks, and resumable after any interruption.

mod by_filter;
mod canary;
mod chunks;
mod confirmation;
mod deploy;
mod interference;
mod kills;
mod outcomes;
mod pace;
mod plans;
mod reserve;
mod server_refusals;
mod streams;

use std::time::Duration;

use serde_json::Value;

use crate::support::command::{Output, Running, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::worker::{RowOutcome, Worker};

/// Inserts `count` dead letters across 20 streams. Their messages are events, so their order is
/// known.
///
/// The ids of the copies look random but are the same in every run, because they decide the order
/// of rows on screens.
async fn insert_dead_letters(db: &TestDatabase, count: usize) {
    let template = db
        .insert(DeadLetter::outbox().message_type("Bulk.Placed"))
        .await;
    let id = |kind| {
        let hash = format!("md5('{kind}' || g + (SELECT count(*) FROM wh_dead_letters))");
        format!("overlay(overlay({hash} PLACING '7' FROM 13) PLACING '8' FROM 17)::uuid")
    };
    let letter_id = id("letter");
    let message_id = id("message");

    db.execute(&format!(
        "INSERT INTO wh_dead_letters
         SELECT (jsonb_populate_record(d, jsonb_build_object(
             'dead_letter_id', {letter_id}, 'source_id', {message_id},
             'stream_id', ('00000000-0000-4000-8000-' || lpad((g % 20)::text, 12, '0'))))).*
         FROM wh_dead_letters AS d, generate_series(2, {count}) AS g
           WHERE d.dead_letter_id = '{template}'"
    ))
    .await;
}

const OVERRIDES: [&str; 4] = [
    "--allow-out-of-order",
    "--allow-lossy",
    "--assume-own",
    "--again",
];

fn change_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    Whizbang::new(db)
        .args(args)
        .args(["--reason", "the broker is back", "-o", "json"])
}

fn replay_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    change_command(
        db,
        &[&["replay", "--type", "Bulk.*"], &OVERRIDES[..], args].concat(),
    )
}

fn summary(output: &Output) -> Value {
    output.json()["summary"].clone()
}

fn totals(output: &Output) -> [u64; 5] {
    let summary = summary(output);
    ["matched", "done", "skipped", "failed", "pending"].map(|name| summary[name].as_u64().unwrap())
}

/// Keeps only the lines that mention `name`, for output whose other lines depend on timing or
/// random ids.
#[track_caller]
fn lines_with(text: &str, name: &str) -> String {
    let lines: Vec<&str> = text.lines().filter(|line| line.contains(name)).collect();
    assert!(!lines.is_empty(), "no '{name}' in {text}");
    lines.join("\n")
}

/// Matches a dead letter whose message was requeued. From 0.2624.0 on, it stays marked as
/// recovering until the message is handled.
const IS_REQUEUED: &str = "(recovered_at IS NOT NULL OR recovery_status = 1)";

/// Counts the messages in the outbox, and the dead letters whose message was requeued.
async fn count_requeued(db: &TestDatabase) -> (i64, i64) {
    let waiting = db
        .scalar("SELECT count(*) FROM wh_outbox WHERE message_type = 'Bulk.Placed'")
        .await;
    let back = db
        .scalar(&format!(
            "SELECT count(*) FROM wh_dead_letters WHERE {IS_REQUEUED}"
        ))
        .await;
    (waiting, back)
}

/// Asserts that the audit is intact and has every item once.
async fn assert_audit_has_items(db: &TestDatabase, items: i64) {
    Whizbang::new(db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);

    let recorded: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.items")
        .await;
    let messages: i64 = db
        .scalar("SELECT count(DISTINCT message_id) FROM whizbang_operator.items")
        .await;
    assert_eq!((recorded, messages), (items, items));
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.members")
            .await,
        0
    );
}

fn plan_replay(db: &TestDatabase) -> String {
    let planned = replay_command(db, &["--plan-only"]).run().expect_status(0);
    summary(&planned)["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn resume_command(db: &TestDatabase, operation: &str) -> Whizbang {
    change_command(
        db,
        &["operation", "resume", operation, "--yes", "--chunk", "10"],
    )
}

fn show_operation(db: &TestDatabase, operation: &str) -> Output {
    Whizbang::new(db)
        .args(["operation", "show", operation, "-o", "json"])
        .run()
        .expect_status(0)
}

fn show_outcomes(db: &TestDatabase, operation: &str, args: &[&str]) -> Output {
    let show = Whizbang::new(db).args(["operation", "show", operation, "--outcomes", "-o", "json"]);
    show.args(args).run().expect_status(0)
}

/// Runs a worker alongside whizbang. Returns whizbang's output and what the worker ran.
async fn run_with_worker(
    db: &TestDatabase,
    mut run: Running,
    mut step: impl FnMut(usize) -> RowOutcome,
) -> (Output, usize) {
    let mut worker = Worker::start(db).await;
    let mut ran = 0;
    while run.is_running() {
        let round = worker.process_batch(WorkTable::Outbox, |_| {
            ran += 1;
            step(ran)
        });
        round.await;
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    (run.wait(), ran)
}
