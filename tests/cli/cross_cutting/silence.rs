//! A server that goes silent counts as a lost connection, and one that is only slow doesn't.

use std::time::{Duration, Instant};

use uuid::Uuid;

use super::failures::wait_for_sessions;
use crate::saga::repair::{
    self, database_with_checkout, gated_config, logged_keys, open_gate, wait_for_script,
};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::proxy::{Proxy, Stall};
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Connects through the proxy. With these timeouts, a silence may last nine seconds.
fn through(proxy: &Proxy, db: &TestDatabase, line: &str) -> Whizbang {
    Whizbang::new(db)
        .env("WHIZBANG_DATABASE_URL", proxy.url())
        .env("WHIZBANG_STATEMENT_TIMEOUT", "3s")
        .env("WHIZBANG_CONNECT_TIMEOUT", "3s")
        .env("WHIZBANG_REASON", "r")
        .args(line.split(' '))
}

fn run_directly(db: &TestDatabase, line: &str) -> Output {
    let program = Whizbang::new(db).env("WHIZBANG_REASON", "r");
    program.args(line.split(' ')).run()
}

async fn database_with_dead_letters(count: usize) -> TestDatabase {
    let db = TestDatabase::new(Era::V0_4521).await;
    for _ in 0..count {
        db.insert(DeadLetter::outbox_without_stream()).await;
    }
    db
}

async fn count_held(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 2")
        .await
}

async fn last_operation(db: &TestDatabase) -> String {
    db.scalar("SELECT max(operation_id::text) FROM whizbang_operator.operations")
        .await
}

#[suite::test(full)]
async fn a_read_ends_and_leaves_no_snapshot() {
    let db = database_with_dead_letters(1).await;
    let proxy = Proxy::new(&db);
    proxy.stall_at("BEGIN", 1, Stall::After);

    let output = through(&proxy, &db, "dlq list").run().expect_status(8);
    Screens::new().add(&output);

    // The server never learns that the client is gone.
    db.wait_until(
        "SELECT NOT EXISTS (SELECT FROM pg_stat_activity
                            WHERE datname = current_database() AND application_name = 'whizbang-cli')",
    )
    .await;
}

#[suite::test]
async fn a_chunked_change_ends_and_can_be_resumed() {
    let db = database_with_dead_letters(6).await;
    let proxy = Proxy::new(&db);
    // The first commit is that of the plan.
    proxy.stall_at("COMMIT\0", 3, Stall::After);

    let output = through(&proxy, &db, "dlq hold --all --chunk 2 --yes").run();
    Screens::new().add_stderr(&output.expect_status(8));
    assert_eq!(count_held(&db).await, 4);

    let resume = format!("operation resume {} --yes", last_operation(&db).await);
    run_directly(&db, &resume).expect_status(0);
    assert_eq!(count_held(&db).await, 6);
}

#[suite::test]
async fn a_stored_plan_is_not_called_a_committed_change() {
    let db = database_with_dead_letters(6).await;
    let proxy = Proxy::new(&db);
    proxy.drop_next_commit_response();

    let output = through(&proxy, &db, "dlq hold --all --chunk 2 --yes").run();
    let output = output.expect_status(8);
    output.assert_stderr_contains("only the plan was stored");
    assert_eq!(count_held(&db).await, 0);

    let apply = format!("operation apply {}", last_operation(&db).await);
    output.assert_stderr_contains(&apply);
    run_directly(&db, &format!("{apply} --yes")).expect_status(0);
    assert_eq!(count_held(&db).await, 6);
}

#[suite::test]
async fn an_interrupted_reservation_does_not_suggest_applying_the_plan() {
    let db = database_with_dead_letters(2).await;
    let proxy = Proxy::new(&db);
    proxy.stall_at("COMMIT\0", 2, Stall::After);

    let output = through(&proxy, &db, "replay --all --plan-only --reserve").run();
    let output = output.expect_status(8);

    let cancel = format!("operation cancel {}", last_operation(&db).await);
    output.assert_stderr_contains(&cancel);
    assert!(!output.stderr.contains("resume"), "{output:?}");
    run_directly(&db, &format!("{cancel} --yes")).expect_status(0);
    assert_eq!(count_held(&db).await, 0);
}

