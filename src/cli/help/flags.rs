//! Selects and formats the flags and arguments for a help page.

use clap::{Arg, ArgAction, Command};

use super::examples::examples;
use super::rare_flags::{OVERRIDES_HEADING, TUNING_HEADING, is_rare, special_heading};
use super::shared_flags::{render_names, selects_messages};
use super::{WIDTH, format_heading};
use crate::output::format::wrap;

/// The column where descriptions start, unless all flags are shorter.
const DESCRIPTION_COLUMN: usize = 26;
/// The space around a name: two columns of indentation, and two before the description.
const NAME_PADDING: usize = 4;
/// The heading of the flags that were declared without one.
const DEFAULT_HEADING: &str = "Flags";
pub(super) const FILTER_HEADING: &str = "Filter";

/// The command's visible arguments and flags, without the global ones.
pub(super) fn own_flags(command: &Command) -> Vec<&Arg> {
    command
        .get_arguments()
        .filter(|arg| !arg.is_global_set() && !arg.is_hide_set() && !is_builtin(arg))
        .collect()
}

/// Whether this is `--help` or `--version`, which need no explanation.
pub(super) fn is_builtin(arg: &Arg) -> bool {
    matches!(arg.get_id().as_str(), "help" | "version")
}

/// Picks the flags for a short page. A rare flag is included if the command requires it, or if one
/// of its examples uses it.
pub(super) fn select_common_flags<'c>(path: &str, flags: &[&'c Arg]) -> Vec<&'c Arg> {
    let flags_in_examples: Vec<&str> = examples()
        .filter(|example| example.command == path)
        .flat_map(|example| example.line.split([' ', '=']))
        .filter_map(|word| word.strip_prefix("--"))
        .collect();

    flags
        .iter()
        .copied()
        .filter(|arg| {
            !is_rare(arg)
                || arg.is_required_set()
                || arg
                    .get_long()
                    .is_some_and(|long| flags_in_examples.contains(&long))
        })
        .collect()
}

/// Renders the flags of a short page, which are too few for a heading each. Only filters have one.
pub(super) fn render_common_flags(flags: &[&Arg]) -> String {
    let (filters, others): (Vec<&Arg>, Vec<&Arg>) = flags
        .iter()
        .partition(|flag| heading(flag) == FILTER_HEADING);
    render_section(DEFAULT_HEADING, &others) + &render_group(FILTER_HEADING, &filters)
}

/// Groups flags by heading. Overrides and tuning flags come last.
pub(super) fn render_by_heading(flags: &[&Arg]) -> String {
    let mut titles: Vec<&str> = Vec::new();
    for flag in flags {
        if !titles.contains(&heading(flag)) {
            titles.push(heading(flag));
        }
    }
    titles.sort_by_key(|title| match *title {
        DEFAULT_HEADING => 0,
        OVERRIDES_HEADING => 2,
        TUNING_HEADING => 3,
        _ => 1,
    });

    let mut text = String::new();
    for title in titles {
        let mut group = flags.to_vec();
        group.retain(|flag| heading(flag) == title);
        text.push_str(&render_group(title, &group));
    }
    text
}

/// Renders the flags that have one heading. Those that have a page of their own are only named.
fn render_group(title: &str, flags: &[&Arg]) -> String {
    match title {
        FILTER_HEADING if selects_messages(flags) => render_names("Filters", "filters", flags),
        OVERRIDES_HEADING => render_names(title, "overrides", flags),
        _ => render_section(title, flags),
    }
}

pub(super) fn heading(flag: &Arg) -> &str {
    special_heading(flag)
        .or(flag.get_help_heading())
        .unwrap_or(DEFAULT_HEADING)
}

/// Renders a titled list of flags, preceded by a blank line. Returns nothing if there are no flags.
pub(super) fn render_section(title: &str, flags: &[&Arg]) -> String {
    if flags.is_empty() {
        return String::new();
    }

    let lines: Vec<(String, String)> = flags
        .iter()
        .map(|arg| (format_name(arg), format_description(arg)))
        .collect();
    format!("\n{}\n{}", format_heading(title), render_table(&lines))
}

/// Lays out names and descriptions in two columns. A long name pushes its description to the next
/// line.
pub(super) fn render_table(lines: &[(String, String)]) -> String {
    let widest = lines
        .iter()
        .map(|(name, _)| name.len())
        .filter(|width| *width <= DESCRIPTION_COLUMN - NAME_PADDING)
        .max();
    let column = widest.unwrap_or(DESCRIPTION_COLUMN - NAME_PADDING) + NAME_PADDING;
    let mut text = String::new();

    for (name, description) in lines {
        let mut left = format!("  {name}");
        if left.len() + 2 > column {
            text.push_str(&format!("{left}\n"));
            left.clear();
        }

        for line in wrap(description, WIDTH - column) {
            text.push_str(&format!("{left:column$}{line}\n"));
            left.clear();
        }
    }

    text
}

/// Formats a flag or an argument, such as `-w, --warning RANGE` or `[ID]..`.
fn format_name(arg: &Arg) -> String {
    if arg.is_positional() {
        let value = value_names(arg);
        let ellipsis = match arg.get_action() {
            ArgAction::Append => "..",
            _ => "",
        };
        return if arg.is_required_set() {
            format!("{value}{ellipsis}")
        } else {
            format!("[{value}]{ellipsis}")
        };
    }

    let flag = match (arg.get_short(), arg.get_long()) {
        (Some(short), Some(long)) => format!("-{short}, --{long}"),
        (Some(short), None) => format!("-{short}"),
        (None, Some(long)) => format!("--{long}"),
        (None, None) => String::new(),
    };
    if arg.get_action().takes_values() {
        format!("{flag} {}", value_names(arg))
    } else {
        flag
    }
}

fn value_names(arg: &Arg) -> String {
    let names = arg.get_value_names().unwrap_or_default();
    let names: Vec<&str> = names.iter().map(|name| name.as_str()).collect();
    names.join(" ")
}

fn format_description(arg: &Arg) -> String {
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
