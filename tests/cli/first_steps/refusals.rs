//! A refusal names everything that is missing, and links to the screen that explains it.

use uuid::Uuid;

use super::{change, insert_failing, read};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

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
async fn a_refused_replay_links_to_the_earlier_message_and_its_stream(db: TestDatabase) {
    let messages = promote_stream(&db).await;

    let refusal = change(&db, &format!("replay {} --max-items 1", messages[1])).expect_status(6);
    Screens::new().add(&refusal);

    let [earlier, stream] = refusal.next_steps()[..] else {
        panic!("{refusal:#?}")
    };
    read(&db, earlier).assert_stdout_contains(&messages[0].to_string());
    read(&db, stream).assert_stderr_contains("3 matched");
}

#[suite::test(any_era)]
async fn a_suggestion_never_replays_a_message_that_is_on_hold(db: TestDatabase) {
    let messages = promote_stream(&db).await;
    change(&db, &format!("dlq hold {} --actor hana", messages[0])).expect_status(0);

    for message in messages {
        let refusal = change(&db, &format!("replay {message}")).expect_status(6);
        let step = refusal.next_steps()[0];
        assert!(step.starts_with("dlq show "), "{step}");
        read(&db, step).assert_stdout_contains("hana");
    }
}

#[suite::test(any_era)]
async fn a_refusal_links_to_a_hold_in_the_middle_of_the_stream(db: TestDatabase) {
    let messages = promote_stream(&db).await;
    change(&db, &format!("dlq hold {} --actor hana", messages[1])).expect_status(0);

    let refusal = change(&db, &format!("replay {}", messages[2])).expect_status(6);
    assert!(!refusal.stdout.contains("give them up"), "{refusal:?}");
    read(&db, refusal.next_steps()[0]).assert_stdout_contains("hana");
}

#[suite::test(any_era)]
async fn a_refusal_names_its_flag_but_suggests_no_override(db: TestDatabase) {
    let first = promote_stream(&db).await[0];

    let replay = Whizbang::new(&db).args(["replay", "-", "--reason", "test", "--yes"]);
    let refusal = replay.stdin(format!("{first}\n")).run().expect_status(6);
    Screens::new().add(&refusal);
    refusal.assert_stdout_contains("--allow-");

    let [show] = refusal.next_steps()[..] else {
        panic!("{refusal:#?}")
    };
    read(&db, show).expect_status(0);
}
