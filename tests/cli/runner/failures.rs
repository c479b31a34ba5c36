//! Runners and requesters that are missing, stopped or killed.

use nix::sys::signal::Signal;

use super::{HELD, Process, Team};
use crate::saga::repair;
use crate::support::command::{Running, Whizbang};
use crate::support::pooler::Pooler;
use crate::support::row::Row;

const OPEN: &str =
    "SELECT count(*) FROM whizbang_operator.requests WHERE state IN ('waiting', 'running')";

/// Requests a slow replay of twelve new dead letters, and waits until it has started.
async fn start_slow_replay(team: &Team) -> Running {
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
    team.db.wait_until(&format!("SELECT ({OPEN}) = 0")).await;
    assert_eq!(team.count_rows("wh_outbox").await, 12);

    let recorded = "SELECT array_agg(state || ' ' || done) FROM whizbang_operator.operations";
    assert_eq!(
        team.db.scalar::<Vec<String>>(recorded).await,
        ["settled 12"]
    );

    team.assert_audit_log_is_intact();
}

#[tokio::test]
async fn without_a_runner_nothing_is_left_to_run_later() {
    let team = Team::new().await;
    let id = team.insert_dead_letters(1).await.remove(0);

    let output = team.request(&["dlq", "hold", &id]).expect_status(8);

    assert!(
        output.stderr.contains("no runner is alive"),
        "{}",
        output.stderr
    );

    team.change_command(&["dlq", "hold", &id, "--dry-run"])
        .run()
        .expect_status(0);
    assert_eq!(team.count_rows("whizbang_operator.requests").await, 0);
}

#[tokio::test]
async fn a_request_is_withdrawn_when_the_runner_turns_out_to_be_dead() {
    let team = Team::new().await;
    drop(team.start_runner().await);
    let id = team.insert_dead_letters(1).await.remove(0);

    let requester = team.change_command(&["dlq", "hold", &id, "--yes"]).spawn();
    team.db.wait_until(&format!("SELECT ({OPEN}) = 1")).await;
    team.db
        .execute("UPDATE whizbang_operator.runners SET expected_until = now()")
        .await;

    assert!(
        requester
            .wait()
            .expect_status(8)
            .stderr
            .contains("nothing was changed")
    );

    team.command(&team.runner, &["runner", "--once"])
        .run()
        .expect_status(0);
    assert_eq!(team.count_held().await, 0);
}

#[tokio::test]
async fn a_runner_from_cron_executes_waiting_requests_but_not_expired_ones() {
    let team = Team::new().await;
    let once = || {
        team.command(&team.runner, &["runner", "--once"])
            .run()
            .expect_status(0)
    };
    assert_eq!(once().stderr, "");

    let ids = team.insert_dead_letters(2).await;
    let late = team
        .change_command(&["dlq", "hold", &ids[0], "--yes"])
        .spawn();
    team.db.wait_until(&format!("SELECT ({OPEN}) = 1")).await;

    let command: String = team
        .db
        .scalar("SELECT command::text FROM whizbang_operator.requests")
        .await;
    team.db
        .execute("UPDATE whizbang_operator.requests SET expires_at = now()")
        .await;
    assert!(late.wait().expect_status(8).stderr.contains("expired"));

    // Simulate a requester that disappeared instead of withdrawing its request.
    team.db
        .execute(&format!(
            "UPDATE whizbang_operator.requests SET state = 'waiting', command = '{command}'"
        ))
        .await;

    let in_time = team
        .change_command(&["dlq", "hold", &ids[1], "--yes"])
        .spawn();
    team.db.wait_until(&format!("SELECT ({OPEN}) = 2")).await;
    once();
    in_time.wait().expect_status(0);
    assert_eq!(team.count_held().await, 1);
}

#[tokio::test]
async fn the_operation_continues_without_its_requester() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    requester.signal(Signal::SIGINT);

    let output = requester.wait().expect_status(130);
    assert!(
        output.stderr.contains("the request stays with the runner"),
        "{}",
        output.stderr
    );

    assert_each_was_replayed_once(&team).await;
}

#[tokio::test]
async fn a_requester_can_stop_a_running_operation() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(30).await;

    let args = [
        "dlq", "hold", "--all", "--expect", "30", "--chunk", "1", "--rate", "1/s", "--yes",
    ];
    let requester = team.change_command(&args).spawn();
    team.db.wait_until(&format!("SELECT ({HELD}) > 0")).await;

    let id: String = team
        .db
        .scalar("SELECT operation_id::text FROM whizbang_operator.operations")
        .await;
    team.request(&["operation", "cancel", &id]).expect_status(0);
    assert_ne!(requester.wait().status, 0);
    assert!(team.count_held().await < 30);
}

