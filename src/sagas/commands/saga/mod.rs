//! `whizbang saga ..`. The configuration defines where sagas are stored and what their states mean.

pub mod columns;
pub mod compensate;
pub mod complete;
pub mod list;
pub mod manual_repair;
mod pages;
pub mod probe;
pub mod repair_screen;
pub mod report;
pub(super) mod short_ids;
pub mod show;
pub mod sources;
pub mod stuck;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum SagaCommand {
    /// Run a saga's compensation to reverse its effects
    Compensate(compensate::SagaCompensateArgs),
    /// List sagas, newest first
    #[command(alias = "ls")]
    List(list::SagaListArgs),
    /// Mark a saga as completed once all its effects are confirmed (needs approval)
    Complete(complete::SagaCompleteArgs),
    /// Ask a saga's participants which steps took effect
    Probe(probe::SagaProbeArgs),
    /// Report saga success rates, durations, delays and money at risk
    Report(report::SagaReportArgs),
    /// Show a saga's steps, messages and history
    Show(show::SagaShowArgs),
    /// List stuck sagas, longest stuck first
    Stuck(stuck::SagaStuckArgs),
}

impl SagaCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Compensate(compensate) => compensate.run(context).await,
            Self::Complete(complete) => complete.run(context).await,
            Self::List(list) => list.run(context).await.map(Conclusion::from),
            Self::Probe(probe) => probe.run(context).await.map(Conclusion::from),
            Self::Report(report) => report.run(context).await.map(Conclusion::from),
            Self::Show(show) => show.run(context).await.map(Conclusion::from),
            Self::Stuck(stuck) => stuck.run(context).await.map(Conclusion::from),
        }
    }
}
