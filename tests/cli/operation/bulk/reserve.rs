//! `--reserve` holds the dead letters of an operation until the operation processes them.

use uuid::Uuid;

use super::{
    assert_audit_has_items, change_command, count_requeued, insert_dead_letters, replay_command,
    resume_command, summary, totals,
};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::worker::Worker;

async fn plan_reserved_replay(db: &TestDatabase) -> String {
    let planned = replay_command(db, &["--plan-only", "--reserve"])
        .run()
        .expect_status(0);
    let not_held_sql = "SELECT count(*) FROM wh_dead_letters WHERE recovery_status <> 2";
    assert_eq!(db.scalar::<i64>(not_held_sql).await, 0);

    summary(&planned)["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

async fn dead_letter_checksum(db: &TestDatabase) -> String {
    db.scalar(
        "SELECT md5(string_agg(d::text, E'\n' ORDER BY d.dead_letter_id)) \
         FROM wh_dead_letters AS d",
    )
    .await
}

#[suite::test(quick, each_era(V0_1024, V0_2603, StandAlone))]
async fn neither_the_service_nor_a_deploy_takes_what_is_reserved(db: TestDatabase) {
    insert_dead_letters(&db, 40).await;
    let operation = plan_reserved_replay(&db).await;
    let mut worker = Worker::start(&db).await;
    db.execute("SELECT reset_dead_letters_for_generation('the-next-build')")
        .await;
    assert!(worker.recover_due(100).await.is_empty());
    assert!(worker.claim(WorkTable::Outbox).await.is_empty());

    let done = resume_command(&db, &operation).run().expect_status(0);
    assert_eq!(
        (totals(&done), count_requeued(&db).await),
        ([40, 40, 0, 0, 0], (40, 40))
    );

    assert_audit_has_items(&db, 40).await;

    // The before-images show the dead letters as they were before the reservation.
    let before: i64 = db
        .scalar(
            "SELECT count(*) FROM whizbang_operator.items \
             WHERE before ->> 'recovery_status' = '0' AND before ->> 'operator_notes' IS NULL",
        )
        .await;

    assert_eq!(before, 40);
}

#[suite::test(any_era)]
async fn a_cancel_releases_what_was_reserved(db: TestDatabase) {
    insert_dead_letters(&db, 40).await;
    db.execute(
        "UPDATE wh_dead_letters SET operator_notes = 'mine', \
         next_recovery_at = now() + interval '1 hour'",
    )
    .await;

    let before = dead_letter_checksum(&db).await;
    let operation = plan_reserved_replay(&db).await;
    assert_ne!(dead_letter_checksum(&db).await, before);

    change_command(&db, &["operation", "cancel", &operation])
        .run()
        .expect_status(0);
    assert_eq!(dead_letter_checksum(&db).await, before);

    assert_audit_has_items(&db, 40).await;
}

#[suite::test(any_era)]
async fn a_later_decision_is_kept(db: TestDatabase) {
    insert_dead_letters(&db, 4).await;
    let operation = plan_reserved_replay(&db).await;
    let other: Uuid = db
        .scalar("SELECT dead_letter_id FROM wh_dead_letters ORDER BY source_id LIMIT 1")
        .await;
    change_command(&db, &["dlq", "give-up", &other.to_string(), "--yes"])
        .run()
        .expect_status(0);
    change_command(&db, &["operation", "cancel", &operation])
        .run()
        .expect_status(0);

    let given_up: i64 = db
        .scalar("SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 4")
        .await;
    let pending: i64 = db
        .scalar("SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 0")
        .await;
    assert_eq!((given_up, pending), (1, 3));

    change_command(&db, &["dlq", "hold", "--all", "--reserve", "--plan-only"])
        .run()
        .expect_status(2);
}

#[suite::test(any_era)]
async fn permanent_holds_and_notes_are_kept(db: TestDatabase) {
    insert_dead_letters(&db, 3).await;
    db.execute("UPDATE wh_dead_letters SET operator_notes = 'mine'")
        .await;

    let operation = plan_reserved_replay(&db).await;
    let ids: Vec<Uuid> = db
        .scalar("SELECT array_agg(dead_letter_id ORDER BY source_id) FROM wh_dead_letters")
        .await;
    change_command(&db, &["dlq", "hold", &ids[0].to_string(), "--yes"])
        .run()
        .expect_status(0);

    change_command(
        &db,
        &[
            "dlq",
            "note",
            &ids[1].to_string(),
            "seen by finance",
            "--yes",
        ],
    )
    .run()
    .expect_status(0);

    change_command(&db, &["operation", "cancel", &operation])
        .run()
        .expect_status(0);

    let states: String = db
        .scalar(
            "SELECT string_agg(recovery_status || ' ' || operator_disposition || ' '
             || regexp_replace(operator_notes, E'\\n.*: ', ' + '), ', ' ORDER BY source_id)
               FROM wh_dead_letters",
        )
        .await;
    assert!(states.starts_with("2 2 mine"), "{states}");
    assert!(
        states.ends_with(", 0 0 mine + seen by finance, 0 0 mine"),
        "{states}"
    );
}

#[suite::test(any_era)]
async fn a_skipped_item_loses_its_reservation(db: TestDatabase) {
    insert_dead_letters(&db, 4).await;
    let before = dead_letter_checksum(&db).await;
    let operation = plan_reserved_replay(&db).await;

    // Requeue the messages outside of the operation.
    db.execute(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata)
         SELECT source_id, 'Back', '{}', '{}' FROM wh_dead_letters",
    )
    .await;

    let done = resume_command(&db, &operation).run().expect_status(6);
    assert_eq!(totals(&done), [4, 0, 4, 0, 0]);
    assert_eq!(dead_letter_checksum(&db).await, before);
}
