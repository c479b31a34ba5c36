//! What has become of a message since an operation changed it.
//!
//! An outcome is two facts: where the message is now, and what its run since the change has proved.
//! Every screen, wait and canary takes its answer from these.

mod fields;
mod history;
mod label;

use uuid::Uuid;

pub use self::fields::MessageFate;
pub use self::history::{ChangedMessage, LetterTraces, MessageHistory, RowTraces, ServiceRules};
pub use self::label::OutcomeLabel;
use super::dead_letter_status::DeadLetterStatus;
use super::tables::WorkTable;
use crate::base::instant::Instant;

/// The service completes a message although its code has thrown, and no row records that.
pub const THROWN_ONLY_IN_LOG: &str =
    "If a receptor or a projection throws, only the service's log shows it.";

/// One item of an operation, and what has become of its message.
#[derive(Clone, Debug)]
pub struct MessageOutcome {
    pub ordinal: i32,
    /// The message that the change left, which for an edit is the copy.
    pub message_id: Uuid,
    /// The id that it has now, after any later edits.
    pub latest_id: Uuid,
    pub outcome: Outcome,
    /// When its row is due, if that is in the future.
    pub due_at: Option<Instant>,
    /// When the service retries its dead letter, if that is in the future.
    pub retry_at: Option<Instant>,
    /// The message's newest dead letter since the operation, unless that was purged.
    pub dead_letter_id: Option<Uuid>,
    /// The number of the message's dead letters since the operation.
    pub incarnations: i64,
    /// The start of the error, if it has failed again.
    pub error: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    pub place: Place,
    pub run: Run,
    /// Whether the change was meant to make it run. Only then is a later failure its result.
    pub was_let_run: bool,
}

/// Where a message is now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    Queued,
    /// It is queued, and parked without an end.
    Parked,
    /// It is queued behind a message that is parked without an end.
    Blocked,
    /// Its newest dead letter has this status, and wasn't requeued.
    DeadLetter(DeadLetterStatus),
    /// Its newest dead letter was purged without having been requeued.
    Purged,
    Gone,
}

/// What is known about a message's run since the change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Run {
    /// The change left it a dead letter, and nothing has requeued it since.
    NotRequeued,
    NotYet,
    /// Someone took it back before it could run.
    Withdrawn(Withdrawal),
    Failed(Failure),
    /// It was given to the transport, its receptors or its projection. Only in the last case does
    /// that mean success (facts §18.10).
    HandedOver(WorkTable, Evidence),
    /// It has left its queue without a trace, as a healthy message often does.
    Untraced,
    Doubtful(Doubt),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Withdrawal {
    /// Whether it was taken out of its queue, rather than kept from returning there.
    pub was_promoted: bool,
    pub is_by_repair: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    DeadLettered,
    /// The service has held, given up or closed the dead letter instead of requeuing the message.
    Refused,
    /// It is still queued, and the service will try it again.
    InQueue,
    /// The service has sent it in a form that receivers can't read (facts §16.5).
    Damaged,
}

impl Failure {
    pub const fn describe(self) -> &'static str {
        match self {
            Self::DeadLettered => "dead-lettered again",
            Self::Refused => "not requeued by the service",
            Self::InQueue => "waiting for another retry",
            Self::Damaged => "sent in a form that receivers can't read",
        }
    }
}

/// A reason to think that a message is gone without having run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Doubt {
    /// The service closes a requeued dead letter when it finishes the message, but hasn't.
    NeverClosed,
    NoHandler,
    PastRetention,
    /// A dead letter of it was purged, and the audit log no longer has that.
    PrunedPurge,
    /// The change left it a dead letter, which no longer exists.
    LetterMissing,
    ReceptorsSkipped,
}

impl Doubt {
    pub const fn explain(self) -> &'static str {
        match self {
            Self::NeverClosed => {
                "The service hasn't closed the dead letter of a message that has left its queue. \
                 That message may have been deleted instead of being run."
            }
            Self::ReceptorsSkipped => {
                "The replay was forced with `--allow-lossy`. An instance that had tried a message \
                 before completes it without running its receptors."
            }
            Self::NoHandler => "The service deletes inbox messages whose type has no handler.",
            Self::PastRetention => {
                "The service deletes inbox messages that nobody leases within its retention period."
            }
            Self::PrunedPurge => {
                "A dead letter was purged, and the audit log no longer shows whether it was \
                 requeued first."
            }
            Self::LetterMissing => {
                "A dead letter was deleted, and nothing shows whether it was requeued first."
            }
        }
    }
}

/// What an outcome was concluded from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Evidence {
    /// A new dead letter, or the one that was replayed.
    DeadLetter,
    /// The message's row in its work table.
    Row,
    /// The message's event in the event store.
    Event,
    /// A receptor's record of handling the message.
    Receptor,
    /// The projection's cursor, which has passed the message.
    Cursor,
    /// Its row is gone, and the dead letter that it was requeued from is still its newest. An older
    /// service records no more than that (facts §18.10).
    NoNewerLetter,
}

/// Whether there is anything left to wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// The service has yet to try it.
    Waiting,
    /// It has failed, and stays queued for another try.
    Retrying,
    /// It has failed, or only a person can move it on.
    Stuck,
    Finished,
}

impl Outcome {
    pub fn progress(self) -> Progress {
        match (self.place, self.run) {
            (Place::Parked | Place::Blocked, _) => Progress::Stuck,
            (Place::Queued | Place::DeadLetter(DeadLetterStatus::WillBeRetried), Run::NotYet) => {
                Progress::Waiting
            }
            // The service's next scan may be hours away.
            (Place::DeadLetter(DeadLetterStatus::WillBeRetried), Run::NotRequeued) => {
                Progress::Finished
            }
            (Place::DeadLetter(_), Run::NotRequeued) if self.was_let_run => Progress::Stuck,
            (_, Run::Failed(Failure::InQueue)) => Progress::Retrying,
            (_, Run::NotYet | Run::Withdrawn(_) | Run::Failed(_)) => Progress::Stuck,
            (_, Run::NotRequeued | Run::HandedOver(..) | Run::Untraced | Run::Doubtful(_)) => {
                Progress::Finished
            }
        }
    }

    /// Whether the service is still going to run it.
    pub fn is_pending(self) -> bool {
        matches!(self.progress(), Progress::Waiting | Progress::Retrying)
    }

    /// Whether a wait for it must not end in success.
    pub fn needs_attention(self) -> bool {
        let may_be_lost = self.doubt().is_some() || self.place == Place::Purged;
        self.progress() != Progress::Finished || (self.was_let_run && may_be_lost)
    }

    pub fn has_failed_again(self) -> bool {
        matches!(self.run, Run::Failed(_))
    }

    /// Whether a canary can't pass with it, although it hasn't failed.
    pub fn is_inconclusive(self) -> bool {
        let is_stopped = self.progress() == Progress::Stuck && !self.has_failed_again();
        is_stopped || self.doubt().is_some()
    }

    pub fn doubt(self) -> Option<Doubt> {
        match self.run {
            Run::Doubtful(doubt) => Some(doubt),
            _ => None,
        }
    }

    /// Says more than the label about a message that has failed again, or that a repair holds.
    pub fn describe_setback(self) -> Option<&'static str> {
        match self.run {
            Run::Failed(failure) => Some(failure.describe()),
            Run::Withdrawn(withdrawal) if withdrawal.is_by_repair => {
                Some("put on hold by the repair of a saga")
            }
            _ => None,
        }
    }
}
