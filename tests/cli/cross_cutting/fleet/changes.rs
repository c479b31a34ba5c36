//! With `--fleet`, a change only prints the command to run for each database.

use serde_json::json;
use uuid::Uuid;

use super::{Shop, TIMEOUT, column};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

#[suite::test(quick)]
async fn a_change_changes_nothing_and_prints_a_command_where_there_is_something_to_change() {
    let mut screens = Screens::new();
    let shop = Shop::new().await;
    let letter = shop
        .orders
        .insert(DeadLetter::outbox_without_stream().error(TIMEOUT))
        .await;
    let operations_sql = "SELECT count(*) FROM whizbang_operator.operations";
    let state = async || {
        (
            shop.orders.checksum_wh_tables().await,
            shop.orders.scalar::<i64>(operations_sql).await,
        )
    };
    let before = state().await;

    for change in [
        "replay --all --plan-only",
        "replay --all --follow --yes",
        &format!("replay {letter} --yes"),
        "dlq hold - --yes",
    ] {
        let command = shop
            .command(&format!("{change} --fleet shop --reason r"))
            .stdin(letter.to_string());
        let output = command.run().expect_status(5);
        assert_eq!(
            output.stdout.lines().last().unwrap(),
            format!("whizbang {change} --profile orders --reason r")
        );
        screens.add_stderr(&output);
    }

    let output = shop
        .run(&format!(
            "--utc replay --fleet shop --reason=r --yes -- {letter}"
        ))
        .expect_status(5);
    assert_eq!(
        output.stdout.lines().last().unwrap(),
        format!("whizbang replay --profile orders --reason=r --yes --utc -- {letter}")
    );
    shop.run(&format!(
        "replay {} --fleet shop --reason r --yes",
        Uuid::now_v7()
    ))
    .expect_status(6);
    shop.run("check --fleet shop --ack poison --until 1h --reason r")
        .expect_status(3);

    let report = shop
        .run("replay --all --max-items 1 --yes --reason r --fleet=shop --dry-run -o json")
        .expect_status(0)
        .json();
    assert_eq!(column(&report["data"], "items"), json!([1]));
    assert_eq!(state().await, before);

    shop.run(
        report["data"][0]["command"]
            .as_str()
            .unwrap()
            .strip_prefix("whizbang ")
            .unwrap(),
    )
    .expect_status(0);

    assert_eq!(
        shop.orders
            .scalar::<i64>("SELECT count(*) FROM orders_svc.wh_outbox")
            .await,
        1
    );
}

#[suite::test]
async fn undo_names_the_operation_and_its_service_also_in_a_shared_database() {
    let mut shop = Shop::new().await;
    add_billing_service(&shop.orders).await;
    let shared = shop.orders.operator_url();
    let other = shop.payments.operator_url();
    shop.config = format!(
        "[profile.orders]\nurl = '{shared}'\nschema = 'orders_svc'\n\
         [profile.billing]\nurl = '{shared}'\nschema = '{BILLING}'\n\
         [profile.payments]\nurl = '{other}'\n\
         [fleet.shop]\nprofiles = ['billing', 'orders', 'payments']\n"
    );

    let letter = shop
        .orders
        .insert(DeadLetter::outbox_without_stream().needs_decision())
        .await;
    shop.run(&format!("undo {} --fleet shop", Uuid::now_v7()))
        .expect_status(6);

    let held = shop
        .run(&format!(
            "dlq hold {letter} --profile orders --reason r --yes -o json"
        ))
        .expect_status(0)
        .json();
    let id = held["summary"]["operation_id"].as_str().unwrap();
    let short = format!("undo {id} --yes");
    let long = format!("operation undo {id} --yes");

    for (typed, printed) in [
        ("undo --yes", &short),
        (short.as_str(), &short),
        (long.as_str(), &long),
    ] {
        let proposal = shop.fetch_proposal(typed, "").await;
        assert_eq!(
            proposal["command"],
            format!("whizbang {printed} --profile orders --reason r")
        );
    }

    shop.run(&format!("{short} --profile orders --reason r"))
        .expect_status(0);
    shop.run("undo --yes --fleet shop").expect_status(6);
}

