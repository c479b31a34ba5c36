//! The examples in the help find something in the demo, so people can try them there.

use whizbang::testing::examples;

use super::Demo;
use crate::help::shell_words;

/// The commands whose examples search the incident.
const SEARCHES: [&str; 11] = [
    "find",
    "stream blocked",
    "poison list",
    "poison histogram",
    "dlq groups",
    "dlq list",
    "dlq histogram",
    "dlq campaigns",
    "saga stuck",
    "saga list",
    "audit list",
];

/// The commands whose examples select what they change with a filter.
const CHANGES: [&str; 3] = ["replay", "dlq hold", "dlq release-cohort"];

/// Returns the arguments of the examples that can be typed as they are.
fn examples_of(commands: &[&str]) -> Vec<Vec<String>> {
    examples()
        .filter(|example| commands.contains(&example.command))
        .filter(|example| !example.line.contains(" ID"))
        .map(|example| shell_words(example.line).split_off(1))
        .collect()
}

#[suite::test(full)]
fn every_search_and_filter_matches_something() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let command = |args: &[String]| demo.command(&["--profile", "demo"]).args(args);

    for mut args in examples_of(&SEARCHES) {
        args.truncate(
            args.iter()
                .position(|arg| arg == "-o")
                .unwrap_or(args.len()),
        );
        let found = command(&args).args(["-o", "ndjson"]).run();

        let is_gate = args.iter().any(|arg| arg.starts_with("--fail-if-"));
        let found = found.expect_status(if is_gate { 12 } else { 0 });
        assert!(!found.stdout.is_empty(), "{args:?}");
    }

    for mut args in examples_of(&CHANGES) {
        args.retain(|arg| arg != "--dry-run");
        let tried = command(&args).args(["--dry-run", "-o", "json"]).run();

        let summary = &tried.json()["summary"];
        assert!(
            summary["ready"].as_u64().or(summary["pending"].as_u64()) > Some(0),
            "{tried:#?}"
        );
    }

    let totals = examples_of(&["report"])
        .into_iter()
        .find(|args| args[1] == "--amount");
    let report = command(&totals.unwrap()).run().expect_status(0);
    report.assert_stdout_contains("EUR + ");
    report.assert_stdout_contains(" in unrecovered dead letters");
}

#[suite::test(full)]
fn a_script_can_replay_the_first_dead_letters_of_the_list() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);

    let first = demo.run_on_profile(&["dlq", "list", "--limit", "5", "-o", "ids"]);
    for id in first.expect_status(0).stdout.lines() {
        demo.run_on_profile(&["replay", id, "--reason", "test", "--yes"])
            .expect_status(0);
    }

    // Whether the others are in order is unknown, although whizbang created the demo's tables.
    let outage = demo.run_on_profile(&["replay", "--group", "60eb09a6", "--dry-run"]);
    outage.assert_stdout_contains("--allow-unknown-order");
}

#[suite::test(full)]
fn a_command_without_a_database_names_the_running_demo() {
    let demo = Demo::new();
    // A port at which nothing listens, whatever runs on this machine.
    let list = demo.command(&["dlq", "list"]).env("PGPORT", "1");
    assert!(
        !list
            .run()
            .expect_status(8)
            .stderr
            .contains("--profile demo")
    );

    demo.run(&["demo", "start"]).expect_status(0);
    let error = list.run().expect_status(8);
    error.assert_stderr_contains("--profile demo");
}
