//! A dead letter without its body (facts §1.9), and what the service does with it next.

use uuid::Uuid;

use super::dead_letter_status::DeadLetterStatus;
use super::failure_reason::FailureReason;
use super::status::{Disposition, RecoveryStatus};
use super::tables::SourceTable;
use crate::base::duration::format_largest_unit;
use crate::base::instant::Instant;
use crate::domain::recorded::Recorded;

/// What a retry that has been due for a day shows, as a clause.
pub const RECOVERY_IS_BEHIND: &str = "the service's recovery is off, or the service is never idle";

/// The generation of a promoted message if nothing shows that of the service.
pub const PLACEHOLDER_GENERATION: &str = "unknown";

/// Whether a generation names a build. The stores use fixed ones for the messages that they refuse
/// (facts §1.17).
pub fn is_build(generation: &str) -> bool {
    ![
        "whizbang/event-store-copy",
        "whizbang/derived-id-collision",
        PLACEHOLDER_GENERATION,
    ]
    .contains(&generation)
}

/// Whether a generation is the library's own version, which an ordinary deploy doesn't change
/// (facts §15.5).
pub fn is_default_generation(generation: &str) -> bool {
    generation.starts_with("whizbang/")
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadLetter {
    /// Usually a UUIDv7, but random if its stream refused the event (facts §1.9).
    pub dead_letter_id: Uuid,
    pub source_table: Recorded<SourceTable>,
    /// The message id, or `event_work_id` for a projection item.
    pub source_id: Uuid,
    pub stream_id: Option<Uuid>,
    /// The message type, or the literal `perspective_event` for a projection item.
    pub message_type: String,
    /// The destination of an outbox message.
    pub destination: Option<String>,
    /// The projection of a projection item.
    pub perspective_name: Option<String>,
    pub failure_reason: FailureReason,
    /// The error text, truncated to a few kilobytes.
    pub error_text: Option<String>,
    /// The number of attempts when the message was dead-lettered.
    pub attempts: i32,
    pub dead_lettered_at: Instant,
    /// The instance that moved the message, or `None` if an operator did.
    pub dead_lettered_by: Option<Uuid>,
    pub recovery_status: RecoveryStatus,
    pub recovery_attempts: i32,
    /// When the service will recover the message. `None` means immediately.
    pub next_recovery_at: Option<Instant>,
    /// When its message was last requeued, by the service or by a replay.
    pub last_recovery_at: Option<Instant>,
    pub recovered_at: Option<Instant>,
    /// The generation of the service when the message was dead-lettered.
    pub generation: String,
    pub disposition: Disposition,
    pub status: DeadLetterStatus,
    pub next_recovery: NextRecovery,
    /// The service has requeued the message, and then held this dead letter, so that nothing will
    /// close it (facts §16.2).
    pub is_detached: bool,
    /// The dead letter that took this one's place, after the message was requeued and failed again.
    /// It may have been deleted since.
    pub replaced_by: Option<Uuid>,
    /// Since when the service's retry has been due, if that is more than two hours (facts §22.2).
    pub overdue_since: Option<Instant>,
    /// The service's own fingerprint of the error.
    pub error_fingerprint: Option<String>,
}

/// The next step in a dead letter's recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NextRecovery {
    /// The service recovers the message automatically, at this time or else at its next scan.
    Service(Option<Instant>),
    /// Held until an operator acts.
    Held,
    /// Held until the next generation, whose sweep releases it.
    HeldUntilDeploy,
    /// Held across deploys, until an operator or a canary campaign acts.
    HeldUntilCampaign,
    /// A recovery started but never finished, and the service only recovers pending dead letters.
    Interrupted,
    /// The message was requeued and waits in its queue, or is being handled.
    InQueue,
    GivenUp,
    Done,
    /// A status or source table that docs/development/facts.md does not list.
    Unknown,
}

impl DeadLetter {
    /// The message's stream. Old producers write the all-zero id to mean "no stream" (facts §6.17).
    pub fn stream(&self) -> Option<Uuid> {
        self.stream_id.filter(|stream| !stream.is_nil())
    }

    /// What people call the message: its type, or the name of its projection.
    pub fn subject_name(&self) -> &str {
        self.perspective_name.as_ref().unwrap_or(&self.message_type)
    }

    /// Whether an instance claimed the message from the inbox, and then refused to dispatch it.
    pub fn failed_in_dispatch(&self) -> bool {
        let is_refusal = matches!(
            self.failure_reason,
            FailureReason::SERIALIZATION_ERROR
                | FailureReason::VALIDATION_ERROR
                | FailureReason::SECURITY_CONTEXT_REQUIRED
                | FailureReason::SERIALIZER_REGISTRATION_MISSING
                | FailureReason::RECEPTOR_DENIED
                | FailureReason::RECEPTOR_QUARANTINED
        );
        let source = self.source_table.known();
        is_refusal && source == Some(SourceTable::Inbox) && self.attempts > 0
    }

    /// Says that the service's retry is long overdue, if it is, in whole sentences.
    pub fn describe_overdue_retry(&self, now: Instant) -> Option<String> {
        let wait = format_largest_unit(now.since(self.overdue_since?)?);
        Some(format!(
            "Its retry has been due for {wait}, so {RECOVERY_IS_BEHIND}."
        ))
    }

    /// Whether it was given up without a disposition, as the service does (facts §22.2).
    pub fn is_given_up_by_service(&self) -> bool {
        self.status == DeadLetterStatus::GivenUp
            && self.disposition != Disposition::MARK_PERMANENTLY_FAILED
            && self.disposition != Disposition::HOLD_INDEFINITELY
    }

    /// The key that sorts dead letters from oldest to newest.
    pub fn chronological_key(&self) -> (Instant, Uuid) {
        (self.dead_lettered_at, self.dead_letter_id)
    }
}

impl NextRecovery {
    /// Reads the result of the SQL macro `next_recovery_of`. `due_at` is the dead letter's
    /// `next_recovery_at`.
    pub fn from_name(name: &str, due_at: Option<Instant>) -> Self {
        let known = [
            Self::Service(due_at),
            Self::Held,
            Self::HeldUntilDeploy,
            Self::HeldUntilCampaign,
            Self::Interrupted,
            Self::InQueue,
            Self::GivenUp,
            Self::Done,
        ];
        let found = known.into_iter().find(|next| next.name() == name);
        found.unwrap_or(Self::Unknown)
    }

    /// Whether the service will or may recover the message: at a scan, after a deploy, in a
    /// campaign, or by finishing an interrupted recovery.
    pub fn may_be_recovered(self) -> bool {
        matches!(
            self,
            Self::Service(_) | Self::HeldUntilDeploy | Self::HeldUntilCampaign | Self::Interrupted
        )
    }

    /// `will` or `may`, depending on how certain [`may_be_recovered`](Self::may_be_recovered) is.
    pub fn will_or_may(self) -> &'static str {
        if matches!(self, Self::HeldUntilCampaign | Self::Interrupted) {
            "may"
        } else {
            "will"
        }
    }

    /// The name that the SQL queries use.
    fn name(self) -> &'static str {
        match self {
            Self::Service(_) => "service",
            Self::Held => "held",
            Self::HeldUntilDeploy => "held-until-deploy",
            Self::HeldUntilCampaign => "held-until-campaign",
            Self::Interrupted => "interrupted",
            Self::InQueue => "in-queue",
            Self::GivenUp => "given-up",
            Self::Done => "done",
            Self::Unknown => "unknown",
        }
    }
}
