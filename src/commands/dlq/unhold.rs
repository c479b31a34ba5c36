//! `whizbang dlq unhold`: lets the service recover dead letters by itself again.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::dead_letters::unhold::Unholding;
use crate::changes::verbs::dead_letters::{Author, DispositionGuard};
use crate::changes::verbs::guards::handover::{Handover, HandoverGuard};
use crate::domain::change::Action;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct Unhold {
    #[command(flatten)]
    selection: Selection<DeadLetterFlags>,
    #[command(flatten)]
    guard: DispositionGuard,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Unhold {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let author = Author::of(context, Action::Unhold, &self.change)?;
        let verb = Unholding {
            guard: self.guard,
            handover: Handover::new(self.handover, &context.settings),
            author,
        };
        self.selection.run(context, &verb, &self.change).await
    }
}
