//! Rules for the help of every command and flag.

use std::collections::BTreeMap;

use whizbang::testing::Cli;

use super::collect_paths;
use crate::support::command::Whizbang;

/// A help heading also captures later flags unless something resets it.
#[suite::test]
fn the_many_items_heading_has_only_the_shared_bulk_flags() {
    fn collect_flags(
        command: &clap::Command,
        path: &str,
        found: &mut BTreeMap<String, Vec<String>>,
    ) {
        for inner in command.get_subcommands() {
            collect_flags(inner, &format!("{path} {}", inner.get_name()), found);
        }

        for arg in command
            .get_arguments()
            .filter(|arg| arg.get_help_heading() == Some("Many items"))
        {
            found
                .entry(arg.get_id().to_string())
                .or_default()
                .push(path.to_owned());
        }
    }

    let mut found = BTreeMap::new();
    collect_flags(&Cli::full_command(), "whizbang", &mut found);
    let rare: Vec<_> = found
        .iter()
        .filter(|(_, commands)| commands.len() < 10)
        .collect();
    assert!(found.len() > 5 && rare.is_empty(), "{rare:?}");
}

/// Without possible values, a shell would complete file names.
#[suite::test]
fn a_flag_whose_values_are_known_offers_them() {
    let root = Cli::full_command();
    let mut commands = vec![&root];
    let mut seen = 0;
    while let Some(command) = commands.pop() {
        for argument in command.get_arguments() {
            let names = argument.get_value_names().unwrap_or_default();
            if names.iter().any(|name| {
                ["REASON", "STATUS", "STATE", "ACTION", "TABLE", "FORMAT"].contains(&&**name)
            }) {
                seen += 1;
                let id = argument.get_id();
                let command = command.get_name();
                assert!(
                    argument.get_possible_values().len() > 1,
                    "{id} of {command} offers nothing"
                );
            }
        }

        commands.extend(command.get_subcommands());
    }

    assert!(seen > 10, "{seen}");
}

#[suite::test]
fn every_command_has_help_of_at_most_100_columns() {
    let root = Cli::full_command();
    let mut paths = Vec::new();
    collect_paths(&root, &mut Vec::new(), &mut paths);
    assert!(paths.len() > 5);

    for path in paths {
        let output = Whizbang::without_database()
            .args(path.iter().copied().chain(["--help"]))
            .run()
            .expect_status(0);
        let about = output.stdout.lines().next().unwrap_or_default();
        assert!(
            about.len() > 5 && !about.ends_with('.') || path.is_empty(),
            "{path:?}: {about}"
        );

        for line in output.stdout.lines() {
            assert!(line.chars().count() <= 100, "{path:?}: {line}");
        }
    }
}

#[suite::test(quick)]
fn every_flag_and_argument_says_what_it_is_for() {
    let root = Cli::full_command();
    let mut commands = vec![&root];
    while let Some(command) = commands.pop() {
        // A doc comment on a flags struct would replace the command's description.
        let about = command
            .get_about()
            .map(ToString::to_string)
            .unwrap_or_default();
        let first = about.split(' ').next().unwrap_or_default();
        let is_description = first.starts_with(char::is_uppercase)
            && ![
                "Arguments",
                "Commands",
                "Flag",
                "Flags",
                "How",
                "What",
                "Whether",
                "Which",
                "Why",
            ]
            .contains(&first);
        assert!(
            is_description,
            "{} says of itself: {about:?}",
            command.get_name()
        );

        for argument in command.get_arguments() {
            assert!(
                argument.get_help().is_some(),
                "{} of {} has no help",
                argument.get_id(),
                command.get_name()
            );
        }

        commands.extend(command.get_subcommands());
    }
}
