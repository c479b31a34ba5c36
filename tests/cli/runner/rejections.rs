//! A job doesn't make a repair that an approver has rejected.

use super::{Team, create_role};
use crate::saga::repair::with_job_keys;
use crate::saga::repair::{REFUND, database_with_checkout, sql_compensation_config};
use crate::support::command::{Output, Whizbang};

/// A team whose job would compensate a saga, and whose people need approval for that. Returns the
/// saga's id too.
pub(super) async fn team_with_job() -> (Team, String) {
    let (db, id) = database_with_checkout("PAID").await;
    let config = with_job_keys(&sql_compensation_config())
        .replace("settle =", "repair = \"compensate\"\nsettle =");
    db.execute("INSERT INTO whizbang_operator.policy VALUES ('compensate', 'any', 0)")
        .await;
    (Team::for_database(db, &config).await, id)
}

/// Like [`team_with_job`], after an approver has rejected the compensation.
async fn team_after_rejection() -> (Team, String) {
    let (team, id) = team_with_job().await;

    change(&team, &["saga", "compensate", &id]).expect_status(5);
    // The rejection is about the saga as it is then, and not as it was planned.
    team.db.execute("UPDATE checkouts SET version = 4").await;
    decide(&team, "reject").await;
    (team, id)
}

pub(super) fn change(team: &Team, args: &[&str]) -> Output {
    let program = Whizbang::new(&team.db).config(&team.config).args(args);
    program.args(["--reason", "r", "--yes"]).run()
}

/// Decides on the newest operation, and returns its id.
pub(super) async fn decide(team: &Team, verb: &str) -> String {
    let id_sql = "SELECT operation_id::text FROM whizbang_operator.operations
                  ORDER BY started_at DESC LIMIT 1";
    let id: String = team.db.scalar(id_sql).await;
    let approver = create_role(&team.db, &team.config, &["--approver"]).await;
    let args = ["operation", verb, &id, "--reason", "it shipped", "--yes"];
    team.command(&approver, &args).run().expect_status(0);
    id
}

/// Approves the plan that the job stores for its refund, and runs the job again.
pub(super) async fn run_job_with_approval(team: &Team) {
    change(team, &["reconcile", "checkout", "--apply"]).expect_status(3);
    decide(team, "approve").await;
    run_job(team);
}

pub(super) fn run_job(team: &Team) -> Output {
    change(team, &["reconcile", "checkout", "--apply", "-o", "json"]).expect_status(0)
}

#[suite::test(full)]
async fn a_rejection_holds_until_the_saga_changes() {
    let (team, _) = team_after_rejection().await;

    let job = run_job(&team);
    assert_eq!(job.json()["summary"]["human"], 1);
    job.assert_stdout_contains("it shipped");
    assert_eq!(team.count_rows("refunds").await, 0);

    // Any retry does this.
    let touch = "UPDATE checkouts SET version = 5, updated_at = updated_at + '1 minute'";
    team.db.execute(touch).await;
    run_job(&team);
    assert_eq!(team.count_rows("refunds").await, 0);

    team.db
        .execute("UPDATE checkouts SET state = 'SHIPPED'")
        .await;
    run_job_with_approval(&team).await;
    assert_eq!(team.count_rows("refunds").await, 1);
}

#[suite::test]
async fn a_new_plan_warns_and_only_a_person_can_apply_it() {
    let (team, id) = team_after_rejection().await;

    let request = change(&team, &["saga", "compensate", &id]).expect_status(5);
    request.assert_stderr_contains("was rejected by");
    let plan = decide(&team, "approve").await;
    run_job(&team);
    assert_eq!(team.count_rows("refunds").await, 0);

    change(&team, &["operation", "apply", &plan]).expect_status(0);
    assert_eq!(team.count_rows("refunds").await, 1);
}

#[suite::test]
async fn an_attempt_without_an_effect_overrules_nothing() {
    let (mut team, id) = team_after_rejection().await;
    let config = team.config.clone();
    let missing_script = "command = ['/nonexistent/refund', '{saga_id}', '{repair_key}']";
    team.config = config.replace(&format!("sql = \"{REFUND}\""), missing_script);
    change(&team, &["saga", "compensate", &id, "--break-glass"]).expect_status(6);

    team.config = config;
    run_job(&team);

    assert_eq!(team.count_rows("refunds").await, 0);
}

#[suite::test(full)]
async fn a_rejection_stops_a_plan_that_was_approved_before() {
    let (team, id) = team_after_rejection().await;
    let plan = async |verb| {
        change(&team, &["saga", "compensate", &id]).expect_status(5);
        decide(&team, verb).await
    };

    let approved = plan("approve").await;
    plan("reject").await;

    let refused = change(&team, &["operation", "apply", &approved]).expect_status(6);
    refused.assert_stderr_contains("after this plan was made");
    assert_eq!(team.count_rows("refunds").await, 0);

    // The plan that overrules the rejection leaves the older one nothing to do.
    let newest = plan("approve").await;
    change(&team, &["operation", "apply", &newest]).expect_status(0);
    assert_eq!(team.state_of(&approved).await, "cancelled");
}
