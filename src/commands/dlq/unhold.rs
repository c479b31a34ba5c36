//! `whizbang dlq unhold`: releases a hold so that automatic recovery resumes.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::unhold::UnholdVerb;
use crate::changes::verbs::guards::flags::{DispositionGuard, HandoverGuard};
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct DlqUnholdArgs {
    #[command(flatten)]
    selection: SelectionArgs<DeadLetterFilterArgs>,
    #[command(flatten)]
    guard: DispositionGuard,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqUnholdArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let author = NoteAuthor::with_reason(context)?;
        let verb = UnholdVerb {
            releaser: self.selection.postponed.to_releaser(context)?,
            guard: self.guard,
            handover: self.handover,
            author,
        };
        self.selection.run(context, &verb, &self.change).await
    }
}
