//! Deploying and monitoring a runner.

use serde_json::Value;

use super::Team;
use crate::support::command::Whizbang;
use crate::support::screens::Screens;

#[suite::test]
async fn monitoring_shows_the_runner_once_one_has_registered() {
    let team = Team::new().await;
    let run = |args: &[&str]| team.command(&team.requester, args).run();
    let results = || {
        run(&["check", "-o", "json"]).json()["data"]
            .as_array()
            .unwrap()
            .clone()
    };

    let runner_check = || {
        results()
            .into_iter()
            .find(|row: &Value| row["check"] == "runner")
    };

    assert_eq!(runner_check(), None);
    assert!(!run(&["metrics"]).stdout.contains("runner"));

    let runner = team.start_runner().await;
    assert_eq!(runner_check().unwrap()["state"], "ok");
    assert!(
        run(&["doctor", "--wide"])
            .stdout
            .contains("1 runner is alive")
    );

    drop(runner);
    team.db
        .execute(
            "UPDATE whizbang_operator.runners
               SET seen_at = now() - interval '5 minutes', expected_until = now();
             INSERT INTO whizbang_operator.requests (request_id, operation_id, service,
               database_role, submitted_at, expires_at)
             VALUES (gen_random_uuid(), gen_random_uuid(), 'orders_svc', 'ada',
               now() - interval '1 minute', now() + interval '1 hour')",
        )
        .await;

    let mut screens = Screens::new();
    screens.add(&run(&["check", "runner"]));
    assert!(
        run(&["doctor"])
            .stdout
            .contains("No runner is alive (last seen 5m")
    );

    let metrics = run(&["metrics"]).stdout;
    let waiting = metrics
        .lines()
        .find(|line| line.contains("requests-waiting"));
    assert!(
        waiting.is_some_and(|line| line.ends_with(" 1")),
        "{metrics}"
    );
}

#[suite::test]
async fn the_example_manifest_starts_a_production_runner() {
    let team = Team::new().await;
    let manifest = include_str!("../../../packaging/kubernetes/runner.yaml");
    let between = |start: &str, end: &str| {
        let (_, rest) = manifest.split_once(start).unwrap();
        let (text, _) = rest.split_once(end).unwrap();
        text
    };
    let config = between("config.toml: |", "---");
    let args = between("args: [", "]");

    let runner = Whizbang::without_database()
        .config(config)
        .env("RUNNER_URL", &team.runner.url);
    let _runner = team.start(runner.args(args.split(", "))).await;

    let id = team.insert_dead_letters(1).await.remove(0);
    team.request(&["dlq", "hold", &id]).expect_status(0);
    assert_eq!(
        team.db
            .scalar::<String>("SELECT environment FROM whizbang_operator.operations")
            .await,
        "production"
    );
}

#[suite::test(full)]
async fn a_runner_survives_a_change_of_its_password() {
    let team = Team::new().await;
    let letters = team.insert_dead_letters(2).await;
    let role = &team.runner.name;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("url");
    let save_password = |password: &str| {
        let mut url = url::Url::parse(&team.db.tcp_url()).unwrap();
        url.set_username(role).unwrap();
        url.set_password(Some(password)).unwrap();
        std::fs::write(&file, url.as_str()).unwrap();
    };
    save_password(role);
    let config = format!("[profile.p]\nurl_from = {{ file = {file:?} }}");
    let command = Whizbang::without_database().config(&config);
    let _runner = team.start(command.args(["runner", "--profile", "p"])).await;
    let hold = |letter: &str| team.request(&["dlq", "hold", letter]);

    let change_password = format!("ALTER ROLE {role} PASSWORD 'new'");
    team.db.execute(&change_password).await;
    let refused = hold(&letters[0]).expect_status(8);
    refused.assert_stderr_contains("password authentication failed");
    let check = team.command(&team.requester, &["check", "runner"]).run();
    check.assert_stdout_contains("password authentication failed");

    save_password("new");
    let end_session =
        format!("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{role}'");
    team.db.execute(&end_session).await;
    let has_recovered = "SELECT count(*) = 1 FROM whizbang_operator.runners WHERE problem IS NULL";
    team.db.wait_until(has_recovered).await;
    hold(&letters[1]).expect_status(0);
    assert_eq!(team.count_held().await, 1);
}
