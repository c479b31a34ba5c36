//! A replayed message has the type, stream, tenant and flags that it was sent with.

use serde_json::json;
use uuid::Uuid;

use super::{
    OUT_OF_ORDER, expect_done_item, expect_refused_item, fetch_dead_letter, fetch_row, promote,
    replay,
};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::message::{BrokerImport, Message, MessageKind};
use crate::support::worker::Worker;

const OLD_RABBITMQ_IMPORT: BrokerImport = BrokerImport {
    has_session: false,
    has_envelope_type: true,
};

/// Stores an earlier event of this kind, which shows what is usual for its type.
async fn store_sibling(db: &TestDatabase, kind: MessageKind) {
    db.insert(Message::new(kind, Uuid::now_v7(), 1).stored_event())
        .await;
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603))]
async fn columns_that_the_service_made_up_are_not_restored(db: TestDatabase) {
    let [sent] = Message::events();
    let [received] = Message::events();
    sent.send(&db).await;
    db.insert(received.inbox_row()).await;

    let mut worker = Worker::start(&db).await;
    worker.dead_letter(WorkTable::Outbox, sent.id, None).await;
    worker
        .dead_letter(WorkTable::Inbox, received.id, None)
        .await;
    worker.recover_due(10).await;

    for (message, table) in [(&sent, "wh_outbox"), (&received, "wh_inbox")] {
        assert_eq!(
            message.fetch_identity(&db, table).await.unwrap().tenant,
            None,
            "the service loses it"
        );

        expect_done_item(&db, promote(&db, message.id), &[]);
        assert_eq!(
            message.fetch_identity(&db, table).await,
            Some(message.identity())
        );
    }

    assert_eq!(
        fetch_row(&db, "wh_inbox", "message_id", received.id).await["handler_name"],
        "StockReservedHandler"
    );
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn made_up_columns_in_a_dead_letter_are_ignored(db: TestDatabase) {
    let [message] = Message::events();
    message.send(&db).await;

    // The service recovered the row before it was upgraded.
    db.execute("UPDATE wh_outbox SET envelope_type = 'recovered', scope = NULL, is_event = false")
        .await;
    let mut worker = Worker::start(&db).await;
    let letter = worker
        .dead_letter(WorkTable::Outbox, message.id, None)
        .await
        .unwrap();

    expect_done_item(&db, letter, &[]);

    assert_eq!(
        message.fetch_identity(&db, "wh_outbox").await,
        Some(message.identity())
    );
    assert_ne!(
        fetch_row(&db, "wh_outbox", "message_id", message.id).await["envelope_type"],
        "recovered"
    );
}

#[suite::test(any_era(V0_1024, V0_2603, StandAlone))]
async fn an_import_is_shown_and_counted_in_its_stream(db: TestDatabase) {
    let [stored, imported] = Message::events();
    db.insert(stored.stored_event()).await;
    let letter = imported.import(&db, OLD_RABBITMQ_IMPORT).await;
    let report = |args: &[&str]| {
        Whizbang::new(&db)
            .args(args)
            .args(["-o", "json"])
            .run()
            .expect_status(0)
            .json()
    };

    let stream = imported.stream.to_string();
    assert_eq!(
        report(&["stream", "show", &stream])["data"][0]["dead_letter_id"],
        json!(letter)
    );
    assert_eq!(
        report(&["dlq", "histogram", "--by", "stream"])["data"][0]["group"],
        json!(stream)
    );
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_import_that_failed_again_is_replayed_from_its_newer_dead_letter(db: TestDatabase) {
    let [message] = Message::events();
    let import = message.import(&db, BrokerImport::default()).await;
    Worker::start(&db).await.recover_due(10).await;

    let newer = promote(&db, message.id);

    expect_refused_item(
        &db,
        import,
        &["--again", "--supersede-older"],
        "newer-incarnation",
    );

    let replay_both = [
        "replay",
        &import.to_string(),
        &newer.to_string(),
        "--reason",
        "test",
        "--yes",
        "-o",
        "json",
    ];

    let report = Whizbang::new(&db)
        .args(replay_both)
        .args(["--supersede-older"])
        .run()
        .expect_status(3)
        .json();
    assert_ne!(report["data"][1]["result"], "skipped", "{report}");
}

#[suite::test(quick, each_era(V0_1024, V0_2603, StandAlone))]
async fn an_import_from_a_broker_gets_its_stream_and_its_type(db: TestDatabase) {
    store_sibling(&db, MessageKind::Event).await;
    let [message] = Message::events();

    expect_done_item(&db, message.import(&db, OLD_RABBITMQ_IMPORT).await, &[]);
    assert_eq!(
        message.fetch_identity(&db, "wh_inbox").await,
        Some(message.identity())
    );

    // Without an aggregate id, the service makes the message a stream of its own.
    let [alone] = Message::events();
    let letter = alone.import(&db, BrokerImport::default()).await;
    db.execute(&format!(
        "UPDATE wh_dead_letters SET envelope = envelope #- '{{event_data,h,0,md}}' \
         WHERE dead_letter_id = '{letter}'"
    ))
    .await;
    expect_done_item(&db, letter, &[]);
    assert_eq!(
        alone
            .fetch_identity(&db, "wh_inbox")
            .await
            .unwrap()
            .stream_id,
        Some(alone.id)
    );
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_service_is_told_the_stream_of_an_import(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [message] = Message::events();
    let letter = message.import(&db, OLD_RABBITMQ_IMPORT).await;
    let as_imported = fetch_dead_letter(&db, letter).await;

    assert_eq!(
        replay(&db, letter, &[]).expect_status(0).json()["data"][0]["code"],
        "handed-over"
    );

    Whizbang::new(&db)
        .args(["undo", "--reason", "test", "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(fetch_dead_letter(&db, letter).await, as_imported);

    replay(&db, letter, &[]).expect_status(0);
    worker.recover_due(10).await;
    assert_eq!(
        message.fetch_identity(&db, "wh_inbox").await,
        Some(message.identity())
    );
}

#[suite::test(any_era(V0_1024, V0_2603, StandAlone))]
async fn an_import_is_listed_under_the_type_of_its_message(db: TestDatabase) {
    let [message] = Message::events();
    let letter = message.import(&db, OLD_RABBITMQ_IMPORT).await.to_string();
    let name = message.kind.type_name();
    let stream = message.stream.to_string();

    let commands: [&[&str]; 5] = [
        &["dlq", "show", &letter],
        &["dlq", "list", "--type", name],
        &["dlq", "list", "--type", "Shop.Stock.*"],
        &["dlq", "list", "--type", "*Reserved"],
        &["dlq", "list", "--stream", &stream],
    ];

    for words in commands {
        let shown = &Whizbang::new(&db)
            .args(words)
            .args(["-o", "json"])
            .run()
            .expect_status(0)
            .json()["data"][0];
        assert_eq!(
            (&shown["message_type"], &shown["stream_id"]),
            (&json!(name), &json!(stream)),
            "{words:?}"
        );
    }
}

#[suite::test(each_era)]
async fn an_unstored_event_gets_the_flags_of_its_type_or_needs_a_flag(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let mut letters = Vec::new();
    let messages = [(); 3].map(|()| Message::new(MessageKind::EphemeralEvent, Uuid::now_v7(), 1));
    for message in &messages {
        db.insert(message.inbox_row()).await;
        letters.push(
            worker
                .dead_letter(WorkTable::Inbox, message.id, None)
                .await
                .unwrap(),
        );
    }

    // Only an event is refused for mixing ephemeral and permanent events in a stream.
    db.execute("UPDATE wh_dead_letters SET failure_reason = 22")
        .await;
    if db.era() < Era::V0_2624 {
        db.execute("UPDATE wh_dead_letters SET failure_reason = 5")
            .await;
        db.execute(&format!(
            "INSERT INTO wh_message_associations (message_type, association_type, target_name,
               service_name)
             VALUES ('{}', 'perspective', 'Typing', 'orders')",
            MessageKind::EphemeralEvent.type_name()
        ))
        .await;
    }

    expect_refused_item(&db, letters[0], &[], "flags-lost");
    expect_done_item(&db, letters[0], &["--allow-lossy", OUT_OF_ORDER]);

    // The row that was just replayed without its flags must not count as evidence for its type.
    expect_refused_item(&db, letters[1], &[], "flags-lost");

    store_sibling(&db, MessageKind::EphemeralEvent).await;
    expect_done_item(&db, letters[1], &[]);
    assert_eq!(
        messages[1].fetch_identity(&db, "wh_inbox").await,
        Some(messages[1].identity())
    );
}
