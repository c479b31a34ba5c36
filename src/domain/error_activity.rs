//! Decides whether an error is still occurring, has passed, or can't be told.
//!
//! Silence proves nothing, because the service may be stopped or have nothing to send, or the
//! messages may be parked. So an error has passed only if a message that had it has run since the
//! last failure, for each receiver that still has dead letters with it. And that run must be
//! able to show the error again, which [`LaterRun::new`] decides.

use std::collections::BTreeMap;
use std::time::Duration;

use super::error_text::{is_about_earlier_message, unredacted_headline};
use super::failure_reason::FailureReason;
use super::judgement::ErrorCause;
use super::signature::ErrorSignature;
use super::tables::WorkTable;
use crate::base::duration::format_largest_unit;
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;

/// An age below this is given as "just now".
const MIN_SHOWN_AGE: Duration = Duration::from_secs(60);

/// What the newest rows of a service show about each error.
#[derive(Debug)]
pub struct RecentErrors {
    pub evidence: BTreeMap<ErrorSignature, ErrorEvidence>,
    /// Whether the evidence covers every failed message that is still queued.
    pub has_all_queued: bool,
    /// The time from which it covers every dead letter, or `None` if it covers all of them.
    pub horizon: Option<Instant>,
    pub now: Instant,
}

#[derive(Debug, Default)]
pub struct ErrorEvidence {
    /// The number of queued messages that have just failed, and wait for the service's retry.
    pub failing_count: u64,
    /// The number of those that failed a short while ago, and are now parked or due.
    pub untried_count: u64,
    /// The latest time at which a queued message can have failed.
    pub queued_failure_by: Option<Instant>,
    pub last_dead_lettered_at: Option<Instant>,
    pub receivers: BTreeMap<Receiver, ReceiverEvidence>,
}

/// What a message failed to reach. One receiver can recover while another has the same error.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Receiver {
    /// The destination of an outbox message, or else the type or projection whose code failed.
    name: Option<String>,
    /// The hosts and the quoted names in the error, which its signature ignores.
    places: Vec<String>,
}

impl Receiver {
    pub fn new(name: Option<&str>, error: &str) -> Self {
        let headline = unredacted_headline(error);
        let words = headline.split(|c: char| c.is_whitespace() || "()'\",".contains(c));
        // A quoted value with digits is more likely an id than the name of a queue or a bucket.
        let quoted = headline.split('\'').skip(1).step_by(2);
        let names = quoted.filter(|name| !name.contains(|c: char| c.is_ascii_digit() || c == ' '));
        let places = words.filter_map(find_host).chain(names);
        Self {
            name: name.map(|name| MessageType::new(name).without_version()),
            places: places.map(str::to_owned).collect(),
        }
    }
}

/// Finds the host in a URL or in `host:port`.
fn find_host(word: &str) -> Option<&str> {
    if let Some((_, rest)) = word.split_once("://") {
        return rest.split('/').next();
    }

    let (host, port) = word.trim_end_matches('.').split_once(':')?;
    let is_host = host.contains(|c: char| c == '.' || c.is_alphabetic());
    (is_host && port.parse::<u16>().is_ok()).then_some(host)
}

#[derive(Debug, Default)]
pub struct ReceiverEvidence {
    /// Whether it has open dead letters, or queued messages that have just failed.
    pub needs_run: bool,
    pub runs: Vec<LaterRun>,
}

/// A dead letter's message that has left its queue without a new failure.
#[derive(Clone, Copy, Debug)]
pub struct LaterRun {
    at: Instant,
    table: WorkTable,
    /// Whether it would have failed visibly if its error still occurred.
    is_conclusive: bool,
}

impl LaterRun {
    pub fn new(at: Instant, table: WorkTable, reason: FailureReason, error: &str) -> Self {
        let is_conclusive = match table {
            // A publish that the broker rejects is deleted as sent (facts §18.9).
            WorkTable::Outbox => !is_about_earlier_message(error),
            // The row is completed even if its body is unreadable, or its receptors fail or are
            // skipped (facts §18.10).
            WorkTable::Inbox => FailureReason::BEFORE_DISPATCH.contains(&reason),
            WorkTable::Perspective => true,
        };
        Self {
            at,
            table,
            is_conclusive,
        }
    }
}

