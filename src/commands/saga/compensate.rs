//! `whizbang saga compensate`: undoes a saga's effects at an operator's request.

use clap::Args;

use super::manual_repair::ByHand;
use crate::domain::conclusion::Conclusion;
use crate::domain::saga::repair::Repair;
use crate::error::Result;
use crate::session::context::Context;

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
