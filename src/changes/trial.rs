//! A dry run makes the real change and rolls it back, because nothing else shows how the server would respond.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::requirements::{DRY, Requirements};
use crate::domain::change::Outcome;
use crate::error::{Error, ExitStatus, Result};
use crate::ui::Console;

/// The largest number of items in a trial. Workers skip the rows that a trial locks, so it must stay small.
pub(super) const ITEMS: usize = 500;
pub(super) const TOO_MANY: &str = "trying so many rows would lock them for the workers";

#[derive(Debug, Default)]
pub(super) struct Trial {
    /// The outcomes by id. Empty if the change was not tried, or was refused as a whole.
    outcomes: BTreeMap<String, Outcome>,
    not_tried: Option<&'static str>,
    /// Why the change would be refused as a whole.
    refusal: Option<Error>,
    /// Whether a second person has to approve the change.
    pub second_person: bool,
}

impl Trial {
    /// Runs `attempt`, which makes the change, rolls it back, and returns the outcomes or its reason for not trying.
    ///
    /// `attempt` is called again with `true` if it needs a second person, and must then skip that approval. An error is
    /// returned only if it would also prevent a plan.
    pub async fn of(
        mut attempt: impl AsyncFnMut(bool) -> Result<std::result::Result<Vec<Outcome>, &'static str>>,
    ) -> Result<Self> {
        let mut tried = attempt(false).await;
        let second_person = tried.as_ref().is_err_and(|error| error.status() == ExitStatus::Declined);
        if second_person {
            tried = attempt(true).await;
        }
        let trial = Self { second_person, ..Self::default() };
        match tried {
            Ok(Ok(outcomes)) => {
                let by_id = outcomes.into_iter().map(|outcome| (outcome.named.clone(), outcome));
                Ok(Self { outcomes: by_id.collect(), ..trial })
            }
            Ok(Err(why)) => Ok(Self { not_tried: Some(why), ..trial }),
            // A plan can still be made after these errors, including a lock conflict.
            Err(error)
                if matches!(
                    error.status(),
                    ExitStatus::Schema | ExitStatus::Forbidden | ExitStatus::Conflict
                ) =>
            {
                Ok(Self { refusal: Some(error), ..trial })
            }
            Err(error) => Err(error),
        }
    }

    pub fn outcome(&self, named: Uuid) -> Option<&Outcome> {
        self.outcomes.get(&named.to_string())
    }

    /// Explains why only the plan is shown, if the trial was skipped or failed.
    pub fn print_why_plan_only(&self, console: &mut Console) {
        if let Some(why) = self.not_tried {
            console.note(&format!("this dry run is the plan alone: {why}"));
        }
        if let Some(error) = &self.refusal {
            let cause = error.with_causes();
            console.note(&format!("this dry run is the plan alone; trying it failed: {cause}"));
            for hint in error.hints() {
                console.note(&format!("  hint: {hint}"));
            }
        }
    }

    /// Prints what the real run would need (see [`Requirements::print`]), or that it would be refused.
    pub fn conclude(
        &self,
        console: &mut Console,
        requirements: &Requirements,
        approval: &[String],
        also: &[&str],
    ) {
        match &self.refusal {
            Some(refusal) => {
                requirements.print_override_flags(console);
                console.note(&format!("{DRY}; the real run would be refused: {refusal}"));
            }
            None => requirements.print(console, approval, also),
        }
    }
}