impl ErrorEvidence {
    /// The runs after `last_failure`, or none unless every receiver that needs one has one.
    fn runs_since(&self, last_failure: Option<Instant>) -> Vec<LaterRun> {
        let mut runs = Vec::new();
        for receiver in self.receivers.values() {
            let count_before = runs.len();
            runs.extend(
                receiver
                    .runs
                    .iter()
                    .filter(|run| Some(run.at) > last_failure),
            );
            if receiver.needs_run && runs.len() == count_before {
                return Vec::new();
            }
        }
        runs
    }
}

/// The runs of the messages that had an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaterRuns {
    count: MessageCount,
    since_latest: Duration,
    /// `None` if they were in several.
    table: Option<WorkTable>,
}

impl LaterRuns {
    fn plus(self, other: Self) -> Self {
        Self {
            count: self.count.plus(other.count),
            since_latest: self.since_latest.min(other.since_latest),
            table: self.table.filter(|_| self.table == other.table),
        }
    }

    /// `errors` is `this error` or `these errors`.
    fn describe(self, errors: &str) -> String {
        let (one, many) = match self.table {
            Some(WorkTable::Outbox) => ("was sent", "have since been sent"),
            Some(WorkTable::Inbox) => (
                "was handed to its receptors",
                "have since been handed to their receptors",
            ),
            Some(WorkTable::Perspective) => (
                "was handed to its projection",
                "have since been handed to their projections",
            ),
            None => ("left its queue", "have since left their queues"),
        };
        let subject = self.count.to_subject();
        let ago = format_past(self.since_latest);
        match self.count.count {
            1 => format!("{subject} that had {errors} {one} {ago}."),
            _ => format!("{subject} that had {errors} {many}, the latest {ago}."),
        }
    }
}

/// A number of messages, which is a lower bound if only a sample was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageCount {
    count: u64,
    is_minimum: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum ErrorActivity {
    Occurring {
        failed: MessageCount,
    },
    /// It occurred a short while ago, and only the next attempts will show whether it still does.
    #[strum(serialize = "unknown")]
    Untried {
        waiting: MessageCount,
    },
    Passed(LaterRuns),
    /// Messages that had it have run, but would have looked the same if it still occurred.
    #[strum(serialize = "unknown")]
    Inconclusive(LaterRuns),
    Unknown {
        /// `None` if the rows don't tell when the error last occurred.
        quiet_for: Option<Duration>,
    },
}

impl RecentErrors {
    pub fn activity(&self, signature: Option<ErrorSignature>) -> ErrorActivity {
        let unknown = ErrorActivity::default();
        let Some(evidence) = signature.and_then(|signature| self.evidence.get(&signature)) else {
            return unknown;
        };
        let age = |time| self.now.since(time).unwrap_or_default();
        let dead_lettered_at = evidence.last_dead_lettered_at;
        let last_failure = dead_lettered_at.max(evidence.queued_failure_by);
        let is_beyond_horizon = last_failure < self.horizon;
        let runs = evidence.runs_since(last_failure);
        let queued = |count| MessageCount {
            count,
            is_minimum: !self.has_all_queued,
        };

        let is_conclusive = runs.iter().all(|run| run.is_conclusive);
        let each_run = runs.iter().map(|run| LaterRuns {
            count: MessageCount {
                count: 1,
                is_minimum: is_beyond_horizon,
            },
            since_latest: age(run.at),
            table: Some(run.table),
        });

        match each_run.reduce(LaterRuns::plus) {
            Some(runs) if self.has_all_queued && is_conclusive => ErrorActivity::Passed(runs),
            _ if evidence.failing_count > 0 => ErrorActivity::Occurring {
                failed: queued(evidence.failing_count),
            },
            _ if evidence.untried_count > 0 => ErrorActivity::Untried {
                waiting: queued(evidence.untried_count),
            },
            Some(runs) if self.has_all_queued => ErrorActivity::Inconclusive(runs),
            _ if !self.has_all_queued || is_beyond_horizon || last_failure > dead_lettered_at => {
                unknown
            }
            _ => ErrorActivity::Unknown {
                quiet_for: dead_lettered_at.map(age),
            },
        }
    }

