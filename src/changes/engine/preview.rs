//! Previews a change and its requirements, for `--dry-run` and `--plan-only`.

use std::cell::Cell;

use super::ChangeRun;
use super::agreement::Consent;
use super::bulk::pace::SUGGESTED_CANARY;
use super::confirmation::PreviewAccess;
use super::direct::ApprovalMode;
use super::plan::{RESERVED_LATER_NOTE, StoredPlan};
use crate::base::ids::IdSpace;
use crate::changes::consent::approver;
use crate::changes::consent::requirements::{DRY_RUN_NOTE, confirmation_flags, has_implied_count};
use crate::changes::engine::assessment::Assessment;
use crate::changes::engine::bulk;
use crate::changes::engine::locks::OnLocked;
use crate::changes::engine::trial::{self, TrialRun};
use crate::changes::report::PreviewReport;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::operator::bulk::{MemberClaim, select_members, take_all};
use crate::store::{AuditedTx, CommitMode, TxDecision, TxResult};

impl ChangeRun<'_> {
    pub(super) async fn preview(
        &self,
        context: &mut Context<'_>,
        access: PreviewAccess,
    ) -> Result<Conclusion> {
        let dry_run = self.flags.dry_run;
        let consent = Consent::without_preview(self.verb);
        let trial = if dry_run && access == PreviewAccess::Write {
            self.run_trial(context).await?
        } else {
            TrialRun::default()
        };

        let (plan, assessment) = match (self.named_ids, access) {
            (Some(ids), _) => (
                None,
                self.assess_ids(context, ids, &trial).await?.assessment,
            ),
            (None, PreviewAccess::ReadOnly) => {
                (None, self.assess_matches(context).await?.assessment)
            }
            (None, PreviewAccess::Write) => {
                match self.store_plan(context, &consent, &trial).await {
                    Ok(StoredPlan { plan, draft }) => {
                        let missing = || Error::bug("a preview has no assessment");
                        (Some(plan), draft.assessment.ok_or_else(missing)?)
                    }
                    Err(error) if dry_run && cannot_write_plan(&error) => {
                        return self.preview_counts_only(context, error).await;
                    }
                    Err(error) => return Err(error),
                }
            }
        };
        context.update_layout();

        let awaits_approval = plan.as_ref().is_some_and(|plan| plan.awaits);
        let is_saved = self.bulk.plan_only && assessment.member_count > 0;
        if is_saved && self.bulk.reserve {
            if awaits_approval {
                context.console.note(RESERVED_LATER_NOTE);
            } else {
                bulk::reserve(context, &self.spec).await?;
            }
        }

        let preview = PreviewReport {
            action: self.action(),
            assessment: &assessment,
            selected_by_ids: self.named_ids.is_some(),
            overrides: &consent.overrides,
            digest: plan.as_ref().map(|plan| plan.digest.as_str()),
            saved_operation: is_saved.then_some(self.spec.operation_id),
        };
        let conclusion = preview.print(context)?;

        if is_saved {
            self.print_how_to_apply(context, awaits_approval);
        } else {
            trial.print_why_plan_only(context.console);
            self.print_requirements(
                context,
                &assessment,
                awaits_approval || trial.needs_approver,
                &trial,
            );
        }

        if access == PreviewAccess::ReadOnly {
            context.console.note(
                "Requesters can't do a trial run. The runner decides whether the change needs \
                 approval.",
            );
        }

        Ok(conclusion)
    }

    fn print_how_to_apply(&self, context: &mut Context<'_>, awaits_approval: bool) {
        let operation = self.spec.operation_id;
        let console = &mut *context.console;
        console.abbreviate(IdSpace::Operations, [operation]);
        console.note("The plan was saved, but not applied yet.");

        console.suggest_in_any_format(if awaits_approval {
            let purpose = "ask someone with another database role to run this";
            NextStep::new(&command!("operation approve {operation}"), purpose)
        } else {
            NextStep::new(&command!("operation apply {operation}"), "apply it")
        });
    }

    /// Makes the whole change and rolls it back. A required approval is skipped, to show what would
    /// follow it.
    async fn run_trial(&self, context: &mut Context<'_>) -> Result<TrialRun> {
        let is_prediction = Cell::new(false);
        let mut attempt = self
            .attempt_trial(context, ApprovalMode::Enforced, &is_prediction)
            .await;
        let needs_approver = matches!(attempt, Ok(TxResult::NeedsApprover(_)));
        if needs_approver {
            attempt = self
                .attempt_trial(context, ApprovalMode::Bypassed, &is_prediction)
                .await;
        }

        let mut trial = TrialRun::from_attempt(attempt)?;
        trial.needs_approver = needs_approver;
        if is_prediction.get() {
            trial.not_tried = Some(trial::NotTried::RowsClaimable);
        }
        Ok(trial)
    }

    async fn attempt_trial(
        &self,
        context: &mut Context<'_>,
        approval_mode: ApprovalMode,
        is_prediction: &Cell<bool>,
    ) -> Result<TxResult<trial::NotTried>> {
        let consent = Consent::without_preview(self.verb);
        let attempt = async |tx: &mut AuditedTx<'_>| {
            let count = match self.named_ids {
                Some(ids) => ids.len() as u64,
                None => select_members(tx, &self.selected.members, self.action()).await?,
            };
            if count > trial::MAX_ITEMS as u64 {
                return Ok(TxDecision::RollBack(trial::NotTried::TooMany));
            }

            let (claims, on_locked) = match self.named_ids {
                Some(ids) => (vec![MemberClaim::from_ids(ids)], OnLocked::Wait),
                None => (take_all(tx).await?, OnLocked::Defer),
            };
            let decision = self
                .change_claims(tx, claims, on_locked, &consent, approval_mode)
                .await;
            is_prediction.set(tx.is_prediction());
            decision
        };

        context
            .store
            .start_operation(&self.spec, CommitMode::DryRun, attempt)
            .await
    }

    /// Prints the requirements of the real run.
    fn print_requirements(
        &self,
        context: &mut Context<'_>,
        assessment: &Assessment,
        awaits_approval: bool,
        trial: &TrialRun,
    ) {
        let count = assessment.member_count;
        let count_is_optional = has_implied_count(self.action())
            || self.flags.expect.is_some()
            || self.bulk.max_items.is_some();
        let mut required_flags = confirmation_flags(context.console, count, count_is_optional);
        if self.flags.yes {
            required_flags.retain(|flag| flag != "--yes");
        }

        let canary_choice = self
            .bulk
            .pace
            .require_canary_choice(self.action(), &self.pace, count);
        if self.is_production && canary_choice.is_err() {
            required_flags.push(format!("--canary {SUGGESTED_CANARY} or --no-canary"));
        }

        let other_needs: &[&str] = if awaits_approval && !self.flags.break_glass {
            &[approver::APPROVAL_REQUIREMENT]
        } else {
            &[]
        };
        trial.print_conclusion(
            context.console,
            &assessment.requirements(),
            &required_flags,
            other_needs,
        );
    }

    /// Counts the matches in a read-only transaction. A dry run falls back to this when it cannot
    /// write the members of a plan.
    async fn preview_counts_only(
        &self,
        context: &mut Context<'_>,
        refusal: Error,
    ) -> Result<Conclusion> {
        let counted = context
            .store
            .read(async |tx| Assessment::from_counts(tx, &self.selected.members).await)
            .await?;
        let Some(assessment) = counted else {
            return Err(refusal);
        };

        context.update_layout();
        let count_is_optional = true;
        self.check_match_count(assessment.member_count, count_is_optional)?;

        let cause = refusal.message_with_causes();
        context.console.note(&format!(
            "This dry run shows only counts, because creating the plan failed: {cause}"
        ));
        for hint in refusal.hints() {
            context.console.note(&format!("  hint: {hint}"));
        }

        let preview = PreviewReport {
            action: self.action(),
            assessment: &assessment,
            selected_by_ids: false,
            overrides: &self.verb.overrides(),
            digest: None,
            saved_operation: None,
        };
        let conclusion = preview.print(context)?;
        context.console.note(&format!(
            "{DRY_RUN_NOTE} The real run would be refused: {refusal}"
        ));

        Ok(conclusion)
    }
}

/// Whether a plan could not be written because a privilege or the `whizbang_operator` schema is
/// missing, or the server is read-only.
fn cannot_write_plan(error: &Error) -> bool {
    matches!(error.status(), ExitStatus::Forbidden | ExitStatus::Schema)
}
