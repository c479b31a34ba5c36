//! Parses times and durations as an operator types them.
//!
//! Callers pass in the current time. A time without an offset is local, and callers can report how
//! it was resolved. Errors are fragments that follow "invalid value: " and say what to write
//! instead.

use std::str::FromStr;
use std::time::Duration;

use chrono::{
    DateTime, Datelike, Days, Local, MappedLocalTime, NaiveDate, NaiveDateTime, NaiveTime,
    TimeDelta, TimeZone,
};

use super::instant::Instant;
use super::text::contains_control;

/// The range that RFC 3339 can express: 0000-01-01 to the last microsecond of 9999.
const FIRST: Instant = Instant::from_unix_micros(-62_167_219_200_000_000);
const LAST: Instant = Instant::from_unix_micros(253_402_300_799_999_999);

/// The hint for text that is not a time.
const FORMS: &str = "use local time (`22:00`, `yesterday`, `2026-12-22 22:00`), \
                     `2026-12-22T21:00:00Z`, `2h ago` or `+2h`";

const SKIPPED: &str =
    "this local time is skipped by a clock change; use another time, or add a UTC offset";

/// Parses a past or future TIME: RFC 3339 with an offset, `now`, `+2h` (also `in 2h`), `2h ago`, or
/// a local time such as `2026-12-22 22:00`, `2026-12-22` or `yesterday 22:00`.
///
/// Rejects `infinity`, which never comes, and a bare `22:00`, which could be past or future.
pub fn parse_time(text: &str, now: Instant) -> Result<Instant, String> {
    typed(text)?.at(now)
}

/// Like [`parse_time`], for a future time: `22:00` means its next occurrence.
pub fn parse_coming_time(text: &str, now: Instant) -> Result<Instant, String> {
    typed(text)?.on(Day::Next).at(now)
}

fn typed(text: &str) -> Result<TypedTime, String> {
    if is_endless(text) {
        return Err("the time can't be infinite; use a finite time such as `+2h`".to_owned());
    }
    text.parse()
}

/// A TIME as it was typed, before it is compared with a clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TypedTime {
    At(Instant),
    Ahead(Duration),
    Ago(Duration),
    /// A wall-clock time.
    Local(Day, NaiveTime),
}

/// The day of a local time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Day {
    Date(NaiveDate),
    Yesterday,
    Today,
    Tomorrow,
    /// The day of the time's most recent occurrence.
    Last,
    /// The day of its next occurrence.
    Next,
    /// No day was given.
    Unsaid,
}

impl TypedTime {
    /// Resolves the time relative to `now`.
    ///
    /// Fails if it is outside the years 0000 to 9999, ambiguous, or skipped by a clock change.
    pub fn at(self, now: Instant) -> Result<Instant, String> {
        if let Self::Local(day, time) = self {
            let local = on_day(day, time, now).ok_or_else(|| {
                let time = time.format("%H:%M");
                format!(
                    "ambiguous time; use `today {time}`, `yesterday {time}` or `tomorrow {time}`"
                )
            })?;

            return match Local.from_local_datetime(&local) {
                MappedLocalTime::Single(time) => {
                    Ok(Instant::from_unix_micros(time.timestamp_micros()))
                }
                MappedLocalTime::Ambiguous(first, second) => Err(format!(
                    "this local time occurs twice because of a clock change; use `{}` or `{}`",
                    first.to_rfc3339(),
                    second.to_rfc3339()
                )),
                MappedLocalTime::None => Err(SKIPPED.to_owned()),
            };
        }

        let time = self.saturated(now);
        let fits = matches!(self, Self::At(_)) || (FIRST..=LAST).contains(&time);

        // A saturated time must not reach the database.
        if fits {
            Ok(time)
        } else {
            Err("out of range; the year must be between 0000 and 9999".to_owned())
        }
    }

    /// Fails if this is a local time that a clock change skips.
    pub fn refuse_skipped(self, now: Instant) -> Result<(), String> {
        let Self::Local(day, time) = self else {
            return Ok(());
        };
        match on_day(day, time, now).map(|local| Local.from_local_datetime(&local)) {
            Some(MappedLocalTime::None) => Err(SKIPPED.to_owned()),
            _ => Ok(()),
        }
    }

