//! The approval of a repair covers holding the messages that its plan showed, and no others.

use super::failures::fetch_operation_id;
use super::{Team, create_role};
use crate::saga::repair::with_job_keys;
use crate::saga::repair::{
    database_with_checkout, kill_while_holding_messages, repair_operations, sql_compensation_config,
};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::row::Row;

/// A team with a saga that has a pending message and a dead letter, and a policy that makes every
/// change to messages need approval. Returns the saga's id too.
async fn strict_team(config: &str) -> (Team, String) {
    let (db, id) = database_with_checkout("PAID").await;
    let stream = id.parse().unwrap();
    db.insert(DeadLetter::outbox().stream(stream)).await;
    db.insert(Row::outbox().stream(stream)).await;
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('any', 0)")
        .await;
    (Team::for_database(db, config).await, id)
}

fn run_directly(team: &Team, args: &[&str]) -> Output {
    let program = Whizbang::new(&team.db).config(&team.config).args(args);
    program.args(["--reason", "r", "--yes"]).run()
}

#[suite::test]
async fn an_approved_compensation_holds_its_messages() {
    let (team, id) = strict_team(&sql_compensation_config()).await;
    let _runner = team.start_runner().await;

    let operation = team.approved_compensation(&id).await;
    team.request(&["operation", "apply", &operation])
        .expect_status(0);

    assert_eq!(team.checkout_state().await, "COMPENSATED");
    assert_eq!(team.count_held().await, 2);
    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn a_message_that_the_approver_did_not_see_is_not_held() {
    let (team, id) = strict_team(&sql_compensation_config()).await;
    let _runner = team.start_runner().await;
    let operation = team.approved_compensation(&id).await;

    // Rows are held first, so the pending message has to be released again.
    team.db
        .insert(DeadLetter::outbox().stream(id.parse().unwrap()))
        .await;
    let output = team
        .request(&["operation", "apply", &operation, "-o", "json"])
        .expect_status(6);

    assert_eq!(output.json()["data"][0]["code"], "not-held");
    assert_eq!(team.checkout_state().await, "PAID");
    assert_eq!(team.count_held().await, 0);
    assert_eq!(team.count_rows("wh_outbox").await, 1);
}

#[suite::test]
async fn a_compensation_needs_approval_if_its_holds_do_and_break_glass_covers_them() {
    let (team, id) = strict_team(&sql_compensation_config()).await;

    run_directly(&team, &["saga", "compensate", &id]).expect_status(5);
    assert_eq!(team.count_held().await, 0);

    run_directly(&team, &["saga", "compensate", &id, "--break-glass"]).expect_status(0);
    assert_eq!(team.count_held().await, 2);
}

#[suite::test]
async fn a_job_asks_once_for_the_approval_of_its_holds_and_then_goes_on() {
    let config = with_job_keys(&sql_compensation_config())
        .replace("settle =", "repair = \"compensate\"\nsettle =");
    let config = config + "[[classify]]\nname = 'unpaid'\nverdict = 'compensate'\nstatus = 402\n";
    let (team, saga) = strict_team(&config).await;
    // Any message but a rejected dead letter would keep the saga from being quiet.
    let letter = DeadLetter::outbox().stream(saga.parse().unwrap());
    team.db.insert(letter).await;
    team.db.execute("DELETE FROM wh_outbox").await;
    let reject = "UPDATE wh_dead_letters SET recovery_status = 2, failure_reason = 99,
                  error_text = 'HttpRequestException: Response status code does not indicate \
                  success: 402 (Payment Required).'";
    team.db.execute(reject).await;
    let approver = create_role(&team.db, &team.config, &["--approver"]).await;
    let reconcile = || run_directly(&team, &["reconcile", "checkout", "--apply"]);

    reconcile().expect_status(3);
    reconcile().expect_status(3);
    assert_eq!(
        repair_operations(&team.db).await,
        ["reconcile awaiting-approval 0"]
    );

    let id = fetch_operation_id(&team).await;
    let approve = ["operation", "approve", &id, "--reason", "r", "--yes"];
    team.command(&approver, &approve).run().expect_status(0);

    reconcile().expect_status(0);
    assert_eq!(repair_operations(&team.db).await, ["reconcile settled 1"]);
}

#[suite::test]
async fn a_requester_does_not_continue_a_repair_under_a_colleagues_approval() {
    let (db, id) = database_with_checkout("PAID").await;
    db.execute(
        "INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('compensate', 0)",
    )
    .await;
    kill_while_holding_messages(&db, &id, &["--break-glass"]).await;
    let team = Team::for_database(db, &sql_compensation_config()).await;
    let _runner = team.start_runner().await;

    team.request(&["saga", "compensate", &id]).expect_status(5);
    assert_eq!(team.checkout_state().await, "PAID");
}
