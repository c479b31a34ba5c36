//! `whizbang dlq retry-by-service`: asks the service to recover dead letters by itself.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::dead_letters::retry_by_service::Retrying;
use crate::changes::verbs::dead_letters::{Author, DispositionGuard};
use crate::changes::verbs::guards::handover::{Handover, HandoverGuard};
use crate::domain::change::Action;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;
use crate::flags::time::Moment;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct RetryByService {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// When the service should recover them, such as `+2h` [default: now]
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    #[command(flatten)]
    selection: Selection<DeadLetterFlags>,
    #[command(flatten)]
    guard: DispositionGuard,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeFlags,
}

impl RetryByService {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let at = Moment::new("--at", self.at, "omit it to retry now")?;
        let author = Author::of(context, Action::RetryByService, &self.change)?;
        let verb = Retrying {
            at,
            guard: self.guard,
            handover: Handover::new(self.handover, &context.settings),
            author,
        };

        self.selection.run(context, &verb, &self.change).await
    }
}
