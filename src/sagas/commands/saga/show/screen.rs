//! Shows a saga's status, what holds it up, and how it got there.

use super::SagaDetails;
use super::timeline::SagaTimelineEntry;
use crate::base::sentences::capitalize;
use crate::domain::saga::need::{NeedKind, SagaNeed};
use crate::domain::saga::stuck::StuckCriterion;
use crate::domain::saga::{SagaStatus, library};
use crate::output::format::{Cell, Entry, Field, Layout, Mark, Screen, Text, fields};
use crate::reporting::columns::ERROR;
use crate::sagas::commands::invariant::details::describe_details;
use crate::sagas::commands::saga::list::SagaRow;
use crate::store::service::sagas::library::LibrarySagaItem;

/// The lines around the screen: the suggestions, and the shell's prompts.
const OTHER_SCREEN_LINES: usize = 5;
/// The lines of the hint about `--wide`.
const HINT_LINES: usize = 2;

pub(super) fn draw(rows: &[SagaRow<SagaDetails>], layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    for row in rows {
        let details = &row.details;
        // The advice for one of the library's sagas is more specific than its need.
        let need = details.advice.need.as_ref();
        let need = need.filter(|_| details.next_step.is_none());
        let remarks = details.advice.remarks.iter().map(String::as_str);

        screen
            .heading(headline(row, need))
            .lines(details.next_step)
            .lines(remarks.filter(|_| details.next_step.is_none()))
            .indented(|body| {
                body.entries(symptoms(row))
                    .gap()
                    .fields(fields(row, layout));
            });

        let steps = step_entries(details).into_iter();
        add_section(
            &mut screen,
            if row.status.is_terminal() == Some(true) {
                "Messages that didn't run"
            } else {
                "Held up by"
            },
            details.problems().map(problem_entry),
        );

        let mut with_steps = screen.clone();
        add_section(&mut with_steps, "Recorded steps", steps);
        let mut with_history = with_steps.clone();
        with_history.append(draw_history(row, layout));

        let fits = |screen: &Screen, other_lines| {
            rows.len() > 1 || !layout.is_short() || layout.has_room_for(screen, other_lines)
        };
        if fits(&with_history, OTHER_SCREEN_LINES) {
            screen = with_history;
            continue;
        }

        if fits(&with_steps, OTHER_SCREEN_LINES + HINT_LINES) {
            screen = with_steps;
        }
        screen
            .gap()
            .line(Text::muted("Use --wide to see its history."));
    }
    screen
}

/// Draws a saga's items, if it has any, and how it got where it is.
pub fn draw_history(row: &SagaRow<SagaDetails>, layout: &Layout) -> Screen {
    let details = &row.details;
    let mut screen = Screen::default();
    if let Some(items) = details.items.as_ref().filter(|items| !items.is_empty()) {
        screen.heading("Items").indented(|body| {
            body.table(ITEM_TABLE, items);
        });
    }

    let history = details.timeline.iter();
    add_section(
        &mut screen,
        "History",
        history.map(|entry| history_entry(entry, layout)),
    );
    screen
}

/// Adds entries under a title, unless there are none.
fn add_section(screen: &mut Screen, title: &str, entries: impl Iterator<Item = Entry>) {
    let mut entries = entries.peekable();
    if entries.peek().is_some() {
        screen.heading(title).indented(|body| {
            body.entries(entries);
        });
    }
}

fn headline(row: &SagaRow<SagaDetails>, need: Option<&SagaNeed>) -> String {
    let subject = format!("The {} saga {}", row.kind, row.saga.saga_id);
    if let Some(need) = need {
        return format!("{subject} needs {}.", need.summary());
    }

    let predicate = match row.status {
        SagaStatus::CompensationFailed => "needs attention, because its compensation failed",
        _ if !row.details.judgement.reasons.is_empty() => "is stuck",
        SagaStatus::Running => "is running",
        SagaStatus::Compensating => "is being compensated",
        SagaStatus::Succeeded => "succeeded",
        SagaStatus::Failed if library::is_rolled_back(row.saga.state.as_deref()) => {
            "was rolled back"
        }
        SagaStatus::Failed => "failed",
        SagaStatus::Ended => "has ended, with an unknown outcome",
        SagaStatus::Unknown => "may or may not have ended",
    };
    format!("{subject} {predicate}.")
}

