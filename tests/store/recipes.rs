//! How the test databases behave, one scenario per test (facts §11), including the differences
//! between eras.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::data::{DeadLetter, GENERATION, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::worker::Worker;
use crate::{on_era_e, on_eras, on_every_era_and_e};

on_every_era_and_e!(
    always:
    a_row_that_waits_for_later_blocks_its_stream,
    rows_with_equal_times_do_not_block_each_other,
    nothing_blocks_an_inbox_row,
    an_item_that_waits_for_later_blocks_its_projection_alone,
    a_finished_item_that_is_scheduled_blocks_the_next,
    the_first_failure_waits_a_minute,
    a_dead_letter_is_due_at_once_and_comes_back,
    a_message_that_is_back_already_is_not_put_in_again,
    an_inbox_message_comes_back_through_its_function_until_d,
    an_item_that_was_made_again_does_not_come_back,
    a_recovered_message_goes_to_the_end_of_its_stream,
    a_held_dead_letter_has_to_be_scheduled_first,
    the_next_build_releases_held_dead_letters_until_c,
    a_disposition_stops_the_fetch_and_no_recovery,
    a_message_that_is_dead_lettered_again_has_two_dead_letters,
    a_message_that_must_run_only_once_comes_back_parked_from_e_on,
    an_inbox_row_without_stream_waits_for_the_streams_of_others_from_d_on,
    an_urgent_inbox_row_without_stream_stops_the_inbox_from_d_on,
    maintenance_deletes_what_is_parked_in_the_inbox,
);
on_eras!([era_d D, era_e E, era_e_plus EPlus] always: an_inbox_row_without_state_is_lost_when_it_is_moved);
on_era_e!(
    always:
    a_dead_letter_recovers_until_its_message_is_done,
    whoever_changes_a_recovering_dead_letter_breaks_the_link,
    the_sweep_breaks_the_link_and_the_message_runs_twice,
    a_newer_dead_letter_takes_back_what_was_recovered,
    the_service_brings_an_inbox_message_back,
    a_dead_letter_holds_what_the_message_was,
    an_old_dead_letter_comes_back_as_its_envelope_tells,
    an_item_comes_back_and_rewinds_its_projection,
    an_item_that_cannot_run_is_held,
    a_message_that_the_event_store_lacks_is_appended,
);
on_eras!([era_e_plus EPlus] a_recovered_message_can_be_given_its_place, a_row_without_position_comes_last);

const NOTHING: [usize; 0] = [];

/// A service whose only live instance claims, with rows of one stream.
struct Scene {
    db: TestDatabase,
    worker: Worker,
    stream: Uuid,
    rows: Vec<Uuid>,
}

impl Scene {
    async fn new(db: TestDatabase) -> Self {
        let mut worker = Worker::start(&db).await;
        worker.run_length = 100;
        Self {
            db,
            worker,
            stream: Uuid::now_v7(),
            rows: Vec::new(),
        }
    }

    /// The next row, a minute after the one before it.
    fn next(&self, table: WorkTable) -> Row {
        table
            .row()
            .stream(self.stream)
            .at(&format!("-{}m", 10 - self.rows.len()))
    }

    async fn add(&mut self, row: Row) -> Uuid {
        let id = self.db.insert(row).await;
        self.rows.push(id);
        id
    }

    /// With rows that differ in nothing but their time.
    async fn with(db: TestDatabase, table: WorkTable, count: usize) -> Self {
        let mut scene = Self::new(db).await;
        for _ in 0..count {
            scene.add(scene.next(table)).await;
        }
        scene
    }

    /// The numbers of the rows that are claimed, from 1 on.
    async fn claim(&mut self, table: WorkTable) -> Vec<usize> {
        let claimed = self.worker.claim(table).await;
        let mut claimed = self.numbers(&claimed);
        claimed.sort_unstable();
        claimed
    }

    fn numbers(&self, ids: &[Uuid]) -> Vec<usize> {
        ids.iter()
            .map(|id| self.rows.iter().position(|row| row == id).unwrap() + 1)
            .collect()
    }

    /// The numbers of the outbox rows in the order of the stream.
    async fn order(&self) -> Vec<usize> {
        let place = if self.era() == Era::EPlus {
            "emission_position"
        } else {
            "created_at"
        };
        let ids: Vec<Uuid> = self
            .db
            .scalar(&format!(
                "SELECT array_agg(message_id ORDER BY {place}) FROM wh_outbox"
            ))
            .await;
        self.numbers(&ids)
    }

