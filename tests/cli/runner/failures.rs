//! Runners and requesters that are missing, stopped or killed.

use nix::sys::signal::Signal;

use super::{Process, Team};
use crate::support::command::{Output, Running, Whizbang};
use crate::support::pooler::Pooler;
use crate::support::row::Row;

/// Counts the requests that are waiting or running.
pub(super) const OPEN_REQUESTS_SQL: &str =
    "SELECT count(*) FROM whizbang_operator.requests WHERE state IN ('waiting', 'running')";

pub(super) async fn wait_for_open_requests(team: &Team, count: usize) {
    let condition_sql = format!("SELECT ({OPEN_REQUESTS_SQL}) = {count}");
    team.db.wait_until(&condition_sql).await;
}

/// Makes every runner count as dead, without waiting for its heartbeat to expire.
pub(super) async fn expire_runners(team: &Team) {
    team.db
        .execute("UPDATE whizbang_operator.runners SET expected_until = now()")
        .await;
}

/// Runs `runner --once`, as cron would, and asserts that it succeeds.
#[track_caller]
pub(super) fn run_runner_once(team: &Team) -> Output {
    team.command(&team.runner, &["runner", "--once"])
        .run()
        .expect_status(0)
}

/// Fetches the id of the only operation.
pub(super) async fn fetch_operation_id(team: &Team) -> String {
    team.db
        .scalar("SELECT operation_id::text FROM whizbang_operator.operations")
        .await
}

/// Requests a slow replay of twelve new dead letters, and waits until it has started.
pub(super) async fn start_slow_replay(team: &Team) -> Running {
    team.insert_dead_letters(12).await;
    let args = [
        "replay", "--all", "--expect", "12", "--chunk", "1", "--rate", "5/s", "--yes", "-o", "json",
    ];
    let requester = team.change_command(&args).spawn();
    team.db
        .wait_until("SELECT count(*) > 1 FROM wh_outbox")
        .await;
    requester
}

async fn assert_each_was_replayed_once(team: &Team) {
    wait_for_open_requests(team, 0).await;
    assert_eq!(team.count_rows("wh_outbox").await, 12);

    let recorded_sql = "SELECT array_agg(state || ' ' || done) FROM whizbang_operator.operations";
    assert_eq!(
        team.db.scalar::<Vec<String>>(recorded_sql).await,
        ["settled 12"]
    );

    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn without_a_runner_nothing_is_left_to_run_later() {
    let team = Team::new().await;
    let id = team.insert_dead_letters(1).await.remove(0);

    let output = team.request(&["dlq", "hold", &id]).expect_status(8);

    output.assert_stderr_contains("no runner is alive");

    team.change_command(&["dlq", "hold", &id, "--dry-run"])
        .run()
        .expect_status(0);
    assert_eq!(team.count_rows("whizbang_operator.requests").await, 0);
}

#[suite::test]
async fn a_request_is_withdrawn_when_the_runner_turns_out_to_be_dead() {
    let team = Team::new().await;
    drop(team.start_runner().await);
    let id = team.insert_dead_letters(1).await.remove(0);

    let requester = team.change_command(&["dlq", "hold", &id, "--yes"]).spawn();
    wait_for_open_requests(&team, 1).await;
    expire_runners(&team).await;

    requester
        .wait()
        .expect_status(8)
        .assert_stderr_contains("nothing was changed");

    run_runner_once(&team);
    assert_eq!(team.count_held().await, 0);
}

#[suite::test]
async fn a_runner_from_cron_executes_waiting_requests_but_not_expired_ones() {
    let team = Team::new().await;

    // After a first run, requesters expect the runner to come back.
    assert_eq!(run_runner_once(&team).stderr, "");

    // The first request expires before the next run.
    let ids = team.insert_dead_letters(2).await;
    let late_requester = team
        .change_command(&["dlq", "hold", &ids[0], "--yes"])
        .spawn();
    wait_for_open_requests(&team, 1).await;

    let command: String = team
        .db
        .scalar("SELECT command::text FROM whizbang_operator.requests")
        .await;
    team.db
        .execute("UPDATE whizbang_operator.requests SET expires_at = now()")
        .await;
    late_requester
        .wait()
        .expect_status(8)
        .assert_stderr_contains("expired");

    // Simulate a requester that disappeared instead of withdrawing its request.
    team.db
        .execute(&format!(
            "UPDATE whizbang_operator.requests SET state = 'waiting', command = '{command}'"
        ))
        .await;

    // The next run finds both requests, and executes only the one that has not expired.
    let timely_requester = team
        .change_command(&["dlq", "hold", &ids[1], "--yes"])
        .spawn();
    wait_for_open_requests(&team, 2).await;
    run_runner_once(&team);
    timely_requester.wait().expect_status(0);
    assert_eq!(team.count_held().await, 1);
}

#[suite::test]
async fn the_operation_continues_without_its_requester() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    requester.signal(Signal::SIGINT);

    let output = requester.wait().expect_status(130);
    output.assert_stderr_contains("the request stays with the runner");

    assert_each_was_replayed_once(&team).await;
}

