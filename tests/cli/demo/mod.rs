//! `demo`: the life cycle of its server, and the fixture for tests that use the demo.

mod agreement;
mod careful;
mod examples;
mod incident;
mod provided;
mod skill;
mod tour;
mod winning;
mod work;

use std::str::FromStr;

use sqlx::postgres::{PgConnectOptions, PgConnection};
use sqlx::{Connection, Executor};
use tempfile::TempDir;

use crate::support::cluster::require_postgres;
use crate::support::command::{Output, Whizbang};

/// A demo in its own directory. It is stopped on drop.
pub struct Demo(pub TempDir);

impl Demo {
    pub fn new() -> Self {
        require_postgres();
        Self(tempfile::tempdir().unwrap())
    }

    pub fn command(&self, args: &[&str]) -> Whizbang {
        Whizbang::without_database()
            .env("WHIZBANG_DEMO_DIR", self.0.path())
            .args(args)
    }

    pub fn run(&self, args: &[&str]) -> Output {
        self.command(args).run()
    }

    /// Runs a command with `--profile demo`.
    fn run_on_profile(&self, args: &[&str]) -> Output {
        self.run(&[&["--profile", "demo"], args].concat())
    }

    fn state(&self) -> String {
        self.run(&["demo", "status", "-o", "ids"])
            .expect_status(0)
            .stdout
            .trim()
            .to_owned()
    }

    pub async fn connect(&self) -> PgConnection {
        let status = self
            .run(&["demo", "status", "-o", "json"])
            .expect_status(0)
            .json();
        let url = status["data"][0]["url"].as_str().unwrap().to_owned();
        let mut connection = PgConnection::connect_with(&PgConnectOptions::from_str(&url).unwrap())
            .await
            .unwrap();
        connection
            .execute("SET search_path = orders")
            .await
            .unwrap();
        connection
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        // Ignore errors, because the test's result is already decided.
        let _ = self.run(&["demo", "stop"]);
    }
}

async fn query_count(connection: &mut PgConnection, sql: &str) -> i64 {
    sqlx::query_scalar(sqlx::AssertSqlSafe(sql))
        .fetch_one(connection)
        .await
        .unwrap_or_else(|error| panic!("{sql}: {error}"))
}

#[suite::test]
fn the_server_starts_is_reused_is_recreated_and_stops() {
    let demo = Demo::new();
    assert_eq!(demo.state(), "absent");

    let before = demo
        .run(&["--profile", "demo", "dlq", "list"])
        .expect_status(78);
    before.assert_stderr_contains("whizbang demo start");

    demo.run(&["demo", "start"]).expect_status(0);
    assert_eq!(demo.state(), "running");

    let newest = |demo: &Demo| {
        demo.run_on_profile(&["dlq", "list", "--limit", "1", "-o", "ids"])
            .expect_status(0)
            .stdout
    };
    let first = newest(&demo);
    demo.run(&["demo", "start"]).expect_status(0);
    assert_eq!(newest(&demo), first);

    demo.run(&["demo", "start", "--fresh"]).expect_status(0);
    assert_ne!(newest(&demo), first);

    demo.run(&["demo", "stop"]).expect_status(0);
    assert_eq!(demo.state(), "stopped");

    demo.run(&["--profile", "demo", "dlq", "list"])
        .expect_status(78);
    demo.run(&["demo", "stop", "--delete"]).expect_status(0);
    assert_eq!(demo.state(), "absent");
}

#[suite::test]
fn without_server_programs_it_says_what_to_install() {
    let empty = tempfile::tempdir().unwrap();

    let output = Whizbang::without_database()
        .env("WHIZBANG_PG_BIN", empty.path())
        .env("WHIZBANG_DEMO_DIR", empty.path().join("demo"))
        .args(["demo"])
        .run()
        .expect_status(8);

    assert!(
        output.stderr.contains("postgres") && output.stderr.contains("initdb"),
        "{}",
        output.stderr
    );
    output.assert_stderr_contains("--into URL");
}

#[suite::test(full)]
fn the_demo_runs_on_the_schema_of_a_release() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);

    let doctor = demo.run_on_profile(&["doctor", "--wide"]);
    doctor.assert_stdout_contains("runs Whizbang 0.4521.0");
    let generations = demo.run_on_profile(&["dlq", "histogram", "--by", "generation"]);
    generations.assert_stdout_contains("whizbang/0.4521.0");
}
