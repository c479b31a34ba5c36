//! The trial of a dry run, which makes the real change and rolls it back. Nothing else shows how
//! the server would respond.
//!
//! If the change would lock a row that a worker could claim, the trial only predicts the outcomes,
//! and asks the database whether they would need approval.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::changes::consent::requirements::{DRY_RUN_NOTE, RunRequirements};
use crate::domain::change::ItemOutcome;
use crate::error::{Error, ExitStatus, Result};
use crate::output::terminal::Console;
use crate::store::TxResult;

/// The largest number of items in a trial. Other changes wait for the rows that a trial locks, so
/// it must stay small.
pub(super) const MAX_ITEMS: usize = 500;

/// Why a change was not tried.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum NotTried {
    #[default]
    RowsLocked,
    TooMany,
    RowsClaimable,
}

#[derive(Debug, Default)]
pub(super) struct TrialRun {
    /// The outcomes by id. Empty if the change was not tried, or was refused as a whole.
    outcomes: BTreeMap<String, ItemOutcome>,
    pub not_tried: Option<NotTried>,
    /// Why the change would be refused as a whole.
    refusal: Option<Error>,
    /// Whether the change needs approval.
    pub needs_approver: bool,
}

impl TrialRun {
    /// Builds the trial from an attempt that was rolled back. Fails only if the attempt's error
    /// would also prevent a plan.
    pub fn from_attempt(attempt: Result<TxResult<NotTried>>) -> Result<Self> {
        let mut trial = Self::default();
        match attempt {
            Ok(TxResult::Done(result)) => {
                trial.outcomes = result
                    .outcomes
                    .into_iter()
                    .map(|outcome| (outcome.requested_id.clone(), outcome))
                    .collect();
            }
            Ok(TxResult::RolledBack(reason) | TxResult::Planned(_, reason)) => {
                trial.not_tried = Some(reason);
            }
            Ok(TxResult::NeedsApprover(refusal)) => return Err(refusal),
            Err(error) => match error.status() {
                // A plan can still be made after these errors, including a lock conflict.
                ExitStatus::Schema | ExitStatus::Forbidden | ExitStatus::Conflict => {
                    trial.refusal = Some(error);
                }
                _ => return Err(error),
            },
        }
        Ok(trial)
    }

    pub fn outcome(&self, requested_id: Uuid) -> Option<&ItemOutcome> {
        self.outcomes.get(&requested_id.to_string())
    }

    /// Explains why only the plan is shown, if the trial was skipped or failed.
    pub fn print_why_plan_only(&self, console: &mut Console) {
        if let Some(reason) = self.not_tried {
            let reason = match reason {
                NotTried::RowsLocked => "some rows are locked by other sessions",
                NotTried::TooMany => "a trial run on this many rows would block the workers",
                NotTried::RowsClaimable => "a trial run would lock rows that are ready to run",
            };
            console.note(&format!(
                "This dry run shows only the plan, because {reason}."
            ));
        }

        if let Some(error) = &self.refusal {
            let cause = error.message_with_causes();
            console.note(&format!(
                "This dry run shows only the plan, because the trial run failed: {cause}"
            ));
            for hint in error.hints() {
                console.note(&format!("  hint: {hint}"));
            }
        }
    }

    /// Prints the requirements of the real run (see [`RunRequirements::print`]), or the reason why
    /// it would be refused.
    pub fn print_conclusion(
        &self,
        console: &mut Console,
        requirements: &RunRequirements,
        required_flags: &[String],
        other_needs: &[&str],
    ) {
        match &self.refusal {
            Some(refusal) => {
                requirements.print_override_flags(console);
                console.note(&format!(
                    "{DRY_RUN_NOTE} The real run would be refused: {refusal}"
                ));
            }
            None => requirements.print(console, required_flags, other_needs),
        }
    }
}
