//! Turns a sample into the headings of the first page. They are the lines of the overview.

use super::listing::Listing;
use super::row::{Band, Details, Row, Section, Target};
use crate::commands::watch::sample::Sample;
use crate::domain::check::State;
use crate::health::{Finding, attention};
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
            Band::Attention,
            heading(format!("note {index}"), note.clone(), [note]),
        ));
    }

    sections.extend(attention::unknown(&vitals.findings).map(|finding| {
        let text = format!("{}: {}", finding.name, finding.message);
        Section::new(
            Band::Unknown,
            heading(format!("unknown {}", finding.name), text.clone(), [text]),
        )
    }));

    for open in sample.operations.iter().flatten() {
        sections.push(Section::new(Band::InProgress, operation(open)));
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
            Listing::of_check(postponed.check)
        } else {
            Some(Listing::Groups("held-by-operator"))
        };

        sections.push(Section::new(Band::OnHold, Row { opens, ..heading }));
    }

    sections.extend(attention::automatic(vitals).map(|text| {
        let heading = heading("automatic".to_owned(), text.clone(), [text]);
        Section::new(
            Band::Automatic,
            Row {
                opens: Some(Listing::Streams { stuck: false }),
                ..heading
            },
        )
    }));

    sections
}

fn heading(id: String, text: String, about: impl IntoIterator<Item = String>) -> Row {
    Row {
        id,
        text,
        details: Details::Text(about.into_iter().collect()),
        ..Row::default()
    }
}

fn problem(need: &attention::Need<'_>) -> Section {
    let Finding {
        name,
        state,
        message,
        ..
    } = need.finding;
    let listing = Listing::of_check(name);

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
            Details::Report(words.to_owned())
        } else {
            let mut lines = vec![format!("{}: {summary}", state.name())];
            lines.extend(need.remedy.map(str::to_owned));
            lines.push(format!("On the command line, start with {}.", need.command));
            Details::Text(lines)
        };
    let heading = Row {
        id: (*name).to_owned(),
        text: need.text.to_owned(),
        details,
        ..Row::default()
    };

    Section {
        critical: *state == State::Critical,
        check: Some(name),
        listing,
        ..Section::new(Band::Attention, heading)
    }
}

fn operation(open: &OpenOperation) -> Row {
    let OpenOperation {
        operation_id: id,
        action,
        state,
        actor,
        matched,
        pending,
        ..
    } = open;

    Row {
        id: id.to_string(),
        text: format!("{action} by {actor}: {}", state.replace('-', " ")),
        facts: format!("{} of {matched} done", matched - pending),
        at: Some(open.started_at),
        target: Target::Operation {
            id: *id,
            state: state.clone(),
        },
        details: Details::Report(format!("operation show {id}")),
        ..Row::default()
    }
}
