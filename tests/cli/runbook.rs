//! `runbook`: conditional steps that form one operation, and what stops them.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::saga::repair::{self, LOCKED_SQL};
use crate::support::command::{Output, Running, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::screens::Screens;

const HOLD: &str = r#"
reason = "quiet hours"
[[step]]
name = "count"
run = ["dlq", "list", "--failed-with", "throttled", "--fail-if-empty"]
allow = 4
[[step]]
name = "hold"
run = ["dlq", "hold", "--failed-with", "throttled"]
when = { step = "count", exit = 0, rows = ">0" }
[[step]]
name = "nothing"
run = ["dlq", "give-up", "--failed-with", "validation-error"]
when = [{ step = "hold", summary = { matched = ">100" } }]
[[step]]
name = "look"
run = ["overview"]
"#;

struct Runbook {
    folder: tempfile::TempDir,
}

impl Runbook {
    fn new(text: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("nightly.toml"), text).unwrap();
        Self { folder }
    }

    fn command(&self, db: &TestDatabase, args: &[&str]) -> Whizbang {
        let file = self.folder.path().join("nightly.toml");
        Whizbang::new(db).args(["runbook"]).args([file]).args(args)
    }

    fn run(&self, db: &TestDatabase, args: &[&str]) -> Output {
        self.command(db, &["-o", "json"]).args(args).run()
    }
}

/// Name, result and exit code of each step.
fn steps(report: &Value) -> Vec<(String, String, Option<i64>)> {
    let step = |row: &Value| {
        let text = |key: &str| row[key].as_str().unwrap().to_owned();
        (text("step"), text("result"), row["exit_code"].as_i64())
    };

    report["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(step)
        .collect()
}

fn step(name: &str, result: &str, exit: Option<i64>) -> (String, String, Option<i64>) {
    (name.to_owned(), result.to_owned(), exit)
}

async fn insert_dead_letters(db: &TestDatabase) {
    for _ in 0..3 {
        db.insert(DeadLetter::outbox().reason(8)).await;
    }
}

async fn fetch_dispositions(db: &TestDatabase) -> Value {
    db.scalar("SELECT jsonb_agg(d.operator_disposition) FROM wh_dead_letters AS d")
        .await
}

#[suite::test(quick, any_era)]
async fn steps_run_in_order_as_parts_of_one_operation(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db).await;

    let output = Runbook::new(HOLD)
        .run(&db, &["--yes", "--actor", "cron"])
        .expect_status(0);

    let report = output.json();
    assert_eq!(
        steps(&report),
        [
            step("count", "done", Some(0)),
            step("hold", "done", Some(0)),
            step("nothing", "skipped", None),
            step("look", "done", Some(0)),
        ]
    );

    let summary = &report["summary"];
    assert_eq!(summary["matched"], 4);
    assert_eq!(summary["done"], 3);
    assert_eq!(summary["skipped"], 1);
    assert_eq!(summary["failed"], 0);
    assert_eq!(summary["pending"], 0);
    assert_eq!(fetch_dispositions(&db).await, json!([2, 2, 2]));
    output.assert_stderr_contains("2/4");

    let operations: Value = db
        .scalar(
            "SELECT jsonb_agg(jsonb_build_array(o.action, p.action, o.reason, o.actor, o.state,
               o.done) ORDER BY o.started_at)
             FROM whizbang_operator.operations AS o LEFT JOIN whizbang_operator.operations AS p
               ON p.operation_id = o.parent_id
             WHERE o.action <> 'migrate'",
        )
        .await;
    assert_eq!(
        operations,
        json!([
            ["runbook", null, "quiet hours", "cron", "settled", 3],
            ["hold", "runbook", "quiet hours", "cron", "settled", 3],
        ])
    );

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);

    let undo = [
        "undo",
        summary["operation_id"].as_str().unwrap(),
        "--reason",
        "mistake",
        "--yes",
    ];
    let refused = Whizbang::new(&db).args(undo).run().expect_status(6);
    screens.add(&refused);
}

