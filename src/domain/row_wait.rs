//! Decides what a work row waits for, and since when.
//!
//! Counts use the SQL macros in `waits.sql` instead. `tests/store/waits.rs` checks that they agree.

use std::time::Duration;

use super::backoff::{REPEATED_FAILURE, RetryCounter, total_delay};
use super::claim_window::is_aside_schedule;
use super::postponement::{Postponement, PostponementKind};
use super::work_row::WorkRow;
use crate::base::instant::Instant;

/// A message that has been due for this long is late, whether or not an instance holds it.
pub const LATE_AFTER: Duration = Duration::from_mins(5);
/// How long a failed attempt can take. A publish times out after this (facts §18.2).
const ATTEMPT_TIME: Duration = Duration::from_mins(1);

/// What the audit log says about the wait of a row. The row itself doesn't show it, because it keeps
/// its original time, which gives it its place in its stream.
#[derive(Clone, Debug, Default)]
pub struct RecordedWait {
    /// The change that gave the row its schedule.
    pub postponement: Option<Postponement>,
    /// When the row was last replayed or unparked.
    pub returned_at: Option<Instant>,
    /// When a change last let the messages of its stream run.
    pub stream_freed_at: Option<Instant>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RowWait {
    /// Set if the row waits for a time of its own.
    pub postponement: Option<Postponement>,
    /// Set if its time has come, whether or not an instance holds it.
    pub due_since: Option<Instant>,
    /// Set if it has failed repeatedly, and the service is still retrying it.
    pub failing_since: Option<Instant>,
}

impl RowWait {
    pub fn new(row: &WorkRow, recorded: RecordedWait, now: Instant) -> Self {
        let queued_at = latest(row.created_at, recorded.returned_at);
        // A row that was claimed repeatedly hasn't just waited for its stream.
        let freed_at = if row.attempts <= 1 {
            recorded.stream_freed_at
        } else {
            None
        };
        let own_schedule = row.own_schedule().filter(|it| !is_aside_schedule(*it));
        let is_due = row.scheduled_for <= Some(now);

        let mut wait = Self {
            postponement: Postponement::of_row(row, recorded.postponement, now),
            due_since: is_due.then(|| latest(queued_at, own_schedule.max(freed_at))),
            failing_since: None,
        };
        if wait.is_backing_off() || is_due && !wait.is_late(now) {
            wait.failing_since = start_of_failures(row, queued_at, now);
        }
        wait
    }

    pub fn postponed_as(&self) -> Option<PostponementKind> {
        Some(self.postponement.as_ref()?.kind)
    }

    pub fn is_backing_off(&self) -> bool {
        self.postponed_as() == Some(PostponementKind::BackingOff)
    }

    /// Whether a circuit breaker has parked the row.
    pub fn is_paused(&self) -> bool {
        self.postponed_as() == Some(PostponementKind::Paused)
    }

    pub fn is_scheduled_by_application(&self) -> bool {
        self.postponed_as() == Some(PostponementKind::Scheduled)
    }

    pub fn has_been_due_for(&self, wait: Duration, now: Instant) -> bool {
        self.due_since.and_then(|since| now.since(since)) > Some(wait)
    }

    /// For how long the row has kept failing, if that is too long.
    pub fn lasting_failure(&self, now: Instant) -> Option<Duration> {
        now.since(self.failing_since.filter(|since| is_late(*since, now))?)
    }

    pub fn is_late(&self, now: Instant) -> bool {
        self.due_since.is_some_and(|since| is_late(since, now))
    }
}

/// Whether a wait that began at `since` has lasted too long.
pub fn is_late(since: Instant, now: Instant) -> bool {
    since < now.saturating_sub(LATE_AFTER)
}

/// When a row that has failed repeatedly first became due.
///
/// No column holds that time (facts §18.8). It is `queued_at` if the row's attempts can have taken
/// all the time since. Otherwise the row was scheduled, paused or blocked for a while, and only
/// its back-offs are certain.
fn start_of_failures(row: &WorkRow, queued_at: Instant, now: Instant) -> Option<Instant> {
    // A claim counts as an attempt before it has a result.
    let is_running = row.instance_id.is_some() && row.retry_counter() == RetryCounter::Attempts;
    let failure_count = row.tries().saturating_sub(is_running.into());
    if !row.status.is_failed() || failure_count < REPEATED_FAILURE {
        return None;
    }

    let retry_at = row.scheduled_for.unwrap_or(now);
    let latest_start = retry_at.saturating_sub(total_delay(1, failure_count.into()));
    let earliest_start = latest_start.saturating_sub(ATTEMPT_TIME * failure_count.unsigned_abs());
    Some(if queued_at >= earliest_start {
        queued_at
    } else {
        latest_start
    })
}

fn latest(time: Instant, other: Option<Instant>) -> Instant {
    other.map_or(time, |other| other.max(time))
}
