//! `whizbang message`: subcommands that trace one message across all tables.

pub mod journey;
pub mod report;
mod screen;
pub mod show;

use clap::Subcommand;

use crate::error::{ExitStatus, Result};
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum MessageCommand {
    /// Print a bug report for a message, ready to paste into a ticket
    Report(report::MessageReportArgs),
    /// Show where a message is and what happened to it
    Show(show::MessageShowArgs),
}

impl MessageCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        match self {
            Self::Report(report) => report.run(context).await,
            Self::Show(show) => show.run(context).await,
        }
    }
}
