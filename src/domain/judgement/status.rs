//! The HTTP-like status in an error text.

/// Reason phrases that mark the preceding number as a status.
const PHRASES: [&str; 23] = [
    "bad request",
    "unauthorized",
    "payment required",
    "forbidden",
    "not found",
    "method not allowed",
    "request timeout",
    "conflict",
    "gone",
    "precondition failed",
    "payload too large",
    "unprocessable",
    "locked",
    "too many requests",
    "internal server error",
    "not implemented",
    "bad gateway",
    "service unavailable",
    "gateway timeout",
    "too early",
    "card declined",
    "slow down",
    "backend fetch failed",
];

/// Words that introduce a status, ignoring spaces, quotes and punctuation.
const INTRODUCTIONS: [&str; 11] = [
    "status",
    "status code",
    "statuscode",
    "status_code",
    "http",
    "http/1.1",
    "http/2",
    "http error",
    "response code",
    "returned",
    "does not indicate success",
];

/// gRPC codes and their HTTP equivalents.
const GRPC: [(&str, u16); 13] = [
    ("unavailable", 503),
    ("deadlineexceeded", 504),
    ("resourceexhausted", 429),
    ("invalidargument", 400),
    ("failedprecondition", 412),
    ("outofrange", 400),
    ("unauthenticated", 401),
    ("permissiondenied", 403),
    ("notfound", 404),
    ("alreadyexists", 409),
    ("aborted", 409),
    ("unimplemented", 501),
    ("internal", 500),
];

/// How many characters before a number are examined.
const BEFORE: usize = 40;

/// Finds a status from 400 to 599 in the first of the lower-case messages that has one.
///
/// A number only counts after words such as `status code`, or before its reason phrase.
pub(super) fn status(messages: &[String]) -> Option<u16> {
    messages.iter().find_map(|message| in_message(message))
}

fn in_message(lower: &str) -> Option<u16> {
    let bytes = lower.as_bytes();
    let word = |at: usize| bytes.get(at).is_some_and(|byte| byte.is_ascii_alphanumeric() || *byte == b'_');
    let number = |at: usize| {
        let standing = !word(at.wrapping_sub(1)) && !word(at + 3);
        let digits =
            lower.get(at..at + 3).filter(|digits| digits.bytes().all(|byte| byte.is_ascii_digit()))?;
        let status = digits.parse().ok().filter(|status| (400..600).contains(status) && standing)?;
        // A decimal point or a separator makes it a part of another number.
        let part = |byte: Option<&u8>, next: Option<&u8>| {
            matches!(byte, Some(b'.' | b',')) && next.is_some_and(u8::is_ascii_digit)
        };
        let before = at.checked_sub(1).and_then(|at| bytes.get(at));
        let farther = at.checked_sub(2).and_then(|at| bytes.get(at));
        if part(bytes.get(at + 3), bytes.get(at + 4)) || part(before, farther) {
            return None;
        }
        (introduced(lower, at) || followed(&lower[at + 3..])).then_some(status)
    };
    let of_http = bytes.iter().enumerate().filter(|(_, byte)| matches!(byte, b'4' | b'5'));
    of_http.map(|(at, _)| at).find_map(number).or_else(|| of_grpc(lower))
}

fn introduced(lower: &str, at: usize) -> bool {
    let from = (at.saturating_sub(BEFORE)..at).find(|from| lower.is_char_boundary(*from)).unwrap_or(at);
    let before = lower[from..at].trim_end_matches([' ', ':', '=', '(', '"', '\'', '[', '#']);
    // Allow a verb in between, as in `status code is 503`.
    let before =
        before.strip_suffix(" is").or_else(|| before.strip_suffix(" was")).unwrap_or(before).trim_end();
    INTRODUCTIONS.iter().any(|words| {
        before
            .strip_suffix(words)
            .is_some_and(|rest| !rest.ends_with(|c: char| c.is_ascii_alphanumeric() && *words == "http"))
    })
}

fn followed(after: &str) -> bool {
    let after = after.trim_start_matches([' ', ':', '(', '-', ')']);
    PHRASES.iter().any(|phrase| after.starts_with(phrase))
}

/// Maps a gRPC code such as `StatusCode="Unavailable"` to its HTTP status.
fn of_grpc(lower: &str) -> Option<u16> {
    let (_, after) = lower.split_once("statuscode=\"")?;
    let name = after.split('"').next()?;
    GRPC.iter().find(|(code, _)| *code == name).map(|(_, status)| *status)
}
