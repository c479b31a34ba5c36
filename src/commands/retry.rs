//! `whizbang retry`: lets work rows run again now, or at a given time.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::guards::flags::RerunGuard;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::retry::RetryVerb;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::flags::time::FutureTime;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct RetryArgs {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// Retry at this time, such as +2h or 2026-01-31T08:00:00Z [default: now]
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    #[command(flatten)]
    selection: SelectionArgs<WorkFilterArgs>,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    cap: AttemptLimitArgs,
    #[command(flatten)]
    guards: work_rows::WorkRowGuardArgs,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl RetryArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let at = FutureTime::new("--at", self.at, work_rows::RETRY_NOW_HINT)?;
        let guards = self.guards.with_table(self.selection.table());
        let verb = RetryVerb::new(at, self.cap, self.retention, guards.with_rerun(self.rerun));
        self.selection.run(context, &verb, &self.change).await
    }
}
