//! The set-up in `docs/jobs` works as it is written.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::cross_cutting::notify::Webhook;
use crate::saga::repair::{database_with_checkout, sql_compensation_config};
use crate::support::command::Whizbang;
use crate::support::row::Row;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/jobs");

fn read(name: &str) -> String {
    fs::read_to_string(Path::new(FOLDER).join(name)).unwrap()
}

/// The schedule and the command of each line of the crontab.
fn crontab_entries() -> Vec<(String, String)> {
    let is_entry = |line: &&str| line.starts_with(|c: char| c == '*' || c.is_ascii_digit());
    let split = |line: &str| {
        let words = Vec::from_iter(line.split_whitespace());
        (words[..5].join(" "), words[5..].join(" "))
    };
    read("crontab")
        .lines()
        .filter(is_entry)
        .map(split)
        .collect()
}

#[tokio::test]
#[ignore = "full suite"]
async fn each_crontab_line_is_silent_on_a_healthy_service() {
    let (db, _) = database_with_checkout("COMPLETED").await;
    db.insert(Row::live_instance()).await;
    let webhook = Webhook::start();
    let sagas = sql_compensation_config();

    let mut config = read("config.toml").replace("https://hooks.example/oncall", &webhook.url);
    for (profile, kind) in [("monitor", Some("--read-only")), ("jobs", None)] {
        let (role, url) = db.create_role().await;
        let grants = Whizbang::new(&db).by_owner().config(&sagas);
        let grants = grants
            .args(["migrate", "grants", "--role", &role])
            .args(kind);
        db.psql(&grants.run().stdout).expect_status(0);
        config = config.replace(&format!("postgresql://{profile}@db.example/orders"), &url);
    }
    let home = tempfile::tempdir().unwrap();
    let config_file = home.path().join("config.toml");
    fs::write(&config_file, config + &sagas).unwrap();

    let programs = Path::new(env!("CARGO_BIN_EXE_whizbang")).parent().unwrap();
    let gate = read("deploy-gate.yml");
    let gate = gate.split_once("- run: ").unwrap().1.trim();
    let gate = gate.replace(" || ", " --profile monitor >/dev/null || ");
    for line in crontab_entries().into_iter().map(|it| it.1).chain([gate]) {
        let line = line.replace("/etc/whizbang", FOLDER);
        let line = line.replace(" >/dev/null 2>&1", "");
        let output = Command::new("/bin/sh")
            .args(["-c", &line])
            .current_dir(home.path())
            .env_clear()
            .env("PATH", programs)
            .env("WHIZBANG_CONFIG", &config_file)
            .output()
            .unwrap();
        let is_silent = output.stdout.is_empty() && output.stderr.is_empty();
        assert!(output.status.success() && is_silent, "{line}: {output:?}");
    }

    let check = Whizbang::new(&db).args(["check", "jobs"]).run();
    check.assert_stdout_contains("4 jobs are watched");
}

#[test]
#[ignore = "full suite"]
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

#[test]
#[ignore = "full suite"]
fn the_steps_that_are_commented_out_are_valid() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("transient.toml");
    let enabled = regex_lite::Regex::new("(?m)^#([^ ]|  )").unwrap();
    fs::write(&file, &*enabled.replace_all(&read("transient.toml"), "$1")).unwrap();

    let check = Whizbang::without_database().args(["runbook", "--check"]);
    check.args([file]).run().assert_stderr_contains("3 steps");
}
