//! Amounts of money as exact decimals. A sum that overflows is `None` rather than a wrong number.
//!
//! An amount has no currency, so callers must keep currencies apart.

use std::fmt;
use std::str::FromStr;

use rust_decimal::Decimal;

/// A decimal number with the digits that it was written with. `12.50` prints as `12.50`, and equals
/// `12.5`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Amount(Decimal);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a decimal number of at most 28 digits")]
pub struct InvalidAmount;

impl Amount {
    pub const ZERO: Self = Self(Decimal::ZERO);

    /// The sum, with as many decimal places as the more precise of the two. Returns `None` if that
    /// takes more than about 28 digits, where `Decimal` would round.
    pub fn checked_add(self, other: Self) -> Option<Self> {
        let scale = self.0.scale().max(other.0.scale());
        let mut sum = self.0.checked_add(other.0)?;
        sum.rescale(scale);
        (sum.scale() == scale).then_some(Self(sum))
    }

    pub fn exceeds(self, other: Self) -> bool {
        self.0 > other.0
    }

    pub fn is_positive(self) -> bool {
        self.exceeds(Self::ZERO)
    }
}

impl FromStr for Amount {
    type Err = InvalidAmount;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // `Decimal` would skip underscores.
        match Decimal::from_str_exact(text.trim()) {
            Ok(value) if !text.contains('_') => Ok(Self(value)),
            _ => Err(InvalidAmount),
        }
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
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
            "9999999999999999999999999999",
        ] {
            assert_eq!(amount(text).to_string(), text);
        }

        assert_eq!(amount("+.5").to_string(), "0.5");
        assert_eq!(amount("-0.00").to_string(), "0.00");
        assert_eq!(amount("7.").to_string(), "7");
    }

    #[test]
    fn invalid_decimals_are_refused() {
        for text in [
            "", "-", ".", "1e3", "12,50", "NaN", "Infinity", "$5", "1.2.3", "1_0", "٣",
        ] {
            assert_eq!(text.parse::<Amount>(), Err(InvalidAmount), "{text}");
        }

        assert_eq!("1".repeat(40).parse::<Amount>(), Err(InvalidAmount));
    }

    #[test]
    fn amounts_are_compared_by_value() {
        for (left, right, are_equal) in [
            ("12.5", "12.50", true),
            ("0", "-0.00", true),
            ("100", "1", false),
            ("1", "1.01", false),
        ] {
            assert_eq!(amount(left) == amount(right), are_equal, "{left} {right}");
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
        assert_eq!(sum("0.00", "5").as_deref(), Some("5.00"));
        assert_eq!(sum("-1.5", "1.5").as_deref(), Some("0.0"));
        let max = Decimal::MAX.to_string();
        assert_eq!(sum(&max, "1"), None);
        assert_eq!(sum(&max, "0.1"), None);
    }

    proptest! {
        #[test]
        fn parsing_never_panics(text in any::<String>()) {
            let _ = text.parse::<Amount>();
        }

        #[test]
        fn display_and_parse_round_trip(digits: i64, scale in 0_u32..=28) {
            let original = Amount(Decimal::new(digits, scale));
            prop_assert_eq!(original.to_string().parse::<Amount>(), Ok(original));
        }
    }
}
