//! Derives the documented values of the report fields for an outcome. They make fewer distinctions
//! than an outcome does, so no rule may depend on them.

use super::{Doubt, Evidence, Failure, Outcome, Place, Run};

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
}
