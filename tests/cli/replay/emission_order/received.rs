//! Received events and projection items, whose ids say nothing about their order either.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{create_stream, refusal_code};
use crate::support::change::run_change;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::library;
use crate::support::message::{BrokerImport, Message};
use crate::support::row::Row;
use crate::support::worker::Worker;

const WITH_SESSION: BrokerImport = BrokerImport {
    has_session: true,
    has_envelope_type: false,
};

/// Inserts the dead letter of a received message that the service has claimed.
async fn insert_claimed(db: &TestDatabase, message: &Message, metadata: Value) {
    let letter = DeadLetter::inbox()
        .source(message.id)
        .stream(message.stream);
    let letter = letter.message_type(message.kind.type_name());
    db.insert(letter.metadata(metadata).emitted_at(message.emitted_at))
        .await;
}

#[suite::test(any_era)]
async fn an_event_is_late_only_if_a_stored_one_was_sent_after_it(db: TestDatabase) {
    let late = create_stream("ee");
    db.insert(late[1].stored_event()).await;
    late[0].import(&db, WITH_SESSION).await;
    assert_eq!(refusal_code(&db, &late[0]), "out-of-order");

    // The other was stored after this one was sent, so only its hop shows that it is earlier.
    let timely = create_stream("ee");
    db.insert(timely[0].stored_event()).await;
    timely[1].import(&db, WITH_SESSION).await;
    assert_eq!(refusal_code(&db, &timely[1]), Value::Null);

    db.execute("UPDATE wh_event_body SET metadata = '{}'").await;
    assert_eq!(refusal_code(&db, &timely[1]), "out-of-order");
}

#[suite::test(era(StandAlone))]
async fn imports_that_are_replayed_one_by_one_keep_their_order(db: TestDatabase) {
    db.insert(create_stream("e")[0].stored_event()).await;
    let events = create_stream("eee");
    for event in &events {
        event.import(&db, WITH_SESSION).await;
    }

    for event in &events {
        run_change(&db, &format!("replay {}", event.id)).expect_status(0);
    }

    let queue: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id ORDER BY received_at, message_id) FROM wh_inbox_state")
        .await;
    assert_eq!(queue, Vec::from_iter(events.iter().map(|event| event.id)));
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn stored_events_are_claimed_in_their_order(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let events = create_stream("eee");
    for event in &events {
        db.insert(event.inbox_row()).await;
        worker.claim_received().await;
        let error = Some("System.TimeoutException: no answer");
        worker.dead_letter(WorkTable::Inbox, event.id, error).await;
    }

    run_change(&db, "replay --all").expect_status(0);

    worker.batch_size = 1;
    for event in &events {
        assert_eq!(worker.claim(WorkTable::Inbox).await, [event.id]);
        worker.complete(WorkTable::Inbox, event.id).await;
    }
}

#[suite::test(era(StandAlone))]
async fn a_stored_event_returns_ahead_of_the_unstored_ones(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let events = create_stream("eee");
    db.insert(events[0].inbox_row().at("-3m")).await;
    worker.claim_received().await;
    worker.fail(WorkTable::Inbox, events[0].id, "no").await;
    db.insert(events[1].inbox_row().at("-2m")).await;
    run_change(&db, &format!("promote {} {}", events[0].id, events[1].id)).expect_status(0);
    db.insert(events[2].inbox_row().at("-1m")).await;

    let replay = format!("replay --stream {} --status promoted", events[0].stream);
    run_change(&db, &replay).expect_status(0);

    let queue: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id ORDER BY received_at, message_id) FROM wh_inbox_state")
        .await;
    assert_eq!(queue, Vec::from_iter(events.iter().map(|event| event.id)));
}

#[suite::test(era(StandAlone))]
async fn a_sequence_orders_imports_of_a_type_that_was_never_stored(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let mut events = create_stream("ee");
    for event in &mut events {
        event.is_sequenced = true;
        event.import(&db, WITH_SESSION).await;
    }
    db.execute("UPDATE wh_dead_letters SET recovery_status = 2")
        .await;

    assert_eq!(refusal_code(&db, &events[0]), "handed-over");
    assert_eq!(refusal_code(&db, &events[1]), "out-of-order");
}

#[suite::test(era(StandAlone))]
async fn the_sequence_of_another_sender_hides_no_newer_state(db: TestDatabase) {
    let events = create_stream("ee");
    let mut metadata = library::metadata();
    metadata["sk"] = json!("shelf-4");
    insert_claimed(&db, &events[0], metadata).await;
    db.execute(
        "UPDATE wh_dead_letters SET envelope = jsonb_set(envelope, '{event_data,sseq}', '900')",
    )
    .await;

    let newer = events[1].stored_event().column("supersede_key", "shelf-4");
    let newer = newer.column("origin_service_id", Uuid::now_v7().to_string());
    db.insert(newer.column("origin_commit_sequence", 5)).await;

    assert_eq!(refusal_code(&db, &events[0]), "superseded");
}

#[suite::test(era(StandAlone))]
async fn only_an_event_that_was_sent_later_supersedes_another(db: TestDatabase) {
    let mut keyed = library::metadata();
    keyed["sk"] = json!("shelf-4");

    for (dead, waiting, code) in [(0, 1, json!("superseded")), (1, 0, json!(null))] {
        let events = create_stream("ee");
        db.insert(events[dead].stored_event()).await;
        insert_claimed(&db, &events[dead], keyed.clone()).await;
        db.insert(events[waiting].inbox_row().metadata(keyed.clone()))
            .await;
        db.insert(Row::live_instance()).await;

        assert_eq!(refusal_code(&db, &events[dead]), code);
    }
}

#[suite::test(era(StandAlone))]
async fn only_an_event_that_is_older_than_its_stream_was_cut_off(db: TestDatabase) {
    for (dead, remaining, is_cut_off) in [(0, 1, true), (1, 0, false)] {
        let events = create_stream("ee");
        db.insert(events[remaining].stored_event()).await;
        insert_claimed(&db, &events[dead], library::metadata()).await;
        db.execute(&format!(
            "DELETE FROM wh_stream_lifecycle;
             INSERT INTO wh_stream_lifecycle (stream_id, stream_type, first_appended_at,
                 first_event_at, last_appended_bucket, last_version, truncated_through_version)
             VALUES ('{}', 'Stock', now(), now(), now(), 2, 1)",
            events[0].stream
        ))
        .await;

        let code = refusal_code(&db, &events[dead]);
        assert_eq!(code == "event-removed", is_cut_off, "{code}");
    }
}

#[suite::test(era(StandAlone))]
async fn chunks_of_a_projection_follow_the_versions(db: TestDatabase) {
    for by_ids in [false, true] {
        let events = create_stream("eee");
        let stream = events[0].stream;
        db.insert(Row::cursor(stream, None)).await;
        let mut ids = Vec::new();
        for event in events.iter().rev() {
            db.insert(event.stored_event()).await;
            let letter = DeadLetter::perspective().stream(stream).event(event.id);
            ids.push(db.insert(letter).await.to_string());
        }

        let selection = if by_ids {
            ids.join(" ")
        } else {
            "--all".to_owned()
        };
        let replay = run_change(&db, &format!("replay {selection} --chunk 1")).expect_status(0);

        assert_eq!(replay.json()["summary"]["done"], 3);
    }
}
