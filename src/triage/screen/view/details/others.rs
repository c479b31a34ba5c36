//! The details of whole problems, findings, operations and the operator's own changes.

use ratatui::text::Line;

use super::{Details, DetailsInput};
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::monitoring::health::attention::ALL_CLEAR;
use crate::output::format::{Layout, Screen, Text, Tone};
use crate::output::terminal::fold_line;
use crate::triage::screen::board::Board;
use crate::triage::screen::model::change::ChangeSummary;
use crate::triage::screen::model::facts::SelectionBackground;
use crate::triage::screen::model::item::Item;
use crate::triage::screen::model::selection::SelectionExtent;

pub(super) fn describe_nothing(board: &Board) -> Screen {
    match board.inventory.problems[..] {
        [] if board.figures.is_complete => Screen::with_headline(ALL_CLEAR),
        [] => Screen::with_headline("No problem was found, but not everything could be checked."),
        _ => Screen::default(),
    }
}

/// Begins the details of several items by saying which they are.
pub(super) fn begin_several(input: &DetailsInput<'_>, singular: &str, plural: &str) -> Details {
    let selection = input.selection;
    let count = counted(selection.count(), singular, plural);
    let title = match selection.extent {
        SelectionExtent::WholeProblem if selection.count() == 2 => format!("Both {plural}"),
        SelectionExtent::WholeProblem => format!("All {count}"),
        SelectionExtent::ListedItems => format!("The {count} in the list"),
        SelectionExtent::Marked | SelectionExtent::Item => format!("{count}, marked"),
    };

    let mut details = Details {
        title: vec![title],
        ..Details::default()
    };
    if selection.is_problem() {
        details.lead.lines(selection.problem.explanation.clone());
    }
    details
}

pub(super) fn describe_problem(input: &DetailsInput<'_>) -> Details {
    let problem = &input.selection.problem;
    let mut details = Details {
        title: vec![problem.label.clone()],
        lead: Screen::with_headline(as_sentence(&problem.headline)),
        ..Details::default()
    };
    details.lead.lines(problem.explanation.clone());
    if !input.selection.items.is_empty() {
        details
            .lead
            .line(Text::muted("Press Enter to see the details of each one."));
    }
    details.appendix = loaded_screen(input);
    details.appendix.gap().lines(problem.command.as_ref());
    details
}

fn loaded_screen(input: &DetailsInput<'_>) -> Screen {
    match input.facts.map(|facts| &facts.background) {
        Some(SelectionBackground::Screen(screen)) => screen.clone(),
        _ => Screen::default(),
    }
}

/// Shows a finding or an operation as its own command does.
pub(super) fn describe_record(input: &DetailsInput<'_>, item: &Item) -> Details {
    let id = item.id().unwrap_or_default();
    let mut details = Details {
        title: vec![format!("Operation {id}")],
        lead: loaded_screen(input),
        ..Details::default()
    };

    // The cause of a finding may be gone, and only a check can tell.
    if let Some(finding) = item.as_finding() {
        let checked = input.layout.format_past(finding.checked_at);
        details.title = vec![format!("Finding {id}"), format!("checked {checked}")];
    }
    details
}

pub(super) fn describe_change(input: &DetailsInput<'_>, change: &ChangeSummary) -> Details {
    let mut details = Details::default();
    let Some(job) = input.board.job(change.job) else {
        return details;
    };

    details.title.push(job.title.clone());
    details
        .title
        .extend(job.operation().map(|id| format!("operation {id}")));
    if job.is_running() || job.followed_record().is_some() {
        details
            .lead
            .line(Text::from(change.sentence.as_str()).toned(Tone::Command));
    }
    if input.board.is_undone(job) {
        details.lead.line("This was undone.");
    } else if let Some(outcomes) = job.outcomes() {
        details.lead = outcomes.screen.clone();
    }
    details
}

/// What a change has printed, followed by its command.
pub(super) fn output_lines(
    board: &Board,
    change: &ChangeSummary,
    layout: &Layout,
) -> Vec<Line<'static>> {
    let Some(job) = board.job(change.job) else {
        return Vec::new();
    };

    let mut command = Screen::default();
    command.line(Text::muted(format!("$ {}", job.command_line())));
    let result = job
        .current_result_lines()
        .iter()
        .cloned()
        .skip_while(String::is_empty);
    let lines = result.chain([String::new()]).chain(command.render(layout));

    let width = layout.width.unwrap_or(usize::MAX);
    lines.flat_map(|line| fold_line(&line, width)).collect()
}
