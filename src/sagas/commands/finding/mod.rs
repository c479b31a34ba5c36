//! `whizbang finding`: subcommands that show and resolve recorded violations of invariants.

pub mod fix_by_hand;
pub mod list;
pub mod recheck;
pub mod resolve;
pub mod show;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum FindingCommand {
    /// List findings from invariant checks, newest first
    #[command(alias = "ls")]
    List(list::FindingListArgs),
    /// Show findings in full, with their history
    Show(show::FindingShowArgs),
    /// Mark findings as resolved after fixing them outside whizbang
    Resolve(resolve::FindingResolveArgs),
}

impl FindingCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::List(list) => list.run(context).await.map(Conclusion::from),
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            Self::Resolve(resolve) => resolve.run(context).await,
        }
    }
}
