//! Which rows a worker can claim, and what happens to rows that fail or stay leased.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{NOTHING, Scene};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone)
)]
async fn a_scheduled_row_blocks_its_stream(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(scene.next_row(WorkTable::Outbox).scheduled_in("1h"))
        .await;
    scene.add(scene.next_row(WorkTable::Outbox)).await;
    scene.add(scene.next_row(WorkTable::Outbox)).await;

    assert_eq!(scene.claim(WorkTable::Outbox).await, NOTHING);

    scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.claim(WorkTable::Outbox).await, [2, 3]);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn rows_with_equal_times_do_not_block_each_other(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let at = time("-5m");
    scene
        .add(
            scene
                .next_row(WorkTable::Outbox)
                .at(&at)
                .scheduled_in("infinity"),
        )
        .await;
    scene.add(scene.next_row(WorkTable::Outbox).at(&at)).await;
    scene.add(scene.next_row(WorkTable::Outbox).at(&at)).await;

    assert_eq!(scene.claim(WorkTable::Outbox).await, [2, 3]);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn nothing_blocks_an_inbox_row(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(scene.next_row(WorkTable::Inbox).scheduled_in("infinity"))
        .await;
    scene.add(scene.next_row(WorkTable::Inbox)).await;
    scene.add(scene.next_row(WorkTable::Inbox)).await;

    assert_eq!(scene.claim(WorkTable::Inbox).await, [2, 3]);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_scheduled_item_blocks_only_its_projection(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let second = Uuid::now_v7();
    let item = |scene: &Scene, name: &str| scene.next_row(WorkTable::Perspective).perspective(name);
    scene
        .add(
            item(&scene, "P")
                .event(Uuid::from_u128(1))
                .scheduled_in("1h"),
        )
        .await;

    scene.add(item(&scene, "P").event(second)).await;
    scene.add(item(&scene, "Q").event(second)).await;

    assert_eq!(scene.claim(WorkTable::Perspective).await, [3]);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone)
)]
async fn a_finished_item_that_is_scheduled_blocks_the_next(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next_row(WorkTable::Perspective)
                .processed("-1m")
                .scheduled_in("1h"),
        )
        .await;

    scene.add(scene.next_row(WorkTable::Perspective)).await;

    assert_eq!(scene.claim(WorkTable::Perspective).await, NOTHING);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn the_first_failure_waits_a_minute(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 1).await;
    assert_eq!(scene.claim(WorkTable::Outbox).await, [1]);

    let report = json!([{"MessageId": scene.rows[0], "CompletedStatus": 1, "Error": "boom"}]);
    scene
        .db
        .execute(&format!(
            "SELECT process_outbox_failures('{report}', '2126-01-01T00:00Z')"
        ))
        .await;

    let row: Value = scene
        .db
        .scalar(
            "SELECT jsonb_build_array(attempts, status, scheduled_for - '2126-01-01T00:00Z') \
             FROM wh_outbox",
        )
        .await;
    assert_eq!(row, json!([1, 32769, "00:01:00"]));
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn an_inbox_row_without_stream_waits_for_the_streams_of_others_from_0_2603_on(
    db: TestDatabase,
) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next_row(WorkTable::Inbox)
                .column("stream_id", Value::Null),
        )
        .await;

    scene.add(scene.next_row(WorkTable::Inbox)).await;
    let other = scene.db.insert(Row::live_instance()).await;
    let owned = Row::active_stream(Uuid::now_v7(), Some(other)).column("lease_expiry", time("5m"));
    scene.db.insert(owned).await;

    let waits = scene.era() >= Era::V0_2603;
    assert_eq!(
        scene.claim(WorkTable::Inbox).await,
        if waits { vec![2] } else { vec![1, 2] }
    );
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn an_urgent_inbox_row_without_stream_stops_the_inbox_from_0_2603_on(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let stops = scene.era() >= Era::V0_2603;
    let urgent = scene
        .next_row(WorkTable::Inbox)
        .column("stream_id", Value::Null);
    scene
        .add(if stops {
            urgent.column("priority", 50)
        } else {
            urgent
        })
        .await;

    for _ in 0..2 {
        scene
            .add(scene.next_row(WorkTable::Inbox).stream(Uuid::now_v7()))
            .await;
    }

    assert_eq!(
        scene.claim(WorkTable::Inbox).await,
        if stops { vec![] } else { vec![1, 2, 3] }
    );
}

#[suite::test(quick, each_era(V0_2603, V0_2624, V0_4521, StandAlone, V0_8901))]
async fn an_inbox_row_without_state_is_lost_when_it_is_moved(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let id = scene
        .add(scene.next_row(WorkTable::Inbox).without_state())
        .await;

    assert_eq!(scene.claim(WorkTable::Inbox).await, NOTHING);
    assert_eq!(
        scene.worker.dead_letter(WorkTable::Inbox, id, None).await,
        None
    );
    assert_eq!(scene.count_rows(WorkTable::Inbox).await, 0);
    assert_eq!(scene.count_due().await, 0);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn maintenance_deletes_what_is_parked_in_the_inbox(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next_row(WorkTable::Inbox)
                .scheduled_in("infinity")
                .at("-8d"),
        )
        .await;
    scene
        .add(
            scene
                .next_row(WorkTable::Inbox)
                .scheduled_in("infinity")
                .at("-6d"),
        )
        .await;

    scene.db.execute("SELECT perform_maintenance()").await;

    let left: Uuid = scene.db.scalar("SELECT message_id FROM wh_inbox").await;
    assert_eq!(scene.numbers(&[left]), [2]);
}

#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn a_row_without_position_comes_last(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next_row(WorkTable::Outbox)
                .column("emission_position", Value::Null),
        )
        .await;

    scene.add(scene.next_row(WorkTable::Outbox)).await;
    assert_eq!(scene.outbox_order().await, [2, 1]);

    let claimed = scene.worker.claim(WorkTable::Outbox).await;
    assert_eq!(scene.numbers(&claimed), [2, 1]);
}
