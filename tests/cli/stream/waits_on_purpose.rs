//! Waits that are no faults: for a lock, for an operating mode, and for an earlier event.

use uuid::Uuid;

use super::{explain, run};
use crate::support::change::{make_change, run_change};
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::message::{Message, MessageKind};
use crate::support::operator::OPERATOR;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

fn read(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

fn request_mode(mode: &str) -> String {
    format!("SELECT wh_request_operating_mode('{mode}', gen_random_uuid(), 'move', 'ben', NULL)")
}

/// Moves all messages out of the inbox, as a worker does if the operating mode holds a capability.
async fn wait_for_lock(db: &TestDatabase, worker: &mut Worker) {
    worker.claim(WorkTable::Inbox).await;
    db.execute(&format!(
        "SELECT wh_lock_park_inbox_message(
                    message_id, 'whizbang.capability', '', 'whizbang.external', 3::smallint, '{}')
         FROM (SELECT message_id FROM wh_inbox ORDER BY received_at) AS received;
         UPDATE wh_lock_waiters
         SET requested_at = now() - interval '3 hours' + request_seq * interval '1 ms'",
        worker.instance()
    ))
    .await;
}

#[suite::test(era(V0_8901))]
async fn a_message_that_waits_for_a_lock_is_found_and_counted(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let body = serde_json::json!({"p": {"OrderNumber": "A-1041"}});
    let command = Row::inbox().stream(stream).column("is_event", false);
    let first = db.insert(command.body(body)).await;
    db.insert(Row::inbox().stream(stream).column("is_event", false))
        .await;
    let operation = make_change(&db, &format!("retry {first}"));
    wait_for_lock(&db, &mut worker).await;
    db.execute(&request_mode("ReadOnly")).await;

    assert_eq!(explain(&db, first)[0]["cause"], "awaits-lock");
    assert_eq!(run(&db, &["stream", "blocked"])["data"][0]["followers"], 1);
    read(&db, "check oldest").expect_status(2);
    read(&db, "find A-1041").expect_status(0);
    let waiting = run(&db, &["audit", "show", &operation, "--outcome", "waiting"]);
    assert_eq!(waiting["data"].as_array().unwrap().len(), 1);
    for line in [
        "overview".to_owned(),
        "check blocked-streams".to_owned(),
        "stream blocked".to_owned(),
        format!("stream blocked {stream}"),
        format!("stream show {stream}"),
        format!("message show {first}"),
    ] {
        screens.add(&read(&db, &line).expect_status(0));
    }

    let before = db.checksum_wh_tables().await;
    let park = run_change(&db, &format!("park {first} --accept-deletion"));
    screens.add_field(&park.expect_status(6), "/data/0/message");
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(era(V0_8901))]
async fn a_role_that_cannot_see_such_messages_is_told_so(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let command = Row::inbox().stream(stream).column("is_event", false);
    let id = db.insert(command).await;
    wait_for_lock(&db, &mut worker).await;
    db.execute(&format!("REVOKE SELECT ON wh_lock_waiters FROM {OPERATOR}"))
        .await;

    for line in [
        "overview".to_owned(),
        "stream blocked".to_owned(),
        format!("find {id}"),
        format!("stream show {stream}"),
        format!("message show {id}"),
    ] {
        read(&db, &line).assert_stderr_contains("wh_lock_waiters");
    }
}

#[suite::test(era(V0_8901))]
async fn a_replayed_message_that_waits_for_a_lock_is_still_in_its_queue(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let command = Message::new(MessageKind::Command, Uuid::now_v7(), 1);
    let id = db.insert(command.inbox_row()).await;
    make_change(&db, &format!("promote {id} --generation g1"));
    make_change(&db, &format!("replay {id} --allow-unknown-order"));
    worker.recover_due(1).await;
    wait_for_lock(&db, &mut worker).await;

    for stop in ["dlq hold", "dlq give-up"] {
        let refusal = run_change(&db, &format!("{stop} {id}")).expect_status(6);
        assert_eq!(refusal.json()["data"][0]["code"], "in-queue");
    }

    db.execute(&format!("REVOKE SELECT ON wh_lock_waiters FROM {OPERATOR}"))
        .await;
    let replay = run_change(&db, &format!("replay {id} --again --allow-out-of-order"));
    screens.add_field(&replay.expect_status(6), "/data/0/message");
}

#[suite::test(era(V0_8901))]
async fn an_operating_mode_is_named_instead_of_the_broker(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let id = db.insert(Row::outbox().at("-20m")).await;
    db.insert(Row::outbox().at("-19m")).await;
    worker.claim(WorkTable::Outbox).await;

    db.execute(&request_mode("ReadOnly")).await;
    assert_eq!(explain(&db, id)[0]["cause"], "operating-mode");
    screens.add(&read(&db, "overview"));
    screens.add(&read(&db, &format!("stream blocked {id}")));
    screens.add(&read(&db, &format!("stream show {id}")));

    db.execute(&request_mode("Normal")).await;
    assert_eq!(explain(&db, id)[0]["cause"], "broker-down");
}

#[suite::test(era(V0_8901))]
async fn the_note_about_a_wait_is_no_error(db: TestDatabase) {
    let mut screens = Screens::new();
    let worker = Worker::start(&db).await;

    for reason in [30, 32] {
        let event = Message::new(MessageKind::Event, Uuid::now_v7(), 1);
        let row = event.inbox_row().leased_by(worker.instance(), "4m");
        db.insert(row.reason(reason).error("Waiting since noon"))
            .await;

        assert_eq!(explain(&db, event.id)[0]["cause"], "awaits-stream-head");
        screens.add(&read(&db, &format!("stream blocked {}", event.id)));
    }
}
