//! A hold that whizbang 0.11.0 made until the next deploy has the status of any other hold.

use super::{COLLEAGUE, ME, change};
use crate::support::change::hold_until_deploy;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::housekeeping::deploy;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn declined() -> Row {
    let letter = DeadLetter::outbox_without_stream().needs_decision();
    letter.column("error_text", "StripeException: Your card was declined.")
}

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

/// Holds one new dead letter until the next deploy.
async fn hold_one(db: &TestDatabase, actor: &str) {
    db.insert(Row::live_instance()).await;
    let held = db.insert(declined().column("recovery_status", 0)).await;
    hold_until_deploy(db, actor, held).await;
}

#[suite::test(each_era)]
async fn screens_show_it_as_a_decision(db: TestDatabase) {
    hold_one(&db, COLLEAGUE).await;

    run(&db, "dlq list").assert_stdout_contains("on-hold");
    for line in ["overview", "dlq list", "dlq groups", "dlq histogram"] {
        let output = run(&db, line);
        let text = output.stdout.clone() + &output.stderr;
        assert!(!text.contains("needs a decision"), "{output:?}");
        assert!(!text.contains("give-up"), "{output:?}");
    }
}

#[suite::test(any_era)]
async fn it_outlasts_a_note_but_not_a_later_attempt(db: TestDatabase) {
    hold_one(&db, COLLEAGUE).await;
    let count = || {
        let ids = run(&db, "dlq list --status on-hold -o ids");
        ids.stdout.lines().count()
    };

    change(&db, ME, "dlq note --all seen").expect_status(0);
    assert_eq!(count(), 1);

    db.execute("UPDATE wh_dead_letters SET last_recovery_at = now() + '1 minute'")
        .await;
    assert_eq!(count(), 0);
}

#[suite::test(each_era(V0_1024, V0_8901))]
async fn doctor_names_it_and_a_new_hold_makes_it_last(db: TestDatabase) {
    hold_one(&db, COLLEAGUE).await;
    db.insert(declined()).await;
    db.insert(declined().on_hold()).await;
    let finding = || {
        let findings = run(&db, "doctor -o json").json()["data"].take();
        let mut findings = findings.as_array().unwrap().iter();
        findings.find(|it| it["check"] == "holds").cloned()
    };
    let mut screens = Screens::new();
    screens.add(&run(&db, "overview"));

    let remedy = finding().unwrap()["remedies"].to_string();
    let (_, command) = remedy.split('`').nth(1).unwrap().split_once(' ').unwrap();
    assert_eq!(command.split(' ').count(), 3, "{command}");
    change(&db, ME, command).expect_status(0);

    assert_eq!(finding(), None);
    deploy(&db, "shop/2.0").await;
    let held = run(&db, "dlq list --status on-hold -o ids");
    assert_eq!(held.stdout.lines().count(), 2);
}

#[suite::test(any_era)]
async fn filters_fields_and_checks_count_it_as_on_hold(db: TestDatabase) {
    hold_one(&db, COLLEAGUE).await;

    let report = run(&db, "report -o json").json();
    assert_eq!(report["data"][0]["on_hold"].as_array().unwrap().len(), 1);
    for (status, count) in [("needs-decision", 0), ("undecided", 0), ("on-hold", 1)] {
        let ids = run(&db, &format!("dlq list --status {status} -o ids"));
        assert_eq!(ids.stdout.lines().count(), count, "{status}");
    }
    for line in ["dlq groups -o json", "dlq histogram -o json"] {
        assert_eq!(run(&db, line).json()["data"][0]["needs_you"], 0, "{line}");
    }
    run(&db, "check dead-letters").expect_status(0);
}

#[suite::test(any_era)]
async fn a_suggestion_selects_only_those_that_need_a_decision(db: TestDatabase) {
    hold_one(&db, ME).await;
    db.insert(declined()).await;

    let groups = run(&db, "dlq groups");
    change(&db, ME, groups.next_steps()[1]).expect_status(0);

    let given_up = "SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 4";
    assert_eq!(db.scalar::<i64>(given_up).await, 1);
}

#[suite::test(any_era)]
async fn the_triage_screen_lists_it_apart(db: TestDatabase) {
    hold_one(&db, ME).await;
    db.insert(declined()).await;

    let mut screen = crate::watch::open_screen(&db, &["--actor", ME]);
    screen.expect_number("On hold", Some(1));
    screen.select_problem("Dead letters");
    screen.use_offer("x give up");
    screen.confirm("final");

    screen.expect_number("Dead letters", None);
    screen.expect_number("On hold", Some(1));
    screen.quit();
}
