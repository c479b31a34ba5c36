//! Collective events, closed streams, evidence of runs, roles and the partition map (facts §11,
//! recipes 31 to 58).

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::housekeeping;
use crate::support::library::ORIGIN;
use crate::support::row::{Row, time};
use crate::support::worker::Worker;

const COLLECTIVE: &str = "__collective__";

/// A service with one live instance and one stream.
struct Scene {
    db: TestDatabase,
    worker: Worker,
    stream: Uuid,
}

impl Scene {
    async fn new(db: TestDatabase) -> Self {
        let worker = Worker::start(&db).await;
        Self {
            db,
            worker,
            stream: Uuid::now_v7(),
        }
    }

    async fn add(&self, row: Row) -> Uuid {
        self.db.insert(row.stream(self.stream)).await
    }

    async fn insert_event(&self, version: i32) -> Uuid {
        self.db
            .insert(Row::stored_event(self.stream, version))
            .await
    }

    async fn insert_item(&self, perspective: &str, event: Uuid) -> Uuid {
        self.add(
            Row::perspective_event()
                .perspective(perspective)
                .event(event),
        )
        .await
    }

    /// The rows of a query, as an array of arrays.
    async fn fetch_rows(&self, query: &str) -> Value {
        let sql = format!(
            "SELECT COALESCE(jsonb_agg((SELECT jsonb_agg(value) \
             FROM json_each(to_json(q)))), '[]') FROM ({query}) q"
        );
        self.db.scalar(&sql).await
    }

    /// Passes an event to `store_outbox_messages` or `store_inbox_messages`. `fields` overrides the
    /// defaults.
    async fn store(&self, queue: &str, fields: Value) -> Uuid {
        let event = json!({
            "MessageId": Uuid::now_v7(),
            "StreamId": self.stream,
            "MessageType": "Shop.Placed, Shop",
            "HandlerName": "PlacedHandler",
            "Envelope": {"p": {}},
            "IsEvent": true,
        });
        let message = format!("jsonb_build_array('{event}'::jsonb || '{fields}')");
        let store = format!("SELECT store_{queue}_messages({message}, NULL, NULL, now(), 10000)");
        self.db.execute(&store).await;

        let id = fields.get("MessageId").unwrap_or(&event["MessageId"]);
        serde_json::from_value(id.clone()).unwrap()
    }

    async fn store_item(&self, perspective: &str, event: Uuid) {
        let items =
            json!([{"StreamId": self.stream, "PerspectiveName": perspective, "EventId": event}]);
        self.db
            .execute(&format!(
                "SELECT store_perspective_events('{items}', NULL, NULL, now())"
            ))
            .await;
    }

    async fn complete_item(&self, item: Uuid) {
        let report = json!([{"EventWorkId": item}]);
        self.db
            .execute(&format!(
                "SELECT process_perspective_event_completions('{report}', now())"
            ))
            .await;
    }

    async fn dead_letter(&mut self, table: WorkTable, id: Uuid) -> Uuid {
        self.worker
            .dead_letter(table, id, Some("boom"))
            .await
            .unwrap()
    }

    async fn recover(&self, letter: Uuid) -> bool {
        self.db
            .scalar(&format!("SELECT recover_dead_letter('{letter}')"))
            .await
    }

    /// The reason, state and disposition of each dead letter of a message, oldest first.
    async fn fetch_dead_letters(&self, message: Uuid) -> Value {
        self.fetch_rows(&format!(
            "SELECT failure_reason, recovery_status, operator_disposition FROM wh_dead_letters
             WHERE source_id = '{message}' ORDER BY dead_lettered_at"
        ))
        .await
    }

    /// The status of an inbox row, whether it is processed, and how its error begins.
    async fn inbox_state(&self, message: Uuid) -> Value {
        let sql = format!(
            "SELECT status, processed_at IS NOT NULL, split_part(error, ':', 1) FROM wh_inbox_state
             WHERE message_id = '{message}'"
        );
        self.fetch_rows(&sql).await[0].take()
    }

