//! Builds the sections of the home page from a sample. Their headings match the lines of
//! `overview`.

use super::listing::Listing;
use super::row::{KeyTarget, ListBand, RowDetails, Section, TriageRow};
use crate::commands::watch::sample::Sample;
use crate::domain::check::CheckState;
use crate::health::{CheckResult, attention};
use crate::store::operator::activity::OpenOperation;

pub fn build_sections(sample: &Sample) -> Vec<Section> {
    let vitals = &sample.vitals;
    let mut sections: Vec<Section> = attention::list_items(&vitals.check_results)
        .iter()
        .map(problem_section)
        .collect();

    let notes = vitals
        .circumstances
        .iter()
        .flat_map(|circumstances| circumstances.service_notes(&vitals.service));
    for (index, note) in notes.enumerate() {
        sections.push(Section::new(
            ListBand::Attention,
            text_heading(format!("note {index}"), note.clone(), [note]),
        ));
    }

    sections.extend(
        attention::unknown_results(&vitals.check_results).map(|finding| {
            let text = format!("{}: {}", finding.name, finding.message);
            Section::new(
                ListBand::Unknown,
                text_heading(format!("unknown {}", finding.name), text.clone(), [text]),
            )
        }),
    );

    for operation in sample.operations.iter().flatten() {
        sections.push(Section::new(
            ListBand::InProgress,
            operation_heading(operation),
        ));
    }

    for postponed in attention::list_postponed(vitals) {
        let details = [
            postponed.text.clone(),
            format!("List them with {}.", postponed.command),
        ];
        let heading = text_heading(
            format!("postponed {}", postponed.command),
            postponed.text,
            details,
        );
        let opens = if postponed.is_acknowledged {
            Listing::for_check(postponed.check)
        } else {
            Some(Listing::ErrorGroups("held-by-operator"))
        };

        sections.push(Section::new(
            ListBand::OnHold,
            TriageRow { opens, ..heading },
        ));
    }

    sections.extend(attention::describe_automatic_retries(vitals).map(|text| {
        let heading = text_heading("automatic".to_owned(), text.clone(), [text]);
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

/// Creates a heading whose details are fixed text.
fn text_heading(id: String, text: String, details: impl IntoIterator<Item = String>) -> TriageRow {
    TriageRow {
        id,
        text,
        details: RowDetails::Text(details.into_iter().collect()),
        ..TriageRow::default()
    }
}

fn problem_section(item: &attention::AttentionItem<'_>) -> Section {
    let CheckResult {
        name,
        state,
        message,
        ..
    } = item.result;
    let listing = Listing::for_check(name);

    // The check's message may count more than the heading does, such as dead letters that the
    // service will retry.
    let summary = if listing.is_some() {
        item.text
    } else {
        message
    };
    let args = item.command.words();
    let details =
        if listing.is_none() && item.remedy.is_none() && args.starts_with("stream blocked") {
            // A diagnosis would offer keys, but this heading has no message for them to act on.
            RowDetails::ReportWithSteps(args.to_owned())
        } else {
            let mut lines = vec![format!("{}: {summary}", state.name())];
            lines.extend(item.remedy.map(str::to_owned));
            lines.push(format!("On the command line, start with {}.", item.command));
            RowDetails::Text(lines)
        };
    let heading = TriageRow {
        id: (*name).to_owned(),
        text: item.explanation(),
        details,
        ..TriageRow::default()
    };

    Section {
        is_critical: *state == CheckState::Critical,
        check: Some(name),
        listing,
        ..Section::new(ListBand::Attention, heading)
    }
}

fn operation_heading(operation: &OpenOperation) -> TriageRow {
    let OpenOperation {
        operation_id: id,
        action,
        state,
        actor,
        matched,
        pending,
        ..
    } = operation;

    TriageRow {
        id: id.to_string(),
        text: format!("{action} by {actor}: {}", state.replace('-', " ")),
        facts: format!("{} of {matched} done", matched - pending),
        at: Some(operation.started_at),
        target: KeyTarget::Operation {
            id: *id,
            state: state.clone(),
        },
        details: RowDetails::Report(format!("operation show {id}")),
        ..TriageRow::default()
    }
}
