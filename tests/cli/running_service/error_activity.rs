//! The screens say whether an error still occurs, and base their advice on that.

use serde_json::{Value, json};

use super::run_all;
use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::housekeeping::advance_clock;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

const UNKNOWN: &str = "Shop.LedgerException: The ledger is being rebuilt";

fn run(db: &TestDatabase, line: &str) -> Output {
    let command = Whizbang::new(db).args(line.split(' '));
    command.run().expect_status(0)
}

fn activity(db: &TestDatabase) -> Value {
    run(db, "dlq groups -o json").json()["data"][0]["activity"].take()
}

async fn insert_letters<const N: usize>(db: &TestDatabase, error: &str) -> [String; N] {
    let mut ids = Vec::new();
    for _ in 0..N {
        let letter = DeadLetter::outbox_without_stream().error(error);
        let letter = letter.attempts(11);
        ids.push(
            db.insert(letter.needs_decision().at("-40m"))
                .await
                .to_string(),
        );
    }
    ids.try_into().unwrap()
}

/// Replays one dead letter, and lets the service claim its message.
async fn try_one(db: &TestDatabase, worker: &mut Worker, id: &str) -> uuid::Uuid {
    change(db, &format!("replay {id}"))
        .json_output()
        .run()
        .expect_status(0);
    worker.claim(WorkTable::Outbox).await[0]
}

#[suite::test(full, each_era(V0_1024, StandAlone))]
async fn the_advice_follows_an_outage_that_no_rule_knows(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [first, second, ..] = insert_letters::<12>(&db, UNKNOWN).await;
    let mut screens = (db.era() == Era::StandAlone).then(Screens::new);
    let mut look = |expected: &str| {
        assert_eq!(activity(&db), expected);
        let show = format!("dlq show {second}");
        let shown = run(&db, &format!("{show} -o json")).json();
        assert_eq!(shown["data"][0]["activity"], expected);

        let replay = "replay --status needs-decision --dry-run";
        for line in ["dlq groups", &show, replay] {
            let output = run(&db, line);
            assert!(!output.stdout.contains(" fix"), "{output:?}");
            if let Some(screens) = &mut screens {
                screens.add(&output);
            }
        }
    };
    look("unknown");

    // A message that has only been requeued proves nothing.
    let message = try_one(&db, &mut worker, &first).await;
    assert_eq!(activity(&db), "unknown");
    worker.fail(WorkTable::Outbox, message, UNKNOWN).await;
    look("occurring");

    // The service has stopped, so nothing fails any more.
    advance_clock(&db, "10 minutes").await;
    assert_eq!(activity(&db), "unknown");

    assert_eq!(run_all(&mut worker, WorkTable::Outbox).await, [message]);
    look("passed");
}

#[suite::test(era(StandAlone))]
async fn parked_or_edited_messages_do_not_show_that_an_error_has_passed(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [edited, replayed, failing, _] = insert_letters(&db, UNKNOWN).await;

    let mut shown = run(&db, &format!("dlq show {edited} --raw -o json")).json();
    let body = &mut shown["data"][0]["envelope"]["event_data"];
    body["p"] = json!({"Total": 1});
    let edit = change(&db, &format!("dlq edit {edited} --body -")).json_output();
    edit.stdin(body.to_string()).run().expect_status(0);
    assert_eq!(run_all(&mut worker, WorkTable::Outbox).await.len(), 1);
    assert_eq!(activity(&db), "unknown");

    let message = try_one(&db, &mut worker, &replayed).await;
    worker.complete(WorkTable::Outbox, message).await;
    assert_eq!(activity(&db), "passed");

    let message = try_one(&db, &mut worker, &failing).await;
    worker.fail(WorkTable::Outbox, message, UNKNOWN).await;
    let park = format!("park {message} --until +2m");
    change(&db, &park).json_output().run().expect_status(0);
    assert_eq!(activity(&db), "unknown");
    run(&db, "dlq groups").assert_stderr_contains("Wait before you replay");
}

#[suite::test(era(StandAlone))]
async fn the_suggested_replay_leaves_out_the_errors_that_still_occur(db: TestDatabase) {
    const REFUSED: &str = "Connection refused";
    let mut worker = Worker::start(&db).await;
    let row = db.insert(Row::outbox()).await;
    worker.claim(WorkTable::Outbox).await;
    worker.fail(WorkTable::Outbox, row, REFUSED).await;
    insert_letters::<3>(&db, REFUSED).await;
    insert_letters::<2>(&db, "Publish timed out").await;

    let groups = run(&db, "dlq groups");
    let replay = groups.next_steps()[0].replace(" --reason '..'", "");

    let report = change(&db, &replay)
        .json_output()
        .run()
        .expect_status(0)
        .json();
    assert_eq!(report["summary"]["done"], 2, "{replay}");
}
