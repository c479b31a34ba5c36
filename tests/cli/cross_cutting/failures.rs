//! Each kind of failure has its own exit code, message and hint, and leaves nothing half done.

use nix::sys::signal::Signal;
use sqlx::Executor;
use sqlx::postgres::PgConnection;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::pooler::Pooler;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::add_billing_service;

fn command_for_url(url: &str) -> Whizbang {
    Whizbang::without_database().env("WHIZBANG_DATABASE_URL", url)
}

fn park_command(program: Whizbang, id: Uuid) -> Whizbang {
    program
        .args(["park", "--yes", "--reason", "incident"])
        .args([id.to_string()])
}

/// Asserts the exit code, and that standard output is empty. Returns the error and its hints.
#[track_caller]
fn expect_error(output: &Output, status: i32) -> String {
    assert_eq!(output.status, status, "{output:#?}");
    assert_eq!(output.stdout, "");

    let lines = output
        .stderr
        .lines()
        .skip_while(|line| !line.starts_with("error:"));
    let error = lines.collect::<Vec<_>>().join("\n");
    assert!(
        error.contains("hint:"),
        "no error with a hint in {}",
        output.stderr
    );
    error
}

/// Checks a failure with [`expect_error`], and adds the error and its hints to the snapshot.
#[track_caller]
fn add_error(screens: &mut Screens, output: &Output, status: i32) {
    screens.add_part(output, "error", expect_error(output, status));
}

/// Like [`add_error`], for an error that quotes `text` from PostgreSQL. Adds only the hints.
#[track_caller]
fn add_server_error(screens: &mut Screens, output: &Output, status: i32, text: &str) {
    let error = expect_error(output, status);
    assert!(error.contains(text), "no '{text}' in {error}");

    let hints: Vec<&str> = error
        .lines()
        .filter(|line| line.contains("hint:"))
        .collect();
    screens.add_part(output, "hints", hints.join("\n"));
}

/// Takes a lock in a transaction that stays open until the returned connection is dropped.
pub async fn hold_lock(db: &TestDatabase, sql: &str) -> PgConnection {
    let mut holder = db.connect().await;
    holder.execute("BEGIN").await.unwrap();
    holder
        .execute(sqlx::raw_sql(sqlx::AssertSqlSafe(sql)))
        .await
        .unwrap();
    holder
}

const LOCK_TABLE: &str = "LOCK TABLE wh_dead_letters IN ACCESS EXCLUSIVE MODE";

pub async fn wait_until_blocked(db: &TestDatabase) {
    wait_for_sessions(db, "count(*) FILTER (WHERE wait_event_type = 'Lock') = 1").await;
}

/// Waits until whizbang has no open transaction, which shows that abandoned work was stopped on the
/// server.
async fn wait_until_idle(db: &TestDatabase) {
    wait_for_sessions(db, "count(xact_start) = 0").await;
}

pub async fn wait_for_sessions(db: &TestDatabase, condition: &str) {
    let sql = format!(
        "SELECT {condition} FROM pg_stat_activity
         WHERE datname = current_database() AND application_name = 'whizbang-cli'"
    );
    db.wait_until(&sql).await;
}

#[suite::test]
fn a_missing_connection_setting_is_reported() {
    let mut screens = Screens::new();

    let output = Whizbang::without_database()
        .env("PGHOST", "/nowhere")
        .env("PGUSER", "oncall")
        .args(["dlq", "list"])
        .run();

    add_error(&mut screens, &output, 8);
}

#[suite::test]
fn an_unreachable_server_is_reported() {
    let mut screens = Screens::new();

    let output = command_for_url("postgresql://oncall@127.0.0.1:1/orders")
        .args(["dlq", "list"])
        .run();

    add_error(&mut screens, &output, 8);
}

#[suite::test(era(V0_1024))]
async fn a_wrong_password_is_reported_but_not_shown(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut url = url::Url::parse(&db.tcp_url()).unwrap();
    url.set_password(Some("wrong-horse")).unwrap();

    let output = command_for_url(url.as_str()).args(["dlq", "list"]).run();

    assert!(!output.stderr.contains("wrong-horse"));
    add_error(&mut screens, &output, 8);
}

#[suite::test]
async fn an_unknown_database_is_reported() {
    let mut screens = Screens::new();
    let db = TestDatabase::empty().await;
    let url = db.url().replace(db.name(), "no_such_database");

    let output = command_for_url(&url).args(["dlq", "list"]).run();

    add_server_error(&mut screens, &output, 8, "no_such_database");
}

#[suite::test(any_era)]
async fn an_unknown_schema_is_reported(db: TestDatabase) {
    let mut screens = Screens::new();

    let output = Whizbang::new(&db)
        .args(["dlq", "list", "--schema", "elsewhere"])
        .run();

    add_error(&mut screens, &output, 7);
}

#[suite::test]
async fn a_database_without_a_service_is_reported() {
    let mut screens = Screens::new();
    let db = TestDatabase::empty().await;

    let output = Whizbang::new(&db).args(["dlq", "list"]).run();

    add_error(&mut screens, &output, 7);
}

