//! A worker claims rows while a change is under way. A claim skips a locked row and takes those
//! behind it.

use std::collections::BTreeMap;
use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::Value;
use sqlx::Executor;
use uuid::Uuid;

use super::{die, send_stream};
use crate::support::change::change;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::message::{Message, MessageKind};
use crate::support::pause::PausedChange;
use crate::support::row::Row;
use crate::support::worker::Worker;

async fn start_worker(db: &TestDatabase) -> Worker {
    let mut worker = Worker::start(db).await;
    worker.run_length = 10;
    worker
}

/// Claims and completes one row at a time, and returns the rows in that order.
async fn drain(worker: &mut Worker) -> Vec<Uuid> {
    worker.batch_size = 1;

    let mut ran = Vec::new();
    while let [id] = worker.claim(WorkTable::Outbox).await[..] {
        assert!(worker.complete(WorkTable::Outbox, id).await);
        ran.push(id);
    }
    ran
}

fn ids(messages: &[Message]) -> Vec<Uuid> {
    messages.iter().map(|message| message.id).collect()
}

async fn fetch_outbox(db: &TestDatabase) -> Value {
    let sql = "SELECT jsonb_agg(to_jsonb(o) ORDER BY created_at) FROM wh_outbox AS o";
    db.scalar(sql).await
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_claim_during_a_replay_takes_nothing_from_its_stream(db: TestDatabase) {
    let mut worker = start_worker(&db).await;
    let messages = send_stream::<4>(&db).await;
    let letter = die(&mut worker, &messages[0]).await;
    let followers = fetch_outbox(&db).await;

    let replay =
        PausedChange::before_commit(&db, change(&db, &format!("replay {letter}")).json_output())
            .await;
    let claimed = worker.claim(WorkTable::Outbox).await;
    replay.finish().await.expect_status(0);

    assert!(claimed.is_empty(), "{claimed:?}");
    let outbox = fetch_outbox(&db).await;
    assert_eq!(
        outbox.as_array().unwrap()[1..],
        followers.as_array().unwrap()[..]
    );
    assert_eq!(drain(&mut worker).await, ids(&messages));
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_interruption_after_the_commit_still_reports_the_change(db: TestDatabase) {
    let mut worker = start_worker(&db).await;
    let messages = send_stream::<3>(&db).await;
    let letter = die(&mut worker, &messages[0]).await;

    let releases_stream = "OLD.scheduled_for IS NOT NULL AND NEW.scheduled_for IS NULL";
    let line = format!("replay {letter}");
    let replay = PausedChange::at(
        &db,
        "UPDATE ON wh_outbox",
        releases_stream,
        change(&db, &line).json_output(),
    )
    .await;
    replay.command.signal(Signal::SIGINT);

    assert_eq!(replay.finish().await.json()["summary"]["done"], 1);
    assert_eq!(drain(&mut worker).await, ids(&messages));
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_claim_just_before_a_replay_holds_its_stream_is_noticed(db: TestDatabase) {
    let mut worker = start_worker(&db).await;
    let messages = send_stream::<3>(&db).await;
    let letter = die(&mut worker, &messages[0]).await;

    // The claim hasn't committed, so the plan can't see it.
    worker.batch_size = 1;
    worker.connection().execute("BEGIN").await.unwrap();
    assert_eq!(worker.claim(WorkTable::Outbox).await, [messages[1].id]);
    let refused = change(&db, &format!("replay {letter}")).json_output().run();
    worker.connection().execute("COMMIT").await.unwrap();

    assert_eq!(refused.expect_status(6).json()["data"][0]["code"], "locked");
    assert_eq!(drain(&mut worker).await, [messages[2].id]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_claim_during_a_park_takes_none_of_the_followers(db: TestDatabase) {
    let mut worker = start_worker(&db).await;
    let [head, _, _] = send_stream(&db).await;

    let park =
        PausedChange::before_commit(&db, change(&db, &format!("park {}", head.id)).json_output())
            .await;
    let claimed = worker.claim(WorkTable::Outbox).await;
    park.finish().await.expect_status(0);

    assert!(claimed.is_empty(), "{claimed:?}");
    assert!(drain(&mut worker).await.is_empty());
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_undo_of_a_replay_warns_about_the_messages_behind_it(db: TestDatabase) {
    let mut worker = start_worker(&db).await;
    let followed = send_stream::<2>(&db).await;
    let whole = send_stream::<2>(&db).await;

    for (dead, is_followed) in [(&followed[..1], true), (&whole[..], false)] {
        for message in dead {
            die(&mut worker, message).await;
        }
        let replay = change(&db, &format!("replay --stream {}", dead[0].stream)).json_output();
        replay.run().expect_status(0);

        let undo = change(&db, "undo")
            .json_output()
            .run()
            .expect_status(0)
            .stdout;
        assert_eq!(undo.contains("will run without"), is_followed, "{undo}");
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_replay_does_not_reorder_the_projections_of_its_stream(db: TestDatabase) {
    let mut worker = start_worker(&db).await;
    let [first, second] = send_stream(&db).await;
    let letter = die(&mut worker, &second).await;
    for event in [&first, &second] {
        db.insert(
            Row::perspective_event()
                .stream(event.stream)
                .event(event.id),
        )
        .await;
    }

    let replay =
        PausedChange::before_commit(&db, change(&db, &format!("replay {letter}")).json_output())
            .await;
    let claimed = worker.claim(WorkTable::Perspective).await;
    replay.finish().await.expect_status(0);

    assert!(claimed.is_empty(), "{claimed:?}");
    assert_eq!(worker.claim(WorkTable::Perspective).await.len(), 2);
}

#[suite::test(era(V0_2603))]
async fn a_message_that_overtakes_during_a_replay_is_reported(db: TestDatabase) {
    let mut worker = start_worker(&db).await;
    let [first, _] = send_stream(&db).await;
    let letter = die(&mut worker, &first).await;

    let line = format!("replay {letter}");
    let replay = PausedChange::at(
        &db,
        "INSERT ON whizbang_operator.all_items",
        "true",
        change(&db, &line).json_output(),
    )
    .await;
    let arrival = Message::new(MessageKind::Event, first.stream, 3);
    arrival.send(&db).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [arrival.id]);

    let warnings = replay.finish().await.json()["data"][0]["warnings"].to_string();
    let expected = format!("Stream {} ran out of order", first.stream);
    assert!(warnings.contains(&expected), "{warnings}");
}

#[suite::test(full, any_era(V0_2603, StandAlone))]
async fn a_bulk_replay_beside_a_busy_worker_keeps_every_stream_in_order(db: TestDatabase) {
    let mut worker = start_worker(&db).await;
    let mut messages = BTreeMap::new();
    for _ in 0..150 {
        let stream = send_stream::<4>(&db).await;
        die(&mut worker, &stream[0]).await;
        messages.extend(stream.map(|message| (message.id, message)));
    }

    worker.batch_size = 3;
    let mut replay = change(&db, "replay --verdict retry --max-items 150")
        .json_output()
        .spawn();
    let mut orders: BTreeMap<Uuid, Vec<i32>> = BTreeMap::new();
    loop {
        let is_replaying = replay.is_running();
        let claimed = worker.claim(WorkTable::Outbox).await;
        if claimed.is_empty() && !is_replaying {
            break;
        }

        for id in claimed {
            assert!(worker.complete(WorkTable::Outbox, id).await);
            let Message { stream, number, .. } = messages[&id];
            orders.entry(stream).or_default().push(number);
        }
        if is_replaying {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    let reordered: Vec<_> = orders.values().filter(|order| !order.is_sorted()).collect();
    assert!(reordered.is_empty(), "{reordered:?}");

    // The worker gets to some streams first, and their dead letters are skipped.
    let replayed_count = orders.values().filter(|order| order[0] == 1).count();
    assert_eq!(replay.wait().json()["summary"]["done"], replayed_count);
}
