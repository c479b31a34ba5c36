//! `whizbang audit`: subcommands that read, verify and prune the audit log.

pub mod affected;
pub mod export;
pub mod list;
pub mod prune;
pub mod row_changes;
pub mod show;
pub mod verify;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
pub enum AuditCommand {
    /// Export the full audit log, oldest first
    Export(export::AuditExportArgs),
    /// List who changed what, when and why, newest first
    #[command(alias = "ls")]
    List(list::AuditListArgs),
    /// Delete old saved rows from the audit log
    Prune(prune::AuditPruneArgs),
    /// Show what a change did to each message
    Show(show::AuditShowArgs),
    /// Verify that the audit log has not been altered
    Verify(verify::AuditVerifyArgs),
}

impl AuditCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Export(export) => export.run(context).await.map(Conclusion::from),
            Self::List(list) => list.run(context).await.map(Conclusion::from),
            Self::Prune(prune) => prune.run(context).await,
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            Self::Verify(verify) => verify.run(context).await.map(Conclusion::from),
        }
    }
}
