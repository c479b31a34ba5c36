//! Pacing and stop conditions of bulk changes, and the outcome of their messages.

use std::time::{Duration, Instant};

use serde_json::Value;
use uuid::Uuid;

use super::{
    OVERRIDES, assert_audit_has_items, fill, lines_with, plan, program, replay, state, summary,
    totals,
};
use crate::support::command::{Output, Running, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::{Step, Worker};
use crate::{on_every_era, on_newer_eras};

on_newer_eras!(always: message_outcomes_are_reported_with_evidence);
on_every_era!(
    a_canary_that_fails_again_stops_the_rest,
    a_canary_that_settles_lets_the_rest_go,
    a_canary_that_nobody_runs_stops_the_rest,
    a_canary_is_spread_over_streams_and_signatures,
    a_skipped_item_does_not_count_as_a_canary,
    a_canary_can_be_asked_for_when_a_plan_is_applied,
    a_canary_also_applies_to_a_list_of_ids,
    the_rate_is_not_exceeded,
    the_next_chunk_waits_while_the_backlog_is_too_large,
    max_drift_stops_a_plan_whose_items_changed_since,
    in_production_many_messages_begin_with_a_canary,
    operation_watch_waits_until_the_messages_are_processed,
    what_failed_again_is_reported_with_its_error_and_the_next_command,
);

fn outcomes(db: &TestDatabase, operation: &str, args: &[&str]) -> Output {
    let show = Whizbang::new(db).args(["operation", "show", operation, "--outcomes", "-o", "json"]);
    show.args(args.iter().copied()).run().expect_status(0)
}

/// Runs a worker alongside whizbang. Returns whizbang's output and what the worker ran.
async fn work(
    db: &TestDatabase,
    mut run: Running,
    mut step: impl FnMut(usize) -> Step,
) -> (Output, usize) {
    let mut worker = Worker::start(db).await;
    let mut ran = 0;
    while run.is_running() {
        let round = worker.round(WorkTable::Outbox, |_| {
            ran += 1;
            step(ran)
        });
        round.await;
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    (run.wait(), ran)
}

async fn a_canary_that_fails_again_stops_the_rest(db: TestDatabase) {
    fill(&db, 60).await;
    let words = [
        "--yes",
        "--chunk",
        "7",
        "--canary",
        "12",
        "--canary-wait",
        "30s",
        "--stop-on-refailure",
        "20%",
    ];

    let fails_a_third = |nth| {
        if nth % 3 == 0 {
            Step::Failed("the fix is not there".to_owned())
        } else {
            Step::Done
        }
    };
    let (output, ran) = work(&db, replay(&db, &words).spawn(), fails_a_third).await;
    let output = output.expect_status(3);
    assert_eq!((totals(&output), ran), ([60, 12, 0, 0, 48], 12));
    assert!(
        lines_with(&output.stderr, "--stop-on-refailure").contains("20%"),
        "{}",
        output.stderr
    );

    let operation = summary(&output)["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let outcomes = outcomes(&db, &operation, &[]);
    assert_eq!(summary(&outcomes)["failing"], 4);
    assert!(
        !output.stderr.contains("whizbang undo"),
        "{}",
        output.stderr
    );

    // The canary stays with the operation. Resuming implies a fix, which other messages have to
    // prove.
    let resume = || program(&db, &["operation", "resume", &operation, "--yes"]).spawn();
    let time_passes = "DELETE FROM wh_service_instances; \
                       UPDATE wh_outbox SET scheduled_for = NULL, instance_id = NULL";
    db.execute(time_passes).await;

    let (again, _) = work(&db, resume(), |_| Step::Failed("nor here".to_owned())).await;
    assert_eq!(totals(&again.expect_status(3)), [60, 24, 0, 0, 36]);

    db.execute(time_passes).await;
    let (rest, _) = work(&db, resume(), |_| Step::Done).await;
    assert_eq!(totals(&rest.expect_status(0)), [60, 60, 0, 0, 0]);

    assert_audit_has_items(&db, 60).await;
}

async fn a_canary_that_settles_lets_the_rest_go(db: TestDatabase) {
    let mut screens = Screens::new();
    fill(&db, 60).await;
    let words = [
        "--yes",
        "--chunk",
        "7",
        "--canary",
        "12",
        "--canary-wait",
        "30s",
    ];

    let (output, _) = work(&db, replay(&db, &words).spawn(), |_| Step::Done).await;
    let output = output.expect_status(0);

    assert_eq!(totals(&output), [60, 60, 0, 0, 0]);
    screens.add_part(&output, "canary", lines_with(&output.stderr, "canary"));

    assert_audit_has_items(&db, 60).await;
}

async fn a_canary_that_nobody_runs_stops_the_rest(db: TestDatabase) {
    let mut screens = Screens::new();
    fill(&db, 30).await;

    let output = replay(&db, &["--yes", "--canary", "5", "--canary-wait", "1s"])
        .run()
        .expect_status(3);
    assert_eq!(
        (totals(&output), state(&db).await),
        ([30, 5, 0, 0, 25], (5, 5))
    );
    screens.add_part(&output, "canary", lines_with(&output.stderr, "canary"));
}

async fn a_canary_is_spread_over_streams_and_signatures(db: TestDatabase) {
    fill(&db, 60).await;
    db.execute(
        "UPDATE wh_dead_letters SET error_text = 'System.IO.IOException: rare'
         WHERE dead_letter_id IN (SELECT DISTINCT ON (stream_id) dead_letter_id FROM wh_dead_letters
             WHERE stream_id::text LIKE '00000000-0000-4000-8000-00000000001%'
               ORDER BY stream_id, source_id LIMIT 2)",
    )
    .await;

    replay(&db, &["--yes", "--canary", "6", "--canary-wait", "1s"])
        .run()
        .expect_status(3);

    let streams: i64 = db
        .scalar("SELECT count(DISTINCT stream_id) FROM wh_outbox")
        .await;
    let rare: i64 = db
        .scalar(
            "SELECT count(*) FROM wh_dead_letters \
             WHERE recovery_status IN (1, 3) AND error_text LIKE '%rare'",
        )
        .await;
    assert_eq!((streams, rare), (6, 2));

    // Each is the first of its stream.
    let overtaken: i64 = db
        .scalar(
            "SELECT count(*) FROM wh_outbox AS w JOIN wh_dead_letters AS d USING (stream_id)
             WHERE d.recovered_at IS NULL AND d.source_id < w.message_id",
        )
        .await;
    assert_eq!(overtaken, 0);
}

async fn a_skipped_item_does_not_count_as_a_canary(db: TestDatabase) {
    let mut screens = Screens::new();
    fill(&db, 60).await;

    // The first of every stream cannot be put back.
    db.execute(
        "UPDATE wh_dead_letters SET recovery_status = 4 WHERE dead_letter_id IN
         (SELECT DISTINCT ON (stream_id) dead_letter_id FROM wh_dead_letters
           ORDER BY stream_id, source_id)",
    )
    .await;

    let output = replay(&db, &["--yes", "--canary", "4", "--canary-wait", "1s"])
        .run()
        .expect_status(3);
    screens.add_part(&output, "canary", lines_with(&output.stderr, "canary"));
    assert_eq!((totals(&output)[1], state(&db).await), (4, (4, 4)));

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

async fn a_canary_can_be_asked_for_when_a_plan_is_applied(db: TestDatabase) {
    let mut screens = Screens::new();
    fill(&db, 30).await;
    let ids: Vec<String> = db
        .scalar("SELECT array_agg(dead_letter_id::text ORDER BY source_id) FROM wh_dead_letters")
        .await;
    let ids: Vec<&str> = ids[..15].iter().map(String::as_str).collect();
    for by_id in [true, false] {
        let words = [&["replay", "--plan-only"], &OVERRIDES[..]].concat();
        // Of the others the filter finds those that are still dead.
        let selection = if by_id {
            &ids[..]
        } else {
            &["--type", "Bulk.*", "--status", "pending"]
        };
        let planned = program(&db, &[&words[..], selection].concat())
            .run()
            .expect_status(0);
        let operation = summary(&planned)["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();
        let all = summary(&planned)["matched"].as_u64().unwrap();

        let run_canary = |verb| {
            let words = [
                "operation",
                verb,
                &operation,
                "--yes",
                "--canary",
                "5",
                "--canary-wait",
                "1s",
            ];

            program(&db, &words).run().expect_status(3)
        };
        assert_eq!(totals(&run_canary("apply")), [all, 5, 0, 0, all - 5]);

        // A second canary, made of messages that were not in the first.
        let more = run_canary("resume");
        assert_eq!(totals(&more), [all, 10, 0, 0, all - 10]);
        let hint = lines_with(&more.stderr, "whizbang operation resume");
        screens.add_part(&more, "how to continue", hint);

        program(&db, &["operation", "cancel", &operation])
            .run()
            .expect_status(0);
    }

    program(&db, &["dlq", "hold", "--all", "--canary", "5", "--yes"])
        .run()
        .expect_status(2);
}

async fn all_ids(db: &TestDatabase) -> String {
    db.scalar("SELECT string_agg(dead_letter_id::text, E'\\n') FROM wh_dead_letters")
        .await
}

async fn a_canary_also_applies_to_a_list_of_ids(db: TestDatabase) {
    fill(&db, 30).await;
    let replay = program(
        &db,
        &[
            "replay",
            "-",
            "--yes",
            "--canary",
            "5",
            "--canary-wait",
            "1s",
        ],
    );

    let output = replay
        .args(OVERRIDES)
        .stdin(all_ids(&db).await)
        .run()
        .expect_status(3);
    assert_eq!(
        (totals(&output), state(&db).await),
        ([30, 5, 0, 0, 25], (5, 5))
    );
}

async fn the_rate_is_not_exceeded(db: TestDatabase) {
    fill(&db, 30).await;

    let start = Instant::now();
    replay(&db, &["--yes", "--rate", "10/s"])
        .run()
        .expect_status(0);

    assert!(
        start.elapsed() >= Duration::from_secs(2),
        "{:?}",
        start.elapsed()
    );
    assert_eq!(state(&db).await, (30, 30));
}

async fn the_next_chunk_waits_while_the_backlog_is_too_large(db: TestDatabase) {
    fill(&db, 30).await;
    let mut run = replay(&db, &["--yes", "--chunk", "6", "--max-waiting", "10"]).spawn();

    // Two chunks, and then nothing until there is room.
    while state(&db).await.0 < 12 {
        assert!(run.is_running());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    tokio::time::sleep(Duration::from_millis(1_200)).await;
    assert_eq!(state(&db).await, (12, 12));

    while run.is_running() {
        db.execute("DELETE FROM wh_outbox").await;
        tokio::time::sleep(Duration::from_millis(50)).await;
    }

    let output = run.wait().expect_status(0);
    assert_eq!(totals(&output), [30, 30, 0, 0, 0]);
    assert!(output.stderr.contains("paused"), "{}", output.stderr);
}

async fn max_drift_stops_a_plan_whose_items_changed_since(db: TestDatabase) {
    fill(&db, 40).await;

    // Items refused at planning time do not count as drift.
    db.execute(
        "UPDATE wh_dead_letters SET recovery_status = 2, operator_disposition = 2
           WHERE dead_letter_id IN
         (SELECT dead_letter_id FROM wh_dead_letters ORDER BY source_id LIMIT 10)",
    )
    .await;

    let operation = plan(&db);
    let other = plan(&db);
    db.execute(
        "UPDATE wh_dead_letters SET recovery_status = 4 WHERE dead_letter_id IN
         (SELECT dead_letter_id FROM wh_dead_letters ORDER BY source_id DESC LIMIT 20)",
    )
    .await;

    let apply = |operation: &str, max_drift: &str| {
        program(
            &db,
            &[
                "operation",
                "apply",
                operation,
                "--yes",
                "--chunk",
                "5",
                "--max-drift",
                max_drift,
            ],
        )
    };
    let stopped = apply(&operation, "5%").run().expect_status(3);
    assert!(stopped.stderr.contains("--max-drift"), "{}", stopped.stderr);
    assert!(totals(&stopped)[4] > 0);

    let rest = apply(&other, "90%").run().expect_status(3);
    assert_eq!(totals(&rest)[4], 0);

    // Resuming accepts the drift so far.
    let resumed = apply(&operation, "5%").run();
    assert!(
        totals(&resumed)[4] < totals(&stopped)[4],
        "{}",
        resumed.stderr
    );
}

async fn in_production_many_messages_begin_with_a_canary(db: TestDatabase) {
    fill(&db, 1_001).await;
    let config = format!(
        "[profile.live]\nurl = '{}'\nschema = 'orders_svc'\nenvironment = 'production'\n",
        db.operator_url()
    );
    let ids = all_ids(&db).await;
    let run = |args: &[&str]| {
        Whizbang::new(&db)
            .without_env("WHIZBANG_DATABASE_URL")
            .config(&config)
            .args([
                "--profile",
                "live",
                "replay",
                "--max-items",
                "2000",
                "--reason",
                "r",
                "--yes",
            ])
            .args(args.iter().copied())
            .stdin(ids.clone())
            .run()
    };

    for selection in [&["--all"][..], &["-", "--chunk", "2000"]] {
        let refused = run(selection).expect_status(2);
        assert!(refused.stderr.contains("--no-canary"), "{}", refused.stderr);
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );

    db.execute("DELETE FROM whizbang_operator.policy").await;
    run(&[
        "--all",
        "--canary",
        "3",
        "--canary-wait",
        "1s",
        "--allow-out-of-order",
        "--allow-lossy",
    ])
    .expect_status(3);

    assert_eq!(state(&db).await, (3, 3));
}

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

    // Somebody handles other types, and nobody this one.
    db.execute(
        "INSERT INTO wh_message_associations
           (message_type, association_type, target_name, service_name)
         VALUES ('Other', 'receptor', 'OtherHandler', 'orders')",
    )
    .await;
    db.execute("DELETE FROM wh_inbox").await;

    ids
}

async fn message_outcomes_are_reported_with_evidence(db: TestDatabase) {
    fill(&db, 6).await;

    // Where a dead letter stays linked to its message, only the service puts inbox messages back.
    let linked = db.era() == Era::EPlus;
    let count = if linked { 6 } else { 7 };
    if !linked {
        db.insert(DeadLetter::inbox().message_type("Bulk.Placed"))
            .await;
    }

    let done = replay(&db, &["--yes"]).run().expect_status(0);
    assert_eq!(totals(&done)[1], count);

    let operation = summary(&done)["operation_id"].as_str().unwrap().to_owned();
    let ids = give_each_message_an_outcome(&db, linked).await;

    let show = |args: &[&str]| outcomes(&db, &operation, args);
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
    program(&db, &["replay", letter, "--yes"])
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

async fn what_failed_again_is_reported_with_its_error_and_the_next_command(db: TestDatabase) {
    let mut screens = Screens::new();
    fill(&db, 3).await;
    let done = replay(&db, &["--yes"]).run().expect_status(0);
    let operation = summary(&done)["operation_id"].as_str().unwrap().to_owned();
    let run = |verb: &str, status: i32| {
        Whizbang::new(&db)
            .args(["operation", verb, &operation])
            .run()
            .expect_status(status)
    };
    screens.add_stderr(&run("show", 0));

    let mut worker = Worker::start(&db).await;
    let mut kept = None;
    let handle = |id| {
        if *kept.get_or_insert(id) == id {
            Step::Kept
        } else {
            Step::Done
        }
    };
    worker.round(WorkTable::Outbox, handle).await;

    let again = Some("System.IO.IOException: the disk is full");
    let letter = worker
        .dead_letter(WorkTable::Outbox, kept.unwrap(), again)
        .await
        .unwrap();

    for (verb, status) in [("show", 0), ("watch", 3)] {
        let output = run(verb, status);
        screens.add_stderr(&output);
        assert!(
            output
                .stderr
                .contains(&format!("whizbang dlq show {letter}")),
            "{verb}: {}",
            output.stderr
        );
    }
}

async fn operation_watch_waits_until_the_messages_are_processed(db: TestDatabase) {
    fill(&db, 9).await;
    let operation = plan(&db);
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
    program(&db, &["operation", "apply", &operation, "--yes"])
        .run()
        .expect_status(0);

    let (output, ran) = work(&db, watching, |_| Step::Done).await;
    assert_eq!(
        (ran, summary(&output.expect_status(0))["settled"].as_u64()),
        (9, Some(9))
    );
}
