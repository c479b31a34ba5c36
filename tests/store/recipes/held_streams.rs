//! What holds a stream on 0.8901, and which instance finds its rows.

use serde_json::json;
use uuid::Uuid;

use super::{NOTHING, Scene};
use crate::support::data::{PERSPECTIVE, STORED_TYPE, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::library::ORIGIN;
use crate::support::row::{Row, time};
use crate::support::worker::Worker;

const FAR_AHEAD: &str = "9999-01-01T00:00:00Z";
const MESSAGE_QUEUES: [WorkTable; 2] = [WorkTable::Outbox, WorkTable::Inbox];

impl Scene {
    /// Empties the queues, and begins another stream.
    async fn start_over(&mut self) {
        let clear = "DELETE FROM wh_outbox; DELETE FROM wh_inbox;
                     DELETE FROM wh_perspective_events; DELETE FROM wh_active_streams";
        self.db.execute(clear).await;
        self.stream = Uuid::now_v7();
        self.rows.clear();
    }

    /// Adds `count` rows. A projection item gets a stored event of the next version.
    async fn add_rows(&mut self, table: WorkTable, count: usize) {
        for _ in 0..count {
            let mut row = self.next_row(table);
            if table == WorkTable::Perspective {
                let version = i32::try_from(self.rows.len()).unwrap() + 1;
                let event = Row::stored_event(self.stream, version);
                row = row.event(self.db.insert(event).await);
            }
            self.add(row).await;
        }
    }

    async fn update(&self, table: WorkTable, number: usize, assignments: &str) {
        let update = format!(
            "UPDATE {} SET {assignments} WHERE {} = '{}'",
            state_table(table),
            table.key_column(),
            self.rows[number - 1]
        );
        self.db.execute(&update).await;
    }

    /// Gives a row a time ahead, and takes its lease.
    async fn postpone(&self, table: WorkTable, number: usize, has_failed: bool, until: &str) {
        let status = if has_failed { 32_769 } else { 1 };
        let assignments = format!(
            "status = {status}, scheduled_for = '{}', instance_id = NULL, lease_expiry = NULL",
            time(until)
        );
        self.update(table, number, &assignments).await;
    }

    /// What the worker would run of the stream, in its order.
    async fn fetch(&self, table: WorkTable) -> Vec<usize> {
        self.fetched_by(match table {
            WorkTable::Outbox => "fetch_outbox_batch_in_stream_order",
            _ => "fetch_inbox_batch_stored",
        })
        .await
    }

    /// Receives an event with the further `fields` of the store function.
    async fn receive(&mut self, id: Uuid, fields: serde_json::Value) {
        let event = json!({
            "MessageId": id,
            "StreamId": self.stream,
            "MessageType": STORED_TYPE,
            "HandlerName": "OrderPlacedHandler",
            "Envelope": {"p": {}},
            "IsEvent": true,
            "SourceServiceId": ORIGIN,
        });
        let store = format!(
            "SELECT store_inbox_messages(jsonb_build_array('{event}'::jsonb || '{fields}'),
                                         NULL, NULL, now(), 10000)"
        );
        self.db.execute(&store).await;
        self.rows.push(id);
    }

    /// Switches to the partition map, and gives all partitions to the scene's worker.
    async fn own_all_partitions(&self) {
        self.db
            .execute(&format!(
                "INSERT INTO wh_settings (setting_key, setting_value, value_type)
                 VALUES ('partition_ownership_mode', 'map', 'string');
                 INSERT INTO wh_partition_ownership (partition_number, owner_instance_id, epoch)
                 SELECT generate_series(0, 9999), '{}', 1",
                self.worker.instance()
            ))
            .await;
    }

    async fn fetch_intake_owners(&self, table: WorkTable) -> Vec<Option<Uuid>> {
        let owners = format!("SELECT array_agg(intake_owner) FROM {}", state_table(table));
        self.db.scalar(&owners).await
    }
}

fn state_table(table: WorkTable) -> &'static str {
    match table {
        WorkTable::Inbox => "wh_inbox_state",
        _ => table.name(),
    }
}

