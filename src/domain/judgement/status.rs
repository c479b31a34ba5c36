//! Extracts an HTTP status, or the equivalent of a gRPC code, from an error text.

use super::case::simple_name;

/// Reason phrases that mark the preceding number as a status.
const REASON_PHRASES: [&str; 23] = [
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

/// The resource keys that precede the status in the messages of a trimmed .NET build.
const RESOURCE_KEYS: [&str; 2] = [
    "net_http_message_not_success_statuscode, ",
    "net_http_message_not_success_statuscode_reason, ",
];

/// gRPC codes and their HTTP equivalents.
const GRPC_CODES: [(&str, u16); 13] = [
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

/// How many bytes before a number are examined.
const LOOKBEHIND_BYTES: usize = 40;

/// Finds a status from 400 to 599 in an exception's `message`, which must be in lower case.
///
/// A number only counts after words such as `status code`, before its reason phrase, or where .NET
/// puts it.
pub(super) fn find_status(exception_type: Option<&str>, message: &str) -> Option<u16> {
    message
        .bytes()
        .enumerate()
        .filter(|(_, byte)| matches!(byte, b'4' | b'5'))
        .find_map(|(at, _)| http_status_at(exception_type, message, at))
        .or_else(|| grpc_status(message))
}

/// Parses the status that starts at byte offset `at`, if there is one.
fn http_status_at(exception_type: Option<&str>, message: &str, at: usize) -> Option<u16> {
    let digits = message.get(at..at + 3)?;
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }

    let status = digits
        .parse()
        .ok()
        .filter(|status| (400..600).contains(status))?;
    let before = &message[..at];
    let after = &message[at + 3..];
    if extends_number(before.bytes().rev()) || extends_number(after.bytes()) {
        return None;
    }

    let is_status = is_introduced(message, at)
        || starts_with_reason_phrase(after)
        || is_placed_by_dotnet(exception_type, before, status, after);
    is_status.then_some(status)
}

/// Whether the bytes next to some digits, nearest first, make them part of a word or of another
/// number.
fn extends_number(mut neighbours: impl Iterator<Item = u8>) -> bool {
    match neighbours.next() {
        // A decimal point or a thousands separator, if a digit is on its other side.
        Some(b'.' | b',') => neighbours.next().is_some_and(|byte| byte.is_ascii_digit()),
        Some(byte) => byte.is_ascii_alphanumeric() || byte == b'_',
        None => false,
    }
}

/// Whether one of the [`INTRODUCTIONS`] precedes the number at byte offset `at`.
fn is_introduced(message: &str, at: usize) -> bool {
    let start = (at.saturating_sub(LOOKBEHIND_BYTES)..at)
        .find(|start| message.is_char_boundary(*start))
        .unwrap_or(at);
    let before = message[start..at].trim_end_matches([' ', ':', '=', '(', '"', '\'', '[', '#']);

    // Allow a verb in between, as in `status code is 503`.
    let before = before
        .strip_suffix(" is")
        .or_else(|| before.strip_suffix(" was"))
        .unwrap_or(before)
        .trim_end();

    // `http` only counts as a whole word.
    INTRODUCTIONS.iter().any(|introduction| {
        before.strip_suffix(introduction).is_some_and(|rest| {
            !rest.ends_with(|c: char| c.is_ascii_alphanumeric() && *introduction == "http")
        })
    })
}

/// Recognizes the messages of .NET's HTTP clients by their punctuation, which is the same in every
/// language.
fn is_placed_by_dotnet(
    exception_type: Option<&str>,
    before: &str,
    status: u16,
    after: &str,
) -> bool {
    // Trimmed builds write the key of the message, followed by its arguments.
    if RESOURCE_KEYS.iter().any(|key| before.ends_with(key)) {
        return true;
    }

    // This leaves out port 443, and FTP's 4xx replies, which are transient and also come as a
    // `WebException`.
    let is_http = matches!(status, 400..=418 | 422..=424 | 428 | 429 | 431 | 500..=511);
    if !is_http {
        return false;
    }

    match exception_type.map(simple_name) {
        Some("WebException") => before.ends_with(['(', '（']) && after.starts_with([')', '）']),
        Some("HttpRequestException") => {
            let is_followed_as_expected =
                after.trim_start().starts_with(['(', '（']) || matches!(after, "." | "。");
            before.trim_end().ends_with([':', '：']) && is_followed_as_expected
        }
        _ => false,
    }
}

fn starts_with_reason_phrase(after: &str) -> bool {
    let after = after.trim_start_matches([' ', ':', '(', '-', ')']);
    REASON_PHRASES
        .iter()
        .any(|phrase| after.starts_with(phrase))
}

/// Maps a gRPC code such as `StatusCode="Unavailable"` to its HTTP status.
fn grpc_status(message: &str) -> Option<u16> {
    let (_, after) = message.split_once("statuscode=\"")?;
    let name = after.split('"').next()?;
    GRPC_CODES
        .iter()
        .find(|(code, _)| *code == name)
        .map(|(_, status)| *status)
}

#[cfg(test)]
mod tests {
    use crate::base::instant::Instant;
    use crate::domain::judgement::{FailureCase, Judge, Verdict};

    #[test]
    fn a_rejection_is_recognized_in_any_language() {
        for text in [
            "System.Net.WebException: Der Remoteserver hat einen Fehler zurückgegeben: (400) \
             Ungültige Anforderung.",
            "System.Net.WebException: Удаленный сервер возвратил ошибку: (400) Недопустимый \
             запрос.",
            "System.Net.WebException: net_servererror, (400) Demande incorrecte",
            "System.Net.Http.HttpRequestException: Le code d'état n'indique pas la réussite\u{a0}: \
             400 (Incorrect).",
            "System.Net.Http.HttpRequestException: 响应状态代码不指示成功：400（错误的请求）。",
            "A.PayException: x ---> System.Net.Http.HttpRequestException: \
             応答の状態コードは成功を示していません: 400 (不正)",
            "System.Net.Http.HttpRequestException: net_http_message_not_success_statuscode_reason, \
             400, Bad Request",
            "net_http_message_not_success_statuscode, 400",
        ] {
            let case = FailureCase::from_error(Some(text), Instant::Infinity);
            assert_eq!(case.status, Some(400), "{text}");
            assert_eq!(
                Judge::default().judge(&case).unwrap().verdict,
                Verdict::Compensate,
                "{text}"
            );
        }
    }

    #[test]
    fn other_numbers_in_the_same_places_are_not_statuses() {
        for text in [
            "System.Net.Http.HttpRequestException: Verbindung verweigert: shop.example:443 (TLS)",
            "System.Net.WebException: Der Remoteserver hat einen Fehler zurückgegeben: (450) Datei \
             belegt.",
            "System.Net.WebException: x ---> Shop.StockException: Artikel (404) fehlt",
        ] {
            assert_eq!(
                FailureCase::from_error(Some(text), Instant::Infinity).status,
                None,
                "{text}"
            );
        }
    }
}
