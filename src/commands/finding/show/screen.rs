//! Shows what violates an invariant, whether that is still so, and what it takes to fix it.

use super::FindingWithHistory;
use crate::base::sentences::capitalize;
use crate::base::text::counted;
use crate::commands::finding::recheck::Recheck;
use crate::commands::invariant::details::{detail_rows, labelled_values};
use crate::domain::finding::{FindingChange, InvariantFinding};
use crate::domain::invariant::BuiltInInvariant;
use crate::domain::saga::aftermath::AFTER_COMPENSATION;
use crate::domain::saga::need::SagaNeed;
use crate::output::format::{Entry, Layout, Screen, Text};
use crate::sagas::findings::COMPENSATION_FAILED;

pub(super) fn draw(rows: &[FindingWithHistory], layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    for FindingWithHistory {
        finding,
        history,
        recheck,
        need,
        ..
    } in rows
    {
        screen
            .heading(headline(finding, recheck))
            .lines(need.as_ref().map(SagaNeed::sentence))
            .lines(explain(finding, recheck, need.is_some()))
            .gap()
            .indented(|body| {
                add_details(body, finding, recheck);
                body.fields(fields(finding, layout));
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

fn headline(finding: &InvariantFinding, recheck: &Recheck) -> String {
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
    if finding.is_open() && *recheck != Recheck::Corrected {
        format!("{subject} violates {invariant}.")
    } else if finding.is_resolved() {
        format!("{subject} violated {invariant}, and an operator resolved it.")
    } else {
        format!("{subject} no longer violates {invariant}.")
    }
}

fn explain(finding: &InvariantFinding, recheck: &Recheck, has_need: bool) -> Vec<String> {
    let mut sentences = Vec::new();
    if let Some(built_in) = finding.built_in_invariant() {
        sentences.push(format!("The rule is that {}.", built_in.rule()));
    }
    if !finding.is_open() {
        return sentences;
    }
    if *recheck == Recheck::Corrected {
        sentences.push("The finding stays open until the next check.".to_owned());
        return sentences;
    }

    let severity = if finding.is_critical() {
        "critical"
    } else {
        "a warning"
    };
    sentences.push(format!("This is {severity}."));
    let can_be_retried = finding.invariant.ends_with(COMPENSATION_FAILED);
    if finding.is_repaired_by_hand() && !has_need && !can_be_retried {
        sentences.extend(recheck.advice_for_fix_by_hand().map(str::to_owned));
    } else if *recheck == Recheck::Unknown {
        sentences.push("Can't tell whether it has been corrected since the last check.".to_owned());
    }
    if finding.needs_approval {
        sentences
            .push("Resolving it by hand needs an approval, because money is at risk.".to_owned());
    }
    sentences
}

/// Shows the current details if they are known, because the amount may have changed.
fn add_details(body: &mut Screen, finding: &InvariantFinding, recheck: &Recheck) {
    let details = match recheck {
        Recheck::Violated(details) => details,
        Recheck::Corrected | Recheck::Unknown => &finding.details,
    };
    for row in detail_rows(details) {
        let entries = labelled_values(row).into_iter().map(|(label, value)| {
            Entry::new(Text::muted(capitalize(&label))).cell(Text::data(value))
        });
        body.entries(entries).gap();
    }
}

fn fields(finding: &InvariantFinding, layout: &Layout) -> [(&'static str, Option<Text>); 6] {
    let checks = counted(finding.occurrences, "check", "checks");
    let last_seen = format!(
        "{} ({checks} in all)",
        layout.format_past(finding.last_seen_at)
    );
    let other_saga_id = finding.saga_id.as_ref().filter(|id| **id != finding.key);
    [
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