#[suite::test(quick, era(V0_8901))]
async fn a_message_holds_its_stream_only_if_it_has_failed_and_has_a_finite_time(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    for table in MESSAGE_QUEUES {
        for (has_failed, until, free) in [
            (true, "1h", vec![]),
            (true, FAR_AHEAD, vec![]),
            (true, "infinity", vec![2, 3]),
            (false, "1h", vec![2, 3]),
            (false, "infinity", vec![2, 3]),
        ] {
            scene.start_over().await;
            scene.add_rows(table, 3).await;
            scene.postpone(table, 1, has_failed, until).await;

            let case = format!("{table:?} {has_failed} {until}");
            assert_eq!(scene.claim(table).await, free, "{case}");
            assert_eq!(scene.fetch(table).await, free, "{case}");
        }
    }
}

#[suite::test(quick, era(V0_8901))]
async fn the_fetch_keeps_back_followers_that_are_already_leased(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    for table in MESSAGE_QUEUES {
        scene.start_over().await;
        scene.add_rows(table, 3).await;
        assert_eq!(scene.claim(table).await, [1, 2, 3]);

        scene.postpone(table, 2, true, FAR_AHEAD).await;
        assert_eq!(scene.fetch(table).await, [1], "{table:?}");

        scene.postpone(table, 2, true, "infinity").await;
        assert_eq!(scene.fetch(table).await, [1, 3], "{table:?}");
    }
}

#[suite::test(quick, era(V0_8901))]
async fn the_lease_of_another_instance_holds_a_stream_unless_it_has_a_schedule(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let other = scene.db.insert(Row::live_instance()).await;
    scene.own_all_partitions().await;

    let lease = format!("instance_id = '{other}', lease_expiry = '{}'", time("5m"));
    scene.add_rows(WorkTable::Outbox, 2).await;
    scene.update(WorkTable::Outbox, 1, &lease).await;
    assert_eq!(scene.claim(WorkTable::Outbox).await, NOTHING);

    let park = "scheduled_for = 'infinity'";
    scene.update(WorkTable::Outbox, 1, park).await;
    assert_eq!(scene.claim(WorkTable::Outbox).await, [2]);

    for table in [WorkTable::Inbox, WorkTable::Perspective] {
        scene.start_over().await;
        scene.add_rows(table, 2).await;
        scene.update(table, 1, &lease).await;
        assert_eq!(scene.claim(table).await, NOTHING, "{table:?}");
    }
}

#[suite::test(quick, era(V0_8901))]
async fn a_claim_stops_at_a_locked_row(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let mut session = scene.db.connect().await;
    for table in WorkTable::ALL {
        scene.start_over().await;
        scene.add_rows(table, 3).await;
        let lock = format!(
            "BEGIN; SELECT FROM {} WHERE {} = '{}' FOR UPDATE",
            state_table(table),
            table.key_column(),
            scene.rows[1]
        );
        let lock = sqlx::raw_sql(sqlx::AssertSqlSafe(lock));
        lock.execute(&mut session).await.unwrap();

        let claimed = scene.worker.claim_without_fetch(table).await;
        assert_eq!(scene.numbers(&claimed), [1], "{table:?}");

        let unlock = sqlx::raw_sql("ROLLBACK");
        unlock.execute(&mut session).await.unwrap();
    }
}

#[suite::test(quick, era(V0_8901))]
async fn commands_and_events_do_not_wait_for_each_other(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    for is_event in [true, true, false, false] {
        let row = scene.next_row(WorkTable::Inbox);
        scene.add(row.column("is_event", is_event)).await;
    }
    scene.postpone(WorkTable::Inbox, 1, true, "1h").await;

    assert_eq!(scene.claim(WorkTable::Inbox).await, [3, 4]);
    assert_eq!(scene.fetch(WorkTable::Inbox).await, [3, 4]);

    let report = "wh_report_inbox_rows_awaiting_head() WHERE head_state = 'retry'";
    assert_eq!(
        scene.select(&format!("message_id FROM {report}")).await,
        [2]
    );
    let heads = format!("head_message_id FROM {report}");
    assert_eq!(scene.select(&heads).await, [1]);
}

