//! `whizbang policy ..`: what one person may not do alone, and which looks are recorded.

pub mod set;
pub mod show;

use clap::Subcommand;

use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Show which changes need the approval of a second person
    Show(show::Show),
    /// Set how many items one person may change alone; only for the owner of the schema whizbang_operator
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