    fn era(&self) -> Era {
        self.db.era()
    }

    /// Moves the row of that number to the dead letters.
    async fn dead_letter(&mut self, table: WorkTable, number: usize) -> Uuid {
        self.worker
            .dead_letter(table, self.rows[number - 1], Some("boom"))
            .await
            .unwrap()
    }

    /// What recover_dead_letter answers, or the SQLSTATE that it fails with.
    async fn recover(&self, letter: Uuid) -> Result<bool, String> {
        let answer = sqlx::query_scalar("SELECT recover_dead_letter($1)")
            .bind(letter)
            .fetch_one(&mut self.db.connect().await)
            .await;

        answer.map_err(|error| {
            error
                .as_database_error()
                .unwrap()
                .code()
                .unwrap()
                .into_owned()
        })
    }

    /// recovery_status and operator_disposition.
    async fn state(&self, letter: Uuid) -> (i32, i32) {
        sqlx::query_as(
            "SELECT recovery_status, operator_disposition FROM wh_dead_letters \
             WHERE dead_letter_id = $1",
        )
        .bind(letter)
        .fetch_one(&mut self.db.connect().await)
        .await
        .unwrap()
    }

    async fn due(&self) -> i64 {
        self.db
            .scalar("SELECT count(*) FROM fetch_dead_letters_due(now(), 10)")
            .await
    }

    /// The only row of a table, without what differs from row to row.
    async fn row(&self, table: WorkTable) -> Value {
        let own = "{created_at,partition_number,emission_position,recovered_from_dead_letter_id}";
        self.db
            .scalar(&format!(
                "SELECT to_jsonb(w) - '{own}'::text[] FROM {} w",
                table.name()
            ))
            .await
    }

    async fn count(&self, table: WorkTable) -> i64 {
        self.db
            .scalar(&format!("SELECT count(*) FROM {}", table.name()))
            .await
    }
}

async fn a_row_that_waits_for_later_blocks_its_stream(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(scene.next(WorkTable::Outbox).scheduled_in("1h"))
        .await;
    scene.add(scene.next(WorkTable::Outbox)).await;
    scene.add(scene.next(WorkTable::Outbox)).await;
    assert_eq!(scene.claim(WorkTable::Outbox).await, NOTHING);

    scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.claim(WorkTable::Outbox).await, [2, 3]);
}

async fn rows_with_equal_times_do_not_block_each_other(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let at = time("-5m");
    scene
        .add(scene.next(WorkTable::Outbox).at(&at).parked())
        .await;
    scene.add(scene.next(WorkTable::Outbox).at(&at)).await;
    scene.add(scene.next(WorkTable::Outbox).at(&at)).await;
    assert_eq!(scene.claim(WorkTable::Outbox).await, [2, 3]);
}

async fn nothing_blocks_an_inbox_row(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene.add(scene.next(WorkTable::Inbox).parked()).await;
    scene.add(scene.next(WorkTable::Inbox)).await;
    scene.add(scene.next(WorkTable::Inbox)).await;
    assert_eq!(scene.claim(WorkTable::Inbox).await, [2, 3]);
}

async fn an_item_that_waits_for_later_blocks_its_projection_alone(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let second = Uuid::now_v7();
    let item = |scene: &Scene, name: &str| scene.next(WorkTable::Perspective).perspective(name);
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

async fn a_finished_item_that_is_scheduled_blocks_the_next(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next(WorkTable::Perspective)
                .processed("-1m")
                .scheduled_in("1h"),
        )
        .await;

    scene.add(scene.next(WorkTable::Perspective)).await;
    assert_eq!(scene.claim(WorkTable::Perspective).await, NOTHING);
}

async fn the_first_failure_waits_a_minute(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 1).await;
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

async fn a_dead_letter_is_due_at_once_and_comes_back(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(scene.next(WorkTable::Outbox).column("flags", 64))
        .await;

    let before = scene.row(WorkTable::Outbox).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.due().await, 1);
    assert_eq!(scene.recover(letter).await, Ok(true));

    let after = scene.row(WorkTable::Outbox).await;
    let partition = "SELECT partition_number = compute_partition(stream_id) FROM wh_outbox";
    if scene.era() >= Era::E {
        assert_eq!(after, before);
        assert!(scene.db.scalar::<bool>(partition).await);
        assert_eq!(scene.state(letter).await, (1, 0));
    } else {
        assert_eq!(
            (&after["envelope_type"], &after["scope"]),
            (&json!("recovered"), &Value::Null)
        );
        assert_eq!(
            scene
                .db
                .scalar::<i32>("SELECT partition_number FROM wh_outbox")
                .await,
            0
        );
        assert_eq!(scene.state(letter).await, (3, 0));
    }
}

