//! `saga list`: what it reads, in which order, and how it reports what it cannot read.

use serde_json::Value;

use super::{CONFIG, checkout, checkout_id, database, rows, saga, saga_with};
use crate::support::command::Whizbang;
use crate::support::row::time;
use crate::support::screens::Screens;

fn saga_ids(rows: &[Value]) -> Vec<String> {
    rows.iter()
        .map(|row| row["saga_id"].as_str().unwrap().to_owned())
        .collect()
}

#[suite::test]
async fn sagas_come_newest_first_over_all_kinds_and_page_by_page() {
    let db = database().await;
    checkout(1, "PAID").times("-3h", "-1m").insert(&db).await;
    checkout(2, "COMPLETED")
        .times("-1h", "-1m")
        .insert(&db)
        .await;
    checkout(3, "PAID").without("started_at").insert(&db).await;

    db.execute(&format!(
        "INSERT INTO orders_svc.wh_per_returns (data) \
         VALUES ('{{\"ReturnId\": \"R ~1\", \"State\": \"SENT\", \"StartedAt\": \"{}\"}}')",
        time("-2h")
    ))
    .await;

    let expected = [
        checkout_id(2),
        "R ~1".to_owned(),
        checkout_id(1),
        checkout_id(3),
    ];
    assert_eq!(
        saga_ids(&rows(&saga(&db, &["list", "-o", "json"]).expect_status(0))),
        expected
    );

    let since = |flag| {
        saga_ids(&rows(
            &saga(&db, &["list", flag, "150m", "-o", "json"]).expect_status(0),
        ))
    };
    assert_eq!(since("--since"), expected[..2]);
    assert_eq!(
        since("--until"),
        expected[2..3],
        "when the last one began is not known"
    );

    let mut paged = Vec::new();
    let mut after = None::<String>;
    while paged.len() < 4 {
        let mut args = vec!["list", "--limit", "1", "-o", "json"];
        if let Some(cursor) = &after {
            args.extend(["--after", cursor]);
        }
        let page = saga(&db, &args).expect_status(0).json();
        assert_eq!(page["summary"]["matched"], 4);
        paged.push(page["data"][0]["saga_id"].as_str().unwrap().to_owned());
        after = page["page"]["next"].as_str().map(str::to_owned);
    }

    assert_eq!(paged.as_slice(), expected.as_slice());
    assert_eq!(after, None);

    let page = saga(&db, &["list", "--limit", "1", "-o", "json"])
        .expect_status(0)
        .json();
    let cursor = page["page"]["next"].as_str().unwrap();
    saga(&db, &["stuck", "--after", cursor]).expect_status(2);
}

#[suite::test]
async fn a_saga_shows_what_the_query_gives_and_null_for_what_it_does_not() {
    let db = database().await;
    checkout(1, "COMPENSATION_FAILED")
        .with("amount", "12345678901234567890.10")
        .with("currency", "EUR")
        .with("version", "7")
        .insert(&db)
        .await;
    db.execute(
        r#"INSERT INTO orders_svc.wh_per_returns (data)
           VALUES ('{"ReturnId": "R1", "Done": true, "Total": 0.30}')"#,
    )
    .await;

    let listed = rows(&saga(&db, &["list", "--saga", "checkout", "-o", "json"]).expect_status(0));
    assert_eq!(listed.len(), 1);

    let row = &listed[0];
    assert_eq!(row["standing"], "compensation-failed");
    assert_eq!(row["amount"], "12345678901234567890.10");
    assert_eq!(row["currency"], "EUR");
    assert_eq!(row["version"], "7");
    assert_eq!(row["deadline"], Value::Null);

    let listed = rows(&saga(&db, &["list", "--saga", "return", "-o", "json"]).expect_status(0));
    let row = &listed[0];

    // No success state is configured, so the outcome is unknown.
    assert_eq!(row["standing"], "ended");
    assert_eq!(row["amount"], "0.30");
    assert_eq!(row["state"], Value::Null);
    assert_eq!(row["started_at"], Value::Null);
}

#[suite::test]
async fn states_and_standings_narrow_the_list() {
    let db = database().await;
    for (n, state) in [
        (1, "PAID"),
        (2, "RESERVED"),
        (3, "COMPLETED"),
        (4, "COMPENSATING"),
    ] {
        checkout(n, state)
            .times(&format!("-{n}h"), "-1m")
            .insert(&db)
            .await;
    }

    let listed = |args: &[&str]| {
        let args = [&["list", "-o", "json"], args].concat();
        saga_ids(&rows(&saga(&db, &args).expect_status(0)))
    };
    assert_eq!(
        listed(&["--state", "PAID", "--state", "COMPLETED"]),
        [checkout_id(1), checkout_id(3)]
    );
    assert_eq!(
        listed(&["--standing", "running"]),
        [checkout_id(1), checkout_id(2)]
    );
    assert_eq!(
        listed(&["--standing", "compensating", "--state", "PAID"]),
        [""; 0]
    );

    saga(&db, &["list", "--standing", "stuck"]).expect_status(2);
    saga(&db, &["list", "--saga", "refund"]).expect_status(2);
    saga(&db, &["list", "--state", "NONE", "--fail-if-empty"]).expect_status(4);
}

