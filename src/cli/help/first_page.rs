//! Renders the top-level help page, which shows the commands for an incident, and the list of all
//! commands.

use clap::{Arg, Command};

use super::command_page::{render_flags_by_heading, summary};
use super::flags::{is_builtin, render_table};
use super::{PageLength, WIDTH, format_heading};
use crate::invocation::catalog::TOPICS;
use crate::output::format::wrap;

/// The commands an on-call engineer needs: first to investigate, then to act.
const INCIDENT_COMMANDS: [(&str, &[&str]); 2] = [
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

/// Subcommands that repeat a top-level command, as (parent, name). `help all` omits them.
const DUPLICATE_SUBCOMMANDS: [(&str, &str); 2] = [("dlq", "replay"), ("operation", "undo")];

pub(super) fn render(program: &Command, length: PageLength) -> String {
    let mut text = program
        .get_about()
        .map(|about| format!("{about}\n"))
        .unwrap_or_default();
    let usage = format_heading("Usage");
    text.push_str(&format!(
        "\n{usage} whizbang [COMMAND]        (default: overview)\n"
    ));

    for (title, paths) in INCIDENT_COMMANDS {
        let lines: Vec<_> = paths
            .iter()
            .filter_map(|path| name_and_summary(program, path))
            .collect();
        text.push_str(&format!(
            "\n{}\n{}",
            format_heading(title),
            render_table(&lines)
        ));
    }

    text.push_str(
        "\nCommand help:  whizbang help dlq list
All commands:  whizbang help all      (sagas, audit log, approvals, setup)
Try it out:    whizbang demo          (no database needed)\n",
    );

    if length == PageLength::Short {
        return text + "Global flags:  whizbang --help\n";
    }

    text.push_str("\nThese flags apply to all commands.\n");
    let flags: Vec<&Arg> = program
        .get_arguments()
        .filter(|arg| !is_builtin(arg) && !arg.is_hide_set())
        .collect();
    text + &render_flags_by_heading(&flags)
}

fn name_and_summary(program: &Command, path: &str) -> Option<(String, String)> {
    let command = path
        .split(' ')
        .try_fold(program, |parent, name| parent.find_subcommand(name))?;
    Some((path.to_owned(), summary(command)))
}

/// Renders the page of `help all`: every visible command, by topic.
pub(super) fn render_all_commands(program: &Command) -> String {
    let mut text = String::new();
    for (title, commands) in TOPICS {
        let mut names: Vec<&str> = commands
            .iter()
            .filter_map(|command| command.path.split(' ').next())
            .collect();
        names.dedup();

        text.push_str(&format!("{}\n", format_heading(title)));
        for name in names {
            if let Some(command) =
                visible_subcommands(program).find(|command| command.get_name() == name)
            {
                text.push_str(&render_command_entry(command));
            }
        }
        text.push('\n');
    }

    text + "Command help: whizbang help dlq list\n"
}

/// Renders a command's name and summary, followed by the names of its subcommands.
fn render_command_entry(command: &Command) -> String {
    const INDENT: usize = 19;

    let name = command.get_name();
    let mut text = render_table(&[(format!("{name:<13}"), summary(command))]);

    let subcommands: Vec<&str> = visible_subcommands(command)
        .map(Command::get_name)
        .filter(|subcommand| !DUPLICATE_SUBCOMMANDS.contains(&(name, subcommand)))
        .collect();
    if !subcommands.is_empty() {
        for line in wrap(&subcommands.join(", "), WIDTH - INDENT) {
            text.push_str(&format!("{:INDENT$}{line}\n", ""));
        }
    }

    text
}

fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command
        .get_subcommands()
        .filter(|subcommand| !subcommand.is_hide_set())
}