async fn a_message_that_is_back_already_is_not_put_in_again(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    scene
        .db
        .insert(scene.next(WorkTable::Outbox).id(scene.rows[0]))
        .await;

    let late = scene.era() >= Era::E;
    assert_eq!(scene.recover(letter).await, Ok(!late));
    assert_eq!(scene.state(letter).await, (if late { 0 } else { 3 }, 0));
    assert_eq!(scene.count(WorkTable::Outbox).await, 1);
}

async fn an_inbox_message_comes_back_through_its_function_until_d(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Inbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Inbox, 1).await;
    if scene.era() >= Era::E {
        assert_eq!(scene.recover(letter).await, Ok(false));
        assert_eq!(scene.count(WorkTable::Inbox).await, 0);
        assert_eq!(scene.state(letter).await, (0, 0));
    } else {
        assert_eq!(scene.recover(letter).await, Ok(true));
        assert_eq!(
            scene.row(WorkTable::Inbox).await["handler_name"],
            "recovered"
        );
    }
}

async fn an_item_that_was_made_again_does_not_come_back(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let event = Uuid::now_v7();
    scene
        .add(scene.next(WorkTable::Perspective).event(event))
        .await;

    let letter = scene.dead_letter(WorkTable::Perspective, 1).await;
    scene
        .db
        .insert(scene.next(WorkTable::Perspective).event(event))
        .await;

    let answer = if scene.era() >= Era::E {
        Ok(false)
    } else {
        Err("23505".to_owned())
    };
    assert_eq!(scene.recover(letter).await, answer);

    if scene.era() >= Era::E {
        // The same where the event is known, which is no reason to hold it.
        scene
            .db
            .execute("UPDATE wh_dead_letters SET recovery_status = 0")
            .await;
        scene
            .db
            .insert(Row::stored_event(scene.stream, 1).id(event))
            .await;
        assert_eq!(scene.recover(letter).await, Ok(false));
        assert_eq!(scene.state(letter).await, (0, 0));
    }

    assert_eq!(scene.count(WorkTable::Perspective).await, 1);
}

async fn a_recovered_message_goes_to_the_end_of_its_stream(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 3).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.recover(letter).await, Ok(true));
    assert_eq!(scene.order().await, [2, 3, 1]);
}

async fn a_held_dead_letter_has_to_be_scheduled_first(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    scene
        .db
        .execute(&format!("SELECT mark_dead_letter_holding('{letter}')"))
        .await;
    assert_eq!(scene.recover(letter).await, Ok(false));

    scene
        .db
        .execute(&format!(
            "SELECT schedule_next_dead_letter_attempt('{letter}', now())"
        ))
        .await;

    assert_eq!(scene.recover(letter).await, Ok(true));
}

async fn the_next_build_releases_held_dead_letters_until_c(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    scene
        .db
        .execute(&format!("SELECT mark_dead_letter_holding('{letter}')"))
        .await;
    scene
        .db
        .execute("SELECT reset_dead_letters_for_generation('the next build')")
        .await;
    assert_eq!(
        scene.state(letter).await,
        (if scene.era() >= Era::D { 2 } else { 0 }, 0)
    );
}

async fn a_disposition_stops_the_fetch_and_no_recovery(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    scene
        .db
        .execute("UPDATE wh_dead_letters SET operator_disposition = 2")
        .await;
    assert_eq!(scene.due().await, 0);
    assert_eq!(scene.recover(letter).await, Ok(true));
}

async fn a_message_that_is_dead_lettered_again_has_two_dead_letters(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 1).await;
    let old = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.recover(old).await, Ok(true));

    let new = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(
        scene.state(old).await,
        if scene.era() >= Era::E {
            (2, 2)
        } else {
            (3, 0)
        }
    );
    assert_eq!(scene.state(new).await, (0, 0));

    // Eras C and D count the failed recovery. B starts over, and so does E, because it was never
    // settled.
    let counted = matches!(scene.era(), Era::C | Era::D);
    let attempts: i32 = scene
        .db
        .scalar(&format!(
            "SELECT recovery_attempts FROM wh_dead_letters WHERE dead_letter_id = '{new}'"
        ))
        .await;
    assert_eq!(attempts, i32::from(counted));
}

