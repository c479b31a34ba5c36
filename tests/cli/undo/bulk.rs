//! The undo of a large operation can be planned, and resumes after a crash.

use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::Value;

use super::{OVERRIDES, change_command, run_change, totals};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;

/// Replays `count` dead letters of 20 streams in one operation, and returns its id.
async fn replay_many(db: &TestDatabase, count: usize) -> String {
    let template = db
        .insert(DeadLetter::outbox().message_type("Bulk.Placed"))
        .await;
    db.execute(&format!(
        "INSERT INTO wh_dead_letters
         SELECT (jsonb_populate_record(d, jsonb_build_object(
             'dead_letter_id', gen_random_uuid(),
             'source_id', overlay(gen_random_uuid()::text PLACING '7' FROM 15),
             'stream_id', ('00000000-0000-4000-8000-' || lpad((g % 20)::text, 12, '0'))))).*
         FROM wh_dead_letters AS d, generate_series(2, {count}) AS g
           WHERE d.dead_letter_id = '{template}'"
    ))
    .await;

    let count = count.to_string();
    let args = ["replay", "--type", "Bulk.*", "--expect", &count];
    run_change(db, &[&args, &OVERRIDES[..]].concat())
}

#[suite::test(any_era)]
async fn an_undo_is_planned_and_applied_later(db: TestDatabase) {
    let operation = replay_many(&db, 30).await;
    let plan = [
        "operation",
        "undo",
        &operation,
        "--plan-only",
        "--reason",
        "r",
        "-o",
        "json",
    ];
    let planned = Whizbang::new(&db).args(plan).run().expect_status(0);
    assert_eq!(planned.json()["summary"]["ready"], 30);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 30);

    let undo = planned.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let applied = change_command(
        &db,
        &[
            "operation",
            "apply",
            &undo,
            "--chunk",
            "7",
            "--actor",
            "bea",
        ],
    )
    .run();
    assert_eq!(totals(&applied.expect_status(0)), [30, 30, 0, 0, 0]);

    let left: (i64, i64) = (
        db.scalar("SELECT count(*) FROM wh_outbox").await,
        db.scalar("SELECT count(*) FROM wh_dead_letters WHERE recovered_at IS NOT NULL")
            .await,
    );
    assert_eq!(left, (0, 0));

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn a_killed_undo_resumes_where_it_stopped(db: TestDatabase) {
    let operation = replay_many(&db, 300).await;
    let plan = [
        "operation",
        "undo",
        &operation,
        "--plan-only",
        "--reason",
        "r",
        "-o",
        "json",
    ];
    let planned = Whizbang::new(&db).args(plan).run().expect_status(0);
    let undo: Value = planned.json()["summary"]["operation_id"].clone();
    let undo = undo.as_str().unwrap();
    let resume = || change_command(&db, &["operation", "resume", undo, "--chunk", "10"]);
    let mut killed = 0;

    for wait in [150, 250, 350] {
        let running = resume().spawn();
        tokio::time::sleep(Duration::from_millis(wait)).await;
        running.signal(Signal::SIGKILL);
        if running.wait().status == -9 {
            killed += 1;
        }

        let waiting: i64 = db.scalar("SELECT count(*) FROM wh_outbox").await;
        let recovered: i64 = db
            .scalar("SELECT count(*) FROM wh_dead_letters WHERE recovery_status IN (1, 3)")
            .await;
        assert_eq!(waiting, recovered, "each message is in one place");
    }

    assert!(killed > 0, "nothing was killed");

    resume().run();
    let shown = Whizbang::new(&db)
        .args(["operation", "show", undo, "-o", "json"])
        .run()
        .expect_status(0);
    assert_eq!(totals(&shown), [300, 300, 0, 0, 0]);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}
