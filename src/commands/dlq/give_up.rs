//! `whizbang dlq give-up`: marks dead letters as given up, so that nothing retries them.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::give_up::GiveUpVerb;
use crate::changes::verbs::guards::flags::OwnerGuard;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct DlqGiveUpArgs {
    #[command(flatten)]
    selection: SelectionArgs<DeadLetterFilterArgs>,
    #[command(flatten)]
    guard: OwnerGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqGiveUpArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let author = NoteAuthor::with_reason(context)?;
        let verb = GiveUpVerb {
            skips_handed_over: false,
            guard: self.guard,
            author,
        };
        let conclusion = self.selection.run(context, &verb, &self.change).await?;

        if conclusion.operation_id.is_some() {
            context.suggest(
                &command!("dlq purge --older-than 90d"),
                "delete old ones later",
            );
        }
        Ok(conclusion)
    }
}
