//! `migrate`: our own schema, the stand-alone schema, and privileges.

mod event_store;
pub mod grants;
mod set_up;
mod stand_alone;

use std::io::Write;
use std::process::{Command, Stdio};

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::pooler::Pooler;
use crate::support::proxy::Proxy;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn migration_count() -> u64 {
    let dir = concat!(env!("CARGO_MANIFEST_DIR"), "/migrations/operator");
    std::fs::read_dir(dir).unwrap().count() as u64
}

#[suite::test(era(V0_1024))]
async fn commands_that_print_sql_take_no_format(db: TestDatabase) {
    let mut screens = Screens::new();
    for command in [&["plan"][..], &["grants", "--role", "oncall"]] {
        for format in ["json", "ndjson", "csv", "ids"] {
            let args: Vec<&str> = command.iter().copied().chain(["-o", format]).collect();
            let refused = migrate(&db, &args).expect_status(2);
            assert_eq!(refused.stdout, "");
            screens.add(&refused);
        }
        migrate(&db, command).expect_status(0);
    }
}

pub fn migrate(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(["migrate"]).args(args).run()
}

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    let fixed = [
        "migrate", "run", "--yes", "--reason", "set up", "-o", "json",
    ];
    Whizbang::new(db).by_owner().args(fixed).args(args).run()
}

