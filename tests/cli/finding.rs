//! `finding`: checks open, close and reopen findings, and people resolve them.

use serde_json::{Value, json};

use crate::migrate::{migrate, psql};
use crate::support::command::{Output, Running, Whizbang};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::pooler::Pooler;
use crate::support::row::Row;
use crate::support::screens::Screens;

const CONFIG: &str = r#"
[[invariant]]
name = "double-capture"
query = "SELECT saga_id, amount, captures FROM orders_svc.captures WHERE captures > 1"
repair = "compensate"
saga = "checkout"
timeout = "2s"
"#;

async fn database_with_captures() -> TestDatabase {
    let db = TestDatabase::new(Era::V0_1024).await;
    db.execute(&format!(
        "CREATE TABLE {SCHEMA}.captures (saga_id text PRIMARY KEY, amount numeric, captures int)"
    ))
    .await;
    db
}

async fn set_captures(db: &TestDatabase, saga: &str, captures: i32) {
    db.execute(&format!(
        "INSERT INTO {SCHEMA}.captures VALUES ('{saga}', 12.50, {captures})
         ON CONFLICT (saga_id) DO UPDATE SET captures = excluded.captures"
    ))
    .await;
}

fn whizbang(db: &TestDatabase, args: &[&str]) -> Whizbang {
    Whizbang::new(db).config(CONFIG).args(args)
}

fn check(db: &TestDatabase) -> Output {
    whizbang(db, &["invariant", "check", "double-capture", "-o", "json"]).run()
}

fn list_findings(db: &TestDatabase, args: &[&str]) -> Vec<Value> {
    let list = whizbang(db, &["finding", "list", "-o", "json"])
        .args(args)
        .run();
    list.expect_status(0).json()["data"]
        .as_array()
        .unwrap()
        .clone()
}

/// Returns `saga state occurrences reopened` for each finding, sorted by saga.
fn finding_states(db: &TestDatabase) -> Vec<String> {
    let mut states: Vec<String> = list_findings(db, &[])
        .iter()
        .map(|finding| {
            let word = |key: &str| finding[key].to_string().replace('"', "");
            format!(
                "{} {} {} {}",
                word("saga_id"),
                word("state"),
                word("occurrences"),
                word("reopened")
            )
        })
        .collect();
    states.sort();
    states
}

