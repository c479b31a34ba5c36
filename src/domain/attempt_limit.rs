//! The service's limit of attempts, which a team can set for each work table (facts §22.1).
//!
//! The database doesn't store it. A profile can state it, and the rows can show that it is higher.

use std::fmt;
use std::time::Duration;

use super::backoff::{RetryCounter, last_try_count};
use super::tables::WorkTable;
use super::work_row::WorkRow;
use crate::base::instant::Instant;

/// The library's default, in all three tables.
const DEFAULT_MAX_ATTEMPTS: i32 = 10;

/// After how many attempts the service dead-letters the messages of one table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AttemptLimit {
    #[default]
    Assumed,
    Stated(i32),
    Unlimited,
    /// The service has retried a message after more attempts than this. Its limit is higher or
    /// absent, or it fails to move messages to the dead letters.
    Disproved(i32),
}

impl AttemptLimit {
    /// The number of attempts, unless no end can be forecast.
    pub fn max(self) -> Option<i32> {
        match self {
            Self::Assumed | Self::Stated(_) => Some(self.expected()),
            Self::Unlimited | Self::Disproved(_) => None,
        }
    }

    /// The number of attempts after which a message should have succeeded or been dead-lettered.
    pub fn expected(self) -> i32 {
        match self {
            Self::Assumed | Self::Unlimited => DEFAULT_MAX_ATTEMPTS,
            Self::Stated(max) | Self::Disproved(max) => max,
        }
    }

    /// The highest count with which the service is expected to put a row into a back-off.
    pub fn last_expected_try(self, counter: RetryCounter) -> i64 {
        last_try_count(counter, self.expected())
    }

    /// Whether a back-off of this row shows that the service retries it for longer than expected.
    pub fn is_passed_by(self, row: &WorkRow) -> bool {
        i64::from(row.tries()) > self.last_expected_try(row.retry_counter())
    }

    /// Whether the row has failed too often for the default. That proves nothing without a back-off.
    pub fn is_doubted_by(self, row: &WorkRow) -> bool {
        self == Self::Assumed && row.status.is_failed() && self.is_passed_by(row)
    }

    /// Whether the next claim moves the row to the dead letters without running it.
    pub fn is_reached_by(self, row: &WorkRow) -> bool {
        self.max().is_some_and(|max| row.is_at_cap(max))
    }

    /// The limit once a row has [passed](Self::is_passed_by) it.
    #[must_use]
    pub fn passed(self) -> Self {
        self.max().map_or(self, Self::Disproved)
    }

    /// Lets the value of `--max-attempts` take precedence.
    #[must_use]
    pub fn overridden_by(self, flag: Option<i32>) -> Self {
        flag.map_or(self, Self::Stated)
    }

    /// Says that the end of the retries is unknown, if it is, in whole sentences.
    pub fn describe_open_end(self) -> Option<String> {
        match self {
            Self::Assumed | Self::Stated(_) => None,
            Self::Unlimited => Some("The service has no limit of attempts.".to_owned()),
            Self::Disproved(max) => Some(format!(
                "The service doesn't stop at {max} attempts, so it may never dead-letter such a \
                 message. Set `max_attempts` in the profile to the service's limit."
            )),
        }
    }
}

impl fmt::Display for AttemptLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Assumed | Self::Stated(_) => self.expected().fmt(f),
            Self::Unlimited => f.write_str("unlimited"),
            Self::Disproved(max) => write!(f, "more than {max}"),
        }
    }
}

/// The limits of the three work tables, in the order of [`WorkTable::ALL`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AttemptLimits([AttemptLimit; 3]);

impl AttemptLimits {
    pub fn uniform(limit: AttemptLimit) -> Self {
        Self([limit; 3])
    }

    pub fn of(self, table: WorkTable) -> AttemptLimit {
        self.0[table as usize]
    }

    pub fn set(&mut self, table: WorkTable, limit: AttemptLimit) {
        self.0[table as usize] = limit;
    }

    /// The lowest of the limits, unless no table has one.
    pub fn lowest(self) -> Option<i32> {
        self.0.into_iter().filter_map(AttemptLimit::max).min()
    }

    /// The threshold of `--min-attempts` if it was given, or else that of each table's limit.
    pub fn poison_threshold(self, flag: Option<i32>) -> PoisonThreshold {
        PoisonThreshold(self.0.map(|limit| flag.unwrap_or(limit.expected())))
    }
}

