//! Shows people what became of the messages of an operation.

use std::collections::BTreeSet;

use super::{OutcomeGroup, summarize};
use crate::domain::outcome::{MessageOutcome, OutcomeLabel};
use crate::output::format::{Entry, Layout, Mark, Screen, Text};
use crate::reporting::error_cells::short_headline;

/// Counts the outcomes, and says why messages failed again or were put on hold.
pub(super) fn draw_groups(
    items: &[MessageOutcome],
    groups: &[OutcomeGroup],
    layout: &Layout,
) -> Screen {
    let setback = |group: &OutcomeGroup| group.first.outcome.describe_setback();
    let entries = groups
        .chunk_by(|a, b| setback(a) == setback(b))
        .filter_map(setback_entry);

    let mut screen = Screen::with_headline(summarize(items));
    screen.indented(|screen| {
        screen.entries(entries);
    });
    screen.lines(remarks(items.iter(), layout));
    screen
}

/// Explains the doubts, and says when the messages that have to wait are due.
pub fn remarks<'i>(
    items: impl Iterator<Item = &'i MessageOutcome> + Clone,
    layout: &Layout,
) -> Vec<String> {
    let outcomes = items.clone().map(|item| item.outcome);
    let doubts = BTreeSet::from_iter(outcomes.filter_map(|it| it.doubt()));
    let mut remarks = Vec::from_iter(doubts.into_iter().map(|it| it.explain().to_owned()));

    let retried = items
        .clone()
        .filter(|it| it.outcome.label() == OutcomeLabel::WillBeRetried);
    let retry_times = Vec::from_iter(retried.map(|it| it.retry_at));
    if let Some(first) = retry_times.iter().min() {
        let when = first.map_or("at its next scan".to_owned(), |it| layout.format_due(it));
        remarks.push(match retry_times.len() {
            1 => format!("The service is due to retry it {when}."),
            _ => format!("The service's first retry is due {when}."),
        });
    }
    remarks.extend(describe_delay(items));
    remarks
}

/// Says until when the queued messages are postponed, because a wait for them lasts that long.
pub fn describe_delay<'i>(items: impl Iterator<Item = &'i MessageOutcome>) -> Option<String> {
    let waiting =
        items.filter(|it| it.outcome.was_let_run && it.outcome.label() == OutcomeLabel::Waiting);
    let times = Vec::from_iter(waiting.filter_map(|it| it.due_at));
    let last = times.iter().max()?.date_and_time();
    Some(match times.len() {
        1 => format!("1 message is postponed until {last}."),
        count => format!("{count} messages are postponed, the last until {last}."),
    })
}

/// The entry for groups that had the same setback, with a line for each of their errors.
fn setback_entry(groups: &[OutcomeGroup]) -> Option<Entry> {
    let outcome = groups.first()?.first.outcome;
    let setback = outcome.describe_setback()?;
    let mark = if outcome.has_failed_again() {
        Mark::Failed
    } else {
        Mark::Bullet
    };
    let total: i64 = groups.iter().map(|group| group.count).sum();
    let count_width = total.to_string().len();

    let errors = groups.iter().filter_map(|group| {
        let error = short_headline(group.first.error.as_deref()?);
        let line = match group.count {
            count if count == total => error,
            count => format!("{count:>count_width$}  {error}"),
        };
        Some(Text::data(line).one_line())
    });
    Some(Entry::marked(mark, format!("{total} {setback}")).details(errors))
}
