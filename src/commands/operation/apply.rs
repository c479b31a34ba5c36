//! `whizbang operation apply` and `resume`: run the remaining items of a planned operation.
//!
//! Several processes may do so at the same time.

use clap::Args;
use uuid::Uuid;

use super::show::{fetch_operation, inherit_reason, repeat_warnings, require_open};
use super::{remaining, waves};
use crate::base::ids::parse_uuid;
use crate::changes::consent::requirements::DRY_RUN_NOTE;
use crate::changes::engine::any_verb::AnyVerb;
use crate::changes::engine::any_verb::BatchTerms;
use crate::changes::engine::bulk::pace::{BulkPace, PaceArgs};
use crate::changes::engine::bulk::{self, PlanOptions};
use crate::changes::engine::interference::{self, Baseline, GuardedVerb};
use crate::changes::engine::overtaken;
use crate::changes::engine::preview::Preview;
use crate::changes::engine::stored_plan::StoredPlan;
use crate::changes::report::preview_screen::PreviewScreen;
use crate::changes::verbs::replay::warn_about_left_behind;
use crate::changes::{OneStepChange, report, verbs, warn_about_unused_flags};
use crate::domain::change::ChangeAction;
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::domain::consent::AuditPosition;
use crate::domain::operation::OLD_PLAN_AGE;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::flags::recorded;
use crate::invocation::suggest::command;
use crate::sagas::commands::saga;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::OperationProgress;

#[derive(Args, Clone, Debug)]
pub struct OperationApplyArgs {
    /// Operation id
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    /// Items per transaction [default: 500, or 2000 for a replay if the outbox has no stream index]
    #[arg(
        long,
        help_heading = "Many items",
        value_name = "N",
        value_parser = clap::value_parser!(u32).range(1..=10_000)
    )]
    chunk: Option<u32>,
    #[command(flatten)]
    pace: PaceArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

impl OperationApplyArgs {
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        // Validate `--columns` before changing anything.
        context.console.layout().select_columns(&report::RESULTS)?;
        let operation = fetch_operation(context, self.id).await?;
        inherit_reason(context, &mut self.change, &operation);
        if waves::are_left(context, self.id, &operation).await? {
            return waves::resume(context, self.id, &operation, &self.change).await;
        }
        let operation = require_open(self.id, operation)?;

        let mut change = OneStepChange::for_operation(context, self.id, &operation, &self.change)?;
        let action = change.action();
        let pending_count = operation.tally().pending;
        let pace = self.pace.resolve(action, &operation.parameters)?;
        let canary_choice = if context.settings.is_production() {
            self.pace
                .require_canary_choice(action, &pace, pending_count)
        } else {
            Ok(())
        };

        let plan: PlanOptions = recorded::parse_options(&operation.parameters)?;
        pace.warn_about_unused_flags(context.console);

        context.verify_rules_of(action).await?;
        warn_about_age(context, &operation);

        let approved_pace = self.require_approved_pace(&operation, &pace);
        let needs_approver = operation.awaits || approved_pace.is_err();
        let precondition = if self.change.break_glass {
            canary_choice
        } else {
            canary_choice.and(approved_pace)
        };

        let can_run = precondition.is_ok() && (!needs_approver || self.change.break_glass);
        let will_prompt =
            can_run && context.console.is_interactive() && !self.change.yes && !self.change.dry_run;
        let (previewed_at, preview) = if will_prompt {
            let position = interference::mark_preview(context).await?;
            let style = PreviewScreen::before_prompt;
            let preview = remaining::draw(context, self.id, &operation, style).await;
            (position, preview)
        } else if self.change.dry_run && context.console.layout().shows_screen() {
            let preview = remaining::draw(context, self.id, &operation, PreviewScreen::dry_run);
            (None, preview.await)
        } else if self.change.dry_run {
            change = change.forecast(remaining::forecast(context, self.id, &operation).await);
            (None, None)
        } else {
            let confirmed = context
                .prior_consent()
                .and_then(|prior| prior.preview.as_ref());
            (confirmed.and_then(|seen| seen.previewed_at), None)
        };
        match preview {
            Some(items) if items.are_all_skipped => {
                context.console.show(&items.screen)?;
                return self.end_without_changes(context);
            }
            Some(items) => change = change.screen(items.screen),
            None => repeat_warnings(context, &operation, &plan),
        }

