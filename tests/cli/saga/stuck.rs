//! `saga stuck`: its three tests, and what they cannot determine.

use serde_json::Value;

use super::{checkout, checkout_id, database, rows, saga, saga_with};
use crate::support::database::TestDatabase;
use crate::support::row::time;
use crate::support::screens::Screens;

/// id → its tests, in the order of the list.
fn tests(rows: &[Value]) -> Vec<(String, String)> {
    let names = |row: &Value| {
        let tests = row["tests"]
            .as_array()
            .unwrap()
            .iter()
            .map(|test| test.as_str().unwrap());
        tests.collect::<Vec<_>>().join(" ")
    };

    rows.iter()
        .map(|row| (row["saga_id"].as_str().unwrap().to_owned(), names(row)))
        .collect()
}

async fn insert_checkouts(db: &TestDatabase) {
    let checkouts = [
        // Past its deadline and still running.
        checkout(1, "PAID").with("deadline", &time("-5m")),
        // Waits for an event that nobody will send.
        checkout(2, "WAITING").times("-25m", "-15m"),
        checkout(3, "ON_HOLD"),
        checkout(4, "COMPENSATION_FAILED").times("-2h", "-90m"),
        // Slow, but it moves.
        checkout(5, "PAID").times("-3h", "-1m"),
        // Its row changes, but not its progress.
        checkout(6, "PAID")
            .times("-20m", "-1m")
            .with("progress", &time("-12m")),
        checkout(7, "COMPLETED").times("-9h", "-8h"),
    ];
    for checkout in checkouts {
        checkout.insert(db).await;
    }
}

#[tokio::test]
async fn a_zombie_a_lost_event_and_a_dead_end_are_stuck_but_a_slow_saga_is_not() {
    let mut screens = Screens::new();
    let db = database().await;
    insert_checkouts(&db).await;

    let output = saga(&db, &["stuck", "--saga", "checkout", "-o", "json"]).expect_status(0);

    let expected = [
        (checkout_id(4), "age progress state"),
        (checkout_id(1), "age"),
        (checkout_id(2), "progress"),
        (checkout_id(6), "progress"),
        (checkout_id(3), "state"),
    ];

    let mut found = tests(&rows(&output));
    let mut expected: Vec<_> = expected.map(|(id, tests)| (id, tests.to_owned())).to_vec();
    expected.sort();
    assert_eq!(found[0].0, checkout_id(4), "longest first");

    found.sort();
    assert_eq!(found, expected);

    let summary = &output.json()["summary"];
    assert_eq!(summary["looked_at"], 7);
    assert_eq!(summary["stuck"], 5);
    assert_eq!(summary["slow"], 1);
    assert_eq!(summary["by_age"], 2);
    assert_eq!(summary["by_progress"], 3);
    assert_eq!(summary["by_state"], 2);

    let by_state = saga(&db, &["stuck", "--test", "state", "-o", "ids"]).expect_status(0);
    assert_eq!(
        by_state.stdout.lines().collect::<Vec<_>>(),
        [checkout_id(4), checkout_id(3)]
    );

    let table = saga(&db, &["stuck", "--saga", "checkout"]).expect_status(0);
    let row = table
        .stdout
        .lines()
        .find(|line| line.contains("COMPENSATION_FAILED"));
    screens.add_part(&table, "row of the failed compensation", row.unwrap());
    screens.add_stderr(&table);
}

#[tokio::test]
async fn a_missing_column_is_reported_and_not_guessed() {
    let mut screens = Screens::new();
    let db = database().await;
    let config = r#"
[saga.bare]
query = "SELECT 1 AS saga_id, false AS terminal UNION ALL SELECT 2, NULL"
sla = "5m"
no_progress = "1m"
"#;

    let output = saga_with(&db, config, &["stuck", "-o", "json"]).expect_status(0);

    assert_eq!(rows(&output), [Value::Null; 0]);

    let summary = &output.json()["summary"];
    for (key, count) in [
        ("age_unknown", 1),
        ("progress_unknown", 1),
        ("state_unknown", 1),
        ("standing_unknown", 1),
        ("stuck", 0),
    ] {
        assert_eq!(summary[key], count, "{key}");
    }

    screens.add_stderr(&output);
}
