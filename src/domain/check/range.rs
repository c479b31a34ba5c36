//! Ranges in the syntax of the Monitoring Plugins: `10`, `10:`, `~:10`, `10:20`, `@10:20`.

use std::fmt;
use std::str::FromStr;

/// An inclusive range. Values outside it alert, or with `@` values inside it.
#[derive(Clone, Debug, PartialEq)]
pub struct ThresholdRange {
    start: f64,
    end: f64,
    /// Whether values inside the range alert, rather than those outside it.
    alerts_inside: bool,
    text_as_written: String,
}

impl ThresholdRange {
    pub fn alerts(&self, value: f64) -> bool {
        self.alerts_inside == (value >= self.start && value <= self.end)
    }

    /// Whether this value and all greater ones alert. Returns `None` if only some of them do.
    pub fn alerts_from(&self, value: f64) -> Option<bool> {
        if value > self.end {
            Some(!self.alerts_inside)
        } else if value >= self.start && self.end == f64::INFINITY {
            Some(self.alerts_inside)
        } else {
            None
        }
    }

    /// How far a value is past the threshold, or `None` if it does not alert.
    pub fn distance(&self, value: f64) -> Option<f64> {
        if !self.alerts(value) {
            return None;
        }

        if self.alerts_inside {
            // Deeper inside is worse. The distance is measured from the nearest finite end.
            Some((value - self.start).min(self.end - value))
        } else {
            Some((self.start - value).max(value - self.end))
        }
    }
}

impl FromStr for ThresholdRange {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text_as_written = text.trim();
        let (alerts_inside, range) = match text_as_written.strip_prefix('@') {
            Some(range) => (true, range),
            None => (false, text_as_written),
        };
        let (start, end) = match range.split_once(':') {
            Some(("~", end)) => (f64::NEG_INFINITY, end),
            Some((start, end)) => (parse_bound(start, 0.0)?, end),
            None if range.is_empty() => return Err(SYNTAX_HINT.to_owned()),
            None => (0.0, range),
        };
        let end = parse_bound(end, f64::INFINITY)?;

        if start > end {
            return Err(format!(
                "the start ({start}) is greater than the end ({end})"
            ));
        }

        Ok(Self {
            start,
            end,
            alerts_inside,
            text_as_written: text_as_written.to_owned(),
        })
    }
}

const SYNTAX_HINT: &str = "use a range such as 10, 10:, ~:10, 10:20 or @10:20";

fn parse_bound(text: &str, default: f64) -> Result<f64, String> {
    if text.is_empty() {
        return Ok(default);
    }

    let is_decimal = text
        .bytes()
        .all(|byte| byte.is_ascii_digit() || matches!(byte, b'.' | b'-' | b'+'));
    text.parse::<f64>()
        .ok()
        .filter(|number| is_decimal && number.is_finite())
        .ok_or_else(|| format!("'{text}' is not a number; {SYNTAX_HINT}"))
}

/// Prints the original text.
impl fmt::Display for ThresholdRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text_as_written)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn range(text: &str) -> ThresholdRange {
        text.parse().unwrap()
    }

    #[test]
    fn ranges_alert_as_in_the_examples_of_the_guidelines() {
        for (text, alerts, silent) in [
            ("10", &[-1.0, 10.1][..], &[0.0, 10.0][..]),
            ("10:", &[9.9, -3.0], &[10.0, 1e12]),
            ("~:10", &[10.1], &[-1e12, 10.0]),
            ("10:20", &[9.0, 21.0], &[10.0, 20.0]),
            ("@10:20", &[10.0, 20.0], &[9.9, 20.1]),
            ("0", &[1.0, -1.0], &[0.0]),
            ("-5:-1", &[-6.0, 0.0], &[-5.0, -1.0]),
            (":10", &[11.0, -1.0], &[0.0]),
            ("@10", &[0.0, 10.0], &[-1.0, 11.0]),
        ] {
            for value in alerts {
                assert!(range(text).alerts(*value), "{text} at {value}");
            }
            for value in silent {
                assert!(!range(text).alerts(*value), "{text} at {value}");
            }
        }
    }

    #[test]
    fn invalid_ranges_are_refused() {
        for text in [
            "", "@", "x", "20:10", "1:2:3", "nan", "inf:", "1e3", "10%", "0x1", "~", "-",
        ] {
            assert!(text.parse::<ThresholdRange>().is_err(), "{text}");
        }
    }

    #[test]
    fn distance_grows_past_the_threshold() {
        assert_eq!(range("10").distance(10.0), None);
        assert!(range("10").distance(12.0) < range("10").distance(13.0));
        assert!(range("10:").distance(9.0) < range("10:").distance(2.0));
        assert!(range("@10:20").distance(11.0) < range("@10:20").distance(15.0));
        assert!(
            range("10").distance(10.0) < range("10").distance(10.5),
            "a value in range is nearer than any that alerts"
        );
    }

    proptest! {
        #[test]
        fn no_text_makes_it_panic(text in any::<String>()) {
            let _ = text.parse::<ThresholdRange>();
        }

        #[test]
        fn an_at_sign_inverts_a_range(
            start in -9_i32..9,
            length in 0_i32..9,
            value in -20_i32..20,
        ) {
            let text = format!("{start}:{}", start + length);
            let inverted = range(&format!("@{text}"));
            prop_assert_ne!(range(&text).alerts(value.into()), inverted.alerts(value.into()));
        }
    }
}
