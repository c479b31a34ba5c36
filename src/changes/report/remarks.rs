//! What a run has to say about its items, beyond the counts in the audit log.

use super::warnings::ItemWarnings;
use crate::changes::engine::outcome::HANDED_OVER;
use crate::changes::engine::preview::SkipReasons;
use crate::domain::change::{ItemOutcome, ItemResult};

#[derive(Debug, Default)]
pub struct RunRemarks {
    pub warnings: ItemWarnings,
    pub skips: SkipReasons,
    /// How many items this run has changed, apart from those that it has handed to the service.
    pub done_count: u64,
    pub handed_over_count: u64,
}

impl RunRemarks {
    pub fn from_outcomes(outcomes: &[ItemOutcome]) -> Self {
        let mut remarks = Self {
            warnings: ItemWarnings::from_outcomes(outcomes),
            ..Self::default()
        };
        for outcome in outcomes {
            match outcome.result {
                _ if outcome.code.as_deref() == Some(HANDED_OVER) => remarks.handed_over_count += 1,
                ItemResult::Done => remarks.done_count += 1,
                ItemResult::Skipped => remarks.skips.add_outcome(outcome),
                _ => {}
            }
        }
        remarks
    }

    pub fn merge(&mut self, other: Self) {
        self.warnings.merge(other.warnings);
        self.skips.merge(other.skips);
        self.done_count += other.done_count;
        self.handed_over_count += other.handed_over_count;
    }
}
