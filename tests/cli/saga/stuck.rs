//! `saga stuck` and its three criteria (age, progress and state), which the command calls "tests".

use serde_json::Value;

use super::{checkout, checkout_id, database, rows, saga, saga_with};
use crate::support::database::TestDatabase;
use crate::support::row::time;
use crate::support::screens::Screens;

/// Returns each listed saga's id and the criteria by which it is stuck, separated by spaces.
fn criteria_by_saga(rows: &[Value]) -> Vec<(String, String)> {
    let names = |row: &Value| {
        let criteria = row["tests"]
            .as_array()
            .unwrap()
            .iter()
            .map(|criterion| criterion.as_str().unwrap());
        criteria.collect::<Vec<_>>().join(" ")
    };

    rows.iter()
        .map(|row| (row["saga_id"].as_str().unwrap().to_owned(), names(row)))
        .collect()
}

async fn insert_checkouts(db: &TestDatabase) {
    let checkouts = [
        // Stuck by age: still running after its deadline.
        checkout(1, "PAID").with("deadline", &time("-5m")),
        // Stuck by progress: waits for an event that was lost.
        checkout(2, "WAITING").times("-25m", "-15m"),
        // Stuck by state: ON_HOLD is configured as a `dead_end`.
        checkout(3, "ON_HOLD"),
        // Stuck by all three criteria.
        checkout(4, "COMPENSATION_FAILED").times("-2h", "-90m"),
        // Not stuck: slow, but recently updated.
        checkout(5, "PAID").times("-3h", "-1m"),
        // Stuck by progress: the row was recently updated, but its `progress` column is old.
        checkout(6, "PAID")
            .times("-20m", "-1m")
            .with("progress", &time("-12m")),
        // Not stuck: old, but finished.
        checkout(7, "COMPLETED").times("-9h", "-8h"),
    ];
    for checkout in checkouts {
        checkout.insert(db).await;
    }
}

#[suite::test]
async fn sagas_are_stuck_by_age_progress_or_state_but_not_for_being_slow() {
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

    let mut actual = criteria_by_saga(&rows(&output));
    let mut expected: Vec<_> = expected
        .map(|(id, criteria)| (id, criteria.to_owned()))
        .to_vec();
    expected.sort();
    assert_eq!(actual[0].0, checkout_id(4), "longest first");

    actual.sort();
    assert_eq!(actual, expected);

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
        .find(|line| line.contains(&checkout_id(4)));
    screens.add_part(&table, "row of the failed compensation", row.unwrap());
    screens.add_stderr(&table);
}

#[suite::test]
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
