//! `--canary`: a few messages go first, and the rest only if those succeed.

use uuid::Uuid;

use super::{
    OVERRIDES, assert_audit_has_items, change_command, count_requeued, insert_dead_letters,
    lines_with, replay_command, run_with_worker, show_outcomes, summary, totals,
};
use crate::support::change::{change, make_change};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::{RowOutcome, publish};

#[suite::test(quick, any_era)]
async fn a_canary_that_fails_again_stops_the_rest(db: TestDatabase) {
    insert_dead_letters(&db, 60).await;
    let args = [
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
            RowOutcome::Failed("the fix is not there".to_owned())
        } else {
            RowOutcome::Done
        }
    };
    let (output, ran) =
        run_with_worker(&db, replay_command(&db, &args).spawn(), fails_a_third).await;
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
    let outcomes = show_outcomes(&db, &operation, &[]);
    assert_eq!(summary(&outcomes)["failing"], 4);
    assert!(
        !output.stderr.contains("whizbang undo"),
        "{}",
        output.stderr
    );

    // The operation remembers `--canary`. A resume therefore tests the fix with a new set of
    // messages.
    let resume = || change_command(&db, &["operation", "resume", &operation, "--yes"]).spawn();
    let pass_time_sql = "DELETE FROM wh_service_instances; \
                         UPDATE wh_outbox SET scheduled_for = NULL, instance_id = NULL";
    db.execute(pass_time_sql).await;

    let (again, _) =
        run_with_worker(&db, resume(), |_| RowOutcome::Failed("nor here".to_owned())).await;
    assert_eq!(totals(&again.expect_status(3)), [60, 24, 0, 0, 36]);

    db.execute(pass_time_sql).await;
    let (rest, _) = run_with_worker(&db, resume(), |_| RowOutcome::Done).await;
    assert_eq!(totals(&rest.expect_status(0)), [60, 60, 0, 0, 0]);

    assert_audit_has_items(&db, 60).await;
}

#[suite::test(any_era)]
async fn a_canary_that_settles_lets_the_rest_go(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 60).await;
    let args = [
        "--yes",
        "--chunk",
        "7",
        "--canary",
        "12",
        "--canary-wait",
        "30s",
    ];

    let (output, _) = run_with_worker(&db, replay_command(&db, &args).spawn(), |_| {
        RowOutcome::Done
    })
    .await;
    let output = output.expect_status(0);

    assert_eq!(totals(&output), [60, 60, 0, 0, 0]);
    screens.add_part(&output, "canary", lines_with(&output.stderr, "canary"));

    assert_audit_has_items(&db, 60).await;
}

#[suite::test(any_era)]
async fn a_canary_that_nobody_runs_stops_the_rest(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 30).await;

    let output = replay_command(&db, &["--yes", "--canary", "5", "--canary-wait", "1s"])
        .run()
        .expect_status(3);
    assert_eq!(
        (totals(&output), count_requeued(&db).await),
        ([30, 5, 0, 0, 25], (5, 5))
    );
    screens.add_part(&output, "canary", lines_with(&output.stderr, "canary"));
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn a_scheduled_message_and_its_followers_do_not_count_as_a_canary(db: TestDatabase) {
    let stream = Uuid::from_u128(1);
    let reminder = Row::outbox().stream(stream).scheduled_in("7d");
    db.insert(reminder.at("-5m")).await;
    db.insert(Row::outbox().stream(stream).at("-4m")).await;
    let healthy = db.insert(Row::outbox().at("-3m")).await;
    make_change(
        &db,
        "promote --never-attempted --include-postponed --generation g",
    );

    let line = "replay --status promoted --allow-out-of-order --canary 2 --canary-wait 20s";
    let replay = change(&db, line).spawn();
    let only_healthy = format!("message_id = '{healthy}'");
    db.wait_until(&format!(
        "SELECT count(*) = 1 FROM wh_outbox WHERE {only_healthy}"
    ))
    .await;
    publish(&db, &only_healthy).await;

    replay.wait().expect_status(0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 2);
}

#[suite::test(any_era)]
async fn a_resumed_run_reports_only_its_own_changes(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 30).await;
    let flags = ["--yes", "--canary", "5", "--canary-wait", "1s"];
    let first = replay_command(&db, &flags).run().expect_status(3).json();
    let operation = first["summary"]["operation_id"].as_str().unwrap();
    let resume = || {
        let args = ["operation", "resume", operation, "--yes"];
        Whizbang::new(&db).args(args).run()
    };

    screens.add(&resume().expect_status(3));
    assert_eq!(count_requeued(&db).await, (5, 5));

    publish(&db, "true").await;
    let last = resume().expect_status(0);
    screens.add_part(&last, "result", &last.stdout);
}

