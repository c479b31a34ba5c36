//! Parses times and durations as an operator types them.
//!
//! Callers pass in the current time. A time without an offset is local, and callers can report how
//! it was resolved. Errors are fragments that follow "invalid value: " and say what to write
//! instead.

use std::str::FromStr;
use std::time::Duration;

use chrono::{
    DateTime, Datelike, Days, FixedOffset, Local, MappedLocalTime, NaiveDate, NaiveDateTime,
    NaiveTime, TimeDelta, TimeZone,
};

use super::instant::Instant;
use super::text::contains_control;

/// The range that RFC 3339 can express: 0000-01-01 to the last microsecond of 9999.
const EARLIEST: Instant = Instant::from_unix_micros(-62_167_219_200_000_000);
const LATEST: Instant = Instant::from_unix_micros(253_402_300_799_999_999);

const MINUTES_PER_DAY: i64 = 24 * 60;

/// The hint for text that is not a time.
const FORMATS_HINT: &str = "use local time (`22:00`, `yesterday`, `2026-12-22 22:00`), \
                     `2026-12-22T21:00:00Z`, `2h ago` or `+2h`";

const SKIPPED_BY_CLOCK_CHANGE: &str =
    "this local time is skipped by a clock change; use another time, or add a UTC offset";

/// Parses a past or future time: `now`, `+2h` (also `in 2h`), `2h ago` (also `now-2h`), or a time
/// such as `2026-12-22 22:00`, `2026-12-22` or `yesterday 22:00`. That is local, unless it ends
/// with `Z`, `UTC` or an offset.
///
/// Rejects `infinity`, which never comes, and a bare `22:00`, which could be past or future.
pub fn parse_time(text: &str, now: Instant) -> Result<Instant, String> {
    parse_finite(text)?.resolve(now)
}

/// Like [`parse_time`], for a future time: `22:00` means its next occurrence.
pub fn parse_future_time(text: &str, now: Instant) -> Result<Instant, String> {
    parse_finite(text)?
        .with_default_day(LocalDay::Next)
        .resolve(now)
}

fn parse_finite(text: &str) -> Result<TimeInput, String> {
    if is_infinite(text) {
        return Err("the time can't be infinite; use a finite time such as `+2h`".to_owned());
    }
    text.parse()
}

/// A parsed time that may still depend on the current time or the local time zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeInput {
    At(Instant),
    Ahead(Duration),
    Ago(Duration),
    /// A wall-clock time.
    Local(LocalDay, NaiveTime),
    /// A wall-clock time at an offset from UTC.
    Zoned(LocalDay, NaiveTime, FixedOffset),
}

/// The day of a local time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LocalDay {
    Date(NaiveDate),
    Yesterday,
    Today,
    Tomorrow,
    /// The day of the time's most recent occurrence.
    Last,
    /// The day of the time's next occurrence.
    Next,
    /// No day was given.
    Unspecified,
}

impl TimeInput {
    /// Resolves the time relative to `now`.
    ///
    /// Fails if it is outside the years 0000 to 9999, ambiguous, or skipped by a clock change.
    pub fn resolve(self, now: Instant) -> Result<Instant, String> {
        if let Self::Local(day, time) = self {
            return resolve_local(day, time, now);
        }
        if let Self::Zoned(LocalDay::Unspecified, ..) = self {
            let hint = "begin it with `today`, `yesterday` or `tomorrow`";
            return Err(format!("ambiguous time; {hint}"));
        }

        // A saturated time must not reach the database.
        let time = self.resolve_saturating(now);
        if matches!(self, Self::At(_)) || (EARLIEST..=LATEST).contains(&time) {
            Ok(time)
        } else {
            Err("out of range; the year must be between 0000 and 9999".to_owned())
        }
    }

    /// Fails if this is a local time that a clock change skips.
    pub fn reject_dst_gap(self, now: Instant) -> Result<(), String> {
        let Self::Local(day, time) = self else {
            return Ok(());
        };
        match to_datetime(day, time, now, &Local).map(|local| Local.from_local_datetime(&local)) {
            Some(MappedLocalTime::None) => Err(SKIPPED_BY_CLOCK_CHANGE.to_owned()),
            _ => Ok(()),
        }
    }

