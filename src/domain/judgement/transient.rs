//! Finds the evidence that an error is transient.

use super::{FailureCase, phrases};
use crate::domain::error_text::claims_during_outage;
use crate::domain::failure_reason::FailureReason as Reason;

const TRANSIENT_REASONS: [Reason; 4] = [
    Reason::STREAM_VERSION_CONFLICT,
    Reason::TRANSPORT_NOT_READY,
    Reason::TRANSPORT_EXCEPTION,
    Reason::THROTTLED,
];
const TRANSIENT_EXCEPTIONS: [&str; 20] = [
    "TimeoutException",
    "TimeoutRejectedException",
    "TaskCanceledException",
    "OperationCanceledException",
    "SocketException",
    "BrokerUnreachableException",
    "AlreadyClosedException",
    "ServiceBusCommunicationException",
    "TransportNotReadyException",
    "RedisConnectionException",
    "RedisTimeoutException",
    "HttpIOException",
    "ConcurrencyException",
    "DBConcurrencyException",
    "DbUpdateConcurrencyException",
    "OptimisticConcurrencyException",
    "ThrottlingException",
    "RateLimiterRejectedException",
    "BrokenCircuitException",
    "IsolatedCircuitException",
];
/// Clients throw these for any failure. Most are transient, but the text may show a mistake.
const CLIENT_EXCEPTIONS: [&str; 6] = [
    "HttpRequestException",
    "WebException",
    "IOException",
    "OperationInterruptedException",
    "ServiceBusException",
    "NpgsqlException",
];
const SMTP_EXCEPTIONS: [&str; 4] = [
    "SmtpException",
    "SmtpCommandException",
    "SmtpFailedRecipientException",
    "SmtpFailedRecipientsException",
];
/// Trouble with connections, load, concurrency, a restart or a failover.
const TRANSIENT_SQLSTATES: [&str; 8] = [
    "08", "25006", "40001", "40P01", "53", "55P03", "57014", "57P0",
];

pub(super) fn is_transient(case: &FailureCase<'_>) -> bool {
    find_transient_evidence(case).is_some()
}

/// Whether a call timed out, or the other side was unavailable. Whatever else the error says then
/// is a consequence.
pub(super) fn shows_outage(case: &FailureCase<'_>) -> bool {
    matches!(case.status, Some(408 | 502..=504))
        || case
            .find_exception(&["TimeoutException", "TimeoutRejectedException"])
            .is_some()
}

/// Providers report an account without credit as a rate limit or as a declined payment.
pub(super) fn find_exhausted_account(case: &FailureCase<'_>) -> Option<&'static str> {
    if shows_outage(case) {
        return None;
    }
    if case.status == Some(429)
        && let Some(phrase) = case.find_phrase(phrases::LOW_BALANCE)
    {
        return Some(phrase);
    }
    case.find_phrase(phrases::NO_CREDIT)
}

/// The status outranks the exception, and both outrank the reason.
pub(super) fn find_transient_evidence(case: &FailureCase<'_>) -> Option<String> {
    if let Some(claims) = case.error.and_then(claims_during_outage) {
        return Some(format!(
            "it was claimed {claims} times without an error, so the broker was probably down"
        ));
    }
    // An SMTP reply looks like an HTTP status, but its classes mean the opposite.
    if let Some(reply) = find_temporary_smtp_reply(case) {
        return Some(format!("SMTP reply {reply}"));
    }
    // Payment providers add "try again later" to final declines too.
    let is_declined = case.find_phrase(phrases::DECLINED).is_some() && !shows_outage(case);
    if is_declined || find_exhausted_account(case).is_some() {
        return None;
    }
    match case.status {
        // The other side doesn't support the request.
        Some(501 | 505) => return None,
        Some(status @ (408 | 429 | 500..)) => return Some(format!("status {status}")),
        // AWS, Google and GitHub throttle with these.
        Some(400 | 403) => return case.find_phrase(phrases::THROTTLED).map(str::to_owned),
        Some(_) => return None,
        None => {}
    }

    // The regular expression would time out on the same input again.
    let is_regex_timeout = case.find_exception(&["RegexMatchTimeoutException"]);
    if is_regex_timeout.is_some() || find_mistake(case).is_some() {
        return None;
    }

    let from_error_text = case
        .find_exception(&TRANSIENT_EXCEPTIONS)
        .or_else(|| case.find_exception(&CLIENT_EXCEPTIONS))
        .or_else(|| find_transient_text(case));
    if let Some(evidence) = from_error_text {
        return Some(evidence.to_owned());
    }

    case.reason
        .filter(|reason| TRANSIENT_REASONS.contains(reason))
        .map(|reason| reason.to_string())
}

/// Finds a mistake in the configuration or the request, in an error that only its type makes look
/// transient.
pub(super) fn find_mistake(case: &FailureCase<'_>) -> Option<String> {
    let exception = case.find_exception(&CLIENT_EXCEPTIONS)?;
    let phrase = case.find_phrase(phrases::MISTAKE)?;

    let has_other_evidence = case.status.is_some()
        || case.find_exception(&TRANSIENT_EXCEPTIONS).is_some()
        || find_transient_text(case).is_some();
    (!has_other_evidence).then(|| format!("{exception} with `{}`", phrase.trim()))
}

pub(super) fn find_transient_text<'c>(case: &FailureCase<'c>) -> Option<&'c str> {
    case.find_sqlstate(&TRANSIENT_SQLSTATES)
        .or_else(|| case.find_phrase(phrases::TRANSIENT))
        .or_else(|| case.find_phrase(phrases::THROTTLED))
        .or_else(|| find_shutdown(case))
}

/// Recognizes a message that was still running when its host shut down. Any other disposed object
/// may well be a bug.
fn find_shutdown(case: &FailureCase<'_>) -> Option<&'static str> {
    case.find_phrase(&["cannot access a disposed object"])?;
    let text = case.error?;
    let host_objects = ["IServiceProvider'", "LoggerFactory'", "DataSource'"];
    let is_host_disposed = host_objects.iter().any(|name| text.contains(name));
    is_host_disposed.then_some("an object that was disposed at shutdown")
}

fn find_temporary_smtp_reply<'c>(case: &'c FailureCase<'_>) -> Option<&'c str> {
    // A reply code or an enhanced status code. Only the first counts, because an address or an id
    // may follow.
    let is_code = |word: &&str| match word.as_bytes() {
        [b'4' | b'5', b'0'..=b'5', b'0'..=b'9'] => true,
        [b'4' | b'5', b'.', b'0'..=b'7', b'.', detail @ ..] => {
            !detail.is_empty() && detail.iter().all(u8::is_ascii_digit)
        }
        _ => false,
    };

    case.find_exception(&SMTP_EXCEPTIONS)?;
    let messages = case.exception_messages.iter();
    let mut words = messages.flat_map(|message| message.split([' ', '-']));
    words.find(is_code).filter(|code| code.starts_with('4'))
}
