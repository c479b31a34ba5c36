//! Shows what violates an invariant, whether that is still so, and what it takes to fix it.

use super::FindingWithHistory;
use crate::base::sentences::capitalize;
use crate::base::text::counted;
use crate::domain::finding::{FindingChange, InvariantFinding, Recheck};
use crate::domain::invariant::BuiltInInvariant;
use crate::domain::saga::aftermath::AFTER_COMPENSATION;
use crate::domain::saga::need::SagaNeed;
use crate::output::format::{Entry, Layout, Screen, Text};
use crate::sagas::commands::finding::fix_by_hand::{FixByHand, MAY_BE_CORRECTED};
use crate::sagas::commands::invariant::details::{detail_rows, labelled_values};

pub(super) fn draw(rows: &[FindingWithHistory], layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    for row in rows {
        let FindingWithHistory {
            finding, history, ..
        } = row;
        screen
            .heading(headline(finding, row.recheck))
            .lines(explain(row))
            .gap()
            .indented(|body| {
                // The recorded details would pass for the current ones.
                if row.recheck != Recheck::Gone {
                    add_details(body, finding);
                }
                body.fields(fields(row, layout));
            });

        // The fields already say when it was opened.
        if history.len() > 1 {
            screen.heading("History").indented(|body| {
                body.entries(history.iter().map(|change| history_entry(change, layout)));
            });
        }
    }
    screen
}

fn headline(finding: &InvariantFinding, recheck: Recheck) -> String {
    let key = &finding.key;
    let subject = match finding.built_in_invariant() {
        Some(BuiltInInvariant::DeadLetterInTwoPlaces) => format!("Dead letter {key}"),
        Some(_) => format!("Message {key}"),
        None => match &finding.saga_id {
            Some(id) if id == key || finding.invariant.ends_with(AFTER_COMPENSATION) => {
                format!("Saga {id}")
            }
            _ => format!("'{key}'"),
        },
    };

    let invariant = &finding.invariant;
    match recheck {
        Recheck::Violated => format!("{subject} violates {invariant}."),
        Recheck::Gone => format!("{subject} no longer violates {invariant}."),
        Recheck::Unknown if finding.is_open() => {
            format!("{subject} violated {invariant} at the last check.")
        }
        Recheck::Unknown if finding.is_resolved() => {
            format!("{subject} violated {invariant}, and an operator resolved it.")
        }
        Recheck::Unknown => format!("{subject} didn't violate {invariant} at the last check."),
    }
}

fn explain(row: &FindingWithHistory) -> Vec<String> {
    let finding = &row.finding;
    let mut sentences = Vec::from_iter(row.need.as_ref().map(SagaNeed::sentence));
    if let Some(built_in) = finding.built_in_invariant() {
        sentences.push(format!("The rule is that {}.", built_in.rule()));
    }

    let may_apply = finding.is_open() && row.recheck != Recheck::Gone;
    let standing = match row.recheck {
        _ if !finding.is_open() => None,
        Recheck::Gone => Some("The finding stays open until the next check."),
        _ if finding.is_critical() => Some("This is critical."),
        _ => Some("This is a warning."),
    };
    sentences.extend(standing.map(str::to_owned));
    if may_apply && row.recheck == Recheck::Unknown {
        sentences.push(MAY_BE_CORRECTED.to_owned());
    }

    sentences.extend(FixByHand::of(finding, row.recheck).warn(&row.pending));
    if may_apply && finding.needs_approval {
        sentences
            .push("Resolving the finding needs an approval, because money is at risk.".to_owned());
    }
    sentences
}

fn add_details(body: &mut Screen, finding: &InvariantFinding) {
    for row in detail_rows(&finding.details) {
        let entries = labelled_values(row).into_iter().map(|(label, value)| {
            Entry::new(Text::muted(capitalize(&label))).cell(Text::data(value))
        });
        body.entries(entries).gap();
    }
}

fn fields(row: &FindingWithHistory, layout: &Layout) -> [(&'static str, Option<Text>); 7] {
    let finding = &row.finding;
    let checks = counted(finding.occurrences, "check", "checks");
    let last_seen = format!(
        "{} ({checks} in all)",
        layout.format_past(finding.last_seen_at)
    );
    let other_saga_id = finding.saga_id.as_ref().filter(|id| **id != finding.key);
    // A violation also disappears if its saga moves on to a worse state.
    let saga_state = row
        .saga_state
        .as_ref()
        .filter(|_| row.recheck == Recheck::Gone);
    [
        ("Saga state", saga_state.map(Text::data)),
        ("Finding", Some(finding.finding_id.to_string().into())),
        ("Service", Some(Text::data(&finding.service))),
        ("Saga", other_saga_id.map(Text::data)),
        (
            "First seen",
            Some(layout.format_past(finding.first_seen_at).into()),
        ),
        (
            "Last seen",
            (finding.occurrences > 1).then(|| last_seen.into()),
        ),
        ("Evidence", finding.evidence.as_ref().map(Text::data)),
    ]
}

fn history_entry(change: &FindingChange, layout: &Layout) -> Entry {
    let what = match &change.actor {
        Some(actor) => format!("{} by {actor}", change.change),
        None => change.change.clone(),
    };
    Entry::new(Text::muted(layout.format_past(change.at)))
        .cell(Text::data(capitalize(&what)))
        .details(change.reason.as_ref().map(Text::data))
}
