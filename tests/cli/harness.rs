//! The harness itself: how it runs whizbang, and which tests `cargo test` runs.

use std::collections::BTreeSet;
use std::process::Command;

use crate::support::command::Whizbang;

#[test]
fn a_run_has_status_and_output() {
    let output = Whizbang::without_database().args(["--version"]).run();
    assert_eq!(output.status, 0);
    assert_eq!(output.stderr.as_str(), "");
}

#[test]
fn a_run_on_a_terminal_has_an_exit_code() {
    let terminal = Whizbang::without_database()
        .args(["--version"])
        .spawn_on_terminal();
    assert_eq!(terminal.finish().status, 0);
}

/// Asks this test program for the names of its tests.
fn list_tests(flags: &[&str]) -> BTreeSet<String> {
    let output = Command::new(std::env::current_exe().unwrap())
        .arg("--list")
        .args(flags)
        .output()
        .unwrap();

    String::from_utf8(output.stdout)
        .unwrap()
        .lines()
        .filter_map(|line| line.strip_suffix(": test"))
        .map(str::to_owned)
        .collect()
}

/// Whether `test` is the test that `entry` names, or is in the module that it names.
fn is_named_by(entry: &str, test: &str) -> bool {
    test.strip_prefix(entry)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

/// Rust runs a test unless it is marked, so without this check every new test would slow down
/// `cargo test`.
#[test]
fn the_quick_suite_has_only_the_chosen_tests() {
    let quick = &list_tests(&[]) - &list_tests(&["--ignored"]);
    let entries: Vec<&str> = include_str!("quick.txt")
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .collect();

    let not_chosen: Vec<&String> = quick
        .iter()
        .filter(|test| !entries.iter().any(|entry| is_named_by(entry, test)))
        .collect();
    assert!(
        not_chosen.is_empty(),
        "mark these tests `#[ignore = \"full suite\"]`, or choose them in tests/cli/quick.txt: \
         {not_chosen:#?}"
    );

    let not_run: Vec<&str> = entries
        .into_iter()
        .filter(|entry| !quick.iter().any(|test| is_named_by(entry, test)))
        .collect();
    assert!(
        not_run.is_empty(),
        "tests/cli/quick.txt names tests that are missing or marked for the full suite: \
         {not_run:#?}"
    );
}
