//! Lower-case message fragments that classify an error when neither its status nor its exception
//! type does.

/// The other side declined the request for a business reason.
pub(super) const DECLINED: &[&str] = &[
    "card declined",
    "card was declined",
    "payment declined",
    "payment was declined",
    "insufficient funds",
    "insufficient_funds",
    "do not honor",
    "do_not_honor",
];

/// The message is too large for its broker, so retrying cannot help.
pub(super) const TOO_LARGE: &[&str] = &["messagesizeexceeded"];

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
    "certificate has expired",
    "access to the path '",
    "could not load file or assembly",
    "unable to resolve service for type",
];

/// Transient errors.
pub(super) const TRANSIENT: &[&str] = &[
    "timeout expired",
    "timed out",
    "connection refused",
    "connection reset",
    "reset before headers",
    "temporarily unavailable",
    "too many connections",
    "too many requests",
    "rate limit",
    "deadlock victim",
];
