//! What a run has to say about its items, beyond the counts in the audit log.

use std::collections::HashMap;

use super::summary::ItemSummary;
use crate::changes::engine::outcome::HANDED_OVER;
use crate::changes::engine::preview::SkipReasons;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::objection::Warning;

#[derive(Debug, Default)]
pub struct RunRemarks {
    pub summary: ItemSummary,
    pub skips: SkipReasons,
    /// How many items this run has changed, apart from those that it has handed to the service.
    pub done_count: u64,
    pub handed_over_count: u64,
    /// The warnings of each item by its id, if the report lists the items.
    pub item_warnings: HashMap<String, Vec<Warning>>,
}

impl RunRemarks {
    pub fn from_outcomes(outcomes: &[ItemOutcome]) -> Self {
        let mut remarks = Self::default();
        for outcome in outcomes {
            if outcome.result == ItemResult::Done {
                let followers = follower_warnings(outcome);
                let warnings = followers.iter().chain(&outcome.warnings);
                let id = &outcome.requested_id;
                remarks.summary.add(id, warnings, &outcome.effects);
            }
            match outcome.result {
                _ if outcome.code.as_deref() == Some(HANDED_OVER) => remarks.handed_over_count += 1,
                ItemResult::Done => remarks.done_count += 1,
                ItemResult::Skipped => remarks.skips.add_outcome(outcome),
                _ => {}
            }
        }
        remarks
    }

    pub fn keep_item_warnings(&mut self, outcomes: &[ItemOutcome]) {
        let warned = outcomes.iter().filter(|it| !it.warnings.is_empty());
        let by_id = warned.map(|it| (it.requested_id.clone(), it.warnings.clone()));
        self.item_warnings.extend(by_id);
    }

    pub fn merge(&mut self, other: Self) {
        self.item_warnings.extend(other.item_warnings);
        self.summary.merge(other.summary);
        self.skips.merge(other.skips);
        self.done_count += other.done_count;
        self.handed_over_count += other.handed_over_count;
    }
}

/// These are for scripts, whose summary has no effects other than risks.
fn follower_warnings(outcome: &ItemOutcome) -> Vec<Warning> {
    let warnings = [
        (
            "followers_set_aside",
            "Blocked messages of its stream were set aside, so that other streams keep running.",
        ),
        (
            "followers_returned",
            "The messages of its stream that were set aside have returned, in their order.",
        ),
    ];
    warnings
        .into_iter()
        .filter(|(field, _)| outcome.after.get(field).is_some())
        .map(|(_, text)| Warning::general(text).minor())
        .collect()
}
