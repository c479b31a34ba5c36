//! `check`, whose states, exit codes and output follow the Monitoring Plugins guidelines.

mod acknowledge;
mod bulk_commands;
mod failures;
mod measures;
mod plugin_output;
mod printed_changes;
mod states;
mod unattended;

use serde_json::Value;

use self::plugin_output::{PluginOutput, parse_plugin_output};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[track_caller]
fn run_check(db: &TestDatabase, args: &[&str]) -> PluginOutput {
    let output = Whizbang::new(db).args(["check"]).args(args).run();
    parse_plugin_output(&output)
}

fn json_report(db: &TestDatabase, args: &[&str]) -> Value {
    Whizbang::new(db)
        .args(["check"])
        .args(args)
        .args(["-o", "json"])
        .run()
        .json()
}

/// Gives the service a live instance, and checks its invariants.
async fn make_healthy(db: &TestDatabase) {
    db.insert(Row::live_instance()).await;
    Whizbang::new(db)
        .args(["invariant", "check"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn only_a_pipe_gets_the_performance_data(db: TestDatabase) {
    let mut screens = Screens::new();
    for line in ["check instances dead-letters", "check instances"] {
        let check = || Whizbang::new(&db).args(line.split(' '));
        screens.add(&check().run_on_terminal());
        check().run().assert_stdout_contains(" | ");
    }
}
