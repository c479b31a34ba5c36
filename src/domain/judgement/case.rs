//! The facts about a failure that the rules classify.

use std::rc::Rc;

use super::JudgementLimits;
use super::transient::is_transient;
use crate::base::instant::Instant;
use crate::domain::error_text::{DotNetException, ErrorText, simple_name, status};
use crate::domain::failure_reason::FailureReason;
use crate::domain::signature::{ErrorSignature, signature};

/// The state of a dependency's circuit breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CircuitBreaker {
    /// All calls pass.
    Closed,
    /// Single trial calls pass.
    HalfOpen,
    /// No calls pass, until this time if it is known.
    Open(Option<Instant>),
}

/// An error with its context. Unknown values are `None`, and no rule matches on them.
#[derive(Clone, Debug)]
pub struct FailureCase<'a> {
    /// The message type, or the projection's name for a projection item.
    pub message_type: Option<&'a str>,
    pub reason: Option<FailureReason>,
    /// How often the message was tried: a work row's claims, a projection's failures if they are
    /// counted, or a dead letter's attempts.
    pub attempts: Option<i32>,
    pub error: Option<&'a str>,
    /// The exception messages in the error text, in lower case. Many rules search them.
    pub exception_messages: Rc<[String]>,
    /// The HTTP-like status in the error text.
    pub status: Option<u16>,
    /// The SQLSTATE of the PostgreSQL error in the error text.
    pub sqlstate: Option<&'a str>,
    /// The exception types in the error text, innermost first. A standard message counts as its
    /// type.
    pub exception_types: Vec<&'a str>,
    pub signature: Option<ErrorSignature>,
    /// Whether the message is dead-lettered.
    pub is_dead_lettered: bool,
    /// Whether this is an at-most-once message that has already run (facts §3.2).
    pub is_at_most_once: bool,
    /// The attempts of the message's other dead letters that have the same signature.
    pub earlier_attempts: i64,
    pub deadline: Option<Instant>,
    pub breaker: Option<CircuitBreaker>,
    pub now: Instant,
}

impl<'a> FailureCase<'a> {
    /// Creates a case from an error text alone.
    pub fn from_error(error: Option<&'a str>, now: Instant) -> Self {
        let error = error.filter(|text| !text.trim().is_empty());
        let exceptions = error.map_or_else(Vec::new, |text| deciding_exceptions(text, now));

        Self {
            error,
            signature: error.and_then(signature),
            ..Self::from_exceptions(&exceptions, now)
        }
    }

    fn from_exceptions(exceptions: &[DotNetException<'a>], now: Instant) -> Self {
        let messages: Rc<[String]> = exceptions
            .iter()
            .map(|exception| exception.message.to_ascii_lowercase())
            .collect();
        let status = exceptions
            .iter()
            .zip(&*messages)
            .find_map(|(exception, message)| status::find_status(exception.type_name, message));

        let mut exception_types = Vec::new();
        for exception_type in exceptions.iter().filter_map(DotNetException::known_type) {
            if !exception_types.contains(&exception_type) {
                exception_types.push(exception_type);
            }
        }

        Self {
            message_type: None,
            reason: None,
            attempts: None,
            error: None,
            status,
            sqlstate: exceptions.iter().find_map(DotNetException::sqlstate),
            exception_messages: messages,
            exception_types,
            signature: None,
            is_dead_lettered: false,
            is_at_most_once: false,
            earlier_attempts: 0,
            deadline: None,
            breaker: None,
            now,
        }
    }

    /// Returns this case as if the message had failed `extra_repeats` more times with the same
    /// error.
    pub(super) fn with_more_repeats(&self, extra_repeats: i64) -> Self {
        Self {
            earlier_attempts: self.earlier_attempts + extra_repeats,
            ..self.clone()
        }
    }

    /// Counts how often the message failed with this error, across incarnations. Returns `None` if
    /// the error has no signature.
    ///
    /// A row keeps only its last error, so all its attempts count.
    pub fn same_error_count(&self) -> Option<i64> {
        self.signature?;
        Some(i64::from(self.attempts.unwrap_or(1).max(1)) + self.earlier_attempts)
    }

    /// Whether there is anything to judge: a dead letter, a reported failure, or many claims
    /// without a report.
    ///
    /// Reason 99 is the column's default and does not count.
    pub(super) fn has_failed(&self, limits: JudgementLimits) -> bool {
        let has_reported_reason = self
            .reason
            .is_some_and(|reason| reason != FailureReason::UNKNOWN);
        self.is_dead_lettered
            || self.error.is_some()
            || has_reported_reason
            || self.attempts_used_up(limits)
    }

    /// Whether the attempts allowed for a transient error are used up.
    pub(super) fn attempts_used_up(&self, limits: JudgementLimits) -> bool {
        self.attempts >= Some(limits.attempts)
    }

    /// Finds one of the lower-case `phrases` in the exception messages, ignoring case.
    pub(super) fn find_phrase(&self, phrases: &[&'static str]) -> Option<&'static str> {
        phrases.iter().copied().find(|phrase| {
            self.exception_messages
                .iter()
                .any(|message| message.contains(phrase))
        })
    }

    /// The words that show that the request was declined, as the error spells them.
    pub fn quote_rejection(&self) -> Option<&'a str> {
        let phrase = self.find_phrase(super::phrases::DECLINED)?;
        let error = self.error?;
        let start = error.to_ascii_lowercase().find(phrase)?;
        error.get(start..start + phrase.len())
    }

    /// Finds the SQLSTATE of a PostgreSQL error, if it matches one of these states or classes.
    pub(super) fn find_sqlstate(&self, prefixes: &[&str]) -> Option<&'a str> {
        self.sqlstate
            .filter(|state| prefixes.iter().any(|prefix| state.starts_with(prefix)))
    }

    /// Finds an exception with one of these names. A name with a dot is fully qualified.
    pub(super) fn find_exception(&self, names: &[&str]) -> Option<&'a str> {
        self.exception_types.iter().copied().find(|exception_type| {
            names.contains(exception_type) || names.contains(&simple_name(exception_type))
        })
    }
}

/// Lists the exceptions that an error is judged by, innermost first.
///
/// A retry only helps an `AggregateException` if all of its errors are transient. So if some are
/// not, only those count.
fn deciding_exceptions(text: &str, now: Instant) -> Vec<DotNetException<'_>> {
    let error = ErrorText::parse(text);
    let chains: Vec<Vec<DotNetException<'_>>> = error
        .chains
        .iter()
        .map(|chain| chain.exceptions().collect())
        .collect();

    if chains.len() > 1 {
        let (transient, lasting): (Vec<_>, Vec<_>) = chains
            .iter()
            .partition(|chain| is_transient(&FailureCase::from_exceptions(chain, now)));
        if !transient.is_empty() && !lasting.is_empty() {
            // The message of a wrapper repeats those of the transient errors.
            return lasting.into_iter().flatten().copied().collect();
        }
    }

    let wrappers = error.wrappers.into_iter().rev();
    chains.into_iter().flatten().chain(wrappers).collect()
}
