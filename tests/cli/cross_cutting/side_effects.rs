//! What the service's triggers write during a change is either restored or reported.

use std::process::Command;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::cross_cutting::rerun::{expect_done, export_and_delete, import, operation_id, promote};
use crate::support::change::{change, run_change};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::services::{BILLING, add_billing_service};

/// Undoes the last change.
fn undo(db: &TestDatabase) -> Output {
    run_change(db, &["undo"]).expect_status(0)
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn a_write_to_an_unknown_table_is_reported_by_the_change_and_its_undo(db: TestDatabase) {
    db.execute(
        "CREATE TABLE history (id uuid) PARTITION BY HASH (id);
         CREATE TABLE history_all PARTITION OF history FOR VALUES WITH (MODULUS 1, REMAINDER 0);
         CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
             'BEGIN INSERT INTO history VALUES (NEW.message_id); RETURN NULL; END';
         CREATE TRIGGER remember AFTER INSERT ON wh_outbox FOR EACH ROW
           EXECUTE FUNCTION remember()",
    )
    .await;

    // The trial before each change inserts an outbox row too. That must not count.
    let letter = db
        .insert(DeadLetter::outbox_without_stream())
        .await
        .to_string();
    assert_eq!(
        expect_done(&db, &["dlq", "note", &letter, "seen"])["after"]["side_effects"],
        Value::Null
    );

    let replayed = expect_done(&db, &["replay", &letter]);
    assert_eq!(replayed["after"]["side_effects"], json!(["history"]));
    assert!(
        replayed["warnings"].to_string().contains("history"),
        "{replayed}"
    );

    let warnings = undo(&db).json()["summary"]["warnings"].to_string();
    assert!(warnings.contains("history"));
}

#[suite::test(era(V0_4521))]
async fn the_tables_that_storing_an_event_writes_belong_to_the_event_store(db: TestDatabase) {
    let letter = DeadLetter::outbox_since_0_2624().stream(Uuid::now_v7());
    let letter = db.insert(letter).await.to_string();

    let replayed = expect_done(&db, &["replay", &letter, "--allow-unknown-order"]);

    for table in ["wh_event_metadata_staging", "wh_stream_digests"] {
        let count: i64 = db.scalar(&format!("SELECT count(*) FROM {table}")).await;
        assert_eq!(count, 1, "{table}");
    }
    assert_eq!(replayed["after"]["side_effects"], Value::Null);
    assert!(replayed["warnings"].to_string().contains("event store"));
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn side_effects_are_unknown_without_track_counts(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute(&format!(
        "ALTER DATABASE {} SET track_counts = off",
        db.name()
    ))
    .await;

    let row = db.insert(Row::outbox()).await.to_string();
    assert_eq!(
        expect_done(&db, &["park", &row])["after"]["side_effects"],
        "unknown"
    );
    screens.add_field(&undo(&db), "/summary/warnings");
}

/// Adds a collective item that one handler has finished and another has begun. Returns the item and
/// its event.
async fn insert_half_applied_item(db: &TestDatabase) -> (Uuid, Uuid) {
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    db.execute(&format!(
        "INSERT INTO wh_collective_apply_progress
           (event_id, entry_key, through_id, completed, applied_at)
         VALUES ('{event}', 'AddBonus', gen_random_uuid(), false, now()),
                ('{event}', 'Rename', gen_random_uuid(), true, now())"
    ))
    .await;

    let item = Row::perspective_event()
        .stream(stream)
        .event(event)
        .perspective("__collective__");
    (db.insert(item).await, event)
}

async fn fetch_progress(db: &TestDatabase) -> Value {
    db.scalar(
        "SELECT coalesce(jsonb_agg(p ORDER BY entry_key), '[]') \
         FROM wh_collective_apply_progress AS p",
    )
    .await
}

#[suite::test(era(StandAlone))]
async fn undoing_a_promote_keeps_collective_progress(db: TestDatabase) {
    let (item, _) = insert_half_applied_item(&db).await;
    let before = db.checksum_wh_tables().await;

    let promoted = promote(&db, item);
    assert_eq!(fetch_progress(&db).await.as_array().unwrap().len(), 3);

    expect_done(&db, &["undo", &promoted, "--allow-unknown-order"]);
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(era(StandAlone))]
async fn restoring_a_purge_brings_collective_progress_back(db: TestDatabase) {
    let (item, _) = insert_half_applied_item(&db).await;
    promote(&db, item);
    expect_done(&db, &["dlq", "give-up", &item.to_string()]);
    db.execute("UPDATE wh_dead_letters SET dead_lettered_at = now() - interval '200 days'")
        .await;

    let before = db.checksum_wh_tables().await;
    let purged = operation_id(run_change(&db, &["dlq", "purge", "--older-than", "90d"]));
    assert_eq!(fetch_progress(&db).await.as_array().unwrap().len(), 1);

    expect_done(&db, &["dlq", "restore", &purged]);
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(era(StandAlone))]
async fn a_recovered_dead_letter_does_not_abandon_its_event(db: TestDatabase) {
    let (item, _) = insert_half_applied_item(&db).await;
    let before = fetch_progress(&db).await;
    promote(&db, item);
    db.execute(
        "UPDATE wh_dead_letters SET recovery_status = 3, recovered_at = now() - interval '200 days',
         dead_lettered_at = now() - interval '200 days'",
    )
    .await;

    let purged = operation_id(run_change(&db, &["dlq", "purge", "--older-than", "90d"]));
    expect_done(&db, &["dlq", "restore", &purged]);
    assert_eq!(fetch_progress(&db).await, before);

    let exported = export_and_delete(&db, &["--status", "requeued"]).await;
    import(&db, &exported, &[]).expect_status(0);
    assert_eq!(fetch_progress(&db).await, before);
}

#[suite::test(era(StandAlone))]
async fn undoing_an_import_keeps_collective_progress(db: TestDatabase) {
    let (item, event) = insert_half_applied_item(&db).await;
    promote(&db, item);
    let exported = export_and_delete(&db, &[]).await;
    db.execute(&format!(
        "INSERT INTO wh_collective_apply_progress (event_id, entry_key, through_id, applied_at)
         VALUES ('{event}', 'AddBonus', gen_random_uuid(), now())"
    ))
    .await;

    let before = fetch_progress(&db).await;
    let imported = operation_id(import(&db, &exported, &[]));
    expect_done(&db, &["undo", &imported]);
    assert_eq!(fetch_progress(&db).await, before);
}

fn functions_finding(db: &TestDatabase, service: &str) -> Value {
    let doctor = Whizbang::new(db).by_owner();
    let report = doctor
        .args(["doctor", "--schema", service, "-o", "json"])
        .run()
        .json();
    let mut findings = report["data"].as_array().unwrap().iter();
    findings
        .find(|it| it["check"] == "functions")
        .unwrap()
        .clone()
}

#[suite::test(each_era(V0_1024, V0_4521, V0_8901))]
async fn a_change_in_a_renamed_schema_leaves_the_live_one_alone(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    let mut dump = Command::new(db.cluster().psql().with_file_name("pg_dump"));
    let dump = dump
        .args(["--schema", SCHEMA, "--dbname", &db.url()])
        .output()
        .unwrap();
    db.execute(&format!("ALTER SCHEMA {SCHEMA} RENAME TO kept"))
        .await;
    db.psql(&String::from_utf8(dump.stdout).unwrap())
        .expect_status(0);
    let hold = |service: &str| {
        change(&db, &format!("dlq hold {letter} --schema {service}"))
            .by_owner()
            .run()
    };

    screens.add(&hold("kept").expect_status(7));

    // Now the hold's own check finds the status that it expects, although the function has set it
    // in the live schema.
    db.execute("UPDATE kept.wh_dead_letters SET recovery_status = 2, next_recovery_at = NULL")
        .await;
    let before = db.checksum_wh_tables().await;
    hold("kept").expect_status(7);
    db.execute(&format!(
        "ALTER DATABASE {} SET track_counts = off",
        db.name()
    ))
    .await;
    hold("kept").expect_status(7);
    assert_eq!(db.checksum_wh_tables().await, before);

    let finding = functions_finding(&db, "kept");
    assert_eq!(finding["status"], "problem");
    screens.add_text("doctor", finding["finding"].to_string());
    assert_eq!(functions_finding(&db, SCHEMA)["status"], "ok");
    hold(SCHEMA).expect_status(0);
}

#[suite::test(any_era)]
async fn functions_may_name_their_schema_in_their_text(db: TestDatabase) {
    db.execute(
        r#"CREATE FUNCTION _notify_debounced(uuid, uuid) RETURNS void LANGUAGE plpgsql
           AS 'BEGIN DELETE FROM "Old-Orders".wh_outbox WHERE false; END'"#,
    )
    .await;

    let finding = functions_finding(&db, SCHEMA)["finding"].clone();
    assert!(
        finding.as_str().unwrap().contains(r#"schema "Old-Orders""#),
        "{finding}"
    );
}

#[suite::test(each_era(V0_962, V0_1024, StandAlone))]
async fn a_trigger_of_the_user_may_write_to_another_service(db: TestDatabase) {
    add_billing_service(&db).await;
    db.execute(&format!(
        "CREATE FUNCTION forward() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
             'BEGIN DELETE FROM {BILLING}.wh_outbox; INSERT INTO {BILLING}.wh_outbox SELECT NEW.*;
              RETURN NULL; END';
         CREATE TRIGGER forward AFTER UPDATE ON wh_outbox FOR EACH ROW EXECUTE FUNCTION forward()"
    ))
    .await;
    let row = db.insert(Row::outbox()).await.to_string();

    let parked = expect_done(&db, &["park", &row, "--schema", SCHEMA]);

    assert_eq!(
        parked["after"]["side_effects"],
        json!([format!("{BILLING}.wh_outbox")])
    );
    assert_eq!(functions_finding(&db, SCHEMA)["status"], "ok");
}