#[suite::test]
async fn a_second_runner_finishes_what_a_killed_one_started() {
    let team = Team::new().await;
    let first = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    first.running.signal(Signal::SIGKILL);
    first.running.wait();

    let _second = team.start_runner().await;
    // Skip the ten seconds for which a silent runner keeps its requests.
    let age_heartbeat_sql = "
        UPDATE whizbang_operator.runners SET seen_at = now() - interval '11 seconds'
        WHERE runner_id IN (
            SELECT runner_id FROM whizbang_operator.requests WHERE attempts = 1)";
    team.db.execute(age_heartbeat_sql).await;

    let summary = requester.wait().expect_status(0).json()["summary"].clone();
    assert_eq!(summary["matched"].as_i64(), Some(12), "{summary}");
    assert_eq!(summary["done"].as_i64(), Some(12), "{summary}");

    assert_each_was_replayed_once(&team).await;
}

#[suite::test]
async fn a_frozen_runner_that_wakes_up_duplicates_nothing() {
    let team = Team::new().await;
    let first = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    first.running.signal(Signal::SIGSTOP);

    // Let a second runner take over, by making the frozen one's heartbeat look old.
    let _second = team.start_runner().await;
    let age_heartbeat_sql = "
        UPDATE whizbang_operator.runners SET seen_at = now() - interval '11 seconds'
        WHERE runner_id IN (
            SELECT runner_id FROM whizbang_operator.runners
            WHERE runner_id IN (SELECT runner_id FROM whizbang_operator.requests)
            FOR UPDATE SKIP LOCKED)";
    team.db.execute(age_heartbeat_sql).await;

    // If the runner was frozen in the middle of a poll, that transaction has to end first.
    for _ in 0..20 {
        if team
            .db
            .scalar::<bool>("SELECT attempts > 1 FROM whizbang_operator.requests")
            .await
        {
            break;
        }

        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }

    // The first runner wakes up in the middle of the replay.
    first.running.signal(Signal::SIGCONT);
    requester.wait().expect_status(0);
    assert_each_was_replayed_once(&team).await;
}

#[suite::test]
async fn a_runner_hands_over_at_once_when_it_is_terminated() {
    let team = Team::new().await;
    let first = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    first.running.signal(Signal::SIGTERM);
    first.running.wait().expect_status(0);

    let live_runners_sql =
        "SELECT count(*) FROM whizbang_operator.runners WHERE expected_until > now()";
    assert_eq!(team.db.scalar::<i64>(live_runners_sql).await, 0);

    let _second = team.start_runner().await;
    requester.wait().expect_status(0);
    assert_each_was_replayed_once(&team).await;
}

#[suite::test(quick)]
async fn two_runners_execute_each_request_once() {
    let team = Team::new().await;
    let _runners = (team.start_runner().await, team.start_runner().await);
    let ids = team.insert_dead_letters(10).await;

    let requesters: Vec<Running> = ids
        .iter()
        .map(|id| team.change_command(&["replay", id, "--yes"]).spawn())
        .collect();
    for requester in requesters {
        requester.wait().expect_status(0);
    }

    assert_eq!(
        team.db
            .scalar::<i64>("SELECT sum(attempts) FROM whizbang_operator.requests")
            .await,
        10
    );
    assert_eq!(team.count_rows("wh_outbox").await, 10);

    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn a_runner_reconnects_and_continues() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    let disconnect_sql = format!(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{}'",
        team.runner.name
    );
    team.db.execute(&disconnect_sql).await;
    requester.wait().expect_status(0);

    assert_each_was_replayed_once(&team).await;
}