#[suite::test]
async fn a_value_that_cannot_be_read_is_reported_and_hides_no_saga() {
    let mut screens = Screens::new();
    let db = database().await;
    let config = r#"
[saga.odd]
query = """SELECT 1 AS saga_id, 'soon' AS deadline, '2026-11-30 12:00'::timestamp AS started_at, \
           'a lot' AS amount"""
"#;

    let output = saga_with(&db, config, &["list", "-o", "json"]).expect_status(0);

    let listed = rows(&output);
    assert_eq!(listed[0]["saga_id"], "1");
    assert_eq!(listed[0]["standing"], "unknown");
    screens.add_field(&output, "/data/0/odd");
    screens.add_stderr(&output);
}

#[suite::test]
async fn a_failing_query_does_not_hide_the_other_sagas() {
    let mut screens = Screens::new();
    let db = database().await;
    checkout(1, "PAID").insert(&db).await;

    let config = format!("{CONFIG}\n[saga.broken]\nquery = 'SELECT id AS saga_id FROM gone'\n");
    let output = saga_with(&db, &config, &["list", "-o", "json"]).expect_status(3);
    assert_eq!(saga_ids(&rows(&output)), [checkout_id(1)]);
    output.assert_stderr_contains("broken");

    let alone = saga_with(&db, &config, &["list", "--saga", "broken"]);
    assert!(
        alone.status != 0 && alone.stderr.contains("gone"),
        "{alone:#?}"
    );

    let nameless =
        saga_with(&db, "[saga.a]\nquery = 'SELECT 1 AS id'", &["list"]).expect_status(78);
    screens.add(&nameless);
}

#[suite::test(quick)]
async fn a_configured_query_is_read_only_and_has_its_own_timeout() {
    let db = database().await;
    db.execute("CREATE SEQUENCE orders_svc.numbers").await;

    let config = "[saga.a]\nquery = \"SELECT nextval('numbers') AS saga_id\"";
    let refused = saga_with(&db, config, &["list"]).expect_status(9);
    refused.assert_stderr_contains("read-only");

    let config = "[saga.a]\ntimeout = '50ms'\nquery = \"SELECT 1 AS saga_id FROM pg_sleep(20)\"";
    saga_with(&db, config, &["list"]).expect_status(10);
}

#[suite::test]
async fn a_configured_query_may_read_tables_named_like_our_own_subqueries() {
    let db = database().await;
    db.execute("CREATE TABLE orders_svc.events AS SELECT 'mine' AS saga_id")
        .await;

    let config = "[saga.a]\nquery = 'SELECT e.saga_id FROM events AS e'";
    assert_eq!(
        saga_ids(&rows(
            &saga_with(&db, config, &["list", "-o", "json"]).expect_status(0)
        )),
        ["mine"]
    );
}

#[suite::test]
async fn without_a_saga_in_the_configuration_the_error_says_what_to_write() {
    let mut screens = Screens::new();
    let db = database().await;
    let output = saga_with(&db, "", &["list"]).expect_status(78);
    output.assert_stderr_contains("[saga.NAME]");

    // With a URL given, a broken file is ignored. The sagas are then unknown, which must not be
    // reported as none.
    let output = saga_with(&db, "[saga.a]\nquery = 5", &["list"]).expect_status(78);
    screens.add(&output);
}

#[suite::test]
async fn a_saga_section_applies_only_to_its_profiles() {
    let db = database().await;
    checkout(1, "PAID").insert(&db).await;
    let profile = |name: &str| format!("[profile.{name}]\nurl = \"{}\"\n", db.operator_url());
    let config = format!(
        "{}{}{CONFIG}\n[saga.other]\nprofiles = ['b']\nquery = 'SELECT 1 AS saga_id'",
        profile("a"),
        profile("b")
    );
    let listed = |profile: &str| {
        let program = Whizbang::new(&db)
            .without_env("WHIZBANG_DATABASE_URL")
            .config(&config);
        let output = program
            .args(["saga", "list", "-o", "ids", "--profile", profile])
            .run()
            .expect_status(0);

        output.stdout.lines().map(str::to_owned).collect::<Vec<_>>()
    };

    assert_eq!(listed("a"), [checkout_id(1)]);
    assert_eq!(listed("b"), [checkout_id(1), "1".to_owned()]);
}
