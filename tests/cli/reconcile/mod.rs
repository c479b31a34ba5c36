//! `reconcile`: what it finds, proposes and repairs.

use serde_json::{Value, json};

use crate::saga::repair::{
    COMPLETE, LOCKED_SQL, REFUND, database_with_checkout, insert_captured_checkout, job_config,
    logged_keys, script,
};
use crate::saga::{checkout, checkout_id, rows};
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

mod aftermath;
mod bad_nights;
mod chaos;
mod guesses;
mod ledger;
mod listed;
mod missing_keys;
mod posts;
mod quiet;
mod scenarios;
mod screens;
mod stopped_jobs;
mod week;

/// A configuration with this repair policy, which applies right after the deadline.
fn config_with_policy(policy: &str) -> String {
    job_config(
        &format!("settle = \"1ms\"\nrepair = \"{policy}\""),
        &format!("sql = \"{REFUND}\""),
    )
}

fn reconcile(db: &TestDatabase, config: &str, extra_args: &[&str]) -> Output {
    let mut args = vec!["reconcile", "checkout", "--rate", "1000", "-o", "json"];
    args.extend(extra_args);
    if args.contains(&"--apply") && !args.contains(&"--yes") {
        args.push("--yes");
    }
    Whizbang::new(db).config(config).args(args).run()
}

const APPLY: &[&str] = &[
    "--apply",
    "--max-repairs",
    "10",
    "--reason",
    "nightly",
    "--yes",
];

#[suite::test(quick)]
async fn a_saga_past_its_deadline_is_proposed_and_then_repaired_once() {
    let (db, id) = database_with_checkout("PAID").await;
    insert_captured_checkout(&db, 2, "COMPLETED").await;
    checkout(3, "PAID").insert(&db).await;

    let config = config_with_policy("compensate");
    let proposed = reconcile(&db, &config, &[]).expect_status(0);
    let row = &rows(&proposed)[0];
    assert_eq!(rows(&proposed).len(), 1);
    assert_eq!(row["saga_id"], json!(id));
    assert_eq!(row["repair"], "compensate");
    assert_eq!(row["probes"], json!(["payment durable"]));
    assert_eq!(row["result"], Value::Null);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);

    let applied = reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(rows(&applied)[0]["result"], "done", "{}", applied.stdout);
    assert_eq!(
        db.scalar::<String>("SELECT state FROM whizbang_operator.findings")
            .await,
        "closed"
    );

    let again = reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(rows(&again).len(), 0, "{}", again.stdout);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 1);
}

#[suite::test]
async fn a_participant_that_is_down_stops_all_repairs() {
    let mut screens = Screens::new();
    let (db, _) = database_with_checkout("PAID").await;
    for n in 2..=8 {
        insert_captured_checkout(&db, n, "PAID").await;
    }

    // Six of the eight probes get no answer.
    let silent = format!(
        "CASE WHEN $1::text >= '{}' THEN NULL ELSE count(*) > 0 END AS durable",
        checkout_id(3)
    );
    let config = config_with_policy("compensate").replace("count(*) > 0 AS durable", &silent);

    // A command is suggested only if it would be accepted, and then in full.
    let advice = "--apply --max-repairs";
    let proposed = reconcile(&db, &config, &["--dry-run"]).expect_status(1);
    assert!(!proposed.stderr.contains(advice), "{}", proposed.stderr);

    let output = reconcile(&db, &config, APPLY).expect_status(1);
    assert_eq!(output.json()["summary"]["applied"], false);
    screens.add_stderr(&output);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);

    let proposed = reconcile(&db, &config, &["--max-unknown", "80%"]).expect_status(0);
    proposed.assert_stderr_contains(&format!("{advice} 2`"));

    let output =
        reconcile(&db, &config, &[APPLY, &["--max-unknown", "80%"]].concat()).expect_status(0);
    assert_eq!(output.json()["summary"]["wait"], 6);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 2);
}

