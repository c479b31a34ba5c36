//! `whizbang release-lease`: clears the leases of instances that are gone.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::release::Releasing;
use crate::changes::work;
use crate::changes::work::retention::RetentionFlag;
use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFlags;
use crate::flags::reason::ChangeFlags;

#[derive(Args, Clone, Debug)]
pub struct Release {
    #[command(flatten)]
    selection: Selection<WorkFlags>,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: work::Guards,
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