    /// Like [`resolve`](Self::resolve), but clamps to the supported range.
    pub fn resolve_clamped(self, now: Instant) -> Instant {
        self.resolve_saturating(now).clamp(EARLIEST, LATEST)
    }

    /// Supplies the day for a local time that has none.
    #[must_use]
    pub fn with_default_day(self, day: LocalDay) -> Self {
        match self {
            Self::Local(LocalDay::Unspecified, time) => Self::Local(day, time),
            Self::Zoned(LocalDay::Unspecified, time, offset) => Self::Zoned(day, time, offset),
            other => other,
        }
    }

    /// Resolves the time without failing: overflow saturates, and clock changes are tolerated.
    fn resolve_saturating(self, now: Instant) -> Instant {
        match self {
            Self::At(time) => time,
            Self::Ahead(duration) => now.saturating_add(duration),
            Self::Ago(duration) => now.saturating_sub(duration),
            Self::Zoned(day, time, offset) => to_datetime(day, time, now, &offset)
                .and_then(|datetime| offset.from_local_datetime(&datetime).single())
                .map_or(now, |time| {
                    Instant::from_unix_micros(time.timestamp_micros())
                }),
            // When clocks go back, an hour occurs twice and the first is used. A skipped time gets
            // here only if the server and this machine disagree about the date. It then means the
            // first minute after the gap.
            Self::Local(day, time) => {
                let local = to_datetime(day, time, now, &Local).unwrap_or_default();
                (0..=MINUTES_PER_DAY)
                    .filter_map(|minutes| local.checked_add_signed(TimeDelta::minutes(minutes)))
                    .find_map(|local| Local.from_local_datetime(&local).earliest())
                    .map_or(now, |time| {
                        Instant::from_unix_micros(time.timestamp_micros())
                    })
            }
        }
    }
}

/// Fails unless the local time denotes exactly one instant.
fn resolve_local(day: LocalDay, time: NaiveTime, now: Instant) -> Result<Instant, String> {
    let Some(local) = to_datetime(day, time, now, &Local) else {
        let time = time.format("%H:%M");
        return Err(format!(
            "ambiguous time; use `today {time}`, `yesterday {time}` or `tomorrow {time}`"
        ));
    };

    match Local.from_local_datetime(&local) {
        MappedLocalTime::Single(time) => Ok(Instant::from_unix_micros(time.timestamp_micros())),
        MappedLocalTime::Ambiguous(first, second) => Err(format!(
            "this local time occurs twice because of a clock change; use `{}` or `{}`",
            first.to_rfc3339(),
            second.to_rfc3339()
        )),
        MappedLocalTime::None => Err(SKIPPED_BY_CLOCK_CHANGE.to_owned()),
    }
}

/// Combines day and time, or returns `None` if no day was given.
fn to_datetime(
    day: LocalDay,
    time: NaiveTime,
    now: Instant,
    zone: &impl TimeZone,
) -> Option<NaiveDateTime> {
    let now = DateTime::from_timestamp_micros(now.unix_micros()?)?
        .with_timezone(zone)
        .naive_local();
    let today = now.date();
    let yesterday = today.checked_sub_days(Days::new(1))?;
    let tomorrow = today.checked_add_days(Days::new(1))?;

    let date = match day {
        LocalDay::Date(date) => date,
        LocalDay::Yesterday => yesterday,
        LocalDay::Today => today,
        LocalDay::Tomorrow => tomorrow,
        LocalDay::Last if time <= now.time() => today,
        LocalDay::Last => yesterday,
        LocalDay::Next if time > now.time() => today,
        LocalDay::Next => tomorrow,
        LocalDay::Unspecified => return None,
    };
    Some(date.and_time(time))
}

impl FromStr for TimeInput {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = trim_and_validate(text)?;
        let lowercase = text.to_ascii_lowercase();
        if lowercase == "now" {
            return Ok(Self::Ahead(Duration::ZERO));
        }
        if is_infinite(text) {
            return Err("an infinite time can't be used as a limit; omit it".to_owned());
        }

