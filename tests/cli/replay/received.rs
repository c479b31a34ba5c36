//! A replay requeues a received message itself, unless only the service can rebuild it.

use serde_json::json;
use uuid::Uuid;

use super::{
    differing_columns, expect_done_item, expect_refused_item, fetch_inbox_row, first_item, replay,
};
use crate::support::change::make_change;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::library::envelope;
use crate::support::message::{BrokerImport, Message, MessageKind};
use crate::support::row::Row;
use crate::support::worker::Worker;

const UNKNOWN_ORDER: &str = "--allow-unknown-order";

/// The columns that describe a row's stay in the inbox, and not its message. The service's own
/// recovery doesn't restore the wait for a predecessor either.
const COLUMNS_OF_A_STAY: [&str; 12] = [
    "arrival_position",
    "attempts",
    "chain_emitted_at",
    "error",
    "failure_reason",
    "intake_owner",
    "partition_number",
    "predecessor_wait_ms",
    "received_at",
    "recovered_from_dead_letter_id",
    "source_predecessor_sequence",
    "status",
];

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn it_comes_back_at_once_with_every_column(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for kind in [MessageKind::Event, MessageKind::Command] {
        let new = || Message::new(kind, Uuid::now_v7(), 7);
        let message = Message {
            is_sequenced: kind == MessageKind::Event,
            is_versioned: kind == MessageKind::Event && db.era() == Era::V0_8901,
            ..new()
        };
        db.insert(new().inbox_row()).await;
        db.insert(message.inbox_row().failed("boom").attempts(10))
            .await;
        let before = fetch_inbox_row(&db, message.id).await;
        let letter = worker.give_up(WorkTable::Inbox, message.id).await.unwrap();

        expect_done_item(&db, letter, &[UNKNOWN_ORDER]);

        let mut changed = differing_columns(&before, &fetch_inbox_row(&db, message.id).await);
        changed.retain(|column| !COLUMNS_OF_A_STAY.contains(&column.as_str()));
        assert_eq!(changed, [""; 0], "{kind:?}");
    }
}

#[suite::test(quick, era(V0_8901))]
async fn events_are_stored_in_the_order_of_their_senders_versions(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [of_same_type] = Message::events();
    db.insert(of_same_type.stored_event()).await;
    let stream = Uuid::now_v7();
    let mut events = Vec::new();
    // Neither their times nor their ids have the sender's order.
    for number in [2, 3, 1] {
        let event = Message {
            is_versioned: true,
            ..Message::new(MessageKind::Event, stream, number)
        };
        db.insert(event.inbox_row()).await;
        worker.give_up(WorkTable::Inbox, event.id).await;
        events.push(event);
    }

    make_change(&db, "replay --all --chunk 2");
    for _ in &events {
        for id in worker.claim_received().await.0 {
            worker.complete(WorkTable::Inbox, id).await;
        }
    }

    events.sort_by_key(|event| event.number);
    let stored = format!(
        "SELECT array_agg(event_id ORDER BY version) FROM wh_event_store WHERE stream_id = '{stream}'"
    );
    let expected = Vec::from_iter(events.iter().map(|event| event.id));
    assert_eq!(db.scalar::<Vec<Uuid>>(&stored).await, expected);
}

#[suite::test(era(V0_8901))]
async fn the_services_registry_tells_a_command_in_an_empty_inbox(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let command = Message::new(MessageKind::Command, Uuid::now_v7(), 1);
    db.insert(command.inbox_row()).await;
    let letter = worker.give_up(WorkTable::Inbox, command.id).await.unwrap();
    let preview = replay(&db, letter, &[UNKNOWN_ORDER, "--dry-run"]);
    assert_eq!(first_item(&preview)["code"], "handed-over");

    db.execute(
        "INSERT INTO wh_message_type_registry (type_id, clr_type_name, kind, updated_at)
         VALUES (gen_random_uuid(), 'Shop.Stock.ReserveCommand', 'command', now())",
    )
    .await;
    expect_done_item(&db, letter, &[UNKNOWN_ORDER]);

    let identity = command.fetch_identity(&db, "wh_inbox").await;
    assert_eq!(identity, Some(command.identity()));
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn an_import_is_left_to_the_service_if_its_metadata_comes_from_its_payload(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    let options = BrokerImport {
        has_session: true,
        ..BrokerImport::default()
    };
    let new = |kind| Message::new(kind, Uuid::now_v7(), 1);
    let protected = envelope(json!({"Email": {"dek": "k", "ct": "c"}}));

    let mut letters = Vec::new();
    for kind in [MessageKind::Event, MessageKind::EphemeralEvent] {
        db.insert(new(kind).inbox_row()).await;
        letters.push(new(kind).import(&db, options).await);
    }
    let with_subject = DeadLetter::broker().message_type(MessageKind::Event.type_name());
    let with_subject = with_subject.body(protected);
    letters.push(db.insert(with_subject).await);

    let results = letters.iter().map(|letter| {
        let output = replay(&db, *letter, &[UNKNOWN_ORDER]).expect_status(0);
        first_item(&output)["result"].take()
    });
    assert_eq!(Vec::from_iter(results), ["done", "pending", "pending"]);
    let with_hops = "SELECT count(*) FROM wh_inbox WHERE metadata -> 'Hops' = event_data -> 'h'
                       AND message_id IN (SELECT source_id FROM wh_dead_letters)";
    assert_eq!(db.scalar::<i64>(with_hops).await, 1);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn nothing_is_left_to_a_service_that_would_only_hold_it_again(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let unknown = |reason| {
        DeadLetter::inbox()
            .message_type("Shop.Unheard, Shop")
            .reason(reason)
    };

    let too_large = db.insert(unknown(20)).await;
    expect_refused_item(&db, too_large, &[UNKNOWN_ORDER], "kind-lost");

    // An event would have been stored before it was dispatched, so these are commands.
    for reason in [35, 36] {
        let refused_in_dispatch = db.insert(unknown(reason)).await;
        expect_done_item(&db, refused_in_dispatch, &[UNKNOWN_ORDER]);
    }
}
