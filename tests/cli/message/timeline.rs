//! The timeline of `message show`.

use serde_json::{Value, json};
use sqlx::{Connection, Executor};
use uuid::Uuid;

use super::{fetch_message, message_in, show, show_json, timeline};
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, PERSPECTIVE};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

fn detail<'a>(message: &'a Value, what: &str) -> &'a str {
    let entries = message["timeline"].as_array().unwrap();
    let entry = entries.iter().find(|entry| entry["what"] == what);
    entry.unwrap_or_else(|| panic!("no {what} in {entries:#?}"))["detail"]
        .as_str()
        .unwrap()
}

/// Adds the detail of one timeline entry to the snapshot.
fn add_detail(screens: &mut Screens, output: &Output, what: &str) {
    screens.add_part(output, what, detail(&message_in(output), what));
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_rows_of_a_message_in_all_tables_form_one_timeline(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_1024]);
    let id = Uuid::now_v7();
    db.insert(
        Row::outbox()
            .id(id)
            .at("-3h")
            .failed("boom")
            .attempts(2)
            .scheduled_in("2m"),
    )
    .await;

    db.insert(
        Row::inbox()
            .id(id)
            .at("-2h 59m")
            .column("handler_name", "PlaceOrderHandler"),
    )
    .await;

    db.insert(Row::deduplication(id, 3).at("-2h 58m")).await;
    let recovered = time("-90m");
    let first = DeadLetter::outbox()
        .source(id)
        .at("-2h")
        .recovered()
        .column("recovered_at", recovered.clone())
        .column("recovery_attempts", 1)
        .column("last_recovery_at", recovered);
    let first = db.insert(first).await;

    let second = db
        .insert(
            DeadLetter::inbox()
                .source(id)
                .at("-1h")
                .column("next_recovery_at", time("1h")),
        )
        .await;

    let output = show_json(&db, id);

    let message = message_in(&output);
    assert_eq!(
        timeline(&message),
        [
            "queued",
            "received",
            "first seen",
            "dead-lettered",
            "recovered",
            "dead-lettered",
            "not before",
            "due"
        ]
    );

    let ids: Vec<_> = message["timeline"]
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| entry["id"].clone())
        .collect();
    assert_eq!(ids[3], json!(first));
    assert_eq!(ids[4], json!(first));
    assert_eq!(ids[5], json!(second));
    add_detail(&mut screens, &output, "first seen");
    screens.add_field(&output, "/data/0/now");
    screens.add_field(&output, "/data/0/next");
    assert!(
        message["next"]
            .as_str()
            .unwrap()
            .contains(&second.to_string()),
        "{message}"
    );
}

#[suite::test(any_era)]
async fn a_dead_letter_id_leads_to_its_message(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = Uuid::now_v7();
    let first = db.insert(DeadLetter::inbox().source(id).at("-2h")).await;
    db.insert(DeadLetter::inbox().source(id).at("-1h")).await;

    let output = show_json(&db, first);

    let message = message_in(&output);
    assert_eq!(message["message_id"], json!(id));
    assert_eq!(
        timeline(&message),
        ["dead-lettered", "due", "dead-lettered", "due"]
    );
    screens.add_field(&output, "/data/0/now");
}

#[suite::test(any_era)]
async fn an_operation_id_leads_to_its_messages(db: TestDatabase) {
    let mut screens = Screens::new();
    let ids = [db.insert(Row::inbox()).await, db.insert(Row::inbox()).await];
    let park = Whizbang::new(&db)
        .args([
            "park",
            &ids[0].to_string(),
            &ids[1].to_string(),
            "--reason",
            "broker is down",
            "--ticket",
            "INC-7",
        ])
        .args(["--until", "+2h", "--actor", "ann", "--yes"])
        .run()
        .expect_status(0);

    let operation: String = db
        .scalar("SELECT operation_id::text FROM whizbang_operator.operations")
        .await;
    park.assert_stderr_contains(&operation);

    let shown = show(&db, operation.parse().unwrap(), &["-o", "json"])
        .expect_status(0)
        .json();
    let shown: Vec<_> = shown["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["message_id"].clone())
        .collect();
    assert_eq!(shown, [json!(ids[0]), json!(ids[1])]);

    let output = show_json(&db, ids[0]);
    let message = message_in(&output);
    let entry = message["timeline"]
        .as_array()
        .unwrap()
        .iter()
        .find(|entry| entry["what"] == "operator")
        .unwrap();
    assert_eq!(entry["id"], json!(operation));
    add_detail(&mut screens, &output, "operator");
}

/// The details of the operations in a message's timeline.
fn operations(db: &TestDatabase, id: Uuid) -> Vec<String> {
    fetch_message(db, id)["timeline"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|entry| entry["what"] == "operator")
        .map(|entry| entry["detail"].as_str().unwrap().to_owned())
        .collect()
}

#[suite::test(any_era)]
async fn a_failed_operation_is_in_the_timeline(db: TestDatabase) {
    let row = db.insert(Row::outbox()).await;
    let source = Uuid::now_v7();
    let letter = db.insert(DeadLetter::inbox().source(source)).await;
    let mut worker = db.connect().await;
    let mut transaction = worker.begin().await.unwrap();
    for (table, key, id) in [
        ("wh_outbox", "message_id", row),
        ("wh_dead_letters", "dead_letter_id", letter),
    ] {
        let lock_sql = format!("SELECT FROM {table} WHERE {key} = '{id}' FOR UPDATE");
        transaction
            .execute(sqlx::AssertSqlSafe(lock_sql.as_str()))
            .await
            .unwrap();
    }

    for (words, id) in [
        (&["park"][..], row),
        (&["dlq", "hold"], letter),
        (&["dlq", "hold"], source),
    ] {
        let change = Whizbang::new(&db).args(words).args([id.to_string()]);
        change
            .args(["--reason", "r", "--yes", "--lock-timeout", "50ms"])
            .run()
            .expect_status(6);
    }

    transaction.rollback().await.unwrap();

    let tried = operations(&db, row);
    assert!(
        tried.len() == 1 && tried[0].contains("park") && tried[0].contains("failed"),
        "{tried:?}"
    );

    // A dead letter is found by its own id and by that of its message.
    for id in [letter, source] {
        let tried = operations(&db, id);
        assert_eq!(tried.len(), 2, "{tried:?}");
    }

    // A stream id once passed by mistake does not become a message. For a deleted row, the audit
    // log is all we have.
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).parked()).await;
    for id in [stream, row] {
        Whizbang::new(&db)
            .args(["dlq", "note", &id.to_string(), "a note"])
            .args(["--reason", "r", "--yes"])
            .run()
            .expect_status(6);
    }

    let shown = show(&db, stream, &[]).expect_status(6);
    shown.assert_stderr_contains(&format!("whizbang stream blocked {stream}"));

    db.execute(&format!("DELETE FROM wh_outbox WHERE message_id = '{row}'"))
        .await;
    assert_eq!(operations(&db, row).len(), 2);
}

