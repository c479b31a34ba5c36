//! `whizbang dlq hold`: excludes dead letters from the service's automatic recovery.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::dead_letters::hold::{HoldOptions, HoldVerb};
use crate::changes::verbs::dead_letters::{DispositionGuard, NoteAuthor};
use crate::changes::verbs::guards::handover::HandoverGuard;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct DlqHoldArgs {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// Hold them only until a deploy changes the service's generation
    #[arg(long)]
    until_deploy: bool,
    #[command(flatten)]
    selection: SelectionArgs<DeadLetterFilterArgs>,
    #[command(flatten)]
    guard: DispositionGuard,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqHoldArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let author = NoteAuthor::with_reason(context)?;
        let verb = HoldVerb {
            options: HoldOptions {
                until_deploy: self.until_deploy,
            },
            guard: self.guard,
            handover: self.handover,
            author,
        };

        self.selection.run(context, &verb, &self.change).await
    }
}
