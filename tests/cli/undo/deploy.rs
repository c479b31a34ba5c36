//! From Whizbang 0.8901.0 on, a waiting row names the instance that may claim it. Every restart of
//! the service replaces those instances.

use uuid::Uuid;

use super::{run_change, undo};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

fn state_table(table: WorkTable) -> &'static str {
    match table {
        WorkTable::Inbox => "wh_inbox_state",
        other => other.name(),
    }
}

/// Gives the waiting rows of a queue to a new instance, as a handover does.
async fn hand_over(db: &TestDatabase, table: WorkTable) -> Uuid {
    let owner = Uuid::now_v7();
    let table = state_table(table);
    db.execute(&format!("UPDATE {table} SET intake_owner = '{owner}'"))
        .await;
    owner
}

async fn insert_owned_row(db: &TestDatabase, table: WorkTable) -> String {
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let row = table.row().stream(stream).event(event).failed("timeout");
    let id = db.insert(row).await;
    hand_over(db, table).await;
    id.to_string()
}

async fn fetch_owner(db: &TestDatabase, table: WorkTable) -> Option<Uuid> {
    let table = state_table(table);
    db.scalar(&format!("SELECT intake_owner FROM {table}"))
        .await
}

#[suite::test(era(V0_8901))]
async fn a_park_is_undone_after_a_deploy_and_keeps_the_new_owner(db: TestDatabase) {
    for table in WorkTable::ALL {
        let id = insert_owned_row(&db, table).await;
        let park = run_change(&db, &["park", &id, "--accept-deletion"]);
        let new_owner = hand_over(&db, table).await;

        undo(&db, &park, &[]).expect_status(0);

        assert_eq!(fetch_owner(&db, table).await, Some(new_owner), "{table:?}");
    }
}

#[suite::test(era(V0_8901))]
async fn an_undone_promotion_names_no_instance_that_may_be_gone(db: TestDatabase) {
    for table in WorkTable::ALL {
        let id = insert_owned_row(&db, table).await;
        let promotion = run_change(&db, &["promote", &id, "--generation=1"]);

        undo(&db, &promotion, &["--allow-unknown-order"]).expect_status(0);

        assert_eq!(fetch_owner(&db, table).await, None, "{table:?}");
    }
}
