//! Fills a database with a small copy of the benchmark's outage.

use super::database::{SCHEMA, TestDatabase};

/// The size of the outbox. There are a tenth as many streams and dead letters.
pub const ROWS: u32 = 4_000;
pub const HOT_STREAM: &str = "019b0000-0000-7000-8000-000000000001";

/// `benches/sql/outage.sql` describes the shapes.
pub fn fill(db: &TestDatabase, shape: &str) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/sql/outage.sql");
    // The script vacuums, so it has to leave the transaction that psql has begun.
    db.psql(&format!(
        "COMMIT; SET search_path = {SCHEMA}; SET bench.rows = {ROWS}; SET bench.shape = {shape};
         \\i '{script}'"
    ))
    .expect_status(0);
}