        change
            .previewed_at(previewed_at)
            .needs_approver(needs_approver)
            .precondition(precondition)
            .run(context, async |context, spec| {
                if spec.action.is_repair() {
                    return self.continue_repair(context, spec).await;
                }

                let run = PlanRun {
                    operation: &operation,
                    options: &plan,
                    pace,
                    previewed_at,
                };
                self.run_remaining(context, spec, run).await
            })
            .await
    }

    /// Fails if an approval binds the operation to a more careful pace.
    fn require_approved_pace(&self, operation: &OperationProgress, pace: &BulkPace) -> Result<()> {
        if operation.decision.is_some() && operation.glass_broken_at.is_none() {
            pace.require_as_careful_as(&operation.parameters, self.chunk)
        } else {
            Ok(())
        }
    }

    /// Ends a run in which every remaining item would be skipped.
    fn end_without_changes(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let cancel = command!("operation cancel {}", self.id);
        if !self.change.dry_run {
            return Err(Error::conflict("nothing was changed")
                .hint(format!("to close the operation, run {cancel}")));
        }

        context.console.note(DRY_RUN_NOTE);
        context.suggest(&cancel, "close the operation");
        Ok(PreviewCounts::ready(0).into())
    }

    async fn continue_repair(
        &self,
        context: &mut Context<'_>,
        spec: &OperationSpec,
    ) -> Result<Conclusion> {
        warn_about_unused_flags(
            context.console,
            self.pace.chunk_only_flags(),
            "on a saga repair",
        );
        saga::manual_repair::apply(context, spec).await
    }

    async fn run_remaining(
        &self,
        context: &mut Context<'_>,
        spec: &OperationSpec,
        run: PlanRun<'_>,
    ) -> Result<Conclusion> {
        let planned_verb = verbs::from_plan(context, spec, run.operation).await?;
        let guards = verbs::guards_of_plan(context, spec.action, run.operation)?;
        let plan = StoredPlan::new(self.id, spec.action, run.operation)?;
        let verb = GuardedVerb {
            verb: planned_verb.as_ref(),
            baseline: Baseline {
                previewed_at: run.previewed_at,
                plan: Some(&plan),
            },
        };

        // The pacer sees drift only in chunks that are committed. Whoever resumes has seen those.
        let tally = run.operation.tally();
        if run.pace.measures_drift() && tally.pending == tally.matched() {
            let preview = Preview::for_remaining(context, &verb, self.id, &guards).await?;
            run.pace
                .check_drift_since_plan(self.id, run.operation, preview.skipped_count())?;
        }

        // The dead letters could not be reserved until the plan was approved.
        if run.options.reserve && run.operation.decision.is_some() {
            bulk::reserve(context, spec, bulk::AfterReserving::Apply).await?;
        }

        let conclusion = bulk::apply(
            context,
            &verb,
            BatchTerms::new(&verb.overrides(), Some(&guards)),
            spec,
            self.chunk,
            run.pace,
            bulk::RunReporting::default(),
        )
        .await?;
        overtaken::withhold(context, &verb.take_overtaken(), spec, Some(self.id)).await;
        if spec.action == ChangeAction::Replay {
            warn_about_left_behind(context, &conclusion).await;
        }
        Ok(conclusion)
    }
}

fn warn_about_age(context: &mut Context<'_>, operation: &OperationProgress) {
    let now = context.now();
    if now.since(operation.ran_at) > Some(OLD_PLAN_AGE) {
        let age = operation.ran_at.ago(now);
        let warning = format!("this plan was made {age}; check that it is still wanted");
        context.console.warn(&warning);
    }
}

/// A stored plan, with the terms on which it runs this time.
struct PlanRun<'a> {
    operation: &'a OperationProgress,
    options: &'a PlanOptions,
    pace: BulkPace,
    previewed_at: Option<AuditPosition>,
}
