//! What people see of `reconcile`: the money, and what a repair does.

use super::config_with_policy;
use crate::saga::checkout;
use crate::saga::repair::{database_with_checkout, insert_captured_checkout};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

/// Three sagas that can be compensated, in two currencies and without an amount, and one that needs
/// a person.
async fn database_with_cases() -> TestDatabase {
    let (db, _) = database_with_checkout("PAID").await;
    insert_captured_checkout(&db, 2, "COMPENSATION_FAILED").await;
    checkout(3, "RESERVED")
        .times("-2h", "-110m")
        .with("amount", "7")
        .with("currency", "USD")
        .insert(&db)
        .await;
    checkout(4, "RESERVED")
        .times("-100m", "-90m")
        .insert(&db)
        .await;
    db
}

fn command(db: &TestDatabase) -> Whizbang {
    Whizbang::new(db)
        .config(&config_with_policy("compensate"))
        .args(["reconcile", "checkout", "--rate", "1000"])
}

#[suite::test]
async fn the_proposal_and_the_result_give_totals_by_currency() {
    let mut screens = Screens::new();
    let db = database_with_cases().await;

    let proposed = command(&db).run_on_terminal().expect_status(0);
    assert_eq!(
        proposed.next_steps()[0],
        "reconcile checkout --apply --max-repairs 3"
    );
    screens.add(&proposed);

    let apply = command(&db).args(["--apply", "--reason", "r", "--yes"]);
    screens.add(&apply.run_on_terminal().expect_status(0));
}

#[suite::test]
async fn the_prompt_follows_the_amounts_and_what_will_be_undone() {
    let mut screens = Screens::new();
    let db = database_with_cases().await;

    let apply = command(&db)
        .args(["--apply", "--max-repairs", "2", "--reason", "r"])
        .env("NO_COLOR", "1");
    let mut terminal = apply.spawn_on_terminal();
    terminal.expect("[y/N]");
    terminal.send_line("n");

    let declined = terminal.finish().expect_status(5);
    let preview = declined.stdout.split_inclusive("can't be undone.").next();
    screens.add_part(&declined, "preview", preview.unwrap());
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM refunds").await, 0);
}

#[suite::test]
async fn only_the_named_sagas_are_repaired() {
    let db = database_with_cases().await;
    let proposed = command(&db).args(["-o", "json"]).run().json();
    let cases = proposed["data"].as_array().unwrap();
    let id = cases.last().unwrap()["saga_id"].as_str().unwrap();

    let apply = command(&db).args(["--apply", "--yes", "--reason", "r", "-o", "json"]);
    let output = apply.args(["--id", id, "--id", "no-such-saga"]).run();
    output.assert_stderr_contains("no-such-saga");
    assert_eq!(output.json()["data"].as_array().unwrap().len(), 1);

    let repaired_sql = "SELECT string_agg(saga_id, ',') FROM whizbang_operator.repairs";
    assert_eq!(db.scalar::<String>(repaired_sql).await, id);
}
