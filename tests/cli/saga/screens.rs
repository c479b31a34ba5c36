//! What people see of sagas on a terminal.

use super::repair::{database_with_checkout, sql_compensation_config};
use super::{CONFIG, checkout, database, rows, saga, saga_with};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::time;
use crate::support::screens::Screens;

fn on_terminal(db: &TestDatabase, line: &str) -> Output {
    let command = Whizbang::new(db).config(&sql_compensation_config());
    command.args(line.split(' ')).run_on_terminal()
}

#[suite::test(quick)]
async fn lists_show_the_money_and_put_a_failed_compensation_first() {
    let mut screens = Screens::new();
    let (db, oldest) = database_with_checkout("PAID").await;
    checkout(2, "COMPENSATION_FAILED")
        .times("-80m", "-70m")
        .with("amount", "7")
        .with("currency", "USD")
        .insert(&db)
        .await;
    checkout(3, "WAITING")
        .times("-25m", "-15m")
        .insert(&db)
        .await;
    checkout(4, "COMPLETED")
        .times("-9h", "-8h")
        .insert(&db)
        .await;

    for line in ["saga list", "saga stuck", "saga report"] {
        screens.add(&on_terminal(&db, line).expect_status(0));
    }

    // Scripts keep the order by time.
    let stuck = saga(&db, &["stuck", "-o", "json"]).expect_status(0);
    assert_eq!(rows(&stuck)[0]["saga_id"], oldest);
}

#[suite::test]
async fn an_id_is_short_only_if_every_kind_of_saga_was_read() {
    let (db, id) = database_with_checkout("PAID").await;

    let all = on_terminal(&db, "saga stuck").expect_status(0);
    assert!(!all.stdout.contains(&id), "{}", all.stdout);
    on_terminal(&db, all.next_steps()[0]).expect_status(0);

    let one_kind = on_terminal(&db, "saga stuck --saga checkout").expect_status(0);
    one_kind.assert_stdout_contains(&id);
}

#[suite::test(quick)]
async fn a_saga_is_shown_with_what_holds_it_up() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("PAID").await;
    db.execute(&format!(
        "INSERT INTO orders_svc.checkout_steps VALUES ('{id}', 'RESERVED', true, '{}')",
        time("-150m")
    ))
    .await;
    let letter = DeadLetter::outbox().stream(id.parse().unwrap());
    db.insert(letter.error("card declined").at("-70m")).await;

    screens.add(&on_terminal(&db, &format!("saga show {id}")).expect_status(0));
    screens.add(&on_terminal(&db, &format!("saga probe {id}")).expect_status(0));
}

#[suite::test]
async fn a_repair_names_its_amount_before_and_after() {
    let (db, id) = database_with_checkout("PAID").await;
    let without_amount = checkout(2, "PAID").insert(&db).await;

    let message = |id: &str, flag: &str| {
        let args = ["compensate", id, "--reason", "r", flag, "-o", "json"];
        let output = saga_with(&db, &sql_compensation_config(), &args).expect_status(0);
        rows(&output)[0]["message"].as_str().unwrap().to_owned()
    };
    for flag in ["--dry-run", "--yes"] {
        assert!(message(&id, flag).contains("12.50 EUR"));
        assert!(message(&without_amount, flag).contains("amount unknown"));
    }
}

#[suite::test]
async fn stuck_suggests_no_repair_for_sagas_that_the_filter_excludes() {
    let db = database().await;
    checkout(1, "PAID").times("-3h", "-2h").insert(&db).await;
    let config = CONFIG.replace("sla = ", "repair = \"compensate\"\nsla = ");

    let suggests_repair = |test| {
        let output = saga_with(&db, &config, &["stuck", "--test", test]).expect_status(0);
        output.next_steps().contains(&"reconcile checkout")
    };
    assert!(suggests_repair("age"));
    assert!(!suggests_repair("state"));
}