    /// The key of each progress row, whether it is abandoned, and whether it has a through_id.
    async fn fetch_progress(&self) -> Value {
        self.fetch_rows(
            r#"SELECT entry_key, abandoned, through_id IS NOT NULL FROM wh_collective_apply_progress
                ORDER BY entry_key COLLATE "C""#,
        )
        .await
    }
}

/// Recipes 31 and 37.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn triggers_fill_collective_versions_and_clear_unflagged_cursors(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let event = scene.insert_event(2).await;
    for (perspective, event) in [
        (COLLECTIVE, event),
        ("P", event),
        (COLLECTIVE, Uuid::now_v7()),
    ] {
        scene.insert_item(perspective, event).await;
    }

    // From 0.8901 on, the store itself gives every item its version.
    let ordinary = (scene.db.era() >= Era::V0_8901).then_some(2);
    let versions = "SELECT stream_version FROM wh_perspective_events ORDER BY event_work_id";
    assert_eq!(
        scene.fetch_rows(versions).await,
        json!([[2], [ordinary], [null]])
    );

    for status in [2, 34] {
        let cursor = Row::cursor(Uuid::now_v7(), None).status(status);
        scene
            .db
            .insert(cursor.column("rewind_trigger_event_id", json!(event)))
            .await;
    }

    let triggers = "SELECT rewind_trigger_event_id FROM wh_perspective_cursors ORDER BY status";
    assert_eq!(scene.fetch_rows(triggers).await, json!([[null], [event]]));
}

fn abandoned_progress() -> Value {
    json!([["*", true, false], ["G", false, true], ["H", true, true]])
}

fn resumable_progress() -> Value {
    json!([["G", false, true], ["H", false, true]])
}

/// Recipe 32: dead-letters a collective item whose handler G has finished and whose handler H has
/// not. Returns the item and its dead letter.
async fn abandon(db: TestDatabase) -> (Scene, Uuid, Uuid) {
    let mut scene = Scene::new(db).await;
    let event = scene.insert_event(1).await;
    let item = scene.insert_item(COLLECTIVE, event).await;
    let progress = format!(
        "INSERT INTO wh_collective_apply_progress (event_id, entry_key, through_id, completed,
           applied_at)
         SELECT '{event}', key, gen_random_uuid(), key = 'G', now()
           FROM unnest(ARRAY['G', 'H']) AS key"
    );
    scene.db.execute(&progress).await;

    let letter = scene.dead_letter(WorkTable::Perspective, item).await;
    assert_eq!(scene.fetch_progress().await, abandoned_progress());
    (scene, item, letter)
}

/// Recipe 33.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn deleting_a_collective_dead_letter_loses_its_progress(db: TestDatabase) {
    let (scene, ..) = abandon(db).await;
    scene.db.execute("DELETE FROM wh_dead_letters").await;
    assert_eq!(scene.fetch_progress().await, json!([["G", false, true]]));
}

/// Recipes 34 and 35.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn completion_clears_the_marks_and_any_insert_sets_them(db: TestDatabase) {
    let (scene, item, letter) = abandon(db).await;
    assert!(scene.recover(letter).await);
    assert_eq!(scene.fetch_progress().await, abandoned_progress());

    scene.complete_item(item).await;
    assert_eq!(scene.fetch_progress().await, resumable_progress());

    scene
        .db
        .execute("CREATE TABLE saved AS TABLE wh_dead_letters; DELETE FROM wh_dead_letters")
        .await;
    assert_eq!(scene.fetch_progress().await, resumable_progress());

    scene
        .db
        .execute("INSERT INTO wh_dead_letters TABLE saved")
        .await;
    assert_eq!(scene.fetch_progress().await, abandoned_progress());
}

