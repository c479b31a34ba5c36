//! `poison`: poison candidates and failed work rows.

mod crash_loop;
mod filters;
mod histogram;
mod list;
mod screens;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

fn poison(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(["poison"]).args(args).run()
}

fn list_ids(db: &TestDatabase, args: &[&str]) -> Vec<String> {
    let output = poison(db, &[&["list", "-o", "ids"], args].concat()).expect_status(0);
    output.stdout.lines().map(str::to_owned).collect()
}

fn listed_row(db: &TestDatabase, id: Uuid, args: &[&str]) -> Value {
    let report = poison(db, &[&["list", "-o", "json"], args].concat())
        .expect_status(0)
        .json();
    let rows = report["data"].as_array().unwrap();

    rows.iter()
        .find(|row| row["message_id"] == json!(id))
        .cloned()
        .unwrap_or_else(|| panic!("{report:#}"))
}

/// Returns each group of the histogram with its count, in the order shown.
fn fetch_histogram(db: &TestDatabase, args: &[&str]) -> Vec<(Value, i64)> {
    let report = poison(db, &[&["histogram", "-o", "json"], args].concat())
        .expect_status(0)
        .json();
    let rows = report["data"].as_array().unwrap();
    rows.iter()
        .map(|row| (row["group"].clone(), row["count"].as_i64().unwrap()))
        .collect()
}
