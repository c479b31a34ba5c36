//! `whizbang saga compensate`: undoes a saga's effects at an operator's request.

use clap::Args;

use super::by_hand::ByHand;
use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::domain::saga::repair::Repair;
use crate::error::Result;

#[derive(Args, Clone, Debug)]
pub struct Compensate {
    #[command(flatten)]
    by_hand: ByHand,
}

impl Compensate {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        self.by_hand.run(context, Repair::Compensate).await
    }
}
