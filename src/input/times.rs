//! Validates timestamps in the unambiguous formats that databases write.

use std::sync::LazyLock;

use regex_lite::Regex;

/// The accepted formats, for error messages.
const ACCEPTED_FORMATS: &str = "`2026-12-22T21:00:00+00:00` or `2026-12-22 21:00:00Z`";

static TIMESTAMP_WITH_OFFSET: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let day = r"\d{4,6}-\d\d-\d\d";
    let time = r"\d\d:\d\d(:\d\d(\.\d+)?)?";
    let offset = r"(Z|[+-]\d\d(:?\d\d)?(:?\d\d)?)";
    Regex::new(&format!("^{day}[T ]{time} ?{offset}( BC)?$")).ok()
});

/// Accepts `infinity`, or a timestamp in year-month-day order with an offset.
pub fn validate_timestamp(text: &str) -> Result<(), String> {
    let has_offset = TIMESTAMP_WITH_OFFSET
        .as_ref()
        .is_some_and(|regex| regex.is_match(text));
    if has_offset || matches!(text, "infinity" | "-infinity") {
        return Ok(());
    }
    Err(format!(
        "'{text}' is an ambiguous time; use {ACCEPTED_FORMATS}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unambiguous_times_are_accepted() {
        for text in [
            "2026-12-16T12:58:49.464733+00:00",
            "2026-12-16 12:58:49.464733+00",
            "2026-12-16 12:58Z",
            "2026-12-16T12:58:49+05:30",
            "0044-03-15T12:00:00+00:00 BC",
            "294276-12-31T23:59:59.999999+00:00",
            "infinity",
            "-infinity",
        ] {
            assert_eq!(validate_timestamp(text), Ok(()), "{text}");
        }

        for text in [
            "03.04.2026 10:00",
            "12/16/2026 12:58",
            "2026-12-16 12:58:49",
            "2026-12-16",
            "46372.54",
            "",
            "yesterday",
        ] {
            assert!(
                validate_timestamp(text)
                    .unwrap_err()
                    .contains("2026-12-22T21:00:00+00:00"),
                "{text}"
            );
        }
    }
}
