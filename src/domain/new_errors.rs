//! Judges whether the error of queued messages is new. No row records when it first failed, and each
//! attempt replaces its error.

use super::backoff::{last_failure_at, total_delay};
use crate::base::instant::Instant;

/// Queued messages with the same error and number of tries.
pub struct FailingRows {
    pub error: Option<String>,
    pub tries: i32,
    pub is_parked: bool,
    pub count: i64,
    /// When the last of them was stored.
    pub newest: Instant,
    pub first_due_at: Option<Instant>,
}

/// What messages show about the age of their error. The greatest value of several groups counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum ErrorAge {
    /// They were in trouble before, but perhaps with another error.
    #[default]
    Unknown,
    /// One may have begun to fail since.
    Recent,
    /// One has had the error before.
    Old,
}

impl FailingRows {
    pub fn age_at(&self, start: Instant, now: Instant) -> ErrorAge {
        let back_offs = total_delay(1, i64::from(self.tries) - 1);
        let was_failing = self.is_parked || now.saturating_sub(back_offs) < start;

        // A time that has passed may be that of a `retry`, and then only limits that of the failure.
        let failed_by = self.first_due_at.and_then(|due| match due {
            due if due <= now => Some(due),
            due => last_failure_at(self.tries, due, now),
        });

        if failed_by.is_some_and(|time| time < start) {
            ErrorAge::Old
        } else if self.newest < start && was_failing {
            ErrorAge::Unknown
        } else {
            ErrorAge::Recent
        }
    }
}
