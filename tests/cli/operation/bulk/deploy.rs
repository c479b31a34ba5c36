//! The service is redeployed during a large operation.

use std::time::Duration;

use super::{
    assert_audit_has_items, change_command, count_requeued, insert_dead_letters, plan_replay,
    resume_command, totals,
};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::operator;
use crate::support::upgrade::upgrade_sql;

/// The script that upgrades the service, and gives the operator the grants for the new era.
async fn deploy_script(db: &TestDatabase, to: Era) -> String {
    let upgraded = TestDatabase::new(to).await;
    let grants = operator::print_grants(upgraded.cluster(), upgraded.name(), "")
        .expect_status(0)
        .stdout;
    let upgrade = upgrade_sql(db, to).await;

    // If the deploy deadlocks with a chunk, the chunk is the one that gives way.
    let patience = "SET lock_timeout = '60s'; SET deadlock_timeout = '60s'";
    format!("{patience}; {upgrade}{grants}")
}

async fn assert_bodies_match_dead_letters(db: &TestDatabase) {
    for table in ["wh_outbox", "wh_inbox"] {
        let differing: i64 = db
            .scalar(&format!(
                "SELECT count(*) FROM {table} AS w
                 JOIN wh_dead_letters AS d ON d.source_id = w.message_id
                   AND d.source_table = '{table}'
                 WHERE w.event_data::text IS DISTINCT FROM (d.envelope -> 'event_data')::text"
            ))
            .await;
        assert_eq!(differing, 0, "{table}");
    }
}

#[suite::test(era(V0_1024))]
async fn the_next_era_arrives_in_the_middle_of_a_replay(db: TestDatabase) {
    let deploy = deploy_script(&db, Era::V0_2603).await;
    insert_dead_letters(&db, 50).await;

    for _ in 0..30 {
        db.insert(DeadLetter::inbox().message_type("Bulk.Placed"))
            .await;
    }

    let operation = plan_replay(&db);
    let mut run = resume_command(&db, &operation)
        .args(["--rate", "40/s"])
        .spawn();
    while db
        .scalar::<i64>("SELECT count(*) FROM wh_dead_letters WHERE recovered_at IS NOT NULL")
        .await
        < 20
    {
        assert!(run.is_running());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    db.execute(&deploy).await;
    assert!(run.is_running(), "the deploy came too late to say anything");
    assert_eq!(totals(&run.wait().expect_status(0)), [80, 80, 0, 0, 0]);

    // Rows have their state row whether they were inserted before or after the deploy.
    let inbox: i64 = db.scalar("SELECT count(*) FROM wh_inbox").await;
    let states: i64 = db.scalar("SELECT count(*) FROM wh_inbox_state").await;
    assert_eq!((inbox, states), (30, 30));

    assert_bodies_match_dead_letters(&db).await;
    assert_audit_has_items(&db, 80).await;
}

#[suite::test(era(V0_2603))]
async fn a_service_with_another_recovery_arrives_in_the_middle_of_a_replay(db: TestDatabase) {
    let deploy = deploy_script(&db, Era::StandAlone).await;
    insert_dead_letters(&db, 50).await;

    let operation = plan_replay(&db);
    let mut run = resume_command(&db, &operation)
        .args(["--rate", "40/s"])
        .spawn();
    while count_requeued(&db).await.1 < 20 {
        assert!(run.is_running());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    db.execute(&deploy).await;
    assert!(run.is_running(), "the deploy came too late to say anything");
    assert_eq!(totals(&run.wait().expect_status(0)), [50, 50, 0, 0, 0]);
    assert_eq!(count_requeued(&db).await, (50, 50));

    let linked_sql = "SELECT count(*)
                        FROM wh_outbox JOIN wh_dead_letters
                        ON dead_letter_id = recovered_from_dead_letter_id
                      WHERE recovery_status = 1";
    let linked: i64 = db.scalar(linked_sql).await;
    assert!((1..=30).contains(&linked), "{linked} after the deploy");

    assert_bodies_match_dead_letters(&db).await;
    assert_audit_has_items(&db, 50).await;

    // One operation, whose items were requeued in two ways.
    change_command(&db, &["operation", "undo", &operation, "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(count_requeued(&db).await, (0, 0));
}

#[suite::test(era(V0_1024))]
async fn an_unmappable_schema_stops_the_run_between_chunks(db: TestDatabase) {
    insert_dead_letters(&db, 40).await;
    let operation = plan_replay(&db);
    db.execute("ALTER TABLE wh_outbox RENAME COLUMN event_data TO payload")
        .await;

    let stopped = resume_command(&db, &operation).run().expect_status(7);
    stopped.assert_stderr_contains("operation resume");
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);

    db.execute("ALTER TABLE wh_outbox RENAME COLUMN payload TO event_data")
        .await;
    assert_eq!(
        totals(&resume_command(&db, &operation).run().expect_status(0)),
        [40, 40, 0, 0, 0]
    );

    assert_bodies_match_dead_letters(&db).await;
    assert_audit_has_items(&db, 40).await;
    change_command(&db, &["operation", "cancel", &operation])
        .run()
        .expect_status(6);
}
