//! `operation show --outcomes` and `operation watch` report the outcome of each replayed message.

use serde_json::Value;
use uuid::Uuid;

use super::{
    OVERRIDES, change_command, insert_dead_letters, plan_replay, replay_command, run_with_worker,
    show_outcomes, summary, totals,
};
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::{RowOutcome, Worker, publish};

/// Gives each replayed outbox message another outcome; the sixth keeps waiting. Returns the ids of
/// the messages.
async fn give_each_message_an_outcome(db: &TestDatabase, linked: bool) -> Vec<Uuid> {
    let mut worker = Worker::start(db).await;
    let ids: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id ORDER BY message_id) FROM wh_outbox")
        .await;
    let [dead, failing, deleted, processed, published, ..] = ids[..] else {
        panic!("too few messages: {ids:?}");
    };

    worker
        .dead_letter(
            WorkTable::Outbox,
            dead,
            Some("System.IO.IOException: again"),
        )
        .await;
    worker
        .fail(WorkTable::Outbox, failing, "System.IO.IOException: not yet")
        .await;
    db.execute(&format!(
        "DELETE FROM wh_outbox WHERE message_id = '{deleted}'"
    ))
    .await;
    db.execute(&format!(
        "UPDATE wh_outbox SET processed_at = now() WHERE message_id = '{processed}'"
    ))
    .await;

    if linked {
        db.execute(&format!(
            "SELECT complete_outbox_published(ARRAY['{published}'::uuid])"
        ))
        .await;
    } else {
        db.insert(Row::stored_event(Uuid::now_v7(), 1).id(published))
            .await;
        db.execute(&format!(
            "DELETE FROM wh_outbox WHERE message_id = '{published}'"
        ))
        .await;
    }

    // Register a handler for another type only, so that this type has none.
    db.execute(
        "INSERT INTO wh_message_associations
           (message_type, association_type, target_name, service_name)
         VALUES ('Other', 'receptor', 'OtherHandler', 'orders')",
    )
    .await;
    db.execute("DELETE FROM wh_inbox").await;

    ids
}

#[suite::test(quick, each_era(V0_1024, V0_2603, StandAlone))]
async fn message_outcomes_are_reported_with_evidence(db: TestDatabase) {
    insert_dead_letters(&db, 6).await;

    // In eras that link a dead letter to its message, the service requeues these inbox messages.
    let linked = db.era() >= Era::V0_4521;
    let count = if linked { 6 } else { 7 };
    if !linked {
        db.insert(DeadLetter::inbox().message_type("Bulk.Placed"))
            .await;
    }

    let done = replay_command(&db, &["--yes"]).run().expect_status(0);
    assert_eq!(totals(&done)[1], count);

    let operation = summary(&done)["operation_id"].as_str().unwrap().to_owned();
    let ids = give_each_message_an_outcome(&db, linked).await;

    let show = |args: &[&str]| show_outcomes(&db, &operation, args);
    let data = show(&[]).json()["data"].as_array().unwrap().clone();
    let outcomes: Vec<(&str, Option<&str>, u64)> = data
        .iter()
        .map(|row| {
            (
                row["outcome"].as_str().unwrap(),
                row["evidence"].as_str(),
                row["count"].as_u64().unwrap(),
            )
        })
        .collect();
    let mut expected = vec![
        ("dead-again", Some("dead-letter"), 1),
        ("failing", Some("row"), 1),
        ("maybe-deleted", None, 1),
        ("waiting", Some("row"), 1),
        ("processed", Some("row"), 1),
    ];
    if linked {
        expected.push(("settled", Some("dead-letter"), 1));
    } else {
        expected.extend([("settled", None, 1), ("processed", Some("event"), 1)]);
    }

    assert_eq!(outcomes.len(), expected.len(), "{outcomes:?}");
    for outcome in expected {
        assert!(outcomes.contains(&outcome), "{outcome:?} in {outcomes:?}");
    }

    assert_eq!(data[0]["error"], "System.IO.IOException: again");
    assert_ne!(data[0]["dead_letter_id"], Value::Null);
    assert_eq!(
        show(&["--each"]).json()["data"].as_array().unwrap().len(),
        usize::try_from(count).unwrap()
    );

    // After a second replay the message is waiting again, with another incarnation in between.
    let letter = data[0]["dead_letter_id"].as_str().unwrap();
    change_command(&db, &["replay", letter, "--yes"])
        .args(OVERRIDES)
        .run()
        .expect_status(0);

    let again = show(&["--each"]);
    let rows = again.json()["data"].as_array().unwrap().clone();
    let first = rows
        .iter()
        .find(|row| row["message_id"] == *ids[0].to_string())
        .unwrap();
    assert_eq!(
        (first["outcome"].as_str(), first["incarnations"].as_u64()),
        (Some("waiting"), Some(1))
    );
}

