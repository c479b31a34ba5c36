//! Projections: blocked by a lease or a schedule, held by an event, a cursor, an owner or a missing
//! partition.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    claim_all, explain, fetch_lane, find_remedy, id_set, insert_projection_rows, run, run_remedy,
};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::worker::Worker;

#[suite::test(any_era)]
async fn a_projection_leased_by_a_vanished_instance_blocks(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let gone = db.insert(Row::gone_instance()).await;
    let row = Row::perspective_event;
    let ids =
        insert_projection_rows(&db, stream, vec![row().leased_by(gone, "4h"), row(), row()]).await;

    let lane = fetch_lane(&db, stream, WorkTable::Perspective);
    assert_eq!(lane["cause"], "dead-lease-instance-gone");
    assert_eq!(lane["message_id"], json!(ids[0]));
    assert_eq!(lane["followers"], 2);
    assert_eq!(
        claim_all(&mut worker, WorkTable::Perspective).await,
        id_set([])
    );
    assert_eq!(find_remedy(&lane, "release")["claimable"], 3);

    run_remedy(&db, &lane, "release");
    assert_eq!(
        claim_all(&mut worker, WorkTable::Perspective).await,
        ids.into_iter().collect()
    );
}

#[suite::test(any_era)]
async fn a_live_lease_blocks_a_projection(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let row = Row::perspective_event;
    let holder = worker.instance();
    let ids = insert_projection_rows(&db, stream, vec![row().leased_by(holder, "4m"), row()]).await;

    let lane = fetch_lane(&db, stream, WorkTable::Perspective);
    assert_eq!(lane["state"], "blocked");
    assert_eq!(lane["cause"], "live-lease");
    assert_eq!(lane["instance_id"], json!(holder));
    assert_eq!(lane["message_id"], json!(ids[0]));
    assert!(find_remedy(&lane, "release")["command"].is_null());
    assert!(
        find_remedy(&lane, "promote")["command"]
            .as_str()
            .unwrap()
            .contains("--steal")
    );
    assert_eq!(
        claim_all(&mut worker, WorkTable::Perspective).await,
        id_set([])
    );
}

