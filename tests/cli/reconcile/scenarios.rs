//! One test for each way that a saga can fail or be reconciled.

use super::*;
use crate::support::screens::Screens;

/// The verdict on an error text.
fn classify_error(text: &str, extra_args: &[&str]) -> Value {
    let args = ["classify", "--stdin", "-o", "json"];
    let output = Whizbang::without_database()
        .stdin(text)
        .args(args)
        .args(extra_args)
        .run();
    rows(&output.expect_status(0))[0]["verdict"].clone()
}

#[suite::test]
fn a_transient_step_error_is_retried_within_its_deadline() {
    let unavailable = "System.Net.Http.HttpRequestException: 503 (Service Unavailable)";
    assert_eq!(classify_error(unavailable, &["--attempts", "2"]), "retry");
    let late = classify_error(
        unavailable,
        &["--attempts", "2", "--deadline", "2020-01-01T00:00:00Z"],
    );
    assert_ne!(late, "retry");
}

#[suite::test]
fn a_business_reject_is_compensated_at_once() {
    let declined = "System.Net.Http.HttpRequestException: 402 (Payment Required): card declined";
    assert_eq!(classify_error(declined, &["--attempts", "1"]), "compensate");
}

#[suite::test]
fn a_poison_payload_is_quarantined() {
    let wrong = "System.Net.Http.HttpRequestException: 400 (Bad Request)";
    assert_eq!(
        classify_error(wrong, &["--attempts", "6", "--seen-before", "5"]),
        "quarantine"
    );
}

#[suite::test]
async fn a_partial_completion_is_compensated_by_policy() {
    let (db, id) = database_with_checkout("PAID").await;

    reconcile(&db, &config_with_policy("compensate"), APPLY).expect_status(0);

    assert_eq!(
        db.scalar::<String>(&format!("SELECT state FROM checkouts WHERE id = '{id}'"))
            .await,
        "COMPENSATED"
    );
}

#[suite::test]
async fn a_compensation_failure_is_recorded_as_such_and_pages() {
    let mut screens = Screens::new();
    let (db, _) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let config = job_config(
        "settle = \"1ms\"\nrepair = \"compensate\"",
        &script(dir.path(), "exit 1"),
    );

    reconcile(&db, &config, APPLY).expect_status(1);

    let check = Whizbang::new(&db)
        .config(&config)
        .args(["check", "compensation-failed"])
        .run();
    screens.add(&check.expect_status(2));
}

#[suite::test]
async fn a_duplicate_delivery_causes_no_second_repair() {
    let (db, id) = database_with_checkout("PAID").await;
    let args = ["saga", "compensate", &id, "--reason", "r", "--yes"];
    let program = Whizbang::new(&db)
        .config(&config_with_policy("compensate"))
        .args(args);

    program.run().expect_status(0);
    program.run().expect_status(6);
    reconcile(&db, &config_with_policy("compensate"), APPLY).expect_status(0);

    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 1);
    assert_ne!(
        classify_error(
            "Shop.DuplicateMessageException: seen before",
            &["--attempts", "9"]
        ),
        "quarantine"
    );
}

#[suite::test]
async fn a_lost_event_is_found_by_time_and_settled_by_probes() {
    let (db, id) = database_with_checkout("WAITING").await;
    let stuck = Whizbang::new(&db)
        .config(&config_with_policy("human"))
        .args(["saga", "stuck", "-o", "ids"])
        .run();
    assert_eq!(stuck.expect_status(0).stdout.trim(), id);

    let output = reconcile(&db, &config_with_policy("human"), &[]).expect_status(0);
    assert_eq!(rows(&output)[0]["probes"], json!(["payment durable"]));
}