#[suite::test]
async fn a_finding_is_opened_once_closed_and_opened_again() {
    let db = database_with_captures().await;
    set_captures(&db, "s-1", 2).await;
    set_captures(&db, "s-2", 1).await;

    let counts = |output: &Output| {
        let line = output.json()["data"][0].clone();
        ["opened", "reopened", "closed", "resolved"].map(|key| line[key].as_i64().unwrap())
    };

    let first = check(&db).expect_status(1);
    assert_eq!(counts(&first), [1, 0, 0, 0]);
    assert_eq!(counts(&check(&db).expect_status(1)), [0, 0, 0, 0]);
    assert_eq!(finding_states(&db), ["s-1 open 2 0"]);
    assert_eq!(list_findings(&db, &["--since", "1h"]).len(), 1);
    assert_eq!(list_findings(&db, &["--until", "1h"]).len(), 0);

    set_captures(&db, "s-1", 1).await;
    set_captures(&db, "s-2", 2).await;
    assert_eq!(counts(&check(&db).expect_status(1)), [1, 0, 1, 0]);
    assert_eq!(finding_states(&db), ["s-1 closed 2 0", "s-2 open 1 0"]);

    set_captures(&db, "s-1", 3).await;
    assert_eq!(counts(&check(&db).expect_status(1)), [0, 1, 0, 0]);
    assert_eq!(finding_states(&db), ["s-1 open 3 1", "s-2 open 2 0"]);

    let shown = whizbang(&db, &["finding", "show", "s-1", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    let history: Vec<(String, String)> = shown["data"][0]["history"]
        .as_array()
        .unwrap()
        .iter()
        .map(|change| {
            (
                change["change"].to_string(),
                change["details"]["captures"].to_string(),
            )
        })
        .collect();

    let expected = [("opened", "2"), ("closed", "2"), ("reopened", "3")];
    assert_eq!(
        history,
        expected.map(|(change, captures)| (format!("\"{change}\""), format!("\"{captures}\"")))
    );
    assert_eq!(
        shown["data"][0]["details"],
        json!({"amount": "12.50", "captures": "3"})
    );
}

#[suite::test]
async fn concurrent_checks_open_each_finding_once() {
    let db = database_with_captures().await;
    for saga in 0..40 {
        set_captures(&db, &format!("s-{saga}"), 2).await;
    }

    let running: Vec<_> = (0..4)
        .map(|_| whizbang(&db, &["invariant", "check", "double-capture", "-o", "json"]))
        .map(|program| (program.spawn(), program))
        .collect();
    let mut opened = 0;
    for (running, _home) in running {
        let output = running.wait();
        assert_eq!(output.status, 1, "{output:#?}");
        opened += output.json()["data"][0]["opened"].as_i64().unwrap();
    }

    assert_eq!(opened, 40);
    assert_eq!(list_findings(&db, &[]).len(), 40);
    assert!(
        list_findings(&db, &[])
            .iter()
            .all(|finding| finding["state"] == "open" && finding["reopened"] == 0)
    );
}

#[suite::test]
async fn an_incomplete_check_closes_nothing() {
    let db = database_with_captures().await;
    set_captures(&db, "s-1", 2).await;
    check(&db).expect_status(1);

    db.execute(&format!("ALTER TABLE {SCHEMA}.captures RENAME TO away"))
        .await;
    check(&db).expect_status(3);
    assert_eq!(finding_states(&db), ["s-1 open 1 0"]);

    db.execute(&format!(
        "CREATE VIEW {SCHEMA}.captures AS SELECT a.* FROM {SCHEMA}.away AS a, pg_sleep(60)"
    ))
    .await;
    check(&db).expect_status(3);
    assert_eq!(finding_states(&db), ["s-1 open 1 0"]);

    // More violations than the read limit: the unread ones must not count as gone.
    db.execute(&format!(
        "DROP VIEW {SCHEMA}.captures;
         CREATE VIEW {SCHEMA}.captures AS
             SELECT 'x-' || g AS saga_id, 1 AS amount, 2 AS captures
               FROM generate_series(1, 12000) AS g"
    ))
    .await;

    let output = check(&db).expect_status(1);
    assert_eq!(output.json()["data"][0]["complete"], false);

    let state: String = db
        .scalar("SELECT state FROM whizbang_operator.findings WHERE key = 's-1'")
        .await;
    assert_eq!(state, "open");
}

#[suite::test]
async fn a_check_of_an_older_snapshot_changes_nothing() {
    let db = database_with_captures().await;
    set_captures(&db, "s-1", 2).await;
    check(&db).expect_status(1);

    db.execute("UPDATE whizbang_operator.findings SET checked_at = now() + interval '1h'")
        .await;
    set_captures(&db, "s-1", 1).await;
    check(&db).expect_status(0);
    assert_eq!(finding_states(&db), ["s-1 open 1 0"]);

    db.execute("UPDATE whizbang_operator.findings SET state = 'closed'")
        .await;
    set_captures(&db, "s-1", 2).await;
    check(&db).expect_status(1);
    assert_eq!(finding_states(&db), ["s-1 closed 1 0"]);
}

#[suite::test(quick)]
async fn a_resolved_finding_stays_resolved_until_its_details_change() {
    let mut screens = Screens::new();
    let db = database_with_captures().await;
    set_captures(&db, "s-1", 2).await;
    check(&db).expect_status(1);

    let id = list_findings(&db, &[])[0]["finding_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let resolve = |args: &[&str]| {
        let fixed = ["finding", "resolve", &id, "--reason", "r", "-o", "json"];
        whizbang(&db, &[&fixed, args].concat()).run()
    };

    resolve(&["--yes"]).expect_status(2);
    resolve(&["--evidence", " ", "--yes"]).expect_status(2);
    resolve(&["--evidence", "x"]).expect_status(5);
    resolve(&["--evidence", "refund 4711 booked", "--dry-run"]).expect_status(0);
    assert_eq!(finding_states(&db), ["s-1 open 1 0"]);

    let done =
        resolve(&["--evidence", "refund 4711 booked", "--yes", "--break-glass"]).expect_status(0);
    let operation = done.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    screens.add_field(&done, "/data/0/warnings/0");

    let finding = list_findings(&db, &["--state", "resolved"]).remove(0);
    assert_eq!(finding["evidence"], "refund 4711 booked");
    assert_eq!(finding["operation_id"], operation.as_str());
    assert_eq!(finding["needs_approval"], true);

    resolve(&["--evidence", "again", "--yes"]).expect_status(6);

    let record = whizbang(&db, &["audit", "show", &operation, "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    assert_eq!(record["data"][0]["action"], "resolve");

    whizbang(&db, &["audit", "verify"]).run().expect_status(0);

    let same = check(&db).expect_status(0).json();
    assert_eq!(same["data"][0]["verdict"], "violated");
    assert_eq!(same["data"][0]["resolved"], 1);

    set_captures(&db, "s-1", 3).await;
    let other = check(&db).expect_status(1).json();
    assert_eq!(other["data"][0]["reopened"], 1);
    assert_eq!(finding_states(&db), ["s-1 open 3 1"]);
}

#[suite::test]
async fn a_resolved_finding_reopens_when_it_goes_away_and_returns() {
    let db = database_with_captures().await;
    set_captures(&db, "s-1", 2).await;
    check(&db).expect_status(1);

    let id = list_findings(&db, &[])[0]["finding_id"]
        .as_str()
        .unwrap()
        .to_owned();
    whizbang(&db, &["finding", "resolve", &id])
        .args(["--evidence", "refund 4711 booked"])
        .args(["--reason", "r", "--yes", "--break-glass"])
        .run()
        .expect_status(0);

    set_captures(&db, "s-1", 1).await;
    assert_eq!(check(&db).expect_status(0).json()["data"][0]["closed"], 1);

    // A new capture, although its details match the earlier one.
    set_captures(&db, "s-1", 2).await;
    assert_eq!(check(&db).expect_status(1).json()["data"][0]["reopened"], 1);
    assert_eq!(finding_states(&db), ["s-1 open 2 1"]);
}

#[suite::test]
async fn a_closed_or_unknown_finding_cannot_be_resolved() {
    let db = database_with_captures().await;
    set_captures(&db, "s-1", 2).await;
    check(&db).expect_status(1);
    set_captures(&db, "s-1", 1).await;
    check(&db).expect_status(0);

    let id = list_findings(&db, &["--state", "closed"])[0]["finding_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let resolve = |id: &str| {
        whizbang(&db, &["finding", "resolve", id, "--evidence", "x"])
            .args(["--reason", "r", "--yes", "-o", "json"])
            .run()
            .expect_status(6)
            .json()
    };

    assert_eq!(resolve(&id)["data"][0]["code"], "closed");
    assert_eq!(
        resolve("0198c9a4-0000-7000-8000-000000000001")["data"][0]["code"],
        "not-found"
    );

    whizbang(&db, &["finding", "show", &id, "nonsense"])
        .run()
        .expect_status(3);
    whizbang(&db, &["finding", "show", "nonsense"])
        .run()
        .expect_status(6);
}

#[suite::test]
async fn findings_are_filtered_and_paged() {
    let db = database_with_captures().await;
    for saga in ["s-1", "s-2", "s-3"] {
        set_captures(&db, saga, 2).await;
        check(&db).expect_status(1);
    }

    db.insert(Row::outbox().attempts(11)).await;
    whizbang(&db, &["invariant", "check", "past-cap-without-error"])
        .run()
        .expect_status(1);

    let sagas = |args: &[&str]| {
        list_findings(&db, args)
            .iter()
            .map(|finding| finding["saga_id"].as_str().unwrap_or("-").to_owned())
            .collect::<Vec<_>>()
    };

    assert_eq!(sagas(&[]), ["-", "s-3", "s-2", "s-1"]);
    assert_eq!(sagas(&["--sort", "oldest", "--limit", "2"]), ["s-1", "s-2"]);
    assert_eq!(sagas(&["--saga", "checkout"]), ["s-3", "s-2", "s-1"]);
    assert_eq!(sagas(&["--saga", "s-2", "--saga", "s-3"]), ["s-3", "s-2"]);
    assert_eq!(sagas(&["--severity", "warning"]), ["-"]);
    assert_eq!(
        sagas(&["--invariant", "double-capture", "--state", "open"]),
        ["s-3", "s-2", "s-1"]
    );
    assert_eq!(sagas(&["--state", "closed"]), Vec::<String>::new());

    let page = whizbang(&db, &["finding", "list", "--limit", "3", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    let next = page["page"]["next"].as_str().unwrap().to_owned();
    assert_eq!(sagas(&["--after", &next]), ["s-1"]);
}

#[suite::test]
async fn findings_are_not_stored_when_disabled_or_not_permitted() {
    let db = database_with_captures().await;
    set_captures(&db, "s-1", 2).await;

    let args = ["invariant", "check", "double-capture", "-o", "json"];
    whizbang(&db, &args)
        .args(["--no-record"])
        .run()
        .expect_status(1);
    assert_eq!(finding_states(&db), Vec::<String>::new());

    let (role, url) = db.create_role().await;
    let grants = migrate(&db, &["grants", "--role", &role, "--read-only"]).expect_status(0);
    psql(&db, &grants.stdout).expect_status(0);
    db.execute(&format!("GRANT SELECT ON {SCHEMA}.captures TO {role}"))
        .await;

    let output = whizbang(&db, &args)
        .env("WHIZBANG_DATABASE_URL", &url)
        .run()
        .expect_status(1);
    output.assert_stderr_contains("warning: ");
    assert_eq!(output.json()["summary"]["recorded"], false);
    assert_eq!(finding_states(&db), Vec::<String>::new());

    // An operator may check and resolve.
    let grants = migrate(&db, &["grants", "--role", &role]).expect_status(0);
    psql(&db, &grants.stdout).expect_status(0);
    let output = whizbang(&db, &args)
        .env("WHIZBANG_DATABASE_URL", &url)
        .run()
        .expect_status(1);
    assert_eq!(output.json()["summary"]["recorded"], true);

    let id = list_findings(&db, &[])[0]["finding_id"]
        .as_str()
        .unwrap()
        .to_owned();
    whizbang(&db, &["finding", "resolve", &id, "--evidence", "x"])
        .args(["--reason", "r", "--yes", "--break-glass"])
        .env("WHIZBANG_DATABASE_URL", &url)
        .run()
        .expect_status(0);
}

#[suite::test]
async fn a_missing_migration_is_reported_with_its_remedy() {
    let db = database_with_captures().await;
    db.execute(
        "DROP TABLE whizbang_operator.finding_changes, whizbang_operator.findings, \
         whizbang_operator.invariant_checks",
    )
    .await;

    for args in [
        &["invariant", "check"][..],
        &["finding", "list"],
        &["finding", "show", "s-1"],
    ] {
        let output = whizbang(&db, args).run().expect_status(7);
        output.assert_stderr_contains("whizbang migrate run");
    }

    whizbang(&db, &["invariant", "check", "--no-record"])
        .run()
        .expect_status(0);
    whizbang(&db, &["invariant", "list"]).run().expect_status(0);
}

/// Starts a repeating check and waits until it holds its lock.
async fn start_repeating_check(db: &TestDatabase, program: &Whizbang) -> Running {
    let running = program.spawn();
    db.wait_until(
        "SELECT count(*) > 0 FROM pg_locks \
         WHERE locktype = 'advisory' AND objsubid = 2 AND granted",
    )
    .await;
    running
}

async fn assert_second_run_ends_at_once(db: &TestDatabase, url: &str) {
    set_captures(db, "s-1", 2).await;
    let on_url = |args: &[&str]| whizbang(db, args).env("WHIZBANG_DATABASE_URL", url);
    let every = ["invariant", "check", "double-capture", "--every", "100ms"];
    let first = on_url(&every);
    let running = start_repeating_check(db, &first).await;

    // The lock is still held several transactions later.
    db.wait_until("SELECT coalesce(max(occurrences), 0) >= 5 FROM whizbang_operator.findings")
        .await;

    let second = on_url(&every).run().expect_status(6);
    second.assert_stderr_contains("--skip-if-running");

    on_url(&[&every[..], &["--skip-if-running"]].concat())
        .run()
        .expect_status(0);

    // The lock blocks neither another invariant nor a one-off check.
    on_url(&[
        "invariant",
        "check",
        "past-cap-without-error",
        "--every",
        "100ms",
        "--timeout",
        "1s",
    ])
    .run()
    .expect_status(10);

    on_url(&["invariant", "check", "double-capture"])
        .run()
        .expect_status(1);
    running.signal(nix::sys::signal::Signal::SIGINT);
    assert_eq!(running.wait().status, 130);

    on_url(&[&every[..], &["--timeout", "1s"]].concat())
        .run()
        .expect_status(10);
}

#[suite::test]
async fn a_second_run_of_the_same_check_ends_at_once() {
    let db = database_with_captures().await;
    assert_second_run_ends_at_once(&db, &db.operator_url()).await;
}

#[suite::test]
async fn a_second_run_ends_at_once_behind_a_pooler() {
    let db = database_with_captures().await;
    let pooler = Pooler::new(&db);
    assert_second_run_ends_at_once(&db, pooler.url()).await;
}

#[suite::test(quick)]
async fn a_check_leads_to_its_findings_on_a_terminal() {
    let mut screens = Screens::new();
    let db = database_with_captures().await;
    set_captures(&db, "s-1", 2).await;
    let on_terminal = |line: &str| whizbang(&db, &[]).args(line.split(' ')).run_on_terminal();

    let check = on_terminal("invariant check double-capture").expect_status(1);
    screens.add(&check);
    for step in check.next_steps() {
        screens.add(&on_terminal(step).expect_status(0));
    }
    screens.add(&on_terminal("invariant list").expect_status(0));
}
