//! The first help page, which has the commands for an incident, and the list of all commands.

use clap::{Arg, Command};

use super::command_page::by_heading;
use super::flags::{is_of_clap, table};
use super::{Length, WIDTH, heading};
use crate::invocation::catalog::TOPICS;
use crate::output::format::wrap;

/// The commands an on-call engineer needs: first to investigate, then to act.
const INCIDENT: [(&str, &[&str]); 2] = [
    (
        "Investigate",
        &[
            "overview",
            "find",
            "stream blocked",
            "poison list",
            "dlq groups",
            "message show",
            "audit list",
            "watch",
        ],
    ),
    ("Act", &["retry", "replay", "park", "promote", "undo"]),
];

/// Subcommands that repeat a top-level command.
const DUPLICATES: [(&str, &str); 2] = [("dlq", "replay"), ("operation", "undo")];

pub(super) fn page(program: &Command, length: Length) -> String {
    let mut text = program
        .get_about()
        .map(|about| format!("{about}\n"))
        .unwrap_or_default();
    let usage = heading("Usage");
    text.push_str(&format!(
        "\n{usage} whizbang [COMMAND]        (default: overview)\n"
    ));

    for (title, paths) in INCIDENT {
        let lines: Vec<_> = paths
            .iter()
            .filter_map(|path| line(program, path))
            .collect();
        text.push_str(&format!("\n{}\n{}", heading(title), table(&lines)));
    }

    text.push_str(
        "\nCommand help:  whizbang help dlq list
All commands:  whizbang help all      (sagas, audit log, approvals, setup)
Try it out:    whizbang demo          (no database needed)\n",
    );

    if length == Length::Short {
        return text + "Global flags:  whizbang --help\n";
    }

    text.push_str("\nThese flags apply to all commands.\n");
    let flags: Vec<&Arg> = program
        .get_arguments()
        .filter(|arg| !is_of_clap(arg) && !arg.is_hide_set())
        .collect();
    text + &by_heading(&flags)
}

/// Returns a command's name and summary.
fn line(program: &Command, path: &str) -> Option<(String, String)> {
    let command = path
        .split(' ')
        .try_fold(program, |above, word| above.find_subcommand(word))?;
    Some((
        path.to_owned(),
        command
            .get_about()
            .map(ToString::to_string)
            .unwrap_or_default(),
    ))
}

pub(super) fn every_command(program: &Command) -> String {
    let mut text = String::new();
    for (title, commands) in TOPICS {
        let mut names: Vec<&str> = commands
            .iter()
            .filter_map(|command| command.path.split(' ').next())
            .collect();
        names.dedup();
        names.retain(|name| {
            program
                .get_subcommands()
                .any(|one| one.get_name() == *name && !one.is_hide_set())
        });
        text.push_str(&format!("{}\n", heading(title)));

        for name in names {
            let Some((_, about)) = line(program, name) else {
                continue;
            };

            text.push_str(&table(&[(format!("{name:<13}"), about)]));
            let below = program
                .find_subcommand(name)
                .into_iter()
                .flat_map(Command::get_subcommands);
            let mut below: Vec<&str> = below
                .filter(|one| !one.is_hide_set())
                .map(Command::get_name)
                .collect();
            below.retain(|below| !DUPLICATES.contains(&(name, below)));

            if !below.is_empty() {
                let lines = wrap(&below.join(", "), WIDTH - 19);
                text.extend(lines.into_iter().map(|line| format!("{:19}{line}\n", "")));
            }
        }

        text.push('\n');
    }

    text + "Command help: whizbang help dlq list\n"
}
