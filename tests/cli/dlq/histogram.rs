//! `dlq histogram`: counts of what `dlq list` shows.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{data_rows, run};
use crate::support::command::Output;
use crate::support::data::{DeadLetter, GENERATION, STORED_TYPE};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::screens::Screens;
use crate::support::services::add_billing_service;

fn histogram(db: &TestDatabase, args: &[&str]) -> Output {
    run(db, &[&["dlq", "histogram"], args, &["-o", "json"]].concat()).expect_status(0)
}

#[suite::test(quick, any_era)]
async fn histograms_count_what_the_list_shows(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for _ in 0..3 {
        db.insert(DeadLetter::outbox().stream(stream).reason(8).at("-2h"))
            .await;
    }

    let held = DeadLetter::inbox()
        .on_hold()
        .reason(42)
        .generation("9.9.9")
        .message_type("Other, Other")
        .at("-10m");
    db.insert(held).await;

    let stream = stream.to_string();
    for (by, first, second) in [
        ("reason", "throttled", "reason-42"),
        ("type", STORED_TYPE, "Other, Other"),
        ("status", "will-be-retried", "on-hold"),
        ("generation", GENERATION, "9.9.9"),
        ("stream", &stream, ""),
    ] {
        let output = histogram(&db, &["--by", by]);
        let rows = data_rows(&output);
        assert_eq!(
            (&rows[0]["group"], &rows[0]["count"], &rows[0]["share"]),
            (&json!(first), &json!(3), &json!(0.75))
        );
        assert!(
            second.is_empty() || rows[1]["group"] == second,
            "{by}: {rows:?}"
        );
        assert_eq!(
            output.json()["summary"],
            json!({"by": by, "groups": 2, "total": 4})
        );
        assert!(rows[0].get("bar").is_none());
    }

    let most = histogram(&db, &["--by", "stream", "--limit", "1"]);
    assert_eq!(data_rows(&most).len(), 1);
    assert_eq!(data_rows(&most)[0]["group"], stream);
    assert_eq!(
        most.json()["summary"],
        json!({"by": "stream", "groups": 2, "total": 4})
    );

    let ages: Vec<_> = data_rows(&histogram(&db, &["--by", "age"]))
        .iter()
        .map(|row| (row["group"].clone(), row["count"].clone()))
        .collect();
    assert_eq!(
        ages,
        [
            (json!("5m to 15m"), json!(1)),
            (json!("1h to 6h"), json!(3))
        ]
    );

    // The histogram accepts the same filters as the list.
    let filtered = histogram(&db, &["--status", "on-hold"]);
    assert_eq!(filtered.json()["summary"]["total"], 1);

    let empty = ["dlq", "histogram", "--status", "closed", "--fail-if-empty"];
    run(&db, &empty).expect_status(4);

    let odd = run(&db, &["dlq", "histogram", "--by", "colour"]).expect_status(2);
    odd.assert_stderr_contains("generation");

    // On 0.962.0 all services share one table, which must be counted only once.
    add_billing_service(&db).await;
    let all = histogram(&db, &["--all-schemas"]);
    assert_eq!(all.json()["summary"]["total"], 4);
}

#[suite::test(each_era)]
async fn lists_and_histograms_report_an_unmatched_where_alike(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603, Era::V0_4521]);
    for words in [
        ["dlq", "list"],
        ["dlq", "due"],
        ["dlq", "histogram"],
        ["poison", "list"],
        ["poison", "histogram"],
    ] {
        for filter in [&["--where", "t=nobody"][..], &[]] {
            screens.add(&run(&db, &[&words, filter].concat()).expect_status(0));
        }
    }
}

#[suite::test(any_era)]
async fn a_histogram_by_signature_groups_similar_errors(db: TestDatabase) {
    for order in [4711, 4712] {
        let error = format!(
            "System.InvalidOperationException: no invoice {order}\n   at Shop.Billing.Run()"
        );
        db.insert(DeadLetter::inbox().error(&error)).await;
    }

    db.insert(DeadLetter::inbox().column("error_text", Value::Null))
        .await;

    let rows = data_rows(&histogram(&db, &["--by", "signature"]));
    assert_eq!(
        (&rows[0]["count"], &rows[1]["count"], &rows[1]["group"]),
        (&json!(2), &json!(1), &Value::Null)
    );

    let signature = rows[0]["group"].as_str().unwrap();
    assert!(
        rows[0]["example"]
            .as_str()
            .unwrap()
            .starts_with("System.InvalidOperationException: no invoice <")
    );

    let list = run(
        &db,
        &["dlq", "list", "--signature", signature, "-o", "json"],
    )
    .expect_status(0);
    assert_eq!(data_rows(&list).len(), 2);

    let by_reason = histogram(&db, &["--signature", signature]);
    assert_eq!(by_reason.json()["summary"]["total"], 2);
}
