//! `whizbang operation list`: lists operations that are awaiting approval, planned or running.

use clap::Args;

use crate::commands::audit::list::list_operations_in_states;
use crate::domain::operation::OperationState;
use crate::error::{ExitStatus, Result};
use crate::reporting::listing::PageArgs;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
pub struct OperationListArgs {
    /// Include operations that have ended
    #[arg(long)]
    ended: bool,
    #[command(flatten)]
    page: PageArgs,
}

impl OperationListArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let states = if self.ended {
            Vec::new()
        } else {
            OperationState::OPEN.to_vec()
        };
        let status = list_operations_in_states(context, states, &self.page).await?;
        super::waves::note_all_left(context).await;
        Ok(status)
    }
}