    /// Sums up several errors: any of them can occur, but all must have passed. Returns `None` if
    /// none of them has a text.
    pub fn summarize(
        &self,
        signatures: impl IntoIterator<Item = Option<ErrorSignature>>,
    ) -> Option<ActivitySummary> {
        let mut signatures = Vec::from_iter(signatures);
        signatures.sort_unstable();
        signatures.dedup();
        signatures.last()?.as_ref()?;

        let activities = signatures.iter().map(|&signature| self.activity(signature));
        Some(ActivitySummary {
            activity: activities.reduce(ErrorActivity::combine)?,
            has_several_errors: signatures.len() > 1,
        })
    }
}

impl ErrorActivity {
    /// The value in JSON.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether a replay should wait, because the error occurs or did so until a moment ago.
    pub fn calls_for_waiting(self) -> bool {
        matches!(self, Self::Occurring { .. } | Self::Untried { .. })
    }

    pub fn has_passed(self) -> bool {
        matches!(self, Self::Passed(_))
    }

    /// Whether the error gives reason to recommend a replay. That other messages have run says
    /// nothing about one that was rejected, or that may have taken effect.
    pub fn favors_replay(self, cause: ErrorCause) -> bool {
        match cause {
            ErrorCause::Transient => !self.calls_for_waiting(),
            ErrorCause::Unknown | ErrorCause::NeedsAFix => self.has_passed(),
            ErrorCause::Rejected | ErrorCause::CheckFirst => false,
        }
    }

    /// The words for a table. `newest_age` is that of the group's newest dead letter.
    pub fn label(self, newest_age: Duration) -> String {
        match self {
            Self::Occurring { .. } => "still failing".to_owned(),
            Self::Untried { .. } => "just failed".to_owned(),
            Self::Passed(_) => "passed".to_owned(),
            Self::Inconclusive(_) => "can't tell".to_owned(),
            Self::Unknown {
                quiet_for: Some(age),
            } if age >= MIN_SHOWN_AGE => format!("quiet for {}", format_largest_unit(age)),
            Self::Unknown { quiet_for } => {
                format!("seen {}", format_past(quiet_for.unwrap_or(newest_age)))
            }
        }
    }

    fn combine(self, other: Self) -> Self {
        match (self, other) {
            (Self::Occurring { failed }, Self::Occurring { failed: more }) => Self::Occurring {
                failed: failed.plus(more),
            },
            (occurring @ Self::Occurring { .. }, _) | (_, occurring @ Self::Occurring { .. }) => {
                occurring
            }
            (Self::Untried { waiting }, Self::Untried { waiting: more }) => Self::Untried {
                waiting: waiting.plus(more),
            },
            (untried @ Self::Untried { .. }, _) | (_, untried @ Self::Untried { .. }) => untried,
            (Self::Passed(runs), Self::Passed(more)) => Self::Passed(runs.plus(more)),
            (
                Self::Passed(runs) | Self::Inconclusive(runs),
                Self::Passed(more) | Self::Inconclusive(more),
            ) => Self::Inconclusive(runs.plus(more)),
            (Self::Unknown { quiet_for }, Self::Unknown { quiet_for: other }) => Self::Unknown {
                quiet_for: quiet_for.min(other),
            },
            _ => Self::default(),
        }
    }
}

#[cfg(test)]
impl ErrorActivity {
    const ONE_MESSAGE: MessageCount = MessageCount {
        count: 1,
        is_minimum: false,
    };
    pub const OCCURRING: Self = Self::Occurring {
        failed: Self::ONE_MESSAGE,
    };
    pub const PASSED: Self = Self::Passed(LaterRuns {
        count: Self::ONE_MESSAGE,
        since_latest: Duration::ZERO,
        table: None,
    });
}

