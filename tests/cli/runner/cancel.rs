//! Watching and cancelling requested operations.

use nix::sys::signal::Signal;

use super::failures::{
    OPEN_REQUESTS_SQL, expire_runners, fetch_operation_id, run_runner_once, start_slow_replay,
    wait_for_open_requests,
};
use super::{HELD_COUNT_SQL, Team, create_role, query_as_role};
use crate::support::command::Running;
use crate::support::row::Row;

/// Inserts two waiting messages, so that a replay with `--max-waiting 1` pauses.
async fn insert_backlog(team: &Team) {
    for _ in 0..2 {
        team.db.insert(Row::outbox()).await;
    }
}

fn request_paused_replay(team: &Team, ids: &[String]) -> Running {
    team.change_command(&["replay", &ids[0], &ids[1], "--max-waiting", "1", "--yes"])
        .spawn()
}

async fn wait_for_paused(team: &Team, count: usize) {
    let sql = format!(
        "SELECT count(*) = {count} FROM whizbang_operator.operations
         WHERE waits_for IS NOT NULL AND settled_at IS NULL"
    );
    team.db.wait_until(&sql).await;
}

#[suite::test]
async fn a_requester_can_stop_a_running_operation() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(30).await;

    let args = [
        "dlq", "hold", "--all", "--expect", "30", "--chunk", "1", "--rate", "1/s", "--yes",
    ];
    let requester = team.change_command(&args).spawn();
    team.db
        .wait_until(&format!("SELECT ({HELD_COUNT_SQL}) > 0"))
        .await;

    let id = fetch_operation_id(&team).await;
    team.request(&["operation", "cancel", &id]).expect_status(0);
    assert_ne!(requester.wait().status, 0);
    assert!(team.count_held().await < 30);
}