#[suite::test(era(V0_2603))]
async fn a_dry_run_changes_nothing_however_a_step_is_written(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox().reason(8)).await;
    let before = db.checksum_wh_tables().await;
    let runbooks = [
        r#"["-q", "replay", "--all", "--allow-lossy", "--allow-out-of-order", "--yes"]"#,
        r#"["dlq", "--wide", "hold", "--all", "--yes"]"#,
        &format!(r#"["dlq", "note", "--yes", "{letter}", "--", "--dry-run"]"#),
        r#"["check", "--ack", "dead-letters", "--until", "+2h"]"#,
    ]
    .map(|run| {
        Runbook::new(&format!(
            "reason = 'outage'\n[[step]]\nname = 'only'\nrun = {run}"
        ))
    });

    let recorded_sql = "SELECT count(*) FROM whizbang_operator.operations";
    for runbook in &runbooks {
        runbook.run(&db, &["--dry-run"]).expect_status(0);
        assert_eq!(db.checksum_wh_tables().await, before.clone());
        assert_eq!(db.scalar::<i64>(recorded_sql).await, 0);
    }

    let check = Runbook::new("[[step]]\nname = 'only'\nrun = ['invariant', 'check']");
    for (flags, is_recorded) in [(&["--dry-run"][..], false), (&[], true)] {
        check.run(&db, flags).expect_status(0);
        assert_eq!(
            db.scalar::<bool>("SELECT EXISTS (SELECT FROM whizbang_operator.invariant_checks)")
                .await,
            is_recorded
        );
    }

    // Confirm that each of these runbooks does write in a real run.
    for runbook in runbooks.iter().rev() {
        let before: i64 = db.scalar(recorded_sql).await;
        runbook.run(&db, &[]).expect_status(0);
        assert!(db.scalar::<i64>(recorded_sql).await > before);
        db.execute("UPDATE wh_dead_letters SET recovery_status = 0, operator_disposition = 0")
            .await;
    }
}

#[suite::test(any_era)]
async fn a_dry_run_runs_every_step_and_changes_nothing(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db).await;

    let report = Runbook::new(HOLD)
        .run(&db, &["--dry-run"])
        .expect_status(0)
        .json();
    assert_eq!(report["data"][1]["result"], "done");
    assert_eq!(
        report["data"][1]["summary"]["ready"], 3,
        "what would be done: {report}"
    );
    assert_eq!(report["summary"]["dry_run"], true);
    assert_eq!(report["summary"]["operation_id"], Value::Null);
    assert_eq!(fetch_dispositions(&db).await, json!([0, 0, 0]));

    let recorded: Value = db
        .scalar(
            "SELECT to_jsonb(count(*)) FROM whizbang_operator.operations WHERE action <> 'migrate'",
        )
        .await;
    assert_eq!(recorded, 0);

    // The outcome of a change is unknown before it is made.
    let after = r#"
[[step]]
name = "after"
run = ["dlq", "give-up", "--failed-with", "throttled"]
when = { step = "hold", exit = 3, rows = ">9", summary = { matched = 3, done = ">0" } }
[[step]]
name = "never"
run = ["overview"]
when = { step = "hold", summary = { matched = ">3", done = ">0" } }
"#;

    let output = Runbook::new(&format!("{HOLD}{after}"))
        .run(&db, &["--dry-run"])
        .expect_status(0);
    let report = output.json();
    assert_eq!(
        steps(&report)[4..],
        [
            step("after", "done", Some(0)),
            step("never", "skipped", None)
        ]
    );
    screens.add_field(&output, "/data/4/message");
    assert_eq!(fetch_dispositions(&db).await, json!([0, 0, 0]));
}

