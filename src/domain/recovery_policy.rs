//! The service's automatic recovery of due dead letters, per failure reason (facts §2).
//!
//! These are the defaults. A service may be configured differently, and a dead letter's row has its
//! actual delay.

use std::time::Duration;

use serde::{Serialize, Serializer};

use super::failure_reason::FailureReason;
use crate::base::duration::format_exact;

/// How often the service looks for due dead letters.
pub const SCAN_INTERVAL: Duration = Duration::from_secs(600);

/// The batch size of the service's first scan.
const FIRST_BATCH_SIZE: u64 = 50;
/// How much the batch size grows with each scan.
const BATCH_SIZE_GROWTH: u64 = 200;
/// The maximum batch size.
const MAX_BATCH_SIZE: u64 = 2_000;

/// How long an idle service needs to reach the last of `count` due dead letters.
pub fn longest_wait(count: u64) -> Duration {
    let mut remaining = count;
    let mut batch_size = FIRST_BATCH_SIZE;
    let mut wait = SCAN_INTERVAL;
    while remaining > batch_size {
        remaining -= batch_size;
        batch_size = (batch_size + BATCH_SIZE_GROWTH).min(MAX_BATCH_SIZE);
        wait += SCAN_INTERVAL;
    }
    wait
}

/// How many dead letters a scan takes if it has been put off for too long (facts §16.3).
const FORCED_BATCH_SIZE: u64 = 20;
const FORCED_SCAN_INTERVAL: Duration = Duration::from_secs(70 * MINUTE);

/// When the service acts on a dead letter that is due. It puts its scans off while it has work.
pub const AT_NEXT_SCAN: &str = "when it is next idle";

/// How long a service that is never idle needs to reach the last of `count` due dead letters.
pub fn longest_wait_if_busy(count: u64) -> Duration {
    let scans = u32::try_from(count.div_ceil(FORCED_BATCH_SIZE)).unwrap_or(u32::MAX);
    FORCED_SCAN_INTERVAL.saturating_mul(scans)
}

const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;

/// The state of a dead letter whose recoveries are used up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecoveryEndState {
    /// Held for review.
    Held,
    GivenUp,
}

impl RecoveryEndState {
    /// Describes what the service does, as the rest of a sentence that begins with `the service`.
    const fn phrase(self) -> &'static str {
        match self {
            Self::Held => "holds it for review",
            Self::GivenUp => "gives it up permanently",
        }
    }
}

/// The service's default policy for one failure reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecoveryPolicy {
    /// How many recoveries the service tries, counted over all dead letters of a message in one
    /// generation.
    pub max_attempts: i32,
    /// The pause between recoveries.
    pub cooldown: Duration,
    pub end_state: RecoveryEndState,
}

/// Returns the policy for `reason`. Numbers without a name get that of [`FailureReason::UNKNOWN`].
pub fn policy_for(reason: FailureReason) -> RecoveryPolicy {
    let (max_attempts, cooldown, end) = match reason {
        FailureReason::THROTTLED | FailureReason::TRANSPORT_NOT_READY => {
            (3, 30 * MINUTE, RecoveryEndState::GivenUp)
        }
        FailureReason::TRANSPORT_EXCEPTION => (3, HOUR, RecoveryEndState::GivenUp),
        FailureReason::BROKER_DEAD_LETTER => (3, HOUR, RecoveryEndState::Held),
        FailureReason::LEASE_EXPIRED => (5, 0, RecoveryEndState::GivenUp),
        FailureReason::MAX_ATTEMPTS_EXCEEDED => (1, 6 * HOUR, RecoveryEndState::Held),
        FailureReason::EVENT_STORAGE_FAILURE
        | FailureReason::VALIDATION_ERROR
        | FailureReason::SERIALIZATION_ERROR
        | FailureReason::POISON_REDELIVERY_LOOP
        | FailureReason::MIXED_STREAM_REFUSED
        | FailureReason::STREAM_SEALED
        | FailureReason::STREAM_ARCHIVED
        | FailureReason::MESSAGE_PAYLOAD_TOO_LARGE
        | FailureReason::DERIVED_ID_COLLISION
        | FailureReason::SECURITY_CONTEXT_REQUIRED
        | FailureReason::SERIALIZER_REGISTRATION_MISSING
        | FailureReason::RECEPTOR_DENIED
        | FailureReason::RECEPTOR_QUARANTINED => (0, 0, RecoveryEndState::Held),
        FailureReason::OUTBOX_STORE_FAILED | FailureReason::INBOX_STORE_FAILED => {
            (5, MINUTE, RecoveryEndState::Held)
        }
        FailureReason::AWAITING_RESTORE => (3, MINUTE, RecoveryEndState::Held),
        _ => (1, HOUR, RecoveryEndState::Held),
    };

    RecoveryPolicy {
        max_attempts,
        cooldown: Duration::from_secs(cooldown),
        end_state: end,
    }
}

/// The recovery limits, indexed by reason. The last entry also applies to all higher numbers.
pub fn max_attempts_by_reason() -> Vec<i32> {
    (0..=FailureReason::UNKNOWN.as_i32())
        .map(|reason| policy_for(FailureReason::from_i32(reason)).max_attempts)
        .collect()
}

/// The service's next action on a dead letter that is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PolicyStep {
    /// Requeues the message in its work table, without the columns that recovery loses.
    Recover {
        /// The number of this recovery, starting at 1.
        attempt: i32,
        policy: RecoveryPolicy,
    },
    /// Moves the dead letter to the policy's end state.
    End { policy: RecoveryPolicy },
}