async fn a_message_that_must_run_only_once_comes_back_parked_from_e_on(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next(WorkTable::Outbox)
                .occurrence_of(Uuid::now_v7(), 1)
                .parked(),
        )
        .await;

    scene.add(scene.next(WorkTable::Outbox)).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.recover(letter).await, Ok(true));

    let late = scene.era() >= Era::E;
    assert_eq!(
        scene.claim(WorkTable::Outbox).await,
        if late { vec![2] } else { vec![1, 2] }
    );

    let parked = "SELECT count(*) FROM wh_outbox WHERE scheduled_for = 'infinity'";
    assert_eq!(scene.db.scalar::<i64>(parked).await, i64::from(late));
}

async fn an_inbox_row_without_stream_waits_for_the_streams_of_others_from_d_on(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next(WorkTable::Inbox)
                .column("stream_id", Value::Null),
        )
        .await;

    scene.add(scene.next(WorkTable::Inbox)).await;
    let other = scene.db.insert(Row::live_instance()).await;
    let owned = Row::active_stream(Uuid::now_v7(), Some(other)).column("lease_expiry", time("5m"));
    scene.db.insert(owned).await;

    let waits = scene.era() >= Era::D;
    assert_eq!(
        scene.claim(WorkTable::Inbox).await,
        if waits { vec![2] } else { vec![1, 2] }
    );
}

async fn an_urgent_inbox_row_without_stream_stops_the_inbox_from_d_on(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let stops = scene.era() >= Era::D;
    let urgent = scene
        .next(WorkTable::Inbox)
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
            .add(scene.next(WorkTable::Inbox).stream(Uuid::now_v7()))
            .await;
    }

    assert_eq!(
        scene.claim(WorkTable::Inbox).await,
        if stops { vec![] } else { vec![1, 2, 3] }
    );
}

async fn an_inbox_row_without_state_is_lost_when_it_is_moved(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let id = scene
        .add(scene.next(WorkTable::Inbox).without_state())
        .await;
    assert_eq!(scene.claim(WorkTable::Inbox).await, NOTHING);
    assert_eq!(
        scene.worker.dead_letter(WorkTable::Inbox, id, None).await,
        None
    );
    assert_eq!(scene.count(WorkTable::Inbox).await, 0);
    assert_eq!(scene.due().await, 0);
}

async fn maintenance_deletes_what_is_parked_in_the_inbox(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(scene.next(WorkTable::Inbox).parked().at("-8d"))
        .await;
    scene
        .add(scene.next(WorkTable::Inbox).parked().at("-6d"))
        .await;
    scene.db.execute("SELECT perform_maintenance()").await;
    let left: Uuid = scene.db.scalar("SELECT message_id FROM wh_inbox").await;
    assert_eq!(scene.numbers(&[left]), [2]);
}

/// An outbox message that came back and waits in its queue, and the dead letter that it came from.
async fn recovered(db: TestDatabase) -> (Scene, Uuid) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.recover(letter).await, Ok(true));
    (scene, letter)
}

/// Publishes what waits in the outbox, as the service does.
async fn publish(scene: &mut Scene) {
    assert_eq!(scene.claim(WorkTable::Outbox).await, [1]);
    assert!(
        scene
            .worker
            .complete(WorkTable::Outbox, scene.rows[0])
            .await
    );
    assert_eq!(scene.count(WorkTable::Outbox).await, 0);
}

async fn a_dead_letter_recovers_until_its_message_is_done(db: TestDatabase) {
    let (mut scene, letter) = recovered(db).await;
    assert_eq!(scene.state(letter).await, (1, 0));

    publish(&mut scene).await;
    assert_eq!(scene.state(letter).await, (3, 0));

    let settled = format!(
        "SELECT recovered_at IS NOT NULL AND retried_on_generations = '{{{GENERATION}}}' \
         FROM wh_dead_letters"
    );
    assert!(scene.db.scalar::<bool>(&settled).await);
}

async fn whoever_changes_a_recovering_dead_letter_breaks_the_link(db: TestDatabase) {
    let (mut scene, letter) = recovered(db).await;
    scene
        .db
        .execute(&format!("SELECT mark_dead_letter_holding('{letter}')"))
        .await;
    publish(&mut scene).await;
    assert_eq!(scene.state(letter).await, (2, 0));

    scene
        .db
        .execute(&format!(
            "SELECT schedule_next_dead_letter_attempt('{letter}', now())"
        ))
        .await;

    assert_eq!(scene.recover(letter).await, Ok(true));

    publish(&mut scene).await;
}