#[tokio::test]
async fn a_second_runner_finishes_what_a_killed_one_started() {
    let team = Team::new().await;
    let first = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    first.running.signal(Signal::SIGKILL);
    first.running.wait();

    let _second = team.start_runner().await;
    // Skip the ten seconds for which a silent runner keeps its requests.
    let silent = "UPDATE whizbang_operator.runners SET seen_at = now() - interval '11 seconds'
                  WHERE runner_id IN (SELECT runner_id FROM whizbang_operator.requests
                    WHERE attempts = 1)";
    team.db.execute(silent).await;

    let summary = requester.wait().expect_status(0).json()["summary"].clone();
    assert_eq!(summary["matched"].as_i64(), Some(12), "{summary}");
    assert_eq!(summary["done"].as_i64(), Some(12), "{summary}");

    assert_each_was_replayed_once(&team).await;
}

#[tokio::test]
async fn a_frozen_runner_that_wakes_up_duplicates_nothing() {
    let team = Team::new().await;
    let first = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    first.running.signal(Signal::SIGSTOP);

    let _second = team.start_runner().await;
    let silent = "UPDATE whizbang_operator.runners SET seen_at = now() - interval '11 seconds'
                    WHERE runner_id IN (
                  SELECT runner_id FROM whizbang_operator.runners
                    WHERE runner_id IN (SELECT runner_id FROM whizbang_operator.requests)
                  FOR UPDATE SKIP LOCKED)";
    team.db.execute(silent).await;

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

    first.running.signal(Signal::SIGCONT);
    requester.wait().expect_status(0);
    assert_each_was_replayed_once(&team).await;
}

#[tokio::test]
async fn a_runner_hands_over_at_once_when_it_is_terminated() {
    let team = Team::new().await;
    let first = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    first.running.signal(Signal::SIGTERM);
    first.running.wait().expect_status(0);

    let alive = "SELECT count(*) FROM whizbang_operator.runners WHERE expected_until > now()";
    assert_eq!(team.db.scalar::<i64>(alive).await, 0);

    let _second = team.start_runner().await;
    requester.wait().expect_status(0);
    assert_each_was_replayed_once(&team).await;
}

#[tokio::test]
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

#[tokio::test]
async fn a_runner_reconnects_and_continues() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    let cut = format!(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{}'",
        team.runner.name
    );
    team.db.execute(&cut).await;
    requester.wait().expect_status(0);

    assert_each_was_replayed_once(&team).await;
}

#[tokio::test]
#[ignore = "needs PgBouncer"]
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

#[tokio::test]
async fn a_runner_without_its_grants_says_which_it_needs() {
    let team = Team::new().await;

    let output = team
        .command(&team.requester, &["runner"])
        .run()
        .expect_status(9);

    assert!(output.stderr.contains("--runner"), "{}", output.stderr);
}

#[tokio::test]
async fn a_takeover_does_not_get_past_a_canary_that_failed() {
    let team = Team::new().await;
    team.insert_dead_letters(6).await;
    let first = team.start_runner().await;
    fail_the_canary_between_runners(&team, first, &["replay", "--all", "--expect", "6"]).await;
}

#[tokio::test]
async fn a_takeover_of_a_plan_does_not_start_another_canary() {
    let team = Team::new().await;
    team.insert_dead_letters(6).await;
    let first = team.start_runner().await;
    let plan = team
        .change_command(&["replay", "--all", "--plan-only", "-o", "ids"])
        .run()
        .expect_status(0)
        .stdout;

    fail_the_canary_between_runners(&team, first, &["operation", "apply", plan.trim()]).await;
}

async fn fail_the_canary_between_runners(team: &Team, first: Process, change: &[&str]) {
    team.db.insert(Row::live_instance()).await;
    let requester = team
        .change_command(change)
        .args(["--canary", "2", "--canary-wait", "30s", "--yes"])
        .spawn();
    team.db
        .wait_until("SELECT count(*) = 2 FROM wh_outbox")
        .await;
    first.running.signal(Signal::SIGTERM);
    first.running.wait();

    let fail = [
        "promote",
        "--table",
        "outbox",
        "--all",
        "--expect",
        "2",
        "--generation",
        "g",
        "--reason",
        "r",
        "--yes",
    ];
    Whizbang::new(&team.db).args(fail).run().expect_status(0);

    let _second = team.start_runner().await;
    let output = requester.wait();
    assert!(
        output.stderr.contains("2 of 2 messages failed again"),
        "{output:#?}"
    );
    assert_eq!(team.count_rows("wh_outbox").await, 0);
}

