//! `migrate --stand-alone`: creates or takes over the schema of a service.

use uuid::Uuid;

use super::{is_up_to_date, migrate, psql, run};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::release::Release;
use crate::support::screens::Screens;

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

/// Copies the service's rows to tables outside its schema.
async fn copy_rows(db: &TestDatabase) -> Vec<String> {
    let tables: Vec<String> = db
        .scalar(
            "SELECT array_agg(relname::text) FROM pg_class
             WHERE relnamespace = 'orders'::regnamespace AND relkind = 'r'",
        )
        .await;

    db.execute("CREATE SCHEMA kept").await;
    for table in &tables {
        db.execute(&format!(
            "CREATE TABLE kept.of_{table} AS SELECT to_jsonb(row) AS row FROM orders.{table} AS row"
        ))
        .await;
    }

    tables
}

/// Counts the copied rows that are now missing or changed.
async fn count_lost_rows(db: &TestDatabase, table: &str) -> i64 {
    let rows = match table {
        "wh_inbox" => {
            "SELECT to_jsonb(i) || to_jsonb(s) AS row \
             FROM orders.wh_inbox i JOIN orders.wh_inbox_state s USING (message_id)"
        }
        _ => &format!("SELECT to_jsonb(t) AS row FROM orders.{table} AS t"),
    };

    let sql = format!(
        "SELECT count(*) FROM (
         SELECT row FROM kept.of_{table}
         EXCEPT ALL
         SELECT (SELECT jsonb_object_agg(key, value) FROM jsonb_each(now.row) WHERE known.row ? key)
           FROM ({rows}) AS now, (SELECT row FROM kept.of_{table} LIMIT 1) AS known) AS lost"
    );
    db.scalar(&sql).await
}

#[suite::test]
async fn the_stand_alone_schema_of_0_1_0_is_taken_over_with_its_data() {
    let mut screens = Screens::new();
    for by_plan in [false, true] {
        let db = TestDatabase::from_release(Release::FIRST).await;
        db.execute(
            "INSERT INTO orders.wh_receptor_processing (id, event_id, receptor_name, stream_id)
             SELECT event_id, event_id, 'kept', stream_id FROM orders.wh_event_store LIMIT 1",
        )
        .await;

        let tables = copy_rows(&db).await;
        let before = db.checksum_wh_tables().await;

        db.execute("UPDATE orders.wh_service_instances SET last_heartbeat_at = now()")
            .await;
        let refused = run(&db, &["--stand-alone"]).expect_status(6).json();
        assert_eq!(refused["data"][0]["code"], "instances-alive", "{refused}");

        db.execute(
            "UPDATE orders.wh_service_instances i
               SET last_heartbeat_at = (row ->> 'last_heartbeat_at')::timestamptz
             FROM kept.of_wh_service_instances WHERE row ->> 'instance_id' = i.instance_id::text",
        )
        .await;

        let preview = run(&db, &["--stand-alone", "--dry-run"]).expect_status(0);
        screens.add_field(&preview, "/data/0/message");
        assert_eq!(before, db.checksum_wh_tables().await);

        if by_plan {
            let plan = migrate(&db, &["plan", "--stand-alone"]).expect_status(0);
            psql(&db, &plan.stdout).expect_status(0);
        } else {
            run(&db, &["--stand-alone"]).expect_status(0);
        }

        for table in &tables {
            assert_eq!(count_lost_rows(&db, table).await, 0, "{table}");
        }

        let again = run(&db, &["--stand-alone"]).expect_status(0).json();
        assert_eq!(again["summary"]["matched"], 0, "{again}");

        // The adopted schema works like a newly created one.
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
