//! A preview only reads.

use super::{die, send_stream};
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::worker::Worker;

/// Dead-letters both messages of three streams, and returns the ids of the dead letters.
async fn insert_letters(db: &TestDatabase) -> Vec<String> {
    let mut worker = Worker::start(db).await;
    let mut letters = Vec::new();
    for _ in 0..3 {
        for message in send_stream::<2>(db).await {
            letters.push(die(&mut worker, &message).await.to_string());
        }
    }
    letters
}

#[suite::test(any_era)]
async fn a_prompt_writes_and_locks_nothing_before_its_answer(db: TestDatabase) {
    insert_letters(&db).await;
    // The server refuses any write or row lock in such a session.
    db.execute(&format!(
        "ALTER DATABASE {} SET default_transaction_read_only = on",
        db.name()
    ))
    .await;

    let replay = Whizbang::new(&db).args(["replay", "--all", "--canary", "2", "--reason", "r"]);
    let mut terminal = replay.spawn_on_terminal();

    terminal.expect("Replay 6 dead letters");
}

#[suite::test(any_era)]
async fn a_dry_run_has_the_digest_of_its_plan(db: TestDatabase) {
    insert_letters(&db).await;
    send_stream::<3>(&db).await;

    for line in ["replay --all --canary 2", "promote --never-attempted"] {
        let dry_run = change(&db, &format!("{line} --dry-run"))
            .json_output()
            .run()
            .json();
        let plan = Whizbang::new(&db)
            .args(line.split(' '))
            .args(["--plan-only", "--reason", "r", "-o", "json"])
            .run()
            .json();

        assert!(plan["summary"]["digest"].is_string(), "{plan}");
        assert_eq!(dry_run["summary"]["digest"], plan["summary"]["digest"]);
    }
}