#[suite::test]
async fn a_change_whose_reservation_is_interrupted_can_be_resumed() {
    let db = database_with_dead_letters(2).await;
    let proxy = Proxy::new(&db);
    proxy.stall_at("COMMIT\0", 2, Stall::After);

    let output = through(&proxy, &db, "replay --all --reserve --yes").run();
    let output = output.expect_status(8);

    let resume = format!("operation resume {}", last_operation(&db).await);
    output.assert_stderr_contains(&resume);
    run_directly(&db, &format!("{resume} --yes")).expect_status(0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 2);
}

#[suite::test(full)]
async fn a_commit_that_never_arrived_is_not_called_committing() {
    let db = database_with_dead_letters(1).await;
    let proxy = Proxy::new(&db);
    proxy.stall_at("COMMIT\0", 1, Stall::Before);

    let output = through(&proxy, &db, "dlq hold --all --yes").run();
    let stderr = output.expect_status(8).stderr;
    assert!(!stderr.contains("still committing"), "{stderr}");
    assert_eq!(count_held(&db).await, 0);
}

#[suite::test(full)]
async fn a_commit_that_waits_for_a_standby_is_reported_and_never_cancelled() {
    let db = TestDatabase::on_private_server(Era::V0_4521).await;
    let letters = [
        db.insert(DeadLetter::outbox()).await,
        db.insert(DeadLetter::outbox()).await,
    ];
    let proxy = Proxy::new(&db);
    let hold = |index: usize| through(&proxy, &db, &format!("dlq hold {} --yes", letters[index]));
    let set_standbys = async |names: &str| {
        db.execute(&format!(
            "ALTER SYSTEM SET synchronous_standby_names = '{names}'"
        ))
        .await;
        db.execute("SELECT pg_reload_conf()").await;
        let is_set = format!("SELECT current_setting('synchronous_standby_names') = '{names}'");
        db.wait_until(&is_set).await;
    };
    let is_waiting = "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep')";
    let name = db.name();
    db.execute(&format!(
        "ALTER DATABASE \"{name}\" SET synchronous_commit = on"
    ))
    .await;
    // This applies the role's grants while that can still commit.
    run_directly(&db, "dlq list").expect_status(0);

    set_standbys("gone").await;
    let unanswered = hold(0).run().expect_status(8);
    unanswered.assert_stderr_contains("still committing");
    unanswered.assert_stderr_contains("operation show");
    assert!(db.scalar::<bool>(is_waiting).await);
    set_standbys("").await;
    // The server releases the commit a little later, and it must not pass for the next one.
    db.wait_until("SELECT bool_or(recovery_status = 2) FROM wh_dead_letters")
        .await;

    set_standbys("gone").await;
    let stopped = hold(1).args(["--statement-timeout", "1m"]).spawn();
    db.wait_until(is_waiting).await;
    stopped.signal(nix::sys::signal::Signal::SIGTERM);
    stopped.wait().assert_stderr_contains("still committing");
    assert!(db.scalar::<bool>(is_waiting).await);
    let doctor = run_directly(&db, "doctor");
    doctor.assert_stdout_contains("waiting for a synchronous standby");
    assert!(!doctor.stdout.contains("pg_terminate_backend"));

    set_standbys("").await;
    db.wait_until("SELECT bool_and(recovery_status = 2) FROM wh_dead_letters")
        .await;
}

#[suite::test]
async fn a_finished_change_says_what_it_did_without_its_items() {
    let db = database_with_dead_letters(6).await;
    let proxy = Proxy::new(&db);
    proxy.stall_at("is_shared", 1, Stall::Before);

    let hold = through(&proxy, &db, "dlq hold --all --chunk 2 --yes");
    let output = hold.run().expect_status(0);

    output.assert_stderr_contains(&last_operation(&db).await);
    Screens::new().add(&output);
}

