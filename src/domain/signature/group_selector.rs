//! Selects a group of errors by its whole key, or by the digits that a terminal shows.

use std::fmt;
use std::str::FromStr;

use super::{ErrorGroupKey, signature};

/// How many of a signature's 16 digits its short form has.
const SHORT_DIGITS: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GroupSelector {
    Whole(ErrorGroupKey),
    /// The first half of a signature.
    Short(u32),
}

impl GroupSelector {
    pub fn short(key: ErrorGroupKey) -> Self {
        match key.0 {
            Some(signature) => Self::Short((signature.0 >> u32::BITS) as u32),
            None => Self::Whole(key),
        }
    }

    /// Whether any of `selectors` selects the group of this error.
    pub fn any_selects(selectors: &[Self], error: Option<&str>) -> bool {
        let key = ErrorGroupKey(error.and_then(signature));
        selectors.contains(&Self::Whole(key)) || selectors.contains(&Self::short(key))
    }
}

impl fmt::Display for GroupSelector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Whole(key) => key.fmt(f),
            Self::Short(digits) => f.pad(&format!("{digits:08x}")),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected the 8 or 16 digits that `dlq groups` shows, or `none`")]
pub struct InvalidGroup;

impl FromStr for GroupSelector {
    type Err = InvalidGroup;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text = text.trim();
        if text.len() == SHORT_DIGITS && text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            let digits = u32::from_str_radix(text, 16).map_err(|_| InvalidGroup)?;
            return Ok(Self::Short(digits));
        }
        text.parse().map(Self::Whole).map_err(|_| InvalidGroup)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_printed_forms_select_their_group_and_no_other() {
        for error in [Some("System.TimeoutException: no answer"), None] {
            let key = ErrorGroupKey(error.and_then(signature));

            for printed in [key.to_string(), GroupSelector::short(key).to_string()] {
                assert!(key.to_string().starts_with(&printed));
                let selectors = [printed.parse().unwrap()];
                assert!(GroupSelector::any_selects(&selectors, error));
                assert!(!GroupSelector::any_selects(
                    &selectors,
                    Some("another error")
                ));
            }
        }
    }

    #[test]
    fn other_lengths_are_refused() {
        for text in ["", "9390fec", "9390fec22", "+390fec2"] {
            assert_eq!(text.parse::<GroupSelector>(), Err(InvalidGroup));
        }
    }
}
