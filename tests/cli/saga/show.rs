//! `saga show`: a saga on one timeline, and how far it has come.

use serde_json::{Value, json};

use super::{CONFIG, checkout, checkout_id, create_tables, database, rows, saga, saga_with};
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

fn timeline(row: &Value) -> Vec<(String, String)> {
    let entries = row["timeline"].as_array().unwrap().iter();
    let text = |entry: &Value, key: &str| entry[key].as_str().unwrap_or_default().to_owned();
    entries
        .map(|entry| (text(entry, "what"), text(entry, "detail")))
        .collect()
}

/// Inserts a checkout with one finished step and one whose outcome is unknown.
async fn checkout_with_steps(db: &TestDatabase) -> String {
    let id = checkout(1, "PAID").times("-3h", "-90m").insert(db).await;
    db.execute(&format!(
        "INSERT INTO orders_svc.checkout_steps \
         VALUES ('{id}', 'RESERVED', true, '{}'), ('{id}', 'PAID', NULL, '{}')",
        time("-2h"),
        time("-100m")
    ))
    .await;
    id
}

#[suite::test(each_era)]
async fn a_saga_and_its_messages_are_one_timeline(db: TestDatabase) {
    let mut screens = Screens::new();
    create_tables(&db).await;
    let id = checkout_with_steps(&db).await;
    let stream = id.parse().unwrap();

    db.insert(Row::stored_event(stream, 1).at("-179m")).await;
    let waiting = db
        .insert(
            WorkTable::Outbox
                .row()
                .stream(stream)
                .failed("boom")
                .scheduled_in("1h")
                .at("-80m"),
        )
        .await;

    let dead = db
        .insert(
            DeadLetter::outbox()
                .stream(stream)
                .error("card declined")
                .at("-70m"),
        )
        .await;

    db.insert(DeadLetter::outbox()).await;

    let output = saga(&db, &["show", &id, "-o", "json"]).expect_status(0);

    let shown = rows(&output).remove(0);
    let kinds: Vec<String> = timeline(&shown).into_iter().map(|(what, _)| what).collect();
    assert_eq!(
        kinds,
        [
            "began",
            "event",
            "step",
            "step",
            "changed",
            "outbox",
            "dead letter"
        ],
        "{shown:#}"
    );

    let entries = shown["timeline"].as_array().unwrap();
    assert_eq!(entries[5]["message_id"], json!(waiting));
    assert_eq!(entries[6]["dead_letter_id"], json!(dead));
    assert!(
        entries[5]["detail"].as_str().unwrap().contains("boom"),
        "{entries:#?}"
    );
    assert!(
        entries[6]["detail"]
            .as_str()
            .unwrap()
            .contains("will-be-retried"),
        "{entries:#?}"
    );
    screens.add_field(&output, "/data/0/completion");
    assert_eq!(
        shown["steps"][1],
        json!({"step": "PAID", "done": null, "state": null, "at": entries[3]["at"]})
    );

    let stuck = shown["stuck"].to_string();
    assert!(stuck.contains("30m"), "{stuck}");
    screens.add_field(&output, "/data/0/stuck");

    let table = saga(&db, &["show", &id]).expect_status(0);
    table.assert_stdout_contains("SHIPPED   not recorded");
}

#[suite::test]
async fn findings_are_on_the_timeline() {
    let mut screens = Screens::new();
    let db = database().await;
    let ids = [
        checkout(1, "PAID").insert(&db).await,
        checkout(2, "PAID").insert(&db).await,
    ];
    let config = format!(
        "{CONFIG}[[invariant]]\nname = 'odd-one'\nsaga = 'checkout'\n\
         query = \"SELECT '{}' AS saga_id\"\n",
        ids[0]
    );
    let run = |args: &[&str]| Whizbang::new(&db).config(&config).args(args).run();
    run(&["invariant", "check", "odd-one"]).expect_status(1);

    run(&[
        "finding",
        "resolve",
        &ids[0],
        "--evidence",
        "seen",
        "--reason",
        "paid by hand",
        "--yes",
    ])
    .expect_status(0);

    let show = |id: &str| run(&["saga", "show", id, "-o", "json"]).expect_status(0);
    let findings = |output: &Output| -> Vec<String> {
        timeline(&rows(output)[0])
            .into_iter()
            .filter(|(what, _)| what == "finding")
            .map(|(_, detail)| detail)
            .collect()
    };

    let output = show(&ids[0]);
    let [opened, resolved] = &findings(&output)[..] else {
        panic!("{:?}", findings(&output))
    };
    screens.add_part(&output, "findings", format!("{opened}\n{resolved}"));
    assert!(findings(&show(&ids[1])).is_empty());
}

#[suite::test]
async fn completion_names_the_missing_steps() {
    let mut screens = Screens::new();
    let db = database().await;
    let id = checkout(1, "RESERVED").insert(&db).await;
    db.execute(&format!(
        "INSERT INTO orders_svc.checkout_steps VALUES ('{id}', 'RESERVED', true, now())"
    ))
    .await;

    let output = saga(&db, &["show", &id.to_uppercase(), "-o", "json"]).expect_status(0);

    screens.add_field(&output, "/data/0/completion");
}

#[suite::test]
async fn messages_are_found_by_a_path() {
    let db = database().await;
    db.execute(
        r#"INSERT INTO orders_svc.wh_per_returns (data)
           VALUES ('{"ReturnId": "R-1", "State": "SENT"}')"#,
    )
    .await;

    let row = |id: &str| {
        WorkTable::Outbox
            .row()
            .message("RefundRequested", json!({"SagaId": id}))
            .metadata(json!({"Hops": [{"md": {"Saga": id}}]}))
    };
    let found = db.insert(row("R-1")).await;
    db.insert(row("R-2")).await;

    for path in ["payload.SagaId", "metadata.Hops[0].md.Saga"] {
        let config = format!("{CONFIG}messages = \"{path}\"\n");
        let output = saga_with(&db, &config, &["show", "R-1", "-o", "json"]).expect_status(0);

        let shown = rows(&output).remove(0);
        let entries = shown["timeline"].as_array().unwrap();
        assert_eq!(entries.len(), 1, "{shown:#}");
        assert_eq!(entries[0]["message_id"], json!(found));
    }
}

#[suite::test]
async fn unknown_sagas_and_unreadable_steps_are_reported() {
    let db = database().await;
    let id = checkout(1, "PAID").insert(&db).await;
    saga(&db, &["show", "nonsense"]).expect_status(6);

    let output = saga(&db, &["show", &id, &checkout_id(9), "-o", "json"]).expect_status(3);
    output.assert_stderr_contains(&checkout_id(9));
    assert_eq!(rows(&output).len(), 1);

    let config = CONFIG.replace("FROM checkout_steps", "FROM gone");
    let output = saga_with(&db, &config, &["show", &id, "-o", "json"]).expect_status(3);
    let shown = rows(&output).remove(0);
    assert_eq!(shown["steps"], Value::Null);
    assert_eq!(shown["completion"], Value::Null);
    assert!(
        output.stderr.contains("steps") && output.stderr.contains("gone"),
        "{}",
        output.stderr
    );
}
