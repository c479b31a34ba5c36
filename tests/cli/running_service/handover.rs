//! Inbox messages, which only the service can requeue from era E on.

use serde_json::Value;

use super::change;
use crate::on_era_e;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::worker::Worker;

on_era_e!(
    a_second_handover_is_skipped,
    undo_says_that_a_pending_dead_letter_is_not_withdrawn,
);

fn first_item(db: &TestDatabase, line: &str, status: i32) -> Value {
    change(db, line).run().expect_status(status).json()["data"][0].clone()
}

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

async fn undo_says_that_a_pending_dead_letter_is_not_withdrawn(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = db.insert(DeadLetter::inbox()).await;
    first_item(&db, &format!("replay {letter}"), 0);

    let effect = first_item(&db, "undo", 0)["message"].to_string();
    worker.scan(10).await.unwrap();

    assert_eq!(worker.claim(WorkTable::Inbox).await.len(), 1);
    assert!(effect.contains("may still retry it"), "{effect}");
}
