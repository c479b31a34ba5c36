//! The service's scan and its maintenance act on dead letters after a change.

use serde_json::json;

use super::{die, send_stream};
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::housekeeping::deploy;
use crate::support::row::Row;
use crate::support::worker::Worker;

#[suite::test(any_era(V0_2603, StandAlone))]
async fn a_message_is_not_handed_over_behind_one_without_retries(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [first, second] = send_stream(&db).await;
    let exhausted = die(&mut worker, &first).await;
    let follower = die(&mut worker, &second).await;

    for command in ["unhold", "retry-by-service"] {
        db.execute(&format!(
            "UPDATE wh_dead_letters SET recovery_status = 2,
                    recovery_attempts = (dead_letter_id = '{exhausted}')::int"
        ))
        .await;

        let line = format!("dlq {command} {exhausted} {follower}");
        let report = change(&db, &line)
            .json_output()
            .run()
            .expect_status(3)
            .json();
        worker.scan(10).await.unwrap();

        let effect = report["data"][0]["message"].as_str().unwrap();
        assert!(effect.contains("no retries left"), "{effect}");
        assert_eq!(report["data"][1]["code"], "out-of-order");
        assert!(worker.claim(WorkTable::Outbox).await.is_empty());
    }
}

#[suite::test(each_era(V0_2603, StandAlone))]
async fn a_released_cohort_runs_in_order_and_undamaged(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = send_stream::<3>(&db).await;
    for message in &messages {
        die(&mut worker, message).await;
    }
    db.execute("UPDATE wh_dead_letters SET recovery_status = 2, recovery_attempts = 1")
        .await;
    let cohort: String = db
        .scalar("SELECT error_fingerprint::text FROM wh_dead_letters LIMIT 1")
        .await;

    let mut release = change(&db, &format!("dlq release-cohort {cohort}")).json_output();
    if db.era() < Era::V0_2624 {
        let refused = release.run().expect_status(6);
        assert_eq!(refused.json()["data"][0]["code"], "lossy-recovery");
        release = release.args(["--allow-lossy"]);
    }
    release.run().expect_status(0);

    worker.batch_size = 1;
    worker.scan(10).await.unwrap();
    for message in messages {
        assert_eq!(worker.claim(WorkTable::Outbox).await, [message.id]);
        assert!(worker.complete(WorkTable::Outbox, message.id).await);
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_scan_leaves_a_replayed_dead_letter_alone(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [message] = send_stream(&db).await;
    let letter = die(&mut worker, &message).await;

    change(&db, &format!("replay {letter}"))
        .json_output()
        .run()
        .expect_status(0);
    worker.scan(10).await.unwrap();
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message.id]);
    assert!(worker.complete(WorkTable::Outbox, message.id).await);

    let status_sql = "SELECT recovery_status FROM wh_dead_letters";
    assert_eq!(db.scalar::<i32>(status_sql).await, 3);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_dead_letter_that_is_held_after_its_recovery_is_only_to_be_closed(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = db.insert(DeadLetter::inbox()).await;
    let replay = change(&db, &format!("replay {letter}"))
        .json_output()
        .run()
        .json();
    let operation = replay["summary"]["operation_id"].as_str().unwrap();
    // The first scan requeues the message, and the second holds its dead letter.
    worker.scan(10).await.unwrap();
    worker.scan(10).await.unwrap();
    let read = |line: &str| Whizbang::new(&db).args(line.split(' ')).run();
    let rows = |line: &str| read(&format!("{line} -o json")).json()["data"].clone();

    assert_eq!(
        rows("dlq list --status requeued")[0]["recovery_status"],
        "held"
    );
    assert_eq!(rows("dlq list --status needs-decision"), json!([]));
    assert_eq!(rows("dlq groups --status needs-decision"), json!([]));
    let shown = read(&format!("dlq show {letter}"));
    assert!(
        shown.next_steps()[0].starts_with("dlq give-up"),
        "{shown:?}"
    );
    let outcomes = format!("operation show {operation} --outcomes");
    assert!(rows(&outcomes).to_string().contains("waiting"));

    let overview = read("overview");
    assert!(!overview.stdout.contains("decision"), "{overview:?}");
    overview.assert_stdout_contains("dlq give-up --status detached");
    change(&db, "dlq give-up --status detached")
        .json_output()
        .run()
        .expect_status(0);

    let claimed = worker.claim(WorkTable::Inbox).await;
    assert!(worker.complete(WorkTable::Inbox, claimed[0]).await);
    deploy(&db, "g2").await;
    worker.scan(10).await.unwrap();
    assert!(worker.claim(WorkTable::Inbox).await.is_empty());
    read("check dead-letters detached-letters").expect_status(0);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_dead_letter_that_is_swept_after_its_recovery_is_reported(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [message] = send_stream(&db).await;
    die(&mut worker, &message).await;
    db.execute("UPDATE wh_dead_letters SET failure_reason = 1")
        .await;
    worker.scan(10).await.unwrap();
    deploy(&db, "g2").await;

    let overview = Whizbang::new(&db).args(["overview"]).run();
    overview.assert_stdout_contains("dlq give-up --status detached");
    change(&db, "dlq give-up --status detached")
        .json_output()
        .run()
        .expect_status(0);

    let claimed = worker.claim(WorkTable::Outbox).await;
    assert!(worker.complete(WorkTable::Outbox, claimed[0]).await);
    worker.scan(10).await.unwrap();
    assert!(worker.claim(WorkTable::Outbox).await.is_empty());
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn no_change_leaves_a_pending_dead_letter_at_infinity(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [message] = send_stream(&db).await;
    let letter = die(&mut worker, &message).await;
    let run = |line: &str| change(&db, line).json_output().run().expect_status(0);
    let due_sql = "SELECT count(*) FROM fetch_dead_letters_due(now(), 10)";

    run(&format!("replay {letter}"));
    run("undo");
    assert_eq!(db.scalar::<i64>(due_sql).await, 1);

    // The replayed message is lost, so its dead letter can be held.
    run(&format!("replay {letter}"));
    db.execute("DELETE FROM wh_outbox").await;
    run(&format!("dlq hold {letter}"));
    run(&format!("dlq unhold {letter} --again"));
    assert_eq!(db.scalar::<i64>(due_sql).await, 1);
}

#[suite::test(era(StandAlone))]
async fn an_event_that_was_cut_off_its_stream_is_not_appended_again(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [event] = send_stream(&db).await;
    let sent = die(&mut worker, &event).await;
    let received = db.insert(DeadLetter::inbox().stream(event.stream)).await;
    db.execute(&format!(
        "DELETE FROM wh_event_body;
         DELETE FROM wh_event_store;
         DELETE FROM wh_stream_lifecycle;
         INSERT INTO wh_stream_lifecycle (stream_id, stream_type, first_appended_at, first_event_at,
                                          last_appended_bucket, last_version, truncated_through_version)
         VALUES ('{}', 'Stock', now(), now(), now(), 1, 1)",
        event.stream
    ))
    .await;

    for command in ["replay", "dlq retry-by-service"] {
        for arguments in [format!("{sent} --again"), received.to_string()] {
            let line = format!("{command} {arguments} --allow-out-of-order");
            let refused = change(&db, &line).json_output().run().expect_status(6);

            assert_eq!(refused.json()["data"][0]["code"], "event-removed");
        }
    }

    // A message that is newer than a remaining event was not cut off.
    db.insert(Row::stored_event(event.stream, 2)).await;
    let newer = db.insert(DeadLetter::inbox().stream(event.stream)).await;
    change(&db, &format!("replay {newer} --allow-out-of-order"))
        .json_output()
        .run()
        .expect_status(0);
}