/// Recipe 36.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn discarding_clears_the_marks_but_giving_up_does_not(db: TestDatabase) {
    for (function, progress_once_discarded) in [
        ("mark_dead_letter_holding", resumable_progress()),
        // Discarding ignores a dead letter that was given up.
        ("mark_dead_letter_permanently_failed", abandoned_progress()),
    ] {
        let (scene, _, letter) = abandon(TestDatabase::new(db.era()).await).await;
        let mark = format!("SELECT {function}('{letter}')");
        scene.db.execute(&mark).await;
        assert_eq!(scene.fetch_progress().await, abandoned_progress());

        let discard = format!("SELECT mark_dead_letter_discarded('{letter}', 'obsolete')");
        scene.db.execute(&discard).await;
        assert_eq!(scene.fetch_progress().await, progress_once_discarded);
    }
}

/// Recipes 38 and 39.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn an_item_is_late_by_version(db: TestDatabase) {
    let scene = Scene::new(db).await;
    // Order the ids opposite to the versions.
    let third = scene.insert_event(3).await;
    let second = scene.insert_event(2).await;
    let first = scene.insert_event(1).await;
    for (perspective, applied) in [("P", third), ("Q", first)] {
        scene
            .db
            .insert(Row::cursor(scene.stream, Some(applied)).perspective(perspective))
            .await;
    }

    for (perspective, event) in [("P", first), ("P", second), ("Q", second)] {
        scene.store_item(perspective, event).await;
    }

    let cursors = "SELECT status, rewind_trigger_event_id \
                   FROM wh_perspective_cursors ORDER BY perspective_name";
    assert_eq!(
        scene.fetch_rows(cursors).await,
        json!([[34, first], [2, null]])
    );
}

/// Recipes 40 to 42.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn a_sealed_stream_refuses_only_events(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let first = scene.store("outbox", json!({})).await;
    let terminal = scene.store("outbox", json!({"Flags": 64})).await;
    let refused = scene.store("outbox", json!({})).await;
    assert_eq!(
        scene
            .fetch_rows("SELECT state FROM wh_stream_lifecycle")
            .await,
        json!([["Sealed"]])
    );

    let events = "SELECT event_id FROM wh_event_store ORDER BY version";
    assert_eq!(scene.fetch_rows(events).await, json!([[first], [terminal]]));
    assert_eq!(scene.fetch_dead_letters(refused).await, json!([[25, 0, 0]]));

    let generation: String = scene
        .db
        .scalar("SELECT generation FROM wh_dead_letters")
        .await;
    assert_eq!(generation, "whizbang/event-store-copy");

    let letter = scene.dead_letter(WorkTable::Outbox, first).await;
    assert!(scene.recover(letter).await);
    assert_eq!(
        scene.fetch_rows("SELECT message_id FROM wh_outbox").await,
        json!([[terminal]])
    );
    assert_eq!(
        scene.fetch_dead_letters(first).await,
        json!([[5, 2, 2], [25, 0, 0]])
    );

    let command = scene.store("outbox", json!({"IsEvent": false})).await;
    let item = scene.insert_item("P", first).await;
    for (table, id) in [(WorkTable::Outbox, command), (WorkTable::Perspective, item)] {
        let letter = scene.dead_letter(table, id).await;
        assert!(scene.recover(letter).await);
        assert_eq!(scene.fetch_dead_letters(id).await, json!([[5, 1, 0]]));
    }
}

/// Recipe 43.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn an_archived_stream_refuses_events_or_requests_a_restore(db: TestDatabase) {
    let scene = Scene::new(db).await;
    scene.store("outbox", json!({})).await;
    scene
        .db
        .execute("UPDATE wh_stream_lifecycle SET state = 'Archived'")
        .await;

    let requests = "SELECT state FROM wh_archive_restore_requests";
    let refused = scene.store("outbox", json!({})).await;
    assert_eq!(scene.fetch_dead_letters(refused).await, json!([[26, 0, 0]]));
    assert_eq!(scene.fetch_rows(requests).await, json!([]));

    let policy = "INSERT INTO wh_stream_type_policies SELECT stream_type, 'AutoRestore' \
                  FROM wh_stream_lifecycle";
    scene.db.execute(policy).await;

    let waiting = scene.store("outbox", json!({})).await;
    assert_eq!(scene.fetch_dead_letters(waiting).await, json!([[27, 2, 2]]));
    assert_eq!(scene.fetch_rows(requests).await, json!([["Pending"]]));
}