impl Default for ErrorActivity {
    fn default() -> Self {
        Self::Unknown { quiet_for: None }
    }
}

impl MessageCount {
    fn plus(self, other: Self) -> Self {
        Self {
            count: self.count + other.count,
            is_minimum: self.is_minimum || other.is_minimum,
        }
    }

    /// Writes the subject of a sentence.
    fn to_subject(self) -> String {
        let noun = if self.count == 1 {
            "message"
        } else {
            "messages"
        };
        let prefix = if self.is_minimum { "At least " } else { "" };
        format!("{prefix}{} {noun}", self.count)
    }
}

/// The activity of the errors of some dead letters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActivitySummary {
    pub activity: ErrorActivity,
    has_several_errors: bool,
}

impl ActivitySummary {
    /// States the evidence in whole sentences.
    pub fn describe(self) -> String {
        match (self.activity, self.has_several_errors) {
            (ErrorActivity::Occurring { failed }, false) => format!(
                "{} failed with this error in the last 5 minutes. A replay would probably fail too.",
                failed.to_subject()
            ),
            (ErrorActivity::Occurring { failed }, true) => format!(
                "At least one error still occurs. {} failed in the last 5 minutes.",
                failed.to_subject()
            ),
            (ErrorActivity::Untried { waiting }, has_several) => format!(
                "{} recently failed with {}, so it may not be over.",
                waiting.to_subject(),
                if has_several {
                    "one of these errors"
                } else {
                    "this error"
                }
            ),
            (ErrorActivity::Passed(runs), false) => runs.describe("this error"),
            (ErrorActivity::Passed(runs), true) => runs.describe("these errors"),
            (ErrorActivity::Inconclusive(runs), false) => format!(
                "{} whizbang can't tell whether the error is over, so check the result.",
                runs.describe("this error")
            ),
            (ErrorActivity::Inconclusive(runs), true) => format!(
                "{} whizbang can't tell whether the errors are over, so check the result.",
                runs.describe("these errors")
            ),
            (
                ErrorActivity::Unknown {
                    quiet_for: Some(age),
                },
                false,
            ) => format!("This error was last seen {}.", format_past(age)),
            (
                ErrorActivity::Unknown {
                    quiet_for: Some(age),
                },
                true,
            ) => format!("These errors were last seen {}.", format_past(age)),
            (ErrorActivity::Unknown { quiet_for: None }, false) => {
                "Can't tell whether this error is over.".to_owned()
            }
            (ErrorActivity::Unknown { quiet_for: None }, true) => {
                "Can't tell whether all of these errors are over.".to_owned()
            }
        }
    }
}

