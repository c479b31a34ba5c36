//! Configured rules. A rule matches if all its conditions do, and a condition if any of its values
//! does.

use std::fmt;
use std::str::FromStr;

use super::case::simple;
use super::rules::limit_retry;
use super::{Case, Judgement, Limits, TriedRule, Verdict};
use crate::base::glob::{Glob, MAX_PATTERN_BYTES};
use crate::domain::failure_reason::FailureReason;
use crate::domain::signature::ErrorSignature;

/// A configured rule. Conditions without values are ignored.
#[derive(Clone, Debug)]
pub struct Rule {
    pub name: String,
    pub verdict: Verdict,
    /// The message type, or the perspective of a projection.
    pub message_types: Vec<Glob>,
    pub reasons: Vec<FailureReason>,
    /// The status in the error text.
    pub statuses: Vec<StatusCondition>,
    /// An exception type in the error text.
    pub exceptions: Vec<ExceptionName>,
    pub error_contains: Vec<String>,
    pub error_matches: Vec<Pattern>,
    pub signatures: Vec<ErrorSignature>,
}

/// A status or a class of statuses: `402`, `4xx`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusCondition {
    One(u16),
    /// All statuses that begin with this digit.
    Class(u16),
}

impl FromStr for StatusCondition {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let wrong = || "invalid status; expected 400 to 599, 4xx or 5xx".to_owned();
        match text {
            "4xx" => Ok(Self::Class(4)),
            "5xx" => Ok(Self::Class(5)),
            _ => {
                let number = text.parse().map_err(|_| wrong())?;
                if (400..600).contains(&number) {
                    Ok(Self::One(number))
                } else {
                    Err(wrong())
                }
            }
        }
    }
}

impl StatusCondition {
    fn admits(self, status: u16) -> bool {
        match self {
            Self::One(one) => one == status,
            Self::Class(class) => status / 100 == class,
        }
    }
}

/// A glob for an exception type. Without a dot it matches in any namespace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExceptionName(Glob);

impl FromStr for ExceptionName {
    type Err = <Glob as FromStr>::Err;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse().map(Self)
    }
}

impl ExceptionName {
    fn admits(&self, kind: &str) -> bool {
        self.0.matches(kind) || self.0.matches(simple(kind))
    }
}

/// Matching time grows with the compiled size, and nested counts such as `(.{0,200}){0,200}`
/// multiply that size.
const MAX_COMPILED_BYTES: usize = 256 * 1024;

/// A regular expression that always runs in linear time.
#[derive(Clone, Debug)]
pub struct Pattern(regex_lite::Regex);

impl FromStr for Pattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.len() > MAX_PATTERN_BYTES {
            return Err(format!(
                "a pattern cannot be longer than {MAX_PATTERN_BYTES} bytes"
            ));
        }

        let compiled = regex_lite::RegexBuilder::new(text)
            .size_limit(MAX_COMPILED_BYTES)
            .build();
        compiled
            .map(Self)
            .map_err(|error| format!("invalid regular expression: {error}"))
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.as_str())
    }
}

impl Rule {
    pub fn is_empty(&self) -> bool {
        self.message_types.is_empty()
            && self.reasons.is_empty()
            && self.statuses.is_empty()
            && self.exceptions.is_empty()
            && self.error_contains.is_empty()
            && self.error_matches.is_empty()
            && self.signatures.is_empty()
    }

    pub(super) fn tried(&self, case: &Case<'_>, limits: Limits) -> TriedRule {
        let different = self.different(case);
        let judgement = different.is_none().then(|| {
            let why = "all of its conditions match".to_owned();
            // A configured retry ends at the deadline, like any other.
            let (verdict, why) = match self.verdict {
                Verdict::Retry => limit_retry(case, limits, why),
                verdict => (verdict, why),
            };

            Judgement {
                verdict,
                rule: self.name.clone(),
                why,
                attempts_used_up: case.used_up(limits),
            }
        });

        let about = different.map_or_else(String::new, |what| format!("different {what}"));
        TriedRule {
            rule: self.name.clone(),
            configured: true,
            judgement,
            about,
        }
    }

    pub(super) fn is_contained_in(&self, error: &str) -> bool {
        self.error_contains
            .iter()
            .any(|part| error.contains(part.as_str()))
    }

    pub(super) fn is_matched_by(&self, error: &str) -> bool {
        self.error_matches
            .iter()
            .any(|pattern| pattern.0.is_match(error))
    }

    /// The key of the first condition that does not match.
    fn different(&self, case: &Case<'_>) -> Option<&'static str> {
        let conditions: [(&'static str, bool, bool); 7] = [
            ("message_type", self.message_types.is_empty(), {
                case.message_type
                    .is_some_and(|name| self.message_types.iter().any(|glob| glob.matches(name)))
            }),
            (
                "reason",
                self.reasons.is_empty(),
                case.reason
                    .is_some_and(|reason| self.reasons.contains(&reason)),
            ),
            ("status", self.statuses.is_empty(), {
                case.status
                    .is_some_and(|status| self.statuses.iter().any(|one| one.admits(status)))
            }),
            ("exception", self.exceptions.is_empty(), {
                case.exceptions
                    .iter()
                    .any(|kind| self.exceptions.iter().any(|name| name.admits(kind)))
            }),
            ("error_contains", self.error_contains.is_empty(), {
                case.error.is_some_and(|error| self.is_contained_in(error))
            }),
            ("error_matches", self.error_matches.is_empty(), {
                case.error.is_some_and(|error| self.is_matched_by(error))
            }),
            ("signature", self.signatures.is_empty(), {
                case.signature
                    .is_some_and(|signature| self.signatures.contains(&signature))
            }),
        ];

        conditions
            .into_iter()
            .find(|(_, absent, holds)| !absent && !holds)
            .map(|(key, ..)| key)
    }
}
