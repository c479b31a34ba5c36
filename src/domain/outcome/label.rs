//! The words for an outcome, which claim no more than its evidence.

use std::collections::BTreeMap;

use super::{Doubt, Outcome, Place, Run, THROWN_ONLY_IN_LOG};
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::tables::WorkTable;

/// What people are told about a message of an operation, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
pub enum OutcomeLabel {
    FailedAgain,
    MaybeDeleted,
    NeedsDecision,
    GivenUp,
    Deleted,
    NotRequeued,
    OnHold,
    Promoted,
    Parked,
    Blocked,
    WillBeRetried,
    Waiting,
    NotFound,
    /// The message is gone, as after a success, but nothing shows that it ran.
    Gone,
    HandedToReceptors,
    Sent,
    HandedToProjection,
}

impl Outcome {
    /// Where a message is counts for more than how it got there, so that all operations on it agree.
    pub fn label(self) -> OutcomeLabel {
        use DeadLetterStatus as Status;
        use Place::DeadLetter;

        match (self.place, self.run) {
            (Place::Purged, _) => OutcomeLabel::Deleted,
            (Place::Parked, _) => OutcomeLabel::Parked,
            (Place::Blocked, _) => OutcomeLabel::Blocked,
            (DeadLetter(Status::GivenUp), _) => OutcomeLabel::GivenUp,
            (DeadLetter(Status::OnHold), _) => OutcomeLabel::OnHold,
            (DeadLetter(Status::Promoted), _) => OutcomeLabel::Promoted,
            (_, Run::Failed(_)) if self.was_let_run => OutcomeLabel::FailedAgain,
            (Place::Queued, _) | (DeadLetter(Status::WillBeRetried), Run::NotYet) => {
                OutcomeLabel::Waiting
            }
            (DeadLetter(Status::WillBeRetried), _) => OutcomeLabel::WillBeRetried,
            (DeadLetter(_), _) => OutcomeLabel::NeedsDecision,
            (Place::Gone, run) => label_without_place(run),
        }
    }
}

fn label_without_place(run: Run) -> OutcomeLabel {
    match run {
        Run::Failed(_) => OutcomeLabel::FailedAgain,
        Run::NotRequeued => OutcomeLabel::NotRequeued,
        Run::HandedOver(WorkTable::Outbox, _) => OutcomeLabel::Sent,
        Run::HandedOver(WorkTable::Inbox, _) => OutcomeLabel::HandedToReceptors,
        Run::HandedOver(WorkTable::Perspective, _) => OutcomeLabel::HandedToProjection,
        Run::Untraced | Run::Doubtful(Doubt::ReceptorsSkipped) => OutcomeLabel::Gone,
        Run::NotYet | Run::Withdrawn(_) | Run::Doubtful(Doubt::LetterMissing) => {
            OutcomeLabel::NotFound
        }
        Run::Doubtful(_) => OutcomeLabel::MaybeDeleted,
    }
}

impl OutcomeLabel {
    /// The words for a table or a report. Those of a dead letter are its status.
    pub fn words(self) -> &'static str {
        match self {
            Self::FailedAgain => "failed again",
            Self::MaybeDeleted => "maybe deleted",
            Self::NotFound => "unknown",
            Self::Gone => "left the queue",
            Self::NeedsDecision => DeadLetterStatus::NeedsDecision.name(),
            Self::GivenUp => DeadLetterStatus::GivenUp.name(),
            Self::Deleted => "deleted",
            Self::NotRequeued => "not requeued",
            Self::OnHold => DeadLetterStatus::OnHold.name(),
            Self::Promoted => DeadLetterStatus::Promoted.name(),
            Self::Parked => "parked",
            Self::Blocked => "blocked",
            Self::WillBeRetried => DeadLetterStatus::WillBeRetried.name(),
            Self::Waiting => "waiting",
            Self::HandedToReceptors => "handed to receptors",
            Self::Sent => "sent",
            Self::HandedToProjection => "handed to projection",
        }
    }

    /// Says what such an outcome doesn't prove, for someone who has waited for it.
    pub const fn blind_spot(self) -> Option<&'static str> {
        match self {
            Self::Sent => {
                Some("whizbang can't see whether a message arrives. Check at the receiver.")
            }
            Self::HandedToReceptors | Self::HandedToProjection => Some(THROWN_ONLY_IN_LOG),
            Self::Gone => {
                Some("Leaving the queue doesn't prove that a message ran. Check the result.")
            }
            _ => None,
        }
    }

    const fn predicate(self, count: usize) -> &'static str {
        let (one, many) = match self {
            Self::FailedAgain => return "failed again",
            Self::WillBeRetried => return "will be retried",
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
            Self::Blocked => (
                "is blocked by a parked message",
                "are blocked by a parked message",
            ),
            Self::Waiting => ("is still waiting", "are still waiting"),
            Self::HandedToReceptors => (
                "was handed to its receptors",
                "were handed to their receptors",
            ),
            Self::Sent => ("was sent", "were sent"),
            Self::HandedToProjection => (
                "was handed to its projection",
                "were handed to their projections",
            ),
        };
        if count == 1 { one } else { many }
    }

    /// Counts outcomes in a sentence: `8 messages were sent and 2 failed again.` Returns `None` if
    /// there are none.
    pub fn summarize(labels: impl IntoIterator<Item = Self>) -> Option<String> {
        let mut counts = BTreeMap::<Self, usize>::new();
        for label in labels {
            *counts.entry(label).or_default() += 1;
        }

        let (best, count) = counts.pop_last()?;
        let subject = match count {
            _ if !counts.is_empty() => counted(count, "message", "messages"),
            1 => "The message".to_owned(),
            2 => "Both messages".to_owned(),
            _ => format!("All {count} messages"),
        };
        let mut clauses = vec![format!("{subject} {}", best.predicate(count))];
        for (label, count) in counts.into_iter().rev() {
            clauses.push(format!("{count} {}", label.predicate(count)));
        }
        Some(format!("{}.", list_in_prose(&clauses)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_summary_counts_each_outcome_once() {
        use OutcomeLabel::{FailedAgain, Gone, Sent, Waiting};
        let summarize = |labels: &[OutcomeLabel]| OutcomeLabel::summarize(labels.to_vec());

        assert_eq!(summarize(&[]), None);
        assert_eq!(summarize(&[Sent]).unwrap(), "The message was sent.");
        assert_eq!(
            summarize(&[Gone; 3]).unwrap(),
            "All 3 messages left the queue without a new failure."
        );
        assert_eq!(
            summarize(&[FailedAgain, Sent, Waiting, Sent]).unwrap(),
            "2 messages were sent, 1 is still waiting and 1 failed again."
        );
    }
}
