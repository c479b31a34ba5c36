//! The states of a dead letter as people see them. Every screen uses these words and counts.

use super::dead_letter::{DeadLetter, NextRecovery, RecoveryRules};
use super::recovery_policy::policy_for;
use crate::base::instant::Instant;
use crate::base::text::counted;

/// Who acts next on a dead letter. This must agree with `needs_decision.sql`, which counts them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLetterState {
    /// Nobody has decided about it, and the service won't retry it.
    NeedsDecision,
    /// The service retries it at this time, or else at its next scan.
    WillBeRetried(Option<Instant>),
    /// An operator has put it on hold.
    OnHold,
    Requeued,
    /// The message was requeued and failed again, so a newer dead letter stands for it.
    Replaced,
    GivenUp,
}

impl DeadLetter {
    pub fn state(&self, rules: RecoveryRules) -> DeadLetterState {
        let has_retries_left =
            self.recovery_attempts < policy_for(self.failure_reason).max_attempts;

        match self.next_recovery(rules) {
            NextRecovery::Service(at) if has_retries_left => DeadLetterState::WillBeRetried(at),
            _ if self.replaced_by.is_some() => DeadLetterState::Replaced,
            _ if self.is_detached => DeadLetterState::Requeued,
            NextRecovery::Held => DeadLetterState::OnHold,
            NextRecovery::InQueue | NextRecovery::Done => DeadLetterState::Requeued,
            NextRecovery::GivenUp => DeadLetterState::GivenUp,
            NextRecovery::Service(_)
            | NextRecovery::HeldUntilDeploy
            | NextRecovery::HeldUntilCampaign
            | NextRecovery::Interrupted
            | NextRecovery::Unknown => DeadLetterState::NeedsDecision,
        }
    }

    /// Whether the service will or may requeue the message from this dead letter by itself.
    pub fn may_be_requeued(&self, rules: RecoveryRules) -> bool {
        match self.next_recovery(rules) {
            NextRecovery::Service(_) => {
                matches!(self.state(rules), DeadLetterState::WillBeRetried(_))
            }
            next => next.may_be_recovered(),
        }
    }
}

impl DeadLetterState {
    /// The words for a table. The time of a retry follows them.
    pub fn label(self) -> &'static str {
        match self {
            Self::NeedsDecision => "needs a decision",
            Self::WillBeRetried(_) => "retry",
            Self::OnHold => "on hold",
            Self::Requeued => "requeued",
            Self::Replaced => "replaced",
            Self::GivenUp => "given up",
        }
    }

    /// Whether nobody has to act on the dead letter any more.
    pub fn is_closed(self) -> bool {
        matches!(self, Self::Requeued | Self::Replaced | Self::GivenUp)
    }
}

/// The number of dead letters in each state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeadLetterTotals {
    pub needs_decision: u64,
    pub will_be_retried: u64,
    pub on_hold: u64,
    /// Requeued, replaced or given up.
    pub closed: u64,
}

impl DeadLetterTotals {
    pub fn add(&mut self, state: DeadLetterState) {
        *match state {
            DeadLetterState::NeedsDecision => &mut self.needs_decision,
            DeadLetterState::WillBeRetried(_) => &mut self.will_be_retried,
            DeadLetterState::OnHold => &mut self.on_hold,
            DeadLetterState::Requeued | DeadLetterState::Replaced | DeadLetterState::GivenUp => {
                &mut self.closed
            }
        } += 1;
    }

    pub fn merge(&mut self, other: Self) {
        self.needs_decision += other.needs_decision;
        self.will_be_retried += other.will_be_retried;
        self.on_hold += other.on_hold;
        self.closed += other.closed;
    }

    pub fn total(self) -> u64 {
        self.needs_decision + self.will_be_retried + self.on_hold + self.closed
    }

    /// Gives the total and its parts: `12 dead letters: 10 need a decision, 2 on hold.`
    pub fn describe(self) -> String {
        let parts = [
            (self.needs_decision, "needs a decision", "need a decision"),
            (self.will_be_retried, "will be retried", "will be retried"),
            (self.on_hold, "is on hold", "are on hold"),
            (self.closed, "is closed", "are closed"),
        ];
        let parts: Vec<_> = parts.into_iter().filter(|part| part.0 > 0).collect();

        if let [(count, one, many)] = parts[..] {
            let (one, many) = (
                format!("dead letter {one}."),
                format!("dead letters {many}."),
            );
            return counted(count, &one, &many);
        }

        // Without "is" and "are", all four parts fit on a line.
        let parts: Vec<String> = parts
            .into_iter()
            .map(|(count, one, many)| {
                counted(
                    count,
                    one.trim_start_matches("is "),
                    many.trim_start_matches("are "),
                )
            })
            .collect();
        format!("{} dead letters: {}.", self.total(), parts.join(", "))
    }
}
