//! Inbox messages, which only the service can requeue from era E on.

use serde_json::Value;

use super::change;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::housekeeping::run_maintenance;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

fn first_item(db: &TestDatabase, line: &str, status: i32) -> Value {
    change(db, line).run().expect_status(status).json()["data"][0].clone()
}

#[suite::test(any_era(S, EPlus))]
async fn a_second_handover_is_skipped(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = db.insert(DeadLetter::inbox().status(2)).await;
    let replay = format!("replay {letter}");

    assert_eq!(first_item(&db, &replay, 0)["code"], "handed-over");
    assert_eq!(first_item(&db, &replay, 6)["code"], "already-handed-over");

    change(&db, "undo").run().expect_status(0);
    worker.scan(10).await.unwrap();
    assert!(worker.claim(WorkTable::Inbox).await.is_empty());
}

#[suite::test(any_era(S, EPlus))]
async fn a_hold_warns_that_it_cancels_a_handover(db: TestDatabase) {
    let mut screens = Screens::new();
    let _worker = Worker::start(&db).await;
    let replayed = db.insert(DeadLetter::inbox().status(2)).await;
    first_item(&db, &format!("replay {replayed}"), 0);
    let left_out = db.insert(DeadLetter::inbox()).await;

    for letter in [replayed, left_out] {
        let hold = change(&db, &format!("dlq hold {letter} --dry-run")).run();
        screens.add_field(&hold.expect_status(0), "/data/0/warnings");
    }
}

#[suite::test(any_era(S, EPlus))]
async fn undo_says_that_a_pending_dead_letter_is_not_withdrawn(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = db.insert(DeadLetter::inbox()).await;
    first_item(&db, &format!("replay {letter}"), 0);

    let effect = first_item(&db, "undo", 0)["message"].to_string();
    worker.scan(10).await.unwrap();

    assert_eq!(worker.claim(WorkTable::Inbox).await.len(), 1);
    assert!(effect.contains("may still retry it"), "{effect}");
}

#[suite::test(any_era(S, EPlus))]
async fn a_command_that_the_service_never_retries_can_be_replayed(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let unheard = |letter: Row, reason| letter.reason(reason).message_type("Shop.Unheard, Shop");

    for reason in [3, 28] {
        let letter = db.insert(unheard(DeadLetter::inbox(), reason)).await;
        first_item(&db, &format!("replay {letter}"), 0);

        let claimed = worker.claim(WorkTable::Inbox).await;
        assert!(worker.complete(WorkTable::Inbox, claimed[0]).await);
        run_maintenance(&db).await;
    }

    // This one never reached the inbox, so it may be an event that has yet to be stored.
    let letter = db.insert(unheard(DeadLetter::broker(), 3)).await;
    let replay = format!("replay {letter}");
    assert_eq!(first_item(&db, &replay, 6)["code"], "kind-lost");
    first_item(&db, &format!("{replay} --allow-lossy"), 0);
}
