//! `poison histogram`: what it counts, and how it groups.

use serde_json::json;

use super::{fetch_histogram, list_ids, listed_row, poison};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick, any_era)]
async fn the_histogram_counts_failed_rows_only(db: TestDatabase) {
    for table in WorkTable::ALL {
        db.insert(table.row().failed("boom").reason(3)).await;
        db.insert(table.row().failed("boom").reason(3).processed("-1m"))
            .await;
        db.insert(table.row().attempts(40).failures(40)).await;
    }

    assert_eq!(
        fetch_histogram(&db, &[]),
        [(json!("serialization-error"), 3)]
    );

    let by_table = ["inbox", "outbox", "perspective"].map(|table| (json!(table), 1));
    assert_eq!(fetch_histogram(&db, &["--by", "table"]), by_table);
    assert_eq!(
        fetch_histogram(&db, &["--table", "inbox"]),
        [(json!("serialization-error"), 1)]
    );
    assert_eq!(
        poison(&db, &["histogram", "--type", "None*", "--fail-if-empty"]).status,
        4
    );
}

#[suite::test(any_era)]
async fn the_histogram_groups_by_each_dimension(db: TestDatabase) {
    let mut screens = Screens::new();
    let row = |attempts: i32, age: &str| Row::outbox().attempts(attempts).failed("boom").at(age);
    db.insert(row(10, "-2d").reason(18)).await;
    db.insert(row(2, "-30s").destination("billing")).await;
    db.insert(row(2, "-2h").message_type("B").reason(42)).await;

    let grouped_by = |by: &str| fetch_histogram(&db, &["--by", by]);
    let counts = |pairs: &[(&str, i64)]| -> Vec<_> {
        pairs
            .iter()
            .map(|(key, count)| (json!(key), *count))
            .collect()
    };
    assert_eq!(
        grouped_by("reason"),
        counts(&[
            ("poison-redelivery-loop", 1),
            ("transport-exception", 1),
            ("reason-42", 1)
        ])
    );
    assert_eq!(grouped_by("attempts"), counts(&[("2", 2), ("10", 1)]));
    assert_eq!(
        grouped_by("destination"),
        counts(&[("orders", 2), ("billing", 1)])
    );
    assert_eq!(
        grouped_by("age"),
        counts(&[("under 1m", 1), ("1h to 6h", 1), ("1d to 7d", 1)])
    );
    assert_eq!(grouped_by("type").len(), 2);

    let report = poison(
        &db,
        &[
            "histogram",
            "--by",
            "attempts",
            "--limit",
            "1",
            "-o",
            "json",
        ],
    );
    screens.add_stderr(&report);

    let report = report.json();
    let expected = json!({"by": "attempts", "groups": 2, "total": 3});
    assert_eq!(report["summary"], expected);
    assert_eq!(report["data"][0]["share"], json!(0.6667));

    let oldest = &report["data"][0]["oldest"];
    let newest = &report["data"][0]["newest"];
    assert!(oldest.as_str() < newest.as_str());

    let table = poison(&db, &["histogram", "--by", "attempts"]).stdout;
    assert!(
        table.contains(&"█".repeat(24)) && !table.contains("EXAMPLE"),
        "{table}"
    );
}

/// On later releases, the failed bit without an error is left by a park, and is no failure.
#[suite::test(any_era(V0_1024, V0_2603, StandAlone))]
async fn errors_that_differ_by_numbers_have_one_signature(db: TestDatabase) {
    for order in 0..3 {
        let error = format!(
            "System.TimeoutException: order {order} timed out\n   at Shop.Orders.Handler.Handle()"
        );
        db.insert(Row::outbox().failed(&error)).await;
        db.insert(Row::inbox().failed(&error)).await;
    }

    let id = db
        .insert(
            Row::inbox()
                .attempts(10)
                .failed("System.ArgumentNullException: x"),
        )
        .await;

    db.insert(Row::outbox().status(32_769)).await;
    let report = poison(&db, &["histogram", "--by", "signature", "-o", "json"]).json();

    let counts: Vec<_> = report["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["count"].as_i64().unwrap())
        .collect();
    assert_eq!(counts, [6, 1, 1]);
    assert_eq!(
        report["data"][0]["example"],
        "System.TimeoutException: order <n> timed out"
    );

    // A signature leads to its rows, and narrows every other histogram.
    let signature = listed_row(&db, id, &[])["signature"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_eq!(
        list_ids(&db, &["--signature", &signature]),
        [id.to_string()]
    );
    assert_eq!(
        fetch_histogram(&db, &["--by", "table", "--signature", &signature]),
        [(json!("inbox"), 1)]
    );
}
