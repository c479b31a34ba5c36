//! The saga jobs while the service or a participant is down.

use super::guesses::prompt_config;
use super::posts::Team;
use super::quiet::{insert_sagas, pass_quiet_period, quiet_config, ship};
use super::{APPLY, reconcile};
use crate::saga::repair::{REFUND, kill_while_holding_messages};
use crate::saga::saga_with;
use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::Row;

pub(super) fn shipped_job(name: &str) -> String {
    format!("{}/docs/jobs/{name}.toml", env!("CARGO_MANIFEST_DIR"))
}

fn run_shipped_job(db: &TestDatabase, config: &str, name: &str) -> Output {
    let job = shipped_job(name);
    let program = Whizbang::new(db).config(config);
    program.args(["runbook", &job, "-o", "json"]).run()
}

fn with_failing_refunds() -> String {
    prompt_config().replace(REFUND, "SELECT ($1 || $2)::int")
}

async fn count_refunds(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM refunds").await
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn no_saga_is_quiet_while_the_service_is_down(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    let config = quiet_config();
    let run_job = |name| run_shipped_job(&db, &config, name);
    run_job("confirm-repairs").expect_status(0);
    pass_quiet_period(&db).await;

    db.execute("DELETE FROM wh_service_instances").await;
    run_job("confirm-repairs").expect_status(0);
    run_job("repair-sagas").expect_status(6);
    reconcile(&db, &prompt_config(), APPLY).expect_status(6);
    pass_quiet_period(&db).await;

    // The outage doesn't count as quiet.
    db.insert(Row::live_instance()).await;
    run_job("repair-sagas").expect_status(0);
    assert_eq!(count_refunds(&db).await, 0);

    pass_quiet_period(&db).await;
    run_job("repair-sagas").expect_status(0);
    assert_eq!(count_refunds(&db).await, 1);
}

#[suite::test(era(V0_4521))]
async fn a_restart_delays_a_refund_by_at_most_one_run(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    let config = quiet_config();
    run_shipped_job(&db, &config, "repair-sagas").expect_status(0);

    // The service starts again shortly before the job, night after night.
    for refund_count in [0, 1] {
        pass_quiet_period(&db).await;
        db.execute("UPDATE wh_service_instances SET started_at = now()")
            .await;
        run_shipped_job(&db, &config, "repair-sagas").expect_status(0);
        assert_eq!(count_refunds(&db).await, refund_count);
    }
}

#[suite::test(era(V0_4521))]
async fn a_restart_of_the_database_since_the_last_look_delays_a_refund(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    let config = quiet_config().replace("\"1h\"", "\"1000d\"");
    run_shipped_job(&db, &config, "confirm-repairs").expect_status(0);
    db.execute(
        "UPDATE wh_service_instances SET started_at = '2000-01-01';
         UPDATE whizbang_operator.findings
         SET quiet_since = '2001-01-01', changed_at = '2001-01-01',
             probed = probed || '{\"at\": \"2001-01-01T00:00:00Z\"}'",
    )
    .await;

    for refund_count in [0, 1] {
        run_shipped_job(&db, &config, "repair-sagas").expect_status(0);
        assert_eq!(count_refunds(&db).await, refund_count);
    }
}

#[suite::test(era(V0_4521))]
async fn an_interrupted_repair_waits_for_the_service_too(db: TestDatabase) {
    let [saga] = insert_sagas(&db).await;
    let saga = saga.to_string();
    kill_while_holding_messages(&db, &saga, &[]).await;
    db.execute("DELETE FROM wh_service_instances").await;

    run_shipped_job(&db, &prompt_config(), "repair-sagas").expect_status(6);

    assert_eq!(count_refunds(&db).await, 0);
    let by_hand = saga_with(&db, &prompt_config(), &["compensate", &saga, "--dry-run"]);
    assert!((by_hand.stdout + &by_hand.stderr).contains("waiting for the service"));
}

#[suite::test(era(V0_4521))]
async fn an_approved_plan_of_the_job_waits_for_the_service_too(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('any', 0)")
        .await;
    let step = "name = 'r'\nallow = [3]\nrun = ['reconcile', 'checkout', '--apply']";
    let problems = Team::new(&db).run_job("a freeze", &prompt_config(), step);
    assert!(problems[0]["details"].to_string().contains("An approver"));

    let plan = "SELECT operation_id::text FROM whizbang_operator.approvals";
    let plan: String = db.scalar(plan).await;
    let on_plan = |verb| change(&db, &format!("operation {verb} {plan}")).config(&prompt_config());
    on_plan("approve").by_owner().run().expect_status(0);
    db.execute("DELETE FROM wh_service_instances").await;

    on_plan("apply").run().expect_status(6);
    assert_eq!(count_refunds(&db).await, 0);
}

#[suite::test(era(V0_4521))]
async fn nothing_is_paid_if_the_service_stops_during_the_prompt(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    let program = Whizbang::new(&db).config(&prompt_config());
    let program = program.args("reconcile checkout --apply --reason r".split(' '));
    let mut terminal = program.spawn_on_terminal();
    terminal.expect("[y/N]");

    db.execute("DELETE FROM wh_service_instances").await;
    terminal.send_line("y");

    terminal.finish().expect_status(6);
    assert_eq!(count_refunds(&db).await, 0);
}

#[suite::test(era(V0_4521))]
async fn nothing_is_paid_without_a_terminal_or_yes(db: TestDatabase) {
    insert_sagas::<1>(&db).await;
    let piped = Whizbang::new(&db).config(&prompt_config());

    piped
        .args("reconcile checkout --apply --reason r".split(' '))
        .run()
        .expect_status(5);

    assert_eq!(count_refunds(&db).await, 0);
}

/// Runs the nightly job two days after its last success, with a refund that always fails.
async fn check_jobs_after_failed_calls<const N: usize>(db: &TestDatabase, status: i32) -> Output {
    insert_sagas::<N>(db).await;
    db.insert(Row::live_instance()).await;
    db.execute("UPDATE checkouts SET state = 'COMPLETED'").await;
    run_shipped_job(db, &prompt_config(), "repair-sagas").expect_status(0);
    db.execute(
        "UPDATE whizbang_operator.jobs SET worked_at = worked_at - interval '2 days';
         UPDATE checkouts SET state = 'PAID'",
    )
    .await;

    run_shipped_job(db, &with_failing_refunds(), "repair-sagas").expect_status(status);
    Whizbang::new(db).args(["check", "jobs"]).run()
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_run_that_made_its_calls_has_worked(db: TestDatabase) {
    let check = check_jobs_after_failed_calls::<1>(&db, 1).await;
    check.expect_status(0);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_run_that_stopped_after_two_failed_calls_has_not_worked(db: TestDatabase) {
    let check = check_jobs_after_failed_calls::<3>(&db, 0).await;
    check.assert_stdout_contains("has not succeeded for 2d");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_failed_call_is_named_before_larger_sagas(db: TestDatabase) {
    let mut team = Team::new(&db);
    let [shipped @ .., failing] = insert_sagas::<6>(&db).await;
    for saga in shipped {
        ship(&db, saga).await;
    }
    db.execute(&format!(
        "UPDATE captures SET amount = 1 WHERE checkout = '{failing}'"
    ))
    .await;

    let job = "name = 'repair'\nallow = [3]\nrun = ['reconcile', 'checkout', '--apply']";
    let problems = team.run_job("the job", &with_failing_refunds(), job);

    let first = problems[0]["details"][0].to_string();
    assert!(first.contains(&failing.to_string()), "{first}");
}
