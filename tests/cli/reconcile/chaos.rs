//! After any failure, each saga ends or has a failed compensation with a finding, and no repair is
//! made twice.

use nix::sys::signal::Signal;

use super::*;
use crate::saga::repair::{LOCKED_SQL, kill_while_holding_messages, wait_for_script};
use crate::support::screens::Screens;

/// Asserts that every saga has ended, or has an open finding for its failed compensation.
async fn assert_all_settled(db: &TestDatabase) {
    let open: i64 = db
        .scalar(
            "SELECT count(*) FROM checkouts AS c
               WHERE state <> ALL ('{COMPLETED,FAILED,COMPENSATED}') AND NOT EXISTS (
             SELECT FROM whizbang_operator.findings AS f
               WHERE f.saga_id = c.id::text AND f.state = 'open'
                 AND f.invariant = 'checkout:compensation-failed')",
        )
        .await;

    let twice: i64 = db
        .scalar(
            "SELECT count(*) FROM (SELECT FROM refunds \
             GROUP BY checkout HAVING count(*) > 1) AS twice",
        )
        .await;
    assert_eq!(open, 0);
    assert_eq!(twice, 0);
}

#[suite::test]
async fn a_reconciler_killed_within_a_statement_leaves_it_to_the_next() {
    let (db, _) = database_with_checkout("PAID").await;
    insert_captured_checkout(&db, 2, "PAID").await;
    let sql = REFUND.replace(
        "WHERE id = $1::uuid",
        "FROM (SELECT pg_sleep(0.7)) AS slowly WHERE id = $1::uuid",
    );
    let slow = job_config(
        "settle = \"1ms\"\nrepair = \"compensate\"",
        &format!("sql = \"{sql}\""),
    );
    let program = Whizbang::new(&db)
        .config(&slow)
        .args(["reconcile", "checkout"])
        .args(APPLY);

    let running = program.spawn();
    let is_running = "EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND \
                  query LIKE '%slowly%' AND pid <> pg_backend_pid())";
    db.wait_until(&format!("SELECT {is_running}")).await;
    running.signal(Signal::SIGKILL);
    running.wait();
    db.wait_until(&format!("SELECT NOT {is_running}")).await;

    reconcile(&db, &config_with_policy("compensate"), APPLY).expect_status(0);

    assert_all_settled(&db).await;
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 2);
}

#[suite::test(quick)]
async fn a_reconciler_killed_within_a_command_never_has_it_run_again() {
    let (db, _) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let config = job_config(
        "settle = \"1s\"\nrepair = \"compensate\"",
        &script(dir.path(), "sleep 20"),
    );
    let program = Whizbang::new(&db)
        .config(&config)
        .args(["reconcile", "checkout"])
        .args(APPLY);

    let running = program.spawn();
    wait_for_script(dir.path()).await;
    running.signal(Signal::SIGKILL);
    running.wait();
    db.wait_until(&format!("SELECT NOT ({LOCKED_SQL})")).await;
    db.execute("UPDATE whizbang_operator.repairs SET started_at = now() - interval '1 minute'")
        .await;

    // The timeout and the settle time are over, and the capture is still there.
    reconcile(&db, &config, APPLY).expect_status(1);
    assert_all_settled(&db).await;
    reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(logged_keys(dir.path()).len(), 1);

    assert_all_settled(&db).await;
}

#[suite::test]
async fn a_saga_that_lost_its_completion_event_is_completed_only_if_the_probes_confirm_it() {
    let (db, id) = database_with_checkout("WAITING").await;
    let unpaid = checkout(2, "WAITING").times("-3h", "-2h").insert(&db).await;
    let config = format!("{}{COMPLETE}", config_with_policy("probe-and-complete"));

    reconcile(&db, &config, APPLY).expect_status(0);

    let state_query = |id: &str| format!("SELECT state FROM checkouts WHERE id = '{id}'");
    assert_eq!(db.scalar::<String>(&state_query(&id)).await, "COMPLETED");
    assert_eq!(
        db.scalar::<String>(&state_query(&unpaid)).await,
        "COMPENSATED"
    );

    assert_all_settled(&db).await;
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM captures").await, 1);
}

#[suite::test]
async fn an_overdue_compensation_of_the_service_is_only_a_finding() {
    let (db, _) = database_with_checkout("COMPENSATING").await;
    let config = config_with_policy("compensate");
    let output = reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(rows(&output)[0]["repair"], "record");

    let repairs = "SELECT count(*) FROM whizbang_operator.repairs";
    assert_eq!(db.scalar::<i64>(repairs).await, 0);
    let check = Whizbang::new(&db).config(&config);
    let open = ["finding", "list", "--state", "open", "--fail-if-found"];
    check.args(open).run().expect_status(12);
}

#[suite::test]
async fn messages_held_by_a_killed_reconciler_are_released_if_the_saga_moves_again() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("PAID").await;
    let message = kill_while_holding_messages(&db, &id, &[]).await;

    // The saga resumes and is within its deadline again.
    db.execute("UPDATE checkouts SET started_at = now(), updated_at = now()")
        .await;
    let proposed = reconcile(&db, &config_with_policy("compensate"), &[]).expect_status(0);
    screens.add_field(&proposed, "/data/0/message");

    reconcile(&db, &config_with_policy("compensate"), APPLY).expect_status(3);
    let released_sql = format!("SELECT count(*) FROM wh_outbox WHERE message_id = '{message}'");
    assert_eq!(db.scalar::<i64>(&released_sql).await, 1);
    assert_eq!(
        rows(&reconcile(&db, &config_with_policy("compensate"), APPLY).expect_status(0)).len(),
        0
    );
}

#[suite::test]
async fn messages_held_by_a_killed_reconciler_stay_held_if_the_saga_has_ended() {
    let (db, id) = database_with_checkout("PAID").await;
    kill_while_holding_messages(&db, &id, &[]).await;
    db.execute("DELETE FROM captures; UPDATE checkouts SET state = 'FAILED'")
        .await;

    let output = reconcile(&db, &config_with_policy("compensate"), APPLY).expect_status(3);
    output.assert_stderr_contains("whizbang undo");
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);
}
