//! Corrects the result of a change for the dead letters that it has requeued, and then taken back.

use std::collections::BTreeMap;

use serde_json::Value;
use uuid::Uuid;

use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::domain::objection::ObjectionCode;
use crate::error::ExitStatus;
use crate::session::context::Context;

#[derive(Default)]
pub struct TakenBack {
    /// The dead letters, each with its explanation.
    pub letters: BTreeMap<Uuid, String>,
    /// How many of them this process had requeued.
    pub own_count: u64,
    pub warnings: Vec<String>,
}

impl TakenBack {
    pub fn to_outcomes(&self) -> Vec<ItemOutcome> {
        let letters = self.letters.iter();
        letters.map(|(id, why)| skip(id.to_string(), why)).collect()
    }

    /// Turns the outcomes of these dead letters into skips.
    pub fn correct(&self, outcomes: &mut [ItemOutcome]) {
        for outcome in outcomes {
            let id = outcome.target.as_ref().and_then(|it| it.dead_letter_id);
            if outcome.result == ItemResult::Done
                && let Some(why) = id.and_then(|id| self.letters.get(&id))
            {
                *outcome = ItemOutcome {
                    target: outcome.target.take(),
                    after: Value::Null,
                    ..skip(outcome.requested_id.clone(), why)
                };
            }
        }
    }

    /// Prints the warnings, and sets the exit code.
    pub fn conclude(&self, context: &mut Context<'_>, conclusion: Conclusion) -> Conclusion {
        for warning in &self.warnings {
            context.console.warn(warning);
        }

        match context.store.progress().postponed_stop() {
            Some(status) => conclusion.with_status(status),
            None if self.letters.is_empty() => conclusion,
            None => conclusion.with_status(ExitStatus::Partial),
        }
    }
}

fn skip(id: String, why: &str) -> ItemOutcome {
    ItemOutcome::new(id, ItemResult::Skipped, why.to_owned())
        .unchanged(ItemResult::Skipped, ObjectionCode::Returned)
}