impl fmt::Display for AttemptLimits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = self.0.map(|limit| limit.to_string());
        match &names {
            [first, others @ ..] if others.iter().all(|other| other == first) => f.write_str(first),
            [outbox, inbox, perspective] => {
                write!(
                    f,
                    "outbox {outbox}, inbox {inbox}, perspective {perspective}"
                )
            }
        }
    }
}

/// From how many attempts a message of each work table is a poison candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PoisonThreshold([i32; 3]);

impl PoisonThreshold {
    pub fn of(self, table: WorkTable) -> i32 {
        self.0[table as usize]
    }

    /// The numbers in the order of [`WorkTable::ALL`].
    pub fn to_vec(self) -> Vec<i32> {
        self.0.to_vec()
    }

    /// The value of `--min-attempts` that selects the same messages, if there is one.
    pub fn as_flag(self) -> Option<i32> {
        let [first, others @ ..] = self.0;
        (others == [first; 2]).then_some(first)
    }

    /// Describes the candidates, as in `10 or more attempts`.
    pub fn describe(self) -> String {
        match self.as_flag() {
            Some(attempts) => format!("{attempts} or more attempts"),
            None => "as many attempts as their queue allows".to_owned(),
        }
    }
}

/// What ends the retries of a message that keeps failing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RetryEnd {
    pub limit: AttemptLimit,
    /// When maintenance deletes an inbox row that no known limit dead-letters first (facts §6.11).
    pub deleted_at: Option<Instant>,
}

impl RetryEnd {
    /// Describes the deletion in a sentence about `subject`, which is `it` or the like.
    pub fn describe_deletion(self, subject: &str, now: Instant) -> Option<String> {
        let when = match self.deleted_at? {
            time if time > now => format!("after {}", time.date_and_time()),
            _ => "at its next maintenance run".to_owned(),
        };
        let condition = match self.limit {
            AttemptLimit::Disproved(_) => "Unless a retry succeeds or a higher limit is reached",
            _ => "Unless a retry succeeds",
        };
        Some(format!(
            "{condition}, the service will delete {subject} {when}, without a dead letter."
        ))
    }
}

/// What ends the retries in each table of a service.
#[derive(Clone, Copy, Debug, Default)]
pub struct RetryEnds {
    pub limits: AttemptLimits,
    /// This is only read for an inbox without a known limit.
    pub inbox_retention: Option<Duration>,
}

impl RetryEnds {
    pub fn of(self, row: &WorkRow) -> RetryEnd {
        let limit = self.limits.of(row.table);
        let keeps_failing = row.status.is_failed() && row.processed_at.is_none();
        let is_deleted = row.table == WorkTable::Inbox && keeps_failing && limit.max().is_none();
        let retention = self.inbox_retention.filter(|_| is_deleted);

        RetryEnd {
            limit,
            deleted_at: retention.map(|retention| row.created_at.saturating_add(retention)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_projection_item_may_fail_once_more_than_the_limit() {
        let limit = AttemptLimit::Assumed;
        assert_eq!(limit.last_expected_try(RetryCounter::Attempts), 10);
        assert_eq!(limit.last_expected_try(RetryCounter::Failures), 11);
    }

    #[test]
    fn a_limit_that_a_row_has_passed_forecasts_nothing() {
        for limit in [AttemptLimit::Assumed, AttemptLimit::Stated(3)] {
            assert_eq!(limit.passed().max(), None);
            assert_eq!(limit.passed().expected(), limit.expected());
        }
        assert_eq!(AttemptLimit::Unlimited.passed(), AttemptLimit::Unlimited);
    }

    #[test]
    fn each_table_has_its_own_threshold_unless_the_flag_is_given() {
        let mut limits = AttemptLimits::default();
        limits.set(WorkTable::Outbox, AttemptLimit::Unlimited);
        assert_eq!(limits.poison_threshold(None).as_flag(), Some(10));

        limits.set(WorkTable::Inbox, AttemptLimit::Stated(20));
        assert_eq!(limits.poison_threshold(None).to_vec(), [10, 20, 10]);
        assert_eq!(limits.poison_threshold(None).as_flag(), None);
        assert_eq!(limits.poison_threshold(Some(4)).as_flag(), Some(4));
        assert_eq!(
            limits.to_string(),
            "outbox unlimited, inbox 20, perspective 10"
        );
    }
}
