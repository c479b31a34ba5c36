//! `saga complete`: it needs an approver and proof of every effect, and happens once.

use serde_json::{Value, json};
use sqlx::{Connection, Executor};

use super::repair::{database_with_checkout, sql_compensation_config};
use crate::migrate::{migrate, psql};
use crate::saga::repair::with_job_keys;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

fn run(db: &TestDatabase, url: &str, args: &[&str]) -> Output {
    let program = Whizbang::new(db)
        .env("WHIZBANG_DATABASE_URL", url)
        .config(&sql_compensation_config());
    program
        .args(args)
        .args(["--reason", "paid and shipped", "-o", "json"])
        .run()
}

/// Creates a role that may approve, and returns its URL.
async fn create_approver(db: &TestDatabase) -> String {
    let (role, url) = db.create_role().await;
    for more in [&[][..], &["--approver"]] {
        let grants = migrate(db, &[&["grants", "--role", &role], more].concat()).expect_status(0);
        psql(db, &grants.stdout).expect_status(0);
    }
    url
}

/// Plans the completion and returns the id of its operation.
async fn plan_completion(db: &TestDatabase, id: &str) -> String {
    let output = run(db, &db.operator_url(), &["saga", "complete", id, "--yes"]).expect_status(5);
    output.assert_stderr_contains("whizbang operation approve");

    db.scalar(
        "SELECT operation_id::text FROM whizbang_operator.operations ORDER BY started_at DESC \
         LIMIT 1",
    )
    .await
}

async fn plan_and_approve(db: &TestDatabase, id: &str) -> String {
    let operation = plan_completion(db, id).await;
    run(
        db,
        &create_approver(db).await,
        &["operation", "approve", &operation, "--yes"],
    )
    .expect_status(0);
    operation
}

async fn fetch_checkout_state(db: &TestDatabase) -> String {
    db.scalar("SELECT state FROM checkouts").await
}

#[suite::test(quick)]
async fn completing_a_saga_needs_approval() {
    let (db, id) = database_with_checkout("WAITING").await;
    let operation = plan_completion(&db, &id).await;
    let apply = ["operation", "apply", &operation, "--yes"];
    run(&db, &db.operator_url(), &apply).expect_status(5);

    run(
        &db,
        &db.operator_url(),
        &["operation", "approve", &operation, "--yes"],
    )
    .expect_status(9);

    assert_eq!(fetch_checkout_state(&db).await, "WAITING");

    let approver = create_approver(&db).await;
    run(
        &db,
        &approver,
        &["operation", "approve", &operation, "--yes"],
    )
    .expect_status(0);
    let done = run(&db, &db.operator_url(), &apply).expect_status(0).json();
    assert_eq!(done["data"][0]["result"], "done");
    assert_eq!(fetch_checkout_state(&db).await.as_str(), "COMPLETED");

    run(&db, &db.operator_url(), &apply).expect_status(6);
    assert_eq!(
        db.scalar::<i64>("SELECT version FROM checkouts").await,
        4,
        "once"
    );

    let record: Value = db
        .scalar("SELECT body::jsonb FROM whizbang_operator.audit ORDER BY sequence DESC LIMIT 1")
        .await;
    assert_eq!(
        record["by"]["probes"]["after"],
        json!({"payment": "durable"})
    );

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test]
async fn a_compensation_warns_if_the_saga_could_be_completed_or_is_about_to_be() {
    let (db, id) = database_with_checkout("WAITING").await;
    let warnings = || {
        let preview = ["saga", "compensate", &id, "--dry-run"];
        let report = run(&db, &db.operator_url(), &preview).json();
        report["data"][0]["warnings"].to_string()
    };
    assert!(warnings().contains("saga complete"), "{}", warnings());

    let compensate = Whizbang::new(&db).config(&sql_compensation_config()).args([
        "saga",
        "compensate",
        &id,
        "--reason",
        "r",
    ]);
    let mut terminal = compensate.spawn_on_terminal();
    terminal.expect("Every step succeeded");
    terminal.expect("[y/N]");
    terminal.send_line("n");
    terminal.finish().expect_status(5);

    let operation = plan_completion(&db, &id).await;
    assert!(warnings().contains(&operation), "{}", warnings());

    db.execute("DELETE FROM captures").await;
    assert!(!warnings().contains("saga complete"), "{}", warnings());
}

