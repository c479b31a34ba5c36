//! `whizbang unpark`: restores the previous schedule of parked rows.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::guards::rerun::RerunGuard;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::unpark::UnparkVerb;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::operator::bulk::BreakerRows;

#[derive(Args, Clone, Debug)]
pub struct UnparkArgs {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// Resume only what a circuit breaker has paused, and leave other parked messages alone
    #[arg(long, conflicts_with = "ids")]
    paused: bool,
    #[command(flatten)]
    selection: SelectionArgs<WorkFilterArgs>,
    #[command(flatten)]
    cap: AttemptLimitArgs,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: work_rows::WorkRowGuardArgs,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl UnparkArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let guards = self.guards.with_table(self.selection.table());
        let verb = UnparkVerb::new(
            self.selection.postponed.to_releaser(context)?,
            self.cap,
            self.retention,
            guards.with_rerun(self.rerun),
        );

        if self.paused {
            self.selection
                .run_on_breaker_rows(context, &verb, &self.change, BreakerRows::Paused)
                .await
        } else {
            self.selection.run(context, &verb, &self.change).await
        }
    }
}
