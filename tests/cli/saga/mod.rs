//! `saga`. The tests configure one kind of saga in a plain table and one in a jsonb projection.

use serde_json::Value;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};

mod complete;
mod library;
mod list;
mod probe;
mod recheck;
pub mod repair;
mod replay;
mod report;
mod screens;
mod show;
mod stuck;

/// A checkout in a plain table of the service, and a return in a projection. Tests edit this text
/// with `replace`, so its line breaks matter.
pub const CONFIG: &str = r#"
[saga.checkout]
query = """
SELECT id AS saga_id, state, version, started_at, updated_at, deadline, progress, amount, currency
  FROM checkouts -- all of them
"""
terminal = ["COMPLETED", "FAILED", "COMPENSATED"]
succeeded = ["COMPLETED"]
compensating = ["COMPENSATING"]
compensation_failed = ["COMPENSATION_FAILED"]
dead_end = ["ON_HOLD"]
sla = "30m"
no_progress = "10m"
messages = "stream"
steps = "SELECT step, done, at FROM checkout_steps WHERE checkout = $1::uuid ORDER BY at"
expected_steps = ["RESERVED", "PAID", "SHIPPED"]

[saga.checkout.probes.payment]
sql = "SELECT count(*) > 0 AS durable, count(*) < 2 AS unique, count(*) AS captures FROM captures WHERE checkout = $1::uuid"

[saga.return]
query = """
SELECT data->>'ReturnId' AS saga_id, data->>'State' AS state, \
       (data->>'StartedAt')::timestamptz AS started_at,
       (data->>'Done')::boolean AS terminal, data->'Total' AS amount, data->>'Currency' AS currency
  FROM wh_per_returns;
"""
"#;

/// Creates the saga tables without rows, and an instance that stays alive, because nothing is repaired otherwise.
pub async fn create_tables(db: &TestDatabase) {
    db.execute(
        "CREATE TABLE orders_svc.checkouts (id uuid PRIMARY KEY, state text, version bigint,
           started_at timestamptz,
             updated_at timestamptz, deadline timestamptz, progress text, amount numeric,
               currency text);
         CREATE TABLE orders_svc.checkout_steps (checkout uuid, step text, done boolean,
           at timestamptz);
         CREATE TABLE orders_svc.captures (checkout uuid, amount numeric);
         CREATE TABLE orders_svc.wh_per_returns (stream_id uuid, data jsonb)",
    )
    .await;
    db.insert(Row::live_instance()).await;
    db.execute(
        "UPDATE orders_svc.wh_service_instances SET last_heartbeat_at = now() + interval '1 day'",
    )
    .await;
}

/// A database with the saga tables on the newest schema. Era-specific behaviour has its own tests.
pub async fn database() -> TestDatabase {
    let db = TestDatabase::new(Era::StandAlone).await;
    create_tables(&db).await;
    db
}

pub struct Checkout {
    id: String,
    columns: Vec<(&'static str, String)>,
}

/// Builds a checkout whose id ends in `n`. It started five minutes ago and was updated a minute
/// ago.
pub fn checkout(n: u32, state: &str) -> Checkout {
    let checkout = Checkout {
        id: checkout_id(n),
        columns: Vec::new(),
    };

    checkout
        .with("state", state)
        .with("started_at", &time("-5m"))
        .with("updated_at", &time("-1m"))
}

pub fn checkout_id(n: u32) -> String {
    format!("0198c9a4-0000-7000-8000-{n:012}")
}

impl Checkout {
    pub fn with(mut self, column: &'static str, value: &str) -> Self {
        self.columns.retain(|(name, _)| *name != column);
        self.columns.push((column, value.to_owned()));
        self
    }

    /// Sets the start and update times.
    pub fn times(self, started_at: &str, updated_at: &str) -> Self {
        self.with("started_at", &time(started_at))
            .with("updated_at", &time(updated_at))
    }

    /// Leaves a column NULL.
    pub fn without(mut self, column: &'static str) -> Self {
        self.columns.retain(|(name, _)| *name != column);
        self
    }

    pub async fn insert(self, db: &TestDatabase) -> String {
        let names: Vec<&str> = self.columns.iter().map(|(name, _)| *name).collect();
        let values: Vec<String> = self
            .columns
            .iter()
            .map(|(_, value)| format!("'{value}'"))
            .collect();
        db.execute(&format!(
            "INSERT INTO orders_svc.checkouts (id, {}) VALUES ('{}', {})",
            names.join(", "),
            self.id,
            values.join(", ")
        ))
        .await;

        self.id
    }
}

pub fn saga(db: &TestDatabase, args: &[&str]) -> Output {
    saga_with(db, CONFIG, args)
}

/// As [`saga`], with another configuration.
pub fn saga_with(db: &TestDatabase, config: &str, args: &[&str]) -> Output {
    Whizbang::new(db)
        .config(config)
        .args(["saga"])
        .args(args)
        .run()
}

pub fn rows(output: &Output) -> Vec<Value> {
    output.json()["data"].as_array().unwrap().clone()
}