async fn the_sweep_breaks_the_link_and_the_message_runs_twice(db: TestDatabase) {
    let (mut scene, letter) = recovered(db).await;
    scene
        .db
        .execute("SELECT reset_dead_letters_for_generation('the next build')")
        .await;
    publish(&mut scene).await;
    assert_eq!(scene.state(letter).await, (0, 0));
    assert_eq!(scene.due().await, 1);
    assert!(
        scene
            .db
            .scalar::<bool>("SELECT last_recovery_at IS NOT NULL FROM wh_dead_letters")
            .await
    );
    assert_eq!(scene.recover(letter).await, Ok(true));

    publish(&mut scene).await;
}

async fn a_newer_dead_letter_takes_back_what_was_recovered(db: TestDatabase) {
    let (mut scene, old) = recovered(db).await;
    publish(&mut scene).await;
    assert_eq!(scene.state(old).await, (3, 0));

    scene
        .db
        .insert(scene.next(WorkTable::Outbox).id(scene.rows[0]))
        .await;

    let new = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(
        (scene.state(old).await, scene.state(new).await),
        ((2, 2), (0, 0))
    );

    let open = "SELECT count(*) FROM wh_dead_letters WHERE recovered_at IS NULL";
    assert_eq!(scene.db.scalar::<i64>(open).await, 2);
}

async fn the_service_brings_an_inbox_message_back(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let hop = json!({"sc": {"v": {"Sc": {"t": "acme"}}}});
    let body = json!({"p": {"orderId": 1}, "h": [hop, {"ty": 1, "sc": {"v": {"Sc": {"t": "other"}}}}], "pri": 60});
    let row = scene
        .next(WorkTable::Inbox)
        .body(body)
        .scope(json!({"t": "acme"}))
        .column("priority", 60);
    let id = scene.add(row).await;
    scene.db.insert(Row::deduplication(id, 1)).await;

    let before = scene.row(WorkTable::Inbox).await;
    let letter = scene.dead_letter(WorkTable::Inbox, 1).await;
    assert_eq!(scene.worker.recover_due(10).await, [(letter, true)]);
    assert_eq!(scene.state(letter).await, (1, 0));

    let after = scene.row(WorkTable::Inbox).await;
    for column in [
        "event_data",
        "is_event",
        "message_type",
        "metadata",
        "priority",
        "scope",
        "stream_id",
    ] {
        assert_eq!(after[column], before[column], "{column}");
    }

    assert_eq!(after["handler_name"], "OrderPlacedHandler");
    assert_eq!(
        scene
            .db
            .scalar::<i32>("SELECT observation_count FROM wh_message_deduplication")
            .await,
        2
    );
    assert_eq!(scene.claim(WorkTable::Inbox).await, [1]);
    assert!(scene.worker.complete(WorkTable::Inbox, id).await);
    assert_eq!(scene.state(letter).await, (3, 0));
    assert_eq!(scene.count(WorkTable::Inbox).await, 0);
}

async fn a_dead_letter_holds_what_the_message_was(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 1).await;
    let moved = scene.dead_letter(WorkTable::Outbox, 1).await;
    let made = scene.db.insert(DeadLetter::outbox_of_e()).await;
    let envelope = async |letter: Uuid| {
        let sql = format!("SELECT envelope FROM wh_dead_letters WHERE dead_letter_id = '{letter}'");
        scene.db.scalar::<Value>(&sql).await
    };
    assert_eq!(envelope(moved).await, envelope(made).await);
}

async fn an_old_dead_letter_comes_back_as_its_envelope_tells(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let scoped = |tenant: &str, kind: i32| json!({"ty": kind, "sc": {"v": {"Sc": {"t": tenant}}}});
    let body = json!({"p": {}, "h": [scoped("early", 0), scoped("acme", 0), {}, scoped("cause", 1)], "pri": 60});
    let letter = WorkTable::Outbox
        .dead_letter()
        .message_type("Shop.Placed, Shop")
        .body(body.clone());
    let letter = letter.source(Uuid::from_u128(7)).stream(scene.stream);
    scene
        .db
        .insert(Row::stored_event(scene.stream, 1).id(Uuid::from_u128(7)))
        .await;

    let letter = scene.db.insert(letter).await;
    assert_eq!(scene.recover(letter).await, Ok(true));

    let row = scene.row(WorkTable::Outbox).await;
    assert_eq!(
        row["envelope_type"],
        "Whizbang.Core.Observability.MessageEnvelope`1[[Shop.Placed, Shop]], Whizbang.Core"
    );
    assert_eq!(
        (&row["scope"], &row["event_data"]),
        (&json!({"t": "acme"}), &body)
    );
    assert_eq!(
        (&row["is_event"], &row["priority"], &row["status"]),
        (&json!(true), &json!(60), &json!(1))
    );
}