/// Recipes 44 and 45.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn a_purge_marker_stops_only_repair_copies(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let marker = format!(
        "INSERT INTO wh_stream_purge_markers VALUES ('{}', '*')",
        scene.stream
    );
    scene.db.execute(&marker).await;

    let item = scene.insert_item("P", Uuid::now_v7()).await;
    let letter = scene.dead_letter(WorkTable::Perspective, item).await;
    assert!(!scene.recover(letter).await);
    assert_eq!(scene.fetch_dead_letters(item).await, json!([[5, 2, 0]]));

    let sent = scene.add(Row::outbox()).await;
    let letter = scene.dead_letter(WorkTable::Outbox, sent).await;
    assert!(scene.recover(letter).await);
    assert_eq!(
        scene
            .fetch_rows("SELECT event_id, version FROM wh_event_store")
            .await,
        json!([[sent, 1]])
    );

    let received = scene.add(Row::inbox()).await;
    let letter = scene.dead_letter(WorkTable::Inbox, received).await;
    scene
        .store(
            "inbox",
            json!({"MessageId": received, "RecoveredFromDeadLetterId": letter}),
        )
        .await;

    assert_eq!(scene.inbox_state(received).await, json!([1, false, null]));

    let copy = scene
        .store("inbox", json!({"RestoreIfMissing": true}))
        .await;
    assert_eq!(
        scene.inbox_state(copy).await,
        json!([5, true, "repair refused"])
    );
}

/// Recipe 46.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn a_superseded_event_is_settled_unless_it_is_recovered(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let keyed = |sequence: i32| {
        let metadata = json!({"sk": "k", "sg": "g"});
        json!({
            "Flags": 128,
            "Metadata": metadata,
            "SourceServiceId": ORIGIN,
            "SourceCommitSequence": sequence,
        })
    };
    scene.store("outbox", keyed(5)).await;

    let keys = "SELECT supersede_key, supersede_group FROM wh_event_store";
    assert_eq!(scene.fetch_rows(keys).await, json!([["k", "g"]]));

    let stamp = format!(
        "UPDATE wh_event_store SET origin_service_id = '{ORIGIN}', origin_commit_sequence = 5"
    );
    scene.db.execute(&stamp).await;

    let older = scene.store("inbox", keyed(2)).await;
    assert_eq!(
        scene.inbox_state(older).await,
        json!([5, true, "repair satisfied"])
    );

    let mut foreign = keyed(2);
    foreign["SourceServiceId"] = json!(Uuid::now_v7());
    let foreign = scene.store("inbox", foreign).await;
    assert_eq!(scene.inbox_state(foreign).await, json!([1, false, null]));

    let newer = scene.store("inbox", keyed(6)).await;
    assert_eq!(scene.inbox_state(newer).await, json!([1, false, null]));

    let failed = scene.add(Row::inbox()).await;
    let mut recovery = keyed(1);
    recovery["MessageId"] = json!(failed);
    recovery["RecoveredFromDeadLetterId"] =
        json!(scene.dead_letter(WorkTable::Inbox, failed).await);
    scene.store("inbox", recovery).await;
    assert_eq!(scene.inbox_state(failed).await, json!([1, false, null]));
}

