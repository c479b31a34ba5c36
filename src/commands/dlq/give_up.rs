//! `whizbang dlq give-up`: marks dead letters as given up, so that nothing retries them.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::dead_letters::Author;
use crate::changes::verbs::dead_letters::give_up::giving_up;
use crate::domain::change::Action;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;
use crate::invocation::suggest::command;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct GiveUp {
    #[command(flatten)]
    selection: Selection<DeadLetterFlags>,
    #[command(flatten)]
    change: ChangeFlags,
}

impl GiveUp {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let author = Author::of(context, Action::GiveUp, &self.change)?;
        let conclusion = self
            .selection
            .run(context, &giving_up(author), &self.change)
            .await?;

        if conclusion.made.is_some() {
            context.next_step(
                "to delete old ones later",
                &command!("dlq purge --older-than 90d"),
            );
        }
        Ok(conclusion)
    }
}
