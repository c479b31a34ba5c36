//! Shows the answer to a question about particular messages, with its limits and its next steps.

use crate::error::{ExitStatus, Result};
use crate::output::format::{Entry, Layout, NextStep, ReportKind, Screen, Summary, Text, Tone};
use crate::session::context::Context;

/// Like [`Context::show_or_emit`], but also says if rows may be missing, and suggests `steps`.
pub fn show_answer<R>(
    context: &mut Context<'_>,
    kind: &ReportKind<R>,
    rows: &[R],
    summary: &Summary,
    steps: Vec<NextStep>,
    draw: impl FnOnce(&Layout) -> Screen,
) -> Result<ExitStatus> {
    if !context.console.layout().shows_screen() {
        context.console.suggest(steps);
        return context.emit(kind, rows, summary);
    }

    draw_answer(context, steps, draw)?;
    Ok(context.list_exit_status(rows.len() as u64))
}

/// The part of [`show_answer`] that is for people.
pub fn draw_answer(
    context: &mut Context<'_>,
    steps: Vec<NextStep>,
    draw: impl FnOnce(&Layout) -> Screen,
) -> Result<()> {
    let caveat = if context.store.has_partial_view() {
        Some("This covers only the rows that this role can see.")
    } else if !context.store.omissions().is_empty() {
        Some("This may be incomplete, because not all rows were read.")
    } else {
        None
    };

    // A fleet prints one screen for each database, so the steps of each belong on its screen.
    let mut own_steps = Vec::new();
    if context.fleet_member().is_some() {
        own_steps.extend(steps.into_iter().take(NextStep::USUAL_LIMIT));
    } else {
        context.console.suggest(steps);
    }

    context.update_layout();
    let mut screen = draw(context.console.layout());
    screen
        .gap()
        .lines(caveat.map(|caveat| Text::from(caveat).toned(Tone::Warning)));
    screen.gap().indented(|screen| {
        screen.entries(own_steps.into_iter().map(|step| {
            Entry::new(Text::muted(step.purpose)).command(Text::command_line(step.line))
        }));
    });
    context.console.show(&screen)
}

/// Orders the steps for several findings so that each finding's first step comes before any second
/// one. Only the first few steps are printed.
pub fn interleave_steps(findings: impl IntoIterator<Item = Vec<NextStep>>) -> Vec<NextStep> {
    let mut ranked: Vec<(usize, NextStep)> = findings
        .into_iter()
        .flat_map(|steps| steps.into_iter().enumerate())
        .collect();
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, step)| step).collect()
}