#[suite::test(full)]
async fn a_runbook_records_its_end_over_a_new_connection() {
    let db = database_with_dead_letters(1).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("nightly.toml");
    let steps = "yes = true\n[[step]]\nname = \"hold\"\nrun = [\"dlq\", \"hold\", \"--all\"]";
    std::fs::write(&file, steps).unwrap();
    let line = format!("runbook {}", file.display());
    let proxy = Proxy::new(&db);
    // The first commit is that of the runbook's own operation.
    proxy.stall_at("COMMIT\0", 2, Stall::After);

    through(&proxy, &db, &line).run().expect_status(8);
    let is_recorded = "SELECT settled_at IS NOT NULL FROM whizbang_operator.operations
                        WHERE action = 'runbook'";
    assert!(db.scalar::<bool>(is_recorded).await);

    // The proxy keeps the lock's connection open, as a tunnel does.
    let holder: i32 = db
        .scalar(
            "SELECT pid FROM pg_stat_activity
              WHERE datname = current_database() AND application_name = 'whizbang-cli lock'",
        )
        .await;
    for (flag, status) in [("", 6), (" --skip-if-running", 0)] {
        let next_run = run_directly(&db, &format!("{line}{flag}")).expect_status(status);
        next_run.assert_stderr_contains(&format!("session {holder} ("));
        next_run.assert_stderr_contains("in a transaction for");
    }
}

#[suite::test]
async fn a_repair_ends_and_its_command_runs_once() {
    let (db, id) = database_with_checkout("PAID").await;
    let folder = tempfile::tempdir().unwrap();
    let config = gated_config(folder.path());
    let proxy = Proxy::new(&db);
    let line = format!("saga compensate {id} --yes");

    let program = through(&proxy, &db, &line).config(&config);
    let running = program.spawn();
    wait_for_script(folder.path()).await;
    proxy.stall();
    running.signal(nix::sys::signal::Signal::SIGTERM);
    open_gate(folder.path());

    let output = running.wait();
    assert_ne!(output.status, 0, "{output:?}");
    output.assert_stderr_contains("operation resume");

    // The proxy keeps the lock's connection open, as a tunnel does.
    assert!(db.scalar::<bool>(repair::LOCKED_SQL).await);
    let again = Whizbang::new(&db).config(&config).args(line.split(' '));
    let refused = again.args(["--reason", "r"]).run().expect_status(6);
    refused.assert_stderr_contains("is repairing it: session ");
    assert_eq!(logged_keys(folder.path()).len(), 1);
}

#[suite::test(full)]
async fn a_repair_whose_commit_is_lost_names_its_saga() {
    let (db, id) = database_with_checkout("PAID").await;
    let proxy = Proxy::new(&db);
    // The plan and the start of the repair are committed first.
    proxy.stall_at("COMMIT\0", 3, Stall::After);

    let compensate = through(&proxy, &db, &format!("saga compensate {id} --yes"));
    let output = compensate.config(&repair::sql_compensation_config()).run();

    let output = output.expect_status(8);
    output.assert_stderr_contains(&format!("saga {id} may or may not have taken effect"));
    output.assert_stderr_contains(&format!("operation resume {}", last_operation(&db).await));
}

#[suite::test(full)]
async fn watch_goes_on_at_its_pace_over_a_new_connection() {
    let db = TestDatabase::new(Era::V0_4521).await;

    // If the 30 seconds of silence counted as load, the next sample would be due after 150.
    let proxy = Proxy::new(&db);
    proxy.stall_at("BEGIN", 2, Stall::Before);
    let watch = through(
        &proxy,
        &db,
        "watch -o ndjson --every 1s --samples 4 --connect-timeout 24s",
    );
    let started_at = Instant::now();
    let output = watch.run().expect_status(0);

    assert_eq!(output.stdout.lines().count(), 4);
    assert_eq!(proxy.connections(), 2);
    assert!(started_at.elapsed() < Duration::from_secs(140));
}

