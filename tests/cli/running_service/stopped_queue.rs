//! Blocked messages that stop a whole queue are reported, whoever caused that.

use std::time::Duration;

use serde_json::Value;
use uuid::Uuid;

use super::{queue_up, run, run_all};
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::data::WorkTable::{self, Outbox, Perspective};
use crate::support::database::TestDatabase;
use crate::support::living_service::LivingService;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

/// Adds a stream whose first message has `length` followers, and returns the followers.
async fn block(db: &TestDatabase, table: WorkTable, head: Row, length: usize) -> Vec<Uuid> {
    let stream = Uuid::now_v7();
    db.insert(head.stream(stream).at("-1h")).await;
    queue_up(db, table, stream, length, "-50m").await
}

fn check(db: &TestDatabase) -> i32 {
    let check = Whizbang::new(db).args(["check", "stopped-queue"]);
    check.run().status
}

const OK: i32 = 0;
const WARNING: i32 = 1;
const CRITICAL: i32 = 2;

#[suite::test(quick, era(StandAlone))]
async fn the_screens_lead_out_of_a_stopped_outbox(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-1h")).await;
    let park = format!("park {head} --until +4h");
    change(&db, &park).json_output().run().expect_status(0);
    let followers = queue_up(&db, Outbox, stream, 230, "-50m").await;
    let healthy = db.insert(Row::outbox().at("-10m")).await;
    assert!(run_all(&mut worker, Outbox).await.is_empty());

    let mut screens = Screens::new();
    for line in [
        "overview",
        "check stopped-queue",
        "stream blocked",
        &format!("stream blocked {healthy}"),
        "stream set-aside --dry-run",
        "stream set-aside --reason r --yes",
    ] {
        screens.add(&Whizbang::new(&db).args(line.split(' ')).run());
    }
    assert_eq!(run_all(&mut worker, Outbox).await, [healthy]);
    assert_eq!(check(&db), OK);

    // The park is still the one that its owner made.
    change(&db, &format!("unpark {head}"))
        .json_output()
        .run()
        .expect_status(0);
    let ran = run_all(&mut worker, Outbox).await;
    assert_eq!(ran, [vec![head], followers].concat());
}

#[suite::test(era(StandAlone))]
async fn projections_can_stop_too(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for _ in 0..2 {
        block(&db, Perspective, Row::perspective_event().parked(), 110).await;
    }

    // Nothing else waits yet, so the order of these projections is worth more.
    change(&db, "stream set-aside").json_output().run();
    let postponed = "SELECT count(*) FROM wh_perspective_events WHERE scheduled_for > now()";
    assert_eq!(db.scalar::<i64>(postponed).await, 2);

    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let healthy = Row::perspective_event().stream(stream).event(event);
    let healthy = db.insert(healthy.at("-10m")).await;

    assert!(run_all(&mut worker, Perspective).await.is_empty());
    assert_eq!(check(&db), CRITICAL);
    change(&db, "stream set-aside")
        .json_output()
        .run()
        .expect_status(0);
    assert_eq!(run_all(&mut worker, Perspective).await, [healthy]);
}

#[suite::test(era(StandAlone))]
async fn a_queue_counts_as_stopped_only_on_evidence(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    block(&db, Outbox, Row::outbox().parked(), 199).await;
    assert_eq!(check(&db), OK);

    block(&db, Outbox, Row::outbox().parked(), 1).await;
    db.insert(Row::outbox()).await;
    assert_eq!(
        check(&db),
        WARNING,
        "the healthy message has only just arrived"
    );

    for _ in 0..30 {
        db.insert(Row::outbox().at("-10m")).await;
    }
    assert_eq!(check(&db), CRITICAL);

    worker.batch_size = 27;
    assert_eq!(worker.claim(Outbox).await.len(), 16);
    assert_eq!(
        check(&db),
        WARNING,
        "the window is larger, and the service is only slow"
    );

    db.execute("UPDATE wh_outbox SET instance_id = NULL, lease_expiry = NULL")
        .await;
    worker.crash().await;
    assert_eq!(
        check(&db),
        WARNING,
        "no instance is there to claim anything"
    );
}

