//! How the release 0.4521.0 orders the messages of a stream by their ids (facts §20).

use serde_json::json;

use super::{NOTHING, Scene};
use crate::support::data::{PERSPECTIVE, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::housekeeping::advance_clock;
use crate::support::living_service::{LivingService, install_worker_functions};
use crate::support::message::{Message, MessageKind};
use crate::support::row::Row;

const TERMINAL_FLAG: i32 = 64;

impl Scene {
    async fn of(db: TestDatabase, messages: &[Message]) -> Self {
        Self {
            stream: messages[0].stream,
            rows: messages.iter().map(|message| message.id).collect(),
            ..Self::new(db).await
        }
    }

    /// Receives the events one after the other, and claims them.
    async fn received(db: TestDatabase, events: &[Message], parked: Option<i32>) -> Self {
        for event in events {
            let row = event.inbox_row().at(&format!("-{}s", 10 - event.number));
            let is_parked = parked == Some(event.number);
            db.insert(if is_parked {
                row.scheduled_in("infinity")
            } else {
                row
            })
            .await;
        }

        let mut scene = Self::of(db, events).await;
        scene.worker.claim_received().await;
        scene
    }

    /// Stores the events in the outbox with one call.
    async fn emitted(db: TestDatabase, events: &[Message], terminal: Option<i32>) -> Self {
        let to_element = |event: &Message| {
            json!({
                "MessageId": event.id,
                "StreamId": event.stream,
                "MessageType": event.kind.type_name(),
                "IsEvent": true,
                "Flags": if terminal == Some(event.number) { TERMINAL_FLAG } else { 0 },
                "Envelope": {"p": {}},
            })
        };
        let call = json!(Vec::from_iter(events.iter().map(to_element)));
        let store = format!("SELECT store_outbox_messages('{call}', NULL, NULL, now(), 10000)");
        db.execute(&store).await;
        Self::of(db, events).await
    }

    /// Stores two events, a cursor at the first and an item for the second. Returns the cursor's
    /// status. An old rewind has left its times in the cursor.
    async fn store_item(&self, applied: &Message, event: &Message) -> i32 {
        self.db.insert(applied.stored_event()).await;
        self.db.insert(event.stored_event()).await;
        self.db
            .insert(Row::cursor(event.stream, Some(applied.id)).status(2))
            .await;

        let item = json!([{"StreamId": event.stream, "PerspectiveName": PERSPECTIVE, "EventId": event.id}]);
        self.db
            .execute(&format!(
                "UPDATE wh_perspective_cursors SET rewind_flagged_at = now() - interval '20 days',
                 rewind_first_flagged_at = now() - interval '20 days';
             SELECT store_perspective_events('{item}', NULL, NULL, now())"
            ))
            .await;
        self.db
            .scalar("SELECT status::int FROM wh_perspective_cursors")
            .await
    }
}

#[suite::test(quick, each_era(V0_2624, V0_4521))]
async fn received_events_are_stored_and_fetched_by_id(db: TestDatabase) {
    let workers = install_worker_functions(&db).await;
    let scene = Scene::received(db, &Message::events_with_ids([3, 2, 1]), None).await;

    assert_eq!(scene.stored().await, [3, 2, 1]);
    let fetch = format!("{workers}.fetch_inbox_batch");
    assert_eq!(scene.fetched_by(&fetch).await, [3, 2, 1]);
}

#[suite::test(quick, each_era(V0_2624, V0_4521))]
async fn a_waiting_event_shows_only_a_lease_and_later_a_crash(db: TestDatabase) {
    let waiting = "message_id FROM wh_inbox_state WHERE lease_expiry > now() AND attempts = 0";
    let mut scene = Scene::received(db, &Message::events_with_ids([2, 1, 3]), Some(1)).await;

    assert_eq!(scene.stored().await, [2]);
    let unmarked = format!("{waiting} AND failure_reason = 99 AND error IS NULL");
    assert_eq!(scene.select(&unmarked).await, [3]);
    scene.worker.complete(WorkTable::Inbox, scene.rows[1]).await;

    advance_clock(&scene.db, "6 minutes").await;
    scene.worker.claim_received().await;
    let crashed = format!("{waiting} AND failure_reason = 6 AND error LIKE 'Attempt 0 ended%'");
    assert_eq!(scene.select(&crashed).await, [3]);

    scene
        .db
        .execute("UPDATE wh_inbox_state SET scheduled_for = NULL")
        .await;
    advance_clock(&scene.db, "6 minutes").await;
    scene.worker.claim_received().await;
    assert_eq!(scene.stored().await, [2, 1, 3]);
    let with_error = "message_id FROM wh_inbox_state WHERE error IS NOT NULL";
    assert_eq!(scene.select(with_error).await, [3]);
}

#[suite::test(quick, each_era(V0_2624, V0_4521))]
async fn a_parked_event_that_arrived_last_blocks_nothing(db: TestDatabase) {
    let scene = Scene::received(db, &Message::events_with_ids([2, 1]), Some(2)).await;
    assert_eq!(scene.stored().await, [1]);
}

#[suite::test(quick, each_era(V0_2624, V0_4521))]
async fn a_parked_event_blocks_an_earlier_one_once_a_later_one_is_claimed(db: TestDatabase) {
    let scene = Scene::received(db, &Message::events_with_ids([2, 1, 3]), Some(2)).await;
    assert_eq!(scene.stored().await, NOTHING);
}

#[suite::test(quick, era(V0_4521))]
async fn the_events_of_one_call_are_stored_and_released_by_id(db: TestDatabase) {
    let mut scene = Scene::emitted(db, &Message::events_with_ids([3, 2, 1]), None).await;
    assert_eq!(scene.stored().await, [3, 2, 1]);

    assert_eq!(scene.claim(WorkTable::Outbox).await, [1, 2, 3]);
    scene
        .worker
        .fail(WorkTable::Outbox, scene.rows[1], "boom")
        .await;

    let released = "message_id FROM wh_outbox WHERE instance_id IS NULL AND attempts = 0";
    assert_eq!(scene.select(released).await, [1]);
    let leased = "message_id FROM wh_outbox WHERE instance_id IS NOT NULL";
    assert_eq!(scene.select(leased).await, [3]);
}

#[suite::test(quick, era(V0_4521))]
async fn a_terminal_event_with_a_lower_id_refuses_an_earlier_one(db: TestDatabase) {
    let scene = Scene::emitted(db, &Message::events_with_ids([2, 1]), Some(2)).await;

    assert_eq!(scene.stored().await, [2]);
    let refused = "source_id FROM wh_dead_letters WHERE failure_reason = 25";
    assert_eq!(scene.select(refused).await, [1]);
}

/// Sends a command and two events, whose ids descend.
async fn send_in_three_calls(db: &TestDatabase) -> [Message; 3] {
    let mut messages = Message::events_with_ids([3, 2, 1]);
    messages[0].kind = MessageKind::Command;
    for message in &messages {
        message.send(db).await;
    }
    messages
}

#[suite::test(quick, era(V0_4521))]
async fn the_outbox_is_fetched_by_sequence_and_continued_by_id(db: TestDatabase) {
    let workers = install_worker_functions(&db).await;
    let messages = send_in_three_calls(&db).await;
    let mut scene = Scene::of(db, &messages).await;
    scene.claim(WorkTable::Outbox).await;

    let fetch = format!("{workers}.fetch_outbox_batch");
    assert_eq!(scene.fetched_by(&fetch).await, [2, 3, 1]);

    let continued = format!(
        "message_id FROM {workers}.wh_continue_outbox_streams('{}', '{{{}}}', '{{{}}}')",
        scene.worker.instance(),
        scene.stream,
        messages[1].id
    );
    assert_eq!(scene.select(&continued).await, [1]);
}

#[suite::test(quick, each_era(V0_2624, V0_4521))]
async fn the_worker_sends_by_id(db: TestDatabase) {
    let [first, second, third] = send_in_three_calls(&db).await;
    let mut service = LivingService::start(&db).await;

    service.work().await;

    assert_eq!(service.ran, [third.id, second.id, first.id]);
}

#[suite::test(quick, each_era(V0_2624, V0_4521))]
async fn a_newer_item_with_a_lower_id_is_late_and_keeps_the_old_rewinds_time(db: TestDatabase) {
    let [first, second] = Message::events_with_ids([2, 1]);
    let scene = Scene::new(db).await;

    assert_eq!(scene.store_item(&first, &second).await, 34);

    let days = "SELECT extract(day FROM rewind_flagged_at - rewind_first_flagged_at)::int
                FROM wh_perspective_cursors";
    assert_eq!(scene.db.scalar::<i32>(days).await, 20);
}

#[suite::test(quick, each_era(V0_2624, V0_4521))]
async fn an_older_item_with_a_higher_id_is_not_late(db: TestDatabase) {
    let [first, second] = Message::events_with_ids([2, 1]);
    assert_eq!(Scene::new(db).await.store_item(&second, &first).await, 2);
}
