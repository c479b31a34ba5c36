//! `whizbang replay`: requeues dead letters in their work tables.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::replay::{ReplayOptions, ReplayVerb};
use crate::commands::operation::watch::OperationWatchArgs;
use crate::domain::conclusion::Conclusion;
use crate::domain::runbook::worst_exit_status;
use crate::error::{Error, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::session::context::Context;

// The ids may be those of dead letters or of their messages.
#[derive(Args, Clone, Debug)]
pub struct ReplayArgs {
    #[command(flatten)]
    selection: SelectionArgs<DeadLetterFilterArgs>,
    /// Hold a plan's dead letters until they are replayed, so the service doesn't requeue them
    /// first
    #[arg(long, help_heading = "Replay")]
    reserve: bool,
    /// Wait until each message succeeds or fails again, then report the results
    #[arg(long, help_heading = "Replay", conflicts_with_all = ["plan_only", "dry_run"])]
    follow: bool,
    #[command(flatten)]
    options: ReplayOptions,
    #[command(flatten)]
    change: ChangeArgs,
}

impl ReplayArgs {
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.reserve {
            self.selection.enable_reservation();
        }

        let options = ReplayOptions {
            table: self.selection.table(),
            skip_held: self.selection.is_filter_without_status(),
            includes_outage: self.is_confirmed_at_prompt(context),
            ..self.options
        };
        let replay = ReplayVerb::new(options, &context.settings)?;

        if self.follow && !context.console.layout().is_human_readable() {
            return Err(
                Error::usage("`--follow` has no machine-readable output").hint(format!(
                    "in scripts, use {} with the `operation_id` from the output",
                    command!("operation watch OPERATION_ID")
                )),
            );
        }

        let mut conclusion = self.selection.run(context, &replay, &self.change).await?;
        if self.follow
            && let Some(operation) = conclusion.operation_id
        {
            context
                .console
                .withdraw_suggestion(&command!("operation watch {operation}"));
            // The messages have run by the time that this would be printed.
            context
                .console
                .withdraw_suggestion(&command!("undo {operation}"));
            let watch_status = OperationWatchArgs::until_first_attempt(operation)
                .run(context)
                .await?;
            conclusion.status = worst_exit_status([conclusion.status, watch_status]);
        }

        Ok(conclusion)
    }

    /// Whether somebody sees a preview of this replay, and decides about it then.
    fn is_confirmed_at_prompt(&self, context: &Context<'_>) -> bool {
        match context.prior_consent() {
            Some(consent) => consent.preview.is_some(),
            None => {
                context.console.is_interactive()
                    && !self.change.yes
                    && !self.selection.is_plan_only()
            }
        }
    }
}