#[tokio::test]
async fn cancelling_without_a_runner_prevents_the_takeover() {
    let team = Team::new().await;
    let runner = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    runner.running.signal(Signal::SIGTERM);
    runner.running.wait();

    let id: String = team
        .db
        .scalar("SELECT operation_id::text FROM whizbang_operator.operations")
        .await;
    let output = team.request(&["operation", "cancel", &id]).expect_status(8);
    assert!(
        output.stderr.contains("no other runner will continue it"),
        "{}",
        output.stderr
    );
    assert!(
        !requester
            .wait()
            .expect_status(6)
            .stderr
            .contains("nothing was changed")
    );

    team.command(&team.runner, &["runner", "--once"])
        .run()
        .expect_status(0);
    assert!(team.count_rows("wh_outbox").await < 12);
}

#[tokio::test]
async fn cancelling_right_after_a_runner_was_killed_prevents_the_takeover() {
    let team = Team::new().await;
    let runner = team.start_runner().await;
    let requester = start_slow_replay(&team).await;

    runner.running.signal(Signal::SIGKILL);
    runner.running.wait();

    let id: String = team
        .db
        .scalar("SELECT operation_id::text FROM whizbang_operator.operations")
        .await;
    let cancel = team.change_command(&["operation", "cancel", &id]).spawn();
    team.db
        .wait_until("SELECT bool_or(is_abandoned) FROM whizbang_operator.requests")
        .await;
    team.db
        .execute("UPDATE whizbang_operator.runners SET expected_until = now()")
        .await;
    assert!(
        cancel
            .wait()
            .expect_status(8)
            .stderr
            .contains("no other runner will continue it")
    );

    requester.wait().expect_status(6);
    team.command(&team.runner, &["runner", "--once"])
        .run()
        .expect_status(0);
    assert!(team.count_rows("wh_outbox").await < 12);

    let states = "SELECT array_agg(DISTINCT state) FROM whizbang_operator.requests";
    assert_eq!(team.db.scalar::<Vec<String>>(states).await, ["cancelled"]);
}

#[tokio::test]
async fn cancelling_an_operation_withdraws_a_waiting_request_to_apply_it() {
    let team = Team::new().await;
    let runner = team.start_runner().await;
    team.insert_dead_letters(2).await;

    let plan = team
        .change_command(&["dlq", "hold", "--all", "--plan-only", "-o", "ids"])
        .run()
        .expect_status(0)
        .stdout;
    runner.running.signal(Signal::SIGTERM);
    runner.running.wait();

    let once = || {
        team.command(&team.runner, &["runner", "--once"])
            .run()
            .expect_status(0)
    };
    once();

    let apply = team
        .change_command(&["operation", "apply", &plan.trim().to_uppercase(), "--yes"])
        .spawn();
    team.db.wait_until(&format!("SELECT ({OPEN}) = 1")).await;
    team.request(&["operation", "cancel", plan.trim(), "--expect", "1"])
        .expect_status(6);
    assert_eq!(
        team.db.scalar::<i64>(OPEN).await,
        1,
        "a refused cancellation withdraws nothing"
    );

    let cancel = team
        .change_command(&["operation", "cancel", plan.trim()])
        .spawn();
    assert!(
        apply
            .wait()
            .expect_status(6)
            .stderr
            .contains("was cancelled")
    );

    team.db.wait_until(&format!("SELECT ({OPEN}) = 1")).await;
    once();
    cancel.wait().expect_status(0);
    assert_eq!(team.count_held().await, 0);
}