    /// Like [`at`](Self::at), but clamps to the supported range.
    pub fn nearest(self, now: Instant) -> Instant {
        self.saturated(now).clamp(FIRST, LAST)
    }

    /// Supplies the day for a local time that has none.
    #[must_use]
    pub fn on(self, day: Day) -> Self {
        match self {
            Self::Local(Day::Unsaid, time) => Self::Local(day, time),
            said => said,
        }
    }

    fn saturated(self, now: Instant) -> Instant {
        match self {
            Self::At(time) => time,
            Self::Ahead(duration) => now.saturating_add(duration),
            Self::Ago(duration) => now.saturating_sub(duration),
            // When clocks go back, an hour occurs twice and the first is used. A skipped time gets
            // here only if the server and this machine disagree about the date. It then means the
            // first minute after the gap.
            Self::Local(day, time) => {
                let local = on_day(day, time, now).unwrap_or_default();
                let mut later = (0..=24 * 60)
                    .filter_map(|minutes| local.checked_add_signed(TimeDelta::minutes(minutes)));
                let moment = later.find_map(|local| Local.from_local_datetime(&local).earliest());
                moment.map_or(now, |time| {
                    Instant::from_unix_micros(time.timestamp_micros())
                })
            }
        }
    }
}

/// Combines day and time, or returns `None` if no day was given.
fn on_day(day: Day, time: NaiveTime, now: Instant) -> Option<NaiveDateTime> {
    let now = DateTime::from_timestamp_micros(now.unix_micros()?)?
        .with_timezone(&Local)
        .naive_local();
    let today = now.date();
    let before = today.checked_sub_days(Days::new(1))?;
    let after = today.checked_add_days(Days::new(1))?;
    let date = match day {
        Day::Date(date) => date,
        Day::Yesterday => before,
        Day::Today => today,
        Day::Tomorrow => after,
        Day::Last => {
            if time <= now.time() {
                today
            } else {
                before
            }
        }
        Day::Next => {
            if time > now.time() {
                today
            } else {
                after
            }
        }
        Day::Unsaid => return None,
    };

    Some(date.and_time(time))
}

impl FromStr for TypedTime {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = plain(text)?;
        let lower = text.to_ascii_lowercase();
        if lower == "now" {
            return Ok(Self::Ahead(Duration::ZERO));
        }
        if is_endless(text) {
            return Err("an infinite time can't be used as a limit; omit it".to_owned());
        }

        let ahead = text
            .strip_prefix('+')
            .or_else(|| lower.starts_with("in ").then(|| &text[3..]));
        if let Some(duration) = ahead {
            return parse_duration(duration).map(Self::Ahead);
        }
        if lower.ends_with(" ago") {
            return parse_duration(&text[..text.len() - 4]).map(Self::Ago);
        }

        match DateTime::parse_from_rfc3339(text) {
            Ok(time) => Ok(Self::At(Instant::from_unix_micros(time.timestamp_micros()))),
            Err(_) => local(&lower)?.ok_or_else(|| mistake(text)),
        }
    }
}

/// Parses `22:00`, `yesterday`, `2026-12-22` or `2026-12-22 22:00`. A bare day means its start.
/// Fails if ambiguous.
fn local(lower: &str) -> Result<Option<TypedTime>, String> {
    let clock = |text: &str| {
        let formats = ["%H:%M", "%H:%M:%S%.f"];
        formats
            .iter()
            .find_map(|format| NaiveTime::parse_from_str(text.trim(), format).ok())
    };
    if let Some(time) = clock(lower) {
        return Ok(Some(TypedTime::Local(Day::Unsaid, time)));
    }

    let names = [
        ("yesterday", Day::Yesterday),
        ("today", Day::Today),
        ("tomorrow", Day::Tomorrow),
    ];
    let named = names
        .iter()
        .find_map(|(name, day)| Some((*day, lower.strip_prefix(name)?)));
    let Some((day, time)) = named.or(date(lower)?.map(|(date, rest)| (Day::Date(date), rest)))
    else {
        return Ok(None);
    };

    let time = if time.is_empty() {
        Some(NaiveTime::MIN)
    } else {
        time.trim_start_matches(',')
            .strip_prefix([' ', 't'])
            .and_then(clock)
    };

    Ok(time.map(|time| TypedTime::Local(day, time)))
}

