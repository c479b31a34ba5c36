//! Before 0.2624.0, whizbang replays with its own statement. The result must equal that of the
//! service's `recover_dead_letter`, except for the columns listed here.

use uuid::Uuid;

use super::{
    OUT_OF_ORDER, differing_columns, expect_done, expect_done_item, fetch_dead_letter,
    fetch_inbox_row, fetch_row,
};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// The type of an envelope around the message type of the test data.
pub const ENVELOPE_TYPE: &str = "Whizbang.Core.Observability.MessageEnvelope`1[[Shop.Orders.Contracts.OrderPlaced, \
                                 Shop.Orders.Contracts, Version=1.0.0.0, Culture=neutral, \
                                 PublicKeyToken=null]], Whizbang.Core";

/// Inserts the same dead letter into `db` and a second database, so that a replay in the first can
/// be compared with the service's recovery in the second.
async fn insert_in_two_databases(db: &TestDatabase, letter: Row) -> (TestDatabase, Uuid) {
    let other = TestDatabase::new(db.era()).await;
    let letter = letter.with_tenant().at("-1h");
    let id = db.insert(letter.clone()).await;
    other.insert(letter).await;
    db.insert(Row::unrelated_stored_event()).await;
    (other, id)
}

async fn recover(db: &TestDatabase, id: Uuid) {
    assert!(
        db.scalar::<bool>(&format!("SELECT recover_dead_letter('{id}')"))
            .await
    );
}

async fn assert_same_dead_letter(db: &TestDatabase, other: &TestDatabase, id: Uuid) {
    let ours = fetch_dead_letter(db, id).await;
    let theirs = fetch_dead_letter(other, id).await;
    if db.era() >= Era::V0_2624 {
        // We filled in our dead letter so that the service's function could use it.
        let mut differing = differing_columns(&ours, &theirs);
        differing.retain(|name| name != "envelope");
        assert_eq!(
            differing,
            [
                "last_recovery_at",
                "next_recovery_at",
                "retried_on_generations"
            ]
        );
        assert_eq!(ours["next_recovery_at"], "infinity");
    } else {
        assert_eq!(
            differing_columns(&ours, &theirs),
            ["last_recovery_at", "recovered_at"]
        );
        assert_eq!(ours["last_recovery_at"], ours["recovered_at"]);
    }
}

/// The columns expected to differ, besides the time: those that the service's recovery loses before
/// 0.2624.0.
fn expected_differences<'a>(db: &TestDatabase, lost: &[&'a str]) -> Vec<&'a str> {
    let lost = if db.era() >= Era::V0_2624 {
        &[][..]
    } else {
        lost
    };
    [&["created_at"], lost].concat()
}

/// The newest service doesn't read the hops of an old dead letter (facts §17.3).
fn outbox_differences(db: &TestDatabase) -> Vec<&'static str> {
    let mut columns = expected_differences(db, &["envelope_type", "partition_number", "scope"]);
    if db.era() >= Era::V0_4521 {
        columns.extend(["priority", "scope"]);
    }
    columns
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn an_outbox_row_equals_a_recovered_one(db: TestDatabase) {
    // Avoid the first partition, which a recovered row gets anyway.
    let message = Uuid::now_v7();
    let stream = Uuid::from_u128(0x5e71ce);
    let (other, id) =
        insert_in_two_databases(&db, DeadLetter::outbox().source(message).stream(stream)).await;

    expect_done_item(&db, id, &[OUT_OF_ORDER]);
    recover(&other, id).await;

    let ours = fetch_row(&db, "wh_outbox", "message_id", message).await;
    let theirs = fetch_row(&other, "wh_outbox", "message_id", message).await;
    assert_eq!(differing_columns(&ours, &theirs), outbox_differences(&db));
    assert_eq!(ours["envelope_type"], ENVELOPE_TYPE);
    assert_eq!(ours["scope"]["t"], "acme");

    assert_same_dead_letter(&db, &other, id).await;

    // A message without a stream has no partition. The nil UUID means no stream.
    let message = Uuid::now_v7();
    let (other, id) = insert_in_two_databases(
        &db,
        DeadLetter::outbox().source(message).stream(Uuid::nil()),
    )
    .await;
    expect_done_item(&db, id, &[]);
    recover(&other, id).await;

    let ours = fetch_row(&db, "wh_outbox", "message_id", message).await;
    let theirs = fetch_row(&other, "wh_outbox", "message_id", message).await;
    let mut differing = differing_columns(&ours, &theirs);

    // The position may differ, because this is the database's second outbox row.
    differing.retain(|name| name != "emission_position");
    assert_eq!(differing, outbox_differences(&db));
    assert!(
        ours["partition_number"].is_null() && ours["stream_id"].is_null(),
        "{ours}"
    );
}

