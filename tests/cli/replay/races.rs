//! A message is replayed exactly once under concurrency.

use std::time::Duration;

use sqlx::Executor;
use sqlx::postgres::PgListener;
use uuid::Uuid;

use super::placement::{ascending_ids, insert_dead_lettered_event};
use super::{
    OUT_OF_ORDER, expect_done_item, expect_refused_item, fetch_dead_letter, replay_command,
};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::worker::Worker;

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn two_operators_at_once_replay_a_message_once(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox_without_stream().source(message))
        .await;

    let commands: Vec<_> = (0..4)
        .map(|_| replay_command(&db, &[letter], &[]))
        .collect();
    let running: Vec<_> = commands.iter().map(|command| command.spawn()).collect();
    let mut statuses: Vec<i32> = running
        .into_iter()
        .map(|running| running.wait().status)
        .collect();
    statuses.sort_unstable();

    assert_eq!(statuses, [0, 6, 6, 6]);
    assert_eq!(fetch_dead_letter(&db, letter).await["recovery_attempts"], 1);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 1);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn operators_at_once_place_messages_of_one_stream_apart(db: TestDatabase) {
    let all: [Uuid; 5] = ascending_ids();
    let stream = Uuid::now_v7();

    // The three middle messages were stored before the first, so each belongs directly behind it.
    for (id, age) in [(all[0], "-10m"), (all[4], "-5m")] {
        db.insert(Row::outbox().id(id).stream(stream).at(age)).await;
    }

    let mut letters = Vec::new();
    for (version, id) in (1..).zip(&all[1..4]) {
        letters.push(insert_dead_lettered_event(&db, *id, stream, version, "-20m").await);
    }

    let commands: Vec<_> = letters
        .iter()
        .map(|&letter| {
            replay_command(
                &db,
                &[letter],
                &[OUT_OF_ORDER, "--allow-lossy", "--lock-timeout", "20s"],
            )
        })
        .collect();
    let running: Vec<_> = commands.iter().map(|command| command.spawn()).collect();
    let outputs: Vec<_> = running
        .into_iter()
        .map(|running| running.wait().expect_status(0))
        .collect();
    let order: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id ORDER BY created_at, message_id) FROM wh_outbox")
        .await;

    if db.era() < Era::V0_2603 {
        assert_eq!(
            db.scalar::<i64>("SELECT count(DISTINCT created_at) FROM wh_outbox")
                .await,
            5
        );
    }

    assert_eq!(order[0], all[0]);

    // A replay that came late may report that no gap was left. The other messages must be in order.
    let tails: Vec<Uuid> = outputs
        .iter()
        .map(|output| output.json()["data"][0].clone())
        .filter(|item| item["after"]["placed"] == "tail")
        .map(|item| serde_json::from_value(item["message_id"].clone()).unwrap())
        .collect();
    let kept: Vec<Uuid> = order.into_iter().filter(|id| !tails.contains(id)).collect();
    assert!(kept.is_sorted(), "{kept:?}");
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_services_own_recovery_and_an_operator_replay_a_message_once(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    let mut service = db.connect().await;
    service.execute("BEGIN").await.unwrap();
    service
        .execute(sqlx::AssertSqlSafe(format!(
            "SELECT recover_dead_letter('{letter}')"
        )))
        .await
        .unwrap();

    let command = replay_command(&db, &[letter], &["--lock-timeout", "20s"]);
    let running = command.spawn();
    wait_for_lock(&db).await;
    service.execute("COMMIT").await.unwrap();

    let output = running.wait().expect_status(6);
    let code = if db.era() >= Era::V0_2624 {
        "already-back"
    } else {
        "recovered"
    };
    assert_eq!(output.json()["data"][0]["code"], code);
    assert_eq!(fetch_dead_letter(&db, letter).await["recovery_attempts"], 1);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 1);
}

