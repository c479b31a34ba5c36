//! The prompt offers to include the dead letters that newer messages may have overtaken.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const GRANTED: &str = "--allow-unknown-order";

/// Inserts a dead letter without a stream, and two for which nothing shows whether newer messages
/// have run.
async fn insert_outage(db: &TestDatabase) {
    db.insert(DeadLetter::outbox_without_stream()).await;
    for _ in 0..2 {
        db.insert(DeadLetter::outbox()).await;
    }
}

fn replay_all(db: &TestDatabase, flags: &[&str], answer: &str) -> Output {
    let mut terminal = Whizbang::new(db)
        .args(["replay", "--all"])
        .args(flags)
        .env("NO_COLOR", "1")
        .spawn_on_terminal_with_size(40, 80);

    terminal.expect("Reason");
    terminal.send_line("the broker is back");
    terminal.expect("[n]one?");
    terminal.send_line("yes");
    terminal.expect("letters in brackets");
    terminal.expect("[n]one?");
    terminal.send_line(answer);
    if answer == "o" {
        terminal.expect("Hold the 2 ");
        terminal.send_line("n");
    }
    terminal.finish()
}

async fn count_requeued(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_outbox").await
}

async fn last_parameters(db: &TestDatabase) -> Value {
    db.scalar(
        "SELECT parameters FROM whizbang_operator.operations ORDER BY started_at DESC LIMIT 1",
    )
    .await
}

#[suite::test(any_era)]
async fn the_operator_chooses_all_only_the_safe_ones_or_none(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_outage(&db).await;

    let declined = replay_all(&db, &[], "").expect_status(5);
    let (preview, _) = declined.stdout.split_once("Reason").unwrap();
    screens.add_part(&declined, "preview", preview);
    declined.assert_stdout_contains("[a]ll 3, [o]nly the 1 ");
    assert_eq!(count_requeued(&db).await, 0);

    replay_all(&db, &[], "o").expect_status(3);
    assert_eq!(count_requeued(&db).await, 1);
    assert_eq!(last_parameters(&db).await["overrides"], json!([]));

    // Only those at risk are left, so there are only two answers.
    let rest = Whizbang::new(&db).args(["replay", "--all", "--reason", "r"]);
    let mut terminal = rest.spawn_on_terminal();
    terminal.expect("all 2?");
    terminal.send_line("y");
    terminal.finish().expect_status(0);
    assert_eq!(count_requeued(&db).await, 3);

    let parameters = last_parameters(&db).await;
    assert_eq!(parameters["overrides"], json!([GRANTED]));
    assert_eq!(parameters["granted_at_prompt"], json!([GRANTED]));
}

#[suite::test(any_era)]
async fn accepting_the_risk_does_not_include_what_is_known_to_be_out_of_order(db: TestDatabase) {
    insert_outage(&db).await;
    let (stream, event) = (Uuid::now_v7(), Uuid::now_v7());
    db.insert(Row::stored_event(stream, 1).id(event)).await;
    db.insert(Row::stored_event(stream, 2)).await;
    db.insert(DeadLetter::outbox().source(event).stream(stream))
        .await;

    replay_all(&db, &["--chunk", "1"], "a").expect_status(3);

    // The granted flag wouldn't include the event even without a preview.
    Whizbang::new(&db)
        .args(["replay", "--all", GRANTED, "--yes", "--reason", "r"])
        .run()
        .expect_status(6);

    assert_eq!(count_requeued(&db).await, 3);
    let is_requeued = format!("SELECT EXISTS (SELECT FROM wh_outbox WHERE message_id = '{event}')");
    assert!(!db.scalar::<bool>(&is_requeued).await);
}

#[suite::test(any_era)]
async fn the_choice_holds_for_a_plan_and_for_whole_streams(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for _ in 0..3 {
        db.insert(DeadLetter::outbox().stream(stream)).await;
    }

    // No part of the stream is safe, so there are only two answers.
    let mut terminal = Whizbang::new(&db)
        .args(["replay", "--all", "--chunk", "2", "--reason", "r"])
        .spawn_on_terminal();
    terminal.expect("all 3?");
    terminal.send_line("y");
    terminal.finish().expect_status(0);

    assert_eq!(count_requeued(&db).await, 3);
    assert_eq!(
        last_parameters(&db).await["granted_at_prompt"],
        json!([GRANTED])
    );
}

