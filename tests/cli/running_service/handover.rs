//! Inbox messages, which are handed to the service if only it can rebuild them.

use serde_json::Value;

use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::housekeeping::run_maintenance;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

fn first_item(db: &TestDatabase, line: &str, status: i32) -> Value {
    change(db, line)
        .json_output()
        .run()
        .expect_status(status)
        .json()["data"][0]
        .clone()
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_second_handover_is_skipped(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = db.insert(DeadLetter::inbox().needs_decision()).await;
    let replay = format!("replay {letter}");

    assert_eq!(first_item(&db, &replay, 0)["code"], "handed-over");
    assert_eq!(first_item(&db, &replay, 6)["code"], "already-handed-over");

    change(&db, "undo").json_output().run().expect_status(0);
    worker.scan(10).await.unwrap();
    assert!(worker.claim(WorkTable::Inbox).await.is_empty());
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_hold_warns_that_it_cancels_a_handover(db: TestDatabase) {
    let mut screens = Screens::new();
    let _worker = Worker::start(&db).await;
    let replayed = db.insert(DeadLetter::inbox().needs_decision()).await;
    first_item(&db, &format!("replay {replayed}"), 0);
    let left_out = db.insert(DeadLetter::inbox()).await;

    for letter in [replayed, left_out] {
        let hold = change(&db, &format!("dlq hold {letter} --dry-run"))
            .json_output()
            .run();
        screens.add_field(&hold.expect_status(0), "/data/0/warnings");
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn giving_up_the_rest_leaves_a_handover_unless_its_status_is_named(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    let replayed = db.insert(DeadLetter::inbox().needs_decision()).await;
    first_item(&db, &format!("replay {replayed}"), 0);
    let rest = db.insert(DeadLetter::inbox().needs_decision()).await;
    let given_up =
        "SELECT array_agg(dead_letter_id) FROM wh_dead_letters WHERE recovery_status = 4";

    for filter in ["--status undecided", "--all"] {
        let give_up = change(&db, &format!("dlq give-up {filter}"))
            .json_output()
            .run();
        let give_up = give_up.expect_status(0);
        give_up.assert_stderr_contains("1 match that is already handed to the service");
        assert_eq!(db.scalar::<Vec<uuid::Uuid>>(given_up).await, [rest]);
    }

    let by_status = "--status will-be-retried";
    let replay = change(&db, &format!("replay {by_status}")).json_output();
    replay.run().expect_status(0);
    let give_up = change(&db, &format!("dlq give-up {by_status}"))
        .json_output()
        .run();
    let report = give_up.expect_status(0).stdout;
    assert!(report.contains("cancels that request"), "{report}");
    assert_eq!(db.scalar::<Vec<uuid::Uuid>>(given_up).await.len(), 2);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_planned_give_up_by_filter_skips_a_later_handover(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    let letter = db.insert(DeadLetter::inbox().needs_decision()).await;
    let plan = |selection: &str| {
        let line = format!("dlq give-up {selection} --plan-only --reason r -o ids");
        let plan = Whizbang::new(&db).args(line.split(' ')).run();
        format!("operation apply {}", plan.expect_status(0).stdout.trim())
    };
    let by_filter = ["--all", "--status needs-decision"].map(plan);
    let by_id = plan(&letter.to_string());
    first_item(&db, &format!("replay {letter}"), 0);

    for apply in by_filter {
        assert_eq!(first_item(&db, &apply, 6)["code"], "already-handed-over");
    }
    assert_eq!(first_item(&db, &by_id, 0)["result"], "done");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_healing_job_sends_the_outbox_before_it_waits_for_the_inbox(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    for letter in [
        DeadLetter::inbox,
        DeadLetter::outbox_without_stream,
        DeadLetter::broker,
    ] {
        db.insert(letter().at("-1h").error("TimeoutException: no answer"))
            .await;
    }

    let job = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/jobs/transient.toml");
    let preview = Whizbang::new(&db).args(["runbook", job, "--dry-run", "-o", "json"]);

    let steps = preview.run().json()["data"].clone();
    let matched = [0, 1].map(|step| steps[step]["summary"]["matched"].as_i64());
    assert_eq!(matched, [Some(1), Some(2)]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn undo_says_that_a_pending_dead_letter_is_not_withdrawn(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = db.insert(DeadLetter::inbox()).await;
    first_item(&db, &format!("replay {letter}"), 0);

    let effect = first_item(&db, "undo", 0)["message"].to_string();
    worker.scan(10).await.unwrap();

    assert_eq!(worker.claim(WorkTable::Inbox).await.len(), 1);
    assert!(effect.contains("may still retry it"), "{effect}");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_command_that_the_service_never_retries_can_be_replayed(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let unheard = |letter: Row, reason| letter.reason(reason).message_type("Shop.Unheard, Shop");

    for reason in [3, 28] {
        let letter = db.insert(unheard(DeadLetter::inbox(), reason)).await;
        first_item(&db, &format!("replay {letter}"), 0);

        let claimed = worker.claim(WorkTable::Inbox).await;
        assert!(worker.complete(WorkTable::Inbox, claimed[0]).await);
        run_maintenance(&db).await;
    }

    // This one never reached the inbox, so it may be an event that has yet to be stored.
    let letter = db.insert(unheard(DeadLetter::broker(), 3)).await;
    let replay = format!("replay {letter}");
    assert_eq!(first_item(&db, &replay, 6)["code"], "kind-lost");
    first_item(&db, &format!("{replay} --allow-lossy"), 0);
}
