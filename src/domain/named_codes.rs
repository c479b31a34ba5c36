//! Integer columns whose values have names. Each type's module lists its own.
//!
//! A newer service may store unknown numbers, so these are kept and never cause an error.

use std::fmt;

/// The names of one integer column.
#[derive(Debug)]
pub(super) struct CodeNames {
    /// The name for a value of this column in error messages, such as `failure reason`.
    pub(super) noun: &'static str,
    /// The prefix for unnamed numbers: `reason` gives `reason-42`.
    pub(super) prefix: &'static str,
    /// Each number with its name in kebab-case.
    pub(super) entries: &'static [(i32, &'static str)],
}

impl CodeNames {
    pub(super) fn name_of(&self, number: i32) -> Option<&'static str> {
        self.entries
            .iter()
            .find(|(code, _)| *code == number)
            .map(|(_, name)| *name)
    }

    pub(super) fn write(&self, number: i32, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.name_of(number) {
            Some(name) => f.pad(name),
            None => f.pad(&format!("{}-{number}", self.prefix)),
        }
    }

    /// Parses a name in any case and with any separators, `prefix-N`, or a bare number.
    pub(super) fn parse(&self, text: &str) -> Result<i32, UnknownName> {
        let text = text.trim();
        let wanted = normalize(text);
        if let Some((number, _)) = self
            .entries
            .iter()
            .find(|(_, name)| normalize(name) == wanted)
        {
            return Ok(*number);
        }

        let lower = text.to_ascii_lowercase();
        let digits = lower
            .strip_prefix(self.prefix)
            .and_then(|rest| rest.strip_prefix('-'))
            .unwrap_or(&lower);

        digits.parse().map_err(|_| UnknownName {
            noun: self.noun,
            names: self.entries.iter().map(|(_, name)| *name).collect(),
        })
    }
}

pub(super) fn normalize(name: &str) -> String {
    name.chars()
        .filter(|c| !matches!(c, '-' | '_' | ' '))
        .map(|c| c.to_ascii_lowercase())
        .collect()
}

/// The error for a name that matches none of a column's values.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a {noun}; allowed: {}, or a number", names.join(", "))]
pub struct UnknownName {
    noun: &'static str,
    names: Vec<&'static str>,
}

/// Implements the conversions for a newtype over a named integer. `$names` is its [`CodeNames`].
macro_rules! numbered {
    ($type:ident, $names:expr) => {
        impl $type {
            /// Wraps any number, whether or not it has a name.
            pub const fn from_i32(number: i32) -> Self {
                Self(number)
            }

            /// Every name, in the order in which they are listed.
            #[allow(dead_code, reason = "some of these values are not valid flags")]
            pub fn names() -> impl Iterator<Item = &'static str> {
                $names.entries.iter().map(|(_, name)| *name)
            }

            pub const fn as_i32(self) -> i32 {
                self.0
            }
        }

        impl std::fmt::Display for $type {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                $names.write(self.0, f)
            }
        }

        impl std::str::FromStr for $type {
            type Err = $crate::domain::named_codes::UnknownName;

            fn from_str(text: &str) -> Result<Self, Self::Err> {
                $names.parse(text).map(Self)
            }
        }

        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }
    };
}
pub(super) use numbered;
