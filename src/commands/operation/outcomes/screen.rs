//! Shows people what became of the messages of an operation.

use std::cmp::Reverse;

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
        let fate = group.first.fate;
        Cell::text(fate.label()).toned(fate.failed_again().then_some(Tone::Urgent))
    }),
    ERROR.with_cell(|group| error_cell(new_error(&group.first))),
];

/// Draws a count for each outcome and error.
pub(super) fn draw_groups(items: &[ItemFate], groups: &[OutcomeGroup]) -> Screen {
    let mut screen = Screen::with_headline(headline(items));
    if are_all_waiting(items) {
        return screen;
    }

    // People don't need to know which evidence proves an outcome.
    let mut counts: Vec<(&OutcomeGroup, i64)> = Vec::new();
    for group in groups {
        let same = counts.iter_mut().find(|(other, _)| {
            other.first.fate == group.first.fate && other.signature == group.signature
        });
        match same {
            Some((_, count)) => *count += group.count,
            None => counts.push((group, group.count)),
        }
    }
    counts.sort_by_key(|(group, count)| (group.rank(), Reverse(*count)));

    let entries = counts.into_iter().map(|(group, count)| {
        let fate = group.first.fate;
        let error = new_error(&group.first).map(short_headline);
        Entry::marked(mark(fate), format!("{count} {}", fate.label()))
            .details(error.map(|error| Text::data(error).one_line()))
    });

    screen.indented(|screen| {
        screen.entries(entries);
    });
    explain_deletions(&mut screen, items);
    screen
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

fn mark(fate: MessageFate) -> Mark {
    match fate {
        MessageFate::DeadAgain | MessageFate::Refused | MessageFate::Failing => Mark::Failed,
        MessageFate::MaybeDeleted => Mark::Unknown,
        MessageFate::Waiting => Mark::Bullet,
        MessageFate::Settled | MessageFate::Processed => Mark::Done,
    }
}
