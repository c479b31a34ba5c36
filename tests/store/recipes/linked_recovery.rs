//! Recovery from 0.2624 on, where a dead letter stays linked to its requeued message.

use serde_json::{Value, json};
use uuid::Uuid;

use super::Scene;
use crate::support::data::{DeadLetter, GENERATION, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

/// Recovers an outbox dead letter, so that its message is requeued. Returns the scene and the dead
/// letter.
async fn scene_with_recovered_message(db: TestDatabase) -> (Scene, Uuid) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.recover(letter).await, Ok(true));
    (scene, letter)
}

/// Publishes the pending outbox rows, as the service does.
async fn publish(scene: &mut Scene) {
    assert_eq!(scene.claim(WorkTable::Outbox).await, [1]);
    assert!(
        scene
            .worker
            .complete(WorkTable::Outbox, scene.rows[0])
            .await
    );
    assert_eq!(scene.count_rows(WorkTable::Outbox).await, 0);
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn a_dead_letter_recovers_until_its_message_is_done(db: TestDatabase) {
    let (mut scene, letter) = scene_with_recovered_message(db).await;
    assert_eq!(scene.fetch_status_and_disposition(letter).await, (1, 0));

    publish(&mut scene).await;
    assert_eq!(scene.fetch_status_and_disposition(letter).await, (3, 0));

    let settled = format!(
        "SELECT recovered_at IS NOT NULL AND retried_on_generations = '{{{GENERATION}}}' \
         FROM wh_dead_letters"
    );
    assert!(scene.db.scalar::<bool>(&settled).await);
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn changing_a_recovering_dead_letter_breaks_the_link(db: TestDatabase) {
    let (mut scene, letter) = scene_with_recovered_message(db).await;
    scene
        .db
        .execute(&format!("SELECT mark_dead_letter_holding('{letter}')"))
        .await;
    publish(&mut scene).await;
    assert_eq!(scene.fetch_status_and_disposition(letter).await, (2, 0));

    scene
        .db
        .execute(&format!(
            "SELECT schedule_next_dead_letter_attempt('{letter}', now())"
        ))
        .await;

    assert_eq!(scene.recover(letter).await, Ok(true));

    publish(&mut scene).await;
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn the_sweep_breaks_the_link_and_the_message_runs_twice(db: TestDatabase) {
    let (mut scene, letter) = scene_with_recovered_message(db).await;
    scene
        .db
        .execute("SELECT reset_dead_letters_for_generation('the next build')")
        .await;
    publish(&mut scene).await;
    assert_eq!(scene.fetch_status_and_disposition(letter).await, (0, 0));
    assert_eq!(scene.count_due().await, 1);
    assert!(
        scene
            .db
            .scalar::<bool>("SELECT last_recovery_at IS NOT NULL FROM wh_dead_letters")
            .await
    );
    assert_eq!(scene.recover(letter).await, Ok(true));

    publish(&mut scene).await;
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn a_newer_dead_letter_reopens_the_recovered_one(db: TestDatabase) {
    let (mut scene, old) = scene_with_recovered_message(db).await;
    publish(&mut scene).await;
    assert_eq!(scene.fetch_status_and_disposition(old).await, (3, 0));

    scene
        .db
        .insert(scene.next_row(WorkTable::Outbox).id(scene.rows[0]))
        .await;

    let new = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.fetch_status_and_disposition(old).await, (2, 2));
    assert_eq!(scene.fetch_status_and_disposition(new).await, (0, 0));

    let open = "SELECT count(*) FROM wh_dead_letters WHERE recovered_at IS NULL";
    assert_eq!(scene.db.scalar::<i64>(open).await, 2);
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn the_service_brings_an_inbox_message_back(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let hop = json!({"sc": {"v": {"Sc": {"t": "acme"}}}});
    let cause = json!({"ty": 1, "sc": {"v": {"Sc": {"t": "other"}}}});
    let body = json!({"p": {"orderId": 1}, "h": [hop, cause], "pri": 60});
    let row = scene
        .next_row(WorkTable::Inbox)
        .body(body)
        .scope(json!({"t": "acme"}))
        .column("priority", 60);
    let id = scene.add(row).await;
    scene.db.insert(Row::deduplication(id, 1)).await;

    let before = scene.fetch_only_row(WorkTable::Inbox).await;
    let letter = scene.dead_letter(WorkTable::Inbox, 1).await;
    assert_eq!(scene.worker.recover_due(10).await, [(letter, true)]);
    assert_eq!(scene.fetch_status_and_disposition(letter).await, (1, 0));

    let after = scene.fetch_only_row(WorkTable::Inbox).await;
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
    assert_eq!(scene.fetch_status_and_disposition(letter).await, (3, 0));
    assert_eq!(scene.count_rows(WorkTable::Inbox).await, 0);
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn a_dead_letter_holds_what_the_message_was(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 1).await;
    let moved = scene.dead_letter(WorkTable::Outbox, 1).await;
    let made = DeadLetter::outbox_since_0_2624().source(scene.rows[0]);
    let made = scene.db.insert(made).await;
    let envelope = async |letter: Uuid| {
        let sql = format!("SELECT envelope FROM wh_dead_letters WHERE dead_letter_id = '{letter}'");
        scene.db.scalar::<Value>(&sql).await
    };
    assert_eq!(envelope(moved).await, envelope(made).await);
}

#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn an_old_dead_letter_takes_its_scope_from_its_event(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let event = Row::stored_event(scene.stream, 1).scope(json!({"t": "stored"}));
    let event = scene.db.insert(event).await;

    for (message, scope) in [
        (event, json!({"t": "stored"})),
        (Uuid::now_v7(), json!(null)),
    ] {
        let letter = DeadLetter::outbox().message_type("Shop.Placed, Shop");
        let letter = letter.with_tenant().source(message).stream(scene.stream);
        let letter = scene.db.insert(letter).await;
        assert_eq!(scene.recover(letter).await, Ok(true));

        let row = scene.fetch_only_row(WorkTable::Outbox).await;
        assert_eq!(
            row["envelope_type"],
            "Whizbang.Core.Observability.MessageEnvelope`1[[Shop.Placed, Shop]], Whizbang.Core"
        );
        assert_eq!(row["scope"], scope);
        assert_eq!(row["is_event"], message == event);
        assert_eq!(row["priority"], 250);
        assert_eq!(row["status"], 1);
        scene.db.execute("DELETE FROM wh_outbox").await;
    }
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn an_item_comes_back_and_rewinds_its_projection(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let event = scene.db.insert(Row::stored_event(scene.stream, 4)).await;
    scene
        .add(scene.next_row(WorkTable::Perspective).event(event))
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
    assert_eq!(scene.fetch_status_and_disposition(letter).await, (3, 0));
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn an_item_that_cannot_run_is_held(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let event = scene.db.insert(Row::stored_event(scene.stream, 1)).await;
    let eventless = scene.db.insert(DeadLetter::perspective()).await;
    assert_eq!(scene.recover(eventless).await, Ok(false));
    assert_eq!(scene.fetch_status_and_disposition(eventless).await, (2, 0));

    let notes = "SELECT count(operator_notes) FROM wh_dead_letters";
    assert_eq!(scene.db.scalar::<i64>(notes).await, 1);

    let streamless = DeadLetter::perspective().stream(Uuid::nil()).event(event);
    let result = scene.recover(scene.db.insert(streamless).await).await;
    if scene.era() >= Era::V0_4521 {
        assert_eq!(result, Err("23502".to_owned()));
    } else {
        assert_eq!(result, Ok(false));
    }
}

#[suite::test(quick, each_era(V0_2624, V0_4521, StandAlone, V0_8901))]
async fn a_message_that_the_event_store_lacks_is_appended(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene.db.insert(Row::stored_event(scene.stream, 3)).await;
    let id = scene
        .add(
            scene
                .next_row(WorkTable::Outbox)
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
