//! `whizbang saga complete`: marks a saga as completed once every effect is proved. It needs
//! approval.

use clap::Args;

use super::manual_repair::ByHand;
use crate::domain::conclusion::Conclusion;
use crate::domain::saga::repair::Repair;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct Complete {
    #[command(flatten)]
    by_hand: ByHand,
}

impl Complete {
    /// Plans the repair and exits with declined (5), unless `--break-glass` is given. After
    /// approval, `operation apply` carries it out.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        self.by_hand.run(context, Repair::Complete).await
    }
}
