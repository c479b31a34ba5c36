//! `whizbang saga complete`: marks a saga as completed once all its effects are confirmed. This
//! needs approval.

use clap::Args;

use super::manual_repair::ManualRepairArgs;
use crate::domain::conclusion::Conclusion;
use crate::domain::saga::repair::SagaRepair;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct SagaCompleteArgs {
    #[command(flatten)]
    by_hand: ManualRepairArgs,
}

impl SagaCompleteArgs {
    /// Plans the repair and exits with `ExitStatus::Declined`, unless `--break-glass` is given.
    /// After approval, `operation apply` carries it out.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        self.by_hand.run(context, SagaRepair::Complete).await
    }
}
