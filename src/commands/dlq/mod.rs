//! `whizbang dlq`: subcommands that inspect and change dead letters.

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
pub mod restore;
pub mod retry_by_service;
pub mod show;
pub mod sweep;
mod totals;
pub mod unhold;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::session::context::Context;

#[allow(
    clippy::large_enum_variant,
    reason = "only one value exists, and it lives for the whole run"
)]
#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum DlqCommand {
    /// List dead letters, newest first
    #[command(alias = "ls")]
    List(list::DlqListArgs),
    /// Show dead letters in full, including earlier failures
    Show(show::DlqShowArgs),
    /// Group dead letters by error
    Groups(groups::DlqGroupsArgs),
    /// Count dead letters by reason, type, tenant, age or stream
    Histogram(histogram::DlqHistogramArgs),
    /// Compare two dead letters, or one with its event
    Diff(diff::DlqDiffArgs),
    /// Export complete dead letters to a file or pipe
    Export(export::DlqExportArgs),
    /// List dead letters that are due for automatic recovery
    Due(due::DlqDueArgs),
    /// List the service's canary campaigns for held dead letters
    Campaigns(campaigns::DlqCampaignsArgs),
    /// Replay dead letters so that their messages run again
    ///
    /// A replayed message keeps its id, so a receiver that has already seen it drops it as a
    /// duplicate (within 30 days by default). A replayed inbox message goes behind any that are
    /// waiting in its stream.
    Replay(Box<crate::commands::replay::ReplayArgs>),
    /// Edit a dead letter's body and send it as a new message
    ///
    /// Events that are already in the event store can't be edited. With recent versions of the
    /// library, neither can inbox messages.
    Edit(Box<edit::DlqEditArgs>),
    /// Stop the service from recovering dead letters
    Hold(hold::DlqHoldArgs),
    /// Release a hold so that automatic recovery resumes
    Unhold(unhold::DlqUnholdArgs),
    /// Mark dead letters as given up, so they are never retried
    GiveUp(give_up::DlqGiveUpArgs),
    /// Ask the service to recover dead letters itself
    RetryByService(retry_by_service::DlqRetryByServiceArgs),
    /// Import dead letters from a `dlq export` file
    Import(import::DlqImportArgs),
    /// Add a note to a dead letter
    Note(note::DlqNoteArgs),
    /// Trigger the recovery that the service runs when its generation changes
    Sweep(sweep::DlqSweepArgs),
    /// Release dead letters the service holds for an error
    ReleaseCohort(release_cohort::DlqReleaseCohortArgs),
    /// Delete old recovered or given-up dead letters; the audit log keeps copies
    Purge(purge::DlqPurgeArgs),
    /// Restore dead letters deleted by `dlq purge`
    Restore(restore::DlqRestoreArgs),
}

impl DlqCommand {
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