#[suite::test(any_era)]
async fn a_failed_step_ends_the_runbook_with_its_exit_code(db: TestDatabase) {
    insert_dead_letters(&db).await;

    // The change is not confirmed.
    let output = Runbook::new(HOLD).run(&db, &[]).expect_status(5);
    assert_eq!(
        steps(&output.json()),
        [
            step("count", "done", Some(0)),
            step("hold", "failed", Some(5)),
            step("nothing", "not-run", None),
            step("look", "not-run", None),
        ]
    );
    assert_eq!(fetch_dispositions(&db).await, json!([0, 0, 0]));

    let recorded: Value = db
        .scalar(
            "SELECT jsonb_agg(jsonb_build_array(o.action, o.state, o.done, o.failed, o.pending))
             FROM whizbang_operator.operations AS o WHERE o.action <> 'migrate'",
        )
        .await;
    assert_eq!(recorded, json!([["runbook", "failed", 1, 1, 2]]));
}

/// The example of `whizbang help runbook`.
const EXAMPLE: &str = include_str!("../../docs/jobs/transient.toml");

#[suite::test(full, any_era(V0_1024, StandAlone))]
async fn the_example_replays_transient_failures_and_pages_once_for_the_rest(db: TestDatabase) {
    let help = Whizbang::without_database()
        .args(["help", "runbook"])
        .run()
        .expect_status(0);
    help.assert_stdout_contains(EXAMPLE.trim_end());

    let folder = tempfile::tempdir().unwrap();
    let example = with_paging_step(EXAMPLE, folder.path());
    // No service processes the canary.
    let example = example.replace("\"--canary\",", "\"--canary-wait=1s\", \"--canary\",");
    let runbook = Runbook::new(&example);
    db.insert(DeadLetter::outbox_without_stream().at("-1h").reason(8))
        .await;
    assert_eq!(
        runbook.run(&db, &[]).expect_status(0).json()["data"][0]["summary"]["done"],
        1
    );

    // The replay skips this dead letter, because it is unknown whether a later message has run.
    db.insert(DeadLetter::outbox().at("-1h").reason(8)).await;
    runbook.run(&db, &["--dry-run"]).expect_status(12);
    let paged = runbook.run(&db, &[]).expect_status(12);
    assert_eq!(
        steps(&paged.json()),
        [
            step("replay", "done", Some(6)),
            step("replay the other tables", "done", Some(0)),
            step("page if messages stay", "failed", Some(12))
        ]
    );

    runbook.run(&db, &[]).expect_status(0);
    db.insert(DeadLetter::outbox().at("-1h").reason(8)).await;
    runbook.run(&db, &[]).expect_status(12);

    // Without `allow_skipped`, the runbook stops after its first step, and the error suggests that
    // line.
    let strict = Runbook::new(&example.replace("allow_skipped = true\n", ""));
    let ended = strict.run(&db, &[]).expect_status(6).json();
    let message = ended["data"][0]["message"].as_str().unwrap();
    assert!(message.contains("allow_skipped = true"), "{message}");
}

#[suite::test]
fn a_new_file_starts_from_the_example_and_wrong_lines_are_named() {
    let mut screens = Screens::new();
    let run = |text: &str| {
        let runbook = Runbook::new(text);
        let file = runbook.folder.path().join("nightly.toml");
        Whizbang::without_database()
            .args(["runbook"])
            .args([file])
            .args(["--check"])
            .run()
    };

    let example = Whizbang::without_database()
        .args(["runbook", "--example"])
        .run()
        .expect_status(0)
        .stdout;
    screens.add(&run(&example).expect_status(0));

    let steps =
        "[[step]]\nname = \"a\"\nrun = [\"fnd\"]\n[[step]]\nname = \"b\"\nrun = [\"dlq list\"]\n";
    screens.add(&run(steps).expect_status(78));
}

