//! The screens name what a message waits for, and their advice fits that wait.

use uuid::Uuid;

use super::{die, run, send_stream};
use crate::support::change::change;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::living_service::UNREACHABLE;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(any_era)]
async fn an_unparked_message_and_its_follower_are_not_late(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let in_stream = || Row::outbox().stream(stream);
    let head = db.insert(in_stream().at("-2h").attempts(3).parked()).await;
    db.insert(in_stream().at("-1h")).await;

    change(&db, &format!("unpark {head} --include-postponed"))
        .json_output()
        .run()
        .expect_status(0);
    db.execute(&format!(
        "UPDATE wh_outbox SET attempts = attempts + 1, instance_id = '{instance}',
             lease_expiry = now() + interval '5 minutes'"
    ))
    .await;

    let lanes = run(&db, &format!("stream blocked {stream} -o json")).json();
    assert_eq!(lanes["data"][0]["state"], "moving");
    Screens::new().add(&run(&db, &format!("message show {head}")));
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn a_replay_keeps_the_applications_schedule_but_no_backoff(db: TestDatabase) {
    let backing_off = Row::outbox().attempts(5).failed(UNREACHABLE);
    for (row, is_kept) in [(backing_off, false), (Row::outbox(), true)] {
        let id = db.insert(row.scheduled_in("4m")).await;
        change(&db, &format!("promote {id}"))
            .json_output()
            .run()
            .expect_status(0);

        let replay = change(&db, &format!("replay {id} --allow-unknown-order")).json_output();
        let replay = replay.run().expect_status(0);
        let is_scheduled = format!(
            "SELECT (scheduled_for > now()) IS TRUE FROM wh_outbox WHERE message_id = '{id}'"
        );
        assert_eq!(
            db.scalar::<bool>(&is_scheduled).await,
            is_kept,
            "{replay:?}"
        );
    }
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521))]
async fn a_scheduled_message_is_looked_at_before_it_is_promoted(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-2h").scheduled_in("14d"))
        .await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;

    let explained = run(&db, &format!("stream blocked {stream}"));

    assert!(
        explained.next_steps()[0].contains("message show"),
        "{explained:?}"
    );
}

#[suite::test(any_era)]
async fn a_retry_warns_if_the_projection_has_passed_the_item(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let first = db.insert(Row::stored_event(stream, 1)).await;
    let second = db.insert(Row::stored_event(stream, 2)).await;
    let item = db
        .insert(
            Row::perspective_event()
                .stream(stream)
                .event(first)
                .parked(),
        )
        .await;
    let warns = || {
        let retry = change(&db, &format!("retry {item} --dry-run"))
            .json_output()
            .run();
        retry.expect_status(0).stdout.contains("rewind")
    };
    assert!(!warns());

    db.insert(Row::cursor(stream, Some(second))).await;
    assert!(warns());
}

#[suite::test(any_era)]
async fn a_rejected_publish_is_not_blamed_on_the_next_message(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let too_large = "PRECONDITION_FAILED - message size 9 is larger than configured max size 8";

    let mut screens = Screens::new();
    for (code, text, cause) in [
        (406, too_large, "transient"),
        (404, "NOT_FOUND - no exchange 'orders'", "needs-a-fix"),
    ] {
        let error = format!(
            "AlreadyClosedException: Already closed: code={code}, text='{text}', classId=60, \
             methodId=40"
        );
        let id = db
            .insert(Row::outbox().attempts(1).failed(&error).scheduled_in("4m"))
            .await;

        let lanes = run(&db, &format!("stream blocked {id} -o json")).json();
        assert_eq!(lanes["data"][0]["error_cause"], cause);
        screens.add(&run(&db, &format!("stream blocked {id}")));
        screens.add(&run(&db, &format!("classify {id}")));
    }
}

#[suite::test(era(StandAlone))]
async fn leased_followers_are_not_said_to_have_run(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [head, follower] = send_stream(&db).await;
    let letter = die(&mut worker, &head).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [follower.id]);

    Screens::new().add(&run(&db, &format!("replay {letter} --dry-run")));
}

#[suite::test(any_era)]
async fn a_message_without_attempts_is_not_said_to_resume(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let row = Row::outbox().attempts(10).failed(UNREACHABLE);
    let explain = format!("stream blocked {}", db.insert(row.scheduled_in("4m")).await);

    let mut screens = Screens::new();
    screens.add(&run(&db, &explain));
    change(&db, "park --failing-types 1 --until +15m")
        .json_output()
        .run()
        .expect_status(0);
    screens.add(&run(&db, &explain));
}
