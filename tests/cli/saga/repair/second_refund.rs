//! After a compensation, nothing lets the saga's own refund run without an override.
//!
//! `cross_cutting::guards` tries every verb. These are the cases that depend on what the repair
//! finds and records.

use serde_json::json;
use uuid::Uuid;

use super::{compensate, count_rows, database_with_checkout, item_code, sql_compensation_config};
use crate::cross_cutting::rerun::operation_id;
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const REFUND_TYPE: &str = "Shop.RefundPayment, Shop";

fn path_config() -> String {
    sql_compensation_config().replace("\"stream\"", "\"payload.CheckoutId\"")
}

/// A message that only its payload connects with the saga.
fn refund(row: Row, saga_id: &str) -> Row {
    row.stream(Uuid::now_v7())
        .message_type(REFUND_TYPE)
        .body(json!({"p": {"CheckoutId": saga_id}}))
}

async fn last_step(db: &TestDatabase, action: &str) -> String {
    db.scalar(&format!(
        "SELECT max(operation_id::text) FROM whizbang_operator.operations
         WHERE parent_id IS NOT NULL AND action = '{action}'"
    ))
    .await
}

#[suite::test(full)]
async fn a_colleague_without_the_sagas_configuration_can_release_none_of_its_messages() {
    let (db, id) = database_with_checkout("PAID").await;
    let insert = async |row| db.insert(refund(row, &id)).await.to_string();
    let pending = insert(DeadLetter::outbox_since_0_2624()).await;
    let held = insert(DeadLetter::outbox_since_0_2624()).await;
    let parked = insert(Row::outbox()).await;
    let postponed = insert(Row::outbox()).await;
    let earlier_hold = operation_id(run_change(&db, &["dlq", "hold", &held]));
    run_change(&db, &["park", &parked]).expect_status(0);
    run_change(&db, &["park", &postponed, "--until", "+1h"]).expect_status(0);
    let unrelated = db.insert(Row::outbox().parked()).await.to_string();

    let mut screens = Screens::new();
    let preview = compensate(&db, &path_config(), &id, &["--dry-run"]).expect_status(0);
    screens.add_field(&preview, "/data/0/message");
    compensate(&db, &path_config(), &id, &[]).expect_status(0);

    // A timed park would end by itself, so its message has left the queue.
    let timed = "wh_outbox WHERE scheduled_for < 'infinity'";
    assert_eq!(count_rows(&db, timed).await, 0);

    let before = db.checksum_wh_tables().await;
    let releases: [&[&str]; 5] = [
        &["undo", &last_step(&db, "hold").await],
        &["undo", &last_step(&db, "promote").await],
        &["undo", &earlier_hold],
        &["unpark", &parked],
        &["dlq", "unhold", &pending],
    ];
    for release in releases {
        let refused = run_change(&db, release).expect_status(6);
        assert_eq!(item_code(&refused), "saga-closed", "{release:?}");
    }
    assert_eq!(db.checksum_wh_tables().await, before);

    screens.add_field(&run_change(&db, &["unpark", &parked]), "/data/0/message");
    run_change(&db, &["unpark", &unrelated, "--include-postponed"]).expect_status(0);
}

#[suite::test]
async fn a_parked_message_is_connected_with_an_ended_saga_by_its_payload() {
    let (db, id) = database_with_checkout("COMPENSATED").await;
    let parked = db.insert(refund(Row::outbox(), &id).parked()).await;
    let retrying = refund(Row::outbox(), &id).failed("boom").scheduled_in("5m");
    let retrying = db.insert(retrying).await;

    let retry = |message: Uuid| {
        let line = format!("retry {message} --include-postponed --reason r --yes -o json");
        let program = Whizbang::new(&db).config(&path_config());
        program.args(line.split(' ')).run()
    };

    assert_eq!(item_code(&retry(parked).expect_status(6)), "saga-closed");
    // This one would run anyway.
    retry(retrying).expect_status(0);
}

