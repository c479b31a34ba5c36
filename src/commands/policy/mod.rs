//! `whizbang policy`: subcommands that manage the rules for approvals and payload view logging.

pub mod set;
pub mod show;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum PolicyCommand {
    /// Show which changes need approval
    Show(show::PolicyShowArgs),
    /// Set how many items can be changed without approval (whizbang_operator schema owner only)
    Set(set::PolicySetArgs),
}

impl PolicyCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            Self::Set(set) => set.run(context).await,
        }
    }
}
