//! The saga jobs while the service or a participant is down.

use super::guesses::prompt_config;
use super::posts::Team;
use super::quiet::{insert_sagas, pass_quiet_period, quiet_config, ship};
use super::{APPLY, reconcile};
use crate::saga::repair::REFUND;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::Row;

fn run_shipped_job(db: &TestDatabase, config: &str, name: &str) -> Output {
    let job = format!("{}/docs/jobs/{name}.toml", env!("CARGO_MANIFEST_DIR"));
    let program = Whizbang::new(db).config(config);
    program.args(["runbook", &job, "-o", "json"]).run()
}

fn with_failing_refunds() -> String {
    prompt_config().replace(REFUND, "SELECT ($1 || $2)::int")
}

async fn count_refunds(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM refunds").await
}

#[suite::test(any_era(S, EPlus))]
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

#[suite::test(era(S))]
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

#[suite::test(era(S))]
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

#[suite::test(any_era(S, EPlus))]
async fn a_run_that_made_its_calls_has_worked(db: TestDatabase) {
    let check = check_jobs_after_failed_calls::<1>(&db, 1).await;
    check.expect_status(0);
}

#[suite::test(any_era(S, EPlus))]
async fn a_run_that_stopped_after_two_failed_calls_has_not_worked(db: TestDatabase) {
    let check = check_jobs_after_failed_calls::<3>(&db, 0).await;
    check.assert_stdout_contains("has not succeeded for 2d");
}

#[suite::test(any_era(S, EPlus))]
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
