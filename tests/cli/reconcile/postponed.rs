//! A job doesn't compensate a saga that someone may mean to finish with one of its messages.

use serde_json::json;
use uuid::Uuid;

use super::{APPLY, config_with_policy, reconcile};
use crate::on_every_era_and_e;
use crate::saga::repair::{create_refunds_table, insert_captured_checkout};
use crate::saga::{create_tables, rows};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::worker::Worker;

on_every_era_and_e!(
    a_postponed_message_protects_its_saga_until_it_is_given_up,
    a_replayed_message_protects_its_saga_until_it_has_run,
);

/// Inserts overdue sagas, the most overdue first. The id of each is also that of its stream.
async fn insert_sagas<const N: usize>(db: &TestDatabase) -> [Uuid; N] {
    create_tables(db).await;
    create_refunds_table(db).await;

    let mut ids = [Uuid::nil(); N];
    for (number, id) in (1..).zip(&mut ids) {
        let saga_id = insert_captured_checkout(db, number, "PAID").await;
        *id = saga_id.parse().unwrap();
    }
    ids
}

fn change(db: &TestDatabase, line: &str) {
    let command = Whizbang::new(db).args(line.split(' '));
    let output = command.args(["--reason", "r", "--yes"]).run();
    output.expect_status(0);
}

async fn count_refunds(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM refunds").await
}

async fn a_postponed_message_protects_its_saga_until_it_is_given_up(db: TestDatabase) {
    let [with_held, with_parked, with_undecided] = insert_sagas(&db).await;
    let held = db.insert(DeadLetter::outbox().stream(with_held)).await;
    let parked = db.insert(Row::outbox().stream(with_parked)).await;
    db.insert(DeadLetter::outbox().stream(with_undecided)).await;
    change(&db, &format!("dlq hold {held}"));
    change(&db, &format!("park {parked}"));

    // The two that are left alone don't use up the limit.
    let config = config_with_policy("compensate");
    let one_repair = ["--apply", "--max-repairs", "1", "--reason", "r"];
    let output = reconcile(&db, &config, &one_repair).expect_status(0);
    assert_eq!(output.json()["summary"]["human"], 2, "{}", output.stdout);
    assert_eq!(rows(&output)[2]["saga_id"], json!(with_undecided));
    assert_eq!(count_refunds(&db).await, 1);

    change(&db, &format!("dlq give-up {held}"));
    change(&db, &format!("promote {parked}"));
    reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(count_refunds(&db).await, 2);

    change(&db, &format!("dlq give-up {parked}"));
    reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(count_refunds(&db).await, 3);
}

async fn a_replayed_message_protects_its_saga_until_it_has_run(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [in_outbox, in_inbox] = insert_sagas(&db).await;
    // From era E on, the inbox message is handed to the service.
    let outbox = db.insert(DeadLetter::outbox().stream(in_outbox)).await;
    let inbox = db.insert(DeadLetter::inbox().stream(in_inbox)).await;
    let overrides = "--allow-unknown-order --allow-lossy";
    change(&db, &format!("replay {outbox} {inbox} {overrides}"));

    let config = config_with_policy("compensate");
    reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(count_refunds(&db).await, 0);

    let claimed = worker.claim(WorkTable::Outbox).await;
    assert!(worker.complete(WorkTable::Outbox, claimed[0]).await);
    reconcile(&db, &config, APPLY).expect_status(0);
    assert_eq!(count_refunds(&db).await, 1);
}
