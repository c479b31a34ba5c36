//! What is judged: an error with what is known around it.

use super::{Limits, status};
use crate::domain::failure_reason::FailureReason;
use crate::domain::signature::{self, ErrorSignature, signature, told};
use crate::domain::tools::instant::Instant;

/// Where the breaker of the dependency stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Breaker {
    /// It lets everything through.
    Closed,
    /// It lets single calls through, to see.
    HalfOpen,
    /// It lets nothing through; until when, where that is known.
    Open(Option<Instant>),
}

/// An error with what is known around it. What is not known is `None`, and decides nothing.
#[derive(Clone, Debug)]
pub struct Case<'a> {
    /// The message type; the perspective of a projection.
    pub message_type: Option<&'a str>,
    /// The service's reason.
    pub reason: Option<FailureReason>,
    /// How often it was tried: claims of a work row, failures of a projection that counts them, attempts of a dead letter.
    pub attempts: Option<i32>,
    /// The error text.
    pub error: Option<&'a str>,
    /// The HTTP-like status in it.
    pub status: Option<u16>,
    /// The exception types in it, the innermost first.
    pub exceptions: Vec<&'a str>,
    /// Its signature.
    pub signature: Option<ErrorSignature>,
    /// Whether the message has died of it.
    pub dead: bool,
    /// Whether it may run once only, and has (facts §3.2).
    pub once: bool,
    /// How often other incarnations of the message were tried that ended with the same signature.
    pub before: i64,
    /// When it is too late.
    pub deadline: Option<Instant>,
    /// The breaker of what it calls.
    pub breaker: Option<Breaker>,
    /// What the deadline is compared with.
    pub now: Instant,
}

impl<'a> Case<'a> {
    /// A case of this error text, of which nothing else is known.
    pub fn of(error: Option<&'a str>, now: Instant) -> Self {
        let error = error.filter(|text| !text.trim().is_empty());
        Self {
            message_type: None,
            reason: None,
            attempts: None,
            error,
            status: error.and_then(status::status),
            exceptions: error.map(signature::exception_types).unwrap_or_default(),
            signature: error.and_then(signature),
            dead: false,
            once: false,
            before: 0,
            deadline: None,
            breaker: None,
            now,
        }
    }

    /// How often this message is counted as having failed with this error: its own tries, since a row keeps only its last
    /// error, and those of its other incarnations that ended with the same signature. `None` where the error says nothing.
    pub fn seen(&self) -> Option<i64> {
        self.signature.map(|_| i64::from(self.attempts.unwrap_or(1).max(1)) + self.before)
    }

    /// Whether there is anything to judge: a death, a reported failure, or so many claims without any report. A reason of
    /// 99 is what a row begins with.
    pub(super) fn failed(&self, limits: Limits) -> bool {
        let reported = self.reason.is_some_and(|reason| reason != FailureReason::UNKNOWN);
        self.dead || self.error.is_some() || reported || self.used_up(limits)
    }

    /// Whether it was tried as often as is enough for a transient error.
    pub(super) fn used_up(&self, limits: Limits) -> bool {
        self.attempts >= Some(limits.attempts)
    }

    /// Which of these words its messages have, whatever the case.
    pub(super) fn says(&self, words: &[&'static str]) -> Option<&'static str> {
        let messages: Vec<String> = told(self.error?).into_iter().map(str::to_ascii_lowercase).collect();
        words.iter().copied().find(|words| messages.iter().any(|message| message.contains(words)))
    }

    /// Whether one of its exceptions has one of these names; those with a dot are full ones.
    pub(super) fn threw(&self, names: &[&str]) -> Option<&'a str> {
        let is = |kind: &str| names.iter().any(|name| *name == kind || *name == simple(kind));
        self.exceptions.iter().copied().find(|kind| is(kind))
    }
}

/// The last part of a type's name, without generic parameters.
pub(super) fn simple(kind: &str) -> &str {
    let last = kind.rsplit(['.', '+']).next().unwrap_or(kind);
    last.split('`').next().unwrap_or(last)
}