#[suite::test(any_era)]
async fn one_of_several_schemas_must_be_named(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox()).await;
    add_billing_service(&db).await;

    let output = Whizbang::new(&db).args(["dlq", "list"]).run();
    add_error(&mut screens, &output, 2);

    let output = park_command(Whizbang::new(&db), id).run();
    add_error(&mut screens, &output, 2);

    let output = park_command(Whizbang::new(&db), id)
        .args(["--all-schemas"])
        .run();
    add_error(&mut screens, &output, 2);
}

#[suite::test(each_era)]
async fn a_role_without_privileges_is_refused(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603]);
    let id = db.insert(Row::outbox()).await;
    let (role, url) = db.create_role().await;
    let before = db.checksum_wh_tables().await;

    let output = command_for_url(&url).args(["dlq", "list"]).run();
    add_error(&mut screens, &output, 9);

    let output = park_command(command_for_url(&url), id).run();
    add_error(&mut screens, &output, 9);

    db.execute(&format!(
        "GRANT USAGE ON SCHEMA {SCHEMA}, public TO {role};
         GRANT SELECT ON ALL TABLES IN SCHEMA {SCHEMA}, public TO {role};
         GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {SCHEMA} TO {role}"
    ))
    .await;

    command_for_url(&url)
        .args(["dlq", "list"])
        .run()
        .expect_status(0);
    let output = park_command(command_for_url(&url), id).run();
    add_server_error(&mut screens, &output, 9, "permission denied");

    // The plan needs no privilege to change anything.
    let preview = park_command(command_for_url(&url), id)
        .args(["--dry-run", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    assert_eq!(preview["summary"]["pending"].as_u64(), Some(1), "{preview}");
    assert_eq!(before, db.checksum_wh_tables().await);
}

#[suite::test(any_era)]
async fn a_read_only_server_allows_only_reads_and_dry_runs(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox()).await;
    let before = db.checksum_wh_tables().await;
    db.execute(&format!(
        "ALTER DATABASE {} SET default_transaction_read_only = on",
        db.name()
    ))
    .await;

    Whizbang::new(&db)
        .args(["dlq", "list"])
        .run()
        .expect_status(0);

    let output = park_command(Whizbang::new(&db), id).run();
    add_server_error(&mut screens, &output, 9, "read-only transaction");

    let preview = park_command(Whizbang::new(&db), id)
        .args(["--dry-run", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    assert_eq!(preview["summary"]["pending"].as_u64(), Some(1), "{preview}");
    assert_eq!(before, db.checksum_wh_tables().await);
}

#[suite::test(any_era)]
async fn waiting_for_a_locked_table_times_out(db: TestDatabase) {
    let mut screens = Screens::new();
    let _holder = hold_lock(&db, LOCK_TABLE).await;

    let output = Whizbang::new(&db)
        .args(["dlq", "list", "--lock-timeout", "200ms"])
        .run();

    add_server_error(&mut screens, &output, 6, "lock timeout");
}

#[suite::test(quick, any_era)]
async fn waiting_for_a_locked_row_times_out(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox()).await;
    let before = db.checksum_wh_tables().await;
    let _holder = hold_lock(&db, "SELECT FROM wh_outbox FOR UPDATE").await;

    let output = park_command(Whizbang::new(&db), id)
        .args(["--lock-timeout", "200ms"])
        .run();

    add_server_error(&mut screens, &output, 6, "lock timeout");
    assert_eq!(before, db.checksum_wh_tables().await);
}

#[suite::test(quick, any_era)]
async fn a_failed_change_leaves_a_record_that_its_id_finds(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;

    let _held = hold_lock(
        &db,
        &format!("SELECT FROM {SCHEMA}.wh_outbox WHERE message_id = '{id}' FOR UPDATE"),
    )
    .await;

    park_command(Whizbang::new(&db), id)
        .args(["--lock-timeout", "200ms"])
        .run()
        .expect_status(6);

    let args = ["audit", "list", "--target", &id.to_string(), "-o", "json"];
    let list = Whizbang::new(&db).args(args).run().expect_status(0).json();
    let record = &list["data"][0];
    assert_eq!(
        (record["state"].as_str(), record["failed"].as_u64()),
        (Some("failed"), Some(1)),
        "{list}"
    );
}

#[suite::test(quick, any_era)]
async fn a_slow_statement_times_out(db: TestDatabase) {
    let mut screens = Screens::new();
    let _holder = hold_lock(&db, LOCK_TABLE).await;
    let limits = ["--statement-timeout", "200ms", "--lock-timeout", "20s"];

    let output = Whizbang::new(&db).args(["dlq", "list"]).args(limits).run();

    add_server_error(&mut screens, &output, 10, "statement timeout");
}

#[suite::test(any_era)]
async fn a_command_that_takes_too_long_is_stopped_on_the_server_too(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;
    let before = db.checksum_wh_tables().await;
    let holder = hold_lock(&db, "SELECT FROM wh_outbox FOR UPDATE").await;

    let output = park_command(Whizbang::new(&db), id)
        .args(["--timeout", "500ms", "--lock-timeout", "20s"])
        .run();

    // How far the command gets depends on timing, so there is no snapshot.
    let error = expect_error(&output, 10);
    assert!(error.contains("--timeout"), "{error}");

    wait_until_idle(&db).await;
    drop(holder);
    assert_eq!(before, db.checksum_wh_tables().await);
}

#[suite::test(quick, any_era)]
async fn ctrl_c_stops_it_on_the_server_too_and_leaves_nothing_half_done(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox()).await;
    let before = db.checksum_wh_tables().await;
    let holder = hold_lock(&db, "SELECT FROM wh_outbox FOR UPDATE").await;

    let program = park_command(Whizbang::new(&db), id).args(["--lock-timeout", "60s"]);
    let running = program.spawn();
    wait_until_blocked(&db).await;
    running.signal(Signal::SIGINT);
    add_error(&mut screens, &running.wait(), 130);

    wait_until_idle(&db).await;
    drop(holder);
    assert_eq!(before, db.checksum_wh_tables().await);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test]
