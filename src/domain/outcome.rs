//! Determines what happened to a message after an operation let it run, and the evidence for that.

use std::collections::BTreeMap;
use std::fmt;

use crate::base::sentences::list_in_prose;
use crate::base::text::counted;

/// The outcome for a message that an operation let run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum MessageFate {
    /// The message was dead-lettered again, and the new dead letter has not been replayed.
    DeadAgain,
    /// The service declined to recover the message: its dead letter is held, given up, or was
    /// closed without running.
    Refused,
    /// The message is in its work table, and has failed since the operation.
    Failing,
    /// The service has requeued the message in a form that receivers can't read, and has sent it.
    SentDamaged,
    /// The message is unfinished in its work table, or the service has not recovered it yet.
    Waiting,
    /// There is evidence that the message ran.
    Processed,
    /// The work row is gone and there is no new dead letter, as after a success.
    Settled,
    /// The work row is gone and may have been deleted unhandled: its type has no handler, it
    /// outlived the inbox's retention, or the service never closed the dead letter that it was
    /// recovered from. Or its dead letter was purged, and the audit log no longer has that.
    MaybeDeleted,
    /// The change didn't requeue the dead letter, and nothing has since. It may have been purged.
    NotRequeued,
}

impl MessageFate {
    /// All outcomes, worst first.
    pub const ALL: [Self; 9] = [
        Self::DeadAgain,
        Self::Refused,
        Self::Failing,
        Self::SentDamaged,
        Self::MaybeDeleted,
        Self::NotRequeued,
        Self::Waiting,
        Self::Settled,
        Self::Processed,
    ];

    /// Whether the outcome is still open.
    pub const fn is_pending(self) -> bool {
        matches!(self, Self::Waiting | Self::Failing)
    }

    pub const fn failed_again(self) -> bool {
        matches!(
            self,
            Self::DeadAgain | Self::Refused | Self::Failing | Self::SentDamaged
        )
    }

    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The wording in human-readable output.
    pub const fn label(self) -> &'static str {
        match self {
            Self::DeadAgain => "dead-lettered again",
            Self::Refused => "not requeued by the service",
            Self::Failing => "failed again and waiting for a retry",
            Self::SentDamaged => "sent in a form that receivers can't read",
            Self::Waiting => "still waiting",
            Self::Processed => "processed",
            Self::Settled => "left the queue without a new failure",
            Self::MaybeDeleted => "possibly deleted without being handled",
            Self::NotRequeued => "not requeued",
        }
    }
}

impl fmt::Display for MessageFate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// What people are told about a message of an operation, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PlainOutcome {
    FailedAgain,
    MaybeDeleted,
    NeedsDecision,
    GivenUp,
    Deleted,
    NotRequeued,
    OnHold,
    Promoted,
    Parked,
    WillBeRetried,
    Waiting,
    /// The message is gone, and the operation didn't let it run.
    NotFound,
    /// The message is gone, as after a success, but nothing shows that it ran.
    Gone,
    Ran,
}

impl PlainOutcome {
    pub const fn label(self) -> &'static str {
        match self {
            Self::FailedAgain => "failed again",
            Self::MaybeDeleted | Self::NotFound | Self::Gone => "unknown",
            Self::NeedsDecision => "needs a decision",
            Self::GivenUp => "given up",
            Self::Deleted => "deleted",
            Self::NotRequeued => "not requeued",
            Self::OnHold => "on hold",
            Self::Promoted => "promoted",
            Self::Parked => "parked",
            Self::WillBeRetried => "will be retried",
            Self::Waiting => "waiting",
            Self::Ran => "ran",
        }
    }

    const fn predicate(self, count: usize) -> &'static str {
        let (one, many) = match self {
            Self::FailedAgain | Self::WillBeRetried => return self.label(),
            Self::MaybeDeleted => return "left the queue but may not have run",
            Self::Gone => return "left the queue without a new failure",
            Self::NotFound => ("has an unknown outcome", "have an unknown outcome"),
            Self::NeedsDecision => ("needs a decision", "need a decision"),
            Self::GivenUp => ("was given up", "were given up"),
            Self::Deleted => ("was deleted", "were deleted"),
            Self::NotRequeued => ("was not requeued", "were not requeued"),
            Self::OnHold => ("is on hold", "are on hold"),
            Self::Promoted => ("is a dead letter", "are dead letters"),
            Self::Parked => ("is parked", "are parked"),
            Self::Waiting => ("is still waiting", "are still waiting"),
            Self::Ran => ("has run", "have run"),
        };
        if count == 1 { one } else { many }
    }

    /// Counts outcomes in a sentence: `8 messages have run and 2 failed again.` Returns `None` if
    /// there are none.
    pub fn summarize(outcomes: impl IntoIterator<Item = Self>) -> Option<String> {
        let mut counts = BTreeMap::<Self, usize>::new();
        for outcome in outcomes {
            *counts.entry(outcome).or_default() += 1;
        }

        let (best, count) = counts.pop_last()?;
        let subject = match count {
            _ if !counts.is_empty() => counted(count, "message", "messages"),
            1 => "The message".to_owned(),
            2 => "Both messages".to_owned(),
            _ => format!("All {count} messages"),
        };
        let mut clauses = vec![format!("{subject} {}", best.predicate(count))];
        for (outcome, count) in counts.into_iter().rev() {
            clauses.push(format!("{count} {}", outcome.predicate(count)));
        }
        Some(format!("{}.", list_in_prose(&clauses)))
    }
}

/// Who has put a message on hold before it could run, so that it has a dead letter without having
/// failed again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageHolder {
    SagaRepair,
    Operator,
}

