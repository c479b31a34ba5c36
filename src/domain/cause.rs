//! The causes behind a number of failed messages. Alerts name them, and an acknowledgement covers
//! only those that it was made for.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use uuid::Uuid;

use super::judgement::ErrorClass;
use super::signature::ErrorGroupKey;
use super::status_filter::StatusFilter;
use crate::base::duration;
use crate::base::instant::Instant;
use crate::domain::attempt_limit::PoisonThreshold;

/// The failed messages that a check counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailedMessages {
    DeadLetters {
        status: StatusFilter,
        /// Only those that are at most this old.
        within: Option<Duration>,
    },
    PoisonCandidates(PoisonThreshold),
}

impl FailedMessages {
    /// The flags that select these messages on the command line.
    pub fn filter_flags(self) -> String {
        match self {
            Self::DeadLetters { status, within } => match within {
                Some(within) => format!(
                    "--status {status} --newer-than {}",
                    duration::format_as_argument(within)
                ),
                None => format!("--status {status}"),
            },
            // Thresholds that differ are those of the profile, which `poison list` has by default.
            Self::PoisonCandidates(threshold) => threshold
                .as_flag()
                .map_or_else(String::new, |attempts| format!("--min-attempts {attempts}")),
        }
    }

    /// Whether messages stop counting as they get older, even if nobody deals with them.
    pub fn has_time_window(self) -> bool {
        matches!(
            self,
            Self::DeadLetters {
                within: Some(_),
                ..
            }
        )
    }
}

/// The failed messages that have one error signature.
#[derive(Clone, Debug)]
pub struct FailureCause {
    pub key: ErrorGroupKey,
    pub count: i64,
    /// When the oldest of them was dead-lettered or stored.
    pub oldest: Instant,
    pub newest: Instant,
    /// One of their error texts.
    pub example: Option<String>,
    /// One dead letter of each type and tenant, if the details were read.
    pub example_letters: Vec<Uuid>,
    pub message_types: CountsByValue<String>,
    pub tenants: CountsByValue<String>,
    pub classes: CountsByValue<ErrorClass>,
}

/// How many messages have each value.
#[derive(Clone, Debug)]
pub struct CountsByValue<T>(BTreeMap<T, i64>);

impl<T> Default for CountsByValue<T> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<T: Ord + Clone> CountsByValue<T> {
    /// Counts `count` messages, unless they have no value.
    pub fn add(&mut self, value: Option<T>, count: i64) {
        if let Some(value) = value
            && count > 0
        {
            *self.0.entry(value).or_default() += count;
        }
    }

    pub fn most_frequent_first(&self) -> Vec<(T, i64)> {
        let mut counts: Vec<(T, i64)> = self.0.clone().into_iter().collect();
        counts.sort_by_key(|(_, count)| Reverse(*count));
        counts
    }
}
