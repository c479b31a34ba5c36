//! What a run has to say about its items, beyond the counts in the audit log.

use super::warnings::ItemWarnings;
use crate::changes::engine::preview::SkipReasons;
use crate::domain::change::{ItemOutcome, ItemResult};

#[derive(Debug, Default)]
pub struct RunRemarks {
    pub warnings: ItemWarnings,
    pub skips: SkipReasons,
}

impl RunRemarks {
    pub fn from_outcomes(outcomes: &[ItemOutcome]) -> Self {
        let mut skips = SkipReasons::default();
        for outcome in outcomes {
            if outcome.result == ItemResult::Skipped {
                skips.add_outcome(outcome);
            }
        }

        Self {
            warnings: ItemWarnings::from_outcomes(outcomes),
            skips,
        }
    }

    pub fn merge(&mut self, other: Self) {
        self.warnings.merge(other.warnings);
        self.skips.merge(other.skips);
    }
}
