//! Help: pages that fit a screen, examples that work as they are pasted, and answers to a mistyped
//! command line.

use std::collections::BTreeSet;

use clap::CommandFactory;
use whizbang::testing::Cli;
use whizbang::testing::{examples, with_pages};

use crate::support::command::{Output, Whizbang};
use crate::support::screens::Screens;

/// A default terminal's height, plus slack for the longest commands.
const MAX_PAGE_LINES: usize = 40;

fn run(args: &[&str]) -> Output {
    Whizbang::without_database().args(args).run()
}

fn help_page(args: &[&str]) -> String {
    run(args).expect_status(0).stdout
}

/// Splits a line as a shell would, replacing ID with an id.
fn shell_words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    for (part, text) in line.split('\'').enumerate() {
        let is_quoted = part % 2 == 1;
        let pieces = if is_quoted {
            vec![text]
        } else {
            text.split(' ').collect()
        };
        words.last_mut().unwrap().push_str(pieces[0]);
        words.extend(pieces[1..].iter().copied().map(str::to_owned));
    }

    let id = "0198c9a4-0000-7000-8000-000000000001";
    words
        .into_iter()
        .filter(|word| !word.is_empty())
        .map(|word| word.replace("ID", id))
        .collect()
}

fn collect_commands(parent: &clap::Command, path: &str, found: &mut Vec<(String, bool)>) {
    for child in parent.get_subcommands() {
        let path = format!("{path} {}", child.get_name())
            .trim_start()
            .to_owned();
        collect_commands(child, &path, found);
        found.push((path, !child.has_subcommands()));
    }
}

/// The path of each command, and whether it is a leaf, without subcommands.
fn every_command() -> Vec<(String, bool)> {
    let mut found = Vec::new();
    collect_commands(&Cli::full_command(), "", &mut found);
    found
}

#[test]
fn every_example_works_when_pasted() {
    for example in examples() {
        assert!(
            example
                .line
                .starts_with(&format!("whizbang {}", example.command)),
            "{example:?}"
        );

        if let Err(error) = Cli::command().try_get_matches_from(shell_words(example.line)) {
            panic!("{}: {error}", example.line);
        }
    }
}

#[test]
fn every_command_that_does_something_has_an_example() {
    let shown: BTreeSet<&str> = examples().map(|example| example.command).collect();
    let missing: Vec<String> = every_command()
        .into_iter()
        .filter(|(path, is_leaf)| {
            *is_leaf && !shown.contains(path.as_str()) && !["help", "man"].contains(&path.as_str())
        })
        .map(|(path, _)| path)
        .collect();
    assert!(
        missing.is_empty(),
        "write one into src/cli/help/examples.txt for: {missing:?}"
    );
}

#[test]
fn a_short_page_fits_a_screen_and_a_long_one_has_every_flag() {
    let root = Cli::full_command();
    let mut program = with_pages(Cli::full_command(), |_| true);
    for (path, _) in every_command() {
        let words: Vec<&str> = path.split(' ').collect();
        // Render in-process, because there are many pages.
        let mut page = |flag: &str| {
            let line = ["whizbang"].iter().chain(&words).chain([&flag]);
            program
                .try_get_matches_from_mut(line)
                .unwrap_err()
                .to_string()
        };
        let short = page("-h");
        let long = page("--help");

        for line in short.lines().chain(long.lines()) {
            assert!(line.chars().count() <= 80, "{path}: {line}");
        }

        assert!(
            short.lines().count() <= MAX_PAGE_LINES,
            "{path}: {}\n{short}",
            short.lines().count()
        );

        let command = words
            .iter()
            .fold(&root, |parent, word| parent.find_subcommand(word).unwrap());

        for flag in command
            .get_arguments()
            .filter(|flag| !flag.is_global_set() && !flag.is_hide_set())
        {
            let Some(name) = flag
                .get_long()
                .filter(|name| !["help", "version"].contains(name))
            else {
                continue;
            };

            assert!(
                long.contains(&format!("--{name}")),
                "{path} does not mention --{name}"
            );
        }

        assert!(
            !long.contains("--connect-timeout"),
            "{path}: global flags belong on the first page"
        );
    }
}

#[test]
fn the_first_page_has_the_incident_commands_and_the_global_flags() {
    let first = help_page(&["--help"]);
    assert_eq!(help_page(&["help"]), first);

    for word in [
        "stream blocked",
        "replay",
        "undo",
        "whizbang help all",
        "--database-url",
        "--output",
    ] {
        assert!(first.contains(word), "{word}: {first}");
    }

    assert!(!first.contains("reconcile"), "{first}");
    assert!(
        first
            .lines()
            .chain(help_page(&["-h"]).lines())
            .all(|line| line.chars().count() <= 80),
        "{first}"
    );

    let all = help_page(&["help", "all"]);
    for command in Cli::command().get_subcommands() {
        assert!(
            all.contains(&format!("  {} ", command.get_name())),
            "{}: {all}",
            command.get_name()
        );
    }
}

#[test]
fn the_help_command_prints_the_same_page_as_the_help_flag() {
    let mut screens = Screens::new();

    assert_eq!(
        help_page(&["help", "dlq", "list"]),
        help_page(&["dlq", "list", "--help"])
    );
    assert_eq!(
        help_page(&["help", "stream"]),
        help_page(&["stream", "--help"])
    );
    screens.add(&run(&["help", "dlq", "lost"]).expect_status(2));
}

#[test]
fn a_mistyped_command_line_gets_a_suggestion() {
    let mut screens = Screens::new();
    for args in [
        &["dlq", "lst"][..],
        &["dql", "list"],
        &["stream", "blocked", "SO-1"],
        &["groups"],
        &["dlq", "list", "--stauts", "held"],
        &["watch", "5s"],
        &["policy", "set"],
        &["xyzzy"],
        &["overview", "--xyzzy"],
    ] {
        screens.add(&run(args).expect_status(2));
    }
}
