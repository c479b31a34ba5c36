//! `whizbang unpark`: restores the previous schedule of parked rows.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::rerun::RerunGuard;
use crate::changes::verbs::unpark::Unparking;
use crate::changes::work;
use crate::changes::work::cap::CapFlags;
use crate::changes::work::retention::RetentionFlag;
use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFlags;
use crate::flags::reason::ChangeFlags;

#[derive(Args, Clone, Debug)]
pub struct Unpark {
    #[command(flatten)]
    selection: Selection<WorkFlags>,
    #[command(flatten)]
    cap: CapFlags,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: work::Guards,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Unpark {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        self.guards.only(self.selection.table());
        let verb = Unparking::new(self.cap, self.retention, self.guards, self.rerun);
        self.selection.run(context, &verb, &self.change).await
    }
}
