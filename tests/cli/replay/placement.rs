//! The position in its stream at which a replayed message is inserted.

use serde_json::json;
use uuid::Uuid;

use super::{
    OUT_OF_ORDER, expect_done, expect_done_item, fetch_row, first_item, promote, replay_command,
};
use crate::support::command::Output;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

/// Generates ascending ids that are at least a millisecond apart.
pub fn ascending_ids<const N: usize>() -> [Uuid; N] {
    std::array::from_fn(|index| Uuid::from_u128(Uuid::now_v7().as_u128() + ((index as u128) << 84)))
}

/// Microseconds from the row of `from` to the row of `to`.
async fn micros_between(db: &TestDatabase, from: Uuid, to: Uuid) -> i64 {
    db.scalar(&format!(
        "SELECT (extract(epoch FROM b.created_at - a.created_at) * 1000000)::bigint
         FROM wh_outbox AS a, wh_outbox AS b
           WHERE a.message_id = '{from}' AND b.message_id = '{to}'"
    ))
    .await
}

/// Inserts rows at `-10m` and `-5m`, leaving a gap where the second row was.
async fn insert_around_gap(db: &TestDatabase, [first, second, third]: [Uuid; 3], stream: Uuid) {
    db.insert(Row::outbox().id(first).stream(stream).at("-10m"))
        .await;
    let gone = db.insert(Row::outbox().id(second).stream(stream)).await;
    db.execute(&format!(
        "DELETE FROM wh_outbox WHERE message_id = '{gone}'"
    ))
    .await;

    db.insert(Row::outbox().id(third).stream(stream).at("-5m"))
        .await;
}

/// Inserts the dead letter of an event stored at `at`, with no before-image of its row.
pub async fn insert_dead_lettered_event(
    db: &TestDatabase,
    event: Uuid,
    stream: Uuid,
    version: i32,
    at: &str,
) -> Uuid {
    db.insert(Row::stored_event(stream, version).id(event).at(at))
        .await;
    db.insert(DeadLetter::outbox().source(event).stream(stream))
        .await
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_is_placed_between_its_waiting_neighbours(db: TestDatabase) {
    let [first, second, third] = ascending_ids();
    let stream = Uuid::now_v7();

    // Stored after the second one was, though its id is smaller.
    insert_around_gap(&db, [first, second, third], stream).await;
    let letter = insert_dead_lettered_event(&db, second, stream, 1, "-20m").await;

    let item = expect_done_item(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]);
    assert_eq!(item["after"]["placed"], "between");

    // The original time is before the first row's, so the message is placed directly behind that
    // row.
    assert_eq!(micros_between(&db, first, second).await, 1);
    assert!(micros_between(&db, second, third).await > 0);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_recorded_place_is_free_again(db: TestDatabase) {
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();

    // Rows may be stored in another order than their ids were made in.
    db.insert(Row::outbox().id(first).stream(stream).at("-10m"))
        .await;
    db.insert(Row::outbox().id(second).stream(stream).at("-20m"))
        .await;

    let before = micros_between(&db, first, second).await;
    let letter = promote(&db, second);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);
    assert_eq!(micros_between(&db, first, second).await, before);
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_worker_takes_it_between_its_neighbours(db: TestDatabase) {
    let [first, second, third] = ascending_ids();
    let stream = Uuid::now_v7();
    for (id, age) in [(first, "-30m"), (second, "-20m"), (third, "-10m")] {
        db.insert(Row::outbox().id(id).stream(stream).at(age)).await;
    }

    let letter = promote(&db, second);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);
    let mut worker = Worker::start(&db).await;

    // Blocked, the message holds back what is behind it, and nothing before it.
    db.execute(&format!(
        "UPDATE wh_outbox SET scheduled_for = now() + interval '1 hour' \
         WHERE message_id = '{second}'"
    ))
    .await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [first]);
    assert!(worker.complete(WorkTable::Outbox, first).await);
    assert_eq!(worker.claim(WorkTable::Outbox).await, Vec::<Uuid>::new());

    db.execute(&format!(
        "UPDATE wh_outbox SET scheduled_for = NULL WHERE message_id = '{second}'"
    ))
    .await;

    let claimed = worker.claim(WorkTable::Outbox).await;
    assert!(claimed.contains(&second), "{claimed:?}");
    assert!(worker.complete(WorkTable::Outbox, second).await);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn it_never_jumps_over_a_predecessor_in_back_off(db: TestDatabase) {
    // Facts §6.23: ids 10 ms apart, rows 50 ms later.
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();
    db.insert(
        Row::outbox()
            .id(first)
            .stream(stream)
            .at("0s")
            .failed("boom")
            .scheduled_in("5m"),
    )
    .await;

    let letter = db
        .insert(DeadLetter::outbox().source(second).stream(stream))
        .await;

    expect_done_item(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]);
    assert!(micros_between(&db, first, second).await > 0);

    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, Vec::<Uuid>::new());
}

