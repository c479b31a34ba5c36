//! The built-in classification rules. The first match decides.

use super::transient::{
    find_exhausted_account, find_mistake, find_transient_evidence, find_transient_text,
    shows_outage,
};
use super::{
    CircuitBreaker, ErrorCause, FailureCase, Judgement, JudgementLimits, TriedRule, Verdict,
    phrases,
};
use crate::domain::error_text::{
    SEARCH_PATH_ADVICE, is_about_earlier_message, is_rewind_without_search_path,
};
use crate::domain::failure_reason::FailureReason as Reason;

pub struct BuiltInRule {
    /// The rule's name, which scripts may rely on.
    pub name: &'static str,
    /// A one-sentence description without a full stop.
    pub description: &'static str,
    /// Returns the verdict and the reason for it if the rule matches.
    evaluate: fn(&FailureCase<'_>, JudgementLimits) -> Option<(Verdict, String)>,
}

/// The rule that decides if no other one matches.
const LAST_RULE: &str = "unknown";
const REPEATED_RULE: &str = "repeated";

pub static BUILT_IN_RULES: &[BuiltInRule] = &[
    BuiltInRule {
        name: "duplicate",
        description: "a duplicate or a conflict (status 409) may mean that an earlier attempt succeeded",
        evaluate: check_duplicate,
    },
    BuiltInRule {
        name: "event-body-missing",
        description: "a projection item can never run once its event body is deleted",
        evaluate: check_event_body_missing,
    },
    BuiltInRule {
        name: "search-path",
        description: "a rewind in a named schema fails without `Search Path` in the connection string",
        evaluate: check_search_path,
    },
    BuiltInRule {
        name: "unreadable",
        description: "an unreadable or invalid message will fail on every retry",
        evaluate: check_unreadable,
    },
    BuiltInRule {
        name: "declined",
        description: "a declined payment is probably final, unless the error also looks transient",
        evaluate: check_declined,
    },
    BuiltInRule {
        name: "needs-repair",
        description: "a missing dependency, permission or credit keeps failing until someone fixes it",
        evaluate: check_needs_repair,
    },
    BuiltInRule {
        name: "at-most-once",
        description: "an at-most-once message isn't retried, because it may have taken effect",
        evaluate: check_at_most_once,
    },
    BuiltInRule {
        name: "past-deadline",
        description: "a transient error after the deadline",
        evaluate: check_past_deadline,
    },
    BuiltInRule {
        name: "breaker-open",
        description: "a transient error while the circuit breaker is half-open or won't allow \
              calls before the deadline",
        evaluate: check_breaker,
    },
    BuiltInRule {
        name: "out-of-attempts",
        description: "a transient error stays transient when no attempts are left",
        evaluate: check_out_of_attempts,
    },
    BuiltInRule {
        name: "transient",
        description: "timeouts, 408, 429, most 5xx and broker errors are transient",
        evaluate: check_transient,
    },
    BuiltInRule {
        name: "no-outcome",
        description: "no outcome was reported, so it may have taken effect",
        evaluate: check_no_outcome,
    },
    BuiltInRule {
        name: REPEATED_RULE,
        description: "a message that keeps failing with the same error is poison",
        evaluate: check_repeated,
    },
    BuiltInRule {
        name: LAST_RULE,
        description: "no other rule matches",
        evaluate: check_unknown,
    },
];

impl BuiltInRule {
    pub(super) fn try_on(&self, case: &FailureCase<'_>, limits: JudgementLimits) -> TriedRule {
        let rule = self.name.to_owned();
        let judgement = (self.evaluate)(case, limits).map(|(verdict, why)| Judgement {
            verdict,
            cause: self.cause(case, verdict),
            rule: rule.clone(),
            why,
            basis: super::RuleBasis::BuiltIn,
            attempts_used_up: case.attempts_used_up(limits),
        });

        TriedRule {
            rule,
            is_configured: false,
            judgement,
            description: self.description.to_owned(),
        }
    }

