//! Hops have abbreviated keys, and occurrences and offloaded messages have their own envelopes.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{field, refusal, run};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::library::{CORRELATION_ID, TRACE_ID, envelope_type, queued_type};
use crate::support::row::Row;

const CLAIM_TYPE: &str = "Whizbang.Core.Offloads.BodyClaimEnvelopePayload, Whizbang.Core";

#[suite::test(quick, each_era(V0_1024, V0_2603, StandAlone))]
async fn an_offloaded_message_is_not_requeued(db: TestDatabase) {
    let claim = json!({
        "Claim": {"ProviderName": "blob", "StorageKey": "2026/11/abc"},
        "OriginalTypeName": envelope_type(&queued_type("CatalogImported", "1.0.0.0")),
    });
    db.insert(Row::live_instance()).await;

    // Older imports have the type of the envelope.
    for stored_type in [envelope_type(CLAIM_TYPE), CLAIM_TYPE.to_owned()] {
        let letter = DeadLetter::broker()
            .message("CatalogImported", claim.clone())
            .message_type(&stored_type)
            .column("recovery_status", 2);
        let id = db.insert(letter).await.to_string();

        for verb in ["replay", "retry-by-service"] {
            assert_eq!(
                refusal(&db, &["dlq", verb, &id]),
                "body-offloaded",
                "{verb}"
            );
        }
        run(&db, &["dlq", "show", &id]).assert_stdout_contains("(blob, 2026/11/abc)");
    }

    let types = field(
        &db,
        &["dlq", "list", "--type", "CatalogImported"],
        "message_type",
    );
    assert_eq!(
        types,
        vec![json!(queued_type("CatalogImported", "1.0.0.0")); 2]
    );
}

#[suite::test(any_era)]
async fn a_message_links_to_the_trace_in_its_hops(db: TestDatabase) {
    let letter = DeadLetter::outbox().message("OrderPlaced", json!({"co": "Acme Ltd"}));
    let id = db.insert(letter).await.to_string();
    let config = format!(
        "[profile.p]\nurl = '{}'\n\
         trace_url = 'https://traces.example/{{trace_id}}/{{correlation_id}}'",
        db.operator_url()
    );

    for noun in ["dlq", "message"] {
        let shown = Whizbang::without_database()
            .config(&config)
            .args([noun, "show", &id, "--profile", "p"])
            .run()
            .expect_status(0);

        shown.assert_stdout_contains(&format!("/{TRACE_ID}/{CORRELATION_ID}"));
    }
}

#[suite::test(each_era)]
async fn the_correlation_id_in_the_hops_joins_a_journey(db: TestDatabase) {
    let cause = db
        .insert(Row::inbox().message("PlaceOrder", json!({})))
        .await;
    let effect = db
        .insert(Row::outbox().message("OrderPlaced", json!({})))
        .await;

    let config = format!(
        "[profile.p]\nurl = '{}'\n[fleet.shop]\nprofiles = ['p']",
        db.operator_url()
    );

    let journey = Whizbang::without_database()
        .config(&config)
        .args(["message", "show", &effect.to_string(), "--fleet", "shop"])
        .args(["--thorough", "--timeout", "10m", "-o", "ids"])
        .run();

    journey.assert_stdout_contains(&cause.to_string());
}

#[suite::test(any_era(V0_1024, V0_2603))]
async fn an_occurrence_is_found_and_edited_by_its_payload(db: TestDatabase) {
    let message = Uuid::now_v7();
    let payload = json!({"OrderNumber": "SO-1041", "Total": 12.34});
    let body = json!({"id": message, "Payload": payload, "hops": []});
    let letter = DeadLetter::outbox_without_stream()
        .source(message)
        .body(body);
    let id = db.insert(letter).await;

    let totals = run(&db, &["report", "--amount", "payload.Total"]);
    totals.assert_stdout_contains("12.34");

    let filter = ["dlq", "list", "--where", "payload.OrderNumber=SO-1041"];
    assert_eq!(field(&db, &filter, "dead_letter_id"), [json!(id)]);

    let shown = run(&db, &["dlq", "show", &id.to_string(), "--payload"]);
    assert!(shown.stdout.contains("SO-1041") && !shown.stdout.contains("hops"));

    Whizbang::new(&db)
        .args(["dlq", "edit", &id.to_string(), "--body", "-"])
        .args(["--allow-lossy", "--reason", "r", "--yes"])
        .stdin(r#"{"OrderNumber": "SO-1042"}"#)
        .run()
        .expect_status(0);

    let mut sent: Value = db.scalar("SELECT event_data FROM wh_outbox").await;
    assert_ne!(sent["id"].take(), json!(message));
    assert_eq!(
        sent,
        json!({"id": null, "Payload": {"OrderNumber": "SO-1042"}, "hops": []})
    );
}

#[suite::test(any_era)]
async fn a_difference_is_not_repeated_for_each_copy_of_the_envelope(db: TestDatabase) {
    let now = chrono::Utc::now();
    let letter = || DeadLetter::outbox().emitted_at(now);
    let left = db.insert(letter()).await.to_string();
    let right = db.insert(letter()).await.to_string();
    let diff = ["dlq", "diff", &left, &right];

    run(&db, &diff).assert_stdout_contains("There is 1 difference");
    assert_eq!(
        field(&db, &diff, "path"),
        ["body.id", "metadata.MessageId", "own_metadata.MessageId"]
    );
}
