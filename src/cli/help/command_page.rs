//! Renders the help page of one command.

use std::collections::HashSet;

use clap::Command;

use super::examples::{HelpExample, examples};
use super::flags::{
    own_flags, render_by_heading, render_common_flags, render_table, select_common_flags,
};
use super::{PageLength, WIDTH, format_heading};
use crate::base::text::counted;
use crate::output::format::wrap;

/// The maximum number of examples on a short page.
const MAX_SHORT_EXAMPLES: usize = 3;
/// The maximum number of examples on the page of a command that has subcommands.
const MAX_SUBCOMMAND_EXAMPLES: usize = 2;
/// No page of a command lists the global flags.
const GLOBAL_FLAGS_HINT: &str = "Global flags (output, connection, timeouts): whizbang help flags";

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

    let flags = own_flags(command);
    let closing_line = match length {
        PageLength::Short => {
            let common = select_common_flags(path, &flags);
            text.push_str(&render_common_flags(&common));
            text.push('\n');
            full_page_hint(command, path, flags.len() - common.len())
        }
        PageLength::Full => {
            text.push_str(&render_by_heading(&flags));
            text.push('\n');
            text.push_str(&extra_help_section(command));
            GLOBAL_FLAGS_HINT.to_owned()
        }
    };

    text + &closing_line + "\n"
}

/// Says where to find what a short page leaves out.
fn full_page_hint(command: &Command, path: &str, omitted_count: usize) -> String {
    if command.has_subcommands() {
        format!("Full help: whizbang help {path} COMMAND")
    } else if omitted_count == 0 {
        format!("Full help: whizbang help {path}")
    } else {
        let omitted = counted(omitted_count, "more flag", "more flags");
        format!("Full help, with {omitted}: whizbang help {path}")
    }
}

fn about_section(command: &Command, length: PageLength) -> String {
    let about = match length {
        PageLength::Short => command.get_about(),
        PageLength::Full => command.get_long_about().or(command.get_about()),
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
            PageLength::Full => usize::MAX,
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
