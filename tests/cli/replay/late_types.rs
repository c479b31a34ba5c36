//! A team can record once which message types may arrive late.

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const RECEIPTS: &str = "[[may_arrive_late]]\nmessage_type = 'SendReceipt'\n";

/// A dead letter of unknown order that the service won't retry.
fn letter(name: &str) -> Row {
    let letter = DeadLetter::outbox()
        .needs_decision()
        .destination("shop.mail");
    letter.message_type(&format!("Shop.{name}, Shop"))
}

async fn insert_both_types(db: &TestDatabase) {
    db.insert(letter("SendReceipt")).await;
    db.insert(letter("CapturePayment")).await;
}

fn change(db: &TestDatabase, config: &str, line: &str) -> Whizbang {
    let program = Whizbang::new(db).config(config).env("NO_COLOR", "1");
    program.args(line.split(' ')).args(["--reason", "r"])
}

async fn requeued_types(db: &TestDatabase) -> Vec<String> {
    db.scalar("SELECT ARRAY(SELECT message_type::text FROM wh_outbox)")
        .await
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn a_script_replays_only_the_listed_types_and_records_why(db: TestDatabase) {
    insert_both_types(&db).await;
    let elsewhere =
        format!("{RECEIPTS}profiles = ['staging']\n[[may_arrive_late]]\nmessage_type = []");
    let refused = change(&db, &elsewhere, "replay --all --yes").run();
    refused.expect_status(6);
    assert!(requeued_types(&db).await.is_empty());

    let replay = change(&db, RECEIPTS, "replay --all --yes -o json").run();

    assert_eq!(requeued_types(&db).await, ["Shop.SendReceipt, Shop"]);
    replay.assert_stdout_contains("allowed by [[may_arrive_late]]");
    let report = replay.expect_status(3).json();
    let operation = report["summary"]["operation_id"].as_str().unwrap();
    let audit = Whizbang::new(&db).args(["audit", "show", operation]).run();
    audit.assert_stdout_contains("SendReceipt (from the configuration)");
}

#[suite::test(era(StandAlone))]
async fn a_stored_plan_keeps_the_types_that_it_was_made_with(db: TestDatabase) {
    insert_both_types(&db).await;
    let plan = change(&db, RECEIPTS, "replay --all --plan-only -o ids").run();

    let everything = "[[may_arrive_late]]\nmessage_type = '*'";
    let apply = format!("operation apply {} --yes", plan.stdout.trim());
    change(&db, everything, &apply).run().expect_status(3);

    assert_eq!(requeued_types(&db).await, ["Shop.SendReceipt, Shop"]);
}

#[suite::test(era(StandAlone))]
async fn other_refusals_stay(db: TestDatabase) {
    let first = letter("CapturePayment").at("-2h");
    let stream = uuid::Uuid::now_v7();
    db.insert(first.stream(stream)).await;
    db.insert(letter("SendReceipt").stream(stream).at("-1h"))
        .await;

    change(&db, RECEIPTS, "replay --all --yes").run();

    assert!(requeued_types(&db).await.is_empty());
}

#[suite::test(era(StandAlone))]
async fn a_projection_is_never_allowed_to_be_late(db: TestDatabase) {
    let stream = uuid::Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    db.insert(Row::stored_event(stream, 2)).await;
    let item = DeadLetter::perspective().stream(stream).event(event);
    let replay = format!("replay {} --yes -o json", db.insert(item).await);

    let everything = "[[may_arrive_late]]\nmessage_type = '*'";
    let refused = change(&db, everything, &replay).run().expect_status(6);

    assert_eq!(refused.json()["data"][0]["code"], "order-unknown");
}

#[suite::test(era(StandAlone))]
async fn the_prompt_says_who_knows_and_is_not_recommended_again(db: TestDatabase) {
    let mut screens = Screens::new();
    let timeout = |name| letter(name).error("TimeoutException: no answer").at("-1h");
    for name in ["SendReceipt", "CapturePayment"] {
        for _ in 0..6 {
            db.insert(timeout(name)).await;
        }
    }
    screens.add(&change(&db, RECEIPTS, "replay --all --dry-run").run());

    let replay = change(&db, RECEIPTS, "replay --all");
    let mut terminal = replay.spawn_on_terminal_with_size(60, 100);
    terminal.expect("The team behind shop.mail");
    terminal.expect("[n]one?");
    terminal.send_line("?");
    terminal.expect("# \"Shop.CapturePayment\",");
    terminal.expect("[n]one?");
    terminal.send_line("o");
    terminal.finish().expect_status(3);
    assert_eq!(requeued_types(&db).await.len(), 6);

    let groups = Whizbang::new(&db).args(["dlq", "groups"]).run();
    assert!(
        groups.next_steps()[0].starts_with("dlq hold"),
        "{groups:#?}"
    );
    screens.add_stderr(&groups);

    // One dead letter that may arrive late is reason enough for another replay.
    db.insert(timeout("SendReceipt")).await;
    let groups = Whizbang::new(&db).config(RECEIPTS).args(["dlq", "groups"]);
    let groups = groups.run();
    assert!(groups.next_steps()[0].starts_with("replay"), "{groups:#?}");
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn every_change_records_which_of_its_messages_were_allowed_to_be_late(db: TestDatabase) {
    for verb in ["replay", "dlq unhold --allow-lossy"] {
        let receipt = db.insert(letter("SendReceipt")).await;
        let payment = db.insert(letter("CapturePayment")).await;
        let line = format!("{verb} {receipt} {payment} --allow-unknown-order --yes");
        change(&db, RECEIPTS, &line).run().expect_status(0);

        let allowed: Vec<uuid::Uuid> = db
            .scalar(&format!(
                "SELECT ARRAY(SELECT dead_letter_id FROM whizbang_operator.items
                              WHERE dead_letter_id IN ('{receipt}', '{payment}')
                                AND message LIKE '%[[may_arrive_late]]%')"
            ))
            .await;
        assert_eq!(allowed, [receipt], "{verb}");
    }
}

#[suite::test(era(StandAlone))]
async fn the_listed_types_are_shown_among_the_settings(db: TestDatabase) {
    let show = Whizbang::new(&db)
        .config(RECEIPTS)
        .args(["config", "show", "-o", "csv"]);
    show.run()
        .assert_stdout_contains("may_arrive_late,SendReceipt,");
}

#[suite::test(era(StandAlone))]
async fn a_name_with_part_of_its_namespace_allows_only_that_type(db: TestDatabase) {
    db.insert(letter("Mail.StatusChanged")).await;
    db.insert(letter("Payments.StatusChanged")).await;
    let config = "[[may_arrive_late]]\nmessage_type = 'Mail.StatusChanged'";

    let replay = change(&db, config, "replay --all --yes").run();

    replay.expect_status(3);
    assert_eq!(requeued_types(&db).await, ["Shop.Mail.StatusChanged, Shop"]);
}
