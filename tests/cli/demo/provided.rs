//! `demo --into`: the demo in an empty database that the user names.

use super::Demo;
use crate::support::database::TestDatabase;

const HAS_DEMO_SCHEMA: &str = "SELECT to_regnamespace('orders') IS NOT NULL";
const COUNT_HEARTBEATS: &str = "SELECT count(*) FROM pg_stat_activity \
    WHERE datname = current_database() AND application_name = 'heartbeats'";

/// An empty database, and the URL of its owner, who has no other privileges.
async fn owned_database() -> (TestDatabase, String) {
    let db = TestDatabase::empty().await;
    let (role, url) = db.create_role().await;
    db.execute(&format!("ALTER DATABASE {} OWNER TO {role}", db.name()))
        .await;
    (db, url)
}

#[suite::test]
async fn the_tour_runs_in_an_empty_database_and_only_once() {
    let (db, url) = owned_database().await;
    let demo = Demo::new();

    demo.run(&["demo", "--into", &url]).expect_status(0);
    assert_eq!(demo.state(), "running");
    assert!(!demo.0.path().join("data").exists(), "a server was created");

    let again = demo.run(&["demo", "--into", &url]).expect_status(6);
    again.assert_stderr_contains("demo start --into");

    demo.run(&["demo", "work", "--for", "200ms"])
        .expect_status(0);
    demo.run(&["demo", "stop", "--delete"]).expect_status(0);
    assert_eq!(db.scalar::<i64>(COUNT_HEARTBEATS).await, 0);
    demo.run_on_profile(&["dlq", "list"]).expect_status(78);

    // The tour's changes are still there when the demo is resumed.
    demo.run(&["demo", "start", "--into", &url])
        .expect_status(0);
    assert_eq!(db.scalar::<i64>(COUNT_HEARTBEATS).await, 1);
    let replays = demo.run_on_profile(&["audit", "list", "--action", "replay", "-o", "ids"]);
    assert_eq!(replays.expect_status(0).stdout.lines().count(), 1);

    // Without the comment, the schema looks like a real service.
    db.execute("COMMENT ON SCHEMA orders IS NULL").await;
    demo.run(&["demo", "work"]).expect_status(6);
    demo.run(&["demo", "start", "--into", &url])
        .expect_status(6);
    assert_eq!(demo.state(), "absent");
}

#[suite::test(quick)]
async fn a_database_with_anything_in_it_is_refused() {
    let db = TestDatabase::empty().await;
    let demo = Demo::new();
    let template = |value| format!("ALTER DATABASE {} IS_TEMPLATE {value}", db.name());

    for (create, remove) in [
        ("CREATE TABLE t ()", "DROP TABLE t"),
        ("CREATE SCHEMA s", "DROP SCHEMA s"),
        (
            "CREATE FUNCTION f() RETURNS int RETURN 1",
            "DROP FUNCTION f",
        ),
        ("CREATE TYPE e AS ENUM ()", "DROP TYPE e"),
        (
            "CREATE FOREIGN DATA WRAPPER w",
            "DROP FOREIGN DATA WRAPPER w",
        ),
        ("SELECT lo_create(7)", "SELECT lo_unlink(7)"),
        (&template(true), &template(false)),
    ] {
        db.execute(create).await;
        let refused = demo.run(&["demo", "start", "--into", &db.url()]);
        db.execute(remove).await;

        assert_eq!(refused.status, 6, "{create}: {refused:#?}");
        assert!(!db.scalar::<bool>(HAS_DEMO_SCHEMA).await, "{create}");
        assert!(!demo.0.path().join("config.toml").exists(), "{create}");
    }
}

#[suite::test]
async fn the_environment_never_names_the_database() {
    let db = TestDatabase::empty().await;
    let url = db.url();
    let server_only = url.replacen(db.name(), "", 1);

    Demo::new()
        .command(&["demo", "start", "--into", &server_only])
        .env("PGDATABASE", db.name())
        .env("DATABASE_URL", &url)
        .env("WHIZBANG_DATABASE_URL", &url)
        .run()
        .expect_status(2);

    assert!(!db.scalar::<bool>(HAS_DEMO_SCHEMA).await);
}

