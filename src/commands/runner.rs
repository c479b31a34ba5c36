//! The arguments of `whizbang runner`. It executes command lines, so the rest is in the `cli`
//! module.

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

/// A request stays valid until the next run, so a long interval would let a forgotten one run by
/// surprise.
fn parse_interval(text: &str) -> Result<Duration, String> {
    let interval = parse_duration(text).map_err(|problem| problem.to_string())?;
    if !(1..=3600).contains(&interval.as_secs()) {
        return Err("it must be between 1s and 1h".to_owned());
    }
    Ok(interval)
}