/// Parses a leading date, and returns it with the remaining text.
///
/// Accepts `2026-12-22`, `22 Dec 2026`, `22.12.2026` and `12/22/2026`. Fails if day and month could
/// be swapped.
fn date(text: &str) -> Result<Option<(NaiveDate, &str)>, String> {
    let read = |format: &str| {
        let found = NaiveDate::parse_and_remainder(text, format).ok();
        // Reject two-digit years.
        found.filter(|(date, _)| date.year() >= 1_000)
    };

    let sure = [
        "%Y-%m-%d",
        "%Y/%m/%d",
        "%Y.%m.%d",
        "%d %B %Y",
        "%d. %B %Y",
        "%B %d, %Y",
        "%B %d %Y",
    ];
    if let Some(found) = sure.into_iter().find_map(read) {
        return Ok(Some(found));
    }

    for [day_first, month_first] in [
        ["%d.%m.%Y", "%m.%d.%Y"],
        ["%d/%m/%Y", "%m/%d/%Y"],
        ["%d-%m-%Y", "%m-%d-%Y"],
    ] {
        match (read(day_first), read(month_first)) {
            (Some((one, _)), Some((other, _))) if one != other => {
                return Err(format!("ambiguous time; use `{one}` or `{other}`"));
            }
            (None, None) => {}
            (one, other) => return Ok(one.or(other)),
        }
    }

    Ok(None)
}

fn is_endless(text: &str) -> bool {
    let endless = ["infinity", "-infinity", "+infinity", "never", "forever"];
    endless
        .iter()
        .any(|word| text.trim().eq_ignore_ascii_case(word))
}

/// Suggests a correction for an invalid time.
fn mistake(text: &str) -> String {
    if parse_duration(text.trim_start_matches('-')).is_ok() {
        let duration = text.trim_start_matches('-');
        return format!("expected a time, not a duration; use `+{duration}` or `{duration} ago`");
    }
    format!("not a time; {FORMS}")
}

/// Parses a humantime duration: `90s`, `1h 30m`, `2days`. `M` is a month, `m` a minute.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    humantime::parse_duration(plain(text)?)
        .map_err(|_| "not a duration; use a value such as `90s`, `1h 30m` or `2d`".to_owned())
}

