//! Records written by version 0.1.0 can still be shown, verified, applied, undone and restored.
//!
//! No test here may depend on the record's age, which grows every day.

use serde_json::{Value, json};

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

const PARK: &str = "01a29add-9cfb-7fb4-9615-cea1183af034";
const PROMOTE: &str = "01a29af1-df9d-768c-a42d-337fc50ed010";
const PLAN: &str = "01a29af1-dfe2-74ff-8c57-45d5f6a6254a";
const REPLAY: &str = "01a29af1-e02d-74a4-b88d-005622d98d31";
const HOLD: &str = "01a29af1-e08f-7060-9635-522199f978bc";
const PURGE: &str = "01a29af1-ed09-77cb-8f56-65b2931e2706";

/// All operations in their order: action, state, and items matched, done, skipped, failed and pending.
const OPERATIONS: [(&str, &str, &str, [u64; 5]); 8] = [
    (PARK, "park", "settled", [1, 1, 0, 0, 0]),
    (PROMOTE, "promote", "settled", [1, 1, 0, 0, 0]),
    (PLAN, "replay", "planned", [5, 0, 0, 0, 5]),
    (REPLAY, "replay", "settled", [6, 2, 4, 0, 0]),
    (HOLD, "hold", "settled", [2, 2, 0, 0, 0]),
    ("01a29af1-e5c4-74f6-9ea2-86fd0206466a", "reconcile", "settled", [1, 1, 0, 0, 0]),
    ("01a29af1-e956-73dc-885e-9b1f71c307ef", "reconcile", "settled", [1, 1, 0, 0, 0]),
    (PURGE, "purge", "settled", [9, 9, 0, 0, 0]),
];

/// Parked first, then promoted.
const MESSAGE: &str = "01a29ad6-1738-790e-afb4-2b3b55a81e90";

/// A saga that was compensated.
const SAGA: &str = "01a29915-ae3b-7092-8257-abf700e484fb";

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    let config = include_str!("../../fixtures/released/0.1.0/sagas.toml");
    Whizbang::new(db).config(config).args(args.iter().copied()).args(["-o", "json"]).run()
}

fn change(db: &TestDatabase, args: &[&str]) -> Output {
    run(db, &[args, &["--reason", "a later version", "--yes"]].concat())
}

fn rows(output: &Output) -> Vec<Value> {
    output.json()["data"].as_array().unwrap().clone()
}

fn column(output: &Output, key: &str) -> Vec<Value> {
    rows(output).into_iter().map(|row| row[key].clone()).collect()
}

fn totals(summary: &Value) -> [u64; 5] {
    ["matched", "done", "skipped", "failed", "pending"].map(|name| summary[name].as_u64().unwrap())
}

/// The record with the migrations that came since.
async fn opened() -> TestDatabase {
    let db = TestDatabase::released().await;
    change(&db, &["migrate", "run"]).expect_status(0);
    db
}

fn is_whole(db: &TestDatabase) {
    let verified = run(db, &["audit", "verify"]).expect_status(0);
    assert_eq!(
        (&column(&verified, "result")[0], &column(&verified, "first")[0]),
        (&json!("whole"), &json!(1))
    );
}

#[tokio::test]
async fn what_was_recorded_is_shown_and_proved() {
    let db = TestDatabase::released().await;
    let left = run(&db, &["migrate", "status"]).expect_status(0);
    let applied = rows(&left).into_iter().filter(|row| row["state"] == "applied");
    let applied: Vec<Value> = applied.map(|row| row["version"].clone()).collect();
    assert_eq!(applied, [1, 2, 3, 4, 6, 7, 8, 9, 10, 11]);
    let migrated = change(&db, &["migrate", "run"]).expect_status(0).json();
    assert_eq!(migrated["summary"]["done"], left.json()["summary"]["pending"]);

    is_whole(&db);
    let records = column(&run(&db, &["audit", "export"]).expect_status(0), "hash");
    // This hash covers all earlier records.
    assert_eq!(records[11], "79f437b1368d478583596977582dd1448dceaf1647315e84013cfe67930aa3d6");

    assert_eq!(column(&run(&db, &["operation", "list"]).expect_status(0), "operation_id"), [PLAN]);
    // Migrations that came since have their operations too.
    let actions = OPERATIONS.map(|(_, action, ..)| ["--action", action]).concat();
    let listed = run(&db, &[&["audit", "list", "--sort", "oldest"], &actions[..]].concat()).expect_status(0);
    let ids = OPERATIONS.map(|(id, ..)| id);
    let shown = run(&db, &[&["audit", "show"], &ids[..]].concat()).expect_status(0);
    for report in [&listed, &shown] {
        assert_eq!(column(report, "operation_id"), ids);
        for (row, (id, action, state, expected)) in rows(report).iter().zip(OPERATIONS) {
            assert_eq!((&row["action"], &row["state"]), (&json!(action), &json!(state)), "{id}");
            assert_eq!(totals(row), expected, "{id}");
        }
    }
    assert_eq!(
        (&rows(&listed)[0]["actor"], &rows(&listed)[1]["ticket"]),
        (&json!("maria@oncall-2"), &json!("B-1"))
    );
    for (row, (id, .., [matched, ..])) in rows(&shown).iter().zip(OPERATIONS) {
        assert_eq!(row["items"].as_array().unwrap().len() as u64, matched, "{id}");
    }
    for (id, _, _, expected) in OPERATIONS {
        let report = run(&db, &["operation", "show", id]).expect_status(0);
        assert_eq!(totals(&report.json()["summary"]), expected, "{id}");
    }

    let findings = column(&run(&db, &["finding", "list"]).expect_status(0), "state");
    let closed = findings.iter().filter(|state| *state == "closed").count();
    assert_eq!((findings.len(), closed), (30, 2));

    let message = run(&db, &["message", "show", MESSAGE]).expect_status(0);
    let timeline = rows(&message)[0]["timeline"].clone();
    let by = timeline.as_array().unwrap().iter().filter(|entry| entry["what"] == "operator");
    assert_eq!(by.map(|entry| &entry["id"]).collect::<Vec<_>>(), [PARK, PROMOTE]);
}

