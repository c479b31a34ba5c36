//! `whizbang unpark`: restores the previous schedule of parked rows.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::guards::rerun::RerunGuard;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::attempt_limit::CapFlags;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::unpark::Unparking;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFlags;
use crate::flags::reason::ChangeFlags;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct Unpark {
    #[command(flatten)]
    selection: Selection<WorkFlags>,
    #[command(flatten)]
    cap: CapFlags,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: work_rows::Guards,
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
