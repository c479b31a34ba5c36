//! Classification rules from the configuration. A rule matches if all its conditions do, and a
//! condition matches if any of its values does.

use std::fmt;
use std::str::FromStr;

use super::rules::limit_retry;
use super::{ErrorCause, FailureCase, Judgement, JudgementLimits, RuleBasis, TriedRule, Verdict};
use crate::base::glob::{Glob, MAX_PATTERN_BYTES};
use crate::base::message_type::MessageType;
use crate::domain::error_text::simple_name;
use crate::domain::failure_reason::FailureReason;
use crate::domain::signature::{ErrorSignature, signature};

/// A configured rule. Conditions without values are ignored.
#[derive(Clone, Debug)]
pub struct ConfiguredRule {
    pub name: String,
    pub verdict: Verdict,
    /// Matched against the message type, or the projection's name for a projection item.
    pub message_types: Vec<Glob>,
    pub reasons: Vec<FailureReason>,
    /// The status in the error text.
    pub statuses: Vec<StatusCondition>,
    /// An exception type in the error text.
    pub exceptions: Vec<ExceptionName>,
    pub error_contains: Vec<String>,
    pub error_matches: Vec<ErrorPattern>,
    pub signatures: Vec<ErrorSignature>,
}

/// A status or a class of statuses: `402`, `4xx`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusCondition {
    Exact(u16),
    /// All statuses that begin with this digit.
    Class(u16),
}

impl FromStr for StatusCondition {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match (text, text.parse()) {
            ("4xx", _) => Ok(Self::Class(4)),
            ("5xx", _) => Ok(Self::Class(5)),
            (_, Ok(status @ 400..600)) => Ok(Self::Exact(status)),
            _ => Err("invalid status; expected 400 to 599, 4xx or 5xx".to_owned()),
        }
    }
}

impl StatusCondition {
    fn matches(self, status: u16) -> bool {
        match self {
            Self::Exact(expected) => expected == status,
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
    fn matches(&self, exception_type: &str) -> bool {
        self.0.matches(exception_type) || self.0.matches(simple_name(exception_type))
    }
}

/// The size limit of a compiled pattern. Matching time grows with the compiled size, and nested
/// counts such as `(.{0,200}){0,200}` multiply that size.
const MAX_COMPILED_BYTES: usize = 256 * 1024;

/// A regular expression that always runs in linear time.
#[derive(Clone, Debug)]
pub struct ErrorPattern(regex_lite::Regex);

impl FromStr for ErrorPattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.len() > MAX_PATTERN_BYTES {
            return Err(format!(
                "a pattern cannot be longer than {MAX_PATTERN_BYTES} bytes"
            ));
        }

        regex_lite::RegexBuilder::new(text)
            .size_limit(MAX_COMPILED_BYTES)
            .build()
            .map(Self)
            .map_err(|error| format!("invalid regular expression: {error}"))
    }
}

impl fmt::Display for ErrorPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.as_str())
    }
}

impl ConfiguredRule {
    /// Whether the rule has no conditions.
    pub fn is_empty(&self) -> bool {
        self.message_types.is_empty()
            && self.reasons.is_empty()
            && self.statuses.is_empty()
            && self.exceptions.is_empty()
            && self.error_contains.is_empty()
            && self.error_matches.is_empty()
            && self.signatures.is_empty()
    }

    pub fn basis(&self) -> RuleBasis {
        let reads_reason = !self.error_contains.is_empty()
            || !self.error_matches.is_empty()
            || !self.statuses.is_empty();
        if self.signatures.is_empty() || reads_reason {
            RuleBasis::Configured
        } else {
            RuleBasis::Signature
        }
    }

    pub(super) fn evaluate(&self, case: &FailureCase<'_>, limits: JudgementLimits) -> TriedRule {
        let (judgement, about) = match self.first_mismatch(case) {
            Some(condition) => (None, format!("different {condition}")),
            None => (Some(self.judgement(case, limits)), String::new()),
        };

        TriedRule {
            rule: self.name.clone(),
            is_configured: true,
            judgement,
            description: about,
        }
    }

    /// The judgement on a case that matches all conditions.
    fn judgement(&self, case: &FailureCase<'_>, limits: JudgementLimits) -> Judgement {
        let why = "all of its conditions match".to_owned();
        // A configured retry ends at the deadline, like any other.
        let (verdict, why) = match self.verdict {
            Verdict::Retry => limit_retry(case, limits, why),
            verdict => (verdict, why),
        };

        Judgement {
            verdict,
            cause: ErrorCause::of_recognized(verdict),
            rule: self.name.clone(),
            why,
            basis: self.basis(),
            attempts_used_up: case.attempts_used_up(limits),
        }
    }

    /// Whether `error` meets the `error_contains` condition.
    pub(super) fn meets_error_contains(&self, error: &str) -> bool {
        self.error_contains
            .iter()
            .any(|part| error.contains(part.as_str()))
    }

    /// Whether `error` meets the `error_matches` condition.
    pub(super) fn meets_error_matches(&self, error: &str) -> bool {
        self.error_matches
            .iter()
            .any(|pattern| pattern.0.is_match(error))
    }

    /// Returns the configuration key of the first condition that does not match.
    fn first_mismatch(&self, case: &FailureCase<'_>) -> Option<&'static str> {
        let message_type = case.message_type.map(MessageType::new);
        if is_unmet(&self.message_types, |pattern| {
            message_type.is_some_and(|name| name.matches(pattern))
        }) {
            return Some("message_type");
        }
        if is_unmet(&self.reasons, |reason| case.reason == Some(*reason)) {
            return Some("reason");
        }
        if is_unmet(&self.statuses, |condition| {
            case.status.is_some_and(|status| condition.matches(status))
        }) {
            return Some("status");
        }
        if is_unmet(&self.exceptions, |name| {
            case.exception_types
                .iter()
                .any(|exception_type| name.matches(exception_type))
        }) {
            return Some("exception");
        }
        if !self.error_contains.is_empty()
            && !case
                .error
                .is_some_and(|error| self.meets_error_contains(error))
        {
            return Some("error_contains");
        }
        if !self.error_matches.is_empty()
            && !case
                .error
                .is_some_and(|error| self.meets_error_matches(error))
        {
            return Some("error_matches");
        }
        if is_unmet(&self.signatures, |wanted| {
            case.error.and_then(signature) == Some(*wanted)
        }) {
            return Some("signature");
        }
        None
    }
}

/// Whether a condition fails: it has values, and none of them matches.
fn is_unmet<T>(values: &[T], matches: impl Fn(&T) -> bool) -> bool {
    !values.is_empty() && !values.iter().any(matches)
}
