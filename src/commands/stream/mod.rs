//! `whizbang stream ..`: commands that inspect, diagnose, park, rebuild and erase streams.

pub mod blocked;
pub mod erase;
pub mod park;
pub mod rebuild;
pub mod set_aside;
pub mod show;
pub mod unpark;
mod wait_cell;

use clap::Subcommand;

use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::session::context::Context;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
#[allow(
    clippy::large_enum_variant,
    reason = "there is one, and it lives for the whole run"
)]
pub enum StreamCommand {
    /// List the blocked streams, or explain why one is stuck
    Blocked(blocked::StreamBlockedArgs),
    /// List a stream's messages and dead letters in order
    Show(show::StreamShowArgs),
    /// Park all waiting messages in a stream
    Park(park::StreamParkArgs),
    /// Unpark the messages that `stream park` parked
    Unpark(unpark::StreamUnparkArgs),
    /// Set blocked messages aside, so that they don't stop other streams
    SetAside(set_aside::StreamSetAsideArgs),
    /// Have the service apply streams to a projection again
    Rebuild(rebuild::StreamRebuildArgs),
    /// Delete the dead letters and saved rows of streams that the service has purged
    Erase(erase::StreamEraseArgs),
}

impl StreamCommand {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Blocked(command) => command.run(context).await.map(Conclusion::from),
            Self::Show(command) => command.run(context).await.map(Conclusion::from),
            Self::Park(command) => command.run(context).await,
            Self::Unpark(command) => command.run(context).await,
            Self::SetAside(command) => command.run(context).await,
            Self::Rebuild(command) => command.run(context).await,
            Self::Erase(command) => command.run(context).await,
        }
    }
}