#[suite::test]
async fn max_repairs_limits_the_repairs() {
    let (db, _) = database_with_checkout("PAID").await;
    insert_captured_checkout(&db, 2, "PAID").await;
    insert_captured_checkout(&db, 3, "PAID").await;

    let args = ["--apply", "--max-repairs", "2", "--reason", "r"];
    reconcile(&db, &config_with_policy("compensate"), &args).expect_status(3);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 2);

    reconcile(
        &db,
        &config_with_policy("compensate"),
        &["--apply", "--expect", "2", "--reason", "r"],
    )
    .expect_status(6);

    reconcile(
        &db,
        &config_with_policy("compensate"),
        &["--apply", "--dry-run"],
    )
    .expect_status(0);
    reconcile(&db, &config_with_policy("compensate"), &["--apply"]).expect_status(2);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 2);
}

#[suite::test]
async fn concurrent_reconcilers_repair_once() {
    let (db, _) = database_with_checkout("PAID").await;
    let sql = REFUND.replace(
        "WHERE id = $1::uuid",
        "FROM (SELECT pg_sleep(1.5)) AS slowly WHERE id = $1::uuid",
    );
    let config = job_config(
        "settle = \"1ms\"\nrepair = \"compensate\"",
        &format!("sql = \"{sql}\""),
    );
    let program = Whizbang::new(&db)
        .config(&config)
        .args(["reconcile", "checkout"])
        .args(APPLY);

    let first = program.spawn();
    db.wait_until(LOCKED_SQL).await;
    reconcile(&db, &config, APPLY).expect_status(6);
    reconcile(&db, &config, &[APPLY, &["--skip-if-running"]].concat()).expect_status(0);
    first.wait().expect_status(0);

    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 1);
}

/// An invariant that is violated by a checkout that was shipped but not paid.
const SHIPPED: &str = r#"
[[invariant]]
name = "shipped-without-paid"
saga = "checkout"
repair = "POLICY"
query = """SELECT id AS saga_id, state FROM checkouts AS c \
           WHERE state = 'SHIPPED' AND NOT EXISTS (SELECT FROM captures WHERE checkout = c.id)"""
"#;

#[suite::test]
async fn an_open_finding_is_repaired_by_the_policy_of_its_invariant_unless_resolved() {
    let (db, _) = database_with_checkout("COMPLETED").await;
    let id = checkout(2, "SHIPPED").insert(&db).await;
    let with = |policy: &str| {
        format!(
            "{}{}",
            config_with_policy("human"),
            SHIPPED.replace("POLICY", policy)
        )
    };

    let output = reconcile(&db, &with("human"), APPLY).expect_status(0);
    assert_eq!(rows(&output)[0]["saga_id"], json!(id));
    assert_eq!(rows(&output)[0]["repair"], "human");

    let output = reconcile(&db, &with("compensate"), &[]).expect_status(0);
    assert_eq!(rows(&output)[0]["repair"], "compensate");
    assert_eq!(rows(&output)[0]["invariant"], "shipped-without-paid");

    let finding: String = db
        .scalar("SELECT finding_id::text FROM whizbang_operator.findings WHERE state = 'open'")
        .await;
    let args = [
        "finding",
        "resolve",
        &finding,
        "--evidence",
        "paid in cash",
        "--reason",
        "r",
        "--yes",
    ];
    Whizbang::new(&db).args(args).run().expect_status(0);
    assert_eq!(
        rows(&reconcile(&db, &with("compensate"), APPLY).expect_status(0)).len(),
        0
    );
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);
}

#[suite::test]
async fn an_uncheckable_invariant_prevents_repairs_it_might_govern() {
    let (db, _) = database_with_checkout("PAID").await;
    let broken = SHIPPED
        .replace("POLICY", "human")
        .replace("FROM checkouts", "FROM gone");
    let config = format!("{}{broken}", config_with_policy("compensate"));

    let output = reconcile(&db, &config, APPLY).expect_status(78);

    output.assert_stderr_contains("shipped-without-paid");
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);

    let proposed = reconcile(&db, &config, &[]).expect_status(3);
    proposed.assert_stderr_contains("shipped-without-paid");
    assert!(!proposed.stderr.contains("--apply"), "{}", proposed.stderr);
}

