//! A change that takes several transactions keeps the order of a stream across them.

use uuid::Uuid;

use super::{die, send_stream};
use crate::support::change::change;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::message::{Message, MessageKind};
use crate::support::worker::Worker;

#[suite::test(any_era)]
async fn a_head_stays_if_an_earlier_chunk_left_its_follower(db: TestDatabase) {
    let worker = Worker::start(&db).await;
    let [head, _, leased, _] = send_stream(&db).await;
    db.execute(&format!(
        "UPDATE wh_outbox SET instance_id = '{}', lease_expiry = now() + interval '1 hour'
          WHERE message_id = '{}'",
        worker.instance(),
        leased.id
    ))
    .await;

    let line = format!(
        "promote {} --with-followers --generation g1 --chunk 1",
        head.id
    );
    change(&db, &line).json_output().run().expect_status(3);

    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 3);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_replay_leaves_room_for_its_later_chunks(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = send_stream::<5>(&db).await;
    for message in &messages[..4] {
        die(&mut worker, message).await;
    }
    // The times of the events now say nothing about where their rows belong.
    db.execute("UPDATE wh_outbox SET created_at = created_at - interval '1 hour'")
        .await;

    change(&db, "replay --all --chunk 1")
        .json_output()
        .run()
        .expect_status(0);

    worker.batch_size = 1;
    for message in messages {
        assert_eq!(worker.claim(WorkTable::Outbox).await, [message.id]);
        assert!(worker.complete(WorkTable::Outbox, message.id).await);
    }
}

#[suite::test(any_era)]
async fn many_commands_do_not_hide_an_earlier_event(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let letter_of = |message: &Message| {
        let letter = DeadLetter::inbox().stream(stream).source(message.id);
        letter.message_type(message.kind.type_name())
    };
    for number in 0..120 {
        let command = Message::new(MessageKind::Command, stream, number);
        db.insert(letter_of(&command)).await;
    }
    let [first, second] = [1, 2].map(|number| Message::new(MessageKind::Event, stream, number));
    for event in [&first, &second] {
        db.insert(event.stored_event()).await;
        db.insert(letter_of(event)).await;
    }

    let refused = change(&db, &format!("replay {}", second.id))
        .json_output()
        .run();

    let item = &refused.expect_status(6).json()["data"][0];
    assert_eq!(item["code"], "out-of-order");
}
