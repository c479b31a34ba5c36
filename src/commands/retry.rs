//! `whizbang retry`: lets work rows run again now, or at a given time.

use clap::Args;

use crate::changes::selection::Selection;
use crate::changes::verbs::guards::rerun::RerunGuard;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::attempt_limit::CapFlags;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::retry::Retrying;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::filters::WorkFlags;
use crate::flags::reason::ChangeFlags;
use crate::flags::time::Moment;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct Retry {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// Retry at this time, such as +2h or 2026-01-31T08:00:00Z [default: now]
    #[arg(long, value_name = "TIME")]
    at: Option<String>,
    #[command(flatten)]
    selection: Selection<WorkFlags>,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    cap: CapFlags,
    #[command(flatten)]
    guards: work_rows::Guards,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Retry {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        self.guards.only(self.selection.table());
        let at = Moment::new("--at", self.at, work_rows::RETRY_NOW)?;
        let verb = Retrying::new(at, self.cap, self.retention, self.guards, self.rerun);
        self.selection.run(context, &verb, &self.change).await
    }
}
