//! `whizbang release-lease`: clears the leases of instances that are gone.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::release_lease::ReleaseLeaseVerb;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("include_postponed", |arg| arg.hide(true)))]
pub struct ReleaseLeaseArgs {
    #[command(flatten)]
    selection: SelectionArgs<WorkFilterArgs>,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: work_rows::WorkRowGuardArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

impl ReleaseLeaseArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let guards = self.guards.with_table(self.selection.table());
        let verb = ReleaseLeaseVerb::new(self.retention, guards);
        self.selection.run(context, &verb, &self.change).await
    }
}
