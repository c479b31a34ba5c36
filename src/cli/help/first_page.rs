//! Renders the top-level help page, which shows the commands for an incident, and the pages that it
//! refers to: `help all` and `help flags`.

use clap::{Arg, Command};

use super::command_page::summary;
use super::flags::{is_builtin, render_by_heading, render_table};
use super::{WIDTH, format_heading};
use crate::invocation::catalog::TOPICS;
use crate::output::format::wrap;

/// The sections of the first page. Related commands share a line, so that it fits on a screen.
const FIRST_PAGE: [(&str, &[(&str, &str)]); 3] = [
    (
        "Investigate",
        &[
            ("overview, watch", "Show what needs attention, once or live"),
            (
                "dlq list, dlq groups",
                "List dead letters, or group them by error",
            ),
            (
                "poison list, poison histogram",
                "List failing messages, or count them by reason",
            ),
            ("stream blocked", "List blocked streams, or explain one"),
            ("find", "Search by order number, tenant, id or error"),
        ],
    ),
    (
        "Act",
        &[
            ("replay", "Requeue dead letters so that they run again"),
            ("dlq hold", "Stop the service from retrying dead letters"),
            ("retry, park", "Retry messages now, or pause them"),
            ("promote", "Move messages to the dead letters"),
            ("audit list, undo", "List past changes, or undo one"),
        ],
    ),
    (
        "Set up",
        &[(
            "connect, migrate run",
            "Add a profile, and install the audit log",
        )],
    ),
];

/// The commands that an on-call engineer uses regularly. Every other one is for specialists.
const EVERYDAY_GROUPS: [(&str, &[&str]); 3] = [
    (
        "Investigate",
        &[
            "overview",
            "dlq groups",
            "dlq list",
            "stream blocked",
            "find",
            "watch",
            "dlq show",
            "message show",
            "poison list",
            "saga stuck",
            "audit list",
            "report",
        ],
    ),
    (
        "Act",
        &[
            "replay",
            "dlq hold",
            "retry",
            "park",
            "promote",
            "undo",
            "unpark",
            "dlq unhold",
            "dlq give-up",
        ],
    ),
    ("Set up", &["connect", "doctor", "demo", "help"]),
];

/// Subcommands that repeat a top-level command. `help all` omits them.
const DUPLICATE_SUBCOMMANDS: [&str; 2] = ["dlq replay", "operation undo"];

/// The width of the names in a list of commands, so that the summaries of all lists line up.
const NAME_WIDTH: usize = 14;

/// Renders the first page, which fits on a terminal of 24 lines.
pub(super) fn render(program: &Command) -> String {
    let mut text = format!(
        "{}\n\nUsage: whizbang [COMMAND] [--profile NAME | --database-url URL] [-o json]\n",
        summary(program),
    );

    let lines = FIRST_PAGE.iter().flat_map(|(_, lines)| *lines);
    let width = lines.map(|(names, _)| names.len()).max().unwrap_or(0);
    for (title, lines) in FIRST_PAGE {
        text.push_str(&format!("\n{}\n", format_heading(title)));
        for (names, description) in lines {
            text.push_str(&format!("  {names:width$}  {description}\n"));
        }
    }

    text + "
Try it out:  whizbang demo
More help:   whizbang help COMMAND | all | filters | overrides | exit-codes
"
}

/// Renders the page of `help flags`.
pub(super) fn render_global_flags(program: &Command) -> String {
    let sections = render_by_heading(&global_flags(program));
    format!("These flags apply to all commands.\n{sections}")
}

fn global_flags(program: &Command) -> Vec<&Arg> {
    program
        .get_arguments()
        .filter(|arg| !is_builtin(arg) && !arg.is_hide_set())
        .collect()
}

/// Renders a titled list of commands, preceded by a blank line.
fn render_commands(program: &Command, title: &str, paths: &[&str]) -> String {
    let mut text = format!("\n{}\n", format_heading(title));
    for path in paths {
        let command = path
            .split(' ')
            .try_fold(program, |parent, name| parent.find_subcommand(name));
        text.extend(command.map(|command| render_summary(path, command)));
    }
    text
}

fn render_summary(path: &str, command: &Command) -> String {
    render_table(&[(format!("{path:<NAME_WIDTH$}"), summary(command))])
}

/// Renders the page of `help all`: the everyday commands, and then all others by topic.
pub(super) fn render_all_commands(program: &Command) -> String {
    let mut text = "EVERYDAY COMMANDS\n".to_owned();
    for (title, paths) in EVERYDAY_GROUPS {
        text.push_str(&render_commands(program, title, paths));
    }

    text.push_str("\nSPECIALIST COMMANDS\n");
    for (title, commands) in TOPICS {
        let mut names: Vec<&str> = commands
            .iter()
            .filter_map(|command| command.id.path().split(' ').next())
            .filter(|name| !is_everyday(name))
            .collect();
        names.dedup();

        text.push_str(&format!("\n{}\n", format_heading(title)));
        for name in names {
            let command = visible_subcommands(program).find(|command| command.get_name() == name);
            text.extend(command.map(render_specialist_entry));
        }
    }

    text + "
Command help: whizbang help dlq sweep
Global flags: whizbang help flags
The code of a skipped item: whizbang help out-of-order
For AI assistants: whizbang help skill
"
}

fn is_everyday(path: &str) -> bool {
    EVERYDAY_GROUPS
        .iter()
        .any(|(_, paths)| paths.contains(&path))
}

/// Renders a command's name and summary, followed by the names of its specialist subcommands.
fn render_specialist_entry(command: &Command) -> String {
    const INDENT: usize = NAME_WIDTH + 6;

    let name = command.get_name();
    let mut text = render_summary(name, command);

    let subcommands: Vec<&str> = visible_subcommands(command)
        .map(Command::get_name)
        .filter(|subcommand| {
            let path = format!("{name} {subcommand}");
            !is_everyday(&path) && !DUPLICATE_SUBCOMMANDS.contains(&path.as_str())
        })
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
