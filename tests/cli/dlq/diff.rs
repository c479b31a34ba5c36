//! `dlq diff`: comparing a dead letter with another or with its event, and redacting the result.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn diff(db: &TestDatabase, ids: &[Uuid], args: &[&str]) -> Output {
    let ids = ids.iter().map(Uuid::to_string);
    Whizbang::new(db)
        .args(["dlq", "diff"])
        .args(ids)
        .args(args)
        .run()
}

fn diff_json(db: &TestDatabase, ids: &[Uuid], args: &[&str]) -> Value {
    diff(db, ids, &[args, &["-o", "json"]].concat())
        .expect_status(0)
        .json()
}

#[suite::test(quick, any_era)]
async fn two_dead_letters_are_compared_path_by_path(db: TestDatabase) {
    let left = db
        .insert(
            DeadLetter::outbox()
                .body(json!({"lines": [{"sku": "a"}, {"sku": "b"}], "total": 12.50, "old.name": 1}))
                .metadata(json!({"hops": 1})),
        )
        .await;

    let right = db
        .insert(
            DeadLetter::inbox()
                .body(json!({"total": 12.5, "lines": [{"sku": "a"}, {"sku": "c"}, {"sku": "d"}]}))
                .metadata(json!({"hops": 2})),
        )
        .await;

    let found = diff_json(&db, &[left, right], &[]);
    assert_eq!(found["kind"], "dead-letter-diff");

    let change = |path: &str, change: &str, left: Value, right: Value| {
        json!({
            "path": path,
            "change": change,
            "left": left,
            "right": right,
        })
    };
    let mut rows = found["data"].as_array().unwrap().clone();
    rows.sort_by_key(|row| row["path"].to_string());
    assert_eq!(
        json!(rows),
        json!([
            change("body.\"old.name\"", "removed", json!(1), Value::Null),
            change("body.lines.1.sku", "changed", json!("b"), json!("c")),
            change("body.lines.2", "added", Value::Null, json!({"sku": "d"})),
            change("metadata.hops", "changed", json!(1), json!(2)),
            change("own_metadata.hops", "changed", json!(1), json!(2)),
        ])
    );
    assert_eq!(found["summary"]["differences"], 5);
    assert_eq!(found["summary"]["left"], format!("dead letter {left}"));

    // A path from the diff can be passed to `--where`.
    let listed = Whizbang::new(&db)
        .args(["dlq", "list", "--where", "body.\"old.name\"=1", "-o", "ids"])
        .run()
        .expect_status(0);
    assert_eq!(listed.stdout.trim(), left.to_string());
}

#[suite::test(any_era)]
async fn equal_documents_have_no_differences_however_they_are_written(db: TestDatabase) {
    let mut screens = Screens::new();
    let long = "1234567890123456789012345678901234567890";
    let bodies = [
        format!("{{\"b\": {long}.0, \"a\": [1e2]}}"),
        format!("{{\"a\": [100.00], \"b\": {long}}}"),
    ];
    let message = Uuid::now_v7();
    let mut ids = Vec::new();

    for body in bodies {
        let id = db.insert(DeadLetter::outbox().source(message)).await;
        db.execute(&format!(
            "UPDATE wh_dead_letters SET envelope = jsonb_set(envelope, '{{event_data}}', '{body}') \
             WHERE dead_letter_id = '{id}'"
        ))
        .await;
        ids.push(id);
    }

    let output = diff(&db, &ids, &[]).expect_status(0);
    screens.add(&output);

    diff(&db, &ids, &["--fail-if-empty"]).expect_status(4);
    db.execute(&format!(
        "UPDATE wh_dead_letters SET envelope = jsonb_set(envelope, '{{event_data,b}}', '{long}1') \
         WHERE dead_letter_id = '{}'",
        ids[1]
    ))
    .await;

    let output = diff(&db, &ids, &["-o", "ndjson"]).expect_status(0);
    assert!(
        output.stdout.contains(&format!("{long}.0")) && output.stdout.contains(&format!("{long}1"))
    );
}

