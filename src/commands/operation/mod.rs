//! `whizbang operation`: subcommands that inspect, approve, apply and cancel recorded operations.

pub mod apply;
pub mod cancel;
pub mod decide;
pub mod describe;
pub mod list;
pub mod outcomes;
pub mod rebuilds;
mod remaining;
pub mod screen;
pub mod show;
pub mod watch;
pub mod waves;

use clap::Subcommand;

use crate::commands::undo::UndoArgs;
use crate::domain::conclusion::Conclusion;
use crate::domain::operation::ApprovalDecision;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
pub enum OperationCommand {
    /// List operations that are planned, running or awaiting approval; add --ended for all
    #[command(alias = "ls")]
    List(list::OperationListArgs),
    /// Show an operation's progress and results
    Show(show::OperationShowArgs),
    /// Run a planned operation
    Apply(apply::OperationApplyArgs),
    /// Resume an interrupted operation
    Resume(apply::OperationApplyArgs),
    /// Approve an operation planned by someone else
    Approve(decide::OperationDecideArgs),
    /// Reject an operation or withdraw its approval, which ends it
    Reject(decide::OperationDecideArgs),
    /// Cancel an operation, leaving its remaining items unchanged
    Cancel(cancel::OperationCancelArgs),
    /// Follow an operation until the service is done with its messages
    Watch(watch::OperationWatchArgs),
    /// Undo an operation
    #[command(mut_arg("id", |id| id.required(true)))]
    Undo(UndoArgs),
}

impl OperationCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::List(list) => list.run(context).await.map(Conclusion::from),
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            // Resuming is the same as applying, because both run the items that are still pending.
            Self::Apply(apply) | Self::Resume(apply) => apply.run(context).await,
            Self::Approve(decide) => decide.run(context, ApprovalDecision::Approved).await,
            Self::Reject(decide) => decide.run(context, ApprovalDecision::Rejected).await,
            Self::Cancel(cancel) => cancel.run(context).await,
            Self::Watch(watch) => watch.run(context).await.map(Conclusion::from),
            Self::Undo(undo) => undo.run(context).await,
        }
    }
}