#[suite::test]
async fn a_change_of_an_operation_finds_the_service_that_has_it() {
    let shop = Shop::new().await;
    shop.payments
        .insert(DeadLetter::outbox_without_stream())
        .await;
    Whizbang::new(&shop.payments)
        .by_owner()
        .args("policy set replay --over 0 --reason r --yes".split(' '))
        .run()
        .expect_status(0);

    let plan = shop
        .run("replay --all --plan-only --profile payments --reason r -o ids")
        .expect_status(0)
        .stdout;

    for verb in ["apply", "resume", "cancel", "approve", "reject"] {
        let change = format!("operation {verb} {} --yes", plan.trim());
        let proposal = shop.fetch_proposal(&change, "").await;
        assert_eq!(
            proposal["command"],
            format!("whizbang {change} --profile payments --reason r")
        );
    }
}

#[suite::test]
async fn an_edit_opens_no_editor_shows_no_value_and_records_no_look() {
    let shop = Shop::new().await;
    let letter = shop
        .orders
        .insert(DeadLetter::outbox_without_stream().body(json!({"city": "Lisbn"})))
        .await;
    Whizbang::new(&shop.orders)
        .by_owner()
        .args("policy set look --over 0 --reason r --yes".split(' '))
        .run()
        .expect_status(0);

    let edit = format!("dlq edit {letter} --allow-lossy --yes");
    assert_eq!(
        shop.fetch_proposal(&edit, "").await["command"],
        format!("whizbang {edit} --profile orders --reason r")
    );

    let proposal = shop
        .fetch_proposal(&format!("{edit} --body=-"), r#"{"city": "Lisbon"}"#)
        .await
        .to_string();
    assert!(
        proposal.contains("city") && !proposal.contains("Lisbn"),
        "{proposal}"
    );
}

#[suite::test]
async fn a_repair_starts_no_program() {
    let mut shop = Shop::new().await;
    let dir = tempfile::tempdir().unwrap();
    let trace = dir.path().join("a");
    shop.config += &format!(
        "[saga.checkout]\nterminal = ['DONE']\nprofiles = ['payments']\n\
         query = \"SELECT 'a' AS saga_id, 'PAID' AS state\"\n\
         [saga.checkout.probes.provider]\ncommand = ['/usr/bin/touch', '{}/{{saga_id}}']\n",
        dir.path().display()
    );

    assert_eq!(
        shop.fetch_proposal("saga compensate a", "").await["profile"],
        "payments"
    );
    assert!(!trace.exists());
}

#[suite::test]
async fn on_a_terminal_it_asks_nothing() {
    let shop = Shop::new().await;
    shop.orders
        .insert(DeadLetter::outbox_without_stream())
        .await;

    let replay = shop.command("replay --all --reason r --fleet shop");
    let mut terminal = replay.spawn_on_terminal();
    terminal.expect("whizbang replay --all --profile orders --reason r");
    terminal.finish().expect_status(5);
}

#[suite::test]
async fn the_command_for_a_large_change_runs_as_it_is_printed() {
    let shop = Shop::new().await;
    for _ in 0..101 {
        shop.orders.insert(DeadLetter::outbox()).await;
    }

    let preview = shop.run("dlq hold --all --fleet shop --reason r --yes");
    let line = preview.stdout.lines().last().unwrap();
    assert!(line.contains("--expect 101"), "{line}");
    shop.run(line.strip_prefix("whizbang ").unwrap())
        .expect_status(0);
}

#[suite::test]
async fn a_wrong_expect_is_reported_as_a_refusal() {
    let shop = Shop::new().await;
    shop.orders.insert(DeadLetter::outbox()).await;

    let output = shop.run("dlq hold --all --fleet shop --expect 50 --reason r --yes");

    let output = output.expect_status(6);
    output.assert_stdout_contains("50");
    output.assert_stderr_contains("refused the change");
}
