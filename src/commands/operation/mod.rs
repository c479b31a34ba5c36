//! `whizbang operation ..`: changes of many items, planned and done chunk by chunk.

pub mod apply;
pub mod cancel;
pub mod decide;
pub mod list;
pub mod outcomes;
pub mod show;
pub mod watch;

use clap::Subcommand;

use crate::commands::undo::Undo;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::operator::approvals::Decision;

#[derive(Debug, Subcommand)]
pub enum Command {
    /// List operations that are planned, running or awaiting approval; add --ended for all
    List(list::List),
    /// Show an operation's progress and results
    Show(show::Show),
    /// Run a planned operation
    Apply(apply::Apply),
    /// Resume an interrupted operation
    Resume(apply::Apply),
    /// Approve an operation planned by someone else
    Approve(decide::Decide),
    /// Reject an operation or withdraw its approval, which ends it
    Reject(decide::Decide),
    /// Cancel an operation, leaving its remaining items unchanged
    Cancel(cancel::Cancel),
    /// Follow an operation until its messages are processed or fail again
    Watch(watch::Watch),
    /// Undo an operation
    #[command(mut_arg("id", |id| id.required(true)))]
    Undo(Undo),
}

impl Command {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::List(list) => list.run(context).await.map(Conclusion::from),
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            // Resuming is the same as applying, because both run the items that are still pending.
            Self::Apply(apply) | Self::Resume(apply) => apply.run(context).await,
            Self::Approve(decide) => decide.run(context, Decision::Approved).await,
            Self::Reject(decide) => decide.run(context, Decision::Rejected).await,
            Self::Cancel(cancel) => cancel.run(context).await,
            Self::Watch(watch) => watch.run(context).await.map(Conclusion::from),
            Self::Undo(undo) => undo.run(context).await,
        }
    }
}
