//! `whizbang policy ..`: which changes need approval, and which payload views are logged.

pub mod set;
pub mod show;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Show which changes need approval
    Show(show::Show),
    /// Set how many items can be changed without approval (whizbang_operator schema owner only)
    Set(set::Set),
}

impl Command {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            Self::Set(set) => set.run(context).await,
        }
    }
}
