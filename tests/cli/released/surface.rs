//! Command lines from each release still work, by alias if necessary, and exit codes keep their
//! meaning.

use std::collections::BTreeMap;

use clap::{Arg, Command, CommandFactory};
use serde::Deserialize;
use whizbang::error::ExitStatus;
use whizbang::testing::Cli;

use crate::support::release::Release;

/// The interface of a command in a release, as listed in its help.
#[derive(Deserialize)]
struct CommandSurface {
    flags: Vec<String>,
    subcommands: Vec<String>,
    /// The possible values of all flags and arguments.
    values: Vec<String>,
}

/// Loads a release's commands, keyed by their path after `whizbang`. The root is keyed by its name.
fn load_commands(release: Release) -> BTreeMap<String, CommandSurface> {
    serde_json::from_str(&release.read("surface.json")).unwrap()
}

fn takes_flag(argument: &Arg, flag: &str) -> bool {
    let Some(name) = flag.strip_prefix("--") else {
        return argument
            .get_short()
            .is_some_and(|short| flag == format!("-{short}"));
    };

    argument.get_long() == Some(name)
        || argument
            .get_all_aliases()
            .unwrap_or_default()
            .contains(&name)
}

/// Lists what a release accepted and `program` does not.
fn find_incompatibilities(release: Release, program: Command) -> Vec<String> {
    let mut broken = Vec::new();
    for (path, offered) in load_commands(release) {
        let mut words = path.split(' ').filter(|word| *word != "whizbang");
        let Some(command) = words.try_fold(&program, |parent, word| parent.find_subcommand(word))
        else {
            broken.push(format!("{path} is gone"));
            continue;
        };

        let has_flag = |flag: &str| {
            command
                .get_arguments()
                .any(|argument| takes_flag(argument, flag))
        };
        let has_value = |value: &str| {
            let mut values = command.get_arguments().flat_map(Arg::get_possible_values);
            values.any(|possible| possible.matches(value, false))
        };
        let flags = offered.flags.iter().filter(|flag| !has_flag(flag));
        let values = offered.values.iter().filter(|value| !has_value(value));
        let commands = offered
            .subcommands
            .iter()
            .filter(|name| command.find_subcommand(name).is_none());

        broken.extend(
            flags
                .chain(values)
                .chain(commands)
                .map(|gone| format!("{path} lost {gone}")),
        );
    }
    broken
}

#[suite::test(quick)]
fn every_command_flag_and_value_is_still_accepted() {
    assert_eq!(
        Release::ALL.map(|release| load_commands(release).len()),
        [93, 104, 103, 103, 103, 104, 104, 104, 104, 104]
    );

    for release in Release::ALL {
        assert_eq!(
            find_incompatibilities(release, Cli::full_command()),
            Vec::<String>::new(),
            "{release:?}"
        );
    }
}

#[suite::test(quick)]
fn a_rename_is_noticed_unless_the_old_name_stays_as_an_alias() {
    let renamed = |command: fn(Command) -> Command, flag: fn(Arg) -> Arg| {
        let list = move |list: Command| list.mut_arg("limit", flag);
        let program =
            Cli::full_command().mut_subcommand("dlq", |dlq| dlq.mut_subcommand("list", list));
        find_incompatibilities(Release::FIRST, program.mut_subcommand("backlog", command))
    };
    assert_eq!(
        renamed(|command| command.name("later"), |flag| flag.long("at-most")),
        [
            "backlog is gone",
            "dlq list lost --limit",
            "whizbang lost backlog"
        ]
    );

    let kept = renamed(
        |command| command.name("later").alias("backlog"),
        |flag| flag.long("at-most").alias("limit"),
    );
    assert_eq!(kept, Vec::<String>::new());
}

/// Whole command lines cover what lists of names cannot: short flags, value formats, repetition and
/// optional arguments.
#[suite::test(quick)]
fn command_lines_are_still_understood() {
    let lines = Release::FIRST.read("command-lines.txt");
    let mut program = Cli::command();
    let mut refused = Vec::new();
    for line in lines.lines() {
        match program.try_get_matches_from_mut(line.split(' ')) {
            // clap returns help and version as errors, but they are not refusals.
            Err(error) if error.use_stderr() => refused.push(format!("{line}: {error}")),
            _ => (),
        }
    }

    assert!(refused.is_empty(), "{}", refused.join("\n"));
}

#[suite::test(quick)]
fn exit_codes_mean_what_they_meant() {
    for (status, code) in [
        (ExitStatus::Ok, 0),
        (ExitStatus::Failed, 1),
        (ExitStatus::Usage, 2),
        (ExitStatus::Partial, 3),
        (ExitStatus::Empty, 4),
        (ExitStatus::Declined, 5),
        (ExitStatus::Conflict, 6),
        (ExitStatus::Schema, 7),
        (ExitStatus::Unavailable, 8),
        (ExitStatus::Forbidden, 9),
        (ExitStatus::Timeout, 10),
        (ExitStatus::Audit, 11),
        (ExitStatus::Bug, 70),
        (ExitStatus::Output, 74),
        (ExitStatus::Config, 78),
        (ExitStatus::Interrupted, 130),
    ] {
        assert_eq!(status as u8, code, "{status:?}");
    }
}
