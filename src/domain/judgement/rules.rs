//! The built-in rules. The first match decides.

use super::{Breaker, Case, Judgement, Limits, TriedRule, Verdict, phrases};
use crate::base::instant::Instant;
use crate::domain::failure_reason::FailureReason as Reason;

pub struct BuiltIn {
    /// Its name, which scripts may rely on.
    pub name: &'static str,
    /// A one-sentence description without a full stop.
    pub doc: &'static str,
    holds: fn(&Case<'_>, Limits) -> Option<(Verdict, String)>,
}

pub static RULES: &[BuiltIn] = &[
    BuiltIn {
        name: "duplicate",
        doc: "a duplicate isn't poison, because the data may already be stored",
        holds: duplicate,
    },
    BuiltIn {
        name: "event-body-missing",
        doc: "a projection item can never run once its event body is deleted",
        holds: event_body_missing,
    },
    BuiltIn {
        name: "unreadable",
        doc: "an unreadable or invalid message will fail on every retry",
        holds: unreadable,
    },
    BuiltIn {
        name: "declined",
        doc: "a decline (status 402 or a decline message) is final, regardless of retries",
        holds: declined,
    },
    BuiltIn {
        name: "needs-repair",
        doc: "a missing dependency or permission keeps failing until someone fixes it",
        holds: needs_repair,
    },
    BuiltIn {
        name: "at-most-once",
        doc: "an at-most-once message isn't retried, because it may have taken effect",
        holds: at_most_once,
    },
    BuiltIn {
        name: "past-deadline",
        doc: "a transient error after the deadline",
        holds: past_deadline,
    },
    BuiltIn {
        name: "breaker-open",
        doc: "a transient error while the circuit breaker is half-open or won't allow calls before \
              the deadline",
        holds: breaker,
    },
    BuiltIn {
        name: "out-of-attempts",
        doc: "a transient error stays transient when no attempts are left",
        holds: out_of_attempts,
    },
    BuiltIn {
        name: "transient",
        doc: "timeouts, 408, 429, 5xx and broker errors are transient",
        holds: transient,
    },
    BuiltIn {
        name: "no-outcome",
        doc: "no outcome was reported, so it may have taken effect",
        holds: no_outcome,
    },
    BuiltIn {
        name: "repeated",
        doc: "a message that keeps failing with the same error is poison",
        holds: repeated,
    },
    BuiltIn {
        name: "rejected",
        doc: "any other 4xx is a business rejection",
        holds: rejected,
    },
    BuiltIn {
        name: "unknown",
        doc: "no other rule matches",
        holds: unknown,
    },
];

impl BuiltIn {
    pub(super) fn tried(&self, case: &Case<'_>, limits: Limits) -> TriedRule {
        let rule = self.name.to_owned();
        let judgement = (self.holds)(case, limits).map(|(verdict, why)| Judgement {
            verdict,
            rule: rule.clone(),
            why,
            attempts_used_up: case.used_up(limits),
        });

        TriedRule {
            rule,
            configured: false,
            judgement,
            about: self.doc.to_owned(),
        }
    }
}

/// Reasons of the service that say the message itself is at fault (facts §2).
const UNREADABLE_REASONS: [Reason; 8] = [
    Reason::SERIALIZATION_ERROR,
    Reason::VALIDATION_ERROR,
    Reason::EMPTY_STREAM_ID,
    Reason::MESSAGE_BODY_TOO_LARGE,
    Reason::BODY_CLAIM_INTEGRITY_FAILURE,
    Reason::COMPOSITE_INNER_EVENT_LIMIT_EXCEEDED,
    Reason::COMPOSITE_EXPANSION_FAILURE,
    Reason::POISON_REDELIVERY_LOOP,
];
const UNREADABLE: [&str; 11] = [
    "JsonException",
    "JsonReaderException",
    "JsonSerializationException",
    "SerializationException",
    "MessagePackSerializationException",
    "InvalidProtocolBufferException",
    "XmlException",
    "FormatException",
    "ValidationException",
    "DecoderFallbackException",
    "InvalidDataContractException",
];
const TRANSIENT_REASONS: [Reason; 3] = [
    Reason::TRANSPORT_NOT_READY,
    Reason::TRANSPORT_EXCEPTION,
    Reason::THROTTLED,
];
const TRANSIENT: [&str; 21] = [
    "TimeoutException",
    "TimeoutRejectedException",
    "TaskCanceledException",
    "OperationCanceledException",
    "SocketException",
    "HttpRequestException",
    "WebException",
    "IOException",
    "BrokerUnreachableException",
    "AlreadyClosedException",
    "OperationInterruptedException",
    "ServiceBusException",
    "ServiceBusCommunicationException",
    "TransportNotReadyException",
    "RedisConnectionException",
    "RedisTimeoutException",
    "NpgsqlException",
    "HttpIOException",
    "DbUpdateConcurrencyException",
    "BrokenCircuitException",
    "IsolatedCircuitException",
];
const DUPLICATE: [&str; 4] = [
    "DuplicateMessageException",
    "DuplicateKeyException",
    "DuplicateRequestException",
    "UniqueConstraintException",
];
/// SQLSTATEs or their classes, as they appear at the start of PostgreSQL's messages. In order: a
/// duplicate key; invalid data; trouble with connections, load, concurrency, a restart or a
/// failover; a missing login, privilege or table.
const UNIQUE_VIOLATION: &str = "23505";
const UNREADABLE_STATES: [&str; 3] = ["22", "23502", "23514"];
const TRANSIENT_STATES: [&str; 8] = [
    "08", "25006", "40001", "40P01", "53", "55P03", "57014", "57P0",
];
const MISSING_STATES: [&str; 4] = ["28", "3D", "3F", "42"];

fn duplicate(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    let what = case
        .threw(&DUPLICATE)
        .or_else(|| sqlstate(case, &[UNIQUE_VIOLATION]))?;
    Some((
        Verdict::Probe,
        format!("{what}: the data may already be stored"),
    ))
}

/// The number of this failure reason is not known (facts §2), so only the error text decides.
fn event_body_missing(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    let missing =
        case.error?.contains("EventBodyMissing") || case.says(phrases::BODY_MISSING).is_some();
    missing.then(|| {
        (
            Verdict::Quarantine,
            "it can never run because the event body is missing; give it up".to_owned(),
        )
    })
}

fn unreadable(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    let reason = case
        .reason
        .filter(|reason| UNREADABLE_REASONS.contains(reason));
    let what = reason.map(|reason| reason.to_string());
    let thrown = || {
        case.threw(&UNREADABLE)
            .or_else(|| sqlstate(case, &UNREADABLE_STATES))
    };
    let what = what.or_else(|| {
        thrown()
            .or_else(|| case.says(phrases::TOO_LARGE))
            .map(str::to_owned)
    })?;

    Some((
        Verdict::Quarantine,
        format!("{what}: a retry would read the same message"),
    ))
}

fn declined(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    let status = (case.status == Some(402)).then(|| "status 402".to_owned());
    let why = status.or_else(|| {
        case.says(phrases::DECLINED)
            .map(|words| format!("the error contains `{words}`"))
    })?;
    Some((Verdict::Compensate, why))
}

fn needs_repair(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    if let Some(reason @ (Reason::RECEPTOR_DENIED | Reason::RECEPTOR_QUARANTINED)) = case.reason {
        let why = "a permission check denied this message, and will deny it again until the \
                   permission or rule changes";
        return Some((Verdict::Page, format!("{reason}: {why}")));
    }

    let status = case
        .status
        .filter(|status| matches!(status, 401 | 403 | 407));
    let why = status.map(|status| format!("status {status}"));
    let from_error_text = || {
        case.says(phrases::BROKEN)
            .or_else(|| sqlstate(case, &MISSING_STATES))
    };
    let why = why.or_else(|| from_error_text().map(str::to_owned))?;

    Some((
        Verdict::Page,
        format!("{why}: retrying won't help until someone fixes the cause"),
    ))
}

fn at_most_once(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    let what = case.once.then(|| transient_evidence(case))??;
    Some((
        Verdict::Probe,
        format!("{what}, but it is an at-most-once message"),
    ))
}

fn past_deadline(case: &Case<'_>, limits: Limits) -> Option<(Verdict, String)> {
    case.deadline.filter(|deadline| *deadline <= case.now)?;
    let what = transient_evidence(case)?;
    Some((
        limits.after_retries,
        format!("{what}, and the deadline has passed"),
    ))
}

fn breaker(case: &Case<'_>, limits: Limits) -> Option<(Verdict, String)> {
    let breaker = case.breaker?;
    let what = transient_evidence(case)?;
    match (breaker, case.deadline) {
        (Breaker::HalfOpen, _) => Some((
            Verdict::Probe,
            format!("{what}, and the circuit breaker is half-open"),
        )),
        (Breaker::Open(Some(until)), Some(deadline)) if until >= deadline => Some((
            limits.after_retries,
            format!("{what}, and the circuit breaker won't allow calls before the deadline"),
        )),
        _ => None,
    }
}

fn out_of_attempts(case: &Case<'_>, limits: Limits) -> Option<(Verdict, String)> {
    let what = case.used_up(limits).then(|| transient_evidence(case))??;
    Some((Verdict::Retry, format!("{what}{}", tried(case, limits))))
}

fn transient(case: &Case<'_>, limits: Limits) -> Option<(Verdict, String)> {
    let what = transient_evidence(case)?;
    Some((Verdict::Retry, format!("{what}{}", tried(case, limits))))
}

fn tried(case: &Case<'_>, limits: Limits) -> String {
    match case.attempts {
        Some(attempts) if case.used_up(limits) => {
            format!(
                "; no attempts left ({attempts} of {} used)",
                limits.attempts
            )
        }
        Some(attempts) => format!(", {attempts} of {} attempts used", limits.attempts),
        None => String::new(),
    }
}

fn repeated(case: &Case<'_>, limits: Limits) -> Option<(Verdict, String)> {
    // These statuses describe the receiver's state, so repeats do not make the message poison.
    let seen = case
        .seen()
        .filter(|_| !matches!(case.status, Some(404 | 409 | 410)))?;
    let often = seen >= i64::from(limits.same_error);

    often.then(|| {
        (
            Verdict::Quarantine,
            format!(
                "attempts with this error: {seen} (poison threshold: {})",
                limits.same_error
            ),
        )
    })
}

fn rejected(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    let status = case.status.filter(|status| (400..500).contains(status))?;
    Some((Verdict::Compensate, format!("status {status}")))
}

fn no_outcome(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    let expired = case.reason == Some(Reason::LEASE_EXPIRED);
    let silent = case.error.is_none()
        && case.reason.is_none_or(|reason| reason == Reason::UNKNOWN)
        && !case.dead;
    let why = match (expired, silent) {
        (true, _) => "its lease expired before an outcome was reported",
        (_, true) => "it was claimed repeatedly without reporting a failure",
        _ => return None,
    };

    Some((Verdict::Probe, why.to_owned()))
}

fn unknown(case: &Case<'_>, _: Limits) -> Option<(Verdict, String)> {
    let what = match (case.error, case.exceptions.first()) {
        (None, _) => "there is no error text",
        (_, Some(kind)) => kind,
        _ => "the error text contains no known exception or status",
    };
    Some((Verdict::Page, what.to_owned()))
}

/// Limits a retry verdict: it ends at the deadline, and never applies to an at-most-once message.
pub(super) fn limit_retry(case: &Case<'_>, limits: Limits, why: String) -> (Verdict, String) {
    if case.once {
        return (
            Verdict::Probe,
            format!("{why}, but it is an at-most-once message"),
        );
    }

    let late = |deadline: Instant| deadline <= case.now;
    if case.deadline.is_some_and(late) {
        return (
            limits.after_retries,
            format!("{why}, and the deadline has passed"),
        );
    }

    (
        Verdict::Retry,
        if case.used_up(limits) {
            why + &tried(case, limits)
        } else {
            why
        },
    )
}

/// Finds evidence that the error is transient. The status outranks the exception, and both outrank
/// the reason.
fn transient_evidence(case: &Case<'_>) -> Option<String> {
    match case.status {
        Some(408 | 429 | 500..) => return case.status.map(|status| format!("status {status}")),
        Some(_) => return None,
        None => {}
    }

    let thrown = case
        .threw(&TRANSIENT)
        .or_else(|| sqlstate(case, &TRANSIENT_STATES));
    let reason = || {
        case.reason
            .filter(|reason| TRANSIENT_REASONS.contains(reason))
            .map(|reason| reason.to_string())
    };

    thrown
        .or_else(|| case.says(phrases::PASSING))
        .map(str::to_owned)
        .or_else(reason)
}

/// The SQLSTATE of a PostgreSQL error, if it matches one of these states or classes.
fn sqlstate<'c>(case: &Case<'c>, states: &[&str]) -> Option<&'c str> {
    let error = case
        .error
        .filter(|_| case.threw(&["PostgresException"]).is_some())?;
    let at = error.rfind("PostgresException")?;
    let (_, message) = error[at..].split_once(": ")?;

    message
        .get(..5)
        .filter(|state| states.iter().any(|one| state.starts_with(one)))
}
