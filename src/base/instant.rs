//! A point in time as PostgreSQL stores it, including both infinities and years that no date
//! library supports.
//!
//! Calendar arithmetic uses `chrono`, whose range ends before PostgreSQL's. Dates are therefore
//! shifted by whole cycles of 400 years, after which the calendar repeats. This module never reads
//! the clock: callers pass in the current time.

use std::fmt;
use std::time::Duration;

use chrono::{
    DateTime, Datelike, Local, NaiveDate, NaiveTime, SecondsFormat, TimeDelta, Timelike, Utc,
};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::duration::{format_coarse, format_exact};

/// Microseconds from 1970-01-01 to 2000-01-01, PostgreSQL's epoch.
const PG_EPOCH_UNIX_MICROS: i64 = 946_684_800_000_000;
const PG_EPOCH_YEAR: i64 = 2000;
const CYCLE_YEARS: i64 = 400;
const CYCLE_MICROS: i64 = 146_097 * 86_400 * 1_000_000;

/// A finite time. It is opaque so that the two epochs can't be confused. Create one with
/// [`Instant::from_pg_micros`] or [`Instant::from_unix_micros`].
///
/// It counts from 2000-01-01 because PostgreSQL's last year, 294276, does not fit in microseconds
/// since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Micros(i64);

/// A point in time, or positive or negative infinity. A row whose `scheduled_for` is `infinity` is
/// parked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Instant {
    NegInfinity,
    At(Micros),
    Infinity,
}

impl Instant {
    /// Converts from PostgreSQL's binary form: microseconds since 2000-01-01 UTC, with `i64::MIN`
    /// and `i64::MAX` for the infinities.
    pub const fn from_pg_micros(micros: i64) -> Self {
        match micros {
            i64::MIN => Self::NegInfinity,
            i64::MAX => Self::Infinity,
            finite => Self::At(Micros(finite)),
        }
    }

    /// PostgreSQL's binary form, the inverse of [`Instant::from_pg_micros`].
    pub const fn to_pg_micros(self) -> i64 {
        match self {
            Self::NegInfinity => i64::MIN,
            Self::At(Micros(micros)) => micros,
            Self::Infinity => i64::MAX,
        }
    }

    /// A finite time from microseconds since 1970-01-01 UTC.
    pub const fn from_unix_micros(micros: i64) -> Self {
        Self::finite(micros.saturating_sub(PG_EPOCH_UNIX_MICROS))
    }

    /// Creates an instant from a UTC date and time. The year 0 is 1 BC. Returns `None` if the date
    /// does not exist or is out of range.
    pub fn from_date(year: i64, month: u32, day: u32, time: NaiveTime) -> Option<Self> {
        let cycles = year.checked_sub(PG_EPOCH_YEAR)?.div_euclid(CYCLE_YEARS);
        let shifted_year = i32::try_from(year - cycles * CYCLE_YEARS).ok()?;
        let date = NaiveDate::from_ymd_opt(shifted_year, month, day)?;
        let in_cycle = date.and_time(time).and_utc().timestamp_micros() - PG_EPOCH_UNIX_MICROS;

        cycles
            .checked_mul(CYCLE_MICROS)?
            .checked_add(in_cycle)
            .map(Self::finite)
    }

    /// Microseconds since 1970-01-01 UTC; `None` for an infinity and beyond the year 294246.
    pub const fn unix_micros(self) -> Option<i64> {
        match self {
            Self::At(Micros(micros)) => micros.checked_add(PG_EPOCH_UNIX_MICROS),
            Self::NegInfinity | Self::Infinity => None,
        }
    }

    /// Formats as RFC 3339 in UTC: `2026-11-30T19:18:06.000123Z`. The fraction always has six
    /// digits, so times with four-digit years sort correctly as text.
    ///
    /// The infinities are `infinity` and `-infinity`. Years outside 0000..=9999 take the expanded
    /// form of ISO 8601, sign and six digits, where the year before 0001 is 0000:
    /// `+294276-12-31T..`, `-004713-11-24T..`.
    pub fn rfc3339(self) -> String {
        self.to_string()
    }

