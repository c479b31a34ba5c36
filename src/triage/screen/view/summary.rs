//! What stays in the terminal after the screen has closed.

use crate::error::ExitStatus;
use crate::invocation::CommandId;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Mark, Screen, Text};
use crate::output::terminal::strip_styles;
use crate::triage::screen::board::Board;
use crate::triage::screen::model::job::Job;

/// Lists the changes that were made, and the work that was postponed.
pub fn exit_summary(board: &Board) -> Screen {
    let mut screen = Screen::default();

    let changes: Vec<&Job> = board.jobs.iter().filter(|job| job.is_change()).collect();
    if !changes.is_empty() {
        let entries = changes
            .iter()
            .map(|job| change_entry(job, board.is_undone(job)));
        screen.heading("Your changes").entries(entries);
    }
    if changes
        .iter()
        .any(|job| job.status() == Some(ExitStatus::Interrupted))
    {
        let list = command!("audit list");
        screen.gap().line(format!(
            "An interrupted change may have done part of its work. Run {list} to check."
        ));
    }

    let problems = board.inventory.problems.iter();
    let postponed: Vec<Entry> = problems
        .filter(|problem| problem.is_postponed())
        .map(|problem| {
            let entry = Entry::marked(Mark::Bullet, format!("{}.", problem.headline));
            entry.details(problem.explanation.last().cloned())
        })
        .collect();
    if !postponed.is_empty() {
        screen.heading("Postponed").entries(postponed);
    }
    screen
}

fn change_entry(job: &Job, is_undone: bool) -> Entry {
    let summary = job.summarize(is_undone);
    let command = match job.operation() {
        Some(id) if job.has_pending_messages() && !is_undone => {
            command!("operation watch {id}").line()
        }
        Some(id) => command!("audit show {id}").line(),
        // Each of its repairs is an operation, and the command itself could be pasted by mistake.
        None if job.outline.command == CommandId::Reconcile => {
            command!("audit list --action reconcile").line()
        }
        None => job.command_line(),
    };
    let entry =
        Entry::marked(summary.mark, summary.sentence).details([Text::command_line(command)]);
    if !job.has_ended_early() {
        return entry;
    }

    // Its hints say how to continue.
    let lines = job
        .current_result_lines()
        .iter()
        .map(|line| strip_styles(line));
    let lines = lines.filter(|line| !line.is_empty());
    entry.details(lines.map(|line| Text::command_line(line).toned(None)))
}
