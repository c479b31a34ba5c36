//! The way from an empty database to a replay, with rows that were typed by hand.

mod any_row;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

/// Runs a read-only command, whose words are separated by spaces.
fn read(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

/// Runs a change with only the flags that every script needs.
fn change(db: &TestDatabase, line: &str) -> Output {
    read(db, &format!("{line} --reason test --yes"))
}
