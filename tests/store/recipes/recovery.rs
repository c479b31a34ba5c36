//! The service's recovery of dead letters, in every era.

use serde_json::Value;
use uuid::Uuid;

use super::Scene;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_dead_letter_is_due_at_once_and_comes_back(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(scene.next_row(WorkTable::Outbox).column("flags", 64))
        .await;

    let before = scene.fetch_only_row(WorkTable::Outbox).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.count_due().await, 1);
    assert_eq!(scene.recover(letter).await, Ok(true));

    let after = scene.fetch_only_row(WorkTable::Outbox).await;
    let partition = "SELECT partition_number = compute_partition(stream_id) FROM wh_outbox";
    if scene.era() >= Era::V0_2624 {
        assert_eq!(after, before);
        assert!(scene.db.scalar::<bool>(partition).await);
        assert_eq!(scene.fetch_status_and_disposition(letter).await, (1, 0));
    } else {
        assert_eq!(after["envelope_type"], "recovered");
        assert_eq!(after["scope"], Value::Null);
        assert_eq!(
            scene
                .db
                .scalar::<i32>("SELECT partition_number FROM wh_outbox")
                .await,
            0
        );
        assert_eq!(scene.fetch_status_and_disposition(letter).await, (3, 0));
    }
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_message_that_is_already_queued_is_not_inserted_again(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    scene
        .db
        .insert(scene.next_row(WorkTable::Outbox).id(scene.rows[0]))
        .await;

    let uses_stores = scene.era() >= Era::V0_2624;
    assert_eq!(scene.recover(letter).await, Ok(!uses_stores));
    assert_eq!(
        scene.fetch_status_and_disposition(letter).await,
        (if uses_stores { 0 } else { 3 }, 0)
    );
    assert_eq!(scene.count_rows(WorkTable::Outbox).await, 1);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn an_inbox_message_comes_back_through_its_function_until_0_2603(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Inbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Inbox, 1).await;

    if scene.era() >= Era::V0_2624 {
        assert_eq!(scene.recover(letter).await, Ok(false));
        assert_eq!(scene.count_rows(WorkTable::Inbox).await, 0);
        assert_eq!(scene.fetch_status_and_disposition(letter).await, (0, 0));
    } else {
        assert_eq!(scene.recover(letter).await, Ok(true));
        assert_eq!(
            scene.fetch_only_row(WorkTable::Inbox).await["handler_name"],
            "recovered"
        );
    }
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn an_item_that_was_made_again_does_not_come_back(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let event = Uuid::now_v7();
    scene
        .add(scene.next_row(WorkTable::Perspective).event(event))
        .await;

    let letter = scene.dead_letter(WorkTable::Perspective, 1).await;
    scene
        .db
        .insert(scene.next_row(WorkTable::Perspective).event(event))
        .await;

    let answer = if scene.era() >= Era::V0_2624 {
        Ok(false)
    } else {
        Err("23505".to_owned())
    };
    assert_eq!(scene.recover(letter).await, answer);

    if scene.era() >= Era::V0_2624 {
        // The row is not recovered even if its event is stored.
        scene
            .db
            .execute("UPDATE wh_dead_letters SET recovery_status = 0")
            .await;
        scene
            .db
            .insert(Row::stored_event(scene.stream, 1).id(event))
            .await;
        assert_eq!(scene.recover(letter).await, Ok(false));
        assert_eq!(scene.fetch_status_and_disposition(letter).await, (0, 0));
    }

    assert_eq!(scene.count_rows(WorkTable::Perspective).await, 1);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_recovered_message_goes_to_the_end_of_its_stream(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 3).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;

    assert_eq!(scene.recover(letter).await, Ok(true));
    assert_eq!(scene.outbox_order().await, [2, 3, 1]);
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_held_dead_letter_has_to_be_scheduled_first(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 1).await;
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

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn the_next_build_releases_held_dead_letters_until_0_1024(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 1).await;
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
        scene.fetch_status_and_disposition(letter).await,
        (if scene.era() >= Era::V0_2603 { 2 } else { 0 }, 0)
    );
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_disposition_stops_the_fetch_but_not_a_direct_recovery(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 1).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    scene
        .db
        .execute("UPDATE wh_dead_letters SET operator_disposition = 2")
        .await;

    assert_eq!(scene.count_due().await, 0);
    assert_eq!(scene.recover(letter).await, Ok(true));
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_message_that_is_dead_lettered_again_has_two_dead_letters(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 1).await;
    let old = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.recover(old).await, Ok(true));

    let new = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(
        scene.fetch_status_and_disposition(old).await,
        if scene.era() >= Era::V0_2624 {
            (2, 2)
        } else {
            (3, 0)
        }
    );
    assert_eq!(scene.fetch_status_and_disposition(new).await, (0, 0));

    // 0.962 starts over, and later eras count the failed recovery.
    let counted = scene.era() >= Era::V0_1024;
    let attempts: i32 = scene
        .db
        .scalar(&format!(
            "SELECT recovery_attempts FROM wh_dead_letters WHERE dead_letter_id = '{new}'"
        ))
        .await;
    assert_eq!(attempts, i32::from(counted));
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_message_that_must_run_only_once_comes_back_parked_from_0_2624_on(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    scene
        .add(
            scene
                .next_row(WorkTable::Outbox)
                .occurrence_of(Uuid::now_v7(), 1)
                .scheduled_in("infinity"),
        )
        .await;

    scene.add(scene.next_row(WorkTable::Outbox)).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 1).await;
    assert_eq!(scene.recover(letter).await, Ok(true));

    let uses_stores = scene.era() >= Era::V0_2624;
    assert_eq!(
        scene.claim(WorkTable::Outbox).await,
        if uses_stores { vec![2] } else { vec![1, 2] }
    );

    let parked = "SELECT count(*) FROM wh_outbox WHERE scheduled_for = 'infinity'";
    assert_eq!(scene.db.scalar::<i64>(parked).await, i64::from(uses_stores));
}

#[suite::test(quick, era(StandAlone))]
async fn a_recovered_message_can_be_given_its_place(db: TestDatabase) {
    let mut scene = Scene::with_rows(db, WorkTable::Outbox, 4).await;
    let letter = scene.dead_letter(WorkTable::Outbox, 2).await;
    assert!(
        scene
            .db
            .scalar::<bool>(&format!("SELECT wh_recover_dead_letter('{letter}', 10000)"))
            .await
    );
    assert_eq!(scene.outbox_order().await, [1, 3, 4, 2]);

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

    assert_eq!(scene.outbox_order().await, [1, 2, 3, 4]);

    let claimed = scene.worker.claim(WorkTable::Outbox).await;
    assert_eq!(scene.numbers(&claimed), [1, 2, 3, 4]);
}
