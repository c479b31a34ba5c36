//! Only a whole answer, typed after the question appeared, confirms a change.

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

async fn database_with_a_dead_letter() -> TestDatabase {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox_without_stream()).await;
    db
}

async fn count_operations(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM whizbang_operator.operations")
        .await
}

#[suite::test(quick)]
async fn only_a_whole_answer_confirms() {
    let db = database_with_a_dead_letter().await;
    let give_up = Whizbang::new(&db).args(["dlq", "give-up", "--all", "--reason", "r"]);

    for (last_answer, status, operations) in [("", 5, 0), ("no", 5, 0), (" Yes ", 0, 1)] {
        let mut terminal = give_up.spawn_on_terminal();
        terminal.expect("Continue? [y/N] ");
        for answer in ["why", "yes, but not now"] {
            terminal.send_line(answer);
            terminal.expect("Answer yes or no.");
            terminal.expect("Continue? [y/N] ");
        }
        terminal.send_line(last_answer);

        terminal.finish().expect_status(status);
        assert_eq!(count_operations(&db).await, operations);
    }
}

#[suite::test(quick)]
async fn the_rest_of_a_pasted_reason_does_not_confirm() {
    let db = database_with_a_dead_letter().await;
    let replay = Whizbang::new(&db).args(["replay", "--all"]);

    for paste in ["Fixed\nverified by Ada\n", "Fixed\ny\n"] {
        let mut terminal = replay.spawn_on_terminal();
        terminal.expect("Reason");
        terminal.send(paste);
        terminal.expect("Continue?");
        terminal.send_line("n");

        terminal.finish().expect_status(5);
        assert_eq!(count_operations(&db).await, 0);
    }
}

#[suite::test(quick)]
async fn the_rest_of_a_paste_does_not_reach_the_shell() {
    let db = database_with_a_dead_letter().await;
    let script = r#""$0" "$@"; echo "the shell is next"; read -r line; echo "it read <$line>""#;
    let replay = Whizbang::new(&db)
        .args(["replay", "--all"])
        .with_wrapper(["sh", "-c", script]);

    let mut terminal = replay.spawn_on_terminal();
    terminal.expect("Reason");
    terminal.send_line("Fixed");
    terminal.expect("Continue?");
    terminal.send("n\nverified by Ada\n");
    terminal.expect("the shell is next");
    terminal.send("ls\r");

    terminal.finish().assert_stdout_contains("it read <ls>");
}

#[suite::test(quick)]
async fn an_answer_that_was_typed_ahead_does_not_confirm() {
    let db = database_with_a_dead_letter().await;
    // The wrapper reads the first line, so the second is waiting before whizbang starts.
    let replay = Whizbang::new(&db)
        .args(["replay", "--all", "--reason", "r"])
        .with_wrapper(["sh", "-c", r#"read -r line; exec "$0" "$@""#]);

    let mut terminal = replay.spawn_on_terminal();
    terminal.send("start\ny\n");
    terminal.expect("Continue?");
    terminal.send_line("n");

    terminal.finish().expect_status(5);
    assert_eq!(count_operations(&db).await, 0);
}