#[suite::test(quick, era(V0_8901))]
async fn outbox_rows_of_one_call_wait_for_each_other_and_can_stop_the_outbox(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene.own_all_partitions().await;
    let at = time("-5m");
    for _ in 0..3 {
        scene.add(scene.next_row(WorkTable::Outbox).at(&at)).await;
    }
    scene.postpone(WorkTable::Outbox, 1, true, "1h").await;
    scene.add(Row::outbox()).await;

    scene.worker.batch_size = 2;
    assert_eq!(scene.claim(WorkTable::Outbox).await, NOTHING);

    scene.worker.batch_size = 3;
    assert_eq!(scene.claim(WorkTable::Outbox).await, [4]);
}

#[suite::test(quick, era(V0_8901))]
async fn eight_batches_of_followers_stop_the_inbox(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Inbox, 9).await;
    scene.worker.batch_size = 1;
    scene.postpone(WorkTable::Inbox, 1, true, "1h").await;
    scene.add(Row::inbox()).await;
    assert_eq!(scene.claim(WorkTable::Inbox).await, NOTHING);

    scene.dead_letter(WorkTable::Inbox, 9).await;
    assert_eq!(scene.claim(WorkTable::Inbox).await, [10]);
}

#[suite::test(quick, era(V0_8901))]
async fn an_item_holds_its_projection_unless_it_has_failed_for_ever(db: TestDatabase) {
    let table = WorkTable::Perspective;
    let mut scene = Scene::new(db).await;
    for (has_failed, until, free) in [
        (true, "1h", vec![]),
        (true, "infinity", vec![2]),
        (false, "1h", vec![]),
        (false, "infinity", vec![]),
    ] {
        scene.start_over().await;
        scene.add_rows(table, 2).await;
        scene.postpone(table, 1, has_failed, until).await;
        assert_eq!(scene.claim(table).await, free, "{has_failed} {until}");
    }

    scene.update(table, 1, "processed_at = now()").await;
    assert_eq!(scene.claim(table).await, [2]);
}

#[suite::test(quick, era(V0_8901))]
async fn items_wait_by_version_and_not_by_id(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    for version in [3, 2, 1] {
        let event = Row::stored_event(scene.stream, version);
        let event = scene.db.insert(event).await;
        let item = scene.next_row(WorkTable::Perspective).event(event);
        scene.add(item.perspective(PERSPECTIVE)).await;
    }
    scene.postpone(WorkTable::Perspective, 2, true, "1h").await;

    let claimed = scene.worker.claim_without_fetch(WorkTable::Perspective);
    let claimed = claimed.await;
    assert_eq!(scene.numbers(&claimed), [3]);
}

#[suite::test(quick, era(V0_8901))]
async fn the_fetch_stores_received_events_by_their_versions_at_the_sender(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    for version in [3, 1, 2] {
        let fields = json!({"SourceStreamVersion": version});
        scene.receive(Uuid::now_v7(), fields).await;
    }

    assert_eq!(scene.claim(WorkTable::Inbox).await, [1, 2, 3]);
    assert_eq!(scene.stored().await, NOTHING);
    assert_eq!(scene.fetch(WorkTable::Inbox).await, [2, 3, 1]);
    assert_eq!(scene.stored().await, [2, 3, 1]);
}

#[suite::test(quick, era(V0_8901))]
async fn a_parked_unstored_event_holds_followers_that_stay_leased(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    for _ in 0..2 {
        scene.receive(Uuid::now_v7(), json!({})).await;
    }
    scene.postpone(WorkTable::Inbox, 1, false, "infinity").await;

    assert_eq!(scene.claim(WorkTable::Inbox).await, [2]);
    assert_eq!(scene.fetch(WorkTable::Inbox).await, NOTHING);
    assert_eq!(scene.select(&waiting_with_reason(30)).await, [2]);
    let reported = "message_id FROM wh_report_inbox_rows_awaiting_head()";
    assert_eq!(scene.select(reported).await, NOTHING);
}

fn waiting_with_reason(reason: i32) -> String {
    format!(
        "message_id FROM wh_inbox_state
         WHERE failure_reason = {reason} AND attempts = 0 AND lease_expiry > now()"
    )
}

