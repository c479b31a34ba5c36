//! `whizbang saga compensate`: undoes a saga's effects at an operator's request.

use clap::Args;

use super::manual_repair::ManualRepairArgs;
use crate::domain::conclusion::Conclusion;
use crate::domain::saga::repair::SagaRepair;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct SagaCompensateArgs {
    #[command(flatten)]
    by_hand: ManualRepairArgs,
}

impl SagaCompensateArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        self.by_hand.run(context, SagaRepair::Compensate).await
    }
}
