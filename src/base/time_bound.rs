//! An age limit as the user typed it: a time, or a duration before now. It is resolved by the
//! server's clock, because the rows' times come from there and this machine's clock may be wrong.

use std::cell::OnceCell;

use super::instant::Instant;
use super::time_input::{LocalDay, TimeInput, parse_duration};

/// One end of a time range, such as the value of `--since`.
#[derive(Clone, Debug)]
pub struct TimeBound {
    /// The original text, for messages.
    text: String,
    input: TimeInput,
    resolved: OnceCell<Instant>,
}

impl TimeBound {
    /// Parses a time, or a duration before now. The error suggests a correction.
    pub fn parse(text: &str) -> Result<Self, String> {
        let input = match parse_duration(text) {
            Ok(age) => TimeInput::Ago(age),
            Err(_) => text.parse::<TimeInput>()?.with_default_day(LocalDay::Last),
        };

        // Any value for "now" is enough to check that this is a valid time.
        input.resolve(Instant::from_unix_micros(0))?;
        Ok(Self {
            text: text.trim().to_owned(),
            input,
            resolved: OnceCell::new(),
        })
    }

    /// Parses a time that is meant to be in the future, such as `+2h` or `08:00`.
    pub fn parse_future(text: &str) -> Result<Self, String> {
        Ok(Self {
            text: text.trim().to_owned(),
            input: text.parse::<TimeInput>()?.with_default_day(LocalDay::Next),
            resolved: OnceCell::new(),
        })
    }

    /// Fails if the bound is a local time such as `today 02:30` that a clock change skips.
    pub fn reject_dst_gap(self, now: Instant) -> Result<Self, String> {
        self.input.reject_dst_gap(now)?;
        Ok(self)
    }

    /// Creates a bound that is already resolved to `time`.
    pub fn from_instant(time: Instant) -> Self {
        Self {
            text: time.to_string(),
            // Only a placeholder, because `resolved` is set.
            input: TimeInput::Ago(std::time::Duration::ZERO),
            resolved: time.into(),
        }
    }

    /// Resolves the bound on the first call and keeps the result, so that all pages and services
    /// agree.
    pub fn resolve(&self, now: Instant) -> Instant {
        *self
            .resolved
            .get_or_init(|| self.input.resolve_clamped(now))
    }

    /// The time that the bound stands for, once it is resolved.
    pub fn resolved(&self) -> Option<Instant> {
        self.resolved.get().copied()
    }

    /// Describes how a local time was interpreted. Returns `None` if the bound is not resolved yet
    /// or means the same in every time zone.
    pub fn local_time_note(&self) -> Option<String> {
        if !matches!(self.input, TimeInput::Local(..)) {
            return None;
        }

        // Omit the fractional seconds if they are zero.
        let time = self.resolved.get()?.rfc3339_local().replace(".000000", "");
        Some(format!("`{}` is local time: {time}", self.text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    const NOW: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

    #[test]
    fn a_duration_is_resolved_only_once() {
        for text in ["1h", "1h ago"] {
            let bound = TimeBound::parse(text).unwrap();
            let resolved = bound.resolve(NOW);
            assert_eq!(
                NOW.since(resolved),
                Some(Duration::from_secs(3_600)),
                "{text}"
            );
            assert_eq!(
                bound.resolve(NOW.saturating_add(Duration::from_secs(60))),
                resolved,
                "{text}"
            );
        }
    }

    #[test]
    fn an_invalid_time_is_refused_at_parsing() {
        for text in ["soon", "", "11.12.2026", "infinity", "900000y ago"] {
            assert!(TimeBound::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn the_error_for_an_infinite_bound_does_not_suggest_a_change() {
        for text in ["infinity", "-infinity", " Never "] {
            let error = TimeBound::parse(text).unwrap_err();
            assert!(error.contains("omit it"), "{text}: {error}");
            assert!(!error.contains("park"), "{text}: {error}");
        }
    }
}