// From 0.2624.0 on, inbox messages return through the service's store (see received.rs).
#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603))]
async fn an_inbox_row_equals_a_recovered_one(db: TestDatabase) {
    let message = Uuid::now_v7();
    let (other, id) = insert_in_two_databases(&db, DeadLetter::inbox().source(message)).await;

    expect_done_item(&db, id, &[]);
    recover(&other, id).await;

    let mut ours = fetch_inbox_row(&db, message).await;
    let theirs = fetch_inbox_row(&other, message).await;

    // The two databases have different service ids, which a trigger fills in.
    ours["source_service_id"] = theirs["source_service_id"].clone();
    let expected = [
        "handler_name",
        "is_event",
        "partition_number",
        "received_at",
        "scope",
    ];
    assert_eq!(differing_columns(&ours, &theirs), expected);
    assert_eq!(
        (&ours["handler_name"], &ours["is_event"]),
        (&"OrderPlacedHandler".into(), &true.into())
    );

    assert_same_dead_letter(&db, &other, id).await;
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_projection_item_equals_a_recovered_one(db: TestDatabase) {
    let item = Uuid::now_v7();
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    let letter = DeadLetter::perspective()
        .source(item)
        .stream(stream)
        .event(event);
    let (other, id) = insert_in_two_databases(&db, letter).await;

    for db in [&db, &other] {
        db.insert(Row::stored_event(stream, 1).id(event)).await;
    }

    expect_done_item(&db, id, &[OUT_OF_ORDER]);
    recover(&other, id).await;

    let table = WorkTable::Perspective;
    let ours = fetch_row(&db, table.name(), table.key_column(), item).await;
    let theirs = fetch_row(&other, table.name(), table.key_column(), item).await;
    assert_eq!(
        differing_columns(&ours, &theirs),
        expected_differences(&db, &["partition_number"])
    );

    assert_same_dead_letter(&db, &other, id).await;
}

/// The recovery of 0.962.0 can't handle broker messages, so there is nothing to compare with.
#[suite::test(era(V0_962))]
async fn a_broker_message_gets_its_handler_in_era_b(db: TestDatabase) {
    let message = Uuid::now_v7();
    let (_, id) = insert_in_two_databases(&db, DeadLetter::broker().source(message)).await;

    expect_done_item(&db, id, &[]);
    assert_eq!(
        fetch_inbox_row(&db, message).await["handler_name"],
        "OrderPlacedHandler"
    );
}

#[suite::test(each_era(V0_1024, V0_2603))]
async fn a_broker_message_equals_a_recovered_one(db: TestDatabase) {
    let message = Uuid::now_v7();
    let (other, id) = insert_in_two_databases(&db, DeadLetter::broker().source(message)).await;

    expect_done_item(&db, id, &[]);

    let ours = fetch_inbox_row(&db, message).await;
    assert_eq!(ours["handler_name"], "OrderPlacedHandler");

    recover(&other, id).await;
    let theirs = fetch_inbox_row(&other, message).await;
    let mut differences = differing_columns(&ours, &theirs);
    differences.retain(|name| name != "source_service_id");
    assert_eq!(
        differences,
        [
            "handler_name",
            "is_event",
            "partition_number",
            "received_at",
            "scope"
        ]
    );

    assert_same_dead_letter(&db, &other, id).await;
}

#[suite::test(each_era(V0_1024, V0_2603))]
async fn redeliveries_are_counted_where_recovery_counts_them(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = Uuid::now_v7();
    let (other, id) = insert_in_two_databases(&db, DeadLetter::inbox().source(message)).await;
    for db in [&db, &other] {
        db.insert(Row::deduplication(message, 3)).await;
    }

    screens.add_field(&expect_done(&db, id, &[]), "/data/0/warnings");

    recover(&other, id).await;
    let ours = fetch_row(&db, "wh_message_deduplication", "message_id", message).await;
    let theirs = fetch_row(&other, "wh_message_deduplication", "message_id", message).await;
    assert_eq!(ours["observation_count"], theirs["observation_count"]);

    let again = db.insert(DeadLetter::inbox().source(Uuid::now_v7())).await;
    let message: Uuid =
        serde_json::from_value(fetch_dead_letter(&db, again).await["source_id"].clone()).unwrap();
    db.insert(Row::deduplication(message, 9)).await;

    let output = expect_done(&db, again, &["--reset-observations"]);
    screens.add_field(&output, "/data/0/warnings");
    let deduplication = fetch_row(&db, "wh_message_deduplication", "message_id", message).await;
    assert_eq!(deduplication["observation_count"], 0);
}
