//! A refusal names everything that is missing, and ends with a command that works.

use uuid::Uuid;

use super::{change, insert_failing, read};
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

/// Runs the last command that was suggested.
#[track_caller]
fn follow_last_step(db: &TestDatabase, refusal: &Output) -> Output {
    let step = refusal.stderr.lines().last().unwrap();
    let (_, line) = step.split_once("whizbang ").unwrap();
    read(db, line.split("  ").next().unwrap())
}

/// Promotes three messages of one stream.
async fn promote_stream(db: &TestDatabase) -> Vec<Uuid> {
    let mut messages = Vec::new();
    for number in 1..=3 {
        messages.push(insert_failing(db, number, 1).await);
    }
    change(db, "promote --all").expect_status(0);
    messages
}

#[suite::test(any_era)]
async fn an_error_names_all_the_flags_that_a_script_lacks(db: TestDatabase) {
    let message = insert_failing(&db, 1, 1).await;

    let mut screens = Screens::new();
    for (line, status) in [
        (format!("promote {message}"), 2),
        (format!("promote {message} --yes"), 2),
        (format!("promote {message} --plan-only"), 2),
        ("promote --all".to_owned(), 2),
        ("promote --all --reason test".to_owned(), 5),
        ("promote --all --reason test --expect 1".to_owned(), 5),
    ] {
        screens.add(&read(&db, &line).expect_status(status));
    }
}

#[suite::test(any_era)]
async fn a_refused_replay_ends_with_the_command_that_includes_earlier_messages(db: TestDatabase) {
    let messages = promote_stream(&db).await;

    let refusal = change(&db, &format!("replay {} --max-items 1", messages[1])).expect_status(6);
    let preview = read(&db, refusal.next_steps()[0]).expect_status(0);
    preview.assert_stdout_contains("promoted by");
    Screens::new().add(&refusal);
    follow_last_step(&db, &refusal).expect_status(0);

    let queued: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id ORDER BY created_at) FROM wh_outbox")
        .await;
    assert_eq!(queued, messages[..2]);
}

#[suite::test(any_era)]
async fn a_suggestion_never_replays_a_message_that_is_on_hold(db: TestDatabase) {
    let messages = promote_stream(&db).await;
    change(&db, &format!("dlq hold {} --actor hana", messages[0])).expect_status(0);

    for message in [messages[0], messages[2]] {
        let refusal = change(&db, &format!("replay {message}")).expect_status(6);
        let [step] = refusal.next_steps()[..] else {
            panic!("{refusal:#?}")
        };
        assert!(step.starts_with("dlq show "), "{step}");
        read(&db, step).assert_stdout_contains("hana");
    }
}

#[suite::test(any_era)]
async fn a_refusal_of_piped_ids_ends_with_a_command_that_has_them(db: TestDatabase) {
    let first = promote_stream(&db).await[0];

    let replay = Whizbang::new(&db).args(["replay", "-", "--reason", "test", "--yes"]);
    let refusal = replay.stdin(format!("{first}\n")).run().expect_status(6);
    Screens::new().add(&refusal);
    follow_last_step(&db, &refusal).expect_status(0);
}