#[suite::test]
async fn a_lease_skew_is_refused_by_the_version() {
    let (db, id) = database_with_checkout("PAID").await;
    // Another driver writes while the participants are asked.
    let moves = "WITH moved AS (SELECT 1) SELECT count(*) > 0 AS durable FROM captures \
                 WHERE checkout = $1::uuid";
    let config = config_with_policy("compensate").replace(
        "SELECT count(*) > 0 AS durable, count(*) < 2 AS unique, count(*) AS captures \
         FROM captures WHERE checkout = $1::uuid",
        &format!("{moves} AND pg_sleep(0.6) IS NOT NULL"),
    );

    let args = [
        "saga",
        "compensate",
        &id,
        "--reason",
        "r",
        "--yes",
        "-o",
        "json",
    ];
    let program = Whizbang::new(&db).config(&config).args(args);
    let running = program.spawn();
    db.wait_until(
        "SELECT EXISTS (SELECT FROM whizbang_operator.operations WHERE action = 'compensate')",
    )
    .await;
    db.execute("UPDATE checkouts SET version = version + 1")
        .await;

    assert_eq!(rows(&running.wait().expect_status(6))[0]["code"], "moved");
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);
}

#[suite::test]
async fn a_zombie_is_swept() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("RUNNING").await;
    checkout(2, "RUNNING").insert(&db).await;

    let output = reconcile(&db, &config_with_policy("human"), &[]).expect_status(0);
    assert_eq!(rows(&output).len(), 1);
    assert_eq!(rows(&output)[0]["saga_id"], json!(id));
    screens.add_field(&output, "/data/0/wrong");
}

#[suite::test]
async fn the_timeout_sweeper_leaves_a_saga_its_settle_time() {
    let (db, _) = database_with_checkout("PAID").await;
    let patient = config_with_policy("compensate").replace("settle = \"1ms\"", "settle = \"1d\"");
    assert_eq!(
        rows(&reconcile(&db, &patient, APPLY).expect_status(0)).len(),
        0
    );
}

#[suite::test]
async fn the_probe_decides_rather_than_the_age() {
    let (db, _) = database_with_checkout("WAITING").await;
    let config = format!("{}{COMPLETE}", config_with_policy("probe-and-complete"));
    let doubtful = config.replace("count(*) < 2 AS unique, ", "");
    let output = reconcile(&db, &doubtful, APPLY).expect_status(0);
    assert_eq!(rows(&output)[0]["repair"], "human", "{}", output.stdout);

    reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(
        db.scalar::<String>("SELECT state FROM checkouts").await,
        "COMPLETED"
    );
}

#[suite::test]
async fn an_orphaned_participant_row_is_left_to_a_person() {
    let (db, _) = database_with_checkout("COMPLETED").await;
    let orphan = checkout_id(77);
    db.execute(&format!("INSERT INTO captures VALUES ('{orphan}', 5)"))
        .await;

    let invariant = r#"
[[invariant]]
name = "captured-without-order"
saga = "checkout"
repair = "compensate"
query = "SELECT checkout AS saga_id FROM captures WHERE checkout NOT IN (SELECT id FROM checkouts)"
"#;

    let output = reconcile(
        &db,
        &format!("{}{invariant}", config_with_policy("compensate")),
        APPLY,
    )
    .expect_status(0);
    let row = &rows(&output)[0];
    assert_eq!(row["saga_id"], json!(orphan));
    assert_eq!(row["repair"], "human");
    assert_eq!(row["state"], Value::Null);
}

#[suite::test]
async fn a_manual_compensation_is_audited() {
    let (db, id) = database_with_checkout("ON_HOLD").await;
    let args = [
        "saga",
        "compensate",
        &id,
        "--reason",
        "customer called",
        "--ticket",
        "T-1",
        "--yes",
    ];

    Whizbang::new(&db)
        .config(&config_with_policy("human"))
        .args(args)
        .run()
        .expect_status(0);

    let record: Value = db
        .scalar("SELECT body::jsonb FROM whizbang_operator.audit ORDER BY sequence DESC LIMIT 1")
        .await;
    assert_eq!(record["reason"], "customer called");
    assert_eq!(record["parameters"]["saga_id"], json!(id));
}