#[tokio::test]
async fn a_repaired_saga_shows_its_repair_and_is_not_repaired_again() {
    let db = opened().await;
    let saga = rows(&run(&db, &["saga", "show", SAGA]).expect_status(0)).remove(0);
    assert_eq!((&saga["state"], &saga["version"]), (&json!("FAILED"), &json!("6")));
    let timeline = saga["timeline"].as_array().unwrap();
    let repairs = timeline.iter().filter(|entry| entry["what"] == "repair").map(|entry| &entry["at"]);
    assert_eq!(repairs.collect::<Vec<_>>(), ["2026-12-21T23:31:14.303749Z", "2026-12-21T23:31:14.896774Z"]);

    let payments = "SELECT md5(string_agg(p::text, ',' ORDER BY key)) FROM orders.payments AS p";
    let before: String = db.scalar(payments).await;
    let again = change(&db, &["saga", "compensate", SAGA]).expect_status(6);
    assert_eq!(column(&again, "code"), ["repaired"]);
    // Participants know a repair by its key, and make it once.
    assert_eq!(column(&again, "after")[0]["repair_key"], "3ede77eb-8d5c-8bba-a629-6d53b26c99df");
    assert_eq!(db.scalar::<String>(payments).await, before);
}

#[tokio::test]
async fn a_plan_that_was_kept_is_applied() {
    let db = opened().await;
    // Two of its dead letters were purged after it was made.
    let applied = change(&db, &["operation", "apply", PLAN]).expect_status(3);
    assert_eq!(totals(&applied.json()["summary"]), [5, 3, 0, 2, 0]);
    assert_eq!(column(&applied, "code"), [Value::Null, json!("not-found")]);
    let back: i64 = db
        .scalar(&format!(
            "SELECT count(*) FROM whizbang_operator.items JOIN orders.wh_outbox USING (message_id)
               JOIN orders.wh_dead_letters USING (dead_letter_id)
              WHERE operation_id = '{PLAN}' AND recovered_at IS NOT NULL"
        ))
        .await;
    assert_eq!(back, 3);
    is_whole(&db);
}

/// Counts the items of an operation whose rows match their earlier state in every column.
async fn as_before(db: &TestDatabase, operation: &str) -> u64 {
    let count: i64 = db
        .scalar(&format!(
            "SELECT count(*) FROM whizbang_operator.items AS i
              WHERE operation_id = '{operation}' AND result = 'done' AND (
                    EXISTS (SELECT FROM orders.wh_outbox AS o WHERE o.message_id = i.message_id
                               AND to_jsonb(o) = to_jsonb(jsonb_populate_record(NULL::orders.wh_outbox, before)))
                 OR EXISTS (SELECT FROM orders.wh_dead_letters AS d WHERE d.dead_letter_id = i.dead_letter_id
                               AND to_jsonb(d) = to_jsonb(jsonb_populate_record(NULL::orders.wh_dead_letters, before))))"
        ))
        .await;
    count.try_into().unwrap()
}

#[tokio::test]
async fn what_was_done_is_taken_back_to_the_last_column() {
    let db = opened().await;
    let rows = "SELECT (SELECT count(*) FROM orders.wh_outbox) || ' ' || (SELECT count(*) FROM orders.wh_dead_letters)";
    assert_eq!(db.scalar::<String>(rows).await, "2130 39");
    let undo = &["operation", "undo"][..];
    // What was done to a message last is taken back first.
    for (back, operation, done, left) in [
        (undo, PROMOTE, 1, "2131 38"),
        (undo, PARK, 1, "2131 38"),
        (undo, REPLAY, 2, "2129 38"),
        (undo, HOLD, 2, "2129 38"),
        (&["dlq", "restore"], PURGE, 9, "2129 47"),
    ] {
        assert_eq!(as_before(&db, operation).await, 0, "{operation}");
        let report = change(&db, &[back, &[operation]].concat()).expect_status(0);
        assert_eq!(totals(&report.json()["summary"]), [done, done, 0, 0, 0], "{operation}");
        assert_eq!(as_before(&db, operation).await, done, "{operation}");
        assert_eq!(db.scalar::<String>(rows).await, left, "{operation}");
    }
    is_whole(&db);
}
