//! Reads and writes `timestamptz` as [`Instant`], using the raw number, because chrono panics on
//! infinity and on distant years.
//!
//! Only the type's OID is taken from chrono. sqlx has that OID built in, whereas it would query the
//! server for a type that is given by name.

use chrono::{DateTime, Utc};
use serde_json::Value;
use sqlx::encode::IsNull;
use sqlx::error::BoxDynError;
use sqlx::postgres::{
    PgArgumentBuffer, PgHasArrayType, PgTypeInfo, PgValueFormat, PgValueRef, Postgres,
};
use sqlx::{Decode, Encode, Type};

use crate::base::instant::Instant;

impl Type<Postgres> for Instant {
    fn type_info() -> PgTypeInfo {
        <DateTime<Utc> as Type<Postgres>>::type_info()
    }
}

impl PgHasArrayType for Instant {
    fn array_type_info() -> PgTypeInfo {
        <DateTime<Utc> as PgHasArrayType>::array_type_info()
    }
}

impl<'r> Decode<'r, Postgres> for Instant {
    fn decode(value: PgValueRef<'r>) -> Result<Self, BoxDynError> {
        match value.format() {
            PgValueFormat::Binary => {
                let bytes: [u8; 8] = value.as_bytes()?.try_into()?;
                Ok(Self::from_pg_micros(i64::from_be_bytes(bytes)))
            }
            PgValueFormat::Text => {
                Ok(parse(value.as_str()?).ok_or("a timestamp in another format")?)
            }
        }
    }
}

impl Encode<'_, Postgres> for Instant {
    fn encode_by_ref(&self, buffer: &mut PgArgumentBuffer) -> Result<IsNull, BoxDynError> {
        buffer.extend_from_slice(&self.to_pg_micros().to_be_bytes());
        Ok(IsNull::No)
    }
}

/// Formats a time for the JSON image of a row. PostgreSQL accepts no sign before a year, and writes
/// years before 1 as BC.
pub fn to_image_value(at: Instant) -> Value {
    let text = at.to_string();
    if let Some(unsigned) = text.strip_prefix('-')
        && let Some((year, rest)) = unsigned.split_once('-')
        && let Ok(year) = year.parse::<i64>()
    {
        return format!("{:04}-{rest} BC", year + 1).into();
    }
    text.trim_start_matches('+').into()
}

/// Parses a `timestamptz` in the format that every transaction sets: ISO dates, in UTC.
fn parse(text: &str) -> Option<Instant> {
    match text {
        "infinity" => return Some(Instant::Infinity),
        "-infinity" => return Some(Instant::NegInfinity),
        _ => {}
    }

    let (text, is_bc) = match text.strip_suffix(" BC") {
        Some(text) => (text, true),
        None => (text, false),
    };
    let (date, time) = text.strip_suffix("+00")?.split_once(' ')?;
    let (year, date) = date.split_once('-')?;
    let (month, day) = date.split_once('-')?;
    let year: i64 = year.parse().ok()?;

    // The year before 1 is 1 BC.
    let year = if is_bc { 1 - year } else { year };
    Instant::from_date(
        year,
        month.parse().ok()?,
        day.parse().ok()?,
        time.parse().ok()?,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_the_server_writes_them() {
        for (text, micros) in [
            ("2000-01-01 00:00:00+00", 0),
            ("2000-03-01 00:00:00.000001+00", 60 * 86_400_000_000 + 1),
            ("1999-12-31 23:59:59.5+00", -500_000),
            ("2026-11-30 22:07:02.123+00", 849_391_622_123_000),
            ("294276-12-31 23:59:59.999999+00", 9_223_371_331_199_999_999),
            ("0001-01-01 00:00:00+00", -63_082_281_600_000_000),
            ("4714-11-24 00:00:00+00 BC", -211_813_488_000_000_000),
        ] {
            assert_eq!(parse(text), Some(Instant::from_pg_micros(micros)), "{text}");
        }

        assert_eq!(parse("infinity"), Some(Instant::Infinity));
        assert_eq!(parse("-infinity"), Some(Instant::NegInfinity));

        for text in [
            "",
            "2026-11-30",
            "2026-11-30 22:07:02+01",
            "30.11.2026 22:07:02 UTC",
            "x-1-1 0:0:0+00",
        ] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