/// Recipes 47 and 48.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn handled_events_are_recorded_but_can_be_recovered(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let v4: Uuid = scene.db.scalar("SELECT gen_random_uuid()").await;
    let messages = [
        (json!({}), 2),
        (json!({"IsEvent": false}), 2),
        (json!({"MessageId": v4}), 2),
        (json!({}), 4),
    ];

    let mut ids = Vec::new();
    for (fields, status) in messages {
        let id = scene.store("inbox", fields).await;
        let report = json!([{"MessageId": id, "Status": status}]);
        scene
            .db
            .execute(&format!(
                "SELECT process_inbox_completions('{report}', now())"
            ))
            .await;

        ids.push(id.to_string());
    }

    let lookup = format!(
        "SELECT covers_from <= now(), handled_ids FROM wh_receptor_handled_lookup('{{{}}}')",
        ids.join(",")
    );
    assert_eq!(scene.fetch_rows(&lookup).await, json!([[true, [ids[0]]]]));

    let handled = scene.add(Row::inbox().id(ids[0].parse().unwrap())).await;
    let letter = scene.dead_letter(WorkTable::Inbox, handled).await;
    assert_eq!(scene.worker.recover_due(10).await, [(letter, true)]);
    assert_eq!(scene.inbox_state(handled).await, json!([1, false, null]));
}

/// Recipe 49.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn applied_items_are_recorded_for_an_hour(db: TestDatabase) {
    let scene = Scene::new(db).await;
    for version in [1, 2] {
        scene
            .db
            .execute("UPDATE wh_perspective_applied SET applied_at = now() - interval '61 minutes'")
            .await;

        let event = scene.insert_event(version).await;
        scene
            .complete_item(scene.insert_item("P", event).await)
            .await;
        assert_eq!(
            scene
                .fetch_rows("SELECT event_id FROM wh_perspective_applied")
                .await,
            json!([[event]])
        );
    }
}

/// Recipes 50 and 51.
#[suite::test(quick, era(StandAlone))]
async fn recovery_accepts_messages_that_can_never_run(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let ephemeral = scene
        .db
        .insert(Row::stored_event(scene.stream, 1).column("flags", 8))
        .await;
    scene.db.execute("DELETE FROM wh_event_body").await;

    let item = scene.insert_item("P", ephemeral).await;
    let v4 = Row::outbox().id(scene.db.scalar("SELECT gen_random_uuid()").await);
    let v4 = scene.db.insert(v4).await;

    for (table, id) in [(WorkTable::Perspective, item), (WorkTable::Outbox, v4)] {
        let letter = scene.dead_letter(table, id).await;
        assert!(scene.recover(letter).await);
        assert_eq!(scene.fetch_dead_letters(id).await, json!([[5, 1, 0]]));
    }
}

/// Recipes 52 and 53.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn maintenance_dead_letters_exhausted_inbox_rows_and_recovery_unparks_them(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let exhausted = scene
        .add(Row::inbox().scheduled_in("infinity").attempts(11))
        .await;
    scene
        .add(Row::inbox().scheduled_in("infinity").attempts(10))
        .await;

    let stuck = "SELECT message_id FROM find_stuck_inbox_rows(10, 500)";
    assert_eq!(scene.fetch_rows(stuck).await, json!([[exhausted]]));

    housekeeping::run_maintenance(&scene.db).await;
    assert_eq!(
        scene.fetch_dead_letters(exhausted).await,
        json!([[5, 0, 0]])
    );

    scene.worker.recover_due(10).await;
    let rows = "SELECT attempts, scheduled_for FROM wh_inbox_state ORDER BY message_id";
    assert_eq!(
        scene.fetch_rows(rows).await,
        json!([[0, null], [10, "infinity"]])
    );
}

/// Recipe 54.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn stage_and_phase_decide_whether_an_instance_works(db: TestDatabase) {
    let scene = Scene::new(db).await;
    for (state, eligible, may_claim) in [
        ("NULL, NULL", true, true),
        ("70, 'Running'", true, true),
        ("70, 'Paused'", false, false),
        ("30, NULL", false, false),
        ("80, 'Stopping'", false, true),
        ("90, 'Stopped'", false, false),
    ] {
        let enter =
            format!("UPDATE wh_service_instances SET (startup_stage, lifecycle_phase) = ({state})");
        scene.db.execute(&enter).await;

        let answers = "SELECT eligible_for_work, wh_instance_may_claim(i)
                       FROM wh_service_instances i JOIN wh_instance_startup_stages()
                         USING (instance_id)";
        assert_eq!(
            scene.fetch_rows(answers).await,
            json!([[eligible, may_claim]]),
            "{state}"
        );
    }
}

