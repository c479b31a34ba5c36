//! Lower-case message fragments that classify an error. They are more specific than a status or an
//! exception type, so most of them outrank those.

/// An earlier attempt may have succeeded.
pub(super) const DUPLICATE: &[&str] = &[
    "duplicate key",
    "duplicatekey",
    "duplicate entry",
    "unique constraint",
    "unique index violation",
    "unique index constraint",
    "entityalreadyexists",
    "already captured",
    "already_captured",
    "already been captured",
    "already charged",
    "already been charged",
    "already paid",
    "already been paid",
    "already refunded",
    "already_refunded",
    "already been refunded",
    "already processed",
    "already been processed",
];

/// In an answer that refuses a request, these words are enough to suspect a duplicate.
pub(super) const REFUSED_AS_DUPLICATE: &[&str] = &["already", "duplicate"];

/// The service's own account with a provider has run out of credit.
pub(super) const NO_CREDIT: &[&str] = &[
    "insufficient_quota",
    "no credit left",
    "no credits",
    "out of credit",
    "insufficient credits",
    "credits exceeded",
    "balance is too low",
    "balance_insufficient",
    "billing_hard_limit",
];

/// These could also be about a customer, unless they come with status 429.
pub(super) const LOW_BALANCE: &[&str] = &[
    "insufficient balance",
    "insufficient credit",
    "enough credit",
    "no credit",
    "billing details",
];

/// A parser was given input in another format, such as a gateway's error page. A stored
/// message is always JSON, so this is not about the message.
pub(super) const OTHER_FORMAT: &[&str] = &[
    "'<' is an invalid start",
    "path: $ | linenumber: 0 | bytepositioninline: 0.",
    "does not contain any json tokens",
    "while parsing value: <",
    "path '', line 0, position 0",
    "dtd is prohibited",
];

/// The other side declined the request for a business reason. The phrases that give that reason
/// come first, because they are the better evidence.
pub(super) const DECLINED: &[&str] = &[
    "insufficient funds",
    "insufficient_funds",
    "do not honor",
    "do_not_honor",
    "card declined",
    "card was declined",
    "payment declined",
    "payment was declined",
];

/// The message is too large for its broker, or a stored document can't be read, so retrying cannot
/// help.
pub(super) const UNREADABLE: &[&str] = &[
    "messagesizeexceeded",
    "message size too large",
    "is larger than configured max size",
    "is larger than max size",
    "is larger than the broker",
    "message is too large",
    "frame_too_large",
    "serialized envelope is ",
    "stored form unreadable at ",
];

/// A lease ran out. A dead letter has only this text to tell, because it loses the row's reason.
pub(super) const NO_OUTCOME: &[&str] = &["ended without a reported outcome"];

/// The body of a projection item's event was deleted.
pub(super) const BODY_MISSING: &[&str] = &["event body missing", "event body is missing"];

/// A queue, permission, certificate or component is missing, forbidden or broken.
pub(super) const BROKEN: &[&str] = &[
    "messagingentitynotfound",
    "messagingentitydisabled",
    "(unauthorizedaccess)",
    "not_found - no ",
    "access_refused",
    "precondition_failed - inequivalent",
    "put token failed",
    "remote certificate is invalid",
    "remote certificate was rejected",
    "certificate has expired",
    "access to the path '",
    "could not load file or assembly",
    "unable to resolve service for type",
    "a receptor interceptor denied ",
];

/// Transient errors.
pub(super) const TRANSIENT: &[&str] = &[
    "timeout expired",
    "network timeout",
    "timed out",
    "connection refused",
    "connection reset",
    "reset before headers",
    "temporarily unavailable",
    "transport unavailable",
    "too many connections",
    "deadlock victim",
    "try again later",
    "retry later",
    "please retry",
    "optimistic concurrency",
    "concurrency conflict",
];

/// The other side limits the rate of requests.
pub(super) const THROTTLED: &[&str] = &[
    "too many requests",
    "rate limit",
    "rate exceeded",
    "throttled",
    "throttling",
];

/// A client complains about its configuration, or about the request that it was given.
pub(super) const MISTAKE: &[&str] = &[
    " must ",
    " requires ",
    " is required",
    "not supported",
    "not allowed",
    "invalid uri",
    "invalid request uri",
    "no password",
    "no ssl enabled",
    "configured maximum",
    "malformed",
];