        if let Some(duration) = text.strip_prefix('+') {
            return parse_duration(duration).map(Self::Ahead);
        }
        if lowercase.starts_with("in ") {
            return parse_duration(&text["in ".len()..]).map(Self::Ahead);
        }
        if lowercase.ends_with(" ago") {
            return parse_duration(&text[..text.len() - " ago".len()]).map(Self::Ago);
        }
        if lowercase.starts_with("now-") {
            return parse_duration(&text["now-".len()..]).map(Self::Ago);
        }

        if let Some(time) = parse_standard(text) {
            return Ok(Self::At(Instant::from_unix_micros(time.timestamp_micros())));
        }
        if let Some((day, time)) = parse_wall_clock(&lowercase)? {
            return Ok(Self::Local(day, time));
        }
        if let Some((wall_clock, offset)) = split_offset(&lowercase)
            && let Some((day, time)) = parse_wall_clock(wall_clock)?
        {
            return Ok(Self::Zoned(day, time, offset));
        }
        Err(correction_hint(text))
    }
}

/// Parses RFC 3339, the dates of HTTP and mail, or the milliseconds since 1970 of Grafana's URLs.
fn parse_standard(text: &str) -> Option<DateTime<FixedOffset>> {
    const MILLIS_DIGITS: usize = 13;
    if text.len() == MILLIS_DIGITS && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return DateTime::from_timestamp_millis(text.parse().ok()?).map(DateTime::into);
    }

    // The other names of zones, such as CST, mean different offsets in different countries.
    let has_clear_zone = text.ends_with("GMT") || text.ends_with(|c: char| c.is_ascii_digit());
    match DateTime::parse_from_rfc2822(text) {
        Ok(time) if has_clear_zone => Some(time),
        _ => DateTime::parse_from_rfc3339(text).ok(),
    }
}

/// Splits off a trailing `z`, `utc`, `gmt`, `+02`, `+0200` or `+02:00`.
fn split_offset(lowercase: &str) -> Option<(&str, FixedOffset)> {
    let utc_names = ["z", "utc", "gmt"];
    if let Some(rest) = utc_names
        .iter()
        .find_map(|name| lowercase.strip_suffix(name))
    {
        return Some((rest.trim_end(), FixedOffset::east_opt(0)?));
    }

    let (rest, offset) = lowercase.split_at(lowercase.rfind(['+', '-'])?);
    let offset = match offset.replace(':', "") {
        hours if hours.len() == "+02".len() => hours + "00",
        whole if whole.len() == "+0200".len() => whole,
        _ => return None,
    };

    // `2026-12-22-05` may be a date with an hour, and `09:00-10:00` a range.
    let is_offset = match rest.matches(':').count() {
        0 => false,
        1 => offset.starts_with('+') || rest.ends_with(' '),
        _ => true,
    };
    let has_day = parse_time_of_day(rest).is_none();
    (is_offset && has_day).then_some((rest.trim_end(), offset.parse().ok()?))
}

/// Parses `22:00`, `yesterday`, `2026-12-22` or `2026-12-22 22:00`. A bare day means its start.
/// Fails if ambiguous.
fn parse_wall_clock(lowercase: &str) -> Result<Option<(LocalDay, NaiveTime)>, String> {
    if let Some(time) = parse_time_of_day(lowercase) {
        return Ok(Some((LocalDay::Unspecified, time)));
    }

    let day_names = [
        ("yesterday", LocalDay::Yesterday),
        ("today", LocalDay::Today),
        ("tomorrow", LocalDay::Tomorrow),
    ];
    let named_day = day_names
        .iter()
        .find_map(|(name, day)| Some((*day, lowercase.strip_prefix(name)?)));
    let date = parse_leading_date(lowercase)?.map(|(date, rest)| (LocalDay::Date(date), rest));
    let Some((day, rest)) = named_day.or(date) else {
        return Ok(None);
    };

    let time = if rest.is_empty() {
        Some(NaiveTime::MIN)
    } else {
        rest.trim_start_matches(',')
            .strip_prefix([' ', 't'])
            .and_then(parse_time_of_day)
    };
    Ok(time.map(|time| (day, time)))
}