/// Replays the second of three messages whose neighbours are a microsecond apart. Returns the
/// output, the replayed message and its successor.
async fn replay_without_a_gap(db: &TestDatabase) -> (Output, Uuid, Uuid) {
    let [first, second, third] = ascending_ids();
    let stream = Uuid::now_v7();
    let time = "2026-01-05T10:00:00.000001Z";
    db.insert(
        Row::outbox()
            .id(first)
            .stream(stream)
            .at("2026-01-05T10:00:00.000000Z"),
    )
    .await;

    db.insert(Row::outbox().id(third).stream(stream).at(time))
        .await;
    let letter = db
        .insert(DeadLetter::outbox().source(second).stream(stream))
        .await;

    let output = expect_done(db, letter, &[OUT_OF_ORDER, "--allow-lossy"]);
    (output, second, third)
}

#[suite::test(any_era(V0_2603, V0_4521))]
async fn without_a_gap_its_id_places_it_among_rows_of_the_same_time(db: TestDatabase) {
    let (output, second, third) = replay_without_a_gap(&db).await;

    assert_eq!(first_item(&output)["after"]["placed"], "between");
    assert_eq!(micros_between(&db, second, third).await, 0);
}

#[suite::test(any_era(V0_962, V0_1024, StandAlone))]
async fn without_a_gap_it_goes_to_the_tail_and_says_so(db: TestDatabase) {
    let mut screens = Screens::new();

    let (output, second, third) = replay_without_a_gap(&db).await;

    assert_eq!(first_item(&output)["after"]["placed"], "tail");
    screens.add_field(&output, "/data/0/warnings");
    assert!(micros_between(&db, third, second).await > 0);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_message_with_a_random_id_goes_to_the_tail_and_says_so(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let waiting = db.insert(Row::outbox().stream(stream).at("-5m")).await;
    let random =
        Uuid::from_u128(0x0000_0000_0000_4000_8000_0000_0000_0000 | Uuid::now_v7().as_u128() >> 70);
    let letter = db
        .insert(DeadLetter::outbox().source(random).stream(stream))
        .await;

    let output = expect_done(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]);

    assert_eq!(first_item(&output)["after"]["placed"], "tail");
    screens.add_field(&output, "/data/0/warnings");
    assert!(micros_between(&db, waiting, random).await > 0);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn at_tail_puts_a_message_at_the_end_of_its_stream(db: TestDatabase) {
    let [first, second, third] = ascending_ids();
    let stream = Uuid::now_v7();
    for id in [first, second, third] {
        db.insert(Row::outbox().id(id).stream(stream).at("-5m"))
            .await;
    }

    let letter = promote(&db, second);
    let item = expect_done_item(&db, letter, &[OUT_OF_ORDER, "--at-tail"]);
    assert_eq!(item["after"]["placed"], "tail");
    assert!(micros_between(&db, third, second).await > 0);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn several_of_one_stream_keep_their_order(db: TestDatabase) {
    let all: [Uuid; 6] = ascending_ids();
    let stream = Uuid::now_v7();
    for (id, age) in all
        .into_iter()
        .zip(["-60m", "-50m", "-40m", "-30m", "-20m", "-10m"])
    {
        db.insert(Row::outbox().id(id).stream(stream).at(age)).await;
    }

    let dead: Vec<Uuid> = [4, 1, 2].map(|index| promote(&db, all[index])).to_vec();
    let output = replay_command(&db, &dead, &[OUT_OF_ORDER])
        .run()
        .expect_status(0);
    assert_eq!(output.json()["summary"]["done"], 3);

    let order: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id ORDER BY created_at) FROM wh_outbox")
        .await;
    assert_eq!(order, all);

    let distinct: i64 = db
        .scalar("SELECT count(DISTINCT created_at) FROM wh_outbox")
        .await;

    assert_eq!(distinct, 6);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn finished_rows_are_no_neighbours(db: TestDatabase) {
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();
    db.insert(
        Row::outbox()
            .id(first)
            .stream(stream)
            .at("0s")
            .processed("0s"),
    )
    .await;

    let letter = db
        .insert(DeadLetter::outbox().source(second).stream(stream))
        .await;

    assert_eq!(
        expect_done_item(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"])["after"]["placed"],
        "alone"
    );
}

#[suite::test(any_era)]
async fn rows_that_wait_for_coalescing_are_neighbours(db: TestDatabase) {
    let [first, second, third] = ascending_ids();
    let stream = Uuid::now_v7();
    insert_around_gap(&db, [first, second, third], stream).await;
    db.execute(
        "UPDATE wh_outbox SET coalesce_group = 'g', scheduled_for = now() + interval '1 minute'",
    )
    .await;

    let letter = insert_dead_lettered_event(&db, second, stream, 1, "-20m").await;
    let item = expect_done_item(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]);
    assert_eq!(item["after"]["placed"], "between");
    assert_eq!(micros_between(&db, first, second).await, 1);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_projection_item_is_claimed_in_the_order_of_its_event(db: TestDatabase) {
    let events: [Uuid; 3] = ascending_ids();
    let stream = Uuid::now_v7();
    let mut items = Vec::new();
    for (event, version) in events.into_iter().zip(1..) {
        db.insert(Row::stored_event(stream, version).id(event))
            .await;
        items.push(
            db.insert(Row::perspective_event().stream(stream).event(event))
                .await,
        );
    }

    let letter = promote(&db, items[1]);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Perspective).await, items);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_all_zero_stream_counts_as_no_stream(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox().stream(Uuid::nil())).await;
    let item = expect_done_item(&db, letter, &[]);
    assert_eq!(
        (
            item["stream_id"].clone(),
            item["after"]["later_ran"].clone()
        ),
        (json!(null), json!("no-order"))
    );

    let message: Uuid = serde_json::from_value(item["message_id"].clone()).unwrap();
    assert!(fetch_row(&db, "wh_outbox", "message_id", message).await["stream_id"].is_null());
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn extreme_timestamps_do_not_prevent_a_replay(db: TestDatabase) {
    let [first, second, third] = ascending_ids();
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().id(first).stream(stream).at("-infinity"))
        .await;

    db.insert(
        Row::outbox()
            .id(second)
            .stream(stream)
            .at("294276-12-31T23:59:59Z"),
    )
    .await;

    let letter = promote(&db, second);
    db.insert(Row::outbox().id(third).stream(stream).at("infinity"))
        .await;
    assert_eq!(
        expect_done_item(&db, letter, &[OUT_OF_ORDER])["after"]["placed"],
        "between"
    );

    let order: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id ORDER BY created_at) FROM wh_outbox")
        .await;
    assert_eq!(order, [first, second, third]);
}

#[suite::test(era(StandAlone))]
async fn messages_of_one_millisecond_keep_their_order_however_they_are_named(db: TestDatabase) {
    let (first, stream) = (Uuid::now_v7().as_u128() & !0xf, Uuid::now_v7());
    let messages = [3, 1, 2].map(|number| Uuid::from_u128(first + number));
    for message in messages {
        db.insert(DeadLetter::outbox().source(message).stream(stream))
            .await;
    }

    let replay = super::replay_command(&db, &messages, &[OUT_OF_ORDER]);
    replay.run().expect_status(0);

    let sent = "SELECT array_agg(message_id ORDER BY emission_position) FROM wh_outbox";
    assert!(db.scalar::<Vec<Uuid>>(sent).await.is_sorted());
}