fn format_past(age: Duration) -> String {
    if age < MIN_SHOWN_AGE {
        "just now".to_owned()
    } else {
        format!("{} ago", format_largest_unit(age))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::signature::signature;

    fn minutes_ago(minutes: u64) -> Instant {
        let now = Instant::from_unix_micros(1_800_000_000_000_000);
        now.saturating_sub(Duration::from_secs(60 * minutes))
    }

    fn sent(age: u64, error: &str) -> LaterRun {
        let reason = FailureReason::UNKNOWN;
        LaterRun::new(minutes_ago(age), WorkTable::Outbox, reason, error)
    }

    /// Error `a` was dead-lettered 40 minutes ago and `b` 50, and messages with `a` ran as given.
    fn recent(runs: &[u64]) -> RecentErrors {
        let evidence = |error, age, runs: &[u64]| {
            let receiver = ReceiverEvidence {
                needs_run: true,
                runs: runs.iter().map(|&age| sent(age, error)).collect(),
            };
            let evidence = ErrorEvidence {
                last_dead_lettered_at: Some(minutes_ago(age)),
                receivers: BTreeMap::from([(Receiver::new(None, error), receiver)]),
                ..ErrorEvidence::default()
            };
            (signature(error).unwrap(), evidence)
        };
        RecentErrors {
            evidence: BTreeMap::from([evidence("a", 40, runs), evidence("b", 50, &[])]),
            has_all_queued: true,
            horizon: None,
            now: minutes_ago(0),
        }
    }

    fn describe(recent: &RecentErrors, errors: &[&str]) -> String {
        let signatures = errors.iter().map(|error| signature(error));
        recent.summarize(signatures).unwrap().describe()
    }

    fn evidence_of_a(recent: &mut RecentErrors) -> &mut ErrorEvidence {
        recent.evidence.get_mut(&signature("a").unwrap()).unwrap()
    }

    #[test]
    fn only_a_run_after_the_last_failure_shows_that_an_error_has_passed() {
        assert_eq!(
            describe(&recent(&[45]), &["a"]),
            "This error was last seen 40m ago."
        );

        let mut recent = recent(&[45, 9, 8]);
        assert_eq!(
            describe(&recent, &["a"]),
            "2 messages that had this error have since been sent, the latest 8m ago."
        );
        assert!(describe(&recent, &["a", "b"]).starts_with("Can't tell whether all"));

        evidence_of_a(&mut recent).queued_failure_by = Some(minutes_ago(7));
        assert!(describe(&recent, &["a"]).starts_with("Can't tell"));

        evidence_of_a(&mut recent).failing_count = 12;
        assert_eq!(
            describe(&recent, &["a", "b"]),
            "At least one error still occurs. 12 messages failed in the last 5 minutes."
        );
    }

    #[test]
    fn a_run_ends_only_an_error_that_it_could_have_shown() {
        use WorkTable::{Inbox, Outbox, Perspective};

        let other = FailureReason::MAX_ATTEMPTS_EXCEEDED;
        for (table, reason, error, has_passed) in [
            (Outbox, other, "code=320, classId=0, methodId=0", true),
            (Outbox, other, "code=404, classId=60, methodId=40", false),
            (Inbox, other, "Connection refused", false),
            (Inbox, FailureReason::SERIALIZATION_ERROR, "a", false),
            (Inbox, FailureReason::RECEPTOR_DENIED, "a", true),
            (Perspective, other, "a", true),
        ] {
            let mut recent = recent(&[]);
            for receiver in evidence_of_a(&mut recent).receivers.values_mut() {
                receiver.runs = vec![LaterRun::new(minutes_ago(1), table, reason, error)];
            }

            let activity = recent.activity(signature("a"));
            assert_eq!(activity.has_passed(), has_passed, "{table:?} {error}");
        }
    }

    #[test]
    fn a_run_outweighs_the_failures_before_it() {
        let mut recent = recent(&[1]);
        evidence_of_a(&mut recent).failing_count = 3;
        evidence_of_a(&mut recent).queued_failure_by = Some(minutes_ago(2));

        assert!(recent.activity(signature("a")).has_passed());
    }

    #[test]
    fn one_receiver_says_nothing_about_another() {
        let other = |handler, error| {
            let mut recent = recent(&[8]);
            let receivers = &mut evidence_of_a(&mut recent).receivers;
            let receiver = receivers.entry(Receiver::new(handler, error)).or_default();
            receiver.needs_run = true;
            recent.activity(signature("a"))
        };

        assert!(other(None, "order 17 failed after 00:00:30").has_passed());
        assert!(!other(None, "Connection refused (mail.internal:443)").has_passed());
        assert!(!other(None, "no answer from https://mail/send").has_passed());
        assert!(!other(None, "no queue named 'acme-orders'").has_passed());
        assert!(!other(Some("SendMail"), "a").has_passed());
    }

    #[test]
    fn a_sample_claims_nothing_about_the_rows_beyond_it() {
        let mut recent = recent(&[8]);
        recent.horizon = Some(minutes_ago(30));
        assert!(describe(&recent, &["a"]).starts_with("At least 1 message"));
        assert!(describe(&recent, &["b"]).starts_with("Can't tell"));

        recent.has_all_queued = false;
        assert!(describe(&recent, &["a"]).starts_with("Can't tell"));
    }
}