/// Recipe 55.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn only_the_owner_of_an_active_partition_claims(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let by_map = "INSERT INTO wh_settings VALUES ('partition_ownership_mode', 'map', 'string')";
    scene.db.execute(by_map).await;

    let hand_over = format!(
        "INSERT INTO wh_partition_ownership VALUES (0, '{}', 1, 'handing_over')",
        scene.worker.instance()
    );

    for table in [WorkTable::Outbox, WorkTable::Inbox, WorkTable::Perspective] {
        let row = scene.add(table.row()).await;
        for change in ["DELETE FROM wh_partition_ownership", &hand_over] {
            scene.db.execute(change).await;
            assert!(scene.worker.claim(table).await.is_empty(), "{change}");
        }

        scene
            .db
            .execute("UPDATE wh_partition_ownership SET state = 'active'")
            .await;
        assert_eq!(scene.worker.claim(table).await, [row]);
    }
}

/// Recipe 56.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn an_expired_map_is_valid_while_its_members_are_alive(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let live = scene.worker.instance();
    let gone = scene.db.insert(Row::gone_instance()).await;
    let is_valid = async || {
        scene
            .db
            .scalar::<bool>("SELECT wh_partition_map_is_valid()")
            .await
    };
    assert!(!is_valid().await);

    for (lease, member, valid) in [
        ("1h", gone, true),
        ("-1h", live, true),
        ("-1h", gone, false),
    ] {
        let publish = format!(
            "DELETE FROM wh_published_partition_assignment;
             INSERT INTO wh_published_partition_assignment
             VALUES (true, 'partition-assigner', 1, 1, '{live}', '{{{live},{member}}}', now(),
               '15s', '{}')",
            time(lease)
        );
        scene.db.execute(&publish).await;
        assert_eq!(is_valid().await, valid, "{lease}");
    }
}

/// Recipe 57. On 0.8901, a live holder also keeps its role while no other instance could take it.
#[suite::test(quick, era(StandAlone))]
async fn the_progress_window_keeps_a_role_after_its_lease(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let holder = scene.worker.instance();
    let elect = format!(
        "INSERT INTO wh_role_assignments
             (role, holder_instance_id, epoch, renewed_at, lease_expires_at, progress_window,
               progress_epoch)
         VALUES ('maintainer', '{holder}', 3, now() - interval '60s', now() - interval '45s',
           '2 minutes', 3)"
    );
    scene.db.execute(&elect).await;

    let is_held = format!("SELECT wh_role_is_held('maintainer', '{holder}', 3)");
    assert!(scene.db.scalar::<bool>(&is_held).await);

    scene
        .db
        .execute("UPDATE wh_role_assignments SET progress_window = NULL")
        .await;
    assert!(!scene.db.scalar::<bool>(&is_held).await);
}

/// Recipe 58. The service has no SQL function for this rule, so the test spells it out.
#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn an_active_schedule_is_overdue_after_a_minute(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let due = |when: &str, status: i32| {
        Row::schedule_without_key(0)
            .status(status)
            .column("next_fire_at", time(when))
    };
    let overdue = scene.db.insert(due("-2m", 0)).await;
    scene.db.insert(due("-2m", 1)).await;
    scene.db.insert(due("-30s", 0)).await;

    let rule = "SELECT schedule_id FROM wh_schedules \
                WHERE status = 0 AND next_fire_at < now() - interval '60s'";
    assert_eq!(scene.fetch_rows(rule).await, json!([[overdue]]));
}