#[suite::test]
async fn a_runner_works_through_a_transaction_pooler() {
    let team = Team::new().await;
    let runner = Whizbang::new(&team.db).args(["runner"]);

    // The pooler logs in with the operator's role.
    let operator = url::Url::parse(&team.db.operator_tcp_url()).unwrap();
    team.db
        .execute(&format!(
            "GRANT {} TO {}",
            team.runner.name,
            operator.username()
        ))
        .await;

    let pooler = Pooler::new(&team.db);
    let _runner = team
        .start(runner.env("WHIZBANG_DATABASE_URL", pooler.url()))
        .await;

    let id = team.insert_dead_letters(1).await.remove(0);
    team.request(&["dlq", "hold", &id]).expect_status(0);
    assert_eq!(team.count_held().await, 1);
}

#[suite::test]
async fn a_runner_without_its_grants_says_which_it_needs() {
    let team = Team::new().await;

    let output = team
        .command(&team.requester, &["runner"])
        .run()
        .expect_status(9);

    output.assert_stderr_contains("--runner");
}

#[suite::test]
async fn a_takeover_does_not_get_past_a_canary_that_failed() {
    let team = Team::new().await;
    team.insert_dead_letters(6).await;
    let first = team.start_runner().await;
    assert_canary_fails_between_runners(&team, first, &["replay", "--all", "--expect", "6"]).await;
}

#[suite::test]
async fn a_takeover_of_a_plan_does_not_start_another_canary() {
    let team = Team::new().await;
    team.insert_dead_letters(6).await;
    let first = team.start_runner().await;
    let plan = team
        .change_command(&["replay", "--all", "--plan-only", "-o", "ids"])
        .run()
        .expect_status(0)
        .stdout;

    assert_canary_fails_between_runners(&team, first, &["operation", "apply", plan.trim()]).await;
}

/// Starts `change` with a canary, and makes the canary fail while no runner is alive. The next
/// runner must report the failure and replay nothing more.
async fn assert_canary_fails_between_runners(team: &Team, first: Process, change: &[&str]) {
    team.db.insert(Row::live_instance()).await;

    // Stop the first runner while it watches the two messages of the canary.
    let requester = team
        .change_command(change)
        .args(["--canary", "2", "--canary-wait", "30s", "--yes"])
        .spawn();
    team.db
        .wait_until("SELECT count(*) = 2 FROM wh_outbox")
        .await;
    first.running.signal(Signal::SIGTERM);
    first.running.wait();

    // Both messages become dead letters again.
    let fail = [
        "promote",
        "--table",
        "outbox",
        "--never-attempted",
        "--expect",
        "2",
        "--generation",
        "g",
        "--reason",
        "r",
        "--yes",
    ];
    Whizbang::new(&team.db).args(fail).run().expect_status(0);

    // The second runner takes over, and does not replay the other four.
    let _second = team.start_runner().await;
    let output = requester.wait();
    output.assert_stderr_contains("the canary is inconclusive");
    assert_eq!(team.count_rows("wh_outbox").await, 0);
}

#[suite::test]
async fn a_runner_that_died_before_its_reply_leaves_the_result_to_the_next() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(2).await;

    // Apply a plan to the end.
    let plan = team
        .change_command(&["dlq", "hold", "--all", "--plan-only", "-o", "ids"])
        .run()
        .expect_status(0)
        .stdout;
    let words =
        serde_json::json!({"words": ["operation", "apply", "--reason=r", "--", plan.trim()]});
    team.request(&["operation", "apply", plan.trim()])
        .expect_status(0);

    // Reset the request, as if its runner had died after the change but before the reply.
    let is_last_request_sql =
        "request_id::text = (SELECT max(request_id::text) FROM whizbang_operator.requests)";
    let unanswered_sql = format!("state = 'running', outcome = NULL, command = '{words}'");
    team.db
        .execute(&format!(
            "UPDATE whizbang_operator.requests SET {unanswered_sql} WHERE {is_last_request_sql}"
        ))
        .await;

    // The runner takes the request again, and reports success.
    wait_for_open_requests(&team, 0).await;

    let reply_sql = format!(
        "SELECT outcome ->> 'exit_code' FROM whizbang_operator.requests WHERE {is_last_request_sql}"
    );
    assert_eq!(team.db.scalar::<String>(&reply_sql).await, "0");
}

