//! `whizbang saga ..`. The configuration defines where sagas are stored and what their states mean.

pub mod by_hand;
pub mod compensate;
pub mod complete;
pub mod list;
mod pages;
pub mod probe;
pub mod report;
pub mod show;
pub mod sources;
pub mod stuck;
mod timeline;

use clap::Subcommand;

use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Undo what a saga did
    Compensate(compensate::Compensate),
    /// List sagas, newest first
    List(list::List),
    /// Mark a saga as completed when all its effects are there; a second person has to agree
    Complete(complete::Complete),
    /// Ask the participants of a saga which of its effects are there
    Probe(probe::Probe),
    /// Report on all sagas: success, duration, delays, money at risk
    Report(report::Report),
    /// Show one saga: its steps, its messages, and all that happened to it
    Show(show::Show),
    /// List stuck sagas, the longest stuck first
    Stuck(stuck::Stuck),
}

impl Command {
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
