//! Describes how far a standby is behind its primary.

use std::fmt;
use std::time::Duration;

/// A standby that lags by more seconds than this is out of date. It is text because it is also the
/// default range of a check.
pub const MAX_LAG_SECONDS: &str = "30";

#[derive(Clone, Copy, Debug)]
pub struct StandbyLag {
    /// An upper bound, or `None` if the standby has replayed no transaction since it started.
    pub lag_seconds: Option<i64>,
    /// Whether WAL replay is paused.
    pub paused: bool,
}

impl StandbyLag {
    pub fn is_current(self) -> bool {
        match (self.lag_seconds, MAX_LAG_SECONDS.parse()) {
            (Some(lag), Ok(max)) => !self.paused && lag <= max,
            _ => false,
        }
    }
}

impl fmt::Display for StandbyLag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.paused {
            "this standby has paused WAL replay and "
        } else {
            "this standby "
        })?;

        match self.lag_seconds.map(i64::unsigned_abs) {
            None => f.write_str("has an unknown lag"),
            Some(0) => f.write_str("is up to date"),
            Some(lag) => {
                let lag = humantime::format_duration(Duration::from_secs(lag));
                write!(f, "is up to {lag} behind")
            }
        }
    }
}
