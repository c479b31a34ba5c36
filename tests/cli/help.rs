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
pub fn shell_words(line: &str) -> Vec<String> {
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

/// Whether a page has an entry for the flag, rather than a mention in another one's description.
fn lists_flag(page: &str, name: &str) -> bool {
    page.lines()
        .filter(|line| line.starts_with("  -"))
        .flat_map(|line| {
            let words = line.split([' ', ',']).filter(|word| !word.is_empty());
            words.take_while(|word| word.starts_with('-'))
        })
        .any(|word| word == format!("--{name}"))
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

#[suite::test]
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

#[suite::test(quick)]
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

#[suite::test(full)]
fn a_short_page_fits_a_screen_and_the_full_one_has_every_flag() {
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
        let short = page("--help");
        assert_eq!(page("-h"), short, "{path}");

        let last_line = short.trim_end().lines().last().unwrap();
        assert!(
            last_line.contains(&format!("whizbang help {path}")),
            "{short}"
        );
        let long = help_page(&[&["help"], &words[..]].concat());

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

            assert!(lists_flag(&long, name), "{path} does not list --{name}");
        }

        assert!(
            !long.contains("--connect-timeout"),
            "{path}: global flags belong on their own page"
        );
    }
}

#[suite::test(quick)]
fn the_first_page_is_short_and_begins_with_the_main_commands() {
    let first = run(&["--help"]).expect_status(0);
    assert_eq!(help_page(&["help"]), first.stdout);
    assert_eq!(help_page(&["-h"]), first.stdout);

    // The shell's prompt takes the last of 24 lines.
    assert!(first.stdout.lines().count() < 24);
    assert!(first.stdout.lines().all(|line| line.chars().count() <= 80));
    Screens::new().add(&first);

    let commands = every_command();
    let listed = first.stdout.lines().filter_map(|it| it.strip_prefix("  "));
    for name in listed.flat_map(|line| line.split("  ").next().unwrap().split(", ")) {
        assert!(commands.iter().any(|(path, _)| path == name), "{name}");
    }
}

#[suite::test]
fn the_words_of_other_tools_lead_to_what_was_meant() {
    let mut screens = Screens::new();
    screens.add(&run(&["help", "exit-codes"]).expect_status(0));
    screens.add(&run(&["completions", "--help"]).expect_status(0));
    screens.add(&run(&["dlq", "list", "--json"]).expect_status(2));
    screens.add(&run(&["explain", "SO-4711"]).expect_status(2));
}

#[suite::test]
fn a_similar_spelling_never_suggests_another_change() {
    for (line, hint) in [
        ("stream release", "`whizbang stream unpark STREAM_ID"),
        ("stream quarantine", "`whizbang stream park STREAM_ID"),
        ("release", "mean `whizbang release-lease"),
        ("stream blocked --stalled", "`--stuck`?"),
        ("dlq hold --failure-reason", "`--failed-with`?"),
        ("undo --keep-attempts", "leave it out"),
    ] {
        let refused = run(&Vec::from_iter(line.split(' '))).expect_status(2);
        refused.assert_stderr_contains(hint);
    }
}

#[suite::test]
fn every_global_flag_is_listed() {
    let page = help_page(&["help", "flags"]);
    assert!(page.lines().all(|line| line.chars().count() <= 80));

    for flag in Cli::command().get_arguments() {
        let name = flag.get_long().unwrap();
        assert!(flag.is_hide_set() || lists_flag(&page, name), "--{name}");
    }
}

#[suite::test]
fn every_command_is_listed_for_everyday_use_or_for_specialists() {
    let all = run(&["help", "all"]).expect_status(0);
    for command in Cli::command().get_subcommands() {
        all.assert_stdout_contains(&format!("  {} ", command.get_name()));
    }
    Screens::new().add(&all);
}

#[suite::test]
fn overrides_and_tuning_flags_are_only_in_the_full_help() {
    let short = run(&["replay", "--help"]).expect_status(0);
    let full = help_page(&["help", "replay"]);
    let manual = help_page(&["man", "replay"]);

    for (heading, flag) in [("Overrides", "allow-out-of-order"), ("Tuning", "chunk")] {
        assert!(!lists_flag(&short.stdout, flag), "{flag}");

        let (_, rest) = full.split_once(&format!("\n{heading}:")).unwrap();
        assert!(
            lists_flag(rest.split("\n\n").next().unwrap(), flag),
            "{full}"
        );
        assert!(
            manual.contains(&format!(".SH {}", heading.to_uppercase())),
            "{manual}"
        );
    }
    Screens::new().add(&short);
}

#[suite::test]
fn help_for_an_unknown_command_says_where_to_look() {
    Screens::new().add(&run(&["help", "dlq", "lost"]).expect_status(2));
}

#[suite::test]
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

#[suite::test]
fn a_misplaced_connection_string_is_not_printed_with_its_password() {
    for secret in ["postgresql://ann:s3cret@db/shop", "Host=db;Password=s3cret"] {
        for command in [
            "",
            "demo",
            "demo start",
            "dlq show",
            "help",
            "--profile",
            "check --profile",
        ] {
            let args: Vec<&str> = command.split_whitespace().chain([secret]).collect();
            let refused = run(&args);

            assert_ne!(refused.status, 0, "{refused:#?}");
            assert!(!refused.stdout.contains("s3cret"), "{refused:#?}");
            assert!(!refused.stderr.contains("s3cret"), "{refused:#?}");
        }
    }
}

#[suite::test]
fn a_misplaced_connection_string_is_sent_to_its_flag() {
    const URL: &str = "postgresql://ann:s3cret@db/shop";

    let mut screens = Screens::new();
    for args in [
        &[URL, "dlq", "list"][..],
        &["--profile", "demo", "overview", URL],
        &["demo", "start", URL],
        &["dlq", "hold", "Password=s3cret;Host=db", "--yes"],
        &["dlq", "show", URL],
        &["--profile", URL, "dlq", "list"],
        &["dlq", "list", "--database-url", "host=db", "port=5433"],
        &["demo", "--into=Host=db;User", "Id=ann"],
        &["demo", "--into", "Host=db;Password=", "s3cret"],
        &["overview", "timeout=5s"],
    ] {
        screens.add(&run(args));
    }
}