    fn cause(&self, case: &FailureCase<'_>, verdict: Verdict) -> ErrorCause {
        // The service's retries take about half an hour, and many outages last longer. So repeats
        // alone say nothing about the cause.
        match self.name {
            LAST_RULE => ErrorCause::Unknown,
            REPEATED_RULE if !case.shows_mistake() => ErrorCause::Unknown,
            _ => ErrorCause::of_recognized(verdict),
        }
    }
}

impl FailureCase<'_> {
    /// Whether the error looks like a mistake in the code or the request.
    fn shows_mistake(&self) -> bool {
        matches!(self.status, Some(400 | 405 | 406 | 411 | 413..=415 | 422))
            || self.find_exception(&BUG_EXCEPTIONS).is_some()
    }

    /// Whether the error suggests a mistake, even vaguely, and nothing suggests an outage.
    pub fn is_unlikely_to_pass(&self) -> bool {
        let is_suspect = self.shows_mistake() || self.find_exception(&VAGUE_EXCEPTIONS).is_some();
        is_suspect && find_transient_evidence(self).is_none()
    }
}

/// Failure reasons that blame the message itself (facts §2).
const UNREADABLE_REASONS: [Reason; 10] = [
    Reason::MESSAGE_PAYLOAD_TOO_LARGE,
    Reason::DERIVED_ID_COLLISION,
    Reason::SERIALIZATION_ERROR,
    Reason::VALIDATION_ERROR,
    Reason::EMPTY_STREAM_ID,
    Reason::MESSAGE_BODY_TOO_LARGE,
    Reason::BODY_CLAIM_INTEGRITY_FAILURE,
    Reason::COMPOSITE_INNER_EVENT_LIMIT_EXCEEDED,
    Reason::COMPOSITE_EXPANSION_FAILURE,
    Reason::POISON_REDELIVERY_LOOP,
];
const UNREADABLE_EXCEPTIONS: [&str; 11] = [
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
/// The exceptions with which .NET reports a mistake in the code.
const BUG_EXCEPTIONS: [&str; 9] = [
    "NullReferenceException",
    "ArgumentNullException",
    "ArgumentOutOfRangeException",
    "IndexOutOfRangeException",
    "InvalidCastException",
    "DivideByZeroException",
    "MissingMethodException",
    "NotImplementedException",
    "NotSupportedException",
];
/// The exceptions that usually mean a mistake, but that libraries also throw for other failures.
const VAGUE_EXCEPTIONS: [&str; 5] = [
    "ArgumentException",
    "ArithmeticException",
    "InvalidOperationException",
    "KeyNotFoundException",
    "OverflowException",
];
const DUPLICATE_EXCEPTIONS: [&str; 4] = [
    "DuplicateMessageException",
    "DuplicateKeyException",
    "DuplicateRequestException",
    "UniqueConstraintException",
];

// SQLSTATEs or their classes, as they appear at the start of PostgreSQL's messages.

/// A duplicate key.
const UNIQUE_VIOLATION: &str = "23505";
/// Invalid data.
const UNREADABLE_SQLSTATES: [&str; 3] = ["22", "23502", "23514"];
/// A missing login, privilege or table.
const MISSING_SQLSTATES: [&str; 4] = ["28", "3D", "3F", "42"];

fn check_duplicate(case: &FailureCase<'_>, _: JudgementLimits) -> Option<(Verdict, String)> {
    let named = case
        .find_exception(&DUPLICATE_EXCEPTIONS)
        .or_else(|| case.find_sqlstate(&[UNIQUE_VIOLATION]));
    let evidence = match named {
        Some(name) => name.to_owned(),
        None if case.status == Some(409) => "status 409".to_owned(),
        // These errors may quote a statement that mentions duplicates.
        None if case.sqlstate.is_some() || shows_outage(case) => return None,
        None if matches!(case.status, Some(400 | 402 | 412 | 422)) => {
            let phrase = case.find_phrase(phrases::REFUSED_AS_DUPLICATE);
            format!(
                "`{}`",
                phrase.or_else(|| case.find_phrase(phrases::DUPLICATE))?
            )
        }
        None => format!("`{}`", case.find_phrase(phrases::DUPLICATE)?),
    };
    Some((
        Verdict::Probe,
        format!("{evidence}: the data may already be stored"),
    ))
}

/// Before 0.8901.0 this failure has no reason code (facts §2), so the error text counts too.
fn check_event_body_missing(
    case: &FailureCase<'_>,
    _: JudgementLimits,
) -> Option<(Verdict, String)> {
    if case.reason != Some(Reason::EVENT_BODY_MISSING)
        && !case.error?.contains("EventBodyMissing")
        && case.find_phrase(phrases::BODY_MISSING).is_none()
    {
        return None;
    }

    let why = "it can never run because the event body is missing; give it up";
    Some((Verdict::Quarantine, why.to_owned()))
}

fn check_search_path(case: &FailureCase<'_>, _: JudgementLimits) -> Option<(Verdict, String)> {
    is_rewind_without_search_path(case.error?).then(|| {
        (
            Verdict::Page,
            SEARCH_PATH_ADVICE.trim_end_matches('.').to_owned(),
        )
    })
}

fn check_unreadable(case: &FailureCase<'_>, _: JudgementLimits) -> Option<(Verdict, String)> {
    let evidence = match case.reason {
        Some(reason) if UNREADABLE_REASONS.contains(&reason) => reason.to_string(),
        _ if case.error.is_some_and(is_about_earlier_message) => return None,
        // The parser has failed on an answer, and not on the message.
        _ if shows_outage(case) || case.find_phrase(phrases::OTHER_FORMAT).is_some() => {
            return None;
        }
        _ => case
            .find_exception(&UNREADABLE_EXCEPTIONS)
            .or_else(|| case.find_sqlstate(&UNREADABLE_SQLSTATES))
            .or_else(|| case.find_phrase(phrases::UNREADABLE))?
            .to_owned(),
    };

    Some((
        Verdict::Quarantine,
        format!("{evidence}: a retry would read the same message"),
    ))
}

fn check_declined(case: &FailureCase<'_>, _: JudgementLimits) -> Option<(Verdict, String)> {
    let may_pass = shows_outage(case) || find_transient_text(case).is_some();
    if may_pass || find_exhausted_account(case).is_some() {
        return None;
    }

    let phrase = case.find_phrase(phrases::DECLINED)?;
    let why = format!("the error contains `{phrase}`");
    Some((Verdict::Compensate, why))
}

fn check_needs_repair(case: &FailureCase<'_>, _: JudgementLimits) -> Option<(Verdict, String)> {
    let why = match case.reason {
        Some(Reason::RECEPTOR_DENIED | Reason::RECEPTOR_QUARANTINED) => Some(
            "a permission check denied this message, and will deny it again until the permission \
             or rule changes",
        ),
        Some(Reason::SECURITY_CONTEXT_REQUIRED) => {
            Some("the service requires a security context, and this message has none")
        }
        Some(Reason::SERIALIZER_REGISTRATION_MISSING) => {
            Some("the service can't read this type until a build that registers it is deployed")
        }
        _ => None,
    };
    if let Some((reason, why)) = case.reason.zip(why) {
        return Some((Verdict::Page, format!("{reason}: {why}")));
    }

    let evidence = match case.status {
        Some(status @ (401 | 403 | 407)) if find_transient_evidence(case).is_none() => {
            format!("status {status}")
        }
        _ => case
            .find_phrase(phrases::BROKEN)
            .or_else(|| case.find_sqlstate(&MISSING_SQLSTATES))
            .or_else(|| find_exhausted_account(case))
            .map(str::to_owned)
            .or_else(|| find_mistake(case))?,
    };

    Some((
        Verdict::Page,
        format!("{evidence}: retrying won't help until someone fixes the cause"),
    ))
}

fn check_at_most_once(case: &FailureCase<'_>, _: JudgementLimits) -> Option<(Verdict, String)> {
    if !case.is_at_most_once {
        return None;
    }

    let evidence = find_transient_evidence(case)?;
    Some((
        Verdict::Probe,
        format!("{evidence}, but it is an at-most-once message"),
    ))
}

fn check_past_deadline(
    case: &FailureCase<'_>,
    limits: JudgementLimits,
) -> Option<(Verdict, String)> {
    if !is_past_deadline(case) {
        return None;
    }

    let evidence = find_transient_evidence(case)?;
    Some((
        limits.after_retries,
        format!("{evidence}, and the deadline has passed"),
    ))
}

fn check_breaker(case: &FailureCase<'_>, limits: JudgementLimits) -> Option<(Verdict, String)> {
    let breaker = case.breaker?;
    let evidence = find_transient_evidence(case)?;
    match (breaker, case.deadline) {
        (CircuitBreaker::HalfOpen, _) => Some((
            Verdict::Probe,
            format!("{evidence}, and the circuit breaker is half-open"),
        )),
        (CircuitBreaker::Open(Some(until)), Some(deadline)) if until >= deadline => Some((
            limits.after_retries,
            format!("{evidence}, and the circuit breaker won't allow calls before the deadline"),
        )),
        _ => None,
    }
}

fn check_out_of_attempts(
    case: &FailureCase<'_>,
    limits: JudgementLimits,
) -> Option<(Verdict, String)> {
    if !case.attempts_used_up(limits) {
        return None;
    }
    check_transient(case, limits)
}

fn check_transient(case: &FailureCase<'_>, limits: JudgementLimits) -> Option<(Verdict, String)> {
    let evidence = find_transient_evidence(case)?;
    Some((
        Verdict::Retry,
        format!("{evidence}{}", describe_attempts(case, limits)),
    ))
}

fn describe_attempts(case: &FailureCase<'_>, limits: JudgementLimits) -> String {
    match case.attempts {
        Some(attempts) if case.attempts_used_up(limits) => {
            format!("; no attempts left after {attempts}")
        }
        Some(attempts) => format!(", {attempts} of {} attempts used", limits.attempts),
        None => String::new(),
    }
}

fn check_repeated(case: &FailureCase<'_>, limits: JudgementLimits) -> Option<(Verdict, String)> {
    let repeat_count = case.same_error_count()?;
    let threshold = limits.same_error;
    if repeat_count < i64::from(threshold) {
        return None;
    }

    let why = format!("attempts with this error: {repeat_count} (poison threshold: {threshold})");
    Some((Verdict::Quarantine, why))
}

fn check_no_outcome(case: &FailureCase<'_>, limits: JudgementLimits) -> Option<(Verdict, String)> {
    let reported_nothing = case.error.is_none()
        && case.reason.is_none_or(|reason| reason == Reason::UNKNOWN)
        && case.attempts_used_up(limits);
    let has_lost_lease = case.reason == Some(Reason::LEASE_EXPIRED)
        || case.find_phrase(phrases::NO_OUTCOME).is_some();

    let why = if has_lost_lease {
        "its lease expired before an outcome was reported"
    } else if reported_nothing {
        "it was claimed repeatedly without reporting a failure"
    } else {
        return None;
    };

    Some((Verdict::Probe, why.to_owned()))
}

fn check_unknown(case: &FailureCase<'_>, _: JudgementLimits) -> Option<(Verdict, String)> {
    let evidence = match (case.error, case.exception_types.first()) {
        (None, _) => "there is no error text",
        (_, Some(exception_type)) => exception_type,
        _ => "the error text contains no known exception or status",
    };
    Some((Verdict::Page, evidence.to_owned()))
}

/// Limits a retry verdict: it ends at the deadline, and never applies to an at-most-once message.
pub(super) fn limit_retry(
    case: &FailureCase<'_>,
    limits: JudgementLimits,
    why: String,
) -> (Verdict, String) {
    if case.is_at_most_once {
        let why = format!("{why}, but it is an at-most-once message");
        (Verdict::Probe, why)
    } else if is_past_deadline(case) {
        let why = format!("{why}, and the deadline has passed");
        (limits.after_retries, why)
    } else if case.attempts_used_up(limits) {
        (Verdict::Retry, why + &describe_attempts(case, limits))
    } else {
        (Verdict::Retry, why)
    }
}

fn is_past_deadline(case: &FailureCase<'_>) -> bool {
    case.deadline.is_some_and(|deadline| deadline <= case.now)
}
