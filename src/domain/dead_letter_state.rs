//! The states of a dead letter as people see them. Every screen uses these words and counts.

use super::dead_letter::{
    DeadLetter, NextRecovery, RECOVERY_IS_BEHIND, is_build, is_default_generation,
};
use super::recovery_policy::{PolicyStep, next_step};
use super::status::Disposition;
use super::tables::SourceTable;
use crate::base::instant::Instant;
use crate::base::text::counted;

/// Who acts next on a dead letter. The SQL macro `state_of` decides this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLetterState {
    /// Nobody has decided about it, and the service won't retry it.
    NeedsDecision,
    /// The service retries it at this time, or else at its next scan.
    WillBeRetried(Option<Instant>),
    /// An operator has left it to the next version of the service. Report fields and `check`
    /// count it among those that need a decision.
    HeldUntilDeploy,
    /// An operator has put it on hold, which also keeps it out of a replay by filter.
    OnHold,
    /// An operator has moved it out of its queue. The service won't retry it, but a replay by
    /// filter includes it.
    Promoted,
    Requeued,
    /// The message was requeued and failed again, so a newer dead letter stands for it.
    Replaced,
    GivenUp,
}

impl DeadLetter {
    /// Whether the service will or may requeue the message from this dead letter by itself.
    pub fn may_be_requeued(&self) -> bool {
        match self.next_recovery {
            NextRecovery::Service(_) => matches!(self.state, DeadLetterState::WillBeRetried(_)),
            next => next.may_be_recovered(),
        }
    }

    /// Whether the next ordinary deploy retries it, if it is held until then.
    pub fn is_released_by_deploy(&self) -> bool {
        let step = next_step(self.failure_reason, self.recovery_attempts);
        self.next_recovery == NextRecovery::HeldUntilDeploy
            && matches!(step, PolicyStep::Recover { .. })
            && !self.shows_default_generation()
    }

    /// Whether it shows that its service has no generation of its own. An import can have the
    /// default in any service (facts §15.5).
    pub fn shows_default_generation(&self) -> bool {
        let is_import = self.source_table.is(SourceTable::Broker);
        !is_import && is_build(&self.generation) && is_default_generation(&self.generation)
    }

    /// When the service is due to retry it by itself, if it will.
    pub fn automatic_retry_at(&self) -> Option<Instant> {
        match self.state {
            DeadLetterState::WillBeRetried(Some(Instant::Infinity)) => None,
            DeadLetterState::WillBeRetried(at) => Some(at.unwrap_or(Instant::NegInfinity)),
            _ => None,
        }
    }

    /// Whether an operator has asked the service to requeue the message, and it has yet to do so.
    pub fn is_handed_over(&self) -> bool {
        self.disposition == Disposition::RETRY_NOW
            && matches!(self.state, DeadLetterState::WillBeRetried(_))
    }
}

impl TryFrom<String> for DeadLetterState {
    type Error = String;

    /// Reads the result of `state_of`, which has no time for a retry.
    fn try_from(name: String) -> Result<Self, String> {
        Ok(match name.as_str() {
            "needs-decision" => Self::NeedsDecision,
            "will-be-retried" => Self::WillBeRetried(None),
            "held-until-deploy" => Self::HeldUntilDeploy,
            "on-hold" => Self::OnHold,
            "promoted" => Self::Promoted,
            "requeued" => Self::Requeued,
            "replaced" => Self::Replaced,
            "given-up" => Self::GivenUp,
            _ => return Err(format!("{name} is not a state of a dead letter")),
        })
    }
}

impl DeadLetterState {
    /// Sets the time of the retry, if there will be one.
    #[must_use]
    pub fn due_at(self, time: Option<Instant>) -> Self {
        match self {
            Self::WillBeRetried(_) => Self::WillBeRetried(time),
            other => other,
        }
    }

    /// The words for a table. The time of a retry follows them.
    pub fn label(self) -> &'static str {
        match self {
            Self::NeedsDecision => "needs a decision",
            Self::WillBeRetried(_) => "retry",
            Self::HeldUntilDeploy => "held until deploy",
            Self::OnHold => "on hold",
            Self::Promoted => "promoted",
            Self::Requeued => "requeued",
            Self::Replaced => "replaced",
            Self::GivenUp => "given up",
        }
    }

    /// Whether an operator has decided that the service must not retry it for now.
    pub fn is_postponed(self) -> bool {
        matches!(self, Self::HeldUntilDeploy | Self::OnHold | Self::Promoted)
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
    /// Those of `will_be_retried` that have been due for more than a day.
    pub overdue: u64,
    pub held_until_deploy: u64,
    pub on_hold: u64,
    pub promoted: u64,
    /// Requeued, replaced or given up.
    pub closed: u64,
}

impl DeadLetterTotals {
    pub fn add(&mut self, state: DeadLetterState) {
        self.add_many(state, 1);
    }

    pub fn add_many(&mut self, state: DeadLetterState, count: u64) {
        *match state {
            DeadLetterState::NeedsDecision => &mut self.needs_decision,
            DeadLetterState::WillBeRetried(_) => &mut self.will_be_retried,
            DeadLetterState::HeldUntilDeploy => &mut self.held_until_deploy,
            DeadLetterState::OnHold => &mut self.on_hold,
            DeadLetterState::Promoted => &mut self.promoted,
            DeadLetterState::Requeued | DeadLetterState::Replaced | DeadLetterState::GivenUp => {
                &mut self.closed
            }
        } += count;
    }

    pub fn merge(&mut self, other: Self) {
        self.needs_decision += other.needs_decision;
        self.will_be_retried += other.will_be_retried;
        self.overdue += other.overdue;
        self.held_until_deploy += other.held_until_deploy;
        self.on_hold += other.on_hold;
        self.promoted += other.promoted;
        self.closed += other.closed;
    }

    pub fn total(self) -> u64 {
        let postponed = self.held_until_deploy + self.on_hold + self.promoted;
        self.needs_decision + self.will_be_retried + postponed + self.closed
    }

    /// Gives the total and its parts: `12 dead letters: 10 need a decision, 2 on hold.`
    pub fn describe(self) -> String {
        match self.describe_overdue() {
            Some(overdue) => format!("{} {overdue}", self.describe_parts()),
            None => self.describe_parts(),
        }
    }

    pub fn describe_overdue(self) -> Option<String> {
        let retries = counted(self.overdue, "retry has", "retries have");
        (self.overdue > 0)
            .then(|| format!("{retries} been due for over a day, so {RECOVERY_IS_BEHIND}."))
    }

    fn describe_parts(self) -> String {
        let parts = [
            (self.needs_decision, "needs a decision", "need a decision"),
            (self.will_be_retried, "will be retried", "will be retried"),
            (
                self.held_until_deploy,
                "is held until deploy",
                "are held until deploy",
            ),
            (self.on_hold, "is on hold", "are on hold"),
            (self.promoted, "is promoted", "are promoted"),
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

        // Without "is" and "are", four parts fit on a line.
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