#[suite::test(era(StandAlone))]
async fn a_service_between_two_batches_has_not_stopped(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    block(&db, Outbox, Row::outbox().parked(), 210).await;
    let next = db.insert(Row::outbox().at("-10m")).await;

    // This stands for a claim after the check's snapshot, but leaves no lease to be seen.
    let claim = format!("UPDATE wh_outbox SET attempts = 1 WHERE message_id = '{next}'");
    let check_during_claims = async || {
        let mut check = Whizbang::new(&db).args(["check", "stopped-queue"]).spawn();
        while check.is_running() {
            db.execute(&claim).await;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        check.wait().status
    };
    assert_eq!(check_during_claims().await, WARNING);

    // One row that is touched proves nothing while another stays as it is.
    db.insert(Row::outbox().at("-9m")).await;
    assert_eq!(check_during_claims().await, CRITICAL);
}

#[suite::test(era(StandAlone))]
async fn retries_are_reported_only_if_they_stop_the_queue(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    let retrying = Row::outbox()
        .attempts(5)
        .failed("timeout")
        .scheduled_in("290s");
    block(&db, Outbox, retrying, 210).await;
    assert_eq!(check(&db), OK);

    db.insert(Row::outbox().at("-10m")).await;
    assert_eq!(check(&db), CRITICAL);
}

#[suite::test(era(StandAlone))]
async fn a_stream_park_leaves_a_colleagues_park_standing(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let messages = queue_up(&db, Outbox, stream, 3, "-50m").await;
    let head = messages[0];
    let warnings_of = |line: String| -> Value {
        let output = change(&db, &line)
            .json_output()
            .run()
            .expect_status(0)
            .json();
        [
            &output["summary"]["warnings"],
            &output["data"][0]["warnings"],
        ]
        .into_iter()
        .cloned()
        .collect()
    };

    warnings_of(format!("park {head} --until +4h --actor maria"));
    let schedule = format!("SELECT scheduled_for::text FROM wh_outbox WHERE message_id = '{head}'");
    let marias_time: String = db.scalar(&schedule).await;
    warnings_of(format!("stream park {stream}"));
    assert_eq!(db.scalar::<String>(&schedule).await, "infinity");

    warnings_of(format!("unpark {head}"));
    assert_eq!(db.scalar::<String>(&schedule).await, marias_time);

    let released = warnings_of(format!("unpark {head} --actor maria")).to_string();
    assert!(released.contains(&messages[1].to_string()), "{released}");
}

#[suite::test(era(StandAlone))]
async fn a_blocked_message_slows_the_retries_of_dead_letters(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    for _ in 0..21 {
        db.insert(DeadLetter::outbox_since_0_2624()).await;
    }
    let overview = || Whizbang::new(&db).args(["overview"]).run().stdout;
    db.insert(Row::outbox().parked()).await;
    assert!(!overview().contains("busy"), "{}", overview());

    block(&db, Outbox, Row::outbox().parked(), 1).await;
    assert!(overview().contains("can take 2h 20m"), "{}", overview());

    change(&db, "stream set-aside")
        .json_output()
        .run()
        .expect_status(0);
    assert!(!overview().contains("busy"), "{}", overview());
}

/// Adds `count` received events of one stream, and returns the first.
async fn receive_events(db: &TestDatabase, count: usize) -> Uuid {
    let stream = Uuid::now_v7();
    let mut ids = Vec::new();
    for _ in 0..count {
        ids.push(db.insert(Row::inbox().unstored().stream(stream)).await);
    }
    ids[0]
}

#[suite::test(full, era(StandAlone))]
async fn a_parked_inbox_event_lets_eight_messages_stop_the_outbox(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;
    block(&db, Outbox, Row::outbox().parked(), 8).await;
    db.insert(Row::outbox()).await;
    service.run_for(5).await;
    assert_eq!(check(&db), OK, "the usual window is far from full");

    let event = receive_events(&db, 111).await;
    let park = format!("park {event} --until +2h --reason r --yes");
    screens.add(
        &Whizbang::new(&db)
            .args(park.split(' '))
            .run()
            .expect_status(0),
    );
    service.work().await;
    screens.add(&run(&db, &format!("stream blocked {event}")));
    let healthy = db.insert(Row::outbox()).await;
    service.run_for(10).await;
    assert!(!service.ran.contains(&healthy));

    assert_eq!(check(&db), CRITICAL);
    screens.add(&Whizbang::new(&db).args(["overview"]).run());
    screens.add(&Whizbang::new(&db).args(["stream", "blocked"]).run());

    // Maintenance would delete the events if they lost their leases.
    let unleased = "SELECT count(*) FROM wh_inbox_state WHERE instance_id IS NULL";
    change(&db, "stream set-aside")
        .json_output()
        .run()
        .expect_status(0);
    assert_eq!(db.scalar::<i64>(unleased).await, 1);
    service.work().await;
    assert!(service.ran.contains(&healthy));
}

#[suite::test(era(StandAlone))]
async fn a_parked_inbox_event_slows_the_retries_of_dead_letters(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    db.insert(DeadLetter::outbox_since_0_2624()).await;
    let event = receive_events(&db, 3).await;
    let parked = change(&db, &format!("park {event} --until +2h"))
        .json_output()
        .run();
    assert!(
        !parked.stdout.contains("outbox"),
        "two followers are not many"
    );
    service.work().await;

    let overview = || Whizbang::new(&db).args(["overview"]).run();
    Screens::new().add(&overview());

    change(&db, &format!("unpark {event} --table inbox"))
        .json_output()
        .run()
        .expect_status(0);
    service.work().await;
    assert_eq!(service.ran.len(), 3);
    assert!(!overview().stdout.contains("busy"));
}

#[suite::test(era(StandAlone))]
async fn an_inbox_message_without_a_stream_may_never_run(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let streamless = Row::inbox().column("stream_id", Value::Null);
    let id = db.insert(streamless.column("is_event", false)).await;
    run(&db, "overview").assert_stdout_contains("No message is stuck or needs a decision");

    service.run_for(40).await;

    assert!(service.ran.is_empty());

    // Only the beginning of the error is the same on a real schema (facts §15).
    db.execute("UPDATE wh_inbox_state SET error = substring(error FROM '^.*? reported outcome')")
        .await;
    let mut screens = Screens::new();
    for line in [
        "overview",
        "stream blocked --oldest",
        &format!("message show {id}"),
    ] {
        screens.add(&run(&db, line));
    }
}

#[suite::test(era(V0_1024))]
async fn a_late_command_without_a_stream_is_not_stuck_on_an_older_service(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let streamless = Row::inbox().column("stream_id", Value::Null).at("-1h");
    db.insert(streamless.column("is_event", false)).await;

    assert_eq!(run(&db, "check blocked-streams").status, OK);
}
