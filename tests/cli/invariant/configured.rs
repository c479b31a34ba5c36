//! Invariants from the configuration. A bad query breaks only its own invariant.

use serde_json::{Value, json};

use super::invariant_row;
use crate::support::command::Whizbang;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::screens::Screens;

/// A command whose configuration has these invariants.
fn whizbang(db: &TestDatabase, invariants: &str) -> Whizbang {
    Whizbang::new(db).config(invariants)
}

const SHIPPED_WITHOUT_PAID: &str = r#"
[[invariant]]
name = "shipped-without-paid"
query = """SELECT saga_id, state, shipped_at FROM checkout \
           WHERE shipped_at IS NOT NULL AND captured_at IS NULL"""
severity = "critical"
repair = "human"
saga = "checkout"
"#;

async fn create_checkout_table(db: &TestDatabase) {
    db.execute(&format!(
        "CREATE TABLE {SCHEMA}.checkout (saga_id text PRIMARY KEY, state text, amount numeric, \
         captured_at timestamptz, shipped_at timestamptz)"
    ))
    .await;
}

#[suite::test(any_era)]
async fn shipped_without_paid_is_illegal_in_every_state(db: TestDatabase) {
    create_checkout_table(&db).await;
    for state in [
        "RUNNING",
        "WAITING",
        "COMPLETED",
        "FAILED",
        "COMPENSATING",
        "COMPENSATION_FAILED",
    ] {
        for (paid, shipped) in [(false, false), (true, false), (true, true), (false, true)] {
            db.execute(&format!(
                "TRUNCATE {SCHEMA}.checkout;
                   INSERT INTO {SCHEMA}.checkout VALUES ('o-1', '{state}', 12.50,
                 CASE WHEN {paid} THEN now() END, CASE WHEN {shipped} THEN now() END)"
            ))
            .await;

            let args = [
                "invariant",
                "check",
                "shipped-without-paid",
                "--no-record",
                "-o",
                "json",
            ];
            let output = whizbang(&db, SHIPPED_WITHOUT_PAID).args(args).run();
            let illegal = shipped && !paid;
            assert_eq!(
                output.status,
                i32::from(illegal),
                "{state} {paid} {shipped}: {output:#?}"
            );

            let keys = if illegal { json!(["o-1"]) } else { json!([]) };
            assert_eq!(
                invariant_row(&output.json(), "shipped-without-paid")["keys"],
                keys
            );
        }
    }
}