    /// Formats as RFC 3339 in UTC, without fractional seconds.
    pub fn rfc3339_seconds(self) -> String {
        match self.to_chrono() {
            Some(time) => time.to_rfc3339_opts(SecondsFormat::Secs, true),
            None => self.rfc3339(),
        }
    }

    /// Formats as `03:40 UTC`, with the date if that is more than half a day after `now`.
    pub fn time_of_day(self, now: Self) -> String {
        let is_soon = self <= now.saturating_add(Duration::from_hours(12));
        match self.to_chrono() {
            Some(time) if is_soon => time.format("%H:%M UTC").to_string(),
            _ => self.date_and_time(),
        }
    }

    /// Formats as `2026-12-31 03:40 UTC`, for a sentence that may be read on another day.
    pub fn date_and_time(self) -> String {
        match self.to_chrono() {
            Some(time) => time.format("%Y-%m-%d %H:%M UTC").to_string(),
            None => self.rfc3339(),
        }
    }

    /// Like [`Instant::rfc3339`], but with the offset of the local time zone. Years outside
    /// 0001..=9999 stay in UTC.
    pub fn rfc3339_local(self) -> String {
        self.format_local(SecondsFormat::Micros)
    }

    /// Like [`Instant::rfc3339_local`], without fractional seconds.
    pub fn rfc3339_local_seconds(self) -> String {
        self.format_local(SecondsFormat::Secs)
    }

    fn format_local(self, precision: SecondsFormat) -> String {
        match self.to_chrono() {
            Some(time) => time.with_timezone(&Local).to_rfc3339_opts(precision, false),
            None => self.rfc3339(),
        }
    }

    /// Formats relative to `now`: `3m 20s ago`, `in 2h`, `now`, or `never` for infinity. Uses at
    /// most two units, and only one if the first is 10 or more.
    pub fn relative_to(self, now: Self) -> String {
        match (self, now) {
            (Self::Infinity, _) => "never".to_owned(),
            (Self::At(_), Self::At(_)) => match (now.since(self), self.since(now)) {
                (Some(ago), _) if ago.as_secs() > 0 => format!("{} ago", format_coarse(ago)),
                (_, Some(ahead)) if ahead.as_secs() > 0 => format!("in {}", format_coarse(ahead)),
                _ => "now".to_owned(),
            },
            _ => self.rfc3339(),
        }
    }

    /// Like [`Instant::relative_to`], for past events. Infinity makes no sense there, so it is
    /// printed literally.
    pub fn ago(self, now: Self) -> String {
        if self == Self::Infinity {
            self.rfc3339()
        } else {
            self.relative_to(now)
        }
    }

    /// Like [`Instant::ago`], for use after a verb, where `parked now` would describe a state.
    pub fn ago_in_sentence(self, now: Self) -> String {
        match now.since(self) {
            Some(age) if age.as_secs() == 0 => "just now".to_owned(),
            _ => self.ago(now),
        }
    }

    /// Like [`Instant::relative_to`], but never drops the second unit: `in 14h 5m`.
    pub fn relative_exactly(self, now: Self) -> String {
        match (now.since(self), self.since(now)) {
            (Some(ago), _) if ago.as_secs() > 0 => format!("{} ago", format_exact(ago)),
            (_, Some(ahead)) if ahead.as_secs() > 0 => format!("in {}", format_exact(ahead)),
            _ => self.relative_to(now),
        }
    }

    /// Adds `duration`. An infinite time is unchanged, and a finite time stays finite.
    #[must_use]
    pub fn saturating_add(self, duration: Duration) -> Self {
        match self {
            Self::At(Micros(micros)) => {
                Self::finite(micros.saturating_add(saturating_micros(duration)))
            }
            infinite => infinite,
        }
    }

    /// Subtracts `duration`. An infinite time is unchanged, and a finite time stays finite.
    #[must_use]
    pub fn saturating_sub(self, duration: Duration) -> Self {
        match self {
            Self::At(Micros(micros)) => {
                Self::finite(micros.saturating_sub(saturating_micros(duration)))
            }
            infinite => infinite,
        }
    }

