//! The harness itself: how it runs whizbang, and how it spreads tests over the eras.

use std::collections::BTreeMap;
use std::process::Command;

use crate::support::command::Whizbang;

#[suite::test(quick)]
fn a_run_has_status_and_output() {
    let output = Whizbang::without_database().args(["--version"]).run();
    assert_eq!(output.status, 0);
    assert_eq!(output.stderr.as_str(), "");
}

#[suite::test(quick)]
fn a_run_on_a_terminal_has_an_exit_code() {
    let terminal = Whizbang::without_database()
        .args(["--version"])
        .spawn_on_terminal();
    assert_eq!(terminal.finish().status, 0);
}

#[suite::test(quick)]
fn a_rule_for_any_era_runs_on_one_before_the_full_tier_and_each_era_gets_a_share() {
    let program = std::env::current_exe().unwrap();
    let list = Command::new(program).arg("--list").output().unwrap().stdout;
    let list = String::from_utf8(list).unwrap();

    let mut tests_by_function: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for name in list.lines().filter_map(|line| line.strip_suffix(": test")) {
        let (function, test) = name.rsplit_once("::").unwrap();
        tests_by_function.entry(function).or_default().push(test);
    }

    let mut chosen = Vec::new();
    for (function, tests) in tests_by_function {
        let (in_full, earlier): (Vec<&str>, Vec<&str>) = tests
            .iter()
            .partition(|test| test.ends_with("_only_in_full"));
        if in_full.is_empty() {
            continue;
        }

        // `each_era` also keeps the recent releases.
        let is_recent = |test: &str| ["era_0_4521", "era_0_8901"].contains(&test);
        let older = earlier.iter().filter(|test| !is_recent(test));
        assert!(older.count() <= 1, "{function}: {earlier:?}");
        if let [only] = earlier[..] {
            chosen.push(only);
        }
    }

    for era in ["era_0_1024", "era_0_2603", "era_0_4521", "era_0_8901"] {
        let share = chosen.iter().filter(|test| **test == era).count();
        assert!(share > chosen.len() / 8, "{era}: {share}");
    }
}
