//! A job leaves doubtful money to a person.

use super::rejections::{change, decide, run_job, run_job_with_approval, team_with_job};
use crate::support::screens::Screens;

#[suite::test]
async fn a_job_leaves_a_saga_to_the_plan_that_a_person_has_made() {
    let (team, id) = team_with_job().await;
    change(&team, &["saga", "compensate", &id]).expect_status(5);

    run_job(&team).assert_stdout_contains("is waiting for approval");
    let plan = decide(&team, "approve").await;
    run_job(&team).assert_stdout_contains("was approved, but not applied yet");
    assert_eq!(team.count_rows("refunds").await, 0);

    change(&team, &["operation", "cancel", &plan]).expect_status(0);
    run_job_with_approval(&team).await;
    assert_eq!(team.count_rows("refunds").await, 1);
}

#[suite::test]
async fn only_a_person_refunds_a_payment_that_was_captured_twice() {
    let (mut team, id) = team_with_job().await;
    team.config = team
        .config
        .replace("count(*) AS captures", "sum(amount) AS captured");
    let charge_twice = "INSERT INTO captures SELECT * FROM captures";
    team.db.execute(charge_twice).await;

    let job = run_job(&team).json();
    assert_eq!(job["data"][0]["repair"], "human");
    assert_eq!(job["data"][0]["captured"], "25.00");
    assert_eq!(team.count_rows("refunds").await, 0);

    let manual = ["saga", "compensate", &id, "--break-glass", "-o", "json"];
    let item = &change(&team, &manual).expect_status(0).json()["data"][0];
    assert_eq!(item["after"]["captured"], "25.00");
    let message = item["message"].to_string();
    assert!(message.contains("12.50 EUR (25.00 EUR captured)"), "{item}");
}

#[suite::test]
async fn a_job_does_not_pay_more_than_the_sagas_amount() {
    let (mut team, _) = team_with_job().await;
    team.config = team
        .config
        .replace("count(*) AS captures", "sum(amount) AS captured");
    team.db.execute("UPDATE captures SET amount = 520").await;

    let job = change(&team, &["reconcile", "checkout", "--apply"]).expect_status(0);

    Screens::new().add(&job);
}

#[suite::test]
async fn a_rule_for_reconcile_makes_the_jobs_refunds_wait() {
    let (team, _) = team_with_job().await;
    let rule =
        "UPDATE whizbang_operator.policy SET action = 'reconcile' WHERE action = 'compensate'";
    team.db.execute(rule).await;

    change(&team, &["reconcile", "checkout", "--apply"]).expect_status(3);
    assert_eq!(team.count_rows("refunds").await, 0);

    decide(&team, "approve").await;
    run_job(&team);
    assert_eq!(team.count_rows("refunds").await, 1);
}
