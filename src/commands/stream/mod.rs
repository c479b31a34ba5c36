//! `whizbang stream ..`: why streams do not move, and what is in them.

pub mod blocked;
pub mod blocked_one;
pub mod erase;
pub mod park;
pub mod show;
pub mod unpark;

use clap::Subcommand;

use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
#[allow(clippy::large_enum_variant, reason = "there is one, and it lives for the whole run")]
pub enum Command {
    /// Explain why a stream is stuck and what helps; without ID list all streams that wait
    Blocked(blocked::Blocked),
    /// List the messages of a stream in their order, with its dead letters
    Show(show::Show),
    /// Park every waiting message of a stream
    #[command(visible_alias = "quarantine")]
    Park(park::Park),
    /// Let the messages run again that `stream park` parked
    #[command(visible_alias = "release")]
    Unpark(unpark::Unpark),
    /// Delete the dead letters and saved rows of streams that the service has purged
    Erase(erase::Erase),
}

impl Command {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Blocked(command) => command.run(context).await.map(Conclusion::from),
            Self::Show(command) => command.run(context).await.map(Conclusion::from),
            Self::Park(command) => command.run(context).await,
            Self::Unpark(command) => command.run(context).await,
            Self::Erase(command) => command.run(context).await,
        }
    }
}