#[suite::test(any_era)]
async fn a_plan_notices_what_changed_during_the_prompt(db: TestDatabase) {
    for _ in 0..4 {
        db.insert(DeadLetter::outbox_without_stream()).await;
    }

    for (max_drift, status, requeued) in [("5%", 6, 0), ("90%", 3, 2)] {
        let mut terminal = Whizbang::new(&db)
            .args(["replay", "--all", "--reason", "r", "--max-drift", max_drift])
            .spawn_on_terminal();
        terminal.expect("Continue?");
        db.execute(
            "DELETE FROM wh_dead_letters
             WHERE dead_letter_id = (SELECT dead_letter_id FROM wh_dead_letters LIMIT 1)",
        )
        .await;
        terminal.send_line("y");

        terminal.finish().expect_status(status);
        assert_eq!(count_requeued(&db).await, requeued);
    }
}

#[suite::test(quick, any_era)]
async fn a_plan_never_changes_what_the_preview_skipped(db: TestDatabase) {
    db.insert(DeadLetter::outbox_without_stream()).await;
    db.insert(DeadLetter::outbox_without_stream().given_up())
        .await;

    let mut terminal = Whizbang::new(&db)
        .args(["replay", "--status", "undecided", "--status", "given-up"])
        .args(["--reason", "r", "--chunk", "1"])
        .spawn_on_terminal();
    terminal.expect("Skipping");
    terminal.expect("Continue?");
    db.execute("UPDATE wh_dead_letters SET recovery_status = 0")
        .await;
    terminal.send_line("y");

    terminal.finish().expect_status(3);
    assert_eq!(count_requeued(&db).await, 1);
}

#[suite::test(any_era)]
async fn a_hold_during_the_prompt_is_drift_or_is_skipped(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    let set_hold = "UPDATE wh_dead_letters SET (recovery_status, operator_disposition)";

    for (selection, expected) in [
        (&["--all", "--max-drift", "5%"][..], "--max-drift"),
        (&[&letter.to_string()], "--include-postponed"),
    ] {
        db.execute(&format!("{set_hold} = (0, 0)")).await;
        let mut terminal = Whizbang::new(&db)
            .args(["replay", "--reason", "r"])
            .args(selection)
            .spawn_on_terminal();
        terminal.expect("Continue?");
        db.execute(&format!("{set_hold} = (2, 2)")).await;
        terminal.send_line("y");

        terminal.expect(expected);
        terminal.finish().expect_status(6);
    }
}

#[suite::test(any_era)]
async fn a_plan_leaves_out_what_was_declined(db: TestDatabase) {
    insert_outage(&db).await;

    replay_all(&db, &["--chunk", "1"], "o").expect_status(3);

    let matched = "SELECT matched::bigint FROM whizbang_operator.operations";
    assert_eq!(db.scalar::<i64>(matched).await, 1);
}

#[suite::test(any_era)]
async fn no_reason_is_asked_for_if_nothing_can_be_changed(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    db.execute("UPDATE wh_dead_letters SET recovery_status = 4")
        .await;

    let replay = Whizbang::new(&db).args(["replay", &letter.to_string()]);
    screens.add(&replay.run_on_terminal().expect_status(6));

    let recorded = "SELECT count(*) FROM whizbang_operator.operations";
    assert_eq!(db.scalar::<i64>(recorded).await, 0);
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_warning_follows_the_risk_and_is_not_repeated_by_the_result(db: TestDatabase) {
    const WARNING: &str = "UUIDv7";

    insert_outage(&db).await;
    for number in 0..10 {
        let old_id = Uuid::from_u128(number + 1);
        db.insert(DeadLetter::outbox_without_stream().source(old_id))
            .await;
    }

    let shown = replay_all(&db, &[], "a").expect_status(0).stdout;
    assert_eq!(shown.matches(WARNING).count(), 1, "{shown}");
    assert!(shown.find("may run after") < shown.find(WARNING), "{shown}");
}

#[suite::test(any_era)]
async fn a_hold_is_named_once_whether_or_not_the_risk_is_accepted(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let hold = [
        "dlq", "hold", &id, "--actor", "maria", "--reason", "r", "--yes",
    ];
    Whizbang::new(&db).args(hold).run().expect_status(0);

    for flags in [&[][..], &[GRANTED]] {
        let preview = Whizbang::new(&db).args(["replay", &id, "--dry-run"]);
        let preview = preview.args(flags).run();

        let text = format!("{}{}", preview.stdout, preview.stderr);
        assert_eq!(text.matches("by maria").count(), 1, "{text}");
    }
}
