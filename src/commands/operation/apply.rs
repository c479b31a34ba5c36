//! `whizbang operation apply` and `resume`: run the remaining items of a planned operation.
//!
//! Several processes may do so at the same time.

use clap::Args;
use uuid::Uuid;

use super::show::{fetch_open_operation, inherit_reason, repeat_warnings};
use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk::pace::{BulkPace, PaceArgs};
use crate::changes::engine::bulk::{self, PlanOptions};
use crate::changes::{OneStepChange, report, verbs, warn_about_unused_flags};
use crate::commands::saga;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::flags::recorded;
use crate::session::context::Context;
use crate::store::OperationSpec;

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
        let operation = fetch_open_operation(context, self.id).await?;
        inherit_reason(context, &mut self.change, &operation);

        let change = OneStepChange::for_operation(context, self.id, &operation, &self.change)?;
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
        repeat_warnings(context, &plan);
        pace.warn_about_unused_flags(context.console);

        change
            .needs_approver(operation.awaits)
            .precondition(canary_choice)
            .run(context, async |context, spec| {
                // The dead letters could not be reserved until the plan was approved.
                if plan.reserve && operation.decision.is_some() {
                    bulk::reserve(context, spec).await?;
                }
                self.run_remaining(context, spec, pace).await
            })
            .await
    }

    async fn run_remaining(
        &self,
        context: &mut Context<'_>,
        spec: &OperationSpec,
        pace: BulkPace,
    ) -> Result<Conclusion> {
        if spec.action.is_repair() {
            warn_about_unused_flags(
                context.console,
                self.pace.chunk_only_flags(),
                "on a saga repair",
            );
            return saga::manual_repair::apply(context, spec).await;
        }

        let verb = verbs::from_plan(context, spec).await?;
        bulk::apply(
            context,
            verb.as_ref(),
            &verb.overrides(),
            spec,
            self.chunk,
            pace,
        )
        .await
    }
}
