//! `whizbang invariant`: subcommands that list and check the rules that must always hold.

pub mod check;
pub mod details;
pub mod list;
mod selection;

use clap::Subcommand;

use crate::error::{ExitStatus, Result};
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum InvariantCommand {
    /// List the invariants with the result of their last check
    #[command(alias = "ls")]
    List(list::InvariantListArgs),
    /// Check the invariants now and record the findings
    Check(check::InvariantCheckArgs),
}

impl InvariantCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        match self {
            Self::List(list) => list.run(context).await,
            Self::Check(check) => check.run(context).await,
        }
    }
}