#[suite::test]
async fn an_answer_within_its_own_longer_timeout_is_not_cut_off() {
    let db = TestDatabase::new(Era::V0_4521).await;
    let proxy = Proxy::new(&db);
    let config = "[[invariant]]\nname = \"slow\"\ntimeout = \"1m\"\n\
                  query = \"SELECT 'a' AS key FROM pg_sleep(10) WHERE random() > 1\"";

    let check = through(&proxy, &db, "invariant check").config(config);
    check.run().expect_status(0);
}

#[suite::test]
async fn a_stop_does_not_wait_for_a_polite_close() {
    let db = TestDatabase::new(Era::V0_4521).await;
    let proxy = Proxy::new(&db);
    proxy.stall_at("BEGIN", 1, Stall::Before);
    let list = through(&proxy, &db, "dlq list --connect-timeout 5m").spawn();
    wait_for_sessions(&db, "count(*) = 1").await;

    let stopped_at = Instant::now();
    list.signal(nix::sys::signal::Signal::SIGTERM);
    list.wait();
    assert!(stopped_at.elapsed() < Duration::from_secs(60));
}

/// To the client, a deleted record looks like a standby that was promoted without the commit.
#[suite::test]
async fn a_commit_counts_only_if_the_server_has_its_record() {
    let db = database_with_dead_letters(1).await;
    let proxy = Proxy::new(&db);
    proxy.stall_at("COMMIT\0", 1, Stall::After);

    let hold = through(&proxy, &db, "dlq hold --all --yes").spawn();
    db.wait_until("SELECT bool_or(recovery_status = 2) FROM wh_dead_letters")
        .await;
    db.execute(
        "SET session_replication_role = replica;
         DELETE FROM whizbang_operator.audit;
         DELETE FROM whizbang_operator.operations",
    )
    .await;

    let output = hold.wait().expect_status(8);
    output.assert_stderr_contains("the change was not made");
}

/// Puts a view in a table's place, which has only the rows for which `condition` holds.
async fn replace_with_view(db: &TestDatabase, table: &str, condition: &str) {
    db.execute(&format!(
        "ALTER TABLE {table} RENAME TO stored_{table};
         CREATE VIEW {table} AS SELECT * FROM stored_{table} WHERE {condition}"
    ))
    .await;
}

#[suite::test]
async fn a_server_that_keeps_finishing_statements_is_not_lost() {
    let db = database_with_dead_letters(1).await;
    for row in [Row::outbox(), Row::inbox(), Row::perspective_event()] {
        db.insert(row).await;
    }
    for table in ["wh_outbox", "wh_inbox_state", "wh_perspective_events"] {
        replace_with_view(&db, table, "(SELECT pg_sleep(2.5)) IS NOT NULL").await;
    }

    // The three counts take longer than the silence that these timeouts allow.
    let line = "check backlog --statement-timeout 3400ms --connect-timeout 600ms";
    let output = Whizbang::new(&db).by_owner().args(line.split(' ')).run();
    assert!(!output.stdout.contains("did not answer"), "{output:?}");
}

#[suite::test]
async fn only_a_read_of_many_rows_may_be_idle_for_longer() {
    let db = database_with_dead_letters(1).await;
    let letter: Uuid = db
        .scalar("SELECT dead_letter_id FROM wh_dead_letters")
        .await;
    let is_raised = "current_setting('idle_in_transaction_session_timeout') <> '15s'";
    replace_with_view(&db, "wh_dead_letters", is_raised).await;
    let count = |line: &str| {
        let output = Whizbang::new(&db).by_owner().args(line.split(' '));
        let report = output.json_output().run().json();
        report["data"].as_array().unwrap().len()
    };

    assert_eq!(count("dlq groups"), 1);
    assert_eq!(count("dlq list --limit 500"), 1);
    assert_eq!(count("dlq list"), 0);

    let export = |other_count| {
        let others = std::iter::repeat_with(Uuid::now_v7).take(other_count);
        let ids = others.chain([letter]).map(|id| id.to_string());
        let program = Whizbang::new(&db).by_owner().args(["dlq", "export"]);
        program.args(ids).run().stderr
    };
    let is_missing = format!("no dead letter found for {letter}");
    assert!(export(1).contains(&is_missing));
    assert!(!export(100).contains(&is_missing));
}
