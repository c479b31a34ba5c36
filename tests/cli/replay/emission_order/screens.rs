//! The order in which screens list a stream.

use serde_json::{Value, json};

use super::{StoreCalls, create_stream, emit, kill};
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::message::Message;
use crate::support::row::{Row, time};
use crate::support::worker::Worker;

fn read(db: &TestDatabase, line: &str) -> Value {
    let command = Whizbang::new(db).args(line.split(' ')).args(["-o", "json"]);
    command.run().json()
}

/// Pages through `stream show` one row at a time, and returns the numbers of the messages.
fn list(db: &TestDatabase, messages: &[Message]) -> Vec<i32> {
    let mut cursor: Option<String> = None;
    let mut numbers = Vec::new();
    loop {
        let after = cursor.map_or_else(String::new, |cursor| format!(" --after {cursor}"));
        let page = read(
            db,
            &format!("stream show {} --limit 1{after}", messages[0].stream),
        );
        let id = &page["data"][0]["message_id"];
        numbers.push(
            messages
                .iter()
                .find(|it| json!(it.id) == *id)
                .unwrap()
                .number,
        );

        cursor = page["page"]["next"].as_str().map(str::to_owned);
        if cursor.is_none() {
            return numbers;
        }
    }
}

#[suite::test(era(StandAlone))]
async fn the_first_message_of_a_store_call_is_its_head(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = emit(&db, "ece", StoreCalls::One).await;
    for message in &messages {
        worker
            .fail(WorkTable::Outbox, message.id, "no answer")
            .await;
    }
    db.execute("UPDATE wh_outbox SET scheduled_for = now() + interval '4 minutes'")
        .await;

    let one_stream = format!("stream blocked {}", messages[0].stream);
    for line in ["stream blocked", &one_stream] {
        let head = &read(&db, line)["data"][0]["message_id"];
        assert_eq!(*head, json!(messages[0].id), "{line}");
    }
    assert_eq!(list(&db, &messages), [1, 2, 3]);

    kill(&mut worker, &messages).await;
    assert_eq!(list(&db, &messages), [1, 2, 3]);
}

#[suite::test(era(StandAlone))]
async fn projection_items_are_listed_by_version(db: TestDatabase) {
    let events = create_stream("eee");
    for event in &events {
        db.insert(event.stored_event()).await;
        let item = match event.number {
            2 => Row::perspective_event().id(event.id),
            _ => DeadLetter::perspective().source(event.id),
        };
        db.insert(item.stream(event.stream).event(event.id)).await;
    }

    assert_eq!(list(&db, &events), [1, 2, 3]);
}

#[suite::test(era(StandAlone))]
async fn a_projection_is_past_the_events_with_lower_versions(db: TestDatabase) {
    let events = create_stream("eee");
    for event in &events {
        db.insert(event.stored_event()).await;
    }
    db.insert(Row::cursor(events[0].stream, Some(events[1].id)))
        .await;

    let is_passed = |event: &Message| {
        let shown = read(&db, &format!("message show {}", event.id));
        shown.to_string().contains("has moved past")
    };
    assert_eq!(
        Vec::from_iter(events.iter().map(is_passed)),
        [true, false, false]
    );
}

/// Receives three events in one delivery. Their sequences rise, and their ids descend.
async fn deliver_together(db: &TestDatabase) -> [Message; 3] {
    let events = Message::events_with_ids([3, 2, 1]).map(|event| Message {
        is_sequenced: true,
        ..event
    });
    let arrival = time("-10s");
    for event in &events {
        db.insert(event.inbox_row().at(&arrival)).await;
    }
    events
}

#[suite::test(era(StandAlone))]
async fn one_delivery_waits_in_the_order_of_its_sender(db: TestDatabase) {
    let events = deliver_together(&db).await;
    let [_, second, third] = &events;
    assert_eq!(list(&db, &events), [1, 2, 3]);

    run_change(&db, &format!("park {} --until +2h", second.id)).expect_status(0);
    let (runnable, _) = Worker::start(&db).await.claim_received().await;
    assert_eq!(runnable, [events[0].id]);

    for line in ["stream blocked", &format!("stream blocked {}", third.id)] {
        let lane = &read(&db, line)["data"][0];
        assert_eq!(
            json!([lane["message_id"], lane["followers"]]),
            json!([second.id, 1]),
            "{line}"
        );
    }

    run_change(&db, &format!("promote {} --with-followers", second.id)).expect_status(0);
    let promoted = "SELECT array_agg(message_id ORDER BY ordinal) FROM whizbang_operator.items
                    WHERE dead_letter_id IS NOT NULL";
    assert_eq!(
        db.scalar::<Vec<uuid::Uuid>>(promoted).await,
        [third.id, second.id]
    );
}

#[suite::test(era(V0_4521))]
async fn without_positions_one_delivery_goes_by_id(db: TestDatabase) {
    assert_eq!(list(&db, &deliver_together(&db).await), [3, 2, 1]);
}