#[suite::test(era(V0_1024))]
async fn a_read_only_runbook_needs_no_operator_schema(db: TestDatabase) {
    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    let runbook = Runbook::new("[[step]]\nname = \"a\"\nrun = [\"overview\"]\n");
    runbook.run(&db, &[]).expect_status(0);

    let changing = Runbook::new(HOLD).run(&db, &["--yes"]).expect_status(7);
    changing.assert_stderr_contains("migrate run");
}

#[suite::test(era(V0_1024))]
async fn a_runbook_runs_once_at_a_time(db: TestDatabase) {
    let mut screens = Screens::new();

    // The lock is keyed by the runbook's name. Here another session holds it.
    let slow = Runbook::new(
        "[[step]]\nname = \"a\"\nrun = [\"dlq\", \"list\", \"--error-matches\", \"x\"]\n",
    );
    let mut blocker = lock_dead_letters(&db).await;

    let first = slow
        .command(
            &db,
            &["--statement-timeout", "20s", "--lock-timeout", "20s"],
        )
        .spawn();

    // Wait until the first run has taken the lock, or it would not block the second.
    db.wait_until(LOCKED_SQL).await;
    let second = slow.run(&db, &[]).expect_status(6);
    screens.add_stderr(&second);

    slow.run(&db, &["--skip-if-running"]).expect_status(0);
    sqlx::raw_sql("ROLLBACK")
        .execute(&mut blocker)
        .await
        .unwrap();
    first.wait().expect_status(0);
}

#[suite::test(era(V0_1024))]
async fn a_step_that_times_out_ends_the_runbook(db: TestDatabase) {
    let runbook = Runbook::new(
        "[[step]]\nname = \"slow\"\nrun = [\"dlq\", \"list\", \"--lock-timeout\", \"30s\"]\n\
         timeout = \"300ms\"\n\
         [[step]]\nname = \"rest\"\nrun = [\"overview\"]\n",
    );
    let _blocker = lock_dead_letters(&db).await;

    let output = runbook.run(&db, &[]).expect_status(10);

    assert_eq!(
        steps(&output.json()),
        [
            step("slow", "failed", Some(10)),
            step("rest", "not-run", None)
        ]
    );
}

/// Counts the steps that are waiting for a lock.
const LOCK_WAITERS_SQL: &str = "SELECT count(*) FROM pg_stat_activity
                                WHERE wait_event_type = 'Lock' AND datname = current_database()";

/// Returns a connection whose open transaction locks the dead letters.
async fn lock_dead_letters(db: &TestDatabase) -> sqlx::PgConnection {
    let mut blocker = db.connect().await;
    sqlx::raw_sql("BEGIN; LOCK TABLE wh_dead_letters IN ACCESS EXCLUSIVE MODE")
        .execute(&mut blocker)
        .await
        .unwrap();
    blocker
}

/// Starts a runbook whose first step waits for the transaction that is returned.
async fn start_blocked(db: &TestDatabase, runbook: &Runbook) -> (Running, sqlx::PgConnection) {
    insert_dead_letters(db).await;
    let blocker = lock_dead_letters(db).await;

    let running = runbook
        .command(db, &["--yes"])
        .args(["--lock-timeout", "30s", "--statement-timeout", "30s"])
        .spawn();
    db.wait_until(&format!("SELECT ({LOCK_WAITERS_SQL}) > 0"))
        .await;

    (running, blocker)
}

#[suite::test(era(V0_1024))]
async fn killing_a_runbook_ends_its_step(db: TestDatabase) {
    let (running, _blocker) = start_blocked(&db, &Runbook::new(HOLD)).await;
    running.signal(nix::sys::signal::Signal::SIGKILL);
    running.wait();

    // The next run may start immediately, and must not overlap with this step.
    let begun = Instant::now();
    while db.scalar::<i64>(LOCK_WAITERS_SQL).await > 0 {
        assert!(
            begun.elapsed() < Duration::from_secs(10),
            "the step goes on"
        );
    }
}