    /// The time elapsed since `earlier`. Returns `None` if that is later or either is infinite.
    pub fn since(self, earlier: Self) -> Option<Duration> {
        match (self, earlier) {
            (Self::At(Micros(this)), Self::At(Micros(other))) if this >= other => {
                Some(Duration::from_micros(this.abs_diff(other)))
            }
            _ => None,
        }
    }

    const fn finite(pg_micros: i64) -> Self {
        // The extreme values are reserved for the infinities.
        Self::At(Micros(match pg_micros {
            i64::MIN => i64::MIN + 1,
            i64::MAX => i64::MAX - 1,
            finite => finite,
        }))
    }

    fn to_chrono(self) -> Option<DateTime<Utc>> {
        DateTime::from_timestamp_micros(self.unix_micros()?)
            .filter(|time| (1..=9999).contains(&time.year()))
    }
}

fn saturating_micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}

impl fmt::Display for Instant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let micros = match self {
            Self::NegInfinity => return f.write_str("-infinity"),
            Self::Infinity => return f.write_str("infinity"),
            Self::At(Micros(micros)) => micros,
        };
        let time = DateTime::UNIX_EPOCH
            + TimeDelta::microseconds(PG_EPOCH_UNIX_MICROS + micros.rem_euclid(CYCLE_MICROS));
        let year = i64::from(time.year()) + micros.div_euclid(CYCLE_MICROS) * CYCLE_YEARS;

        if (0..=9999).contains(&year) {
            write!(f, "{year:04}")?;
        } else {
            write!(f, "{year:+07}")?;
        }

        let month = time.month();
        let day = time.day();
        let hour = time.hour();
        let minute = time.minute();
        let second = time.second();
        let fraction = time.timestamp_subsec_micros();
        write!(
            f,
            "-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{fraction:06}Z"
        )
    }
}

impl Serialize for Instant {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Instant {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match String::deserialize(deserializer)?.as_str() {
            "infinity" => Ok(Self::Infinity),
            "-infinity" => Ok(Self::NegInfinity),
            text => chrono::DateTime::parse_from_rfc3339(text)
                .map(|time| Self::from_unix_micros(time.timestamp_micros()))
                .map_err(serde::de::Error::custom),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const NOON: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

