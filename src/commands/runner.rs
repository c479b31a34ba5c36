//! The arguments of `whizbang runner`. It executes command lines, so the rest is in `run/runner.rs`.

use std::time::Duration;

use clap::Args;

use crate::domain::tools::time_input::parse_duration;

#[derive(Args, Clone, Debug)]
pub struct Runner {
    /// Execute the waiting requests and exit, for cron
    #[arg(long)]
    pub once: bool,
    /// How often cron starts it; requesters wait this long for the next run
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_duration, requires = "once")]
    pub interval: Duration,
}
