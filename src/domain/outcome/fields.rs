//! Derives the documented values of the report fields for an outcome. They make fewer distinctions
//! than an outcome does, so no rule may depend on them.

use super::{Doubt, Evidence, Failure, Outcome, OutcomeLabel, Place, Run};
use crate::domain::dead_letter_state::DeadLetterState;

/// The field `outcome` of `operation show --outcomes`, the worst first.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, strum::VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub enum MessageFate {
    DeadAgain,
    Refused,
    Failing,
    SentDamaged,
    MaybeDeleted,
    NotRequeued,
    Waiting,
    Settled,
    Processed,
}

impl MessageFate {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Outcome {
    pub fn fate_field(self) -> MessageFate {
        match self.run {
            Run::Withdrawn(withdrawal) if withdrawal.was_promoted => MessageFate::DeadAgain,
            Run::Failed(Failure::DeadLettered) => MessageFate::DeadAgain,
            Run::Withdrawn(_) | Run::Failed(Failure::Refused) => MessageFate::Refused,
            Run::Failed(Failure::InQueue) => MessageFate::Failing,
            Run::Failed(Failure::Damaged) => MessageFate::SentDamaged,
            Run::NotRequeued => MessageFate::NotRequeued,
            Run::NotYet => MessageFate::Waiting,
            Run::HandedOver(_, Evidence::DeadLetter | Evidence::NoNewerLetter)
            | Run::Untraced
            | Run::Doubtful(Doubt::LetterMissing | Doubt::ReceptorsSkipped) => MessageFate::Settled,
            Run::HandedOver(..) => MessageFate::Processed,
            Run::Doubtful(_) => MessageFate::MaybeDeleted,
        }
    }

    /// The field `evidence` of the same report.
    pub fn evidence_field(self) -> Option<Evidence> {
        match (self.place, self.run) {
            (_, Run::HandedOver(_, Evidence::NoNewerLetter)) => None,
            (_, Run::HandedOver(_, evidence)) => Some(evidence),
            (_, Run::Untraced | Run::Doubtful(_)) => None,
            (Place::Queued | Place::Parked | Place::Blocked, Run::NotYet)
            | (_, Run::Failed(Failure::InQueue)) => Some(Evidence::Row),
            _ => Some(Evidence::DeadLetter),
        }
    }

    /// The field `outcome` of `audit show --each`, which makes fewer distinctions than its screen.
    pub fn outcome_field(self) -> &'static str {
        use OutcomeLabel::{Applied, Gone, HandedToReceptors, MaybeDeleted, Sent};

        let place = match self.place {
            Place::DeadLetter(DeadLetterState::HeldUntilDeploy) => {
                Place::DeadLetter(DeadLetterState::NeedsDecision)
            }
            Place::Blocked => Place::Queued,
            place => place,
        };
        match (Self { place, ..self }).label() {
            Sent | HandedToReceptors | Applied if self.evidence_field().is_some() => "ran",
            Sent | HandedToReceptors | Applied | Gone | MaybeDeleted => "unknown",
            label => label.words(),
        }
    }
}
