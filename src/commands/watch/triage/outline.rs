//! Turns a sample into the headings of the first page. They are the lines of the overview.

use super::listing::Listing;
use super::row::{KeyTarget, ListBand, RowDetails, Section, TriageRow};
use crate::commands::watch::sample::Sample;
use crate::domain::check::CheckState;
use crate::health::{CheckResult, attention};
use crate::store::operator::activity::OpenOperation;

pub fn sections(sample: &Sample) -> Vec<Section> {
    let vitals = &sample.vitals;
    let mut sections: Vec<Section> = attention::needs(&vitals.findings)
        .iter()
        .map(problem)
        .collect();

    let notes = vitals
        .circumstances
        .iter()
        .flat_map(|circumstances| circumstances.service_notes(&vitals.service));
    for (index, note) in notes.enumerate() {
        sections.push(Section::new(
            ListBand::Attention,
            heading(format!("note {index}"), note.clone(), [note]),
        ));
    }

    sections.extend(attention::unknown(&vitals.findings).map(|finding| {
        let text = format!("{}: {}", finding.name, finding.message);
        Section::new(
            ListBand::Unknown,
            heading(format!("unknown {}", finding.name), text.clone(), [text]),
        )
    }));

    for open in sample.operations.iter().flatten() {
        sections.push(Section::new(ListBand::InProgress, operation(open)));
    }

    for postponed in attention::postponed(vitals) {
        let about = [
            postponed.text.clone(),
            format!("List them with {}.", postponed.command),
        ];
        let heading = heading(
            format!("postponed {}", postponed.command),
            postponed.text,
            about,
        );
        let opens = if postponed.acknowledged {
            Listing::for_check(postponed.check)
        } else {
            Some(Listing::Groups("held-by-operator"))
        };

        sections.push(Section::new(
            ListBand::OnHold,
            TriageRow { opens, ..heading },
        ));
    }

    sections.extend(attention::automatic(vitals).map(|text| {
        let heading = heading("automatic".to_owned(), text.clone(), [text]);
        Section::new(
            ListBand::Automatic,
            TriageRow {
                opens: Some(Listing::Streams { stuck: false }),
                ..heading
            },
        )
    }));

    sections
}

fn heading(id: String, text: String, about: impl IntoIterator<Item = String>) -> TriageRow {
    TriageRow {
        id,
        text,
        details: RowDetails::Text(about.into_iter().collect()),
        ..TriageRow::default()
    }
}

fn problem(need: &attention::AttentionItem<'_>) -> Section {
    let CheckResult {
        name,
        state,
        message,
        ..
    } = need.finding;
    let listing = Listing::for_check(name);

    // The check's message may count more than the heading does, such as dead letters that the
    // service will retry.
    let summary = if listing.is_some() {
        need.text
    } else {
        message
    };
    let words = need.command.words();
    let details =
        if listing.is_none() && need.remedy.is_none() && words.starts_with("stream blocked") {
            // A diagnosis would offer keys, but this heading has no message for them to act on.
            RowDetails::Report(words.to_owned())
        } else {
            let mut lines = vec![format!("{}: {summary}", state.name())];
            lines.extend(need.remedy.map(str::to_owned));
            lines.push(format!("On the command line, start with {}.", need.command));
            RowDetails::Text(lines)
        };
    let heading = TriageRow {
        id: (*name).to_owned(),
        text: need.text.to_owned(),
        details,
        ..TriageRow::default()
    };

    Section {
        critical: *state == CheckState::Critical,
        check: Some(name),
        listing,
        ..Section::new(ListBand::Attention, heading)
    }
}

fn operation(open: &OpenOperation) -> TriageRow {
    let OpenOperation {
        operation_id: id,
        action,
        state,
        actor,
        matched,
        pending,
        ..
    } = open;

    TriageRow {
        id: id.to_string(),
        text: format!("{action} by {actor}: {}", state.replace('-', " ")),
        facts: format!("{} of {matched} done", matched - pending),
        at: Some(open.started_at),
        target: KeyTarget::Operation {
            id: *id,
            state: state.clone(),
        },
        details: RowDetails::Report(format!("operation show {id}")),
        ..TriageRow::default()
    }
}
