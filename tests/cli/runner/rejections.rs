//! A job doesn't make a repair that an approver has rejected.

use super::{Team, create_role};
use crate::saga::repair::{database_with_checkout, sql_compensation_config};
use crate::support::command::{Output, Whizbang};

/// A team whose job would compensate a saga, if an approver hadn't just rejected that. Returns the
/// saga's id too.
async fn team_after_rejection() -> (Team, String) {
    let (db, id) = database_with_checkout("PAID").await;
    let config = sql_compensation_config().replace("settle =", "repair = \"compensate\"\nsettle =");
    db.execute("INSERT INTO whizbang_operator.policy VALUES ('compensate', 'any', 0)")
        .await;
    let team = Team::for_database(db, &config).await;

    change(&team, &["saga", "compensate", &id]).expect_status(5);
    // The rejection is about the saga as it is then, and not as it was planned.
    team.db.execute("UPDATE checkouts SET version = 4").await;
    decide(&team, "reject").await;
    (team, id)
}

fn change(team: &Team, args: &[&str]) -> Output {
    let program = Whizbang::new(&team.db).config(&team.config).args(args);
    program.args(["--reason", "r", "--yes"]).run()
}

/// Decides on the only open operation.
async fn decide(team: &Team, verb: &str) {
    let id_sql = "SELECT operation_id::text FROM whizbang_operator.operations
                  WHERE settled_at IS NULL";
    let id: String = team.db.scalar(id_sql).await;
    let approver = create_role(&team.db, &team.config, &["--approver"]).await;
    let args = ["operation", verb, &id, "--reason", "it shipped", "--yes"];
    team.command(&approver, &args).run().expect_status(0);
}

fn run_job(team: &Team) -> Output {
    change(team, &["reconcile", "checkout", "--apply", "-o", "json"]).expect_status(0)
}

#[tokio::test]
#[ignore = "full suite"]
async fn a_rejection_holds_until_the_saga_changes() {
    let (team, _) = team_after_rejection().await;

    let job = run_job(&team);
    assert_eq!(job.json()["summary"]["human"], 1);
    job.assert_stdout_contains("it shipped");
    assert_eq!(team.count_rows("refunds").await, 0);

    team.db
        .execute("UPDATE checkouts SET updated_at = now()")
        .await;
    run_job(&team);
    assert_eq!(team.count_rows("refunds").await, 0);

    team.db.execute("UPDATE checkouts SET version = 5").await;
    run_job(&team);
    assert_eq!(team.count_rows("refunds").await, 1);
}

#[tokio::test]
#[ignore = "full suite"]
async fn a_new_request_warns_and_only_its_approval_ends_the_rejection() {
    let (team, id) = team_after_rejection().await;

    let request = change(&team, &["saga", "compensate", &id]).expect_status(5);
    request.assert_stderr_contains("was rejected by");
    run_job(&team);
    assert_eq!(team.count_rows("refunds").await, 0);

    decide(&team, "approve").await;
    run_job(&team);
    assert_eq!(team.count_rows("refunds").await, 1);

    // The approved plan has nothing left to do.
    let open = "whizbang_operator.operations WHERE settled_at IS NULL";
    assert_eq!(team.count_rows(open).await, 0);
}
