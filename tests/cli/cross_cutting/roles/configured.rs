//! The printed grants cover the SQL of configured sagas and invariants.

use serde_json::Value;

use super::{OPERATOR, READER, Role};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

const SAGA: &str = "0198c9a4-0000-7000-8000-000000000001";

const CONFIG: &str = r#"
[saga.trip]
query = "SELECT id AS saga_id, state, version, started_at, updated_at FROM open_trips"
terminal = ["DONE", "COMPENSATED"]
sla = "30m"
settle = "1ms"
messages = "stream"

[saga.trip.probes.payment]
sql = "SELECT billing.is_charged($1::uuid) AS durable"

[saga.trip.compensate]
sql = """
WITH refund AS (DELETE FROM billing.charges WHERE trip = $1::uuid),
     log AS (INSERT INTO billing."Refunds" (trip, key) VALUES ($1::uuid, $2))
UPDATE trips SET state = 'COMPENSATED', version = version + 1, updated_at = now()
WHERE id = $1::uuid
"""

[[invariant]]
name = "charged-twice"
query = """
SELECT trip AS saga_id FROM -- One row for each charge, not from billing.cards.
billing.ledger GROUP BY trip HAVING count(*) > 1
"""
"#;

/// Creates a database with a stuck saga behind a view, whose tables and function are in another
/// schema.
async fn database() -> TestDatabase {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::live_instance()).await;
    db.execute(&format!(
        r#"CREATE TABLE trips
               (id uuid, state text, version bigint, started_at timestamptz,
                updated_at timestamptz);
           CREATE VIEW open_trips AS SELECT * FROM trips;
           CREATE SCHEMA billing;
           CREATE TABLE billing.charges (trip uuid);
           CREATE TABLE billing.ledger (trip uuid);
           CREATE TABLE billing."Refunds" (id serial, trip uuid, key text);
           CREATE TABLE billing.cards (number text);
           CREATE FUNCTION billing.is_charged(uuid) RETURNS boolean LANGUAGE sql
               AS 'SELECT EXISTS (SELECT FROM billing.charges WHERE trip = $1)';
           REVOKE EXECUTE ON FUNCTION billing.is_charged FROM PUBLIC;
           INSERT INTO trips
               VALUES ('{SAGA}', 'PAID', 1, now() - interval '3h', now() - interval '2h');
           INSERT INTO billing.charges VALUES ('{SAGA}')"#
    ))
    .await;

    db
}

#[suite::test]
async fn an_operator_can_check_replay_and_repair() {
    let db = database().await;
    let operator = Role::new(&db, CONFIG, OPERATOR).await;
    assert_eq!(operator.doctor_complaints(), [] as [Value; 0]);

    operator
        .run(&["invariant", "check", "charged-twice"])
        .expect_status(0);

    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    operator
        .run_change(&[
            "replay",
            "--assume-own",
            "--allow-lossy",
            "--allow-out-of-order",
            &letter,
        ])
        .expect_status(0);

    operator
        .run_change(&["saga", "compensate", SAGA])
        .expect_status(0);
    let repaired_sql =
        r#"SELECT state || ' ' || (SELECT count(*) FROM billing."Refunds") FROM trips"#;
    assert_eq!(db.scalar::<String>(repaired_sql).await, "COMPENSATED 1");
}

#[suite::test]
async fn a_reader_gets_only_what_the_queries_read() {
    let db = database().await;
    let reader = Role::new(&db, CONFIG, READER).await;

    assert_eq!(
        reader.run(&["saga", "show", SAGA]).expect_status(0).json()["data"][0]["state"],
        "PAID"
    );

    let granted_sql = format!(
        "SELECT string_agg(privilege_type || ' ' || table_name, ', ' ORDER BY table_name)
          FROM information_schema.table_privileges
         WHERE grantee = '{}' AND table_schema <> 'whizbang_operator'
           AND table_name NOT LIKE 'wh\\_%'",
        reader.name
    );
    assert_eq!(
        db.scalar::<String>(&granted_sql).await,
        "SELECT charges, SELECT ledger, SELECT open_trips"
    );
}

#[suite::test]
async fn doctor_prints_the_grants_that_a_new_saga_needs() {
    let db = database().await;
    let operator = Role {
        config: CONFIG,
        ..Role::new(&db, "", OPERATOR).await
    };
    operator.apply_doctor_grants();

    operator
        .run_change(&["saga", "compensate", SAGA])
        .expect_status(0);
}