#[suite::test]
async fn a_colleague_sees_that_a_replay_is_paused_and_can_stop_it() {
    let team = Team::new().await;
    let colleague = create_role(&team.db, "", &["--requester"]).await;
    let _runner = team.start_runner().await;
    insert_backlog(&team).await;

    let ids = team.insert_dead_letters(2).await;
    let replay = ["replay", &ids[0], &ids[1], "--max-waiting", "1", "--yes"];
    let mut requester = team.change_command(&replay).spawn_on_terminal();
    requester.expect("paused");

    let id = fetch_operation_id(&team).await;
    let run = |args: &[&str]| team.command(&colleague, args).run().expect_status(0);
    let listed = run(&["operation", "list", "-o", "json"]).json();
    assert_eq!(listed["data"][0]["waits_for"], "backlog");
    run(&["operation", "show", &id]).assert_stdout_contains("It is paused");
    team.assert_audit_log_is_intact();

    run(&["operation", "cancel", &id, "--reason", "wrong queue"]);
    requester.finish().expect_status(6);
    run(&["operation", "show", &id]).assert_stdout_contains("(\"wrong queue\")");

    let last_record_sql = "
        SELECT concat_ws(' ', body::jsonb ->> 'state', body::jsonb #>> '{by,database_role}',
                         body::jsonb #>> '{by,reason}')
        FROM whizbang_operator.audit ORDER BY sequence DESC LIMIT 1";
    assert_eq!(
        team.db.scalar::<String>(last_record_sql).await,
        format!("cancelled {} wrong queue", colleague.name)
    );
    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn a_cancellation_ends_the_wait_for_a_canary() {
    let team = Team::new().await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(4).await;

    let replay = ["replay", "--all", "--canary", "1", "--yes"];
    let requester = team.change_command(&replay).spawn();
    wait_for_paused(&team, 1).await;

    let list = ["operation", "list", "-o", "json"];
    let listed = team.command(&team.requester, &list).run().json();
    assert_eq!(listed["data"][0]["waits_for"], "canary");

    let id = fetch_operation_id(&team).await;
    team.request(&["operation", "cancel", &id]).expect_status(0);
    requester.wait().expect_status(3);
    assert_eq!(team.count_rows("wh_outbox").await, 1);
}

#[suite::test]
async fn a_colleague_cannot_cancel_a_plan_that_is_not_being_applied() {
    let team = Team::new().await;
    let colleague = create_role(&team.db, "", &["--requester"]).await;
    let reader = create_role(&team.db, "", &["--read-only"]).await;
    let _runner = team.start_runner().await;
    team.insert_dead_letters(2).await;
    let plan = team.plan(&["dlq", "hold", "--all"]);

    team.command(&colleague, &["operation", "cancel", &plan])
        .run()
        .expect_status(9);
    let cancel_sql = format!("SELECT whizbang_operator.cancel_operation('{plan}', '{{}}')::text");
    assert_eq!(
        query_as_role(&reader, &cancel_sql).await,
        Err("42501".to_owned())
    );

    // The pause of a process that has stopped doesn't count.
    team.db
        .execute(
            "UPDATE whizbang_operator.operations
             SET waits_for = 'backlog', waiting_seen_at = now() - interval '1 minute'",
        )
        .await;
    assert_eq!(
        query_as_role(&colleague, &cancel_sql).await,
        Err("42501".to_owned())
    );
    assert_eq!(team.state_of(&plan).await, "planned");
}

#[suite::test(full)]
async fn an_operation_is_cancelled_without_a_runner_and_nobody_takes_it_over() {
    for signal in [Signal::SIGTERM, Signal::SIGKILL] {
        let team = Team::new().await;
        let runner = team.start_runner().await;
        let requester = start_slow_replay(&team).await;
        runner.running.signal(signal);
        runner.running.wait();

        let id = fetch_operation_id(&team).await;
        team.request(&["operation", "cancel", &id]).expect_status(0);
        assert_eq!(team.state_of(&id).await, "cancelled");

        expire_runners(&team).await;
        let stderr = requester.wait().expect_status(6).stderr;
        assert!(!stderr.contains("nothing was changed"), "{stderr}");

        let replayed_count = team.count_rows("wh_outbox").await;
        run_runner_once(&team);
        assert_eq!(team.count_rows("wh_outbox").await, replayed_count);
        assert_eq!(team.db.scalar::<i64>(OPEN_REQUESTS_SQL).await, 0);
        team.assert_audit_log_is_intact();
    }
}

#[suite::test]
async fn cancelling_an_operation_withdraws_a_waiting_request_to_apply_it() {
    let team = Team::new().await;
    let runner = team.start_runner().await;
    team.insert_dead_letters(2).await;

    // Store a plan, then switch to a runner from cron, so that requests have to wait.
    let plan = team.plan(&["dlq", "hold", "--all"]);
    runner.running.signal(Signal::SIGTERM);
    runner.running.wait();
    run_runner_once(&team);

    // The id is in upper case, because the request must name its operation however it was spelled.
    let apply = team
        .change_command(&["operation", "apply", &plan.to_uppercase(), "--yes"])
        .spawn();
    wait_for_open_requests(&team, 1).await;

    // This cancellation is refused, because the plan has two items rather than one.
    team.request(&["operation", "cancel", &plan, "--expect", "1"])
        .expect_status(6);
    assert_eq!(team.state_of(&plan).await, "planned");

    team.request(&["operation", "cancel", &plan])
        .expect_status(0);
    apply
        .wait()
        .expect_status(6)
        .assert_stderr_contains("was cancelled");
    assert_eq!(team.db.scalar::<i64>(OPEN_REQUESTS_SQL).await, 0);
}

#[suite::test]
async fn paused_replays_block_no_other_role_and_free_their_slots_when_cancelled() {
    let team = Team::new().await;
    let other = create_role(&team.db, "", &["--requester"]).await;
    let _runner = team.start_runner().await;
    insert_backlog(&team).await;

    // One role gets four slots, so the fifth replay has to wait.
    let ids = team.insert_dead_letters(11).await;
    let _requesters: Vec<Running> = ids[1..]
        .chunks(2)
        .map(|ids| request_paused_replay(&team, ids))
        .collect();
    wait_for_open_requests(&team, 5).await;
    wait_for_paused(&team, 4).await;

    team.command(&other, &["dlq", "hold", &ids[0], "--reason", "r", "--yes"])
        .run()
        .expect_status(0);

    let first_sql = "SELECT min(operation_id::text) FROM whizbang_operator.operations";
    let first: String = team.db.scalar(first_sql).await;
    team.request(&["operation", "cancel", &first])
        .expect_status(0);
    wait_for_open_requests(&team, 4).await;
    wait_for_paused(&team, 4).await;
}

#[suite::test]
async fn a_request_that_waits_for_cron_can_be_looked_up_and_cancelled() {
    let team = Team::new().await;
    let once = |interval: &str| {
        team.command(&team.runner, &["runner", "--once", "--interval", interval])
            .run()
    };

    // The interval may be an hour at most. The latest run announces five minutes.
    once("30d").expect_status(2);
    once("1h").expect_status(0);
    team.db
        .execute("UPDATE whizbang_operator.runners SET seen_at = now() - interval '1 minute'")
        .await;
    once("5m").expect_status(0);

    // A request then stays valid for about that long, rather than for an hour.
    let id = team.insert_dead_letters(1).await.remove(0);
    let _requester = team.change_command(&["dlq", "hold", &id, "--yes"]).spawn();
    wait_for_open_requests(&team, 1).await;

    let request_id_sql = "SELECT request_id::text FROM whizbang_operator.requests \
                          WHERE expires_at < now() + interval '6 minutes'";
    let request: String = team.db.scalar(request_id_sql).await;

    // `operation show` and `operation cancel` accept the request's id.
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
