//! The table of `poison list` for people, and the sentences above it.

use std::time::Duration;

use super::PoisonRow;
use crate::base::duration::format_coarse;
use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::attempt_limit::{AttemptLimit, RetryEnd};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::output::format::{Cell, Field, InService, Tone, fields};
use crate::reporting::columns::{ERROR, MESSAGE};
use crate::reporting::error_cells::error_cell;

pub(super) const TABLE: &[Field<InService<PoisonRow>>] = &fields!(|row| {
    [showing("message_id"), short_ids(IdSpace::Messages)] "ID": row.work.message_id,
    [showing("table"), low_priority] "Queue": row.work.table.queue_name(),
    MESSAGE: row.work.subject_name(),
    "Attempts": row.work.tries(),
    [medium_priority] "Status": row.status_cell(),
    ERROR: reported_error_cell(row),
});

fn reported_error_cell(row: &PoisonRow) -> Cell {
    match &row.work.error {
        None if row.work.fails_silently() => Cell::Absent("(none reported)"),
        error => error_cell(error.as_deref()),
    }
}

impl PoisonRow {
    /// What sets the message apart from one that just waits for its next attempt.
    pub fn status_cell(&self) -> Cell {
        match self.state {
            _ if self.is_crash_suspect => Cell::text("suspect").toned(Tone::Urgent),
            _ if self.is_stuck => Cell::text("stuck").toned(Tone::Urgent),
            _ if self.awaits_broker => "unsent".into(),
            _ if self.is_paused => "paused".into(),
            WorkState::Parked => Cell::text("parked").toned(Tone::Warning),
            _ if self.work.at_most_once_schedule.is_some() => {
                Cell::text("at most once").toned(Tone::Warning)
            }
            WorkState::Leased => "leased".into(),
            _ => Cell::None,
        }
    }
}

/// What the listed messages have in common.
#[derive(Default)]
pub(super) struct PoisonTotals {
    has_unreadable: bool,
    with_attempts_left: u64,
    used_up: u64,
    /// How many of those the service will dead-letter, and the time until it has done so.
    doomed: u64,
    longest_wait: Option<Duration>,
    /// The shortest time until the service could dead-letter a message that has attempts left.
    earliest_if_failing: Option<Duration>,
    /// Whether a message has failed more often than an assumed limit allows.
    is_limit_in_doubt: bool,
    silent: u64,
    /// Whether the service may dead-letter an outbox message that is part of a stream.
    may_be_overtaken: bool,
    /// The messages that no known limit will dead-letter.
    without_limit: u64,
    /// What ends their retries, for the one that is deleted first, and the time of its snapshot.
    open_end: Option<(RetryEnd, Instant)>,
}

impl PoisonTotals {
    fn count(&self) -> u64 {
        self.with_attempts_left + self.used_up + self.without_limit
    }

    /// Counts a row, which is `None` if it is unreadable.
    pub fn add(&mut self, row: Option<&PoisonRow>) {
        let Some(row) = row else {
            self.has_unreadable = true;
            return;
        };

        // The list has its own sentences for these.
        if row.awaits_broker || row.is_crash_suspect {
            return;
        }

        self.silent += u64::from(row.work.fails_silently());
        self.may_be_overtaken |= row.dead_lettered_in.is_some()
            && row.work.table == WorkTable::Outbox
            && row.work.stream_id.is_some();
        let Some(max_attempts) = row.retry_end.limit.max() else {
            self.without_limit += 1;
            let ends = self.open_end.into_iter().chain([(row.retry_end, row.now)]);
            self.open_end = ends.min_by_key(|(end, _)| end.deleted_at.unwrap_or(Instant::Infinity));
            return;
        };
        if row.work.tries() < max_attempts {
            self.with_attempts_left += 1;
            let waits = [self.earliest_if_failing, row.dead_lettered_in];
            self.earliest_if_failing = waits.into_iter().flatten().min();
        } else {
            self.used_up += 1;
            self.is_limit_in_doubt |= row.retry_end.limit.is_doubted_by(&row.work);
            self.doomed += u64::from(row.dead_lettered_in.is_some());
            self.longest_wait = self.longest_wait.max(row.dead_lettered_in);
        }
    }

    pub fn describe(&self) -> Option<String> {
        if self.has_unreadable {
            return None;
        }

        let mut sentences = Vec::new();
        if self.used_up > 0 {
            sentences.push(counted(
                self.used_up,
                "message has used up its attempts.",
                "messages have used up their attempts.",
            ));
            sentences.extend(self.describe_dead_lettering());
        }
        if self.with_attempts_left > 0 {
            sentences.push(counted(
                self.with_attempts_left,
                "message has attempts left.",
                "messages have attempts left.",
            ));
            sentences.extend(self.earliest_if_failing.map(|wait| {
                let wait = format_coarse(wait);
                format!("If failures continue, dead-lettering could begin in {wait}.")
            }));
        }
        if self.without_limit > 0 {
            sentences.push(counted(
                self.without_limit,
                "message may be retried indefinitely.",
                "messages may be retried indefinitely.",
            ));
            let subject = if self.count() == 1 {
                "it"
            } else {
                "the oldest inbox message"
            };
            sentences.extend(
                self.open_end
                    .and_then(|(end, now)| end.describe_deletion(subject, now)),
            );
        }
        if self.silent > 0 {
            sentences.push(counted(
                self.silent,
                "never reported an error, so it may be crashing the worker.",
                "never reported an error, so they may be crashing the worker.",
            ));
        }
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }

    /// Says why the end of some retries is unknown, if the rows contradict the profile.
    pub fn describe_open_end(&self) -> Option<String> {
        let (RetryEnd { limit, .. }, _) = self.open_end?;
        match limit {
            AttemptLimit::Unlimited => None,
            _ => limit.describe_open_end(),
        }
    }

    /// Warns that dead-lettering changes the order of a stream.
    pub fn describe_overtaking(&self) -> Option<String> {
        let warning = "Once an outbox message is dead-lettered, the rest of its stream runs \
                       without it. If it needs a fix, `park` keeps the order.";
        self.may_be_overtaken.then(|| warning.to_owned())
    }

    /// Sums up a part of the list. It must not reassure, because the other rows may be worse off.
    pub fn describe_as_minimum(&self) -> Option<String> {
        let minimum = match (self.used_up, self.count()) {
            (0, 0) => return None,
            (0, count) => counted(count, "message matches", "messages match"),
            (count, _) => counted(
                count,
                "message has no attempts left",
                "messages have no attempts left",
            ),
        };
        Some(format!("At least {minimum}."))
    }

    fn describe_dead_lettering(&self) -> Option<String> {
        let longest_wait = self.longest_wait?;
        let which = match self.doomed {
            count if count < self.used_up => format!("{count} of them"),
            1 => "it".to_owned(),
            _ => "them".to_owned(),
        };
        let when = if longest_wait.is_zero() {
            "now".to_owned()
        } else {
            format!("within {}", format_coarse(longest_wait))
        };
        let condition = if self.is_limit_in_doubt {
            ", unless it allows more attempts"
        } else {
            ""
        };
        Some(format!(
            "The service is due to dead-letter {which} {when}{condition}."
        ))
    }
}
