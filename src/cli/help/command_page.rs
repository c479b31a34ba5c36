//! Renders the help page of one command.

use std::collections::HashSet;

use clap::{Arg, Command};

use super::examples::{HelpExample, examples};
use super::flags::{own_flags, render_section, render_table, select_common_flags};
use super::{PageLength, WIDTH, format_heading};
use crate::output::format::wrap;

/// The maximum number of examples on a short page.
const MAX_SHORT_EXAMPLES: usize = 3;
/// The maximum number of examples on the page of a command that has subcommands.
const MAX_SUBCOMMAND_EXAMPLES: usize = 2;
/// Refers to the first page, which is the only one that lists the global flags.
const GLOBAL_FLAGS_HINT: &str = "Global flags (output, connection, timeouts): whizbang --help";

/// Renders the page of a command, which must already be built.
pub(super) fn render(command: &mut Command, length: PageLength) -> String {
    let usage = command.render_usage().to_string();
    let usage = usage.trim_start_matches("Usage:").trim();
    let full_name = command.get_bin_name().unwrap_or_else(|| command.get_name());
    let path = full_name.split_once(' ').map_or("", |(_, path)| path);

    let mut text = about_section(command, length);
    text.push_str(&examples_section(command, path, length));
    text.push_str(&format!("\n{} {usage}\n", format_heading("Usage")));
    text.push_str(&subcommands_section(command));

    let mut other_flags = own_flags(command);
    let everyday = select_common_flags(path, &other_flags);
    other_flags.retain(|flag| !everyday.iter().any(|shown| shown.get_id() == flag.get_id()));
    text.push_str(&render_section("Flags", &everyday));

    match length {
        PageLength::Long => {
            text.push_str(&render_flags_by_heading(&other_flags));
            text.push('\n');
            text.push_str(&extra_help_section(command));
        }
        PageLength::Short if other_flags.is_empty() => text.push('\n'),
        PageLength::Short => {
            let count = other_flags.len();
            text.push_str(&format!("\n{count} more flags: {full_name} --help\n"));
        }
    }

    text + GLOBAL_FLAGS_HINT + "\n"
}

fn about_section(command: &Command, length: PageLength) -> String {
    let about = match length {
        PageLength::Short => command.get_about(),
        PageLength::Long => command.get_long_about().or(command.get_about()),
    };
    let about = about.map(ToString::to_string).unwrap_or_default();

    about
        .lines()
        .flat_map(|paragraph| wrap(paragraph, WIDTH))
        .map(|line| line + "\n")
        .collect()
}

fn examples_section(command: &Command, path: &str, length: PageLength) -> String {
    let selected = if command.has_subcommands() {
        subcommand_examples(path)
    } else {
        let limit = match length {
            PageLength::Short => MAX_SHORT_EXAMPLES,
            PageLength::Long => usize::MAX,
        };
        examples()
            .filter(|example| example.command == path)
            .take(limit)
            .collect()
    };
    if selected.is_empty() {
        return String::new();
    }

    let mut text = format!("\n{}\n", format_heading("Examples"));
    for example in selected {
        text.push_str(&format!("  {}\n    {}\n", example.purpose, example.line));
    }
    text
}

/// Selects the first example of each of the first few subcommands of `path`.
fn subcommand_examples(path: &str) -> Vec<HelpExample> {
    let prefix = format!("{path} ");
    let mut seen = HashSet::new();
    examples()
        .filter(|example| example.command.starts_with(&prefix) && seen.insert(example.command))
        .take(MAX_SUBCOMMAND_EXAMPLES)
        .collect()
}

fn subcommands_section(command: &Command) -> String {
    let lines: Vec<(String, String)> = command
        .get_subcommands()
        .filter(|subcommand| !subcommand.is_hide_set())
        .map(|subcommand| (subcommand.get_name().to_owned(), summary(subcommand)))
        .collect();
    if lines.is_empty() {
        return String::new();
    }

    format!("\n{}\n{}", format_heading("Commands"), render_table(&lines))
}

/// The command's description in one line.
pub(super) fn summary(command: &Command) -> String {
    command
        .get_about()
        .map(ToString::to_string)
        .unwrap_or_default()
}

/// Renders the text after the flags, such as a file format. Lines that fit keep their indentation.
fn extra_help_section(command: &Command) -> String {
    let Some(help) = command.get_after_long_help() else {
        return String::new();
    };

    let mut text = String::new();
    for line in help.to_string().lines() {
        if line.chars().count() > WIDTH {
            text.extend(wrap(line, WIDTH).into_iter().map(|line| line + "\n"));
        } else {
            text.push_str(line);
            text.push('\n');
        }
    }
    text + "\n"
}

/// Groups flags by heading, in order of first appearance.
pub(super) fn render_flags_by_heading(flags: &[&Arg]) -> String {
    let mut headings: Vec<Option<&str>> = Vec::new();
    for flag in flags {
        let heading = flag.get_help_heading();
        if !headings.contains(&heading) {
            headings.push(heading);
        }
    }

    let mut text = String::new();
    for heading in headings {
        let group: Vec<&Arg> = flags
            .iter()
            .copied()
            .filter(|flag| flag.get_help_heading() == heading)
            .collect();
        text.push_str(&render_section(heading.unwrap_or("More"), &group));
    }
    text
}
