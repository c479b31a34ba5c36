//! A received event that isn't stored yet keeps its place in the stream, or the change says that it
//! loses it.

use serde_json::json;
use uuid::Uuid;

use super::refusal;
use crate::support::change::run_change;
use crate::support::database::TestDatabase;
use crate::support::housekeeping::run_maintenance;
use crate::support::message::{BrokerImport, Message};
use crate::support::row::Row;
use crate::support::worker::Worker;

fn sequenced_events() -> [Message; 6] {
    Message::events().map(|event| Message {
        is_sequenced: true,
        has_tenant: false,
        ..event
    })
}

/// Puts an event into the inbox. The first of a stream is `minutes` old, and each other is a minute
/// newer than the one before.
async fn receive(db: &TestDatabase, event: &Message, minutes: i32) {
    let age = format!("-{}m", minutes + 1 - event.number);
    db.insert(event.inbox_row().at(&age)).await;
}

async fn fetch_queue(db: &TestDatabase) -> Vec<Uuid> {
    db.scalar("SELECT array_agg(message_id ORDER BY received_at, message_id) FROM wh_inbox_state")
        .await
}

/// Lets a worker claim small batches, and returns the events' numbers in the order of their
/// versions.
async fn run_service(db: &TestDatabase) -> Vec<i64> {
    let mut worker = Worker::start(db).await;
    worker.batch_size = 2;
    while !worker.claim_received().await.0.is_empty() {}

    db.scalar(
        "SELECT array_agg(origin_commit_sequence ORDER BY version) FROM wh_event_store
         WHERE origin_commit_sequence IS NOT NULL",
    )
    .await
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn a_replayed_event_is_stored_before_those_that_wait(db: TestDatabase) {
    let events = sequenced_events();
    for event in &events {
        receive(&db, event, 10).await;
    }
    let first = events[0].id;
    run_change(&db, &format!("promote {first} --generation g1")).expect_status(0);

    let at_tail = format!("replay {first} --at-tail");
    assert_eq!(refusal(&db, &at_tail), "out-of-order");
    let replay = run_change(&db, &format!("replay {first}")).expect_status(0);

    assert_eq!(replay.json()["data"][0]["after"]["placed"], "between");
    run_change(&db, "undo").expect_status(0);
    run_change(&db, &format!("replay {first}")).expect_status(0);
    assert_eq!(run_service(&db).await, [1, 2, 3, 4, 5, 6]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn imported_events_go_between_those_that_wait(db: TestDatabase) {
    let import = BrokerImport {
        has_session: true,
        ..BrokerImport::default()
    };
    for event in sequenced_events() {
        if (2..=4).contains(&event.number) {
            event.import(&db, import).await;
        } else {
            receive(&db, &event, 10).await;
        }
    }

    db.insert(Row::live_instance()).await;
    run_change(&db, "replay --all --chunk 1").expect_status(0);
    db.execute("DELETE FROM wh_service_instances").await;

    assert_eq!(run_service(&db).await, [1, 2, 3, 4, 5, 6]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_replay_never_gives_an_event_the_age_at_which_it_is_deleted(db: TestDatabase) {
    let [first, second, ..] = sequenced_events();
    for event in [&first, &second] {
        receive(&db, event, 8 * 24 * 60).await;
    }
    run_change(&db, &format!("promote {} --generation g1", first.id)).expect_status(0);

    assert_eq!(
        refusal(&db, &format!("replay {}", first.id)),
        "out-of-order"
    );
    run_change(&db, &format!("replay {} --allow-out-of-order", first.id)).expect_status(0);

    run_maintenance(&db).await;
    assert_eq!(run_service(&db).await, [1]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_old_event_keeps_its_place_when_it_is_unparked(db: TestDatabase) {
    let events = sequenced_events();
    for event in &events {
        receive(&db, event, 4 * 24 * 60).await;
    }
    let first = events[0].id;
    let park = format!(
        "UPDATE wh_inbox_state SET scheduled_for = 'infinity' WHERE message_id = '{first}'"
    );
    db.execute(&park).await;

    let unpark = run_change(&db, &format!("unpark {first} --include-postponed")).expect_status(0);

    let warnings = &unpark.json()["data"][0]["warnings"];
    assert_eq!(*warnings, json!(["It was parked by an operator."]));
    assert_eq!(run_service(&db).await, [1, 2, 3, 4, 5, 6]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_old_event_keeps_its_place_when_its_promotion_is_undone(db: TestDatabase) {
    let events = sequenced_events();
    for event in &events {
        receive(&db, event, 4 * 24 * 60).await;
    }
    run_change(&db, &format!("promote {} --generation g1", events[0].id)).expect_status(0);

    run_change(&db, "undo").expect_status(0);

    assert_eq!(run_service(&db).await, [1, 2, 3, 4, 5, 6]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_event_goes_behind_an_earlier_one_that_was_replayed_first(db: TestDatabase) {
    let [first, second] = Message::events();
    for event in [&first, &second] {
        receive(&db, event, 10).await;
    }
    let promote = format!("promote {} {} --generation g1", first.id, second.id);
    run_change(&db, &promote).expect_status(0);

    for event in [&first, &second] {
        run_change(&db, &format!("replay {}", event.id)).expect_status(0);
    }

    assert_eq!(fetch_queue(&db).await, [first.id, second.id]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_very_old_event_is_not_renewed_past_its_followers(db: TestDatabase) {
    let [first, second, ..] = sequenced_events();
    receive(&db, &first, 6 * 24 * 60 + 60).await;
    receive(&db, &second, 10).await;
    let id = first.id;

    assert_eq!(refusal(&db, &format!("retry {id} --at +2d")), "deletion");

    run_change(&db, &format!("promote {id} --generation g1")).expect_status(0);
    assert_eq!(refusal(&db, "undo"), "out-of-order");
    run_change(&db, &format!("replay {id}")).expect_status(0);
    assert_eq!(run_service(&db).await, [1, 2]);
}

// Whizbang 0.4521.0 stores the events that it claims together by their ids, so a replay refuses
// them there.
#[suite::test(era(StandAlone))]
async fn promoted_events_with_random_ids_return_in_their_order_of_arrival(db: TestDatabase) {
    let events = Message::events::<3>().map(|event| Message {
        id: Uuid::from_u128(9 - u128::try_from(event.number).unwrap()),
        ..event
    });
    for event in &events {
        receive(&db, event, 10).await;
    }
    run_change(&db, "promote --never-attempted --generation g1").expect_status(0);

    let last = format!("replay {}", events[2].id);
    assert_eq!(refusal(&db, &last), "out-of-order");
    run_change(&db, "replay --status promoted").expect_status(0);

    assert_eq!(fetch_queue(&db).await, events.map(|event| event.id));
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_last_event_of_a_replay_is_not_left_to_the_service(db: TestDatabase) {
    let events = sequenced_events();
    for event in &events {
        receive(&db, event, 10).await;
    }
    run_change(&db, "promote --never-attempted --generation g1").expect_status(0);
    db.insert(Row::live_instance()).await;

    run_change(&db, "replay --status promoted --chunk 5").expect_status(0);

    assert_eq!(fetch_queue(&db).await, events.map(|event| event.id));
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_lease_that_protects_an_old_event_is_not_released(db: TestDatabase) {
    let [first, second, ..] = sequenced_events();
    receive(&db, &first, 8 * 24 * 60).await;
    receive(&db, &second, 10).await;
    db.execute("UPDATE wh_inbox_state SET instance_id = gen_random_uuid(), lease_expiry = now()")
        .await;

    let release = |event: &Message| format!("release-lease {}", event.id);
    assert_eq!(refusal(&db, &release(&first)), "deletion");
    run_change(&db, &release(&second)).expect_status(0);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_undo_does_not_overtake_an_earlier_event_that_was_renewed(db: TestDatabase) {
    let [first, second, ..] = sequenced_events();
    receive(&db, &first, 6 * 24 * 60 + 60).await;
    receive(&db, &second, 10).await;
    db.execute("UPDATE wh_inbox_state SET scheduled_for = now() + interval '5 minutes'")
        .await;
    let promote =
        run_change(&db, &format!("promote {} --generation g1", second.id)).expect_status(0);
    run_change(&db, &format!("retry {}", first.id)).expect_status(0);

    let promote = promote.json()["summary"]["operation_id"].take();
    let undo = format!("undo {}", promote.as_str().unwrap());
    assert_eq!(refusal(&db, &undo), "out-of-order");

    run_change(&db, &format!("replay {}", second.id)).expect_status(0);
    assert_eq!(fetch_queue(&db).await, [first.id, second.id]);
}