#[suite::test]
async fn reconcile_leaves_a_planned_completion_to_its_approver() {
    let (db, id) = database_with_checkout("WAITING").await;
    let operation = plan_completion(&db, &id).await;

    let policy = "repair = 'probe-and-complete'\nsettle =";
    let reconcile = Whizbang::new(&db)
        .config(&with_job_keys(&sql_compensation_config()).replace("settle =", policy))
        .args(["reconcile", "checkout", "--apply", "--reason", "r"]);

    let output = reconcile.run().expect_status(0);

    output.assert_stdout_contains(&operation[operation.len() - 8..]);
    assert_eq!(fetch_checkout_state(&db).await, "WAITING");
}

#[suite::test]
async fn an_approval_covers_only_the_saga_version_that_was_planned() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("WAITING").await;
    let operation = plan_and_approve(&db, &id).await;
    db.execute("UPDATE checkouts SET version = 9").await;

    let apply = ["operation", "apply", &operation, "--yes"];
    let output = run(&db, &db.operator_url(), &apply).expect_status(6);
    screens.add_stderr(&output);

    // Nothing was started, so the approval is still valid.
    db.execute("UPDATE checkouts SET version = 3").await;
    run(&db, &db.operator_url(), &apply).expect_status(0);
    assert_eq!(fetch_checkout_state(&db).await, "COMPLETED");
}

#[suite::test]
async fn an_approval_does_not_cover_a_saga_that_changed_without_a_new_version() {
    let (db, id) = database_with_checkout("WAITING").await;
    let operation = plan_and_approve(&db, &id).await;
    let apply = ["operation", "apply", &operation, "--yes"];
    db.execute("UPDATE checkouts SET state = 'PAID'").await;
    assert!(
        run(&db, &db.operator_url(), &apply)
            .expect_status(6)
            .stderr
            .contains("has changed")
    );

    db.execute("UPDATE checkouts SET state = 'WAITING'").await;
    run(&db, &db.operator_url(), &apply).expect_status(0);
}

#[suite::test]
async fn cancelling_stops_a_started_repair_or_says_that_it_is_too_late() {
    for is_too_late in [false, true] {
        let (db, id) = database_with_checkout("PAID").await;
        db.execute(
            "INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('compensate', 0)",
        )
        .await;

        // A compensation probes between its start and its effect, and again afterwards. One of them
        // waits for this lock.
        let pause = format!(
            "FROM captures WHERE checkout = $1::uuid AND (SELECT \
             count(pg_advisory_xact_lock_shared(7)) FROM whizbang_operator.repairs WHERE state = \
             '{}') >= 0",
            if is_too_late { "made" } else { "started" }
        );

        let config = sql_compensation_config().replace(
            "AS captures FROM captures WHERE checkout = $1::uuid",
            &format!("AS captures {pause}"),
        );
        let command = |args: &[&str]| {
            Whizbang::new(&db)
                .config(&config)
                .args(args)
                .args(["--reason", "r", "--yes"])
        };
        command(&["saga", "compensate", &id]).run().expect_status(5);

        let operation: String = db
            .scalar("SELECT operation_id::text FROM whizbang_operator.operations")
            .await;
        run(
            &db,
            &create_approver(&db).await,
            &["operation", "approve", &operation, "--yes"],
        )
        .expect_status(0);

        let mut blocker = sqlx::PgConnection::connect(&db.url()).await.unwrap();
        blocker.execute("SELECT pg_advisory_lock(7)").await.unwrap();
        let apply = command(&["operation", "apply", &operation, "--lock-timeout", "1m"]);
        let applying = apply.spawn();
        db.wait_until(
            "SELECT count(*) > 0 FROM pg_stat_activity \
             WHERE datname = current_database() AND wait_event = 'advisory'",
        )
        .await;

        let cancelled = command(&["operation", "cancel", &operation]).run();
        blocker.close().await.unwrap();
        let expected = if is_too_late {
            (6, 0, "COMPENSATED")
        } else {
            (0, 6, "PAID")
        };
        assert_eq!(
            (
                cancelled.status,
                applying.wait().status,
                fetch_checkout_state(&db).await.as_str()
            ),
            expected,
            "{cancelled:#?}"
        );
    }
}

