//! `whizbang dlq hold`: excludes dead letters from the service's automatic recovery.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::hold::HoldVerb;
use crate::changes::verbs::guards::flags::DispositionGuard;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct DlqHoldArgs {
    #[command(flatten)]
    selection: SelectionArgs<DeadLetterFilterArgs>,
    #[command(flatten)]
    guard: DispositionGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqHoldArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let author = NoteAuthor::with_reason(context)?;
        let verb = HoldVerb {
            guard: self.guard,
            ..HoldVerb::new(author)
        };

        self.selection.run(context, &verb, &self.change).await
    }
}