#[suite::test(each_era)]
async fn what_failed_again_is_reported_with_its_error_and_the_next_command(db: TestDatabase) {
    // Only a newer service records that a replayed message has run.
    let mut screens = Screens::changing_in(&[Era::V0_2624]);
    insert_dead_letters(&db, 3).await;
    let done = replay_command(&db, &["--yes"]).run().expect_status(0);
    let operation = summary(&done)["operation_id"].as_str().unwrap().to_owned();
    let run = |verb: &str, status: i32| {
        Whizbang::new(&db)
            .args(["operation", verb, &operation])
            .run()
            .expect_status(status)
    };
    screens.add(&run("show", 0));

    let mut worker = Worker::start(&db).await;
    let last = "SELECT message_id FROM wh_outbox ORDER BY stream_id DESC LIMIT 1";
    let kept: Uuid = db.scalar(last).await;
    let handle = |id| {
        if id == kept {
            RowOutcome::Kept
        } else {
            RowOutcome::Done
        }
    };
    worker.process_batch(WorkTable::Outbox, handle).await;

    let again = Some("System.IO.IOException: the disk is full");
    let letter = worker
        .dead_letter(WorkTable::Outbox, kept, again)
        .await
        .unwrap();

    for (verb, status) in [("show", 0), ("watch", 3)] {
        let output = run(verb, status);
        screens.add(&output);
        assert!(
            output
                .stderr
                .contains(&format!("whizbang dlq show {letter}")),
            "{verb}: {}",
            output.stderr
        );
    }
}

#[suite::test(any_era)]
async fn operation_watch_waits_until_the_messages_are_processed(db: TestDatabase) {
    insert_dead_letters(&db, 9).await;
    let operation = plan_replay(&db);
    let watch = Whizbang::new(&db).args([
        "operation",
        "watch",
        &operation,
        "--every",
        "20ms",
        "-o",
        "json",
    ]);
    let short = Whizbang::new(&db).args(["operation", "watch", &operation, "--timeout", "300ms"]);
    short.run().expect_status(10);

    let watching = watch.spawn();
    change_command(&db, &["operation", "apply", &operation, "--yes"])
        .run()
        .expect_status(0);

    let (output, ran) = run_with_worker(&db, watching, |_| RowOutcome::Done).await;
    assert_eq!(
        (ran, summary(&output.expect_status(0))["settled"].as_u64()),
        (9, Some(9))
    );
}

#[suite::test(any_era)]
async fn a_script_that_follows_a_replay_gets_only_the_outcomes(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    let closed = db.insert(DeadLetter::outbox().recovered()).await;
    let replay = format!("replay {letter} {closed} --allow-lossy --follow");

    let running = change(&db, &replay).json_output().spawn();
    db.wait_until("SELECT count(*) > 0 FROM wh_outbox").await;
    publish(&db, "true").await;

    let report = running.wait().json();
    assert_eq!(report["kind"], "operation-outcomes");
    assert_eq!(report["data"][0]["count"], 1);
    assert_eq!(report["summary"]["waiting"], 0);
    assert_eq!(report["summary"]["skipped"], 1);
}

#[suite::test(era(V0_8901))]
async fn a_script_that_stops_following_learns_the_operation(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    let replay = format!("replay {letter} --allow-lossy --follow");

    let mut terminal = change(&db, &replay).json_output().spawn_on_terminal();
    terminal.expect("waiting");
    terminal.send("\u{3}");

    let output = terminal.finish().expect_status(130);
    let replay = "SELECT operation_id FROM whizbang_operator.operations WHERE action = 'replay'";
    let operation: Uuid = db.scalar(replay).await;
    output.assert_stdout_contains("only the wait has ended");
    output.assert_stdout_contains(&operation.to_string()[28..]);
}