#[suite::test(any_era)]
async fn a_canary_is_spread_over_streams_and_signatures(db: TestDatabase) {
    insert_dead_letters(&db, 60).await;
    db.execute(
        "UPDATE wh_dead_letters SET error_text = 'System.IO.IOException: rare'
         WHERE dead_letter_id IN (SELECT DISTINCT ON (stream_id) dead_letter_id FROM wh_dead_letters
             WHERE stream_id::text LIKE '00000000-0000-4000-8000-00000000001%'
               ORDER BY stream_id, source_id LIMIT 2)",
    )
    .await;

    replay_command(&db, &["--yes", "--canary", "6", "--canary-wait", "1s"])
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

    // Each canary is the first message of its stream.
    let overtaken: i64 = db
        .scalar(
            "SELECT count(*) FROM wh_outbox AS w JOIN wh_dead_letters AS d USING (stream_id)
             WHERE d.recovered_at IS NULL AND d.source_id < w.message_id",
        )
        .await;
    assert_eq!(overtaken, 0);
}

#[suite::test(any_era)]
async fn a_skipped_item_does_not_count_as_a_canary(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 60).await;

    // Make the first dead letter of every stream impossible to replay.
    db.execute(
        "UPDATE wh_dead_letters SET recovery_status = 4 WHERE dead_letter_id IN
         (SELECT DISTINCT ON (stream_id) dead_letter_id FROM wh_dead_letters
           ORDER BY stream_id, source_id)",
    )
    .await;

    let output = replay_command(&db, &["--yes", "--canary", "4", "--canary-wait", "1s"])
        .run()
        .expect_status(3);
    screens.add_part(&output, "canary", lines_with(&output.stderr, "canary"));
    assert_eq!((totals(&output)[1], count_requeued(&db).await), (4, (4, 4)));

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(full, any_era)]
async fn a_canary_can_be_asked_for_when_a_plan_is_applied(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 30).await;
    let ids: Vec<String> = db
        .scalar("SELECT array_agg(dead_letter_id::text ORDER BY source_id) FROM wh_dead_letters")
        .await;
    let ids: Vec<&str> = ids[..15].iter().map(String::as_str).collect();
    for by_id in [true, false] {
        let args = [&["replay", "--plan-only"], &OVERRIDES[..]].concat();
        // The filter selects the remaining dead letters, which are still pending.
        let selection = if by_id {
            &ids[..]
        } else {
            &["--type", "Bulk.*", "--status", "undecided"]
        };
        let planned = change_command(&db, &[&args[..], selection].concat())
            .run()
            .expect_status(0);
        let operation = summary(&planned)["operation_id"]
            .as_str()
            .unwrap()
            .to_owned();
        let all = summary(&planned)["matched"].as_u64().unwrap();

        let run_canary = |verb| {
            let args = [
                "operation",
                verb,
                &operation,
                "--yes",
                "--canary",
                "5",
                "--canary-wait",
                "1s",
            ];

            change_command(&db, &args).run().expect_status(3)
        };
        assert_eq!(totals(&run_canary("apply")), [all, 5, 0, 0, all - 5]);

        // A second canary, made of messages that were not in the first.
        let more = run_canary("resume");
        assert_eq!(totals(&more), [all, 10, 0, 0, all - 10]);
        let hint = lines_with(&more.stderr, "whizbang operation resume");
        screens.add_part(&more, "how to continue", hint);

        change_command(&db, &["operation", "cancel", &operation])
            .run()
            .expect_status(0);
    }

    change_command(&db, &["dlq", "hold", "--all", "--canary", "5", "--yes"])
        .run()
        .expect_status(2);
}

async fn all_ids(db: &TestDatabase) -> String {
    db.scalar("SELECT string_agg(dead_letter_id::text, E'\\n') FROM wh_dead_letters")
        .await
}

#[suite::test(any_era)]
async fn a_canary_also_applies_to_a_list_of_ids(db: TestDatabase) {
    insert_dead_letters(&db, 30).await;
    let replay = change_command(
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
        (totals(&output), count_requeued(&db).await),
        ([30, 5, 0, 0, 25], (5, 5))
    );
}

#[suite::test(any_era)]
async fn in_production_many_messages_begin_with_a_canary(db: TestDatabase) {
    insert_dead_letters(&db, 1_001).await;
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
            .args(args)
            .stdin(ids.clone())
            .run()
    };

    for selection in [&["--all"][..], &["-", "--chunk", "2000"]] {
        let refused = run(selection).expect_status(2);
        refused.assert_stderr_contains("--no-canary");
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

    assert_eq!(count_requeued(&db).await, (3, 3));
}

/// Makes every requeued message fail at once, and stay queued for a retry.
const FAIL_AT_ONCE: &str = "UPDATE wh_outbox SET status = status | 32768, attempts = 1, \
                            error = 'down', scheduled_for = now() + interval '1 hour'";

#[suite::test(any_era)]
async fn failures_that_are_still_queued_count_towards_the_limit(db: TestDatabase) {
    insert_dead_letters(&db, 40).await;
    let flags = "--yes --chunk 20 --max-waiting 1 --stop-on-refailure 10%";
    let replay = replay_command(&db, &Vec::from_iter(flags.split(' '))).spawn();

    db.wait_until("SELECT count(*) = 20 FROM wh_outbox").await;
    db.execute(FAIL_AT_ONCE).await;

    replay
        .wait()
        .assert_stderr_contains("20 of 20 messages failed again");
}