#[suite::test(any_era)]
async fn a_bad_query_breaks_only_itself(db: TestDatabase) {
    create_checkout_table(&db).await;
    let bad = [
        ("no-sql", "SELEC 1"),
        ("no-table", "SELECT key FROM nowhere"),
        ("no-key", "SELECT 1 AS id"),
        ("null-key", "SELECT NULL AS key"),
        ("writes", "DELETE FROM checkout RETURNING saga_id"),
        (
            "writes-inside",
            "WITH gone AS (DELETE FROM checkout RETURNING saga_id) SELECT saga_id FROM gone",
        ),
        ("two", "SELECT 1 AS key; SELECT 2 AS key"),
        ("divides", "SELECT 1 / 0 AS key"),
        ("sleeps", "SELECT pg_sleep(60)::text AS key"),
        ("escapes", "SELECT 1 AS key) AS q; COMMIT; SELECT (1"),
        (
            "ends-its-session",
            "SELECT pg_terminate_backend(pg_backend_pid())::text AS key",
        ),
    ];

    let sections = bad.iter().map(|(name, query)| {
        format!("[[invariant]]\nname = '{name}'\nquery = '{query}'\ntimeout = '300ms'\n")
    });
    let config: String = sections.chain([SHIPPED_WITHOUT_PAID.to_owned()]).collect();
    db.execute(&format!(
        "INSERT INTO {SCHEMA}.checkout VALUES ('o-1', 'RUNNING', 1, now(), now())"
    ))
    .await;

    let args = ["invariant", "check", "-o", "json"];
    let output = whizbang(&db, &config).args(args).run();
    assert_eq!(output.status, 3, "{output:#?}");

    let report = output.json();
    for (name, _) in bad {
        let line = invariant_row(&report, name);
        assert_eq!(line["verdict"], "unknown", "{line}");
        assert!(
            line["error"].as_str().is_some_and(|error| error.len() > 10),
            "{line}"
        );
        assert_eq!(line["violations"], Value::Null);
    }

    assert_eq!(
        invariant_row(&report, "shipped-without-paid")["verdict"],
        "holds"
    );
    assert_eq!(report["summary"]["unknown"], bad.len());
    assert_eq!(
        db.scalar::<i64>(&format!("SELECT count(*) FROM {SCHEMA}.checkout"))
            .await,
        1
    );

    let list = whizbang(&db, &config)
        .args(["invariant", "list", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    assert_eq!(invariant_row(&list, "sleeps")["verdict"], "unknown");
    assert_eq!(
        invariant_row(&list, "shipped-without-paid")["verdict"],
        "holds"
    );

    // A violation outranks an unknown result.
    db.execute(&format!("UPDATE {SCHEMA}.checkout SET captured_at = NULL"))
        .await;
    whizbang(&db, &config).args(args).run().expect_status(1);
}

#[suite::test(era(V0_1024))]
async fn long_query_output_is_truncated(db: TestDatabase) {
    let long =
        "[[invariant]]\nname = 'long'\nquery = \"SELECT 1 AS key, repeat('x', 1000000) AS x\"\n";

    let output = whizbang(&db, long)
        .args(["invariant", "check", "long"])
        .run()
        .expect_status(1);

    assert!(output.stdout.len() < 10_000);

    let kept: i32 = db
        .scalar("SELECT length(details::text) FROM whizbang_operator.findings")
        .await;
    assert!(kept < 10_000, "{kept}");
}

#[suite::test(era(V0_1024))]
async fn an_unknown_name_lists_the_valid_ones(db: TestDatabase) {
    let mut screens = Screens::new();

    let output = whizbang(&db, SHIPPED_WITHOUT_PAID)
        .args(["invariant", "check", "shiped"])
        .run()
        .expect_status(2);

    screens.add(&output);
}

#[suite::test(era(V0_1024))]
async fn an_invariant_of_other_profiles_does_not_hold_here(db: TestDatabase) {
    let config = format!(
        "[profile.here]\nurl = '{url}'\n[profile.there]\nurl = '{url}'\n
         [[invariant]]\nname = 'here'\nquery = 'SELECT 1 AS key WHERE false'\nprofiles = ['here']\n
         [[invariant]]\nname = 'there'\nquery = 'SELECT 1 AS key'\nprofiles = ['there']\n
         [[invariant]]\nname = 'everywhere'\nquery = 'SELECT 1 AS key WHERE false'",
        url = db.operator_url()
    );

    let names = |args: &[&str]| {
        let program = Whizbang::new(&db).config(&config);
        let program = if args.is_empty() {
            program
        } else {
            program.without_env("WHIZBANG_DATABASE_URL")
        };
        let output = program
            .args(["invariant", "list", "-o", "ids"])
            .args(args)
            .run()
            .expect_status(0);
        let names: Vec<String> = output.stdout.lines().map(str::to_owned).collect();

        names[..names.len() - 10].join(" ")
    };

    assert_eq!(names(&["--profile", "here"]), "here everywhere");
    assert_eq!(names(&["--profile", "there"]), "there everywhere");
    assert_eq!(names(&[]), "everywhere", "a URL is no profile");
}

#[suite::test(era(V0_1024))]
async fn invariants_in_a_broken_configuration_are_not_silently_skipped(db: TestDatabase) {
    let mut screens = Screens::new();

    let output = whizbang(&db, "[[invariant]]\nname = 'x'")
        .args(["invariant", "check"])
        .run()
        .expect_status(78);

    screens.add(&output);
}

#[suite::test]
async fn people_see_the_worst_result_first() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::V0_1024).await;
    let config = r#"
[[invariant]]
name = "untidy"
query = "SELECT 'a' AS key, 2 AS spare_parts"
severity = "warning"

[[invariant]]
name = "broken"
query = "SELECT 1 AS id"

[[invariant]]
name = "overcharged"
query = "SELECT * FROM (VALUES ('b', 0.10, 'EUR'), ('c', 7, 'USD')) AS v (key, amount, currency)"
"#;

    let check = Whizbang::new(&db)
        .config(config)
        .args(["invariant", "check", "--no-record"])
        .args(["untidy", "broken", "overcharged"]);
    screens.add(&check.run_on_terminal().expect_status(1));
}
