//! A dry run makes the real change and rolls it back, because nothing else shows how the server
//! would respond.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::changes::consent::requirements::{DRY_RUN_NOTE, RunRequirements};
use crate::domain::change::ItemOutcome;
use crate::error::{Error, ExitStatus, Result};
use crate::output::terminal::Console;
use crate::store::TxResult;

/// The largest number of items in a trial. Workers skip the rows that a trial locks, so it must
/// stay small.
pub(super) const MAX_ITEMS: usize = 500;

/// Why a change was not tried.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum NotTried {
    #[default]
    RowsLocked,
    TooMany,
}

#[derive(Debug, Default)]
pub(super) struct TrialRun {
    /// The outcomes by id. Empty if the change was not tried, or was refused as a whole.
    outcomes: BTreeMap<String, ItemOutcome>,
    not_tried: Option<NotTried>,
    /// Why the change would be refused as a whole.
    refusal: Option<Error>,
    /// Whether the change needs approval.
    pub needs_approver: bool,
}

impl TrialRun {
    /// Takes the result of an attempt that was rolled back. Fails only if its error would also
    /// prevent a plan.
    pub fn from_attempt(attempt: Result<TxResult<NotTried>>) -> Result<Self> {
        let mut trial = Self::default();
        match attempt {
            Ok(TxResult::Done(settled)) => {
                trial.outcomes = settled
                    .outcomes
                    .into_iter()
                    .map(|outcome| (outcome.requested_id.clone(), outcome))
                    .collect();
            }
            Ok(TxResult::RolledBack(why) | TxResult::Planned(_, why)) => {
                trial.not_tried = Some(why)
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

    pub fn outcome(&self, named: Uuid) -> Option<&ItemOutcome> {
        self.outcomes.get(&named.to_string())
    }

    /// Explains why only the plan is shown, if the trial was skipped or failed.
    pub fn print_why_plan_only(&self, console: &mut Console) {
        if let Some(why) = self.not_tried {
            let why = match why {
                NotTried::RowsLocked => "some rows are locked by other sessions",
                NotTried::TooMany => "a trial run on this many rows would block the workers",
            };
            console.note(&format!("this dry run shows only the plan: {why}"));
        }

        if let Some(error) = &self.refusal {
            let cause = error.with_causes();
            console.note(&format!(
                "this dry run shows only the plan, because the trial run failed: {cause}"
            ));
            for hint in error.hints() {
                console.note(&format!("  hint: {hint}"));
            }
        }
    }

    /// Prints what the real run would need (see [`RunRequirements::print`]), or that it would be
    /// refused.
    pub fn conclude(
        &self,
        console: &mut Console,
        requirements: &RunRequirements,
        approval: &[String],
        also: &[&str],
    ) {
        match &self.refusal {
            Some(refusal) => {
                requirements.print_override_flags(console);
                console.note(&format!(
                    "{DRY_RUN_NOTE}; the real run would be refused: {refusal}"
                ));
            }
            None => requirements.print(console, approval, also),
        }
    }
}