#[suite::test(quick, era(V0_8901))]
async fn an_event_waits_a_while_for_its_predecessor(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let after_a_gap = json!({
        "SourceCommitSequence": 7,
        "PredecessorCommitSequence": 5,
        "PredecessorWaitMilliseconds": 3_600_000,
    });
    scene.receive(Uuid::now_v7(), after_a_gap).await;
    let next = json!({"SourceCommitSequence": 8});
    scene.receive(Uuid::now_v7(), next).await;
    scene.claim(WorkTable::Inbox).await;

    assert_eq!(scene.fetch(WorkTable::Inbox).await, NOTHING);
    assert_eq!(scene.select(&waiting_with_reason(32)).await, [1]);
    assert_eq!(scene.select(&waiting_with_reason(30)).await, [2]);

    let end_wait = "UPDATE wh_inbox SET received_at = received_at - interval '2 hours';
                    UPDATE wh_inbox_state SET received_at = received_at - interval '2 hours'";
    scene.db.execute(end_wait).await;
    assert_eq!(scene.fetch(WorkTable::Inbox).await, [1, 2]);
}

#[suite::test(quick, era(V0_8901))]
async fn an_order_critical_event_is_not_sent_before_its_stamp(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene.rows.push(Uuid::now_v7());
    let call = json!([{
        "MessageId": scene.rows[0],
        "StreamId": scene.stream,
        "MessageType": STORED_TYPE,
        "Destination": "orders",
        "Envelope": {"p": {}},
        "IsEvent": true,
        "SequenceHoldMilliseconds": -1,
    }]);
    let store = format!("SELECT store_outbox_messages('{call}', NULL, NULL, now(), 10000)");
    scene.db.execute(&store).await;

    assert_eq!(scene.claim(WorkTable::Outbox).await, [1]);
    assert_eq!(scene.fetch(WorkTable::Outbox).await, NOTHING);

    let stamp = "UPDATE wh_event_store SET commit_sequence = version";
    scene.db.execute(stamp).await;
    assert_eq!(scene.fetch(WorkTable::Outbox).await, [1]);
}

#[suite::test(quick, era(V0_8901))]
async fn an_instance_finds_only_rows_that_name_it_or_nobody(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene.own_all_partitions().await;
    let old_owner = format!("intake_owner = '{}'", Uuid::now_v7());

    for table in WorkTable::ALL {
        scene.start_over().await;
        scene.add_rows(table, 1).await;
        let owners = scene.fetch_intake_owners(table).await;
        assert_eq!(owners, [Some(scene.worker.instance())], "{table:?}");

        scene.update(table, 1, &old_owner).await;
        assert_eq!(scene.claim(table).await, NOTHING, "{table:?}");

        scene.update(table, 1, "intake_owner = NULL").await;
        assert_eq!(scene.claim(table).await, [1], "{table:?}");
    }
}

#[suite::test(quick, era(V0_8901))]
async fn a_row_of_an_old_owner_leaves_with_a_newer_one_of_its_stream(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene.own_all_partitions().await;
    scene.add_rows(WorkTable::Outbox, 2).await;
    let old_owner = format!("intake_owner = '{}'", Uuid::now_v7());
    scene.update(WorkTable::Outbox, 1, &old_owner).await;

    assert_eq!(scene.claim(WorkTable::Outbox).await, [1, 2]);
}

#[suite::test(quick, era(V0_8901))]
async fn a_handover_rewrites_the_owner_of_parked_rows_too(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene.own_all_partitions().await;
    for table in WorkTable::ALL {
        scene.add(table.row().scheduled_in("infinity")).await;
    }
    let successor = Worker::start(&scene.db).await.instance();

    scene
        .db
        .execute(&format!(
            "UPDATE wh_partition_ownership
             SET state = 'handing_over', next_owner_instance_id = '{successor}',
                 handover_deadline = now() + interval '30 seconds'
             WHERE partition_number = 0;
             SELECT wh_acknowledge_handover('{}', '{{0}}', '{{1}}')",
            scene.worker.instance()
        ))
        .await;

    for table in WorkTable::ALL {
        let owners = scene.fetch_intake_owners(table).await;
        assert_eq!(owners, [Some(successor)], "{table:?}");
    }
}