async fn an_item_comes_back_and_rewinds_its_projection(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let event = scene.db.insert(Row::stored_event(scene.stream, 4)).await;
    scene
        .add(scene.next(WorkTable::Perspective).event(event))
        .await;

    let letter = scene.dead_letter(WorkTable::Perspective, 1).await;
    let applied = scene.db.insert(Row::stored_event(scene.stream, 5)).await;
    scene
        .db
        .insert(Row::cursor(scene.stream, Some(applied)))
        .await;
    assert_eq!(scene.recover(letter).await, Ok(true));

    let cursor: Value = scene
        .db
        .scalar(
            "SELECT jsonb_build_array(status, rewind_trigger_event_id) FROM wh_perspective_cursors",
        )
        .await;
    assert_eq!(cursor, json!([34, event]));
    assert_eq!(scene.claim(WorkTable::Perspective).await, [1]);
    assert!(
        scene
            .worker
            .complete(WorkTable::Perspective, scene.rows[0])
            .await
    );
    assert_eq!(scene.state(letter).await, (3, 0));
}

async fn an_item_that_cannot_run_is_held(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let event = scene.db.insert(Row::stored_event(scene.stream, 1)).await;
    let letter = || WorkTable::Perspective.dead_letter();
    for letter in [letter(), letter().stream(Uuid::nil()).event(event)] {
        let letter = scene.db.insert(letter).await;
        assert_eq!(scene.recover(letter).await, Ok(false));
        assert_eq!(scene.state(letter).await, (2, 0));
    }

    let told = "SELECT count(operator_notes) FROM wh_dead_letters";
    assert_eq!(scene.db.scalar::<i64>(told).await, 2);
}

async fn a_message_that_the_event_store_lacks_is_appended(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene.db.insert(Row::stored_event(scene.stream, 3)).await;
    let id = scene
        .add(
            scene
                .next(WorkTable::Outbox)
                .body(json!({"p": {"orderId": 1}})),
        )
        .await;

    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.recover(letter).await, Ok(true));

    let stored: Value = scene
        .db
        .scalar(&format!(
            "SELECT jsonb_build_array(e.version, e.commit_sequence, b.event_data)
             FROM wh_event_store e JOIN wh_event_body b USING (event_id) WHERE event_id = '{id}'"
        ))
        .await;
    assert_eq!(stored, json!([4, null, {"orderId": 1}]));
}

async fn a_recovered_message_can_be_given_its_place(db: TestDatabase) {
    let mut scene = Scene::with(db, WorkTable::Outbox, 4).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 2).await;
    assert!(
        scene
            .db
            .scalar::<bool>(&format!("SELECT wh_recover_dead_letter('{letter}', 10000)"))
            .await
    );
    assert_eq!(scene.order().await, [1, 3, 4, 2]);

    let moved = scene.rows[1];
    let next = scene.rows[2];
    scene
        .db
        .execute(&format!(
            "UPDATE wh_outbox o SET emission_position = n.emission_position - 1,
               created_at = n.created_at - interval '30s'
             FROM wh_outbox n WHERE o.message_id = '{moved}' AND n.message_id = '{next}'"
        ))
        .await;

    assert_eq!(scene.order().await, [1, 2, 3, 4]);

    let claimed = scene.worker.claim(WorkTable::Outbox).await;
    assert_eq!(scene.numbers(&claimed), [1, 2, 3, 4]);
}

async fn a_row_without_position_comes_last(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next(WorkTable::Outbox)
                .column("emission_position", Value::Null),
        )
        .await;

    scene.add(scene.next(WorkTable::Outbox)).await;
    assert_eq!(scene.order().await, [2, 1]);

    let claimed = scene.worker.claim(WorkTable::Outbox).await;
    assert_eq!(scene.numbers(&claimed), [2, 1]);
}
