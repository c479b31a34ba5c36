//! The flags that many commands share. `help filters` and `help overrides` describe them, and the
//! page of a command only names them.

use std::collections::BTreeMap;

use clap::{Arg, Command};

use super::flags::{FILTER_HEADING, heading, own_flags, render_section};
use super::rare_flags::OVERRIDES_HEADING;
use super::{WIDTH, format_heading};
use crate::domain::postponement::INCLUDE_POSTPONED;
use crate::output::format::wrap;

/// The commands whose filters `help filters` describes. They have those of all the others.
const DEAD_LETTER_COMMAND: &str = "replay";
const QUEUE_COMMAND: &str = "park";

/// Whether these filters select messages, unlike those of sagas or the audit log.
pub(super) fn selects_messages(flags: &[&Arg]) -> bool {
    flags
        .iter()
        .any(|flag| flag.get_long() == Some("error-contains"))
}

/// Lists flags by name, with the topic that describes them.
pub(super) fn render_names(title: &str, topic: &str, flags: &[&Arg]) -> String {
    let names = flags.iter().filter_map(|flag| flag.get_long());
    let names = Vec::from_iter(names.map(|name| format!("--{name}")));
    if names.is_empty() {
        return String::new();
    }

    let lines = wrap(&names.join(", "), WIDTH - 2).into_iter();
    let body = String::from_iter(lines.map(|line| format!("  {line}\n")));
    format!(
        "\n{} see whizbang help {topic}\n{body}",
        format_heading(title)
    )
}

pub(super) fn render_filters(program: &Command) -> String {
    let filters_of = |name: &str| {
        let mut flags = program
            .find_subcommand(name)
            .map(own_flags)
            .unwrap_or_default();
        flags.retain(|flag| heading(flag) == FILTER_HEADING);
        flags
    };
    let of_queues = filters_of(QUEUE_COMMAND);
    let has = |flags: &[&Arg], flag: &Arg| {
        let mut flags = flags.iter();
        flags.any(|it| (it.get_long(), it.get_help()) == (flag.get_long(), flag.get_help()))
    };

    let (shared, of_dead_letters): (Vec<&Arg>, Vec<&Arg>) = filters_of(DEAD_LETTER_COMMAND)
        .into_iter()
        .partition(|flag| has(&of_queues, flag));
    let only_of_queues = Vec::from_iter(of_queues.iter().copied().filter(|it| !has(&shared, it)));

    "Lists and changes take the same filters. A message must pass all that you give.\n\
     By default, `poison list` shows only messages that have reached the limit of attempts.\n\
     A change has no such minimum.\n"
        .to_owned()
        + &render_section("All messages", &shared)
        + &render_section("Dead letters", &of_dead_letters)
        + &render_section("Messages in a queue", &only_of_queues)
}

pub(super) fn render_overrides(program: &Command) -> String {
    let mut flags = BTreeMap::new();
    collect_overrides(program, &mut flags);

    "Each override accepts one risk, and a refusal names the one that it needs.\n\
     Read about the refusal first, as in `whizbang help out-of-order`.\n"
        .to_owned()
        + &render_section(OVERRIDES_HEADING, &Vec::from_iter(flags.into_values()))
}

fn collect_overrides<'c>(command: &'c Command, found: &mut BTreeMap<&'c str, &'c Arg>) {
    for flag in own_flags(command) {
        if let Some(name) = flag.get_long()
            && (heading(flag) == OVERRIDES_HEADING
                || INCLUDE_POSTPONED.strip_prefix("--") == Some(name))
        {
            found.entry(name).or_insert(flag);
        }
    }
    for subcommand in command.get_subcommands() {
        collect_overrides(subcommand, found);
    }
}
