//! `saga report`: success rates, durations and money at risk.

use serde_json::{Value, json};

use super::{checkout, database, rows, saga};

#[suite::test(quick)]
async fn a_report_shows_success_durations_late_sagas_and_money_at_risk() {
    let db = database().await;
    for n in 1..=10 {
        checkout(n, "COMPLETED")
            .times(&format!("-{}m", 60 + n), "-60m")
            .insert(&db)
            .await;
    }

    for (n, state) in [(11, "FAILED"), (12, "COMPENSATED")] {
        checkout(n, state).times("-80m", "-60m").insert(&db).await;
    }

    let money = |n: u32, state: &str, amount: &str, currency: &str| {
        checkout(n, state)
            .with("amount", amount)
            .with("currency", currency)
    };
    money(20, "PAID", "0.10", "EUR").insert(&db).await;

    money(
        21,
        "COMPENSATION_FAILED",
        "1000000000000000000000.20",
        "EUR",
    )
    .insert(&db)
    .await;

    money(22, "PAID", "7", "USD")
        .times("-2h", "-1m")
        .insert(&db)
        .await;
    money(23, "COMPLETED", "500", "EUR")
        .without("updated_at")
        .insert(&db)
        .await;
    checkout(24, "PAID")
        .with("currency", "USD")
        .times("-2h", "-1h")
        .insert(&db)
        .await;

    let report = rows(&saga(&db, &["report", "--saga", "checkout", "-o", "json"]).expect_status(0));
    let row = &report[0];
    for (key, value) in [
        ("sagas", json!(17)),
        ("running", json!(3)),
        ("compensation_failed", json!(1)),
        ("ended", json!(13)),
        ("succeeded", json!(11)),
        ("failed", json!(2)),
        ("past_sla", json!(1)),
        ("untimed", json!(1)),
        ("periods", Value::Null),
        (
            "at_risk",
            json!([
                {
                    "currency": "EUR",
                    "amount": "1000000000000000000000.30",
                    "sagas": 2,
                    "unknown": 0,
                },
                {"currency": "USD", "amount": "7", "sagas": 1, "unknown": 1},
            ]),
        ),
    ] {
        assert_eq!(row[key], value, "{key} in {row:#}");
    }

    let rate = row["success_rate"].as_f64().unwrap();
    assert!((rate - 11.0 / 13.0).abs() < 1e-3, "{rate}");

    // Durations are 1 to 10 minutes and twice 20. The median is the sixth of twelve, and p95 is the
    // last.
    let median = row["median_time"].to_string();
    let p95 = row["p95_time"].to_string();
    assert!(median.contains('6') && p95.contains("20"), "{median} {p95}");
}

#[suite::test]
async fn a_report_groups_by_start_time_and_since_never_hides_open_sagas() {
    let db = database().await;
    checkout(1, "COMPLETED")
        .times("-50h", "-49h")
        .insert(&db)
        .await;
    checkout(2, "COMPLETED")
        .times("-3h", "-2h")
        .insert(&db)
        .await;

    checkout(3, "PAID")
        .times("-30d", "-20d")
        .with("amount", "5")
        .with("currency", "EUR")
        .insert(&db)
        .await;

    let report = |args: &[&str]| {
        let args = [&["report", "--saga", "checkout", "-o", "json"], args].concat();
        rows(&saga(&db, &args).expect_status(0)).remove(0)
    };
    let all = report(&["--by", "day"]);
    let periods = all["periods"].as_array().unwrap();
    assert_eq!(periods.len(), 3, "{periods:#?}");
    assert_eq!(periods[0]["running"], 1);
    assert_eq!(periods[0]["at_risk"], json!(["5 EUR"]));
    assert!(
        periods[0]["from"]
            .as_str()
            .unwrap()
            .ends_with("T00:00:00.000000Z"),
        "{periods:#?}"
    );

    let since = report(&["--since", "1d"]);
    assert_eq!(since["succeeded"], 1);
    assert_eq!(since["running"], 1);
    assert_eq!(since["at_risk"][0]["amount"], "5");

    let table = saga(&db, &["report", "--saga", "checkout", "--by", "week"]).expect_status(0);
    table.assert_stdout_contains("5 EUR");

    saga(&db, &["report", "--since", "soon"]).expect_status(2);
}
