//! What protects a saga after its compensation.

use serde_json::json;

use super::quiet::{change, insert_sagas, quiet_config, ship};
use super::reconcile;
use crate::saga::rows;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

/// Moves the compensations and the last check into the past.
pub(super) async fn pass_days(db: &TestDatabase, days: u32) {
    db.execute(&format!(
        "ALTER TABLE whizbang_operator.repairs DISABLE TRIGGER repairs_are_done_once;
         UPDATE whizbang_operator.repairs SET changed_at = changed_at - interval '{days} days';
         UPDATE whizbang_operator.invariant_checks SET checked_at = checked_at - interval '{days} days'"
    ))
    .await;
}

#[suite::test(full, era(StandAlone))]
async fn a_late_step_or_a_second_refund_is_a_critical_finding(db: TestDatabase) {
    let mut screens = Screens::new();
    let [shipped_late, refunded_twice, shipped_before, too_old] = insert_sagas(&db).await;
    ship(&db, shipped_before).await;
    for saga in [shipped_late, refunded_twice, shipped_before, too_old] {
        change(&db, &format!("saga compensate {saga}")).expect_status(0);
    }

    let config = quiet_config();
    let find = async |config: &str| {
        reconcile(&db, config, &[]).expect_status(0);
        let sql = "SELECT ARRAY(SELECT saga_id::uuid FROM whizbang_operator.findings
                                WHERE state = 'open' AND severity = 'critical' ORDER BY 1)";
        db.scalar::<Vec<uuid::Uuid>>(sql).await
    };
    assert!(find(&config).await.is_empty());

    ship(&db, shipped_late).await;
    db.execute(&format!(
        "INSERT INTO captures VALUES ('{refunded_twice}', -12.50)"
    ))
    .await;
    assert!(find(&config).await.is_empty(), "it was probed today");

    pass_days(&db, 1).await;
    assert_eq!(find(&config).await, [shipped_late, refunded_twice]);
    let program = Whizbang::new(&db).config(&config);
    screens.add(&program.args(["reconcile", "checkout"]).run());

    let silent = config.replace("count(*) > 0 AS durable", "NULL AS durable");
    db.execute("DELETE FROM captures").await;
    assert_eq!(find(&silent).await, [shipped_late]);

    pass_days(&db, 6).await;
    assert_eq!(find(&config).await, [shipped_late]);
    pass_days(&db, 1).await;
    ship(&db, too_old).await;
    assert_eq!(find(&config).await, [shipped_late]);
}

#[suite::test(era(StandAlone))]
async fn a_filter_never_runs_a_message_that_a_compensation_has_held(db: TestDatabase) {
    let [completed, refunded] = insert_sagas(&db).await;
    let letter = |saga| DeadLetter::outbox_since_0_2624().stream(saga);
    let receipt = db.insert(letter(completed)).await;
    let shipment = db.insert(letter(refunded)).await;
    db.execute(&format!(
        "UPDATE checkouts SET state = 'COMPLETED' WHERE id = '{completed}'"
    ))
    .await;
    change(&db, &format!("dlq hold {receipt}")).expect_status(0);
    change(&db, &format!("saga compensate {refunded}")).expect_status(0);

    let flags = "--include-closed-sagas --allow-unknown-order";
    change(&db, &format!("replay --status on-hold {flags}")).expect_status(3);
    change(&db, "dlq unhold --status on-hold --include-closed-sagas").expect_status(6);
    let queued: Vec<uuid::Uuid> = db
        .scalar("SELECT array_agg(stream_id) FROM wh_outbox")
        .await;
    assert_eq!(queued, [completed]);

    let by_id = change(&db, &format!("replay {shipment} {flags} -o json")).expect_status(0);
    assert_eq!(rows(&by_id)[0]["result"], json!("done"));
}
