//! Formats times for a report. They are never relative, because a report is read later.

use chrono::{DateTime, FixedOffset, Local};

use crate::base::instant::Instant;
use crate::base::time_window::TimeWindow;

/// The time zone in which a report shows times.
#[derive(Clone, Copy)]
pub(super) enum ReportZone {
    Local,
    Utc,
}

impl ReportZone {
    /// Formats a time like `24 Dec 22:00`.
    pub fn format_short(self, time: Instant) -> String {
        self.format(time, "%-d %b %H:%M")
    }

    /// Formats a time like `24 Dec 2026, 22:00 UTC+01:00`.
    pub fn format_long(self, time: Instant) -> String {
        self.format(time, "%-d %b %Y, %H:%M UTC%:z")
            .replace("+00:00", "")
    }

    /// Formats a period. The start omits its year and offset if they match those of the end.
    pub fn format_window(self, window: &TimeWindow) -> String {
        let same_year_and_offset =
            self.format(window.since, "%Y%z") == self.format(window.until, "%Y%z");
        let since = if same_year_and_offset {
            self.format(window.since, "%-d %b, %H:%M")
        } else {
            self.format_long(window.since)
        };
        format!("{since} to {}", self.format_long(window.until))
    }

    pub fn format(self, time: Instant, format: &str) -> String {
        self.in_zone(time)
            .map_or_else(|| time.to_string(), |time| time.format(format).to_string())
    }

    /// The zone's offset from UTC at this time, in seconds.
    pub fn offset(self, time: Instant) -> i32 {
        self.in_zone(time)
            .map_or(0, |time| time.offset().local_minus_utc())
    }

    fn in_zone(self, time: Instant) -> Option<DateTime<FixedOffset>> {
        let time = DateTime::from_timestamp_micros(time.unix_micros()?)?;
        Some(match self {
            Self::Local => time.with_timezone(&Local).fixed_offset(),
            Self::Utc => time.fixed_offset(),
        })
    }
}