#[suite::test(any_era)]
async fn a_blocked_perspective_leaves_the_others_alone(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let row = Row::perspective_event;
    let rows = vec![row().scheduled_in("4m"), row(), row().perspective("Totals")];
    let ids = insert_projection_rows(&db, stream, rows).await;

    let lanes = explain(&db, stream);
    let states: Vec<_> = lanes
        .iter()
        .map(|lane| (&lane["perspective_name"], &lane["state"]))
        .collect();
    assert_eq!(
        states,
        [
            (&json!("OrderSummary"), &json!("blocked")),
            (&json!("Totals"), &json!("moving"))
        ],
        "blocked ones first"
    );
    assert_eq!(
        claim_all(&mut worker, WorkTable::Perspective).await,
        id_set([ids[2]])
    );

    run_remedy(&db, &lanes[0], "promote");
    assert_eq!(
        claim_all(&mut worker, WorkTable::Perspective).await,
        id_set([ids[1]])
    );
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_finished_projection_row_with_a_later_schedule_blocks(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let row = Row::perspective_event;
    let ids =
        insert_projection_rows(&db, stream, vec![row().processed("-1m").parked(), row()]).await;

    let lane = fetch_lane(&db, stream, WorkTable::Perspective);
    assert_eq!(lane["cause"], "finished-but-scheduled");
    assert_eq!(lane["message_id"], json!(ids[0]));
    assert_eq!(lane["waiting"], 1);
    assert_eq!(lane["followers"], 1);
    assert_eq!(
        lane["remedies"].as_array().unwrap().len(),
        1,
        "no verb changes a finished row"
    );
    assert_eq!(
        claim_all(&mut worker, WorkTable::Perspective).await,
        id_set([])
    );
}

// Newer services ignore an owner that isn't live.
#[suite::test(any_era(V0_962, V0_1024, V0_2603))]
async fn a_dead_owner_keeps_its_projections(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let gone = db.insert(Row::gone_instance()).await;
    db.insert(Row::active_stream(stream, Some(gone))).await;
    insert_projection_rows(&db, stream, vec![Row::perspective_event().at("-9m")]).await;

    let lane = fetch_lane(&db, stream, WorkTable::Perspective);
    assert_eq!(lane["cause"], "unclaimed-owned-by-another");
    assert_eq!(lane["stalled"], true);
    assert_eq!(lane["owner_instance_id"], json!(gone));
    assert_eq!(
        claim_all(&mut worker, WorkTable::Perspective).await,
        id_set([])
    );
}

#[suite::test(any_era)]
async fn an_event_that_is_missing_or_unstamped_is_leased_again_and_again(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let id = db
        .insert(
            Row::perspective_event()
                .stream(stream)
                .at("-9m")
                .attempts(4),
        )
        .await;

    let lane = |db: &TestDatabase| fetch_lane(db, stream, WorkTable::Perspective);
    assert_eq!(lane(&db)["cause"], "never-event-missing");

    let event = lane(&db)["event_id"].as_str().unwrap().to_owned();
    db.insert(
        Row::stored_event(stream, 1)
            .id(event.parse().unwrap())
            .column("commit_sequence", Value::Null),
    )
    .await;

    assert_eq!(lane(&db)["cause"], "never-event-unstamped");
    assert_eq!(lane(&db)["stalled"], true);
    assert_eq!(find_remedy(&lane(&db), "retry")["command"], Value::Null);

    // The claim itself does not look at the event.
    assert_eq!(worker.claim(WorkTable::Perspective).await, [id]);
    assert_eq!(
        lane(&db)["cause"],
        "never-event-unstamped",
        "also while it is leased"
    );

    db.execute("UPDATE wh_event_store SET commit_sequence = 7")
        .await;
    assert_eq!(lane(&db)["cause"], "live-lease");
}

#[suite::test(any_era)]
async fn a_locked_or_rewinding_cursor_holds_a_projection(db: TestDatabase) {
    Worker::start(&db).await;
    let stream = Uuid::now_v7();
    insert_projection_rows(&db, stream, vec![Row::perspective_event().at("-9m")]).await;
    db.insert(Row::cursor(stream, None).column("status", 34))
        .await;
    assert_eq!(
        fetch_lane(&db, stream, WorkTable::Perspective)["cause"],
        "cursor-rewinding"
    );

    db.execute(
        "UPDATE wh_perspective_cursors SET stream_lock_instance_id = gen_random_uuid(),
         stream_lock_expiry = now() + interval '1 minute', stream_lock_reason = 'rewind'",
    )
    .await;

    let lane = fetch_lane(&db, stream, WorkTable::Perspective);
    assert_eq!(lane["cause"], "cursor-locked");
    assert!(
        lane["why"].as_str().unwrap().contains("rewind"),
        "{}",
        lane["why"]
    );
}

#[suite::test(any_era)]
async fn a_projection_without_partition_is_never_claimed(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    db.execute("ALTER TABLE wh_perspective_events ALTER COLUMN partition_number DROP NOT NULL")
        .await;

    let row = Row::perspective_event()
        .at("-9m")
        .column("partition_number", Value::Null);
    insert_projection_rows(&db, stream, vec![row]).await;

    assert_eq!(
        fetch_lane(&db, stream, WorkTable::Perspective)["cause"],
        "never-no-partition"
    );
    assert_eq!(
        claim_all(&mut worker, WorkTable::Perspective).await,
        id_set([])
    );
}

#[suite::test(era(StandAlone))]
async fn an_item_without_partition_is_listed_if_its_owner_is_gone(db: TestDatabase) {
    db.execute("ALTER TABLE wh_perspective_events ALTER COLUMN partition_number DROP NOT NULL")
        .await;
    db.insert(Row::live_instance()).await;
    let gone = db.insert(Row::gone_instance()).await;
    let stream = Uuid::now_v7();
    db.insert(Row::active_stream(stream, Some(gone))).await;
    let row = Row::perspective_event()
        .at("-9m")
        .column("partition_number", Value::Null);
    insert_projection_rows(&db, stream, vec![row]).await;

    let list = run(&db, &["stream", "blocked", "--stuck"]);

    let lane = fetch_lane(&db, stream, WorkTable::Perspective);
    assert_eq!(lane["cause"], "never-no-partition");
    assert_eq!(list["data"][0]["message_id"], lane["message_id"]);
}
