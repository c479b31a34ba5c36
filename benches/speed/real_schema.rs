//! The schema of a real service, which the read-only benchmarks can use instead of our own.
//!
//! `WHIZBANG_BENCH_SCHEMA` names the output of
//! `pg_dump --schema-only --no-owner --no-privileges --schema=NAME`, for Whizbang 0.4521.0 or later.

use std::sync::LazyLock;

/// Stands for the dump where an era is expected.
pub const ERA: &str = "real";

pub struct Dump {
    pub path: String,
    /// The name of the service's schema, as SQL.
    pub schema: String,
}

pub static DUMP: LazyLock<Option<Dump>> = LazyLock::new(|| {
    let path = std::env::var("WHIZBANG_BENCH_SCHEMA").ok()?;
    let text = std::fs::read_to_string(&path).unwrap();

    let mut tables = text
        .lines()
        .filter_map(|line| line.strip_prefix("CREATE TABLE "));
    let Some(schema) = tables.find_map(|table| table.strip_suffix(".wh_outbox (")) else {
        panic!("{path} has no table wh_outbox");
    };
    let schema = schema.to_owned();
    Some(Dump { path, schema })
});

/// Returns the eras to measure: the dump if there is one, and otherwise these.
pub fn eras_or(eras: &'static [&'static str]) -> &'static [&'static str] {
    if DUMP.is_some() { &[ERA] } else { eras }
}
