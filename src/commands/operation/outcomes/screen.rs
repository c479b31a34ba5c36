//! Shows people what became of the messages of an operation.

use super::{OutcomeGroup, are_all_waiting, headline, is_any_maybe_deleted, new_error};
use crate::domain::outcome::MessageFate;
use crate::output::format::{Cell, Column, Entry, Field, Mark, Screen, Text, Tone};
use crate::reporting::columns::ERROR;
use crate::reporting::error_cells::{error_cell, short_headline};
use crate::store::operator::outcomes::ItemFate;

pub(super) const MAYBE_DELETED_EXPLANATION: &str = "The service deletes inbox messages that have \
                                                    no handler, or that nobody leases within its \
                                                    retention period.";

const MESSAGE_TABLE: &[Field<OutcomeGroup>] = &[
    Column::titled("Message").with_cell(|group| group.first.message_id.into()),
    Column::titled("Outcome").with_cell(|group| {
        let item = &group.first;
        Cell::text(item.label()).toned(item.has_failed_again().then_some(Tone::Urgent))
    }),
    ERROR.with_cell(|group| error_cell(new_error(&group.first))),
];

/// Draws a count for each outcome and error.
pub(super) fn draw_groups(items: &[ItemFate], groups: &[OutcomeGroup]) -> Screen {
    let mut screen = Screen::with_headline(headline(items));
    if are_all_waiting(items) {
        return screen;
    }

    // Groups also differ in the evidence for their outcome, which people don't need.
    let entries = groups
        .chunk_by(|a, b| a.first.label() == b.first.label())
        .filter_map(outcome_entry);

    screen.indented(|screen| {
        screen.entries(entries);
    });
    explain_deletions(&mut screen, items);
    screen
}

/// The entry for groups that have the same outcome, with a line for each of their errors.
fn outcome_entry(groups: &[OutcomeGroup]) -> Option<Entry> {
    let item = &groups.first()?.first;
    let total: i64 = groups.iter().map(|group| group.count).sum();
    let count_width = total.to_string().len();

    let errors = groups.iter().filter_map(|group| {
        let error = short_headline(new_error(&group.first)?);
        let line = match group.count {
            count if count == total => error,
            count => format!("{count:>count_width$}  {error}"),
        };
        Some(Text::data(line).one_line())
    });
    Some(Entry::marked(mark(item), format!("{total} {}", item.label())).details(errors))
}

/// Draws a line for each message. Each of the `groups` has one message.
pub(super) fn draw_messages(items: &[ItemFate], groups: &[OutcomeGroup]) -> Screen {
    let mut screen = Screen::with_headline(headline(items));
    screen.gap().table(MESSAGE_TABLE, groups);
    explain_deletions(&mut screen, items);
    screen
}

fn explain_deletions(screen: &mut Screen, items: &[ItemFate]) {
    if is_any_maybe_deleted(items) {
        screen.gap().line(MAYBE_DELETED_EXPLANATION);
    }
}

fn mark(item: &ItemFate) -> Mark {
    match item.fate {
        _ if item.holder.is_some() => Mark::Bullet,
        MessageFate::DeadAgain
        | MessageFate::Refused
        | MessageFate::Failing
        | MessageFate::SentDamaged => Mark::Failed,
        MessageFate::MaybeDeleted => Mark::Unknown,
        MessageFate::Waiting => Mark::Bullet,
        MessageFate::Settled | MessageFate::Processed => Mark::Done,
    }
}