#[suite::test]
async fn a_request_waits_for_a_free_connection_without_using_up_its_attempts() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let set_limit = async |limit: i32| {
        let sql = format!("ALTER ROLE {} CONNECTION LIMIT {limit}", team.runner.name);
        team.db.execute(&sql).await;
    };

    // The runner's own connection is the only one that it gets.
    set_limit(1).await;
    let id = team.insert_dead_letters(1).await.remove(0);
    let requester = team.change_command(&["replay", &id, "--yes"]).spawn();
    team.db
        .wait_until(
            "SELECT count(*) = 1 FROM whizbang_operator.requests AS q
             JOIN whizbang_operator.runners AS r USING (runner_id)
             WHERE r.seen_at > q.submitted_at + interval '2 seconds'",
        )
        .await;

    set_limit(-1).await;
    requester.wait().expect_status(0);
    let attempts_sql = "SELECT attempts FROM whizbang_operator.requests";
    assert_eq!(team.db.scalar::<i32>(attempts_sql).await, 1);
}

#[suite::test]
async fn a_runner_with_a_broken_configuration_says_so_until_it_is_fixed() {
    let team = Team::new().await;
    let dir = tempfile::tempdir().unwrap();
    let config = dir.path().join("config.toml");
    std::fs::write(&config, "").unwrap();
    let runner = team.command(&team.runner, &["runner"]);
    let runner = team.start(runner.env("WHIZBANG_CONFIG", &config)).await;
    let id = team.insert_dead_letters(1).await.remove(0);
    let check = || team.command(&team.requester, &["check", "runner"]).run();

    std::fs::write(&config, "[saga.checkout").unwrap();
    let has_problem_sql = "SELECT problem IS NOT NULL FROM whizbang_operator.runners";
    team.db.wait_until(has_problem_sql).await;

    check()
        .expect_status(1)
        .assert_stdout_contains("accepts no requests");
    team.request(&["dlq", "hold", &id])
        .expect_status(8)
        .assert_stderr_contains("config.toml");

    std::fs::write(&config, "").unwrap();
    team.db
        .wait_until(&format!("SELECT NOT ({has_problem_sql})"))
        .await;
    check().expect_status(0);
    team.request(&["dlq", "hold", &id]).expect_status(0);

    // Each line of the log begins with its time.
    runner.running.signal(Signal::SIGTERM);
    let log = runner.running.wait().expect_status(0).stderr;
    assert!(log.lines().count() >= 4, "{log}");
    for line in log.lines() {
        let time = line.split(' ').next().unwrap();
        assert!(chrono::DateTime::parse_from_rfc3339(time).is_ok(), "{log}");
    }
}

#[suite::test]
async fn a_request_that_is_still_reading_the_configuration_does_not_miss_sigterm() {
    let team = Team::new().await;
    let dir = tempfile::tempdir().unwrap();
    let gate = dir.path().join("closed");
    let waiting = dir.path().join("waiting");

    // Only the request's thread finds the gate closed, and it opens the gate for the others.
    let script = format!(
        "if mv '{gate}' '{waiting}' 2>/dev/null; then \
             while [ -e '{waiting}' ]; do sleep 0.05; done; fi; echo '{}'",
        team.runner.url,
        gate = gate.display(),
        waiting = waiting.display()
    );
    let profile = format!(
        "[profile.live]\nurl_command = {}",
        serde_json::json!(script)
    );
    let runner = team.command(&team.runner, &["--profile", "live", "runner"]);
    let runner = runner.without_env("WHIZBANG_DATABASE_URL").config(&profile);
    let runner = team.start(runner).await;

    std::fs::write(&gate, "").unwrap();
    team.insert_dead_letters(30).await;
    let replay = ["replay", "--all", "--chunk", "1", "--rate", "1/s", "--yes"];
    let _requester = team.change_command(&replay).spawn();
    while !waiting.exists() {
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
    }

    runner.running.signal(Signal::SIGTERM);
    std::fs::remove_file(&waiting).unwrap();
    let log = runner.running.wait().expect_status(0);
    log.assert_stderr_contains("not finished: interrupted");
}