#[suite::test]
async fn a_duplicated_saga_is_skipped_without_blocking_others() {
    let mut screens = Screens::new();
    let (db, twice) = database_with_checkout("PAID").await;
    insert_captured_checkout(&db, 2, "PAID").await;

    let doubling =
        format!("FROM checkouts JOIN generate_series(1, 2) AS n ON n = 1 OR id = '{twice}'");
    let config =
        config_with_policy("compensate").replace("FROM checkouts -- all of them", &doubling);
    let output = reconcile(&db, &config, APPLY).expect_status(3);
    let results: Vec<Value> = rows(&output)
        .iter()
        .map(|row| row["result"].clone())
        .collect();
    assert_eq!(results, ["skipped", "done"], "{}", output.stdout);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 1);

    let by_hand = ["saga", "compensate", &twice, "--reason", "r", "--yes"];
    let output = Whizbang::new(&db)
        .config(&config)
        .args(by_hand)
        .run()
        .expect_status(6);

    screens.add(&output);
}

#[suite::test]
async fn a_saga_without_an_id_harms_no_other() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("PAID").await;
    insert_captured_checkout(&db, 2, "PAID").await;

    let nameless_sql = format!("SELECT nullif(id, '{}') AS saga_id", checkout_id(2));
    let config = config_with_policy("compensate").replace("SELECT id AS saga_id", &nameless_sql);
    let output = reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(rows(&output).len(), 1);
    assert_eq!(rows(&output)[0]["saga_id"], json!(id));
    assert_eq!(output.json()["summary"]["overdue_unknown"], 1);

    let list = Whizbang::new(&db)
        .config(&config)
        .args(["saga", "list"])
        .run()
        .expect_status(0);
    screens.add_stderr(&list);
}

#[suite::test]
async fn on_a_terminal_repairs_need_a_yes() {
    let (db, _) = database_with_checkout("PAID").await;
    for (answer, status, refunds) in [("n", 5, 0), ("y", 0, 1)] {
        let program = Whizbang::new(&db)
            .config(&config_with_policy("compensate"))
            .args(["reconcile", "checkout", "--apply", "--reason", "r"]);
        let mut terminal = program.spawn_on_terminal();
        terminal.expect("12.50 EUR");
        terminal.expect("Continue?");
        terminal.send_line(answer);
        assert_eq!(terminal.finish().status, status);
        assert_eq!(
            db.scalar::<i64>("SELECT count(*) FROM refunds").await,
            refunds
        );
    }
}

#[suite::test]
async fn the_prompt_counts_the_repairs_that_exceed_the_limit() {
    let (db, _) = database_with_checkout("PAID").await;
    insert_captured_checkout(&db, 2, "PAID").await;
    let args = [
        "reconcile",
        "checkout",
        "--apply",
        "--max-repairs",
        "1",
        "--reason",
        "r",
    ];

    let program = Whizbang::new(&db)
        .config(&config_with_policy("compensate"))
        .args(args);
    let mut terminal = program.spawn_on_terminal();
    terminal.expect("--max-repairs");
    terminal.expect("Continue?");
    terminal.send_line("n");

    terminal.finish().expect_status(5);
}

#[suite::test]
async fn the_audit_log_lists_a_repair_under_its_own_action_too() {
    let (db, _) = database_with_checkout("PAID").await;
    reconcile(&db, &config_with_policy("compensate"), APPLY).expect_status(0);
    for (action, count) in [("compensate", 1), ("reconcile", 1), ("complete", 0)] {
        let listed = Whizbang::new(&db)
            .args(["audit", "list", "--action", action, "-o", "json"])
            .run();
        assert_eq!(rows(&listed).len(), count, "{action}");
    }
}
