//! The trial of a dry run, which makes the real change and rolls it back. Nothing else shows how
//! the server would respond.
//!
//! There is no trial if it could disturb the service. Each verb finds that out by reading, before
//! it locks the rows of a table, and the dry run is then only a [preview](super::preview).

use std::collections::BTreeMap;

use uuid::Uuid;

use super::ChangeRun;
use super::agreement::Consent;
use super::direct::ApprovalMode;
use super::locks::OnLocked;
use super::read_preview::ListedItems;
use crate::changes::consent::requirements::{DRY_RUN_NOTE, RunRequirements};
use crate::domain::change::ItemOutcome;
use crate::error::{Error, ExitStatus, Result};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::operator::operations;
use crate::store::service::writes::claimable::ClaimableRows;
use crate::store::{AuditedTx, CommitMode, TxDecision, TxResult};

/// The largest number of items in a trial. Other changes wait for the rows that a trial locks, so
/// it must stay small.
const MAX_ITEMS: u64 = 500;

/// Ends a dry run that has already printed an error.
pub(super) const WOULD_FAIL_TOO: &str = "The real run would fail too.";

/// Why a change was not tried.
#[derive(Clone, Copy, Debug, Default)]
enum NotTried {
    #[default]
    RowsLocked,
    TooMany,
    RowsClaimable,
}

#[derive(Debug, Default)]
pub(super) struct Trial {
    /// The outcomes by id. Empty if the change was not tried, or was refused as a whole.
    outcomes: BTreeMap<String, ItemOutcome>,
    not_tried: Option<NotTried>,
    /// Why the change would be refused as a whole.
    pub refusal: Option<Error>,
    /// Whether the change needs approval.
    pub needs_approver: bool,
}

impl ChangeRun<'_> {
    /// Makes the whole change and rolls it back. A required approval is skipped, to show what would
    /// follow it.
    pub(super) async fn run_trial(
        &self,
        context: &mut Context<'_>,
        items: &ListedItems<'_>,
    ) -> Result<Trial> {
        let trial = self
            .try_once(context, items, ApprovalMode::Enforced)
            .await?;
        if !trial.needs_approver {
            return Ok(trial);
        }

        Ok(Trial {
            needs_approver: true,
            ..self
                .try_once(context, items, ApprovalMode::Bypassed)
                .await?
        })
    }

    async fn try_once(
        &self,
        context: &mut Context<'_>,
        items: &ListedItems<'_>,
        approval_mode: ApprovalMode,
    ) -> Result<Trial> {
        let consent = Consent::without_preview(self.verb);
        let on_locked = match items {
            ListedItems::Named(_) => OnLocked::Wait,
            ListedItems::Selected(_) => OnLocked::Defer,
        };

        let change = async |tx: &mut AuditedTx<'_>| {
            // Starting the operation has already shown whether this role can make a change.
            if items.count() > MAX_ITEMS {
                return Ok(TxDecision::RollBack(NotTried::TooMany));
            }

            let decision = self
                .change_claims(tx, items.to_claims(), on_locked, &consent, approval_mode)
                .await;
            match decision {
                Err(error) if error.is_caused_by::<ClaimableRows>() => {
                    operations::require_privileges(tx).await?;
                    Ok(TxDecision::RollBack(NotTried::RowsClaimable))
                }
                decision => decision,
            }
        };
        let attempt = context
            .store
            .start_operation(&self.spec, CommitMode::DryRun, change)
            .await;
        Trial::from_attempt(attempt)
    }
}

impl Trial {
    /// Builds the trial from an attempt that was rolled back. Fails only if the attempt's error
    /// would also prevent a plan.
    fn from_attempt(attempt: Result<TxResult<NotTried>>) -> Result<Self> {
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
            Ok(TxResult::NeedsApprover(_)) => trial.needs_approver = true,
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

    /// Whether the role could have made a trial, but the rows did not allow one.
    pub fn was_skipped(&self) -> bool {
        self.not_tried.is_some()
    }

    pub fn outcome(&self, requested_id: Uuid) -> Option<&ItemOutcome> {
        self.outcomes.get(&requested_id.to_string())
    }

    /// Explains why there is only a preview, if the trial failed or, with `--wide`, was skipped.
    pub fn print_why_only_a_preview(&self, console: &mut Console) {
        if let Some(reason) = self.not_tried
            && console.layout().wide
        {
            let reason = match reason {
                NotTried::RowsLocked => "some rows are locked by other sessions",
                NotTried::TooMany => "a trial on this many rows would block the workers",
                NotTried::RowsClaimable => "a trial would lock live rows",
            };
            console.note(&format!(
                "This dry run is only a preview, because {reason}."
            ));
        }

        if let Some(error) = &self.refusal {
            let cause = error.message_with_causes();
            console.note(&format!(
                "This dry run is only a preview, because the trial failed: {cause}"
            ));
            for hint in error.hints() {
                console.note(&format!("  hint: {hint}"));
            }
        }
    }

    /// Prints the requirements of the real run (see [`RunRequirements::print`]), or that it would
    /// fail.
    pub fn print_conclusion(
        &self,
        console: &mut Console,
        requirements: &RunRequirements,
        required_flags: &[String],
        other_needs: &[&str],
    ) {
        if self.refusal.is_some() {
            requirements.print_override_flags(console);
            console.note(&format!("{DRY_RUN_NOTE} {WOULD_FAIL_TOO}"));
        } else {
            requirements.print(console, required_flags, other_needs);
        }
    }
}
