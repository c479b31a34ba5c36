//! Extracts an HTTP status, or the equivalent of a gRPC code, from an error text.

use crate::base::text::{find_rare, rare_matches};
use std::ops::Range;

use super::simple_name;

/// Statuses with their reason phrases. Without its spaces, a phrase is the status's name in .NET.
const REASON_PHRASES: [(u16, &str); 28] = [
    (400, "bad request"),
    (401, "unauthorized"),
    (402, "payment required"),
    (402, "card declined"),
    (403, "forbidden"),
    (404, "not found"),
    (405, "method not allowed"),
    (406, "not acceptable"),
    (407, "proxy authentication required"),
    (408, "request timeout"),
    (409, "conflict"),
    (410, "gone"),
    (412, "precondition failed"),
    (413, "payload too large"),
    (413, "request entity too large"),
    (415, "unsupported media type"),
    (422, "unprocessable entity"),
    (422, "unprocessable content"),
    (422, "unprocessable"),
    (423, "locked"),
    (425, "too early"),
    (429, "too many requests"),
    (500, "internal server error"),
    (501, "not implemented"),
    (502, "bad gateway"),
    (503, "service unavailable"),
    (503, "backend fetch failed"),
    (504, "gateway timeout"),
];
/// The phrase with which some services answer both 429 and 503.
const SLOW_DOWN: &str = "slow down";