#[suite::test(any_era)]
async fn a_secret_that_changed_is_reported_and_not_shown(db: TestDatabase) {
    let message = Uuid::now_v7();
    let with_secret = |secret: &str| {
        DeadLetter::outbox()
            .source(message)
            .body(json!({"user": {"password": secret, "name": "Ann"}, "card": {"number": secret}}))
    };
    let ids = [
        db.insert(with_secret("hunter2")).await,
        db.insert(with_secret("correct horse")).await,
    ];

    let output = diff(&db, &ids, &["-o", "json"]).expect_status(0);
    assert!(
        !output.stdout.contains("hunter2") && !output.stdout.contains("horse"),
        "{}",
        output.stdout
    );

    let rows = output.json()["data"].clone();
    let paths: Vec<_> = rows
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["path"].as_str().unwrap())
        .collect();
    assert_eq!(paths, ["body.card", "body.user.password"]);
    assert_eq!(rows[0]["left"], "[redacted]");

    let raw = diff_json(&db, &ids, &["--raw"]);
    assert_eq!(raw["data"][0]["path"], "body.card.number");
    assert_eq!(
        (&raw["data"][0]["left"], &raw["data"][0]["right"]),
        (&json!("hunter2"), &json!("correct horse"))
    );
}

#[suite::test(any_era)]
async fn one_dead_letter_is_compared_with_its_event(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = db
        .insert(Row::stored_event(stream, 1).body(json!({"orderId": "4711", "total": 12.5})))
        .await;
    let letter = DeadLetter::outbox().source(event).stream(stream);
    let same = db
        .insert(
            letter
                .clone()
                .body(json!({"orderId": "4711", "total": 12.5})),
        )
        .await;
    assert_eq!(diff_json(&db, &[same], &[])["data"], json!([]));

    // The event store has no envelopes.
    let enveloped =
        json!({"id": event, "p": {"orderId": "4711", "total": 12.5}, "h": [{"to": "orders"}]});
    let enveloped = db
        .insert(letter.clone().id(Uuid::now_v7()).body(enveloped))
        .await;
    assert_eq!(diff_json(&db, &[enveloped], &[])["data"], json!([]));

    let other = db
        .insert(
            letter
                .id(Uuid::now_v7())
                .body(json!({"orderId": "4712", "total": 12.5})),
        )
        .await;
    let found = diff_json(&db, &[other], &[]);
    assert_eq!(
        found["data"],
        json!([{"path": "body.orderId", "change": "changed", "left": "4712", "right": "4711"}])
    );
    assert_eq!(found["summary"]["right"], format!("event {event}"));
}

#[suite::test(any_era)]
async fn the_id_of_a_message_means_its_newest_dead_letter(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = Uuid::now_v7();
    let letter = |total: i32| {
        DeadLetter::outbox()
            .source(message)
            .body(json!({"total": total}))
    };
    let first = db.insert(letter(1)).await;
    let second = db.insert(letter(2)).await;

    let output = diff(&db, &[first, message], &["-o", "json"]).expect_status(0);
    assert_eq!(
        output.json()["summary"]["right"],
        format!("dead letter {second}")
    );
    screens.add_stderr(&output);
    assert_eq!(output.json()["data"][0]["right"], 2);
}

#[suite::test(any_era)]
async fn a_diff_without_a_counterpart_is_refused(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = db.insert(DeadLetter::outbox()).await;
    let unknown = Uuid::now_v7();
    for ids in [&[unknown][..], &[letter, unknown], &[letter]] {
        screens.add(&diff(&db, ids, &[]).expect_status(6));
    }

    let projection = db.insert(DeadLetter::perspective()).await;
    let output = diff(&db, &[projection], &[]).expect_status(6);
    screens.add(&output);

    Whizbang::new(&db)
        .args(["dlq", "diff", "nonsense"])
        .run()
        .expect_status(2);
}
