//! Warns of the messages that may repeat a fix by hand, such as a refund.
//!
//! Nothing says which of a saga's messages would correct a violation, so any of them might. That
//! stays so after the fix has made the violation disappear, and after a check has closed the finding.

use crate::domain::finding::{InvariantFinding, Recheck};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::activity::SagaActivity;
use crate::sagas::activity;
use crate::sagas::findings::COMPENSATION_FAILED;
use crate::session::context::Context;

pub const MAY_BE_CORRECTED: &str =
    "Can't tell whether the violation has been corrected since the last check.";

/// How a finding relates to a fix by hand, from the least to the most pressing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum FixByHand {
    /// A command deals with it.
    #[default]
    Unneeded,
    /// The violation is gone, and nothing says who has corrected it.
    PerhapsDone,
    Needed,
}

impl FixByHand {
    pub fn of(finding: &InvariantFinding, recheck: Recheck) -> Self {
        let can_be_retried = matches!(finding.saga_check(), Some((_, COMPENSATION_FAILED)));
        if finding.is_past_deadline() {
            Self::Unneeded
        } else if !finding.is_open() || recheck == Recheck::Gone {
            Self::PerhapsDone
        } else if finding.is_repaired_by_hand() && !can_be_retried {
            Self::Needed
        } else {
            Self::Unneeded
        }
    }

    /// Puts the warning before the sentences about a saga's pending messages.
    pub fn warn(self, pending: &[String]) -> Vec<String> {
        let warning = match self {
            // A message that the service has sent leaves no trace, so none has to be pending.
            Self::Needed => Some(
                "whizbang can't repair this. Before you fix the data by hand, make sure that no \
                 correction is on its way, such as a refund.",
            ),
            Self::PerhapsDone if !pending.is_empty() => {
                Some("After a fix by hand, park or hold any message that would repeat the fix.")
            }
            Self::PerhapsDone | Self::Unneeded => None,
        };
        let warning = warning.map(str::to_owned);
        warning.into_iter().chain(pending.iter().cloned()).collect()
    }

    /// Describes the messages of a saga that may still take effect.
    pub fn describe_pending(
        self,
        context: &mut Context<'_>,
        definition: &SagaDefinition,
        activity: &SagaActivity,
    ) -> Vec<String> {
        activity::abbreviate(context, activity.most_imminent());
        let mut sentences = activity.warn_before_repair(definition, context.now());
        if let Some(doubt) = &activity.doubt {
            sentences.extend(self.describe_doubt(doubt));
        }
        sentences
    }

    /// Says why a saga's messages are unknown, if one of them could repeat a fix.
    pub fn describe_doubt(self, doubt: &str) -> Option<String> {
        (self != Self::Unneeded)
            .then(|| format!("Can't tell whether a message may still run, because {doubt}."))
    }
}
