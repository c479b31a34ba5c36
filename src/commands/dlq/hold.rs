//! `whizbang dlq hold`: keeps dead letters from the service's own recovery.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::dead_letters::hold::{HoldOptions, Holding};
use crate::changes::verbs::dead_letters::{Author, DispositionGuard};
use crate::changes::verbs::guards::handover::{Handover, HandoverGuard};
use crate::domain::change::Action;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct Hold {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// Hold them only until the next deploy of the service
    #[arg(long)]
    until_deploy: bool,
    #[command(flatten)]
    selection: Selection<DeadLetterFlags>,
    #[command(flatten)]
    guard: DispositionGuard,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Hold {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let author = Author::of(context, Action::Hold, &self.change)?;
        let verb = Holding {
            options: HoldOptions {
                until_deploy: self.until_deploy,
            },
            guard: self.guard,
            handover: Handover::new(self.handover, &context.settings),
            author,
        };

        self.selection.run(context, &verb, &self.change).await
    }
}
