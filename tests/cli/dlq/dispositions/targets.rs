//! How the ids given to `dlq hold` and similar verbs resolve to dead letters.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{dlq, fetch_status_and_disposition, run};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;

#[suite::test(any_era)]
async fn a_recovered_dead_letter_is_refused(db: TestDatabase) {
    let id = db
        .insert(
            DeadLetter::outbox()
                .recovered()
                .column("recovered_at", "2026-11-01T00:00:00Z"),
        )
        .await;

    let before = db.checksum_wh_tables().await;
    for verb in ["hold", "unhold", "give-up", "retry-by-service"] {
        let output = run(&db, &[verb, &id.to_string(), "-o", "json"]).expect_status(6);
        assert_eq!(output.json()["data"][0]["code"], "recovered");
    }

    assert_eq!(before, db.checksum_wh_tables().await);

    run(&db, &["note", &id.to_string(), "it went through"]).expect_status(0);
}

#[suite::test(any_era(V0_1024, V0_2603, StandAlone))]
async fn a_message_id_names_its_only_unrecovered_dead_letter(db: TestDatabase) {
    let message = Uuid::now_v7();
    let recovered = DeadLetter::outbox()
        .source(message)
        .recovered()
        .column("recovered_at", "2026-11-01T00:00:00Z");
    db.insert(recovered).await;

    let open = db.insert(DeadLetter::outbox().source(message)).await;
    run(&db, &["hold", &message.to_string()]).expect_status(0);
    assert_eq!(fetch_status_and_disposition(&db, open).await, (2, 2));

    let second = db.insert(DeadLetter::inbox().source(message)).await;
    let before = db.checksum_wh_tables().await;
    let output = run(&db, &["unhold", &message.to_string(), "-o", "json"]).expect_status(6);
    let item = &output.json()["data"][0];
    assert_eq!(
        (&item["code"], &item["table"], &item["dead_letter_id"]),
        (&json!("ambiguous"), &json!(null), &json!(null))
    );

    for candidate in [open, second] {
        assert!(
            item["message"]
                .as_str()
                .unwrap()
                .contains(&candidate.to_string()),
            "{item}"
        );
    }

    assert_eq!(before, db.checksum_wh_tables().await);
}

#[suite::test(any_era)]
async fn the_same_dead_letter_by_two_ids_is_done_once(db: TestDatabase) {
    let message = Uuid::now_v7();
    let id = db.insert(DeadLetter::outbox().source(message)).await;

    let output = run(
        &db,
        &[
            "hold",
            &id.to_string(),
            &message.to_string(),
            &id.to_string(),
            "-o",
            "json",
        ],
    );
    let output = output.expect_status(3);
    let summary = &output.json()["summary"];
    assert_eq!(
        (&summary["matched"], &summary["done"], &summary["skipped"]),
        (&json!(2), &json!(1), &json!(1))
    );
    assert_eq!(output.json()["data"][1]["code"], "duplicate");
}

#[suite::test(any_era)]
async fn unknown_ids_are_named_and_the_rest_is_done(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let unknown = Uuid::now_v7();
    let input = format!("{unknown}\n{id}\n");

    let output = dlq(&db, &["hold", "-", "-o", "json"])
        .stdin(input)
        .run()
        .expect_status(3);
    let codes: Vec<Value> = output.json()["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|item| item["code"].clone())
        .collect();
    assert_eq!(codes, [json!("not-found"), Value::Null]);
    assert_eq!(output.json()["summary"]["failed"], 1);
    assert_eq!(fetch_status_and_disposition(&db, id).await, (2, 2));

    run(&db, &["hold", &unknown.to_string()]).expect_status(6);
}
