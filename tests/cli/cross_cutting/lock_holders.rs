//! A session that keeps a lock in our schema is named by the change it blocks, and by `doctor`.

use serde_json::Value;
use sqlx::{Connection, Executor, PgConnection};

use super::failures::hold_lock;
use crate::support::change::change_because;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::release::Release;
use crate::support::screens::Screens;

const RECORD_LOOK: &str = "
    BEGIN;
    SELECT whizbang_operator.record_look(jsonb_build_object(
        'operation_id', gen_random_uuid(), 'service', 'orders_svc', 'actor', 'a', 'os_user', 'a',
        'host', 'h', 'reason', 'r', 'selection', '{}'::jsonb, 'argv', '[]'::jsonb,
        'tool_version', '0', 'era', 'C', 'environment', 'production'), 1)";

fn change(db: &TestDatabase, args: &[&str]) -> Whizbang {
    change_because(db, args, "x").args(["--lock-timeout", "100ms"])
}

fn lock_findings(db: &TestDatabase) -> Vec<Value> {
    let report = Whizbang::new(db).args(["doctor", "-o", "json"]).run();
    let mut findings = report.json()["data"].as_array().unwrap().clone();
    findings.retain(|finding| finding["check"] == "operator-locks");
    findings
}

async fn pid_of(session: &mut PgConnection) -> i32 {
    let pid = sqlx::query_scalar("SELECT pg_backend_pid()").fetch_one(session);
    pid.await.unwrap()
}

async fn assert_names(output: &Output, session: &mut PgConnection) {
    let pid = pid_of(session).await;
    output.assert_stderr_contains(&format!("pg_terminate_backend({pid})"));
}

#[suite::test(era(V0_1024))]
async fn a_reader_that_holds_the_audit_chain_is_named(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    assert_eq!(lock_findings(&db)[0]["status"], "ok");

    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db).args(["migrate", "grants", "--read-only", "--role", &role]);
    db.psql(&grants.run().stdout).expect_status(0);
    let mut reader = PgConnection::connect(&url).await.unwrap();
    reader
        .execute("SET application_name = 'psql'")
        .await
        .unwrap();
    reader.execute(RECORD_LOOK).await.unwrap();

    let hold = ["dlq", "hold", &letter];
    let blocked = change(&db, &hold).run().expect_status(6);
    assert_names(&blocked, &mut reader).await;
    screens.add_stderr(&blocked);

    // Only some roles can see when another role's transaction began.
    let by_owner = change(&db, &hold).by_owner().run().expect_status(6);
    by_owner.assert_stderr_contains("in a transaction for");

    let findings = lock_findings(&db);
    assert_eq!(findings.len(), 1, "{findings:#?}");
    assert_eq!(findings[0]["status"], "problem");
    screens.add_text("doctor", findings[0]["finding"].as_str().unwrap());

    db.execute(findings[0]["remedies"][1].as_str().unwrap())
        .await;
    Whizbang::new(&db)
        .args(hold)
        .args(["--reason", "x", "--yes"])
        .run()
        .expect_status(0);
}

#[suite::test(era(V0_1024))]
async fn a_session_that_only_waits_for_the_chain_is_not_named(db: TestDatabase) {
    const LOCK_CHAIN: &str = "SELECT FROM whizbang_operator.audit_head FOR UPDATE";

    let mut holder = hold_lock(&db, LOCK_CHAIN).await;
    let mut waiter = db.connect().await;
    let waiting = tokio::spawn(async move { waiter.execute(LOCK_CHAIN).await.map(drop) });
    db.wait_until(
        "SELECT count(*) = 1 FROM pg_stat_activity \
         WHERE datname = current_database() AND wait_event_type = 'Lock'",
    )
    .await;

    let findings = lock_findings(&db);

    let pid = pid_of(&mut holder).await;
    assert_eq!(findings.len(), 1, "{findings:#?}");
    assert_eq!(
        findings[0]["remedies"][1],
        format!("SELECT pg_terminate_backend({pid});")
    );
    drop(holder);
    waiting.await.unwrap().unwrap();
}

#[suite::test(full, era(V0_1024))]
async fn only_the_holder_of_this_operations_lock_is_named(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    let planned = Whizbang::new(&db)
        .args(["dlq", "hold", "--all", "--plan-only"])
        .args(["--reason", "x", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    let id = planned["summary"]["operation_id"].as_str().unwrap();

    let lock_sql = |id: &str| {
        format!(
            "SELECT pg_advisory_xact_lock(hashtext('whizbang_operator.operation'), \
             hashtext('{id}'))"
        )
    };
    let mut holder = hold_lock(&db, &lock_sql(id)).await;
    let _unrelated = hold_lock(&db, &lock_sql("another operation")).await;

    let blocked = change(&db, &["operation", "cancel", id])
        .run()
        .expect_status(6);

    assert_names(&blocked, &mut holder).await;
    assert_eq!(blocked.stderr.matches("pg_terminate_backend").count(), 1);
    assert_eq!(lock_findings(&db).len(), 2);
}

#[suite::test]
async fn a_migration_names_the_session_that_blocks_it() {
    let db = TestDatabase::from_release(Release::FIRST).await;
    let mut holder = hold_lock(
        &db,
        "LOCK TABLE whizbang_operator.operations IN ROW EXCLUSIVE MODE",
    )
    .await;

    let migrate = change(&db, &["migrate", "run"]).by_owner();

    assert_names(&migrate.run().expect_status(6), &mut holder).await;
}

#[suite::test(era(V0_1024))]
async fn doctor_reports_only_the_advisory_locks_that_are_ours(db: TestDatabase) {
    let keys = [
        ("hashtext('whizbang_operator migrations')", "warning"),
        ("hashtext('whizbang-cli findings'), 1", "warning"),
        ("4711", "ok"),
    ];

    for (key, status) in keys {
        let mut holder = hold_lock(&db, &format!("SELECT pg_advisory_xact_lock({key})")).await;
        assert_eq!(lock_findings(&db)[0]["status"], status, "{key}");
        holder.execute("ROLLBACK").await.unwrap();
    }
}