#[suite::test]
async fn a_saga_with_an_effect_that_is_not_proved_is_not_even_planned() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("WAITING").await;
    for change in [
        "INSERT INTO captures SELECT * FROM captures",
        "DELETE FROM captures",
        "UPDATE checkouts SET state = 'FAILED'",
    ] {
        db.execute(change).await;
        let output =
            run(&db, &db.operator_url(), &["saga", "complete", &id, "--yes"]).expect_status(6);
        screens.add_stderr(&output);
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test]
async fn break_glass_completes_a_saga_without_approval_and_is_recorded() {
    let (db, id) = database_with_checkout("WAITING").await;
    run(
        &db,
        &db.operator_url(),
        &["saga", "complete", &id, "--yes", "--break-glass"],
    )
    .expect_status(0);

    assert_eq!(fetch_checkout_state(&db).await, "COMPLETED");

    let record: Value = db
        .scalar("SELECT to_jsonb(o) FROM whizbang_operator.operations AS o")
        .await;
    assert_eq!(record["action"], "complete");
    assert!(!record["glass_broken_at"].is_null());
}

#[suite::test]
async fn a_compensation_needs_approval_if_the_policy_requires_it() {
    let (db, id) = database_with_checkout("PAID").await;
    let set = [
        "policy",
        "set",
        "compensate",
        "--over",
        "0",
        "--reason",
        "money",
        "--yes",
    ];

    Whizbang::new(&db)
        .by_owner()
        .args(set)
        .run()
        .expect_status(0);

    run(
        &db,
        &db.operator_url(),
        &["saga", "compensate", &id, "--yes"],
    )
    .expect_status(5);

    assert_eq!(fetch_checkout_state(&db).await.as_str(), "PAID");
    assert_eq!(count_refunds(&db).await, 0);

    let operation: String = db
        .scalar(
            "SELECT operation_id::text FROM whizbang_operator.operations \
             WHERE action = 'compensate'",
        )
        .await;

    let approver = create_approver(&db).await;
    run(
        &db,
        &approver,
        &["operation", "approve", &operation, "--yes"],
    )
    .expect_status(0);
    run(
        &db,
        &db.operator_url(),
        &["operation", "apply", &operation, "--yes"],
    )
    .expect_status(0);

    assert_eq!(fetch_checkout_state(&db).await.as_str(), "COMPENSATED");
    assert_eq!(count_refunds(&db).await, 1);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

async fn count_refunds(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM refunds").await
}

#[suite::test]
async fn a_job_that_needs_approval_repairs_nothing() {
    let mut screens = Screens::new();
    let (db, _) = database_with_checkout("PAID").await;
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('reconcile', 0)")
        .await;

    let config = with_job_keys(&sql_compensation_config())
        .replace("messages = ", "repair = \"compensate\"\nmessages = ");

    let output = Whizbang::new(&db)
        .config(&config)
        .args(["reconcile", "checkout", "--apply", "--yes"])
        .args(["--reason", "r", "-o", "json"])
        .run()
        .expect_status(3);

    screens.add_field(&output, "/data/0/message");
    assert_eq!(fetch_checkout_state(&db).await.as_str(), "PAID");
    assert_eq!(count_refunds(&db).await, 0);
}
