//! The pending messages of a saga are held during its repair.

use uuid::Uuid;

use super::{
    compensate, count_rows, create_refunds_table, database_with_checkout, insert_captured_checkout,
    item_code, kill_while_holding_messages, sql_compensation_config, state_of_repair,
};
use crate::saga::{checkout_id, create_tables, rows};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test]
async fn a_leased_message_stops_the_repair() {
    let (db, id) = database_with_checkout("PAID").await;
    let stream: Uuid = id.parse().unwrap();
    let instance = db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().stream(stream)).await;
    db.insert(Row::inbox().stream(stream).leased_by(instance, "5m"))
        .await;

    let before = db.checksum_wh_tables().await;
    assert_eq!(
        item_code(&compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(6)),
        "leased"
    );
    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(count_rows(&db, "refunds").await, 0);
}

#[suite::test]
async fn held_messages_are_released_if_the_repair_is_not_made() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("PAID").await;
    let stream: Uuid = id.parse().unwrap();
    let row = db.insert(Row::outbox().stream(stream).at("-1h")).await;
    db.insert(DeadLetter::outbox().stream(stream)).await;

    // A replayed message stays linked to its dead letter, even after it is held and released.
    let dead = db
        .insert(DeadLetter::outbox().stream(stream))
        .await
        .to_string();
    let replay = [
        "replay",
        &dead,
        "--allow-out-of-order",
        "--reason",
        "r",
        "--yes",
    ];
    Whizbang::new(&db).args(replay).run().expect_status(0);

    let before = db.checksum_wh_tables().await;
    // Someone else advances the saga between the probes and the effect.
    let moves = "CREATE FUNCTION orders_svc.moves() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                     UPDATE orders_svc.checkouts SET version = 4; RETURN NULL; END $$;
                 CREATE TRIGGER moves AFTER DELETE ON orders_svc.wh_outbox FOR EACH STATEMENT
                   EXECUTE FUNCTION orders_svc.moves()";
    db.execute(moves).await;

    let output = compensate(&db, &sql_compensation_config(), &id, &["--again"]).expect_status(6);
    assert_eq!(item_code(&output), "moved", "{}", output.stdout);
    screens.add_field(&output, "/data/0/message");
    assert_eq!(count_rows(&db, "refunds").await, 0);
    assert_eq!(state_of_repair(&db).await.as_str(), "refused");
    assert_eq!(
        count_rows(&db, &format!("wh_outbox WHERE message_id = '{row}'")).await,
        1
    );

    let after = db.checksum_wh_tables().await;
    assert_eq!(
        after["orders_svc.wh_outbox"],
        before["orders_svc.wh_outbox"]
    );
    assert_eq!(
        after["orders_svc.wh_dead_letters"],
        before["orders_svc.wh_dead_letters"]
    );
}

#[suite::test(quick, any_era)]
async fn the_pending_messages_of_a_saga_are_held_before_it_is_compensated(db: TestDatabase) {
    create_tables(&db).await;
    create_refunds_table(&db).await;
    let id = insert_captured_checkout(&db, 1, "PAID").await;
    let stream: Uuid = checkout_id(1).parse().unwrap();
    db.insert(Row::outbox().stream(stream)).await;
    db.insert(Row::inbox().stream(stream)).await;

    let other = db.insert(Row::outbox()).await;

    compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(0);

    let pending =
        |table: &str| format!("{table} WHERE stream_id = '{stream}' AND processed_at IS NULL");
    assert_eq!(count_rows(&db, &pending("wh_outbox")).await, 0);

    let held = format!("wh_dead_letters WHERE stream_id = '{stream}' AND operator_disposition = 2");
    assert_eq!(count_rows(&db, &held).await, 2);
    assert_eq!(
        count_rows(&db, &format!("wh_outbox WHERE message_id = '{other}'")).await,
        1
    );
}

#[suite::test]
async fn a_repair_interrupted_while_holding_messages_is_resumed() {
    let (db, id) = database_with_checkout("PAID").await;
    kill_while_holding_messages(&db, &id, &[]).await;

    let output = compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(0);

    let held = rows(&output)[0]["after"]["held_by"]
        .as_array()
        .unwrap()
        .len();
    assert_eq!(held, 1);
    assert_eq!(count_rows(&db, "refunds").await, 1);
    assert_eq!(count_rows(&db, "wh_outbox").await, 0);
}

#[suite::test]
async fn an_abandoned_repair_releases_its_held_messages() {
    let (db, id) = database_with_checkout("PAID").await;
    let row = kill_while_holding_messages(&db, &id, &[]).await;
    let silent =
        sql_compensation_config().replace("count(*) > 0 AS durable", "NULL::boolean AS durable");

    assert_eq!(
        item_code(&compensate(&db, &silent, &id, &[]).expect_status(6)),
        "not-proved"
    );
    assert_eq!(state_of_repair(&db).await, "refused");
    assert_eq!(
        count_rows(&db, &format!("wh_outbox WHERE message_id = '{row}'")).await,
        1
    );
}
