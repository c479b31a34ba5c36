//! `whizbang dlq retry-by-service`: schedules dead letters for the service's own recovery.

use std::cell::Cell;

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::retry_by_service::RetryByServiceVerb;
use crate::changes::verbs::guards::flags::{DispositionGuard, HandoverGuard};
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::flags::time::FutureTime;
use crate::invocation::suggest::command;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct DlqRetryByServiceArgs {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// When the service should recover them, such as `+2h` [default: now]
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    #[command(flatten)]
    selection: SelectionArgs<DeadLetterFilterArgs>,
    #[command(flatten)]
    guard: DispositionGuard,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqRetryByServiceArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let at = FutureTime::new("--at", self.at, "omit it to retry now")?;
        let author = NoteAuthor::with_reason(context)?;
        let verb = RetryByServiceVerb {
            at,
            guard: self.guard,
            handover: self.handover,
            author,
            will_retry_any: Cell::new(false),
        };

        let conclusion = self.selection.run(context, &verb, &self.change).await?;
        if !verb.will_retry_any.get() {
            context.console.withdraw_suggestion(&command!("dlq due"));
        }
        Ok(conclusion)
    }
}