#[tokio::test]
async fn an_interrupted_repair_is_left_to_a_person() {
    for needs_approval in [false, true] {
        let (db, id) = repair::database_with_checkout("PAID").await;
        let dir = tempfile::tempdir().unwrap();

        // The script runs until the test ends.
        let wait = format!(
            "while [ -d '{}' ]; do sleep 0.1; done",
            dir.path().display()
        );
        let team =
            Team::for_database(db, &repair::config("", &repair::script(dir.path(), &wait))).await;
        let first = team.start_runner().await;
        let command = if needs_approval {
            team.change_command(&["operation", "apply", &team.approved_compensation(&id).await])
        } else {
            team.change_command(&["saga", "compensate", &id, "--again"])
        };
        let command = command.args(["--yes"]);
        let requester = command.spawn();
        repair::wait_for_script(dir.path()).await;
        first.running.signal(Signal::SIGKILL);
        team.db
            .execute("UPDATE whizbang_operator.runners SET expected_until = now()")
            .await;

        let _second = team.start_runner().await;
        let stderr = requester.wait().expect_status(6).stderr;
        assert!(stderr.contains("stopped during the repair"), "{stderr}");

        let next = if needs_approval {
            "operation apply".to_owned()
        } else {
            format!("saga compensate {id}")
        };
        assert!(
            stderr.contains(&next) && !stderr.contains("--again"),
            "{stderr}"
        );
        assert_eq!(repair::logged_keys(dir.path()).len(), 1);
    }
}

#[tokio::test]
async fn a_role_whose_requests_fill_its_slots_can_still_cancel_and_blocks_nobody() {
    let team = Team::new().await;
    let other = super::create_role(&team.db, "", &["--requester"]).await;
    let _runner = team.start_runner().await;

    for _ in 0..2 {
        team.db.insert(Row::outbox()).await;
    }

    let ids = team.insert_dead_letters(17).await;
    let paused = |ids: &[String]| {
        team.change_command(&["replay", &ids[0], &ids[1], "--max-waiting", "1", "--yes"])
            .spawn()
    };
    let _requesters: Vec<Running> = ids[1..].chunks(2).map(paused).collect();
    team.db
        .wait_until(&format!(
            "SELECT ({OPEN}) = 8 AND count(*) = 4 FROM whizbang_operator.operations"
        ))
        .await;

    let id: String = team
        .db
        .scalar("SELECT min(operation_id::text) FROM whizbang_operator.operations")
        .await;
    team.command(&other, &["dlq", "hold", &ids[0], "--reason", "r", "--yes"])
        .run()
        .expect_status(0);

    team.request(&["operation", "cancel", &id]).expect_status(0);
}

#[tokio::test]
async fn a_runner_that_died_before_its_reply_leaves_the_result_to_the_next() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(2).await;

    let plan = team
        .change_command(&["dlq", "hold", "--all", "--plan-only", "-o", "ids"])
        .run()
        .expect_status(0)
        .stdout;
    let words =
        serde_json::json!({"words": ["operation", "apply", "--reason=r", "--", plan.trim()]});
    team.request(&["operation", "apply", plan.trim()])
        .expect_status(0);

    let last = "request_id::text = (SELECT max(request_id::text) FROM whizbang_operator.requests)";
    let unanswered = format!("state = 'running', outcome = NULL, command = '{words}'");
    team.db
        .execute(&format!(
            "UPDATE whizbang_operator.requests SET {unanswered} WHERE {last}"
        ))
        .await;
    team.db.wait_until(&format!("SELECT ({OPEN}) = 0")).await;

    let reply =
        format!("SELECT outcome ->> 'exit_code' FROM whizbang_operator.requests WHERE {last}");
    assert_eq!(team.db.scalar::<String>(&reply).await, "0");
}

#[tokio::test]
async fn a_request_that_waits_for_cron_can_be_looked_up_and_cancelled() {
    let team = Team::new().await;
    let once = |interval: &str| {
        team.command(&team.runner, &["runner", "--once", "--interval", interval])
            .run()
    };
    once("30d").expect_status(2);
    once("1h").expect_status(0);
    team.db
        .execute("UPDATE whizbang_operator.runners SET seen_at = now() - interval '1 minute'")
        .await;
    once("5m").expect_status(0);

    let id = team.insert_dead_letters(1).await.remove(0);
    let _requester = team.change_command(&["dlq", "hold", &id, "--yes"]).spawn();
    team.db.wait_until(&format!("SELECT ({OPEN}) = 1")).await;

    let in_time = "SELECT request_id::text FROM whizbang_operator.requests \
                   WHERE expires_at < now() + interval '6 minutes'";
    let request: String = team.db.scalar(in_time).await;
    let shown = || {
        team.command(&team.requester, &["operation", "show", &request])
            .run()
            .expect_status(6)
            .stderr
    };
    assert!(shown().contains("it is waiting for a runner"));

    team.request(&["operation", "cancel", &request])
        .expect_status(0);
    assert!(shown().contains("it was cancelled"));
}