fn parse_time_of_day(text: &str) -> Option<NaiveTime> {
    // log4net writes a comma before the milliseconds.
    let text = text.trim().replace(',', ".");
    ["%H:%M", "%H:%M:%S%.f", "%I:%M %p", "%I:%M:%S%.f %p"]
        .iter()
        .find_map(|format| NaiveTime::parse_from_str(&text, format).ok())
}

/// Parses a leading date, and returns it with the remaining text.
///
/// Accepts `2026-12-22`, `22 Dec 2026`, `22.12.2026` and `12/22/2026`. Fails if day and month could
/// be swapped.
fn parse_leading_date(text: &str) -> Result<Option<(NaiveDate, &str)>, String> {
    let parse_as = |format: &str| {
        let parsed = NaiveDate::parse_and_remainder(text, format).ok();
        // Reject two-digit years.
        parsed.filter(|(date, _)| date.year() >= 1_000)
    };

    let unambiguous_formats = [
        "%Y-%m-%d",
        "%Y/%m/%d",
        "%Y.%m.%d",
        "%d %B %Y",
        "%d. %B %Y",
        "%B %d, %Y",
        "%B %d %Y",
    ];
    if let Some(parsed) = unambiguous_formats.into_iter().find_map(parse_as) {
        return Ok(Some(parsed));
    }

    for [day_first, month_first] in [
        ["%d.%m.%Y", "%m.%d.%Y"],
        ["%d/%m/%Y", "%m/%d/%Y"],
        ["%d-%m-%Y", "%m-%d-%Y"],
    ] {
        match (parse_as(day_first), parse_as(month_first)) {
            (Some((first, _)), Some((second, _))) if first != second => {
                return Err(format!("ambiguous time; use `{first}` or `{second}`"));
            }
            (None, None) => {}
            (first, second) => return Ok(first.or(second)),
        }
    }

    Ok(None)
}

fn is_infinite(text: &str) -> bool {
    let words = ["infinity", "-infinity", "+infinity", "never", "forever"];
    words
        .iter()
        .any(|word| text.trim().eq_ignore_ascii_case(word))
}

/// Suggests a correction for an invalid time.
fn correction_hint(text: &str) -> String {
    let duration = text.trim_start_matches('-');
    if parse_duration(duration).is_err() {
        return format!("not a time; {FORMATS_HINT}");
    }

    let times = match spell_out_capital_m(duration) {
        Some([minutes, months]) => format!("`+{minutes}`, `+{months}` or `{minutes} ago`"),
        None => format!("`+{duration}` or `{duration} ago`"),
    };
    format!("expected a time, not a duration; use {times}")
}

/// Parses a humantime duration: `90s`, `1h 30m`, `2days`. `M` is a month, `m` a minute.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    humantime::parse_duration(trim_and_validate(text)?)
        .map_err(|_| "not a duration; use a value such as `90s`, `1h 30m` or `2d`".to_owned())
}

/// If a duration has the unit `M`, which people also type for minutes, spells it as minutes and as
/// months.
pub fn spell_out_capital_m(text: &str) -> Option<[String; 2]> {
    let is_unit = |&at: &usize| {
        let follows_number = text[..at]
            .trim_end()
            .ends_with(|c: char| c.is_ascii_digit());
        follows_number && !text[at + 1..].starts_with(char::is_alphabetic)
    };
    let at = text.match_indices('M').map(|(at, _)| at).find(is_unit)?;
    if parse_duration(text).is_err() && text.parse::<TimeInput>().is_err() {
        return None;
    }
    Some(["m", "months"].map(|unit| format!("{}{unit}{}", &text[..at], &text[at + 1..])))
}

