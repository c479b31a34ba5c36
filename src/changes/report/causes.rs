//! Says what the causes of the errors mean for a change that runs messages again.

use crate::changes::engine::assessment::Assessment;
use crate::domain::judgement::ErrorCause;

#[derive(Default)]
pub(super) struct CauseSummary {
    counts: Vec<(ErrorCause, i64)>,
    /// The number of items that would be changed.
    total: u64,
}

impl CauseSummary {
    pub fn of(assessment: &Assessment) -> Self {
        Self {
            counts: assessment.description.cause_counts(),
            total: assessment.ready_if_confirmed(),
        }
    }

    /// The sentence for a change in which every error is transient.
    pub fn reassurance(&self) -> Option<&'static str> {
        match self.counts[..] {
            [(ErrorCause::Transient, 1)] if self.total == 1 => Some("Its error is transient."),
            [(ErrorCause::Transient, count)] if count.unsigned_abs() == self.total => {
                Some("Their errors are transient.")
            }
            _ => None,
        }
    }

    /// A warning for each cause that is not transient.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.counts.iter().filter_map(|&(cause, count)| {
            let (one, many, advice) = match cause {
                ErrorCause::Transient => return None,
                ErrorCause::NeedsAFix => (
                    "has an error that needs a fix",
                    "have errors that need a fix",
                    "Another attempt fails until that is deployed.",
                ),
                ErrorCause::Rejected => (
                    "was rejected",
                    "were rejected",
                    "Another attempt will probably fail too.",
                ),
                ErrorCause::CheckFirst => (
                    "may have taken effect",
                    "may have taken effect",
                    "Check the other system first.",
                ),
                ErrorCause::Unknown => (
                    "failed for an unknown cause",
                    "failed for an unknown cause",
                    "Read the error first.",
                ),
            };

            Some(match (count, count.unsigned_abs() == self.total) {
                (1, true) => format!("It {one}. {advice}"),
                (_, true) => format!("They {many}. {advice}"),
                (1, false) => format!("1 of them {one}. {advice}"),
                (_, false) => format!("{count} of them {many}. {advice}"),
            })
        })
    }
}