/// Lists why the saga is stuck, what it violates, and what could not be tested or read.
fn symptoms(row: &SagaRow<SagaDetails>) -> Vec<Entry> {
    let judgement = &row.details.judgement;
    let mut entries = Vec::new();
    for reason in &judgement.reasons {
        // The headline reports a failed compensation, unless something else is needed first.
        let need = row.details.advice.need.as_ref();
        let is_in_headline = reason.criterion == StuckCriterion::State
            && row.status == SagaStatus::CompensationFailed
            && need.is_none_or(|need| need.kind == NeedKind::Compensation);
        if !is_in_headline {
            entries.push(Entry::marked(Mark::Warning, capitalize(&reason.why)));
        }
    }
    for finding in &row.details.advice.violations {
        let entry = Entry::marked(Mark::Warning, Text::data(&finding.invariant));
        entries.push(entry.cell(Text::data(describe_details(&finding.details))));
    }
    if judgement.is_slow {
        entries.push(Entry::marked(
            Mark::Bullet,
            "Past its SLA, but still making progress",
        ));
    }

    for criterion in &judgement.unknown_criteria {
        let doubt = match criterion {
            StuckCriterion::Age => "Can't tell whether it is overdue",
            StuckCriterion::Progress => "Can't tell whether it is making progress",
            StuckCriterion::State => "Can't tell which state it is in",
        };
        entries.push(Entry::marked(Mark::Unknown, doubt));
    }
    for problem in &row.saga.problems {
        let problem = format!("The value of {problem}");
        entries.push(Entry::marked(Mark::Unknown, Text::data(problem)));
    }
    entries
}

fn fields(row: &SagaRow<SagaDetails>, layout: &Layout) -> [(&'static str, Option<Text>); 6] {
    let saga = &row.saga;
    let probed_at = row.details.advice.need.as_ref().and_then(|it| it.probed_at);
    let next_tick = library::next_tick_at(saga);
    [
        ("State", saga.state.clone()),
        ("Amount", saga.money()),
        ("Progress", saga.progress.clone()),
        ("Next tick", next_tick.map(|at| layout.format_due(at))),
        ("Deadline", saga.deadline.map(|at| layout.format_due(at))),
        ("Probed", probed_at.map(|at| layout.format_past(at))),
    ]
    .map(|(label, value)| (label, value.map(Text::data)))
}

fn step_entries(details: &SagaDetails) -> Vec<Entry> {
    let Some(completion) = &details.completion else {
        return Vec::new();
    };
    let is_recorded = |name: &&String| details.steps.iter().flatten().any(|it| it.name == **name);
    let (undone, missing) = completion.unfinished.iter().partition(is_recorded);

    let mut entries = Vec::new();
    for (names, mark, status) in [
        (Vec::from_iter(&completion.done), Mark::Done, "done"),
        (
            Vec::from_iter(&completion.unknown),
            Mark::Unknown,
            "unknown",
        ),
        (undone, Mark::Failed, "not done"),
        (missing, Mark::Failed, "not recorded"),
    ] {
        let entry = |name: &String| Entry::marked(mark, Text::data(name)).cell(status);
        entries.extend(names.into_iter().map(entry));
    }
    entries
}

fn problem_entry(problem: &SagaTimelineEntry) -> Entry {
    let id = problem.dead_letter_id.or(problem.message_id);
    Entry::marked(Mark::Failed, Text::muted(id.unwrap_or_default()))
        .cell(Text::data(&problem.description))
        .details(problem.remark.as_ref().map(Text::data))
}

fn history_entry(entry: &SagaTimelineEntry, layout: &Layout) -> Entry {
    let when = match entry.at {
        Some(at) if at > layout.now => layout.format_due(at),
        Some(at) => layout.format_past(at),
        None => "undated".to_owned(),
    };

    // The error of a problem is shown in its own section.
    let remark = entry.remark.as_ref().filter(|_| entry.remedy.is_none());
    Entry::new(Text::muted(when))
        .cell(Text::data(&entry.description))
        .details(remark.map(Text::data))
}

const ITEM_TABLE: &[Field<LibrarySagaItem>] = &fields!(|item| {
    "Item": item.identifier,
    "Status": item.state,
    "For": Cell::Age(item.since),
    ERROR: item.error,
});