#[suite::test(era(V0_1024))]
async fn a_runbook_that_is_stopped_stops_its_step_and_records_the_result(db: TestDatabase) {
    let runbook = Runbook::new(HOLD);
    let (running, mut blocker) = start_blocked(&db, &runbook).await;
    running.signal(nix::sys::signal::Signal::SIGTERM);

    let stopped = running.wait();
    assert_eq!(stopped.status, 130, "{stopped:#?}");
    assert_eq!(
        db.scalar::<i64>(LOCK_WAITERS_SQL).await,
        0,
        "the step is gone, and its statement"
    );

    sqlx::raw_sql("ROLLBACK")
        .execute(&mut blocker)
        .await
        .unwrap();

    let result_sql =
        "SELECT concat_ws(' ', state, failed, pending) FROM whizbang_operator.operations";
    assert_eq!(db.scalar::<String>(result_sql).await, "failed 1 3");

    // The lock was released when the runbook stopped.
    runbook.run(&db, &["--dry-run"]).expect_status(0);
}

#[suite::test]
async fn a_runbook_that_was_killed_shows_its_changes_and_is_ended_with_its_steps() {
    const OPEN_SQL: &str =
        "SELECT count(*) FROM whizbang_operator.operations WHERE settled_at IS NULL";
    let runbook = Runbook::new(
        "reason = 'r'\nyes = true\n[[step]]\nname = 'replay'\n\
         run = ['replay', '--all', '--chunk', '1', '--rate', '1/s']",
    );

    for is_cancelled in [true, false] {
        let db = TestDatabase::new(Era::V0_1024).await;
        for _ in 0..60 {
            db.insert(DeadLetter::outbox_without_stream()).await;
        }
        let command = runbook.command(&db, &[]);
        let running = command.spawn();
        db.wait_until("SELECT count(*) > 0 FROM wh_outbox").await;

        let id_sql =
            "SELECT operation_id::text FROM whizbang_operator.operations WHERE action = 'runbook'";
        let id: String = db.scalar(id_sql).await;
        let operation = |verb: &str| Whizbang::new(&db).args(["operation", verb, &id]).run();
        operation("cancel").expect_status(6);

        running.signal(nix::sys::signal::Signal::SIGKILL);
        running.wait();
        db.wait_until(&format!("SELECT NOT ({LOCKED_SQL})")).await;

        let shown = operation("show").expect_status(0);
        shown.assert_stdout_contains("It was stopped");
        shown.assert_stdout_contains("of 60 dead letters");
        assert_eq!(db.scalar::<i64>(OPEN_SQL).await, 2);

        if is_cancelled {
            operation("cancel").expect_status(0);
        } else {
            Runbook::new(HOLD).run(&db, &["--yes"]).expect_status(0);
        }
        assert_eq!(db.scalar::<i64>(OPEN_SQL).await, 0);
        Whizbang::new(&db)
            .args(["audit", "verify"])
            .run()
            .expect_status(0);
    }
}

#[suite::test(full)]
async fn a_runbook_that_is_stopped_waits_for_a_refund() {
    let (db, id) = repair::database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let runbook = Runbook::new(&format!(
        "reason = 'r'\nyes = true\n[[step]]\nname = 'refund'\nrun = ['saga', 'compensate', '{id}']"
    ));
    let command = runbook
        .command(&db, &[])
        .config(&repair::gated_config(dir.path()));
    let mut running = command.spawn();
    repair::wait_for_script(dir.path()).await;

    // Any other step is killed after 15 seconds.
    running.signal(nix::sys::signal::Signal::SIGTERM);
    tokio::time::sleep(Duration::from_secs(17)).await;
    assert!(running.is_running());
    repair::confirm_refund(&db).await;
    repair::open_gate(dir.path());

    running.wait().expect_status(130);
    assert_eq!(
        repair::repair_operations(&db).await,
        ["compensate settled 1"]
    );
}

