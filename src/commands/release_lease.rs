//! `whizbang release-lease`: clears the leases of instances that are gone.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::release_lease::Releasing;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFlags;
use crate::flags::reason::ChangeFlags;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct Release {
    #[command(flatten)]
    selection: Selection<WorkFlags>,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: work_rows::Guards,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Release {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        self.guards.only(self.selection.table());
        let verb = Releasing::new(self.retention, self.guards);
        self.selection.run(context, &verb, &self.change).await
    }
}
