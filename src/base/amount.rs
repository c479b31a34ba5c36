//! Amounts of money as exact decimals. A sum that overflows is `None` rather than a wrong number.
//!
//! An amount has no currency, so callers must keep currencies apart.

use std::fmt;
use std::str::FromStr;

/// A decimal number with the digits that it was written with: `12.50` stays `12.50`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Amount {
    /// The digits as an integer, without the decimal point.
    digits: i128,
    /// The number of decimal places.
    scale: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidAmount {
    #[error("not a decimal number")]
    NotDecimal,
    #[error("more than 38 digits")]
    TooLong,
}

impl Amount {
    pub const ZERO: Self = Self {
        digits: 0,
        scale: 0,
    };

    /// The sum, with as many decimal places as the more precise of the two. Returns `None` on
    /// overflow, at about 38 digits.
    pub fn checked_add(self, other: Self) -> Option<Self> {
        let scale = self.scale.max(other.scale);
        let digits = self
            .digits_at_scale(scale)?
            .checked_add(other.digits_at_scale(scale)?)?;
        Some(Self { digits, scale })
    }

    /// Compares by value: `12.5` equals `12.50`.
    pub fn eq_by_value(self, other: Self) -> bool {
        self.normalized() == other.normalized()
    }

    /// Whether this amount is greater than `other`. Returns `false` if the difference overflows.
    pub fn exceeds(self, other: Self) -> bool {
        let negated = Self {
            digits: -other.digits,
            ..other
        };
        self.checked_add(negated).is_some_and(Self::is_positive)
    }

    pub fn is_positive(self) -> bool {
        self.digits > 0
    }

    /// The same value without trailing zeros after the point.
    fn normalized(mut self) -> Self {
        while self.scale > 0 && self.digits % 10 == 0 {
            self.digits /= 10;
            self.scale -= 1;
        }
        self
    }

    fn digits_at_scale(self, scale: u32) -> Option<i128> {
        self.digits
            .checked_mul(10_i128.checked_pow(scale - self.scale)?)
    }
}

impl FromStr for Amount {
    type Err = InvalidAmount;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text = text.trim();
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let is_all_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        let is_empty = whole.is_empty() && fraction.is_empty();
        if is_empty || !is_all_digits(whole) || !is_all_digits(fraction) {
            return Err(InvalidAmount::NotDecimal);
        }

        let magnitude: i128 = format!("{whole}{fraction}")
            .parse()
            .map_err(|_| InvalidAmount::TooLong)?;
        let digits = if text.starts_with('-') {
            -magnitude
        } else {
            magnitude
        };
        let scale = u32::try_from(fraction.len()).map_err(|_| InvalidAmount::TooLong)?;
        Ok(Self { digits, scale })
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scale = self.scale as usize;
        let digits = format!("{:0>width$}", self.digits.unsigned_abs(), width = scale + 1);
        let (whole, fraction) = digits.split_at(digits.len() - scale);
        let sign = if self.digits < 0 { "-" } else { "" };
        if fraction.is_empty() {
            write!(f, "{sign}{whole}")
        } else {
            write!(f, "{sign}{whole}.{fraction}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn amount(text: &str) -> Amount {
        text.parse().unwrap()
    }

    #[test]
    fn an_amount_keeps_its_digits() {
        for text in [
            "0",
            "12.50",
            "-0.05",
            "0.00",
            "99999999999999999999999999999999999999",
        ] {
            assert_eq!(amount(text).to_string(), text);
        }

        assert_eq!(amount("+.5").to_string(), "0.5");
        assert_eq!(amount("7.").to_string(), "7");
    }

    #[test]
    fn invalid_decimals_are_refused() {
        for text in [
            "", "-", ".", "1e3", "12,50", "NaN", "Infinity", "$5", "1.2.3", "٣",
        ] {
            assert_eq!(
                text.parse::<Amount>(),
                Err(InvalidAmount::NotDecimal),
                "{text}"
            );
        }

        assert_eq!(
            "1".repeat(40).parse::<Amount>(),
            Err(InvalidAmount::TooLong)
        );
    }

    #[test]
    fn amounts_are_compared_by_value() {
        for (left, right, are_equal) in [
            ("12.5", "12.50", true),
            ("0", "-0.00", true),
            ("100", "1", false),
            ("1", "1.01", false),
        ] {
            assert_eq!(
                amount(left).eq_by_value(amount(right)),
                are_equal,
                "{left} {right}"
            );
        }

        assert!(amount("0.01").is_positive());
        assert!(!amount("0.00").is_positive());
        assert!(!amount("-1").is_positive());
    }

    #[test]
    fn a_sum_is_exact_or_none_on_overflow() {
        let sum = |a: &str, b: &str| amount(a).checked_add(amount(b)).map(|sum| sum.to_string());
        assert_eq!(sum("0.1", "0.2").as_deref(), Some("0.3"));
        assert_eq!(sum("10", "-0.005").as_deref(), Some("9.995"));
        let max = i128::MAX.to_string();
        assert_eq!(sum(&max, "1"), None);
        assert_eq!(sum(&max, "0.1"), None);
    }

    proptest! {
        #[test]
        fn parsing_never_panics(text in any::<String>()) {
            let _ = text.parse::<Amount>();
        }

        #[test]
        fn display_and_parse_round_trip(digits: i64, scale in 0_u32..60) {
            let original = Amount { digits: digits.into(), scale };
            prop_assert_eq!(original.to_string().parse::<Amount>(), Ok(original));
        }
    }
}