async fn wait_for_lock(db: &TestDatabase) {
    db.wait_until(
        "SELECT count(*) > 0 FROM pg_stat_activity \
         WHERE wait_event_type = 'Lock' AND datname = current_database()",
    )
    .await;
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_service_does_not_recover_what_an_operator_replays(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox_without_stream().source(message))
        .await;
    let mut worker = Worker::start(&db).await;

    expect_done_item(&db, letter, &[]);

    assert!(
        worker
            .recover_due(10)
            .await
            .iter()
            .all(|(_, recovered)| !recovered)
    );
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message]);
    assert!(worker.complete(WorkTable::Outbox, message).await);
    assert_eq!(worker.recover_due(10).await, Vec::new());
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_item_that_appears_meanwhile_is_not_marked_recovered(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let letter = db
        .insert(DeadLetter::perspective().stream(stream).event(event))
        .await;

    // The service inserts the same item under another work id. It is uncommitted, so the plan
    // misses it.
    let mut service = db.connect().await;
    service.execute("BEGIN").await.unwrap();
    Row::perspective_event()
        .stream(stream)
        .event(event)
        .insert(&mut service)
        .await;

    let command = replay_command(&db, &[letter], &[OUT_OF_ORDER, "--lock-timeout", "20s"]);
    let running = command.spawn();
    wait_for_lock(&db).await;
    service.execute("COMMIT").await.unwrap();

    let output = running.wait().expect_status(6);
    let code = if db.era() >= Era::V0_2624 {
        "server-refused"
    } else {
        "moved"
    };
    assert_eq!(output.json()["data"][0]["code"], code);
    assert_eq!(fetch_dead_letter(&db, letter).await["recovery_status"], 0);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_perspective_events")
            .await,
        1
    );

    expect_refused_item(&db, letter, &[OUT_OF_ORDER], "unique-conflict");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_locked_dead_letter_ends_in_a_conflict(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    let mut service = db.connect().await;
    service.execute("BEGIN").await.unwrap();
    service
        .execute("SELECT FROM wh_dead_letters FOR UPDATE")
        .await
        .unwrap();

    let output = replay_command(&db, &[letter], &["--lock-timeout", "100ms"]).run();
    output.expect_status(6);
    service.execute("ROLLBACK").await.unwrap();
    expect_done_item(&db, letter, &[]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_row_that_the_server_refuses_stops_no_other(db: TestDatabase) {
    let bad = Uuid::now_v7();
    let good = Uuid::now_v7();
    let bad_letter = db.insert(DeadLetter::outbox().source(bad)).await;
    let good_letter = db.insert(DeadLetter::outbox().source(good)).await;
    db.execute(&format!(
        "ALTER TABLE wh_outbox ADD CHECK (message_id <> '{bad}')"
    ))
    .await;

    let report = replay_command(&db, &[bad_letter, good_letter], &[OUT_OF_ORDER])
        .run()
        .expect_status(3)
        .json();
    assert_eq!(report["data"][0]["code"], "server-refused", "{report}");
    assert_eq!(report["data"][1]["result"], "done", "{report}");
    assert_eq!(
        fetch_dead_letter(&db, bad_letter).await["recovery_status"],
        0
    );
    assert_eq!(
        fetch_dead_letter(&db, good_letter).await["recovery_status"],
        db.era().status_once_back()
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_owner_of_the_stream_is_notified(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let instance = db.insert(Row::live_instance()).await;
    db.insert(Row::active_stream(stream, Some(instance))).await;

    let letter = db.insert(DeadLetter::outbox().stream(stream)).await;
    let mut listener = PgListener::connect(&db.url()).await.unwrap();
    listener
        .listen(&format!("wh_work_i_{instance}"))
        .await
        .unwrap();

    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    let outbox_notification = async {
        // Inserting the dead letter sends a notification as well.
        while listener.recv().await.unwrap().payload() != "outbox" {}
    };
    tokio::time::timeout(Duration::from_secs(10), outbox_notification)
        .await
        .unwrap();
}