pub fn psql(db: &TestDatabase, script: &str) -> Output {
    let mut child = Command::new(db.cluster().psql())
        .args(["-X", "-q", "-v", "ON_ERROR_STOP=1", "-d", &db.url()])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();

    child
        .stdin
        .take()
        .unwrap()
        .write_all(script.as_bytes())
        .unwrap();

    let output = child.wait_with_output().unwrap();
    Output {
        args: String::new(),
        status: output.status.code().unwrap(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}

fn is_up_to_date(db: &TestDatabase) -> bool {
    let status = Whizbang::new(db)
        .by_owner()
        .args(["migrate", "status", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    status["summary"]["up_to_date"].as_bool().unwrap()
}

#[suite::test(any_era)]
async fn run_keeps_its_bookkeeping_away_from_the_service(db: TestDatabase) {
    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    let before = db.checksum_wh_tables().await;
    assert!(!is_up_to_date(&db));

    let report = run(&db, &[]).expect_status(0).json();
    let summary = &report["summary"];
    assert_eq!(
        summary["matched"].as_u64(),
        Some(migration_count()),
        "{report}"
    );
    assert_eq!(
        summary["done"].as_u64(),
        Some(migration_count()),
        "{report}"
    );
    assert!(is_up_to_date(&db));
    assert_eq!(before, db.checksum_wh_tables().await);

    let schemas: Vec<String> = db
        .scalar(
            "SELECT array_agg(n.nspname::text)
               FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
             WHERE c.relname = '_sqlx_migrations'",
        )
        .await;
    assert_eq!(schemas, ["whizbang_operator"]);

    let record: String = db
        .scalar(
            "SELECT o.action || ' ' || o.state || ' ' || o.service || ' ' || o.reason || ' ' ||
               count(*)
              FROM whizbang_operator.operations o JOIN whizbang_operator.audit USING (operation_id)
             GROUP BY o.operation_id",
        )
        .await;
    assert_eq!(record, format!("migrate settled {SCHEMA} set up 1"));
}

#[suite::test(quick)]
async fn run_is_idempotent() {
    let mut screens = Screens::new();
    let db = TestDatabase::empty().await;
    run(&db, &[]).expect_status(0);

    let again = run(&db, &[]).expect_status(0);
    assert_eq!(again.json()["summary"]["matched"].as_u64(), Some(0));

    screens.add_stderr(&again);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        1
    );
}

#[suite::test]
async fn only_a_pending_migration_needs_a_reason() {
    let mut screens = Screens::new();
    let db = TestDatabase::empty().await;
    let without_reason = |flags: &[&str]| {
        let command = Whizbang::new(&db).by_owner().args(["migrate", "run"]);
        command.args(flags).run()
    };

    screens.add(&without_reason(&["--yes"]).expect_status(2));
    assert!(!is_up_to_date(&db));

    run(&db, &[]).expect_status(0);
    for flags in [&[][..], &["--yes"], &["--dry-run"]] {
        screens.add(&without_reason(flags).expect_status(0));
    }
}

#[suite::test]
async fn concurrent_runs_apply_each_migration_once() {
    let db = TestDatabase::empty().await;
    let program = || {
        Whizbang::new(&db).by_owner().args([
            "migrate",
            "run",
            "--yes",
            "--reason",
            "both",
            "--lock-timeout",
            "30s",
        ])
    };
    let programs = [program(), program(), program(), program()];
    let running: Vec<_> = programs.iter().map(Whizbang::spawn).collect();

    for process in running {
        process.wait().expect_status(0);
    }

    assert!(is_up_to_date(&db));
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        1
    );
}

#[suite::test]
async fn run_is_a_change_and_takes_a_reason_and_approval() {
    let db = TestDatabase::empty().await;
    migrate(&db, &["run", "--yes"]).expect_status(2);
    migrate(&db, &["run", "--reason", "x"]).expect_status(5);

    let preview = migrate(&db, &["run", "--reason", "x", "--dry-run", "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(
        preview["summary"]["pending"].as_u64(),
        Some(migration_count()),
        "{preview}"
    );

    let another = (migration_count() + 1).to_string();
    migrate(
        &db,
        &["run", "--reason", "x", "--yes", "--expect", &another],
    )
    .expect_status(6);
    assert!(
        db.scalar::<bool>("SELECT to_regnamespace('whizbang_operator') IS NULL")
            .await
    );
}

#[suite::test(quick, era(V0_1024))]
async fn psql_can_run_the_plan_and_nothing_is_left_to_do(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;

    let plan = migrate(&db, &["plan"]).expect_status(0);
    assert!(
        db.scalar::<bool>("SELECT to_regnamespace('whizbang_operator') IS NULL")
            .await
    );

    psql(&db, &plan.stdout).expect_status(0);
    assert!(is_up_to_date(&db));
    assert_eq!(
        run(&db, &[]).expect_status(0).json()["summary"]["matched"].as_u64(),
        Some(0)
    );
    screens.add(&migrate(&db, &["plan"]).expect_status(0));

    // Running the plan gives the same schema as `migrate run`.
    let id = db.insert(Row::outbox()).await;
    let args = ["park", "--yes", "--reason", "x"];
    Whizbang::new(&db)
        .args(args)
        .args([id.to_string()])
        .run()
        .expect_status(0);
}

/// Replaces the operator schema by its first version, with one settled operation.
async fn downgrade_to_first_migration(db: &TestDatabase) {
    let kept = "CREATE TABLE public.kept AS SELECT * FROM whizbang_operator._sqlx_migrations \
                WHERE version = 1";
    db.execute(kept).await;
    db.execute("DROP SCHEMA whizbang_operator CASCADE; CREATE SCHEMA whizbang_operator")
        .await;

    let older = concat!(
        "SET search_path = whizbang_operator, pg_temp;",
        include_str!("../../../migrations/operator/0001_operations.sql"),
        include_str!("../../../src/store/operator/migrate/plan/bookkeeping.sql"),
    );
    db.execute(&format!(
        "{older}; INSERT INTO _sqlx_migrations SELECT * FROM public.kept; DROP TABLE public.kept;
         INSERT INTO operations
           (operation_id, action, service, actor, os_user, host, reason, tool_version, era)
         VALUES ('00000000-0000-4000-8000-000000000001', 'park', '{SCHEMA}', 'a', 'a', 'h', 'r',
           '0.1.0', 'C');
         INSERT INTO items (operation_id, ordinal, named, result, before)
         SELECT operation_id, n, n::text, 'done', '{{\"a\": 1}}'
           FROM operations, generate_series(0, 2) AS n;
         UPDATE operations SET state = 'settled', settled_at = now(), matched = 3, done = 3;
         SELECT append_audit(operation_id) FROM operations"
    ))
    .await;
}

#[suite::test(era(V0_1024))]
async fn an_older_schema_is_upgraded_with_its_records(db: TestDatabase) {
    downgrade_to_first_migration(&db).await;
    let id = db.insert(Row::outbox()).await.to_string();
    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    let changes: [&[&str]; 4] = [
        &["park", &id],
        &["dlq", "hold", &letter],
        &["replay", &letter],
        &["replay", "--all"],
    ];

    let act = |args: &[&str]| {
        Whizbang::new(&db)
            .args(args)
            .args(["--yes", "--reason", "r"])
            .run()
    };

    let before = db.checksum_wh_tables().await;
    for change in changes {
        let refused = act(change).expect_status(7);
        assert!(
            refused.stderr.contains("whizbang migrate run"),
            "{change:?}: {}",
            refused.stderr
        );
    }

    assert_eq!(before, db.checksum_wh_tables().await);

    let read = |args: &[&str]| Whizbang::new(&db).args(args).run();
    let refused = read(&["audit", "verify"]).expect_status(7);
    refused.assert_stderr_contains("whizbang migrate run");

    read(&["dlq", "list"]).expect_status(0);
    read(&["message", "show", &id]).expect_status(0);

    assert_eq!(
        run(&db, &[]).expect_status(0).json()["summary"]["done"].as_u64(),
        Some(migration_count() - 1)
    );

    read(&["audit", "verify"]).expect_status(0);
    act(&["park", &id]).expect_status(0);
    read(&["audit", "verify"]).expect_status(0);
    db.execute(
        "SET session_replication_role = replica; \
         UPDATE whizbang_operator.items SET message = 'x' WHERE ordinal = 1",
    )
    .await;

    read(&["audit", "verify"]).expect_status(1);
}

#[suite::test(quick, era(V0_1024))]
async fn a_newer_or_edited_migration_stops_everything(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute("UPDATE whizbang_operator._sqlx_migrations SET checksum = '\\x00'")
        .await;
    screens.add(&run(&db, &[]).expect_status(7));

    db.execute("UPDATE whizbang_operator._sqlx_migrations SET version = 9000 WHERE version = 1")
        .await;
    screens.add(&run(&db, &[]).expect_status(7));

    migrate(&db, &["plan"]).expect_status(7);
    let states = migrate(&db, &["status", "-o", "csv"])
        .expect_status(0)
        .stdout;
    assert!(
        states.contains("pending") && states.contains("unknown"),
        "{states}"
    );
}

#[suite::test]
async fn run_refuses_a_pooler() {
    let mut screens = Screens::new();
    let db = TestDatabase::empty().await;
    let pooler = Pooler::new(&db);
    let program = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", pooler.url());
    let output = program
        .args(["migrate", "run", "--yes", "--reason", "x"])
        .run()
        .expect_status(78);
    screens.add(&output);

    let program = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", pooler.url());
    let preview = program
        .args(["migrate", "run", "--dry-run", "--reason", "x"])
        .run()
        .expect_status(0);
    assert!(
        !preview.stderr.contains("--yes"),
        "the real run would be refused: {}",
        preview.stderr
    );
}

#[suite::test]
async fn a_dry_run_suggests_yes_only_if_the_real_run_would_change_something() {
    let mut screens = Screens::new();
    let mut preview = |db: &TestDatabase, args: &[&str]| {
        let output = Whizbang::new(db)
            .by_owner()
            .args(["migrate", "run", "--dry-run", "--reason", "x"])
            .args(args)
            .run()
            .expect_status(0);
        screens.add_stderr(&output);
        output.stderr
    };

    let db = TestDatabase::empty().await;
    let stderr = preview(&db, &[]);
    assert!(stderr.contains("--yes"), "{stderr}");

    let stderr = preview(&db, &["--expect", "70"]);
    assert!(!stderr.contains("--yes"), "{stderr}");

    let db = TestDatabase::new(Era::V0_1024).await;
    let stderr = preview(&db, &["--stand-alone", "--schema", "another"]);
    assert!(!stderr.contains("--yes"), "{stderr}");

    let stderr = preview(&db, &[]);
    assert!(!stderr.contains("--yes"), "{stderr}");
}

#[suite::test(era(V0_1024))]
async fn a_run_whose_commit_is_lost_asks_the_server_for_the_outcome(db: TestDatabase) {
    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    let proxy = Proxy::for_url(&db.tcp_url());
    proxy.drop_next_commit_response();

    let program = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", proxy.url());
    let output = program
        .args(["migrate", "run", "--yes", "--reason", "set up"])
        .run()
        .expect_status(8);
    output.assert_stderr_contains("was committed");
    assert!(is_up_to_date(&db));

    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;
    output.assert_stderr_contains(&format!("whizbang audit show {operation}"));
}

#[suite::test]
async fn run_without_the_privilege_names_the_plan() {
    let db = TestDatabase::empty().await;
    let (_, url) = db.create_role().await;

    for (flag, plan) in [
        (None, "`whizbang migrate plan`"),
        (
            Some("--stand-alone"),
            "`whizbang migrate plan --stand-alone`",
        ),
    ] {
        let program = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", &url);
        let program = program.args(["migrate", "run", "--yes", "--reason", "x"]);
        let output = program.args(flag).run().expect_status(9);
        output.assert_stderr_contains(plan);
    }
}

#[suite::test(era(V0_1024))]
async fn grants_quote_what_they_name(db: TestDatabase) {
    let output = migrate(&db, &["grants", "--role", "on\"call; --"]).expect_status(0);
    output.assert_stdout_contains("TO \"on\"\"call; --\";");

    migrate(&db, &["grants", "--role", " "]).expect_status(2);

    let (role, _) = db.create_role().await;
    let odd_name = format!(r#"{role}'"\$check$"#);
    let quoted = format!(r#""{}""#, odd_name.replace('"', r#""""#));
    let script = migrate(&db, &["grants", "--role", &odd_name]).expect_status(0);
    let rename = format!("ALTER ROLE {role} RENAME TO {quoted};");
    psql(&db, &format!("BEGIN; {rename}\n{}ROLLBACK;", script.stdout)).expect_status(0);
}
