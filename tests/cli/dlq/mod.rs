//! `whizbang dlq`, with a file for each subcommand or rule.

mod campaigns;
mod diff;
mod dispositions;
mod due;
mod edit;
mod export;
mod generations;
mod groups;
mod histogram;
mod import;
mod list;
mod new_errors;
mod notes;
mod purge;
mod replaced;
mod screen_words;
mod screens;
mod settled_by_maintenance;
mod show;
mod statuses;
mod sweep;
mod time_order;
mod totals;
mod troubled;

use serde_json::Value;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).run()
}

fn data_rows(output: &Output) -> Vec<Value> {
    output.json()["data"].as_array().unwrap().clone()
}