/// Words that introduce a status, ignoring spaces, quotes and punctuation.
const INTRODUCTIONS: [&str; 15] = [
    r#""error":{"code"#,
    "status",
    "status code",
    "statuscode",
    "status_code",
    "http",
    "http/1.1",
    "http/2",
    "http error",
    "response code",
    "responded with",
    "returned",
    "returned an error",
    "was not expected",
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

/// The punctuation between an introduction and its status.
const SEPARATORS: [char; 8] = [' ', ':', '=', '(', '"', '\'', '[', '#'];

/// Finds a status from 400 to 599 in an exception's `message`, which must be in lower case.
pub fn find_status(exception_type: Option<&str>, message: &str) -> Option<u16> {
    find_number(exception_type, message)
        .and_then(|digits| message[digits].parse().ok())
        .or_else(|| find_grpc_code(message))
        .or_else(|| find_name(exception_type, message))
}

/// Finds the digits of a status in a `message`, which must be in lower case.
///
/// A number only counts after words such as `status code`, before its reason phrase, or where .NET
/// puts it.
pub fn find_number(exception_type: Option<&str>, message: &str) -> Option<Range<usize>> {
    message
        .match_indices(['4', '5'])
        .map(|(at, _)| at..at + 3)
        .find(|digits| is_status(exception_type, message, digits.clone()))
}

fn is_status(exception_type: Option<&str>, message: &str, digits: Range<usize>) -> bool {
    let Some(Ok(status)) = message.get(digits.clone()).map(str::parse) else {
        return false;
    };

    let before = &message[..digits.start];
    let after = &message[digits.end..];
    if extends_number(before.bytes().rev()) || extends_number(after.bytes()) {
        return false;
    }

    is_introduced(message, digits.start)
        || starts_with_reason_phrase(status, after)
        || is_placed_by_dotnet(exception_type, before, status, after)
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
    let before = message[start..at].trim_end_matches(SEPARATORS);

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

fn starts_with_reason_phrase(status: u16, after: &str) -> bool {
    let after = after.trim_start_matches([' ', ':', '(', '-', ')']);
    let is_slow_down = matches!(status, 429 | 503) && after.starts_with(SLOW_DOWN);
    is_slow_down
        || REASON_PHRASES
            .iter()
            .any(|(code, phrase)| *code == status && starts_with_phrase(after, phrase))
}

/// Whether `text` starts with the words of `phrase`, with or without spaces between them.
fn starts_with_phrase(text: &str, phrase: &str) -> bool {
    let rest = phrase.split(' ').try_fold(text, |rest, word| {
        rest.trim_start_matches([' ', '_']).strip_prefix(word)
    });
    rest.is_some_and(|rest| !rest.starts_with(|c: char| c.is_ascii_alphanumeric()))
}

/// Maps a gRPC code such as `StatusCode="Unavailable"` to its HTTP status.
fn find_grpc_code(message: &str) -> Option<u16> {
    const INTRODUCTION: &str = "statuscode=";

    let name = message[find_rare(message, INTRODUCTION)? + INTRODUCTION.len()..]
        .trim_start_matches('"')
        .split(|c: char| !c.is_ascii_alphabetic())
        .next()?;
    GRPC_CODES
        .iter()
        .find(|(code, _)| *code == name)
        .map(|(_, status)| *status)
}

/// Finds a status that is given by name, as in `status code BadRequest`.
fn find_name(exception_type: Option<&str>, message: &str) -> Option<u16> {
    let is_about_http = exception_type.is_some_and(|name| name.contains("Http"));

    for introduction in INTRODUCTIONS {
        for at in rare_matches(message, introduction) {
            let after = &message[at + introduction.len()..];
            let after = after
                .strip_prefix(" is ")
                .or_else(|| after.strip_prefix(" was "))
                .unwrap_or(after)
                .trim_start_matches(SEPARATORS);
            let Some((status, phrase)) = REASON_PHRASES
                .iter()
                .find(|(_, phrase)| starts_with_phrase(after, phrase))
            else {
                continue;
            };

            // An order or a job has a status too, which may be `Locked` or `NotFound`.
            let is_clear = match introduction {
                "status" => is_status_of_request(&message[..at]) && is_dotnet_name(after, phrase),
                "returned" => is_dotnet_name(after, phrase),
                _ => true,
            };
            if is_clear || is_about_http {
                return Some(*status);
            }
        }
    }
    None
}

/// Whether the word `status` after the text `before` is about a request.
fn is_status_of_request(before: &str) -> bool {
    let before = before.trim_end_matches(' ');
    !before.ends_with(char::is_alphabetic)
        || [
            "failed with",
            "http",
            "responded with",
            "response",
            "returned",
        ]
        .iter()
        .any(|words| before.ends_with(words))
}

/// Whether `text` starts with a reason phrase in a form that only a status has.
fn is_dotnet_name(text: &str, phrase: &str) -> bool {
    match text.strip_prefix(phrase) {
        // It is written without spaces.
        None => true,
        Some(rest) => matches!(phrase, "forbidden" | "unauthorized") && !rest.starts_with(' '),
    }
}

#[cfg(test)]
mod tests {
    use crate::base::instant::Instant;
    use crate::domain::judgement::FailureCase;

    #[test]
    fn a_status_is_recognized_in_any_language() {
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
        }
    }

    #[test]
    fn a_status_may_be_given_by_name() {
        for (text, status) in [
            ("Request failed with status code BadRequest", Some(400)),
            ("StatusCode: TooManyRequests, ReasonPhrase: ''", Some(429)),
            ("CRM call failed with status Forbidden", Some(403)),
            ("CRM call failed with status NotFound", Some(404)),
            (
                "The carrier responded with 'Service Unavailable'",
                Some(503),
            ),
            ("Status(StatusCode=Unavailable, Detail=\"\")", Some(503)),
            ("A.HttpRequestException: status Conflict", Some(409)),
            ("The order's status is Locked", None),
            (r#"{"error":{"code":"TooManyRequests"}}"#, Some(429)),
            (
                r#"{"error":{"code":503,"status":"UNAVAILABLE"}}"#,
                Some(503),
            ),
            ("Job status: not implemented", None),
            ("Can't refund a payment in status GatewayTimeout", None),
            (
                "The remote server returned an error: (503) Server Unavailable.",
                Some(503),
            ),
            ("Order returned: unauthorized use of coupon", None),
            ("The status code gonePostal is unknown", None),
            ("Order 409 not found", None),
        ] {
            let case = FailureCase::from_error(Some(text), Instant::Infinity);
            assert_eq!(case.status, status, "{text}");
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
