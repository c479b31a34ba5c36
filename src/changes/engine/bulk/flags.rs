//! Flags for changes of many items.

use clap::Args;

use super::pace::PaceArgs;

/// The default number of items in one transaction.
pub const DEFAULT_CHUNK_SIZE: u32 = 500;

#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Many items")]
pub struct BulkArgs {
    /// Save the change as a plan to run later with `operation apply`
    #[arg(long, conflicts_with_all = ["dry_run", "yes"])]
    pub plan_only: bool,
    // Holds the dead letters until the operation reaches them, so that the service does not
    // recover them first. Only `replay` sets this.
    #[arg(skip)]
    pub reserve: bool,
    /// Do nothing if more than N items match
    #[arg(long, value_name = "N")]
    pub max_items: Option<u64>,
    /// Number of items to change per transaction [default: 500; replay: 2000 if the outbox has no
    /// index by stream]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub chunk: Option<u32>,
    /// Rate limits and stop conditions
    #[command(flatten)]
    pub pace: PaceArgs,
}

impl BulkArgs {
    /// Whether these flags can split the change into several transactions.
    pub fn can_split(&self) -> bool {
        self.chunk.is_some() || self.pace != PaceArgs::default()
    }
}