#[suite::test]
async fn a_load_that_fails_leaves_the_database_empty() {
    let (db, url) = owned_database().await;
    // The incident needs temporary tables, but only after both schemas have been created.
    let name = db.name();
    let owner: String = db
        .scalar("SELECT datdba::regrole::text FROM pg_database WHERE datname = current_database()")
        .await;
    db.execute(&format!(
        "REVOKE TEMPORARY ON DATABASE {name} FROM PUBLIC, {owner}"
    ))
    .await;

    let failed = Demo::new().run(&["demo", "start", "--into", &url]);

    failed.expect_status(1).assert_stderr_contains("temporary");
    assert!(!db.scalar::<bool>(HAS_DEMO_SCHEMA).await);
}

#[suite::test(full)]
async fn the_password_is_saved_privately_and_never_printed() {
    use std::os::unix::fs::PermissionsExt;

    let db = TestDatabase::empty().await;
    let url = db.tcp_url();
    let parsed = url::Url::parse(&url).unwrap();
    let password = format!(":{}@", parsed.password().unwrap());
    let demo = Demo::new();

    let started = demo.run(&["demo", "start", "--into", &url, "-o", "json"]);
    let started = started.expect_status(0);
    assert_eq!(started.json()["data"][0]["database"], db.name());
    assert!(!(started.stdout + &started.stderr).contains(&password));

    let config = demo.0.path().join("config.toml").metadata().unwrap();
    assert_eq!(config.permissions().mode() & 0o777, 0o600);
}

#[suite::test(full)]
async fn the_demo_stays_in_one_database_until_another_is_named() {
    let first = TestDatabase::empty().await;
    let second = TestDatabase::empty().await;
    let demo = Demo::new();
    demo.run(&["demo", "start", "--into", &first.url()])
        .expect_status(0);

    demo.run(&["demo"]).expect_status(6);
    demo.run(&["demo", "start", "--fresh"]).expect_status(6);
    let resumed = demo.run(&["demo", "start", "-o", "json"]).expect_status(0);
    assert_eq!(resumed.json()["data"][0]["database"], first.name());
    assert_eq!(first.scalar::<i64>(COUNT_HEARTBEATS).await, 1);

    demo.run(&["demo", "start", "--into", &second.url()])
        .expect_status(0);
    assert_eq!(first.scalar::<i64>(COUNT_HEARTBEATS).await, 0);
    assert_eq!(second.scalar::<i64>(COUNT_HEARTBEATS).await, 1);
}

#[suite::test]
async fn a_missing_password_is_asked_for_where_the_demo_reads_it() {
    let db = TestDatabase::empty().await;
    let mut url = url::Url::parse(&db.tcp_url()).unwrap();
    url.set_password(None).unwrap();

    let refused = Demo::new().run(&["demo", "start", "--into", url.as_str()]);

    refused.assert_stderr_contains("put it in the URL");
    assert!(!refused.stderr.contains("PGPASSWORD"), "{refused:#?}");
}

#[suite::test(full)]
async fn the_demo_says_that_it_ignores_the_database_url() {
    let db = TestDatabase::empty().await;
    let demo = Demo::new();
    demo.run(&["demo", "start", "--into", &db.url()])
        .expect_status(0);

    let worked = demo.run(&[
        "demo",
        "work",
        "--for",
        "1ms",
        "--database-url",
        "dbname=other",
    ]);

    let worked = worked.expect_status(0);
    worked.assert_stderr_contains("the demo ignores --database-url");
    worked.assert_stderr_contains("whizbang overview --profile demo ");
    assert!(!worked.stderr.contains("dbname=other"), "{worked:#?}");
}

#[suite::test]
async fn nothing_is_loaded_if_the_profile_cannot_be_saved() {
    let db = TestDatabase::empty().await;
    let file = tempfile::NamedTempFile::new().unwrap();

    Demo::new()
        .command(&["demo", "start", "--into", &db.url()])
        .env("WHIZBANG_DEMO_DIR", file.path())
        .run()
        .expect_status(1);

    assert!(!db.scalar::<bool>(HAS_DEMO_SCHEMA).await);
}
