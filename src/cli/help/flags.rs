//! Flags and arguments as lines of a page.

use clap::{Arg, ArgAction, Command};

use super::examples::examples;
use super::{WIDTH, heading};
use crate::output::format::wrap;

/// The column where descriptions start, unless all flags are shorter.
const COLUMN: usize = 26;
/// A command with at most this many flags shows all of them.
const FEW: usize = 8;
/// Short help always shows these flags of a change.
const BASIC_CHANGE_FLAGS: [&str; 3] = ["reason", "dry_run", "yes"];

/// The command's visible arguments and flags, without the global ones.
pub(super) fn own(command: &Command) -> Vec<&Arg> {
    let own = |arg: &&Arg| !arg.is_global_set() && !arg.is_hide_set() && !is_of_clap(arg);
    command.get_arguments().filter(own).collect()
}

/// `--help` and `--version`, which need no explanation.
pub(super) fn is_of_clap(arg: &Arg) -> bool {
    matches!(arg.get_id().as_str(), "help" | "version")
}

/// Picks the flags for short help: all if there are few, otherwise the arguments, the flags used in
/// examples, and the basic change flags.
pub(super) fn everyday<'c>(path: &str, own: &[&'c Arg]) -> Vec<&'c Arg> {
    let lines: Vec<&str> = examples()
        .filter(|example| example.command == path)
        .map(|one| one.line)
        .collect();
    let in_example = |arg: &Arg| {
        let flag = arg.get_long().map(|long| format!("--{long}"));
        flag.is_some_and(|flag| {
            lines
                .iter()
                .any(|line| line.split([' ', '=']).any(|word| word == flag))
        })
    };

    let used = |arg: &&&Arg| {
        own.len() <= FEW
            || arg.is_positional()
            || in_example(arg)
            || BASIC_CHANGE_FLAGS.contains(&arg.get_id().as_str())
    };
    own.iter().filter(used).copied().collect()
}

/// A section of a page, with a blank line before it.
pub(super) fn section(title: &str, flags: &[&Arg]) -> String {
    if flags.is_empty() {
        return String::new();
    }

    let lines: Vec<(String, String)> = flags
        .iter()
        .map(|arg| (name(arg), description(arg)))
        .collect();
    format!("\n{}\n{}", heading(title), table(&lines))
}

/// Lays out names and descriptions in two columns. A long name pushes its description to the next
/// line.
pub(super) fn table(lines: &[(String, String)]) -> String {
    let widest = lines
        .iter()
        .map(|(name, _)| name.len())
        .filter(|width| *width <= COLUMN - 4)
        .max();
    let column = widest.unwrap_or(COLUMN - 4) + 4;
    let mut text = String::new();

    for (name, description) in lines {
        let mut begun = format!("  {name}");
        if begun.len() + 2 > column {
            text.push_str(&format!("{begun}\n"));
            begun.clear();
        }

        for line in wrap(description, WIDTH - column) {
            text.push_str(&format!("{begun:column$}{line}\n"));
            begun.clear();
        }
    }

    text
}

/// Formats a flag or an argument, such as `-w, --warning RANGE` or `[ID]..`.
fn name(arg: &Arg) -> String {
    let value = || {
        let names = arg.get_value_names().unwrap_or_default();
        names
            .iter()
            .map(|name| name.as_str())
            .collect::<Vec<_>>()
            .join(" ")
    };

    if arg.is_positional() {
        let several = if matches!(arg.get_action(), ArgAction::Append) {
            ".."
        } else {
            ""
        };

        return if arg.is_required_set() {
            format!("{}{several}", value())
        } else {
            format!("[{}]{several}", value())
        };
    }

    let short = arg.get_short().map(|short| format!("-{short}"));
    let long = arg.get_long().map(|long| format!("--{long}"));
    let flag = short.into_iter().chain(long).collect::<Vec<_>>().join(", ");
    if arg.get_action().takes_values() {
        format!("{flag} {}", value())
    } else {
        flag
    }
}

fn description(arg: &Arg) -> String {
    let mut description = arg.get_help().map(ToString::to_string).unwrap_or_default();
    let values: Vec<String> = arg
        .get_possible_values()
        .iter()
        .filter(|value| !value.is_hide_set())
        .map(|value| value.get_name().to_owned())
        .collect();
    if arg.get_action().takes_values() && !arg.is_hide_possible_values_set() && !values.is_empty() {
        description.push_str(&format!(": {}", values.join(", ")));
    }

    let defaults: Vec<_> = arg
        .get_default_values()
        .iter()
        .map(|value| value.to_string_lossy())
        .collect();
    if arg.get_action().takes_values() && !arg.is_hide_default_value_set() && !defaults.is_empty() {
        description.push_str(&format!(" [default: {}]", defaults.join(", ")));
    }

    description
}
