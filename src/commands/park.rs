//! `whizbang park`: keeps work rows from being claimed.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::park::{Parking, ResetFlag};
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFlags;
use crate::flags::reason::ChangeFlags;
use crate::flags::time::Moment;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct Park {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// Park until this time, such as +2h or 2026-01-31T08:00:00Z [default: until unparked]
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    #[command(flatten)]
    selection: Selection<WorkFlags>,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    reset: ResetFlag,
    #[command(flatten)]
    guards: work_rows::Guards,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Park {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        self.guards.only(self.selection.table());
        let until = Moment::new("--until", self.until, work_rows::RETRY_NOW)?;
        let verb = Parking::new(until, self.retention, self.reset, self.guards);
        self.selection.run(context, &verb, &self.change).await
    }
}