impl MessageHolder {
    /// The wording that replaces [`MessageFate::label`].
    pub const fn label(self) -> &'static str {
        match self {
            Self::SagaRepair => "put on hold by the repair of a saga",
            Self::Operator => "put on hold by an operator",
        }
    }
}

/// The observations from which a [`MessageFate`] is decided.
#[derive(Clone, Copy, Debug, Default)]
pub struct OutcomeEvidence {
    /// The message has a new dead letter that has not been replayed.
    pub has_new_dead_letter: bool,
    /// Set if a recovery was requested and has not happened yet. The value is whether it still can
    /// happen.
    pub requested_recovery: Option<bool>,
    /// The dead letter that was changed has not been requeued since.
    pub is_still_dead: bool,
    /// The message has a row in its work table.
    pub has_work_row: bool,
    /// The work row is not finished.
    pub is_waiting: bool,
    /// The work row has failed since the operation.
    pub has_failed: bool,
    /// Evidence that the message ran, other than its work row.
    pub proof_of_run: Option<FateEvidence>,
    /// The service has settled the dead letter that the message was requeued from.
    pub is_settled: bool,
    /// The message may have been deleted unhandled.
    pub may_be_deleted: bool,
    /// The service's own recovery has damaged the message.
    pub is_damaged: bool,
}

impl OutcomeEvidence {
    /// Decides the message's fate and names the evidence.
    ///
    /// A new dead letter outranks everything. A work row outranks other traces, which may be from
    /// an earlier run.
    pub fn fate(self) -> (MessageFate, Option<FateEvidence>) {
        if self.has_new_dead_letter {
            return (MessageFate::DeadAgain, Some(FateEvidence::DeadLetter));
        }

        if let Some(can_be_recovered) = self.requested_recovery
            && !self.has_work_row
        {
            let fate = if can_be_recovered {
                MessageFate::Waiting
            } else {
                MessageFate::Refused
            };
            return (fate, Some(FateEvidence::DeadLetter));
        }

        if self.is_waiting && self.has_failed {
            (MessageFate::Failing, Some(FateEvidence::Row))
        } else if self.is_waiting {
            (MessageFate::Waiting, Some(FateEvidence::Row))
        } else if self.is_damaged {
            (MessageFate::SentDamaged, Some(FateEvidence::DeadLetter))
        } else if self.has_work_row {
            (MessageFate::Processed, Some(FateEvidence::Row))
        } else if self.proof_of_run.is_some() {
            (MessageFate::Processed, self.proof_of_run)
        } else if self.is_still_dead {
            (MessageFate::NotRequeued, Some(FateEvidence::DeadLetter))
        } else if self.is_settled {
            (MessageFate::Settled, Some(FateEvidence::DeadLetter))
        } else if self.may_be_deleted {
            (MessageFate::MaybeDeleted, None)
        } else {
            (MessageFate::Settled, None)
        }
    }
}

/// The evidence for a [`MessageFate`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum FateEvidence {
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
}

impl FateEvidence {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_evidence_wins() {
        let everything = OutcomeEvidence {
            has_new_dead_letter: true,
            requested_recovery: None,
            is_still_dead: false,
            has_work_row: true,
            is_waiting: true,
            has_failed: true,
            proof_of_run: Some(FateEvidence::Event),
            is_settled: true,
            may_be_deleted: true,
            is_damaged: false,
        };
        assert_eq!(
            everything.fate(),
            (MessageFate::DeadAgain, Some(FateEvidence::DeadLetter))
        );

        let observed = OutcomeEvidence {
            has_new_dead_letter: false,
            ..everything
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Failing, Some(FateEvidence::Row))
        );

        let observed = OutcomeEvidence {
            has_failed: false,
            ..observed
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Waiting, Some(FateEvidence::Row))
        );

        let observed = OutcomeEvidence {
            is_waiting: false,
            ..observed
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Processed, Some(FateEvidence::Row))
        );

        let observed = OutcomeEvidence {
            has_work_row: false,
            ..observed
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Processed, Some(FateEvidence::Event))
        );

        let observed = OutcomeEvidence {
            proof_of_run: None,
            ..observed
        };
        assert_eq!(
            observed.fate(),
            (MessageFate::Settled, Some(FateEvidence::DeadLetter))
        );

        let observed = OutcomeEvidence {
            is_settled: false,
            ..observed
        };
        assert_eq!(observed.fate(), (MessageFate::MaybeDeleted, None));
        assert_eq!(
            OutcomeEvidence::default().fate(),
            (MessageFate::Settled, None)
        );
    }

    #[test]
    fn a_summary_counts_each_outcome_once() {
        use PlainOutcome::{FailedAgain, Gone, Ran, Waiting};
        let summarize = |outcomes: &[PlainOutcome]| PlainOutcome::summarize(outcomes.to_vec());

        assert_eq!(summarize(&[]), None);
        assert_eq!(summarize(&[Ran]).unwrap(), "The message has run.");
        assert_eq!(
            summarize(&[Gone; 3]).unwrap(),
            "All 3 messages left the queue without a new failure."
        );
        assert_eq!(
            summarize(&[FailedAgain, Ran, Waiting, Ran]).unwrap(),
            "2 messages have run, 1 is still waiting and 1 failed again."
        );
    }

    #[test]
    fn a_requested_recovery_waits_only_while_it_is_possible() {
        let requested = |can_be_recovered| OutcomeEvidence {
            requested_recovery: Some(can_be_recovered),
            ..OutcomeEvidence::default()
        };
        assert_eq!(
            requested(true).fate(),
            (MessageFate::Waiting, Some(FateEvidence::DeadLetter))
        );
        assert_eq!(
            requested(false).fate(),
            (MessageFate::Refused, Some(FateEvidence::DeadLetter))
        );
    }
}
