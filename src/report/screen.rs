//! The summary of a report that a terminal shows.

use super::incident::{Incident, ReportPart, ReportedHold, ReportedProblem};
use super::summary::{figures_and_facts, verdict};
use super::time_format::ReportZone;
use crate::base::sentences::capitalize;
use crate::base::text::counted;
use crate::domain::change::ChangeAction;
use crate::domain::check::CheckState;
use crate::domain::operation::OperationState;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};

/// The lines below the screen: a gap, the note about `--to`, and the prompt.
const OTHER_LINES: usize = 3;
const MAX_BRIEF_HOLDS: usize = 4;

/// Draws only the problems and the holds, one line each, if the whole screen would push them off
/// the terminal.
pub(super) fn draw_to_fit(incident: &Incident, zone: ReportZone, layout: &Layout) -> Screen {
    let full = draw(incident, zone, false);
    if layout.has_room_for(&full, OTHER_LINES) {
        return full;
    }

    let problems = incident.problems.iter().flatten();
    let problems =
        problems.map(|it| Entry::marked(mark_of(it), Text::from(capitalize(&it.text)).one_line()));
    let unknowns = incident.invariant_gaps.iter();
    let unknowns = unknowns.map(|gap| Entry::marked(Mark::Unknown, capitalize(gap)));
    let holds = incident.on_hold.iter().take(MAX_BRIEF_HOLDS).map(|hold| {
        let text = format!("{}: \"{}\"", hold.description, hold.reason);
        Entry::marked(Mark::Bullet, Text::data(text).one_line())
    });

    let mut screen = Screen::with_headline(verdict(incident).text);
    screen.gap().entries(problems.chain(unknowns));
    if !incident.on_hold.is_empty() {
        screen.heading("On hold").entries(holds);
    }
    if incident.on_hold.len() > MAX_BRIEF_HOLDS {
        let omitted_count = incident.on_hold.len() - MAX_BRIEF_HOLDS;
        let omitted = counted(omitted_count, "more hold is", "more holds are");
        screen.line(Text::from(format!("{omitted} not shown.")).toned(Tone::Warning));
    }
    let hint = "Add -o markdown for everything, with commands and figures.";
    screen.gap().line(Text::muted(hint));
    screen
}

/// Draws one service. With several services, the verdict names its service.
pub(super) fn draw(incident: &Incident, zone: ReportZone, has_several_services: bool) -> Screen {
    let name = incident.name();
    let verdict = verdict(incident).text;
    let mut screen = Screen::with_headline(if has_several_services {
        format!("{name}: {verdict}")
    } else {
        verdict
    });

    let check = command!("invariant check")
        .for_service(incident.service.as_str())
        .in_profile(incident.profile.as_deref().filter(|_| has_several_services));
    let problems = incident.problems.iter().flatten().map(problem_entry);
    let unknowns = incident
        .invariant_gaps
        .iter()
        .map(|gap| Entry::marked(Mark::Unknown, capitalize(gap)).command(&check));
    screen.gap().entries(problems.chain(unknowns));

    if !incident.on_hold.is_empty() {
        screen
            .heading("On hold")
            .entries(incident.on_hold.iter().map(hold_entry));
    }

    // A cancelled plan has usually been replaced by another.
    let changes = incident.changes.iter().flatten();
    let changes = changes.filter(|it| it.state != OperationState::Cancelled);
    let repairs = changes.filter(|it| it.action.known().is_some_and(ChangeAction::is_repair));
    let repairs =
        repairs.map(|it| Entry::marked(Mark::Bullet, Text::data(capitalize(&it.item_counts))));
    let repairs = Vec::from_iter(repairs);
    if !repairs.is_empty() {
        screen.heading("Repairs").entries(repairs);
    }

    screen.heading(format!("{name}, {}", zone.format_window(&incident.window)));
    screen.indented(|figures| {
        let rows = figures_and_facts(incident).into_iter();
        figures.fields(rows.map(|(label, value)| (label, Some(Text::data(value)))));
    });

    // If the schema lacks a table for the holds, another part has already noted that.
    let notes = incident
        .gaps
        .iter()
        .filter(|gap| !gap.is_failure && gap.part != ReportPart::OnHold)
        .map(|gap| Text::data(&gap.explanation).toned(Tone::Muted));
    screen.gap().lines(notes);
    screen
}

fn problem_entry(problem: &ReportedProblem) -> Entry {
    Entry::marked(mark_of(problem), capitalize(&problem.text))
        .command(Text::command_line(&problem.command))
}

fn mark_of(problem: &ReportedProblem) -> Mark {
    match CheckState::from_json_name(problem.state) {
        Some(CheckState::Critical) => Mark::Critical,
        Some(CheckState::Warning) => Mark::Warning,
        _ => Mark::Unknown,
    }
}

fn hold_entry(hold: &ReportedHold) -> Entry {
    let text = match &hold.actor {
        Some(actor) => format!("{}, by {actor}", hold.description),
        None => hold.description.clone(),
    };
    let reason = (!hold.reason.is_empty()).then(|| format!("\"{}\"", hold.reason));

    Entry::marked(Mark::Bullet, Text::data(text))
        .details(reason.map(|reason| Text::data(reason).toned(Tone::Muted)))
}
