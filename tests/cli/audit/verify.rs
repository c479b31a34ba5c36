//! `audit verify` names the first record that was tampered with.

use serde_json::{Value, json};

use super::{change_dead_letter, record_operations, verify_audit};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[suite::test(quick, any_era)]
async fn an_untouched_audit_verifies(db: TestDatabase) {
    assert_eq!(verify_audit(&db)["records"], 0);

    record_operations(&db, 2).await;
    let id = db.insert(Row::outbox()).await;
    change_dead_letter(&db, "hold", id, &[]);

    // The hash of a record depends on neither the writer's nor the reader's time zone.
    db.execute(&format!(
        "ALTER DATABASE {} SET timezone = 'Asia/Kolkata'",
        db.name()
    ))
    .await;
    record_operations(&db, 1).await;

    let verdict = verify_audit(&db);
    assert_eq!(
        (&verdict["records"], &verdict["first"], &verdict["last"]),
        (&json!(4), &json!(1), &json!(4))
    );
}

/// Tampers with the record as its owner, with triggers off, and checks what `audit verify` reports.
async fn assert_tampering_is_found(sql: &str, record: Value, code: &str) -> String {
    let db = TestDatabase::new(Era::V0_1024).await;
    record_operations(&db, 5).await;
    assert_eq!(verify_audit(&db)["result"], "whole");

    db.execute(&format!(
        "SET session_replication_role = replica; SET search_path = whizbang_operator; {sql}"
    ))
    .await;

    let verdict = verify_audit(&db);
    assert_eq!(
        (&verdict["broken_record"], &verdict["code"]),
        (&record, &json!(code)),
        "{verdict}"
    );

    verdict["problem"].as_str().unwrap().to_owned()
}

#[suite::test(quick)]
async fn a_changed_body_is_named() {
    let sql =
        "UPDATE audit SET body = replace(body, 'broker was down', 'routine') WHERE sequence = 3";
    assert_tampering_is_found(sql, json!(3), "hash").await;
}

#[suite::test]
async fn a_rehashed_record_is_exposed_by_the_next_one() {
    let sql = "UPDATE audit SET body = replace(body, '\"reason\": \"broker was down\"',
                 '\"reason\": \"routine\"') WHERE sequence = 3;
               UPDATE operations SET reason = 'routine'
                 WHERE operation_id = (SELECT operation_id FROM audit WHERE sequence = 3);
               UPDATE audit SET hash = sha256(previous_hash || convert_to(sequence || E'\\n' ||
                 body, 'UTF8')) WHERE sequence = 3";
    assert_tampering_is_found(sql, json!(4), "previous-hash").await;
}

#[suite::test]
async fn a_cut_off_tail_is_named() {
    assert_tampering_is_found(
        "DELETE FROM audit WHERE sequence >= 4",
        json!(4),
        "record-missing",
    )
    .await;
}

#[suite::test]
async fn a_cut_off_tail_with_its_head_moved_leaves_operations_without_record() {
    let sql = "DELETE FROM audit WHERE sequence = 5;
               UPDATE audit_head SET sequence = 4, hash = (SELECT hash FROM audit
                 WHERE sequence = 4)";
    assert_tampering_is_found(sql, Value::Null, "unrecorded").await;
}

#[suite::test(quick)]
async fn a_record_deleted_in_the_middle_is_named() {
    assert_tampering_is_found(
        "DELETE FROM audit WHERE sequence = 2",
        json!(2),
        "record-missing",
    )
    .await;
}

#[suite::test]
async fn a_record_added_behind_the_head_is_named() {
    let sql = "INSERT INTO audit SELECT 6, recorded_at, operation_id, body, hash,
               sha256(hash || convert_to('6' || E'\\n' || body, 'UTF8')) FROM audit
                 WHERE sequence = 5";
    assert_tampering_is_found(sql, json!(6), "head").await;
}

#[suite::test]
async fn a_changed_image_of_an_item_is_named() {
    let sql = "UPDATE items SET before = jsonb_set(before, '{recovery_status}', '4')
               WHERE operation_id = (SELECT operation_id FROM audit WHERE sequence = 2)";
    assert_tampering_is_found(sql, json!(2), "items").await;
}

#[suite::test]
async fn a_changed_operation_is_named_with_its_columns() {
    let sql = "UPDATE operations SET actor = 'somebody else', ticket = 'INC-1'
               WHERE operation_id = (SELECT operation_id FROM audit WHERE sequence = 4)";
    let problem = assert_tampering_is_found(sql, json!(4), "operation").await;

    assert!(problem.contains("actor, ticket"), "{problem}");
}

#[suite::test]
async fn a_deleted_operation_is_named() {
    let sql = "DELETE FROM operations WHERE operation_id = (SELECT operation_id FROM audit \
               WHERE sequence = 1)";
    assert_tampering_is_found(sql, json!(1), "operation-missing").await;
}

#[suite::test]
async fn changed_columns_of_a_record_are_named() {
    assert_tampering_is_found(
        "UPDATE audit SET recorded_at = '2020-01-01' WHERE sequence = 5",
        json!(5),
        "columns",
    )
    .await;
}

#[suite::test]
async fn the_first_of_several_broken_records_is_named() {
    let sql = "UPDATE audit SET body = '{}' WHERE sequence = 4;
               UPDATE items SET code = 'x'
                 WHERE operation_id = (SELECT operation_id FROM audit WHERE sequence = 2)";
    assert_tampering_is_found(sql, json!(2), "items").await;
}

#[suite::test]
async fn a_lost_head_is_named() {
    assert_tampering_is_found("DELETE FROM audit_head", Value::Null, "head").await;
}

#[suite::test(era(V0_1024))]
async fn a_long_verification_shows_its_progress(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await.to_string();
    Whizbang::new(&db)
        .args(["park", &id, "--reason", "test", "--yes"])
        .run()
        .expect_status(0);

    let mut other = db.connect().await;
    sqlx::raw_sql("BEGIN; LOCK whizbang_operator.all_items")
        .execute(&mut other)
        .await
        .unwrap();

    let verify =
        Whizbang::new(&db)
            .env("TERM", "xterm")
            .args(["audit", "verify", "--lock-timeout", "1m"]);
    let mut terminal = verify.spawn_on_terminal();
    terminal.expect("verifying audit log: 0 of ");
    drop(other);

    terminal.finish().expect_status(0);
}
