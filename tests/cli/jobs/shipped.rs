//! The set-up in `docs/jobs` works as it is written.

use std::fs;
use std::path::Path;
use std::process::Command;

use uuid::Uuid;

use crate::cross_cutting::notify::Webhook;
use crate::saga::repair::{database_with_checkout, sql_compensation_config};
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/jobs");

fn read(name: &str) -> String {
    fs::read_to_string(Path::new(FOLDER).join(name)).unwrap()
}

/// The schedule and the command of each line of the crontab, including the optional ones.
fn crontab_entries() -> Vec<(String, String)> {
    let is_entry = |line: &&str| line.starts_with(|c: char| c == '*' || c.is_ascii_digit());
    let split = |line: &str| {
        let words = Vec::from_iter(line.split_whitespace());
        (words[..5].join(" "), words[5..].join(" "))
    };
    read("crontab")
        .lines()
        .map(|line| line.strip_prefix('#').unwrap_or(line))
        .filter(is_entry)
        .map(split)
        .collect()
}

#[suite::test]
async fn each_crontab_line_is_silent_on_a_healthy_service() {
    let (db, _) = database_with_checkout("COMPLETED").await;
    db.insert(Row::live_instance()).await;
    let webhook = Webhook::start();
    let sagas = sql_compensation_config();

    let mut config = read("config.toml").replace("https://hooks.example/oncall", &webhook.url);
    for (name, kind) in [("reader", Some("--read-only")), ("jobs", None)] {
        let (role, url) = db.create_role().await;
        let grants = Whizbang::new(&db).by_owner().config(&sagas);
        let grants = grants
            .args(["migrate", "grants", "--role", &role])
            .args(kind);
        db.psql(&grants.run().stdout).expect_status(0);
        config = config.replace(&format!("postgresql://{name}@db.example/orders"), &url);
    }
    // Only the very first operation in production says that it has marked the service.
    db.execute("INSERT INTO whizbang_operator.production_services VALUES ('orders_svc')")
        .await;
    let home = tempfile::tempdir().unwrap();
    let config_file = home.path().join("config.toml");
    fs::write(&config_file, config + &sagas).unwrap();

    let programs = Path::new(env!("CARGO_BIN_EXE_whizbang")).parent().unwrap();
    let gate = read("deploy-gate.yml");
    let mut steps = gate
        .lines()
        .filter_map(|line| line.split_once(" run: whizbang "));
    let mut next_step = || format!("whizbang {} --profile monitor", steps.next().unwrap().1);
    let gate = format!("{} >/dev/null", next_step());
    let after_deploy = format!("STARTED=2026-01-01T00:00:00Z; {}", next_step());
    let run = |line: &str| {
        let line = line.replace("/etc/whizbang", FOLDER);
        let line = line.replace(" >/dev/null 2>&1", "");
        Command::new("/bin/sh")
            .args(["-c", &line])
            .current_dir(home.path())
            .env_clear()
            .env("PATH", programs)
            .env("WHIZBANG_CONFIG", &config_file)
            .output()
            .unwrap()
    };
    let lines = Vec::from_iter(crontab_entries().into_iter().map(|it| it.1));
    for line in lines.iter().chain([&gate]) {
        let output = run(line);
        let is_silent = output.stdout.is_empty() && output.stderr.is_empty();
        assert!(output.status.success() && is_silent, "{line}: {output:?}");
    }

    let check = Whizbang::new(&db).args(["check", "jobs"]).run();
    check.assert_stdout_contains("6 jobs are watched");

    // A problem neither fails the monitor nor blocks the deploy of its fix.
    let poison = Row::outbox().attempts(7).failed("ValidationException: no");
    let stream = Uuid::now_v7();
    db.insert(poison.stream(stream).at("-32m").scheduled_in("4m"))
        .await;
    db.insert(Row::outbox().stream(stream).at("-31m")).await;
    assert_eq!(run(&after_deploy).status.code(), Some(12));
    let monitor = &lines[0];
    for line in [monitor, &gate] {
        let output = run(line);
        assert!(output.status.success() && output.stderr.is_empty());
    }
    let post = webhook.take_posts()[0].to_string();
    assert!(post.contains("fails with ValidationException"), "{post}");

    // Cron mails standard error.
    fs::write(&config_file, "colour = 'green'").unwrap();
    let output = run(monitor);
    assert_eq!(output.status.code(), Some(3));
    assert!(String::from_utf8_lossy(&output.stderr).contains("colour"));
}

#[suite::test]
fn kubernetes_runs_the_same_jobs() {
    let manifest = read("kubernetes.yaml");
    for (schedule, line) in crontab_entries() {
        // A pod has a log and its own protection against overlaps.
        let args = line.split(' ').skip(1);
        let args = args.take_while(|arg| !["--skip-if-running", "-q", ">/dev/null"].contains(arg));
        let args = format!("args: [{}]", Vec::from_iter(args).join(", "));

        let mut jobs = manifest.split("kind: CronJob");
        let schedule = format!("schedule: \"{schedule}\"");
        assert!(
            jobs.any(|job| job.contains(&schedule) && job.contains(&args)),
            "{args}"
        );
    }
}

#[suite::test]
fn the_steps_that_are_commented_out_are_valid() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("transient.toml");
    let enabled = regex_lite::Regex::new("(?m)^#([^ ]|  )").unwrap();
    fs::write(&file, &*enabled.replace_all(&read("transient.toml"), "$1")).unwrap();

    let check = Whizbang::without_database().args(["runbook", "--check"]);
    check.args([file]).run().assert_stderr_contains("3 steps");
}

#[suite::test(era(V0_4521))]
async fn the_job_that_prunes_follows_the_configured_retention(db: TestDatabase) {
    db.insert(DeadLetter::outbox().given_up().at("-200d")).await;
    run_change(&db, &["dlq", "purge", "--older-than", "90d"]).expect_status(0);
    db.execute(
        "SET session_replication_role = replica;
         UPDATE whizbang_operator.audit SET recorded_at = recorded_at - interval '100 days';
         UPDATE whizbang_operator.operations
         SET started_at = started_at - interval '100 days',
             settled_at = settled_at - interval '100 days';
         RESET session_replication_role",
    )
    .await;

    for (retention, expected) in [("400d", 1), ("90d", 0)] {
        Whizbang::new(&db)
            .config(&format!("[retention]\nitems = '{retention}'"))
            .args(["runbook", &format!("{FOLDER}/prune.toml")])
            .run()
            .expect_status(0);
        let saved_sql = "SELECT count(before) FROM whizbang_operator.items";
        assert_eq!(db.scalar::<i64>(saved_sql).await, expected, "{retention}");
    }
}