#[suite::test(era(V0_1024))]
async fn a_step_suggests_commands_for_the_database_of_its_runbook(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await;
    let runbook = Runbook::new(&format!(
        "reason = \"quiet hours\"\n[[step]]\nname = \"hold\"\nrun = [\"dlq\", \"hold\", \"{id}\"]\n\
         output = \"text\"\n"
    ));
    let flags = ["--schema", "orders_svc", "--yes"];

    let output = runbook.command(&db, &flags).run().expect_status(0);

    let undo = output.stderr.lines().find(|line| line.contains(" undo "));
    assert!(undo.unwrap().contains("--schema orders_svc"), "{output:#?}");
}

#[suite::test(era(V0_1024))]
async fn a_change_is_measured_by_its_messages(db: TestDatabase) {
    insert_dead_letters(&db).await;

    let runbook = Runbook::new(HOLD);
    let output = runbook.command(&db, &["--yes"]).run().expect_status(0);

    let hold = output.stdout.lines().find(|line| line.contains(" hold "));
    assert!(hold.unwrap().contains("3 matched"), "{output:#?}");
}

#[suite::test(era(V0_1024))]
async fn no_password_appears_in_step_arguments(db: TestDatabase) {
    let runbook =
        Runbook::new("[[step]]\nname = \"who\"\nrun = [\"config\", \"show\", \"--origin\"]\n");
    let file = runbook.folder.path().join("nightly.toml");
    let output = Whizbang::without_database()
        .args(["runbook".into(), file.into_os_string()])
        .args(["--database-url", &db.operator_url(), "-o", "json", "--wide"])
        .run();
    let report = output.expect_status(0).json();
    assert!(
        !report["data"][0]["command"]
            .as_str()
            .unwrap()
            .contains("postgres"),
        "{report}"
    );
}

#[suite::test(era(V0_1024))]
async fn an_invalid_runbook_runs_nothing(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db).await;

    let runbook = Runbook::new(&format!(
        "{HOLD}[[step]]\nname = \"bad\"\nrun = [\"dlq\", \"lst\"]\n"
    ));

    for args in [&["--yes"][..], &["--check"]] {
        let refused = runbook.run(&db, args).expect_status(78);
        screens.add_stderr(&refused);
    }

    assert_eq!(fetch_dispositions(&db).await, json!([0, 0, 0]));

    let valid = Runbook::new(HOLD).run(&db, &["--check"]).expect_status(0);
    screens.add_stderr(&valid);
}

#[suite::test]
async fn all_steps_use_the_same_server_if_the_url_names_several() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let proxies = [Proxy::new(&db), Proxy::new(&db)];
    let step = |n: u8| format!("[[step]]\nname = \"{n}\"\nrun = [\"overview\"]\n");
    let runbook = Runbook::new(&(1..=6).map(step).collect::<String>());
    let [first, second] = proxies
        .each_ref()
        .map(|proxy| url::Url::parse(proxy.url()).unwrap());
    let both = format!(
        "127.0.0.1:{},127.0.0.1:{}",
        first.port().unwrap(),
        second.port().unwrap()
    );
    let url = first
        .as_str()
        .replace(&format!("127.0.0.1:{}", first.port().unwrap()), &both);
    let program = runbook.command(&db, &[]).env(
        "WHIZBANG_DATABASE_URL",
        format!("{url}&load_balance_hosts=random"),
    );
    program.run().expect_status(0);

    let used = proxies
        .iter()
        .filter(|proxy| proxy.connections() > 0)
        .count();

    assert_eq!(used, 1);
}

/// Enables the last step of the example, which keeps its file in `folder`.
pub fn with_paging_step(example: &str, folder: &std::path::Path) -> String {
    let (steps, paging) = example.rsplit_once("#[[step]]").unwrap();
    let paging = paging.replace("\n#", "\n");
    let paging = paging.replace("\"paged\"", &format!("{:?}", folder.join("paged")));
    format!("{steps}[[step]]{paging}")
}
