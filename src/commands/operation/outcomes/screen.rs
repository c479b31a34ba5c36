//! Shows people what became of the messages of an operation.

use super::{OutcomeGroup, is_any_maybe_deleted, new_error, summarize};
use crate::output::format::{Entry, Mark, Screen, Text};
use crate::reporting::error_cells::short_headline;
use crate::store::operator::outcomes::ItemFate;

pub(super) const MAYBE_DELETED_EXPLANATION: &str = "The service deletes inbox messages that have \
                                                    no handler, or that nobody leases within its \
                                                    retention period.";

/// Counts the outcomes, and says why messages failed again or were put on hold.
pub(super) fn draw_groups(items: &[ItemFate], groups: &[OutcomeGroup]) -> Screen {
    // Groups also differ in the evidence for their outcome, which people don't need.
    let entries = groups
        .chunk_by(|a, b| a.first.label() == b.first.label())
        .filter_map(failure_entry);

    let mut screen = Screen::with_headline(summarize(items));
    screen.indented(|screen| {
        screen.entries(entries);
    });
    if is_any_maybe_deleted(items) {
        screen.gap().line(MAYBE_DELETED_EXPLANATION);
    }
    screen
}

/// The entry for groups that failed in the same way, with a line for each of their errors.
fn failure_entry(groups: &[OutcomeGroup]) -> Option<Entry> {
    let item = &groups.first()?.first;
    let mark = match item.holder {
        _ if !item.fate.failed_again() => return None,
        Some(_) => Mark::Bullet,
        None => Mark::Failed,
    };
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
    Some(Entry::marked(mark, format!("{total} {}", item.label())).details(errors))
}
