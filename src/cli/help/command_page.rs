//! The page of one command.

use clap::{Arg, Command};

use super::examples::examples;
use super::flags::{everyday, own, section, table};
use super::{Length, WIDTH, heading};
use crate::output::format::wrap;

/// Global flags are listed only on the first page.
const OF_EVERY_COMMAND: &str = "Global flags (output, connection, timeouts): whizbang --help";

/// Renders the page of a command, which must already be built.
pub(super) fn page(command: &mut Command, length: Length) -> String {
    let usage = command.render_usage().to_string();
    let usage = format!(
        "{} {}",
        heading("Usage"),
        usage.trim_start_matches("Usage:").trim()
    );
    let whole = command
        .get_bin_name()
        .unwrap_or_else(|| command.get_name())
        .to_owned();
    let path = whole.split_once(' ').map_or("", |(_, path)| path);
    let mut text = String::new();
    let about = match length {
        Length::Short => command.get_about(),
        Length::Long => command.get_long_about().or(command.get_about()),
    };

    for paragraph in about.map(ToString::to_string).unwrap_or_default().lines() {
        text.extend(wrap(paragraph, WIDTH).into_iter().map(|line| line + "\n"));
    }

    let shown = if length == Length::Short {
        3
    } else {
        usize::MAX
    };
    let is_noun = command.has_subcommands();
    let mut shown_of = Vec::new();
    let examples: String = examples()
        .filter(|example| match is_noun {
            // A command with subcommands shows the first example of each, up to two in all.
            true => {
                let below = example
                    .command
                    .strip_prefix(path)
                    .is_some_and(|below| below.starts_with(' '));
                let is_first = !shown_of.contains(&example.command);
                shown_of.push(example.command);
                below && is_first
            }
            false => example.command == path,
        })
        .take(if is_noun { 2 } else { shown })
        .map(|example| format!("  {}\n    {}\n", example.purpose, example.line))
        .collect();
    if !examples.is_empty() {
        text.push_str(&format!("\n{}\n{examples}", heading("Examples")));
    }

    text.push_str(&format!("\n{usage}\n"));
    let below: Vec<(String, String)> = command
        .get_subcommands()
        .filter(|below| !below.is_hide_set())
        .map(|below| {
            (
                below.get_name().to_owned(),
                below
                    .get_about()
                    .map(ToString::to_string)
                    .unwrap_or_default(),
            )
        })
        .collect();
    if !below.is_empty() {
        text.push_str(&format!("\n{}\n{}", heading("Commands"), table(&below)));
    }

    let own = own(command);
    let everyday = everyday(path, &own);
    text.push_str(&section("Flags", &everyday));

    let more: Vec<&Arg> = own
        .iter()
        .copied()
        .filter(|arg| !everyday.iter().any(|used| used.get_id() == arg.get_id()))
        .collect();
    let rest = match length {
        Length::Long => by_heading(&more) + "\n",
        Length::Short if more.is_empty() => "\n".to_owned(),
        Length::Short => format!("\n{} more flags: {whole} --help\n", more.len()),
    };

    // Extra help, such as a file format.
    let after = match length {
        Length::Short => None,
        Length::Long => command.get_after_long_help().map(|after| {
            let lines = after.to_string();
            let lines = lines.lines().flat_map(|line| {
                if line.chars().count() > WIDTH {
                    wrap(line, WIDTH)
                } else {
                    vec![line.to_owned()]
                }
            });

            lines.map(|line| line + "\n").collect::<String>() + "\n"
        }),
    };

    text + &rest + &after.unwrap_or_default() + OF_EVERY_COMMAND + "\n"
}

/// Groups flags by heading, in order of first appearance.
pub(super) fn by_heading(flags: &[&Arg]) -> String {
    let mut headings: Vec<Option<&str>> = Vec::new();
    for flag in flags {
        let heading = flag.get_help_heading();
        if !headings.contains(&heading) {
            headings.push(heading);
        }
    }

    let under = |heading: Option<&str>| {
        let flags: Vec<&Arg> = flags
            .iter()
            .copied()
            .filter(|flag| flag.get_help_heading() == heading)
            .collect();
        section(heading.unwrap_or("More"), &flags)
    };

    headings.into_iter().map(under).collect()
}