#[suite::test]
async fn cancelling_a_plan_does_not_release_what_it_had_reserved_of_a_compensated_saga() {
    let (db, id) = database_with_checkout("PAID").await;
    db.insert(DeadLetter::outbox_since_0_2624().stream(id.parse().unwrap()))
        .await;
    let reserve = "replay --all --plan-only --reserve --reason r -o json".split(' ');
    Whizbang::new(&db).args(reserve).run().expect_status(0);
    let plan: String = db
        .scalar(
            "SELECT operation_id::text FROM whizbang_operator.operations WHERE action = 'replay'",
        )
        .await;
    let held = "wh_dead_letters WHERE recovery_status = 2 AND operator_disposition = 2";
    assert_eq!(count_rows(&db, held).await, 1);

    compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(0);
    run_change(&db, &["operation", "cancel", &plan]).expect_status(0);

    assert_eq!(count_rows(&db, held).await, 1);
}

#[suite::test]
async fn a_message_that_becomes_ready_during_the_repair_stops_it() {
    let (db, id) = database_with_checkout("PAID").await;
    db.insert(Row::outbox().stream(id.parse().unwrap()).parked())
        .await;
    // This stands for an unpark that passed its guards just before the repair began.
    db.execute(
        "CREATE FUNCTION unpark() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
             'BEGIN UPDATE orders_svc.wh_outbox SET scheduled_for = NULL; RETURN NULL; END';
         CREATE TRIGGER unpark AFTER INSERT ON whizbang_operator.repairs EXECUTE FUNCTION unpark()",
    )
    .await;

    let refused = compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(6);

    assert_eq!(item_code(&refused), "moved");
    assert_eq!(count_rows(&db, "refunds").await, 0);
}

#[suite::test]
async fn the_migration_records_what_earlier_compensations_have_held() {
    let (db, id) = database_with_checkout("PAID").await;
    let letter = refund(DeadLetter::outbox_since_0_2624(), &id);
    let letter = db.insert(letter).await.to_string();
    compensate(&db, &path_config(), &id, &[]).expect_status(0);
    db.execute(
        "ALTER TABLE whizbang_operator.repairs DROP message_ids;
         DROP INDEX whizbang_operator.repairs_saga_id_idx;
         DELETE FROM whizbang_operator._sqlx_migrations WHERE version = 20",
    )
    .await;

    let migrate = ["migrate", "run", "--reason", "r", "--yes"];
    let migrate = Whizbang::new(&db).by_owner().args(migrate);
    migrate.run().expect_status(0);

    let refused = run_change(&db, &["dlq", "unhold", &letter]).expect_status(6);
    assert_eq!(item_code(&refused), "saga-closed");
}

#[suite::test]
async fn a_repair_names_the_messages_that_it_does_not_hold() {
    let (db, id) = database_with_checkout("PAID").await;
    let without_id = Row::outbox().stream(id.parse().unwrap());
    db.insert(without_id.message_type(REFUND_TYPE)).await;
    let shared = Uuid::now_v7();
    db.insert(refund(Row::outbox(), &id).stream(shared)).await;
    let beside_it = Row::outbox().message_type("Shop.Voucher, Shop");
    db.insert(beside_it.stream(shared)).await;
    db.execute(
        "CREATE FUNCTION react() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
             INSERT INTO orders_svc.wh_outbox (message_id, message_type, event_data, metadata, stream_id)
             VALUES (gen_random_uuid(), 'Shop.Payout, Shop', '{}', '{}', NEW.checkout);
             RETURN NULL;
         END $$;
         CREATE TRIGGER react AFTER INSERT ON refunds FOR EACH ROW EXECUTE FUNCTION react()",
    )
    .await;
    let warnings = |flags: &[&str]| {
        let output = compensate(&db, &path_config(), &id, flags).expect_status(0);
        output.json()["data"][0]["warnings"].to_string()
    };

    let before = warnings(&["--dry-run"]);
    let unheld = format!("can still run: Voucher in stream {shared}.");
    assert!(before.contains(&unheld), "{before}");

    let after = warnings(&[]);
    assert!(after.contains(&format!("Payout in stream {id}")), "{after}");
    let refunds = "SELECT count(*) FROM wh_outbox WHERE message_type LIKE '%Refund%'";
    assert_eq!(db.scalar::<i64>(refunds).await, 0, "both are held");
}
