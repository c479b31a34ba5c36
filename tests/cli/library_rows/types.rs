//! A type has its version in the queues, but not in the event store.

use serde_json::json;
use uuid::Uuid;

use super::{field, refusal, run};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::library::{self, envelope_type, queued_type, stored_type};
use crate::support::row::Row;

#[suite::test(quick, era(StandAlone))]
async fn a_superseded_event_is_refused(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let letter = DeadLetter::inbox()
        .stream(stream)
        .message("PriceSet", json!({"Price": 10}));
    let mut metadata = library::metadata();
    metadata["sk"] = json!("sku-1");
    let id = db.insert(letter.metadata(metadata)).await;

    let successor = Row::stored_event(stream, 1)
        .message_type(&stored_type("PriceSet"))
        .column("supersede_key", "sku-1");
    db.insert(successor).await;
    db.insert(Row::live_instance()).await;

    assert_eq!(refusal(&db, &["replay", &id.to_string()]), "superseded");
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn an_import_is_an_event_if_the_event_store_has_its_type(db: TestDatabase) {
    let event = Row::unrelated_stored_event()
        .message_type(&stored_type("StockReserved"))
        .column("flags", 0);
    db.insert(event).await;

    let import = DeadLetter::broker()
        .message("StockReserved", json!({}))
        .message_type(&envelope_type(&queued_type("StockReserved", "1.0.0.0")));
    let id = db.insert(import).await.to_string();

    let flags = ["--allow-unknown-order", "--reason", "r", "--yes"];
    run(&db, &[&["replay", &id], &flags[..]].concat()).expect_status(0);

    assert!(db.scalar::<bool>("SELECT is_event FROM wh_inbox").await);
}

#[suite::test(any_era)]
async fn the_versions_of_a_type_count_as_one(db: TestDatabase) {
    for version in ["1.0.0.0", "1.1.0.0"] {
        let name = queued_type("OrderPlaced", version);
        db.insert(DeadLetter::outbox().message_type(&name)).await;
        db.insert(Row::outbox().failed("boom").message_type(&name))
            .await;
    }

    for noun in ["dlq", "poison"] {
        let counts = field(&db, &[noun, "histogram", "--by", "type"], "count");
        assert_eq!(counts, [2], "{noun}");
    }

    let metrics = run(&db, &["metrics"]).expect_status(0).stdout;
    let samples = |family: &str| -> Vec<&str> {
        let lines = metrics.lines().filter(|line| line.starts_with(family));
        lines
            .filter(|line| line.contains("OrderPlaced"))
            .filter_map(|line| line.rsplit(' ').next())
            .collect()
    };
    assert_eq!(
        samples("whizbang_unrecovered_dead_letters_by_type_name{"),
        ["2"]
    );
}

#[suite::test(any_era)]
async fn a_type_is_selected_by_the_name_that_screens_show(db: TestDatabase) {
    let long = |name: &str| queued_type(name, "1.0.0.0");
    let batch_of = |argument: &str| long(&format!("Batch`1[[{argument}]]"));
    let pair = long(&format!(
        "Pair`2[[{}],[{}]]",
        batch_of(&long("A")),
        long("B[]")
    ));

    let types = [
        ("Batch<OrderPlaced>", batch_of(&long("OrderPlaced"))),
        ("Batch<RefundIssued>", batch_of(&long("RefundIssued"))),
        ("Pair<Batch<A>,B[]>", pair),
        ("Orders+Created", long("Orders+Created")),
        ("Refunds+Created", long("Refunds+Created")),
    ];
    for (_, stored) in &types {
        db.insert(DeadLetter::outbox().message_type(stored)).await;
        db.insert(
            Row::outbox()
                .failed("boom")
                .attempts(10)
                .message_type(stored),
        )
        .await;
    }

    let histogram = Whizbang::new(&db)
        .args(["dlq", "histogram", "--by", "type"])
        .run_on_terminal();
    let select = |noun, name| field(&db, &[noun, "list", "--type", name], "message_type");

    for (shown, stored) in &types {
        histogram.assert_stdout_contains(shown);
        assert_eq!(select("dlq", shown), [json!(stored)]);
    }
    for name in ["Batch", "Created"] {
        assert_eq!(select("poison", name).len(), 2, "{name}");
    }
}

#[suite::test(any_era)]
async fn a_rule_matches_a_type_without_its_version(db: TestDatabase) {
    let config = format!(
        "[[classify]]\nname = 'ours'\nverdict = 'probe'\nmessage_type = '{}'",
        stored_type("ChargeCard")
    );
    let id = db
        .insert(DeadLetter::inbox().message("ChargeCard", json!({})))
        .await;
    db.insert(DeadLetter::inbox().message("ShipParcel", json!({})))
        .await;

    let listed = Whizbang::new(&db)
        .config(&config)
        .args(["dlq", "list", "--verdict", "probe", "-o", "ids"])
        .run()
        .expect_status(0);

    assert_eq!(listed.stdout.trim(), id.to_string());
}

#[suite::test(any_era)]
async fn the_name_of_a_type_is_not_redacted(db: TestDatabase) {
    let name = queued_type("OrderPlaced", "1.0.0.0");
    let letter = DeadLetter::outbox()
        .message("OrderPlaced", json!({"Token": "hunter2"}))
        .error(&format!("No receptor for {name}"));
    let id = db.insert(letter).await.to_string();

    let report = run(&db, &["message", "report", &id]).expect_status(0);

    report.assert_stdout_contains("PublicKeyToken=null");
    assert!(!report.stdout.contains("PublicKeyToken=[") && !report.stdout.contains("hunter2"));
}

#[suite::test(era(V0_1024))]
async fn a_replayed_message_with_a_handler_is_not_taken_for_deleted(db: TestDatabase) {
    db.execute(&format!(
        "INSERT INTO wh_message_associations
           (message_type, association_type, target_name, service_name)
         VALUES ('{}', 'receptor', 'ChargeCardHandler', 'orders')",
        stored_type("ChargeCard")
    ))
    .await;
    let letter = DeadLetter::inbox().message("ChargeCard", json!({}));
    let id = db.insert(letter).await.to_string();

    let flags = [
        "--allow-lossy",
        "--allow-out-of-order",
        "--reason",
        "r",
        "--yes",
    ];
    let replayed = run(&db, &[&["replay", &id, "-o", "json"], &flags[..]].concat());
    let summary = replayed.expect_status(0).json()["summary"].clone();
    db.execute("DELETE FROM wh_inbox").await;

    let operation = summary["operation_id"].as_str().unwrap();
    let fates = field(
        &db,
        &["operation", "show", operation, "--outcomes"],
        "outcome",
    );
    assert_eq!(fates, ["settled"]);
}