async fn a_hangup_stops_it_on_the_server_too_except_under_nohup() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = db.insert(Row::outbox()).await;
    let holder = hold_lock(&db, "SELECT FROM wh_outbox FOR UPDATE").await;

    let waiting = || park_command(Whizbang::new(&db), id).args(["--lock-timeout", "60s"]);

    // The test runner may ignore SIGHUP, and child processes would inherit that.
    let running = waiting()
        .with_wrapper(["env", "--default-signal=HUP"])
        .spawn();
    wait_until_blocked(&db).await;
    running.signal(Signal::SIGHUP);
    add_error(&mut screens, &running.wait(), 130);
    wait_until_idle(&db).await;

    let running = waiting().with_wrapper(["nohup"]).spawn();
    wait_until_blocked(&db).await;
    running.signal(Signal::SIGHUP);
    drop(holder);
    running.wait().expect_status(0);
    assert_eq!(
        db.scalar::<String>("SELECT scheduled_for::text FROM wh_outbox")
            .await,
        "infinity"
    );
}

// This test is slow, so it lists only two eras.
#[suite::test(any_era(V0_1024, StandAlone))]
async fn a_server_that_goes_away_at_any_moment_leaves_all_or_nothing(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;
    let untouched = db.checksum_wh_tables().await;
    let records_sql = "SELECT count(*) FROM whizbang_operator.audit";

    for round_trips in 0..60 {
        let proxy = Proxy::new(&db);
        proxy.cut_after(round_trips);
        let program = park_command(command_for_url(proxy.url()), id);
        let output = program.run();
        let parked = db.checksum_wh_tables().await != untouched;
        assert_eq!(
            db.scalar::<i64>(records_sql).await == 1,
            parked,
            "cut after {round_trips}: {output:#?}"
        );

        if output.status == 0 {
            assert!(parked && round_trips > 5, "{round_trips}");
            return;
        }

        assert_eq!(output.status, 8, "cut after {round_trips}: {output:#?}");
        assert!(
            output.stderr.contains("error: ") && output.stderr.contains("  hint: "),
            "{}",
            output.stderr
        );

        if parked {
            // The response to COMMIT was lost, so whizbang must not claim that nothing changed.
            output.assert_stderr_contains("whizbang audit show");
            return;
        }
    }

    panic!("it never came to an end");
}

#[suite::test(quick, any_era)]
async fn a_change_whose_commit_is_lost_asks_the_server_for_its_outcome(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;
    let proxy = Proxy::new(&db);
    proxy.drop_next_commit_response();

    let output = park_command(command_for_url(proxy.url()), id)
        .run()
        .expect_status(8);
    output.assert_stderr_contains("was committed");

    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;
    output.assert_stderr_contains(&format!("whizbang audit show {operation}"));

    let is_parked = "SELECT scheduled_for > '9000-01-01' FROM wh_outbox";
    assert!(db.scalar::<bool>(is_parked).await);
}

#[suite::test(full, any_era)]
async fn a_pooler_in_transaction_mode_serves_reads_and_changes(db: TestDatabase) {
    let pooler = Pooler::new(&db);
    let ids = [
        db.insert(Row::outbox()).await,
        db.insert(Row::inbox()).await,
    ];

    // Keep the pooler's two sessions busy, so that consecutive transactions rarely get the same
    // one.
    let programs: Vec<_> = (0..4)
        .map(|_| command_for_url(pooler.url()).args(["dlq", "list", "-o", "json"]))
        .collect();
    let running: Vec<_> = programs.iter().map(Whizbang::spawn).collect();

    for id in ids {
        let report = park_command(command_for_url(pooler.url()), id)
            .args(["--accept-deletion", "-o", "json"])
            .run();
        assert_eq!(
            report.expect_status(0).json()["summary"]["done"].as_u64(),
            Some(1)
        );
    }

    for process in running {
        process.wait().expect_status(0);
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.audit")
            .await,
        2
    );
}
