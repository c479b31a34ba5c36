//! What `overview` counts, in each table and service.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{first_json_record, nested_row};
use crate::saga;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::row::Row;

/// One row of each state that a work row can be in, failed or not.
async fn insert_row_in_each_state(db: &TestDatabase, table: WorkTable) {
    let instance = db.insert(Row::live_instance()).await;
    for row in [
        table.row(),
        table.row().failed("boom").scheduled_in("-1m"),
        table.row().leased_by(instance, "5m"),
        table.row().leased_by(instance, "-5m"),
        table
            .row()
            .failed("boom")
            .attempts(10)
            .failures(10)
            .scheduled_in("5m"),
        table.row().scheduled_in("1h"),
        table.row().failed("boom").parked(),
        table
            .row()
            .failed("boom")
            .scheduled_in("5m")
            .processed("-1m"),
    ] {
        db.insert(row).await;
    }

    if table == WorkTable::Outbox && db.era() != Era::V0_962 {
        db.insert(
            table
                .row()
                .scheduled_in("1h")
                .column("coalesce_group", "daily"),
        )
        .await;
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn each_table_is_counted_by_the_state_of_its_rows(db: TestDatabase) {
    for table in WorkTable::ALL {
        insert_row_in_each_state(&db, table).await;
    }

    let overview = first_json_record(&db, "overview");

    for name in ["outbox", "inbox", "perspective"] {
        let counts = nested_row(&overview, "tables", "table", name);
        for (column, count) in [
            ("waiting", 3),
            ("leased", 1),
            ("retrying", 1),
            ("scheduled", 1),
            ("parked", 1),
            ("failed", 3),
            ("poison", 1),
        ] {
            assert_eq!(counts[column], count, "{name} {column}");
        }

        let coalescing = match name {
            "outbox" => json!(i32::from(db.era() != Era::V0_962)),
            _ => Value::Null,
        };
        assert_eq!(counts["coalescing"], coalescing, "{name}");
    }
}

#[suite::test(any_era)]
async fn overview_and_poison_list_agree_about_every_state(db: TestDatabase) {
    for table in WorkTable::ALL {
        insert_row_in_each_state(&db, table).await;
    }

    let all = Whizbang::new(&db)
        .args(["poison", "list", "--min-attempts", "0", "-o", "json"])
        .run()
        .json();
    let overview = first_json_record(&db, "overview");
    for name in ["outbox", "inbox", "perspective"] {
        let counts = nested_row(&overview, "tables", "table", name);
        for state in [
            "waiting",
            "leased",
            "retrying",
            "scheduled",
            "parked",
            "coalescing",
        ] {
            let rows = all["data"].as_array().unwrap().iter();
            let listed = rows
                .filter(|row| row["table"] == name && row["state"] == state)
                .count();
            assert_eq!(
                counts[state].as_u64().unwrap_or(0),
                listed as u64,
                "{name} {state}"
            );
        }
    }
}

#[suite::test(any_era)]
async fn dead_letters_and_instances_are_counted(db: TestDatabase) {
    for status in [0, 0, 2, 4, 42] {
        db.insert(DeadLetter::outbox().status(status)).await;
    }

    db.insert(Row::live_instance()).await;
    db.insert(Row::gone_instance()).await;
    db.insert(Row::gone_instance()).await;

    let overview = first_json_record(&db, "overview");

    for (status, count) in [
        ("will-be-retried", 2),
        ("needs-decision", 2),
        ("given-up", 1),
    ] {
        assert_eq!(
            nested_row(&overview, "dead_letters", "status", status)["count"],
            count,
            "{status}"
        );
    }

    assert_eq!(overview["instances_live"], 1);
    assert_eq!(overview["instances_gone"], 2);
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn overview_and_check_take_six_round_trips_at_most(db: TestDatabase) {
    for table in WorkTable::ALL {
        insert_row_in_each_state(&db, table).await;
        db.insert(table.dead_letter()).await;
    }

    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-2h")).await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;

    let park = ["park", &head.to_string(), "--reason", "test", "--yes"];

    Whizbang::new(&db).args(park).run().expect_status(0);
    for command in ["overview", "check"] {
        let proxy = Proxy::new(&db);
        Whizbang::new(&db)
            .env("WHIZBANG_DATABASE_URL", proxy.url())
            .args([command])
            .run();
        let trips = proxy.round_trips();
        assert!((1..=6).contains(&trips), "{command}: {trips} round trips");
    }
}

#[suite::test(era(V0_1024))]
async fn several_services_have_a_record_each(db: TestDatabase) {
    db.execute(
        "CREATE SCHEMA billing_svc;
         DO $$ DECLARE name text; BEGIN
             FOR name IN SELECT relname
               FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                         WHERE n.nspname = 'orders_svc' AND c.relkind = 'r'
             LOOP EXECUTE format('CREATE TABLE billing_svc.%I (LIKE orders_svc.%I INCLUDING ALL)',
               name, name); END LOOP;
         END $$;
         INSERT INTO billing_svc.wh_outbox (message_id, message_type, event_data, metadata, status,
           attempts)
             VALUES (gen_random_uuid(), 'B', '{}', '{}', 32769, 10)",
    )
    .await;

    db.insert(Row::outbox().attempts(11).failed("boom")).await;
    let report = |args: &[&str]| {
        Whizbang::new(&db)
            .args(args)
            .args(["--all-schemas", "-o", "json"])
            .run()
            .json()
    };

    for command in [&["overview"][..], &["backlog"], &["poison", "histogram"]] {
        let report = report(command);
        let services: Vec<_> = report["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|row| row["service"].clone())
            .collect();
        assert_eq!(services, ["billing_svc", "orders_svc"], "{command:?}");
    }

    // The services share one order, and the next page continues in the other service.
    let page = report(&["poison", "list", "--limit", "1"]);
    assert_eq!(page["data"][0]["service"], "orders_svc");

    let next = report(&[
        "poison",
        "list",
        "--after",
        page["page"]["next"].as_str().unwrap(),
    ]);
    assert_eq!(next["data"][0]["service"], "billing_svc");
    assert_eq!(next["data"][1], Value::Null);

    let table = Whizbang::new(&db)
        .args(["overview", "--all-schemas"])
        .run()
        .expect_status(0)
        .stdout;
    assert!(
        table.lines().any(|line| line.starts_with("billing_svc "))
            && table.contains("poison list --schema billing_svc"),
        "{table}"
    );
}

#[suite::test]
async fn a_count_is_a_lower_bound_only_if_something_could_not_be_read() {
    let db = saga::database().await;
    let stuck = saga::checkout(1, "PAYING").times("-2h", "-2h");
    stuck.insert(&db).await;
    saga::checkout(2, "COMPENSATION_FAILED").insert(&db).await;
    let overview = || Whizbang::new(&db).config(saga::CONFIG).args(["overview"]);

    let complete = overview().run();
    assert!(!complete.stdout.to_lowercase().contains("at least"));

    db.execute("DROP TABLE orders_svc.wh_per_returns").await;
    let partial = overview().run();
    partial.assert_stdout_contains("At least 1 other saga is stuck");
    partial.assert_stdout_contains("At least 1 compensation failed");
}
