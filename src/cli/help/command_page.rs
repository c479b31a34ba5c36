//! Renders the help page of one command.

use std::collections::HashSet;

use clap::Command;
use clap::builder::StyledStr;

use super::examples::{HelpExample, examples};
use super::flags::{
    own_flags, render_by_heading, render_common_flags, render_table, select_common_flags,
};
use super::{PageLength, WIDTH, format_heading};
use crate::base::text::counted;
use crate::output::format::wrap;

/// The maximum number of examples on a short page.
const MAX_SHORT_EXAMPLES: usize = 2;
/// The maximum number of examples on the page of a command that has subcommands.
const MAX_SUBCOMMAND_EXAMPLES: usize = 2;
/// No page of a command lists the global flags.
const GLOBAL_FLAGS_HINT: &str = "Global flags (output, connection, timeouts): whizbang help flags";

/// The command that has too many subcommands for one list.
const GROUPED_COMMAND: &str = "dlq";
/// Its subcommands by purpose. The short page describes only the first groups, and names the rest.
const SUBCOMMAND_GROUPS: [(&str, &[&str]); 4] = [
    (
        "Investigate",
        &["groups", "list", "show", "histogram", "diff"],
    ),
    (
        "Decide",
        &["replay", "hold", "unhold", "give-up", "edit", "note"],
    ),
    ("Archive", &["export", "import", "purge", "restore"]),
    (
        "Library internals",
        &[
            "due",
            "retry-by-service",
            "campaigns",
            "release-cohort",
            "sweep",
        ],
    ),
];
const EVERYDAY_GROUP_COUNT: usize = 2;

/// Renders the page of a command, which must already be built.
pub(super) fn render(command: &mut Command, length: PageLength) -> String {
    let usage = command.render_usage().to_string();
    let usage = usage.trim_start_matches("Usage:").trim();
    let full_name = command.get_bin_name().unwrap_or_else(|| command.get_name());
    let path = full_name.split_once(' ').map_or("", |(_, path)| path);

    let mut text = about_section(command, length);
    // The groups leave no room for examples.
    if path != GROUPED_COMMAND {
        text.push_str(&examples_section(command, path, length));
    }
    text.push_str(&format!("\n{} {usage}\n", format_heading("Usage")));
    text.push_str(&subcommands_section(command, path, length));

    let flags = own_flags(command);
    let closing_line = match length {
        PageLength::Short => {
            let common = select_common_flags(path, &flags);
            text.push_str(&render_common_flags(&common));
            text.push('\n');
            text.push_str(&extra_help_section(command.get_after_help()));
            full_page_hint(command, path, flags.len() - common.len())
        }
        PageLength::Full => {
            text.push_str(&render_by_heading(&flags));
            text.push('\n');
            let help = command.get_after_long_help().or(command.get_after_help());
            text.push_str(&extra_help_section(help));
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

fn subcommands_section(command: &Command, path: &str, length: PageLength) -> String {
    let render = |title: &str, is_wanted: &dyn Fn(&str) -> bool| {
        let lines: Vec<(String, String)> = command
            .get_subcommands()
            .filter(|subcommand| !subcommand.is_hide_set() && is_wanted(subcommand.get_name()))
            .map(|subcommand| (subcommand.get_name().to_owned(), summary(subcommand)))
            .collect();
        if lines.is_empty() {
            return String::new();
        }
        format!("\n{}\n{}", format_heading(title), render_table(&lines))
    };
    if path != GROUPED_COMMAND {
        return render("Commands", &|_| true);
    }

    let mut text = String::new();
    for (index, (title, names)) in SUBCOMMAND_GROUPS.into_iter().enumerate() {
        if index < EVERYDAY_GROUP_COUNT || length == PageLength::Full {
            text += &render(title, &|name| names.contains(&name));
        } else {
            let gap = if index == EVERYDAY_GROUP_COUNT {
                "\n"
            } else {
                ""
            };
            text += &format!("{gap}{title}: {}\n", names.join(", "));
        }
    }
    text
}

/// The command's description in one line.
pub(super) fn summary(command: &Command) -> String {
    command
        .get_about()
        .map(ToString::to_string)
        .unwrap_or_default()
}

/// Renders the text after the flags, such as a file format. Lines that fit keep their indentation.
fn extra_help_section(help: Option<&StyledStr>) -> String {
    let Some(help) = help else {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::Cli;

    #[test]
    fn every_subcommand_is_in_one_group() {
        let program = Cli::full_command();
        let subcommands = program
            .find_subcommand(GROUPED_COMMAND)
            .unwrap()
            .get_subcommands();
        let visible = subcommands.filter(|it| !it.is_hide_set() && it.get_name() != "help");

        let mut names = Vec::from_iter(visible.map(Command::get_name));
        let mut grouped = SUBCOMMAND_GROUPS.map(|(_, names)| names).concat();
        names.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(names, grouped);
    }
}
