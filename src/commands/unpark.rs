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

#[derive(Args, Clone, Debug)]
pub struct UnparkArgs {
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
        let verb = UnparkVerb::new(self.cap, self.retention, guards.with_rerun(self.rerun));
        self.selection.run(context, &verb, &self.change).await
    }
}
