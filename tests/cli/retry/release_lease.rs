//! `release-lease`, here by its alias `release`.

use serde_json::json;
use uuid::Uuid;

use crate::cross_cutting::work_rows::{
    fetch_column, first_item, item_codes, long_lived_instance, run_change, text,
};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;
use crate::support::worker::{RowOutcome, Worker};

#[suite::test(quick, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn release_frees_what_a_vanished_instance_holds(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut vanishing = Worker::start(&db).await;
    let mut ids = Vec::new();
    for table in WorkTable::ALL {
        ids.push(db.insert(table.row()).await);
        assert_eq!(
            vanishing
                .process_batch(table, |_| RowOutcome::Kept)
                .await
                .len(),
            1
        );
    }

    let gone = vanishing.crash().await;
    db.execute(&format!(
        "DELETE FROM wh_active_streams WHERE assigned_instance_id = '{gone}'"
    ))
    .await;

    let mut worker = Worker::start(&db).await;
    for (table, id) in WorkTable::ALL.into_iter().zip(ids) {
        assert_eq!(worker.claim(table).await, Vec::<Uuid>::new(), "{table:?}");

        let output = run_change(&db, 0, &["release-lease", &text(id)]);
        let message = first_item(&output)["message"].as_str().unwrap().to_owned();
        assert!(message.contains(&text(gone)), "{message}");
        screens.add_field(&output, "/data/0/message");
        assert_eq!(
            fetch_column(&db, table, id, "num_nulls(instance_id, lease_expiry)")
                .await
                .as_deref(),
            Some("2")
        );

        // The rank of the vanished one is free only when its registration is.
        assert_eq!(worker.claim(table).await, [id], "{table:?}");
    }
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn release_refuses_a_live_lease_and_a_row_without_one(db: TestDatabase) {
    let mut screens = Screens::new();
    let live = db.insert(long_lived_instance()).await;
    for table in WorkTable::ALL {
        let held = db.insert(table.row().leased_by(live, "5m")).await;
        let expired = db.insert(table.row().leased_by(live, "-1m")).await;
        let free = db.insert(table.row()).await;

        let output = run_change(
            &db,
            3,
            &["release-lease", &text(held), &text(expired), &text(free)],
        );

        assert_eq!(
            item_codes(&output),
            [json!("leased"), json!(null), json!("no-lease")],
            "{table:?}"
        );
        screens.add_field(&output, "/data/1/message");
        assert_eq!(
            fetch_column(&db, table, held, "instance_id").await,
            Some(live.to_string())
        );
    }
}
