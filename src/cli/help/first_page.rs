//! Renders the top-level help page, which shows the commands for an incident, and the pages that it
//! refers to: `help all` and `help flags`.

use clap::{Arg, Command};

use super::command_page::summary;
use super::flags::{is_builtin, render_by_heading, render_table};
use super::{WIDTH, format_heading};
use crate::invocation::catalog::TOPICS;
use crate::output::format::wrap;

/// Commands that an on-call engineer uses regularly.
struct EverydayGroup {
    title: &'static str,
    on_first_page: &'static [&'static str],
    /// The commands that only `help all` lists.
    others: &'static [&'static str],
}

impl EverydayGroup {
    fn all(&self) -> Vec<&'static str> {
        [self.on_first_page, self.others].concat()
    }
}

/// Every other command is for specialists.
const EVERYDAY_GROUPS: [EverydayGroup; 3] = [
    EverydayGroup {
        title: "Investigate",
        on_first_page: &[
            "overview",
            "dlq groups",
            "dlq list",
            "stream blocked",
            "find",
            "watch",
        ],
        others: &[
            "dlq show",
            "message show",
            "poison list",
            "saga stuck",
            "audit list",
            "report",
        ],
    },
    EverydayGroup {
        title: "Act",
        on_first_page: &["replay", "dlq hold", "retry", "park", "promote", "undo"],
        others: &["unpark", "dlq unhold", "dlq give-up"],
    },
    EverydayGroup {
        title: "Set up",
        on_first_page: &[],
        others: &["connect", "doctor", "demo", "help"],
    },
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

    for group in &EVERYDAY_GROUPS {
        text.push_str(&render_commands(program, group.title, group.on_first_page));
    }

    text + "
Try it out:    whizbang demo
Command help:  whizbang replay --help
More help:     whizbang help all | flags | filters | overrides | CODE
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

/// Renders a titled list of commands, preceded by a blank line. Returns nothing if there are none.
fn render_commands(program: &Command, title: &str, paths: &[&str]) -> String {
    if paths.is_empty() {
        return String::new();
    }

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
    for group in &EVERYDAY_GROUPS {
        text.push_str(&render_commands(program, group.title, &group.all()));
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

    text + "\nCommand help: whizbang help dlq sweep\nFor AI assistants: whizbang help skill\n"
}

fn is_everyday(path: &str) -> bool {
    EVERYDAY_GROUPS
        .iter()
        .any(|group| group.all().contains(&path))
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