/// The step that follows `recovery_attempts` recoveries of a dead letter with this reason.
pub fn next_step(reason: FailureReason, recovery_attempts: i32) -> PolicyStep {
    let policy = policy_for(reason);
    let attempts_used = recovery_attempts.max(0);
    if attempts_used < policy.max_attempts {
        PolicyStep::Recover {
            attempt: attempts_used + 1,
            policy,
        }
    } else {
        PolicyStep::End { policy }
    }
}

impl PolicyStep {
    pub const fn is_retry(self) -> bool {
        matches!(self, Self::Recover { .. })
    }

    /// `recover`, `hold` or `give-up`, as in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Recover { .. } => "recover",
            Self::End { policy } => match policy.end_state {
                RecoveryEndState::Held => "hold",
                RecoveryEndState::GivenUp => "give-up",
            },
        }
    }

    /// Describes the step in one sentence without a full stop.
    pub fn describe(self, reason: FailureReason) -> String {
        match self {
            Self::Recover { attempt, policy } => {
                // Since September 2026 each failure doubles the pause (facts §2).
                let pause = match policy.cooldown {
                    Duration::ZERO => String::new(),
                    cooldown => format!(
                        ", at least {} after the previous one",
                        format_exact(cooldown)
                    ),
                };
                let restored = match reason {
                    FailureReason::AWAITING_RESTORE => " once its stream is restored",
                    _ => "",
                };
                let end = policy.end_state.phrase();

                format!(
                    "The service will requeue it automatically{restored} (attempt {attempt} of {} \
                     for {reason}{pause}). If the last attempt fails, the service {end}.",
                    policy.max_attempts
                )
            }
            Self::End { policy } => {
                let end = policy.end_state.phrase();
                let why = match policy.max_attempts {
                    0 => format!("it never retries messages that failed with {reason}"),
                    1 => format!("its only retry for {reason} has been used"),
                    max => format!("all {max} retries for {reason} have been used"),
                };

                format!("The service {end}, because {why}.")
            }
        }
    }
}

impl Serialize for PolicyStep {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_scan_takes_more_dead_letters_up_to_the_largest() {
        // Scans take 50, 250, 450, .. 1850, and 2000 from the eleventh on.
        for (count, minutes) in [
            (1, 10),
            (50, 10),
            (51, 20),
            (300, 20),
            (301, 30),
            (9_500, 100),
            (13_501, 130),
        ] {
            assert_eq!(longest_wait(count).as_secs() / 60, minutes, "{count}");
        }
    }

    fn policy_in_minutes(reason: i32) -> (i32, u64, RecoveryEndState) {
        let policy = policy_for(FailureReason::from_i32(reason));
        (
            policy.max_attempts,
            policy.cooldown.as_secs() / 60,
            policy.end_state,
        )
    }

    #[test]
    fn every_reason_has_its_documented_policy() {
        use RecoveryEndState::{GivenUp, Held};

        for (reason, expected) in [
            (8, (3, 30, GivenUp)),
            (1, (3, 30, GivenUp)),
            (2, (3, 60, GivenUp)),
            (6, (5, 0, GivenUp)),
            (5, (1, 360, Held)),
            (7, (0, 0, Held)),
            (4, (0, 0, Held)),
            (3, (0, 0, Held)),
            (17, (3, 60, Held)),
            (18, (0, 0, Held)),
            (22, (0, 0, Held)),
            (23, (5, 1, Held)),
            (24, (5, 1, Held)),
            (25, (0, 0, Held)),
            (26, (0, 0, Held)),
            (27, (3, 1, Held)),
            (28, (0, 0, Held)),
            (29, (0, 0, Held)),
            (20, (0, 0, Held)),
            (34, (0, 0, Held)),
            (35, (0, 0, Held)),
            (36, (0, 0, Held)),
        ] {
            assert_eq!(policy_in_minutes(reason), expected, "{reason}");
        }

        for reason in [0, 10, 11, 12, 13, 14, 15, 16, 19, 21, 31, 33, 42, 99] {
            assert_eq!(policy_in_minutes(reason), (1, 60, Held), "{reason}");
        }
    }

    #[test]
    fn steps_end_when_the_recoveries_are_used_up() {
        let names =
            |reason, count| -> Vec<_> { (0..count).map(|n| next_step(reason, n).name()).collect() };
        assert_eq!(
            names(FailureReason::THROTTLED, 5),
            ["recover", "recover", "recover", "give-up", "give-up"]
        );
        assert_eq!(
            names(FailureReason::MAX_ATTEMPTS_EXCEEDED, 2),
            ["recover", "hold"]
        );
        assert_eq!(names(FailureReason::VALIDATION_ERROR, 1), ["hold"]);
        assert_eq!(next_step(FailureReason::THROTTLED, -3).name(), "recover");
    }

    #[test]
    fn sentences_name_reason_count_and_end() {
        let sentence = |reason, attempts| next_step(reason, attempts).describe(reason);
        assert_eq!(
            sentence(FailureReason::TRANSPORT_EXCEPTION, 1),
            "The service will requeue it automatically (attempt 2 of 3 for transport-exception, at \
             least 1h after the previous one). If the last attempt fails, the service gives it up \
             permanently."
        );
        assert_eq!(
            sentence(FailureReason::LEASE_EXPIRED, 0),
            "The service will requeue it automatically (attempt 1 of 5 for lease-expired). If the \
             last attempt fails, the service gives it up permanently."
        );
        assert_eq!(
            sentence(FailureReason::MAX_ATTEMPTS_EXCEEDED, 1),
            "The service holds it for review, because its only retry for max-attempts-exceeded has \
             been used."
        );
        assert_eq!(
            sentence(FailureReason::VALIDATION_ERROR, 0),
            "The service holds it for review, because it never retries messages that failed with \
             validation-error."
        );
    }
}
