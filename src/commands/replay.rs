//! `whizbang replay`: puts dead letters back into their work tables.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::replay::{Options, Replaying};
use crate::commands::operation::watch::Watch;
use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::domain::printed::command;
use crate::domain::runbook::worst;
use crate::error::{Error, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;

// The ids may be those of dead letters or of their messages.
#[derive(Args, Clone, Debug)]
pub struct Replay {
    #[command(flatten)]
    selection: Selection<DeadLetterFlags>,
    /// Hold the dead letters of a plan until their turn, so that the service does not put them back by itself before
    #[arg(long, help_heading = "Replay")]
    reserve: bool,
    /// Then look on until each message has run or failed again, and say what became of them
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
            return Err(Error::usage("`--follow` is for people").hint(format!(
                "for programs there is {}, with the `operation_id` of the report",
                command!("operation watch OPERATION_ID")
            )));
        }
        let mut conclusion = self.selection.run(context, &replay, &self.change).await?;
        if let Some(operation) = conclusion.made.filter(|_| self.follow) {
            conclusion.status = worst([conclusion.status, Watch::first_try(operation).run(context).await?]);
        }
        Ok(conclusion)
    }
}