#[suite::test(any_era)]
async fn a_projection_shows_its_event_and_cursor(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 3).at("-1h")).await;
    let later = db.insert(Row::stored_event(stream, 4)).await;
    let item = Row::perspective_event().stream(stream).event(event);
    let id = db.insert(item.failed("no such column")).await;
    db.insert(Row::cursor(stream, Some(later))).await;

    let output = show_json(&db, id);

    let message = message_in(&output);
    assert_eq!(message["message_id"], json!(id));
    assert_eq!(message["event_id"], json!(event));

    for what in ["event stored", "projection moved"] {
        add_detail(&mut screens, &output, what);
    }

    let work = &message["work_rows"][0];
    assert_eq!(work["perspective_name"], json!(PERSPECTIVE));
    assert_eq!(work["error"], "no such column");
}

#[suite::test(each_era)]
async fn an_event_shows_its_waiting_and_dead_lettered_projections(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603]);
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let waiting = db
        .insert(Row::perspective_event().stream(stream).event(event))
        .await;

    let dead = db
        .insert(
            DeadLetter::perspective()
                .stream(stream)
                .event(event)
                .perspective("Stock"),
        )
        .await;

    db.insert(DeadLetter::perspective().stream(stream)).await;

    let output = show_json(&db, event);

    let message = message_in(&output);
    assert_eq!(message["work_rows"][0]["message_id"], json!(waiting));
    add_detail(&mut screens, &output, "dead-lettered");

    let dead_ids = message["timeline"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|entry| entry["what"] == "dead-lettered");
    assert_eq!(
        dead_ids
            .map(|entry| entry["id"].clone())
            .collect::<Vec<_>>(),
        [json!(dead)]
    );
    screens.add_field(&output, "/data/0/now");
}

#[suite::test(each_era(V0_502, V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_missing_event_body_is_distinguished_from_a_reaped_one(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_962]);
    let stream = Uuid::now_v7();
    if db.era() == Era::V0_502 {
        // There the body is a NOT NULL column of the event store, so it cannot be missing.
        let event = db
            .insert(Row::stored_event(stream, 1).column("commit_sequence", Value::Null))
            .await;
        add_detail(&mut screens, &show_json(&db, event), "event stored");
        return;
    }

    let lost = db.insert(Row::stored_event(stream, 1)).await;
    let reaped = db
        .insert(Row::stored_event(stream, 2).column("flags", 8))
        .await;
    db.execute("DELETE FROM wh_event_body").await;

    add_detail(&mut screens, &show_json(&db, lost), "event stored");
    add_detail(&mut screens, &show_json(&db, reaped), "event stored");
}

#[suite::test(any_era)]
async fn an_at_most_once_occurrence_shows_its_schedule(db: TestDatabase) {
    let mut screens = Screens::new();
    let schedule = db.insert(Row::schedule(1)).await;
    let id = db
        .insert(
            Row::outbox()
                .occurrence_of(schedule, 1)
                .parked()
                .failed("boom"),
        )
        .await;

    db.insert(Row::schedule_run(schedule, id).column("error_message", "no connection"))
        .await;

    let output = show_json(&db, id);

    let waiting = message_in(&output);
    assert_eq!(
        timeline(&waiting),
        ["schedule fired", "queued", "schedule fires", "parked"]
    );

    for what in ["schedule fired", "schedule fires"] {
        add_detail(&mut screens, &output, what);
    }

    screens.add_field(&output, "/data/0/next");
    assert!(
        waiting["next"]
            .as_str()
            .unwrap()
            .contains(&schedule.to_string()),
        "{waiting}"
    );

    let dead = db
        .insert(DeadLetter::outbox().occurrence_of(schedule, 1))
        .await;
    assert_eq!(
        detail(&fetch_message(&db, dead), "schedule fires"),
        detail(&waiting, "schedule fires")
    );
}

#[suite::test(any_era)]
async fn a_schedule_without_a_key_is_named_by_its_id(db: TestDatabase) {
    let schedule = db.insert(Row::schedule_without_key(0)).await;
    let id = db.insert(Row::outbox().occurrence_of(schedule, 0)).await;
    db.insert(Row::schedule_run(schedule, id)).await;

    let message = fetch_message(&db, id);

    assert_eq!(
        detail(&message, "schedule fires"),
        format!("schedule {schedule}")
    );
}
