//! The arguments of `whizbang runner`. The implementation is in the `runner` module, because it
//! dispatches other commands.

use std::time::Duration;

use clap::Args;

use crate::base::time_input::parse_duration;

#[derive(Args, Clone, Debug)]
pub struct RunnerArgs {
    /// Run pending requests and exit (for cron jobs)
    #[arg(long)]
    pub once: bool,
    /// Time between cron runs, at most 1h; requesters wait this long for the next run
    #[arg(
        long,
        value_name = "DURATION",
        default_value = "1m",
        value_parser = parse_interval,
        requires = "once"
    )]
    pub interval: Duration,
}

/// The limit for `--interval`. A request stays valid until the next run, so a longer interval would
/// let a forgotten request run unexpectedly.
const MAX_INTERVAL_SECONDS: u64 = 3600;

fn parse_interval(text: &str) -> Result<Duration, String> {
    let interval = parse_duration(text).map_err(|problem| problem.to_string())?;
    if !(1..=MAX_INTERVAL_SECONDS).contains(&interval.as_secs()) {
        return Err("it must be between 1s and 1h".to_owned());
    }
    Ok(interval)
}
