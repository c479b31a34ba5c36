//! The facts about a failure that the rules classify.

use std::rc::Rc;

use super::{JudgementLimits, status};
use crate::base::instant::Instant;
use crate::domain::failure_reason::FailureReason;
use crate::domain::signature::{self, ErrorSignature, signature};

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
    /// The exception types in the error text, innermost first.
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
        let chain = error.map(signature::parse_exceptions).unwrap_or_default();
        let messages: Rc<[String]> = chain
            .iter()
            .map(|(_, message)| message.to_ascii_lowercase())
            .collect();
        let status = chain
            .iter()
            .zip(&*messages)
            .find_map(|((exception_type, _), message)| {
                status::find_status(*exception_type, message)
            });

        let mut exceptions = Vec::new();
        for exception_type in chain
            .into_iter()
            .filter_map(|(exception_type, _)| exception_type)
        {
            if !exceptions.contains(&exception_type) {
                exceptions.push(exception_type);
            }
        }

        Self {
            message_type: None,
            reason: None,
            attempts: None,
            error,
            status,
            exception_messages: messages,
            exception_types: exceptions,
            signature: error.and_then(signature),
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

    /// Finds an exception with one of these names. A name with a dot is fully qualified.
    pub(super) fn find_exception(&self, names: &[&str]) -> Option<&'a str> {
        self.exception_types.iter().copied().find(|exception_type| {
            names.contains(exception_type) || names.contains(&simple_name(exception_type))
        })
    }
}

/// The last part of a type's name, without generic parameters.
pub(super) fn simple_name(exception_type: &str) -> &str {
    let last = exception_type
        .rsplit(['.', '+'])
        .next()
        .unwrap_or(exception_type);
    last.split('`').next().unwrap_or(last)
}
