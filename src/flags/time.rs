//! Times on the command line, resolved against the server's clock.
//!
//! A future time is resolved only once, so that the plan, the change and the record agree.

use std::cell::OnceCell;

use serde_json::json;

use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;
use crate::base::time_input::parse_future_time;
use crate::error::{Error, Result};

/// An optional time that must be in the future.
#[derive(Debug)]
pub struct FutureTime {
    flag: &'static str,
    text: Option<String>,
    past_hint: &'static str,
    at: OnceCell<Instant>,
}

impl FutureTime {
    /// The value of a flag that was not given.
    pub fn none() -> Self {
        Self {
            flag: "",
            text: None,
            past_hint: "",
            at: OnceCell::new(),
        }
    }

    /// Validates the value of `flag`. `past_hint` is the hint to show if the time has passed.
    pub fn new(flag: &'static str, text: Option<String>, past_hint: &'static str) -> Result<Self> {
        let time = Self {
            flag,
            text,
            past_hint,
            at: OnceCell::new(),
        };

        // Any clock will do for a syntax check.
        time.parse(Instant::from_unix_micros(0))?;
        Ok(time)
    }

    /// Resolves the time on the first call and reuses it afterwards. Fails if it is not in the
    /// future.
    pub fn resolve(&self, now: Instant) -> Result<Option<Instant>> {
        if let Some(at) = self.at.get() {
            return Ok(Some(*at));
        }
        let Some(at) = self.parse(now)? else {
            return Ok(None);
        };

        if at <= now {
            return Err(
                Error::usage(format!("{} is not in the future", self.flag)).hint(self.past_hint)
            );
        }

        Ok(Some(*self.at.get_or_init(|| at)))
    }

    /// The resolved time, if there is one.
    pub fn at(&self) -> Option<Instant> {
        self.at.get().copied()
    }

    /// The time for a filter, which is evaluated before the change resolves it.
    pub fn to_bound(&self) -> Option<TimeBound> {
        TimeBound::parse_future(self.text.as_deref()?).ok()
    }

    /// The value to record: the resolved time, or the original text if it is not resolved yet.
    pub fn to_recorded(&self) -> Option<String> {
        // Going through JSON gives the format in which times are stored.
        json!(self.at())
            .as_str()
            .map(str::to_owned)
            .or_else(|| self.text.clone())
    }

    fn parse(&self, now: Instant) -> Result<Option<Instant>> {
        let Some(text) = &self.text else {
            return Ok(None);
        };
        parse_future_time(text, now)
            .map(Some)
            .map_err(|problem| Error::usage(format!("{}: {problem}", self.flag)))
    }
}

/// Parses the value of a flag such as `--older-than`, which is a time or a duration.
pub fn parse_bound(flag: &str, text: Option<String>) -> Result<Option<TimeBound>> {
    let Some(text) = text else { return Ok(None) };

    // This machine's clock is good enough to tell which day `today` is.
    let now = Instant::from_unix_micros(chrono::Utc::now().timestamp_micros());
    let bound = TimeBound::parse(&text)
        .and_then(|bound| bound.reject_dst_gap(now))
        .map_err(|problem| Error::usage(format!("{flag} '{text}': {problem}")))?;
    Ok(Some(bound))
}
