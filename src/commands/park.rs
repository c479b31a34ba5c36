//! `whizbang park`: pauses work rows so that no instance claims them.

use clap::Args;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::guards::flags::RerunGuard;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::park::{ParkVerb, ResetFlag};
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::domain::change::ChangeAction;
use crate::domain::circuit_breaker::BreakerLimits;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::at_least::at_least;
use crate::flags::filters::WorkFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::flags::time::FutureTime;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::approvals;
use crate::store::operator::bulk::BreakerRows;

#[derive(Args, Clone, Debug)]
pub struct ParkArgs {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// Park until this time, such as +2h or 2026-01-31T08:00:00Z [default: until unparked]
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Pause the types of which at least N messages have just failed with an error that may pass,
    /// as a circuit breaker, and renew a pause whose messages fail again; projections, inbox events
    /// that aren't stored yet, and messages that someone has postponed are left alone
    #[arg(
        long,
        value_name = "N",
        requires = "until",
        conflicts_with = "ids",
        value_parser = at_least(1_u32)
    )]
    failing_types: Option<u32>,
    #[command(flatten)]
    selection: SelectionArgs<WorkFilterArgs>,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    reset: ResetFlag,
    #[command(flatten)]
    guards: work_rows::WorkRowGuardArgs,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl ParkArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let until = FutureTime::new("--until", self.until, work_rows::RETRY_NOW_HINT)?;
        let guards = self.guards.with_table(self.selection.table());
        let verb = ParkVerb::new(
            self.selection.postponed.to_releaser(context)?,
            until,
            self.retention,
            self.reset,
            guards.with_rerun(self.rerun),
        );

        match self.failing_types {
            Some(min_failures) => {
                let max_rows = find_approval_limit(context).await?;
                let rows = BreakerRows::OfFailingTypes(BreakerLimits {
                    min_failures,
                    // A lower limit is a freeze, under which the whole pause asks for approval.
                    max_rows: max_rows.filter(|limit| *limit >= min_failures),
                });
                self.selection
                    .run_on_breaker_rows(context, &verb.renewing_pauses(), &self.change, rows)
                    .await
            }
            None => self.selection.run(context, &verb, &self.change).await,
        }
    }
}

/// Finds how many messages can be parked without an approver. A circuit breaker that waited for one
/// would pause nothing, so it leaves the rest of a larger backlog to its next runs.
async fn find_approval_limit(context: &mut Context<'_>) -> Result<Option<u32>> {
    let environments = context.settings.environment_names();

    let find = async |tx: &mut ReadTx<'_>| {
        approvals::find_limit(tx, ChangeAction::Park, &environments).await
    };
    let limit = context.store.read(find).await?;
    Ok(limit.and_then(|limit| limit.try_into().ok()))
}
