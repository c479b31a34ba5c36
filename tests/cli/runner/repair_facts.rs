//! A repair is made only on the facts that its planner and its approver were shown.

use serde_json::Value;

use super::{Team, create_role};
use crate::saga::repair::{
    database_with_checkout, repair_operations, sql_compensation_config, with_job_keys,
};
use crate::support::command::{Output, Whizbang};
use crate::support::screens::Screens;

/// A team whose probe also returns these columns. Returns the saga's id too.
async fn team_with_details(state: &str, columns: &str) -> (Team, String) {
    let (db, id) = database_with_checkout(state).await;
    db.execute("ALTER TABLE captures ADD dispute text DEFAULT 'none'")
        .await;
    let config = sql_compensation_config().replace("count(*) AS captures", columns);
    (Team::for_database(db, &config).await, id)
}

fn operator(team: &Team, args: &[&str]) -> Whizbang {
    let program = Whizbang::new(&team.db).config(&team.config);
    program.args(args).env("WHIZBANG_REASON", "r")
}

fn apply(team: &Team, operation: &str) -> Output {
    team.request(&["operation", "apply", operation])
}

#[suite::test(full)]
async fn an_approved_compensation_is_refused_while_the_money_differs() {
    let mut screens = Screens::new();
    let (team, id) = team_with_details("PAID", "sum(amount) AS captured").await;
    let _runner = team.start_runner().await;
    let operation = team.approved_compensation(&id).await;

    for (change, restore) in [
        ("checkouts SET amount = 900", "checkouts SET amount = 12.5"),
        (
            "checkouts SET currency = 'KWD'",
            "checkouts SET currency = 'EUR'",
        ),
        ("captures SET amount = 520", "captures SET amount = 12.500"),
    ] {
        team.db.execute(&format!("UPDATE {change}")).await;
        screens.add(&apply(&team, &operation).expect_status(6));
        assert_eq!(team.count_rows("refunds").await, 0, "{change}");
        team.db.execute(&format!("UPDATE {restore}")).await;
    }

    apply(&team, &operation).expect_status(0);
    assert_eq!(team.count_rows("refunds").await, 1);
    team.assert_audit_log_is_intact();
}

#[suite::test]
async fn details_that_change_by_themselves_refuse_nothing() {
    let columns = "clock_timestamp() AS seen, extract(epoch FROM now())::bigint AS checked_at, \
                   random() AS nonce, gen_random_uuid() AS trace";
    let (team, id) = team_with_details("PAID", columns).await;
    let _runner = team.start_runner().await;

    let operation = team.approved_compensation(&id).await;

    apply(&team, &operation).expect_status(0);
}

#[suite::test(full)]
async fn a_value_binds_whatever_its_name_unless_the_configuration_names_it() {
    let (mut team, id) = team_with_details("PAID", "min(dispute) AS dispute_request").await;
    let runner = team.start_runner().await;
    let operation = team.approved_compensation(&id).await;
    let dispute = async |team: &Team| {
        let update = "UPDATE captures SET dispute = dispute || '!'";
        team.db.execute(update).await;
    };

    dispute(&team).await;
    Screens::new().add(&apply(&team, &operation).expect_status(6));
    drop(runner);

    let probe = "[saga.checkout.probes.payment]";
    let ignoring = format!("{probe}\nignore = ['dispute_request']");
    team.config = team.config.replace(probe, &ignoring);
    let _runner = team.start_runner().await;
    // Nobody's configuration can loosen a plan that was approved.
    apply(&team, &operation).expect_status(6);
    let cancel = team.request(&["operation", "cancel", &operation]);
    cancel.expect_status(0);

    let operation = team.approved_compensation(&id).await;
    dispute(&team).await;
    apply(&team, &operation).expect_status(0);
}

#[suite::test]
async fn a_payment_that_changes_during_the_prompt_is_not_refunded() {
    let (team, id) = team_with_details("PAID", "sum(amount) AS captured").await;
    let _runner = team.start_runner().await;
    let compensate = ["saga", "compensate", &id];

    for table in ["captures", "checkouts"] {
        for command in [
            team.change_command(&compensate),
            operator(&team, &compensate),
        ] {
            let mut terminal = command.spawn_on_terminal();
            terminal.expect("[y/N]");
            let raise = format!("UPDATE {table} SET amount = amount + 100");
            team.db.execute(&raise).await;
            terminal.send_line("y");

            terminal.finish().expect_status(6);
        }
    }
    assert_eq!(team.count_rows("refunds").await, 0);
}

