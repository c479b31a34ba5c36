//! `whizbang poison`: subcommands that inspect repeatedly failing rows in the work tables.

pub mod histogram;
pub mod list;

use clap::Subcommand;

use crate::error::{ExitStatus, Result};
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum PoisonCommand {
    /// Count failed rows by reason, type or another field
    Histogram(histogram::PoisonHistogramArgs),
    /// List poison candidates, most attempts first
    #[command(alias = "ls")]
    List(list::PoisonListArgs),
}

impl PoisonCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        match self {
            Self::Histogram(histogram) => histogram.run(context).await,
            Self::List(list) => list.run(context).await,
        }
    }
}
