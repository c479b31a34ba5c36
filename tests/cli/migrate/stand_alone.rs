//! `migrate --stand-alone`: creates the schema of a service.

use uuid::Uuid;

use super::{is_up_to_date, migrate, psql, run};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::release::Release;

#[suite::test]
async fn psql_can_run_a_stand_alone_plan() {
    let db = TestDatabase::empty().await;
    let plan = migrate(&db, &["plan", "--stand-alone", "--schema", "Odd \"name"]).expect_status(0);
    psql(&db, &plan.stdout).expect_status(0);
    assert!(is_up_to_date(&db));

    Whizbang::new(&db)
        .args(["dlq", "list"])
        .run()
        .expect_status(0);
}

#[suite::test(quick)]
async fn a_stand_alone_run_serves_an_empty_database() {
    for schema in ["public", "odd name"] {
        let db = TestDatabase::empty().await;
        run(&db, &["--stand-alone", "--schema", schema]).expect_status(0);
        let service: String = db
            .scalar("SELECT service FROM whizbang_operator.operations")
            .await;
        assert_eq!(service, schema);

        Whizbang::new(&db)
            .args(["dlq", "list"])
            .run()
            .expect_status(0);
    }
}

#[suite::test(era(V0_1024))]
async fn a_stand_alone_run_is_refused_where_a_whizbang_table_exists(db: TestDatabase) {
    let before = db.checksum_wh_tables().await;

    let refused = run(&db, &["--stand-alone", "--schema", "another"])
        .expect_status(6)
        .json();
    assert_eq!(
        refused["data"][0]["code"], "whizbang-tables-exist",
        "{refused}"
    );
    assert_eq!(before, db.checksum_wh_tables().await);
    assert!(
        db.scalar::<bool>("SELECT to_regnamespace('another') IS NULL")
            .await
    );

    let recorded: String = db
        .scalar("SELECT string_agg(state, ',') FROM whizbang_operator.operations")
        .await;
    assert_eq!(recorded, "refused");

    // A schema that a service migrates itself is not taken over either.
    migrate(&db, &["plan", "--stand-alone"]).expect_status(6);
}

#[suite::test]
async fn a_stand_alone_schema_of_an_earlier_version_stays_as_it_is() {
    let list_objects = "SELECT md5(string_agg(definition, '' ORDER BY definition)) FROM (
         SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'orders'::regnamespace
         UNION ALL
         SELECT table_name || column_name FROM information_schema.columns
         WHERE table_schema = 'orders') AS objects (definition)";

    for by_plan in [false, true] {
        let db = TestDatabase::from_release(Release::FIRST).await;
        db.execute("UPDATE orders.wh_service_instances SET last_heartbeat_at = now()")
            .await;
        let objects: String = db.scalar(list_objects).await;
        let rows = db.checksum_wh_tables().await;

        if by_plan {
            let plan = migrate(&db, &["plan", "--stand-alone"]).expect_status(0);
            psql(&db, &plan.stdout).expect_status(0);
        } else {
            run(&db, &["--stand-alone"]).expect_status(0);
        }

        assert_eq!(db.scalar::<String>(list_objects).await, objects);
        assert_eq!(db.checksum_wh_tables().await, rows);
        let again = run(&db, &["--stand-alone"]).expect_status(0).json();
        assert_eq!(again["summary"]["matched"], 0, "{again}");

        let letter: Uuid = db
            .scalar(
                "SELECT dead_letter_id FROM orders.wh_dead_letters
                 WHERE source_table = 'wh_outbox' AND recovery_status = 0
                 ORDER BY dead_letter_id DESC LIMIT 1",
            )
            .await;
        let args = ["replay", "--allow-out-of-order", "--yes", "--reason", "x"];
        Whizbang::new(&db)
            .args(args)
            .args([letter.to_string()])
            .run()
            .expect_status(0);

        Whizbang::new(&db)
            .args(["audit", "verify"])
            .run()
            .expect_status(0);
    }
}
