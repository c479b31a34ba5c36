//! `overview` and `backlog`.

mod agreement;
mod backlog;
mod blocked_streams;
mod counts;
mod needs;
mod suggestions;
mod verdict;

use serde_json::Value;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

fn json_output(db: &TestDatabase, command: &str) -> Output {
    Whizbang::new(db)
        .args([command, "-o", "json"])
        .run()
        .expect_status(0)
}

fn first_json_record(db: &TestDatabase, command: &str) -> Value {
    json_output(db, command).json()["data"][0].clone()
}

fn nested_row(record: &Value, nested: &str, key: &str, value: &str) -> Value {
    let rows = record[nested].as_array().unwrap();
    rows.iter()
        .find(|row| row[key] == value)
        .cloned()
        .unwrap_or(Value::Null)
}

fn run_overview(db: &TestDatabase) -> Output {
    Whizbang::new(db).args(["overview"]).run().expect_status(0)
}
