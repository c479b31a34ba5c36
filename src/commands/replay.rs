//! `whizbang replay`: requeues dead letters in their work tables.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::replay::{Options, Replaying};
use crate::commands::operation::watch::Watch;
use crate::domain::conclusion::Conclusion;
use crate::domain::runbook::worst;
use crate::error::{Error, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;
use crate::invocation::suggest::command;
use crate::session::context::Context;

// The ids may be those of dead letters or of their messages.
#[derive(Args, Clone, Debug)]
pub struct Replay {
    #[command(flatten)]
    selection: Selection<DeadLetterFlags>,
    /// Hold a plan's dead letters until they are replayed, so the service doesn't requeue them
    /// first
    #[arg(long, help_heading = "Replay")]
    reserve: bool,
    /// Wait until each message succeeds or fails again, then report the results
    #[arg(long, help_heading = "Replay", conflicts_with_all = ["plan_only", "dry_run"])]
    follow: bool,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Replay {
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.reserve {
            self.selection.reserve();
        }

        let options = Options {
            table: self.selection.table(),
            skip_held: self.selection.is_filter_without_status(),
            ..self.options
        };
        let replay = Replaying::new(options, &context.settings)?;

        if self.follow && !context.console.layout().is_for_people() {
            return Err(
                Error::usage("`--follow` has no machine-readable output").hint(format!(
                    "in scripts, use {} with the `operation_id` from the output",
                    command!("operation watch OPERATION_ID")
                )),
            );
        }

        let mut conclusion = self.selection.run(context, &replay, &self.change).await?;
        if self.follow
            && let Some(operation) = conclusion.made
        {
            let outcome = Watch::first_try(operation).run(context).await?;
            conclusion.status = worst([conclusion.status, outcome]);
        }

        Ok(conclusion)
    }
}
