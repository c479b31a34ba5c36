//! The HTTP-like status in an error text.

use super::case::simple;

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

/// What precedes the status in the messages of a trimmed build.
const RESOURCE_KEYS: [&str; 2] = [
    "net_http_message_not_success_statuscode, ",
    "net_http_message_not_success_statuscode_reason, ",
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

/// Finds a status from 400 to 599 in the lower-case message of an exception of this type.
///
/// A number only counts after words such as `status code`, before its reason phrase, or where .NET
/// puts it.
pub(super) fn status(kind: Option<&str>, lower: &str) -> Option<u16> {
    let bytes = lower.as_bytes();
    let word = |at: usize| {
        bytes
            .get(at)
            .is_some_and(|byte| byte.is_ascii_alphanumeric() || *byte == b'_')
    };
    let number = |at: usize| {
        let standing = !word(at.wrapping_sub(1)) && !word(at + 3);
        let digits = lower
            .get(at..at + 3)
            .filter(|digits| digits.bytes().all(|byte| byte.is_ascii_digit()))?;
        let status = digits
            .parse()
            .ok()
            .filter(|status| (400..600).contains(status) && standing)?;

        // A decimal point or a separator makes it a part of another number.
        let part = |byte: Option<&u8>, next: Option<&u8>| {
            matches!(byte, Some(b'.' | b',')) && next.is_some_and(u8::is_ascii_digit)
        };
        let before = at.checked_sub(1).and_then(|at| bytes.get(at));
        let farther = at.checked_sub(2).and_then(|at| bytes.get(at));
        if part(bytes.get(at + 3), bytes.get(at + 4)) || part(before, farther) {
            return None;
        }

        let before = &lower[..at];
        let after = &lower[at + 3..];
        (introduced(lower, at) || followed(after) || placed_by_dotnet(kind, before, status, after))
            .then_some(status)
    };

    let of_http = bytes
        .iter()
        .enumerate()
        .filter(|(_, byte)| matches!(byte, b'4' | b'5'));

    of_http
        .map(|(at, _)| at)
        .find_map(number)
        .or_else(|| of_grpc(lower))
}

fn introduced(lower: &str, at: usize) -> bool {
    let from = (at.saturating_sub(BEFORE)..at)
        .find(|from| lower.is_char_boundary(*from))
        .unwrap_or(at);
    let before = lower[from..at].trim_end_matches([' ', ':', '=', '(', '"', '\'', '[', '#']);

    // Allow a verb in between, as in `status code is 503`.
    let before = before
        .strip_suffix(" is")
        .or_else(|| before.strip_suffix(" was"))
        .unwrap_or(before)
        .trim_end();

    INTRODUCTIONS.iter().any(|words| {
        before.strip_suffix(words).is_some_and(|rest| {
            !rest.ends_with(|c: char| c.is_ascii_alphanumeric() && *words == "http")
        })
    })
}

/// Recognizes the messages of .NET's HTTP clients by their punctuation, which is the same in every
/// language.
fn placed_by_dotnet(kind: Option<&str>, before: &str, status: u16, after: &str) -> bool {
    // Trimmed builds write the key of the message, followed by its arguments.
    if RESOURCE_KEYS.iter().any(|key| before.ends_with(key)) {
        return true;
    }

    // This leaves out port 443, and FTP's 4xx replies, which are transient and also come as a
    // `WebException`.
    let is_http = matches!(status, 400..=418 | 422..=424 | 428 | 429 | 431 | 500..=511);
    is_http
        && match kind.map(simple) {
            Some("WebException") => before.ends_with(['(', '（']) && after.starts_with([')', '）']),
            Some("HttpRequestException") => {
                let ends_there =
                    after.trim_start().starts_with(['(', '（']) || matches!(after, "." | "。");
                before.trim_end().ends_with([':', '：']) && ends_there
            }
            _ => false,
        }
}

fn followed(after: &str) -> bool {
    let after = after.trim_start_matches([' ', ':', '(', '-', ')']);
    PHRASES.iter().any(|phrase| after.starts_with(phrase))
}

/// Maps a gRPC code such as `StatusCode="Unavailable"` to its HTTP status.
fn of_grpc(lower: &str) -> Option<u16> {
    let (_, after) = lower.split_once("statuscode=\"")?;
    let name = after.split('"').next()?;
    GRPC.iter()
        .find(|(code, _)| *code == name)
        .map(|(_, status)| *status)
}

#[cfg(test)]
mod tests {
    use crate::base::instant::Instant;
    use crate::domain::judgement::{Case, Judge, Verdict};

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
            "A.PayException: x ---> System.Net.Http.HttpRequestException: 応答の状態コードは成功を示していません: 400 \
             (不正)",
            "System.Net.Http.HttpRequestException: net_http_message_not_success_statuscode_reason, \
             400, Bad Request",
            "net_http_message_not_success_statuscode, 400",
        ] {
            let case = Case::of(Some(text), Instant::Infinity);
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
                Case::of(Some(text), Instant::Infinity).status,
                None,
                "{text}"
            );
        }
    }
}