fn plain(text: &str) -> Result<&str, String> {
    let text = text.trim();
    if text.is_empty() {
        return Err("empty".to_owned());
    }
    if contains_control(text) {
        return Err("contains a control character".to_owned());
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const NOW: Instant = Instant::from_unix_micros(1_796_040_000_000_000);

    fn shown(text: &str) -> Result<String, String> {
        parse_time(text, NOW).map(Instant::rfc3339)
    }

    #[test]
    fn all_forms_are_read() {
        for (text, expected) in [
            ("2026-11-30T12:00:00Z", "2026-11-30T12:00:00.000000Z"),
            ("2026-11-30T14:00:00.5+02:00", "2026-11-30T12:00:00.500000Z"),
            ("2026-11-30 12:00:00Z", "2026-11-30T12:00:00.000000Z"),
            ("NOW", "2026-11-30T12:00:00.000000Z"),
            ("+2h", "2026-11-30T14:00:00.000000Z"),
            ("+ 1h 30m", "2026-11-30T13:30:00.000000Z"),
            ("in 2h", "2026-11-30T14:00:00.000000Z"),
            ("2h ago", "2026-11-30T10:00:00.000000Z"),
            (" 1d 1s Ago ", "2026-11-29T11:59:59.000000Z"),
            // The case of a unit counts: a month is 30.44 days.
            ("+1M", "2026-12-30T22:33:36.000000Z"),
            ("+1m", "2026-11-30T12:01:00.000000Z"),
        ] {
            assert_eq!(shown(text).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn each_mistake_says_what_to_write() {
        for (text, part) in [
            ("infinity", "can't be infinite"),
            ("-infinity", "can't be infinite"),
            ("2h", "use `+2h` or `2h ago`"),
            ("-2h", "use `+2h` or `2h ago`"),
            ("22:00", "use `today 22:00`, `yesterday 22:00`"),
            ("24:00", "not a time"),
            (
                "12/01/2026",
                "ambiguous time; use `2026-01-12` or `2026-12-01`",
            ),
            (
                "03.04.2026 10:00",
                "ambiguous time; use `2026-04-03` or `2026-03-04`",
            ),
            ("22.12.26", "`22:00`, `yesterday`, `2026-12-22 22:00`"),
            ("10pm", "not a time"),
            ("yesterdays", "not a time"),
            ("2026-02-30T00:00:00Z", "not a time"),
            ("+soon", "not a duration"),
            ("ago", "not a time"),
            ("", "empty"),
            ("+2h\0", "control character"),
            ("+900000000y", "out of range"),
            ("900000y ago", "out of range"),
        ] {
            let error = shown(text).unwrap_err();
            assert!(error.contains(part), "{text}: {error}");
        }
    }

    #[test]
    fn a_time_without_an_offset_is_local() {
        // NOW in the local time zone.
        let here = DateTime::from_timestamp_micros(1_796_040_000_000_000)
            .unwrap()
            .with_timezone(&Local);
        let shown = |time: Instant| {
            let time = DateTime::from_timestamp_micros(time.unix_micros().unwrap()).unwrap();
            time.with_timezone(&Local)
                .format("%Y-%m-%d %H:%M:%S")
                .to_string()
        };

        let day = |days: i64| (here.date_naive() + chrono::TimeDelta::days(days)).to_string();
        for (text, expected) in [
            ("2026-12-22", "2026-12-22 00:00:00".to_owned()),
            ("2026-12-22 22:00", "2026-12-22 22:00:00".to_owned()),
            ("2026-12-22T22:00:07", "2026-12-22 22:00:07".to_owned()),
            ("22.12.2026 22:00", "2026-12-22 22:00:00".to_owned()),
            ("12/22/2026", "2026-12-22 00:00:00".to_owned()),
            ("04.04.2026", "2026-04-04 00:00:00".to_owned()),
            ("2026/12/22 9:30", "2026-12-22 09:30:00".to_owned()),
            ("22 Dec 2026, 22:00", "2026-12-22 22:00:00".to_owned()),
            ("December 22, 2026", "2026-12-22 00:00:00".to_owned()),
            ("Yesterday", format!("{} 00:00:00", day(-1))),
            ("yesterday 9:30", format!("{} 09:30:00", day(-1))),
            ("today 22:00", format!("{} 22:00:00", day(0))),
            ("tomorrow", format!("{} 00:00:00", day(1))),
        ] {
            assert_eq!(parse_time(text, NOW).map(shown), Ok(expected), "{text}");
        }

        let minute = chrono::TimeDelta::minutes(1);
        let past =
            |day| move |text: &str| text.parse::<TypedTime>().unwrap().on(day).at(NOW).unwrap();
        let [before, after] =
            [here - minute, here + minute].map(|time| time.format("%H:%M").to_string());
        assert!(
            past(Day::Last)(&before) < NOW
                && NOW.since(past(Day::Last)(&before)).unwrap().as_secs() < 120
        );
        assert!(past(Day::Last)(&after) < NOW && parse_coming_time(&before, NOW).unwrap() > NOW);
        assert!(
            parse_coming_time(&after, NOW)
                .unwrap()
                .since(NOW)
                .unwrap()
                .as_secs()
                < 120
        );
    }

    #[test]
    fn durations_are_humantime() {
        assert_eq!(parse_duration("90s"), Ok(Duration::from_secs(90)));
        assert_eq!(parse_duration("1h 30m"), Ok(Duration::from_secs(5_400)));
        assert!(parse_duration("90").is_err());
        assert!(parse_duration("-1s").is_err());
        assert!(parse_duration("1h\u{1b}").is_err());
    }

    proptest! {
        #[test]
        fn any_text_is_read_or_refused(text in any::<String>()) {
            let _ = parse_time(&text, NOW);
            let _ = parse_duration(&text);
        }

        #[test]
        fn any_text_of_the_right_characters_is_read_or_refused(text in "[+-]?[0-9a-zA-Zäµ: .T-]{0,30}( ago)?") {
            let _ = parse_time(&text, NOW);
        }
    }
}