    fn secs(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn the_infinities_are_the_extremes_of_the_binary_form() {
        assert_eq!(Instant::from_pg_micros(i64::MAX), Instant::Infinity);
        assert_eq!(Instant::from_pg_micros(i64::MIN), Instant::NegInfinity);
        assert_eq!(Instant::Infinity.rfc3339(), "infinity");
        assert_eq!(Instant::NegInfinity.rfc3339(), "-infinity");
        assert!(Instant::NegInfinity < NOON);
        assert!(NOON < Instant::Infinity);
    }

    #[test]
    fn times_are_formatted_as_rfc3339() {
        assert_eq!(
            Instant::from_pg_micros(0).rfc3339(),
            "2000-01-01T00:00:00.000000Z"
        );
        assert_eq!(
            Instant::from_unix_micros(0).rfc3339(),
            "1970-01-01T00:00:00.000000Z"
        );
        assert_eq!(
            Instant::from_unix_micros(-1).rfc3339(),
            "1969-12-31T23:59:59.999999Z"
        );
        assert_eq!(
            Instant::from_unix_micros(951_782_400_000_001).rfc3339(),
            "2000-02-29T00:00:00.000001Z"
        );
        assert_eq!(NOON.rfc3339(), "2026-11-30T12:00:00.000000Z");
    }

    #[test]
    fn the_limits_of_postgresql_are_formatted_exactly() {
        let last = Instant::from_pg_micros(9_223_371_331_199_999_999);
        assert_eq!(last.rfc3339(), "+294276-12-31T23:59:59.999999Z");
        assert_eq!(last.to_pg_micros(), 9_223_371_331_199_999_999);
        assert_eq!(last.unix_micros(), None);
        assert_eq!(last.rfc3339_local(), last.rfc3339());

        // 4714-11-24 BC, julian day 0.
        assert_eq!(
            Instant::from_pg_micros(-211_813_488_000_000_000).rfc3339(),
            "-004713-11-24T00:00:00.000000Z"
        );
    }

    #[test]
    fn the_local_text_is_the_same_moment() {
        let local = NOON
            .saturating_add(Duration::from_micros(7))
            .rfc3339_local();
        assert_eq!(
            DateTime::parse_from_rfc3339(&local)
                .unwrap()
                .timestamp_micros(),
            1_796_040_000_000_007
        );
        assert_eq!(Instant::Infinity.rfc3339_local(), "infinity");
    }

    #[test]
    fn a_sentence_says_that_something_happened_just_now() {
        let ago = |seconds| NOON.saturating_sub(secs(seconds)).ago_in_sentence(NOON);
        assert_eq!(ago(0), "just now");
        assert_eq!(ago(1), "1s ago");
    }

    #[test]
    fn relative_times_are_human_readable() {
        let ago = |seconds| NOON.saturating_sub(secs(seconds)).relative_to(NOON);
        assert_eq!(ago(0), "now");
        assert_eq!(ago(45), "45s ago");
        assert_eq!(ago(180), "3m ago");
        assert_eq!(ago(200), "3m 20s ago");
        assert_eq!(ago(3_900), "1h 5m ago");
        assert_eq!(ago(14 * 3_600 + 300), "14h ago");
        assert_eq!(ago(3 * 86_400), "3d ago");
        assert_eq!(NOON.saturating_add(secs(7_200)).relative_to(NOON), "in 2h");
        assert_eq!(
            NOON.saturating_add(secs(14 * 3_600 + 300))
                .relative_exactly(NOON),
            "in 14h 5m"
        );
        assert_eq!(
            NOON.saturating_add(Duration::from_millis(400))
                .relative_to(NOON),
            "now"
        );
        assert_eq!(Instant::Infinity.relative_to(NOON), "never");
        assert_eq!(Instant::Infinity.relative_exactly(NOON), "never");
        assert_eq!(Instant::NegInfinity.relative_to(NOON), "-infinity");
    }

    #[test]
    fn arithmetic_keeps_finite_times_finite_and_infinite_ones_infinite() {
        let far = NOON.saturating_add(Duration::MAX);
        assert!(matches!(far, Instant::At(_)));
        assert!(matches!(
            NOON.saturating_sub(Duration::MAX)
                .saturating_sub(Duration::MAX),
            Instant::At(_)
        ));
        assert_eq!(
            Instant::Infinity.saturating_sub(Duration::MAX),
            Instant::Infinity
        );
        assert!(matches!(
            Instant::from_unix_micros(i64::MIN).saturating_add(secs(0)),
            Instant::At(_)
        ));
    }

    #[test]
    fn since_is_none_backwards_and_for_infinities() {
        assert_eq!(NOON.saturating_add(secs(5)).since(NOON), Some(secs(5)));
        assert_eq!(NOON.since(NOON.saturating_add(secs(5))), None);
        assert_eq!(Instant::Infinity.since(NOON), None);
    }

    #[test]
    fn an_instant_is_serialized_as_text() {
        assert_eq!(
            serde_json::to_string(&Instant::Infinity).unwrap(),
            "\"infinity\""
        );
        assert_eq!(
            serde_json::to_string(&NOON).unwrap(),
            "\"2026-11-30T12:00:00.000000Z\""
        );
    }

    proptest! {
        #[test]
        fn every_binary_value_round_trips_and_renders(a: i64, b: i64, seconds: u64) {
            let this = Instant::from_pg_micros(a);
            let other = Instant::from_pg_micros(b);
            prop_assert_eq!(this.to_pg_micros(), a);
            prop_assert_eq!(this.cmp(&other), a.cmp(&b));

            let _ = this.rfc3339();
            let _ = this.rfc3339_local();
            let _ = this.relative_to(other);
            let _ = this.relative_exactly(other);
            let _ = this.saturating_add(secs(seconds));
            let _ = this.saturating_sub(secs(seconds));
        }

        #[test]
        fn the_calendar_agrees_with_chrono(
            micros in -62_135_596_800_000_000_i64..253_402_300_799_999_999,
        ) {
            let expected = DateTime::from_timestamp_micros(micros).unwrap();
            prop_assert_eq!(
                Instant::from_unix_micros(micros).rfc3339(),
                expected.to_rfc3339_opts(SecondsFormat::Micros, true)
            );
        }
    }
}