fn trim_and_validate(text: &str) -> Result<&str, String> {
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

    fn parse_to_rfc3339(text: &str) -> Result<String, String> {
        parse_time(text, NOW).map(Instant::rfc3339)
    }

    #[test]
    fn all_formats_are_parsed() {
        for (text, expected) in [
            ("2026-11-30T12:00:00Z", "2026-11-30T12:00:00.000000Z"),
            ("2026-11-30T14:00:00.5+02:00", "2026-11-30T12:00:00.500000Z"),
            ("2026-11-30 12:00:00Z", "2026-11-30T12:00:00.000000Z"),
            ("2026-11-30 12:00:00.25+00", "2026-11-30T12:00:00.250000Z"),
            ("2026-11-30 07:00:00-05", "2026-11-30T12:00:00.000000Z"),
            (
                "2026-11-30 17:30:00,5 +05:30",
                "2026-11-30T12:00:00.500000Z",
            ),
            ("11/30/2026 1:00:00 PM +0100", "2026-11-30T12:00:00.000000Z"),
            ("2026-11-30 12:00 UTC", "2026-11-30T12:00:00.000000Z"),
            ("2026-11-30T12:00Z", "2026-11-30T12:00:00.000000Z"),
            ("yesterday 23:30 UTC", "2026-11-29T23:30:00.000000Z"),
            (
                "Mon, 30 Nov 2026 12:00:00 GMT",
                "2026-11-30T12:00:00.000000Z",
            ),
            ("1796040000000", "2026-11-30T12:00:00.000000Z"),
            ("now-6h", "2026-11-30T06:00:00.000000Z"),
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
            assert_eq!(parse_to_rfc3339(text).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn each_error_suggests_a_correction() {
        for (text, part) in [
            ("infinity", "can't be infinite"),
            ("-infinity", "can't be infinite"),
            ("2h", "use `+2h` or `2h ago`"),
            ("30M", "use `+30m`, `+30months` or"),
            ("-2h", "use `+2h` or `2h ago`"),
            ("22:00", "use `today 22:00`, `yesterday 22:00`"),
            ("22:00 UTC", "ambiguous time"),
            ("24:00", "not a time"),
            ("09:00-10:00", "not a time"),
            ("yesterday 09:00-10:00", "not a time"),
            ("2026-12-22-05", "not a time"),
            ("2026-12-22 10:30 CST", "not a time"),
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
            let error = parse_to_rfc3339(text).unwrap_err();
            assert!(error.contains(part), "{text}: {error}");
        }
    }

    #[test]
    fn a_time_without_an_offset_is_local() {
        // NOW in the local time zone.
        let local_now = DateTime::from_timestamp_micros(1_796_040_000_000_000)
            .unwrap()
            .with_timezone(&Local);
        let format_local = |time: Instant| {
            let time = DateTime::from_timestamp_micros(time.unix_micros().unwrap()).unwrap();
            time.with_timezone(&Local)
                .format("%Y-%m-%d %H:%M:%S")
                .to_string()
        };

        let day = |days: i64| (local_now.date_naive() + chrono::TimeDelta::days(days)).to_string();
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
            assert_eq!(
                parse_time(text, NOW).map(format_local),
                Ok(expected),
                "{text}"
            );
        }

        let minute = chrono::TimeDelta::minutes(1);
        let [before, after] =
            [local_now - minute, local_now + minute].map(|time| time.format("%H:%M").to_string());
        let last_occurrence = |text: &str| {
            let input: TimeInput = text.parse().unwrap();
            input.with_default_day(LocalDay::Last).resolve(NOW).unwrap()
        };
        let next_occurrence = |text: &str| parse_future_time(text, NOW).unwrap();

        assert!(last_occurrence(&before) < NOW);
        assert!(NOW.since(last_occurrence(&before)).unwrap().as_secs() < 120);
        assert!(last_occurrence(&after) < NOW);
        assert!(next_occurrence(&before) > NOW);
        assert!(next_occurrence(&after).since(NOW).unwrap().as_secs() < 120);
    }

    #[test]
    fn only_the_unit_m_is_spelled_out() {
        let spellings = ["1h 30m ago", "1h 30months ago"].map(str::to_owned);
        assert_eq!(spell_out_capital_m("1h 30M ago"), Some(spellings));
        for text in [
            "30m",
            "2months",
            "3 May 2026",
            "today 9:30 AM",
            "9:30 GMT",
            "PT30M",
        ] {
            assert_eq!(spell_out_capital_m(text), None, "{text}");
        }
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
        fn parsing_never_panics(text in any::<String>()) {
            let _ = parse_time(&text, NOW);
            let _ = parse_duration(&text);
        }

        #[test]
        fn parsing_text_that_resembles_a_time_never_panics(
            text in "[+-]?[0-9a-zA-Zäµ: .T-]{0,30}( ago)?",
        ) {
            let _ = parse_time(&text, NOW);
        }
    }
}