#[suite::test]
async fn the_requester_the_approver_and_the_audit_log_see_the_same_facts() {
    let mut screens = Screens::new();
    let (team, id) = team_with_details("COMPLETED", "sum(amount) AS captured").await;
    let charge_twice = "INSERT INTO captures SELECT * FROM captures";
    team.db.execute(charge_twice).await;
    let _runner = team.start_runner().await;

    let preview = team.change_command(&["saga", "compensate", &id, "--dry-run"]);
    let preview = preview.run().expect_status(0);
    screens.add(&preview);

    let operation = team.approved_compensation(&id).await;
    let approver = create_role(&team.db, &team.config, &["--approver"]).await;
    let decision = [
        "operation",
        "reject",
        &operation,
        "--reason",
        "r",
        "--dry-run",
    ];
    let review = team.command(&approver, &decision).run().expect_status(0);
    let applied = apply(&team, &operation).expect_status(0);
    let record = operator(&team, &["audit", "show", &operation]).run();

    for output in [&preview, &review, &record] {
        let text = format!("{}{}", output.stdout, output.stderr);
        for fact in [
            "COMPLETED",
            "12.50 EUR",
            "captured 25.00",
            "The saga succeeded",
        ] {
            assert!(text.contains(fact), "{fact}: {output:#?}");
        }
    }
    assert!(format!("{}{}", review.stdout, review.stderr).contains("Probed"));
    applied.assert_stderr_contains("took effect more than once");

    // The audit record itself has the answers, because the item can be pruned.
    let steps_sql = "SELECT body::jsonb #> '{by,steps}' FROM whizbang_operator.audit
                     ORDER BY sequence DESC LIMIT 1";
    let steps: Value = team.db.scalar(steps_sql).await;
    assert_eq!(steps["before"][0]["details"][0]["value"], "25.00");
    assert_eq!(steps["after"][0]["answer"], "not-durable");
}

#[suite::test]
async fn an_unattended_compensation_of_a_successful_saga_warns() {
    let (team, id) = team_with_details("COMPLETED", "'x' AS password").await;

    let output = operator(&team, &["saga", "compensate", &id, "--yes"]).run();

    output
        .expect_status(0)
        .assert_stderr_contains("the saga succeeded");
    let detail_sql = "SELECT parameters #>> '{facts,steps,0,details,0,value}'
                      FROM whizbang_operator.operations WHERE action = 'compensate'";
    assert_eq!(team.db.scalar::<String>(detail_sql).await, "[redacted]");
}

#[suite::test]
async fn the_plan_of_an_earlier_version_applies_with_a_warning() {
    let (team, id) = team_with_details("PAID", "sum(amount) AS captured").await;
    let _runner = team.start_runner().await;
    let operation = team.approved_compensation(&id).await;
    team.db
        .execute(
            "SET session_replication_role = replica;
             UPDATE whizbang_operator.operations SET parameters = parameters - 'facts';
             RESET session_replication_role",
        )
        .await;

    let output = apply(&team, &operation).expect_status(0);

    output.assert_stderr_contains("earlier version stored this plan without the amount");
    assert_eq!(team.count_rows("refunds").await, 1);
}

#[suite::test]
async fn an_approver_is_told_that_the_plan_is_out_of_date() {
    let (team, id) = team_with_details("PAID", "sum(amount) AS captured").await;
    let _runner = team.start_runner().await;
    let operation = team.approved_compensation(&id).await;
    team.db.execute("UPDATE checkouts SET amount = 900").await;

    let approver = create_role(&team.db, &team.config, &["--approver"]).await;
    let decision = ["operation", "reject", &operation, "--reason", "r"];
    let review = team.command(&approver, &decision).run();

    review.assert_stderr_contains("the amount has changed from 12.50 EUR to 900 EUR");
}

#[suite::test]
async fn a_job_shows_the_details_and_replaces_its_plan_if_they_change() {
    let (mut team, _) = team_with_details("PAID", "sum(amount) AS captured").await;
    team.config =
        with_job_keys(&team.config).replace("settle =", "repair = 'compensate'\nsettle =");
    team.db
        .execute("INSERT INTO whizbang_operator.policy VALUES ('reconcile', 'any', 0)")
        .await;
    let job = operator(&team, &["reconcile", "checkout", "--apply"]);

    let mut prompt = job.spawn_on_terminal();
    prompt.expect("payment: captured 12.50");
    prompt.expect("[y/N]");
    prompt.send_line("y");
    prompt.finish().expect_status(3);

    team.db.execute("UPDATE captures SET amount = 10").await;
    job.args(["--yes"])
        .run()
        .assert_stderr_contains("has changed from 12.50 to 10");
    assert_eq!(
        repair_operations(&team.db).await,
        ["reconcile cancelled 0", "reconcile awaiting-approval 0"]
    );
}

#[suite::test]
async fn a_change_during_the_prompt_of_a_job_is_not_taken_for_noise() {
    let (mut team, _) = team_with_details("PAID", "max(dispute) AS dispute").await;
    team.config =
        with_job_keys(&team.config).replace("settle =", "repair = 'compensate'\nsettle =");
    let job = operator(&team, &["reconcile", "checkout", "--apply"]);

    let mut prompt = job.spawn_on_terminal();
    prompt.expect("[y/N]");
    team.db
        .execute("UPDATE captures SET dispute = 'dp_1'")
        .await;
    prompt.send_line("y");

    prompt.finish().expect_status(3);
    assert_eq!(team.count_rows("refunds").await, 0);
}
