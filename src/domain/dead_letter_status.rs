//! The status of a dead letter. Every table, flag and report uses these names and counts.

use super::dead_letter::{DeadLetter, NextRecovery, RECOVERY_IS_BEHIND};
use super::status::Disposition;
use crate::base::instant::Instant;
use crate::base::text::counted;

/// Who acts next on a dead letter. The SQL macro `status_of` decides this.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    strum::EnumString,
    strum::IntoStaticStr,
    strum::VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub enum DeadLetterStatus {
    /// Nobody has decided about it, and the service won't retry it.
    NeedsDecision,
    WillBeRetried,
    /// A person has put it on hold.
    OnHold,
    /// A person has moved it out of its queue.
    Promoted,
    /// Its message went back to its queue. If that failed again, a newer dead letter has replaced
    /// this one.
    Requeued,
    GivenUp,
}

pub const WEAK_HOLD: &str = "It is on hold, but a restart of the service can end that hold.";

impl DeadLetter {
    /// Whether the service will or may requeue the message from this dead letter by itself.
    pub fn may_be_requeued(&self) -> bool {
        match self.next_recovery {
            NextRecovery::Service(_) => self.status == DeadLetterStatus::WillBeRetried,
            next => next.may_be_recovered(),
        }
    }

    /// Whether it has a hold that a start of the service can end, through its sweep or a campaign.
    pub fn has_weak_hold(&self) -> bool {
        self.status == DeadLetterStatus::OnHold
            && self.disposition != Disposition::HOLD_INDEFINITELY
    }

    /// When the service is due to retry it by itself, if it will.
    pub fn automatic_retry_at(&self) -> Option<Instant> {
        let at = self.next_recovery_at.unwrap_or(Instant::NegInfinity);
        (self.status == DeadLetterStatus::WillBeRetried && at != Instant::Infinity).then_some(at)
    }

    /// Whether an operator has asked the service to requeue the message, and it has yet to do so.
    pub fn is_handed_over(&self) -> bool {
        self.disposition == Disposition::RETRY_NOW && self.status == DeadLetterStatus::WillBeRetried
    }
}

impl TryFrom<String> for DeadLetterStatus {
    type Error = strum::ParseError;

    fn try_from(name: String) -> Result<Self, Self::Error> {
        name.parse()
    }
}

impl DeadLetterStatus {
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The words for a sentence.
    pub fn in_prose(self) -> &'static str {
        match self {
            Self::NeedsDecision => "needs a decision",
            Self::WillBeRetried => "will be retried",
            Self::OnHold => "on hold",
            Self::Promoted => "promoted",
            Self::Requeued => "requeued",
            Self::GivenUp => "given up",
        }
    }

    /// Whether it is open, and no person has stopped it.
    pub fn is_undecided(self) -> bool {
        matches!(self, Self::NeedsDecision | Self::WillBeRetried)
    }

    /// Whether a person has decided that the service must not retry it for now.
    pub fn is_postponed(self) -> bool {
        matches!(self, Self::OnHold | Self::Promoted)
    }

    /// Whether nobody has to act on the dead letter any more.
    pub fn is_closed(self) -> bool {
        matches!(self, Self::Requeued | Self::GivenUp)
    }
}

/// The number of dead letters with each status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeadLetterTotals {
    pub needs_decision: u64,
    pub will_be_retried: u64,
    /// Those of `will_be_retried` that have been due for more than two hours.
    pub overdue: u64,
    pub on_hold: u64,
    pub promoted: u64,
    /// Requeued or given up.
    pub closed: u64,
}

impl DeadLetterTotals {
    pub fn add(&mut self, status: DeadLetterStatus) {
        self.add_many(status, 1);
    }

    pub fn add_many(&mut self, status: DeadLetterStatus, count: u64) {
        *match status {
            DeadLetterStatus::NeedsDecision => &mut self.needs_decision,
            DeadLetterStatus::WillBeRetried => &mut self.will_be_retried,
            DeadLetterStatus::OnHold => &mut self.on_hold,
            DeadLetterStatus::Promoted => &mut self.promoted,
            DeadLetterStatus::Requeued | DeadLetterStatus::GivenUp => &mut self.closed,
        } += count;
    }

    pub fn merge(&mut self, other: Self) {
        self.needs_decision += other.needs_decision;
        self.will_be_retried += other.will_be_retried;
        self.overdue += other.overdue;
        self.on_hold += other.on_hold;
        self.promoted += other.promoted;
        self.closed += other.closed;
    }

    pub fn total(self) -> u64 {
        self.needs_decision + self.will_be_retried + self.on_hold + self.promoted + self.closed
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
            .then(|| format!("{retries} been due for over two hours, so {RECOVERY_IS_BEHIND}."))
    }

    fn describe_parts(self) -> String {
        let parts = [
            (self.needs_decision, "needs a decision", "need a decision"),
            (self.will_be_retried, "will be retried", "will be retried"),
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
