//! Draws the question about order: which messages may arrive late, and how to decide about them.

use std::time::Duration;

use super::preview_screen::list_types;
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;
use crate::changes::engine::preview::{ItemProspect, Preview};
use crate::domain::recovery_policy::SCAN_INTERVAL;
use crate::domain::replay::late_types::MAY_ARRIVE_LATE;
use crate::domain::tables::WorkTable;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};
use crate::settings::Origin;

/// How many of the types that may arrive late are named without `--wide`.
const MAX_LATE_TYPES: usize = 12;
const MAX_DESTINATIONS: usize = 4;
const TYPES_WIDTH: usize = 70;

/// Counts the items in order, and names the types that the operator has to judge.
pub(super) fn draw_for_many(preview: &Preview, layout: &Layout) -> Screen {
    let expected = preview.expected_counts();
    let width = expected.changed().to_string().len();
    let count = |prospect| {
        let count = expected.of(prospect);
        (count > 0).then(|| (format!("{count:>width$}"), count == 1))
    };
    let plain = |prospect, words: &str| Some(Entry::new(count(prospect)?.0).cell(words));

    let max_types = if layout.wide {
        usize::MAX
    } else {
        MAX_LATE_TYPES
    };
    let late = count(ItemProspect::AtRisk).map(|(count, is_one)| {
        let streams = if is_one {
            "its stream"
        } else {
            "their streams"
        };
        let words = format!("may run after newer messages of {streams}:");
        let types = list_types(preview, ItemProspect::AtRisk, max_types);
        Entry::marked(Mark::Warning, Text::from(count).toned(Tone::Warning))
            .cell(Text::from(words).toned(Tone::Warning))
            .details(break_at_commas(&types).into_iter().map(Text::data))
    });

    let blockers = match expected.of(ItemProspect::AtRisk) {
        1 => "can't run before that one".to_owned(),
        count => format!("can't run before those {count}"),
    };
    let ready = if preview.overrides_order() {
        "will run, with the risks that you have allowed"
    } else if preview.has_late_types {
        "are in order, or of types that may arrive late"
    } else if !preview
        .ready_tables
        .iter()
        .any(|table| table.is(WorkTable::Outbox))
    {
        "will run in order"
    } else if preview.ready_tables.len() == 1 {
        // A receiver can reorder a burst (facts §18.10).
        "will be sent in order"
    } else {
        "will be sent or run in order"
    };
    let entries = [
        plain(ItemProspect::Ready, ready),
        late,
        plain(ItemProspect::BehindRisk, &blockers),
    ];
    let mut screen = Screen::default();
    screen.entries(entries.into_iter().flatten());
    screen
}

/// Breaks a list into lines, so that no count is separated from its type.
fn break_at_commas(list: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for item in list.split_inclusive(", ") {
        match lines.last_mut() {
            Some(line) if line.len() + item.len() <= TYPES_WIDTH => line.push_str(item),
            _ => lines.push(item.to_owned()),
        }
    }
    lines
}

/// States the risk above a list of the items.
pub(super) fn draw_for_few(preview: &Preview) -> Screen {
    let offer = &preview.offer;
    let risk = match offer.count - offer.follower_count {
        _ if preview.member_count == 1 => {
            "It may run after newer messages of its stream.".to_owned()
        }
        count => {
            let types = list_types(preview, ItemProspect::AtRisk, MAX_LATE_TYPES);
            let streams = if count == 1 {
                "its stream"
            } else {
                "their streams"
            };
            let subject = if types.is_empty() {
                count.to_string()
            } else {
                types
            };
            format!("{subject} may run after newer messages of {streams}.")
        }
    };

    let risk = Entry::marked(Mark::Warning, Text::from(risk).toned(Tone::Warning));
    let mut screen = Screen::default();
    screen.entries([risk]);
    screen
}

/// The answer to `?` at the prompt, which is the guide's table in brief.
pub fn draw_help(preview: &Preview, configuration: &Origin) -> Screen {
    let (yes, no) = if preview.has_safe_part() {
        ("all", "only those in order")
    } else {
        ("yes", "no")
    };
    let cases = [
        ("handles each message on its own", yes),
        ("ignores outdated messages by version or time", yes),
        ("overwrites a state, such as an address", no),
        ("expects a sequence, such as capture and refund", no),
        ("is unknown to you", no),
    ];

    let mut screen = Screen::with_headline("The answer depends on what each type's receiver does:");
    screen.indented(|list| {
        list.entries(cases.map(|(case, answer)| Entry::new(format!("It {case}.")).cell(answer)));
    });
    screen.line("If the answer differs between types, answer n, and select each with --type.");

    // Pasting these lines must not allow more than their reader has thought about.
    let types = preview.description.types_at_risk();
    let file = match configuration {
        Origin::File(path) => path,
        _ => "your configuration file",
    };
    screen.gap().line(format!(
        "To record the answer, add this to {file}, and remove the # before each harmless type:"
    ));
    screen.indented(|lines| {
        lines.lines(
            [
                format!("[[{MAY_ARRIVE_LATE}]]"),
                "message_type = [".to_owned(),
            ]
            .map(Text::data),
        );
        let names = types.iter();
        lines.lines(names.map(|name| Text::data(format!("  # \"{name}\","))));
        lines.line(Text::data("]"));
    });
    screen
}

/// Says who can decide about the messages that may be late, if there are any.
pub(super) fn advise(preview: &Preview) -> Option<String> {
    if preview.offer.count == 0 {
        return None;
    }

    let destinations = preview.description.destinations_at_risk();
    let who = match &destinations[..] {
        // The dialog for a single message has little room.
        _ if preview.member_count == 1 => {
            let advice = "whizbang can't tell. Ask the receiving team if a late one is safe.";
            return Some(advice.to_owned());
        }
        [only] => format!("The team behind {only} knows"),
        few @ [_, _, ..] if few.len() <= MAX_DESTINATIONS => {
            format!("The teams behind {} know", list_in_prose(few))
        }
        _ => "The receiving teams know".to_owned(),
    };
    Some(format!(
        "Finished messages leave no record, so whizbang can't check the order. {who} whether a \
         late message is safe."
    ))
}

/// Says that leaving the items out doesn't avoid the risk, if the service retries them anyway.
pub(super) fn describe_automatic_retry(preview: &Preview, now: Instant) -> Option<String> {
    let offer = &preview.offer;
    let is_exact = preview.covers_all_members();
    let whom = match offer.retried_anyway.len() as u64 {
        count if count < offer.count && is_exact => format!("{count} of them"),
        count if count < offer.count => "some of them".to_owned(),
        1 if is_exact => "it".to_owned(),
        _ => "them".to_owned(),
    };

    // The service scans for due dead letters only now and then.
    let wait = offer.last_retry_at?.since(now).unwrap_or_default();
    let wait = format_coarse(Duration::from_secs(wait.as_secs() / 60 * 60) + SCAN_INTERVAL);
    Some(format!(
        "The service would retry {whom} anyway in about {wait} or more, possibly out of order. A \
         hold prevents that retry."
    ))
}
