//! `whizbang dlq ..`: dead letters.

pub mod campaigns;
pub mod diff;
pub mod due;
pub mod edit;
pub mod export;
pub mod give_up;
pub mod groups;
pub mod histogram;
pub mod hold;
pub mod import;
pub mod list;
pub mod note;
pub mod purge;
pub mod release_cohort;
mod reported;
pub mod restore;
pub mod retry_by_service;
pub mod show;
pub mod sweep;
pub mod unhold;

use clap::Subcommand;

use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;

#[allow(clippy::large_enum_variant, reason = "there is one, and it lives for the whole run")]
#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// List dead letters, newest first
    List(list::List),
    /// Show them in full, with earlier failures of their messages
    Show(show::Show),
    /// Group dead letters by their error
    Groups(groups::ByError),
    /// Count dead letters by reason, type, tenant, age or stream
    Histogram(histogram::Histogram),
    /// Compare two dead letters, or one with its event
    Diff(diff::Diff),
    /// Copy whole dead letters to a file or a pipe
    Export(export::Export),
    /// List what the service will recover by itself, and when
    Due(due::Due),
    /// List what the service tries out and releases by itself
    Campaigns(campaigns::Campaigns),
    /// Put dead letters back, so that their messages run again
    Replay(Box<crate::commands::replay::Replay>),
    /// Correct the body of one and run it as a new message
    Edit(Box<edit::Edit>),
    /// Keep the service from recovering them
    Hold(hold::Hold),
    /// End a hold: the service recovers them by itself again
    Unhold(unhold::Unhold),
    /// Mark dead letters as given up; they are never retried
    GiveUp(give_up::GiveUp),
    /// Ask the service to recover dead letters by itself
    RetryByService(retry_by_service::RetryByService),
    /// Read dead letters from a file that `dlq export` wrote
    Import(import::Import),
    /// Write a note on a dead letter
    Note(note::Note),
    /// Let the service recover them as it does after a deploy
    Sweep(sweep::Sweep),
    /// Have the service put back all that it holds for one error
    ReleaseCohort(release_cohort::ReleaseCohort),
    /// Delete those that were recovered or given up long ago
    Purge(purge::Purge),
    /// Bring back dead letters that `dlq purge` deleted
    Restore(restore::Restore),
}

impl Command {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Campaigns(campaigns) => campaigns.run(context).await.map(Conclusion::from),
            Self::Diff(diff) => diff.run(context).await.map(Conclusion::from),
            Self::Due(due) => due.run(context).await.map(Conclusion::from),
            Self::Export(export) => export.run(context).await.map(Conclusion::from),
            Self::Groups(groups) => groups.run(context).await.map(Conclusion::from),
            Self::Histogram(histogram) => histogram.run(context).await.map(Conclusion::from),
            Self::List(list) => list.run(context).await.map(Conclusion::from),
            Self::Replay(replay) => replay.run(context).await,
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            Self::Edit(edit) => edit.run(context).await,
            Self::GiveUp(give_up) => give_up.run(context).await,
            Self::Hold(hold) => hold.run(context).await,
            Self::Import(import) => import.run(context).await,
            Self::Note(note) => note.run(context).await,
            Self::Purge(purge) => purge.run(context).await,
            Self::Restore(restore) => restore.run(context).await,
            Self::ReleaseCohort(release) => release.run(context).await,
            Self::RetryByService(retry) => retry.run(context).await,
            Self::Sweep(sweep) => sweep.run(context).await,
            Self::Unhold(unhold) => unhold.run(context).await,
        }
    }
}
