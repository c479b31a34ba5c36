//! Reduces the JSON in an error message to its error codes.
//!
//! Applications often quote the answer of another service. Its code identifies the cause, whereas
//! its other fields, and even their number, differ between requests.
//!
//! A member called `code` may just as well hold a voucher or a password. So a code is only shown if
//! it clearly describes an error. Other codes still separate groups, but stay masked.

use std::borrow::Cow;
use std::ops::Range;

use serde_json::{Map, Value};

use super::identifiers::mask_name;
use super::pattern::{MessageSpan, SpanMeaning};
use crate::base::text::split_words;

// Keys are compared in lower case, and without `_` and `-`.

/// Keys whose value may be an error code.
const CODE_KEYS: [&str; 11] = [
    "code",
    "declinecode",
    "error",
    "errorcode",
    "errorsubcode",
    "errortype",
    "reason",
    "status",
    "statuscode",
    "subcode",
    "type",
];
/// Keys whose value may explain the error in words, best first.
const EXPLANATION_KEYS: [&str; 7] = [
    "message",
    "errormessage",
    "errordescription",
    "error",
    "detail",
    "reason",
    "title",
];
/// Keys whose value may describe the error. Under any other key, a code is that of a product or a
/// country.
const ERROR_KEYS: [&str; 6] = [
    "details",
    "error",
    "errors",
    "fault",
    "innererror",
    "result",
];
/// Keys that show that an object describes an error, rather than a request.
const TELLTALE_KEYS: [&str; 11] = [
    "declinecode",
    "detail",
    "error",
    "errorcode",
    "errordescription",
    "errormessage",
    "errors",
    "errortype",
    "fault",
    "message",
    "title",
];
/// Keys whose value only says what kind of error it is, like an HTTP status.
const GENERAL_KEYS: [&str; 2] = ["status", "statuscode"];

/// Words that show a code to be about an error, each between spaces.
const ERROR_WORDS: &str = " already bad blocked busy cancelled closed conflict declined denied \
    disabled duplicate error exceeded exceeds exhausted exists expired failed failure forbidden \
    incorrect insufficient internal invalid limit limited locked malformed mismatch missing no not \
    refused rejected required revoked suspended throttled throttling timeout too unauthenticated \
    unauthorized unavailable unknown unsupported validation ";

const MAX_CODES: usize = 6;
/// The longest prefix of a numeric code, such as `ERR_`.
const MAX_CODE_PREFIX: usize = 4;
/// A text whose words are shorter than this on average is a random token.
const MIN_LETTERS_PER_WORD: usize = 3;
/// A longer number is more likely an id or a one-time password.
const MAX_NUMERIC_CODE: u64 = 99_999;

/// A JSON object in a message.
pub(super) struct JsonAnswer {
    pub span: MessageSpan,
    /// Texts that may tell causes apart, but must not be shown.
    pub explanations: Vec<String>,
}

/// Unescapes the quotation marks of JSON that was itself written as a JSON string.
pub(super) fn unescape(message: &str) -> Cow<'_, str> {
    let after_brace = message.split_once('{').map_or("", |(_, after)| after);
    match [r#"\""#, r"\u0022"]
        .into_iter()
        .find(|quote| after_brace.starts_with(quote))
    {
        Some(quote) => message.replace(quote, "\"").into(),
        None => message.into(),
    }
}

/// Finds the objects in a message. `has_status` says whether the message names an error status.
pub(super) fn find_all(message: &str, has_status: bool) -> Vec<JsonAnswer> {
    let mut answers = Vec::new();
    let mut searched_until = 0;
    for (start, _) in message.match_indices('{') {
        if start < searched_until || !message[start + 1..].trim_start().starts_with('"') {
            continue;
        }

        let (length, json) = take_object(&message[start..]);
        searched_until = start + length;
        let Ok(object) = serde_json::from_str(&json) else {
            continue;
        };

        let mut summary = AnswerSummary {
            is_about_error: has_status,
            ..AnswerSummary::default()
        };
        summary.add_object(&object);
        answers.push(summary.into_answer(start..searched_until));
    }
    answers
}

/// Returns the length of the object at the start of `text`, and its JSON. If the object was cut off,
/// it is closed after its last complete member.
fn take_object(text: &str) -> (usize, Cow<'_, str>) {
    let mut open_brackets = String::new();
    let mut last_complete = (1, "}".to_owned());
    let mut in_string = false;
    let mut is_escaped = false;

    for (at, c) in text.char_indices() {
        match c {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '"' => in_string = !in_string,
            _ if in_string => {}
            '{' => open_brackets.insert(0, '}'),
            '[' => open_brackets.insert(0, ']'),
            '}' | ']' if open_brackets.len() == 1 => return (at + 1, text[..=at].into()),
            '}' | ']' => drop(open_brackets.remove(0)),
            ',' => last_complete = (at, open_brackets.clone()),
            _ => {}
        }
    }

    let (end, closing) = last_complete;
    (text.len(), format!("{}{closing}", &text[..end]).into())
}

#[derive(Default)]
struct AnswerSummary {
    /// Whether this is known to be an error's description. Otherwise it may be the request, whose
    /// `code` and `status` are the customer's.
    is_about_error: bool,
    /// The values that look like codes, but may be the customer's.
    hidden_codes: Vec<String>,
    /// The members that identify the cause, such as `"code":"card_declined"`.
    codes: Vec<String>,
    has_specific_code: bool,
    explanation: Option<String>,
}

impl AnswerSummary {
    fn add_object(&mut self, object: &Map<String, Value>) {
        let members: Vec<(String, &String, &Value)> = object
            .iter()
            .map(|(key, value)| (key.to_ascii_lowercase().replace(['_', '-'], ""), key, value))
            .collect();

        self.is_about_error |= members
            .iter()
            .any(|(name, ..)| TELLTALE_KEYS.contains(&name.as_str()));

        for (name, key, value) in &members {
            match value {
                // Some services pass on another service's answer as a string.
                Value::String(json) if json.starts_with("{\"") => {
                    self.add_nested(&serde_json::from_str(json).unwrap_or_default());
                }
                Value::Object(fields) if name == "errors" => self.add_invalid_fields(fields),
                Value::Object(_) | Value::Array(_) if ERROR_KEYS.contains(&name.as_str()) => {
                    self.add_nested(value);
                }
                _ if CODE_KEYS.contains(&name.as_str()) => self.add_member(name, key, value),
                _ => {}
            }
        }

        let explanation = EXPLANATION_KEYS.iter().find_map(|wanted| {
            let (.., value) = members.iter().find(|(name, ..)| name == wanted)?;
            value.as_str()
        });
        if self.explanation.is_none() {
            self.explanation = explanation.map(str::to_owned);
        }
    }

    /// Adds a member whose value may be a code. `name` is the normalized `key`.
    fn add_member(&mut self, name: &str, key: &str, value: &Value) {
        let is_specific = !GENERAL_KEYS.contains(&name) && !is_http_status(value);
        match parse_code(value) {
            Some(AnswerCode::Number(number)) if self.is_about_error => {
                self.add_code(format!("\"{key}\":{number}"));
                self.has_specific_code |= is_specific;
            }
            Some(AnswerCode::Words(words)) if has_error_word(&words) => {
                self.add_code(format!("\"{key}\":\"{words}\""));
                self.has_specific_code |= is_specific;
            }
            Some(AnswerCode::Words(words)) => {
                self.hide_code(words);
                self.has_specific_code |= is_specific && self.is_about_error;
            }
            _ => {}
        }
    }

    fn hide_code(&mut self, code: String) {
        if self.hidden_codes.len() < MAX_CODES && !self.hidden_codes.contains(&code) {
            self.hidden_codes.push(code);
        }
    }

    fn add_nested(&mut self, value: &Value) {
        match value {
            Value::Object(object) => self.add_object(object),
            Value::Array(items) => {
                for item in items {
                    self.add_nested(item);
                }
            }
            Value::String(text) if self.explanation.is_none() => {
                self.explanation = Some(text.clone());
            }
            _ => {}
        }
    }

    /// Adds the fields that failed validation, which ASP.NET Core lists as the keys of `errors`.
    fn add_invalid_fields(&mut self, fields: &Map<String, Value>) {
        for field in fields.keys() {
            let without_indexes = field.replace(|c: char| c.is_ascii_digit(), "");
            let Some(name) = mask_name(without_indexes.trim_start_matches("$.")) else {
                continue;
            };

            // A property is capitalized. Other services may use the key for a user name.
            if name
                .split('.')
                .all(|part| part.starts_with(char::is_uppercase))
            {
                self.add_code(format!("\"errors\":\"{name}\""));
            } else {
                self.hide_code(name);
            }
            self.has_specific_code = true;
        }
    }

    fn add_code(&mut self, member: String) {
        if self.codes.len() < MAX_CODES && !self.codes.contains(&member) {
            self.codes.push(member);
        }
    }

    fn into_answer(mut self, range: Range<usize>) -> JsonAnswer {
        self.codes.sort();
        let meaning = if self.codes.is_empty() {
            SpanMeaning::Value("<json>")
        } else {
            SpanMeaning::Identifier(format!("{{{}}}", self.codes.join(",")))
        };

        let mut explanations = self.hidden_codes;
        explanations.sort();
        if !self.has_specific_code {
            explanations.extend(self.explanation);
        }

        JsonAnswer {
            span: MessageSpan { range, meaning },
            explanations,
        }
    }
}

fn is_http_status(value: &Value) -> bool {
    value
        .as_u64()
        .is_some_and(|number| (400..600).contains(&number))
}

enum AnswerCode {
    /// A short number in JSON syntax, such as `4711` or `"E4711"`.
    Number(String),
    /// Words such as `card_declined`, `CARD_DECLINED` or `CardDeclined`.
    Words(String),
}

/// Parses a value that looks like a code, rather than a sentence or an id.
fn parse_code(value: &Value) -> Option<AnswerCode> {
    let is_small = |number: i64| number.unsigned_abs() <= MAX_NUMERIC_CODE;
    let Some(text) = value.as_str() else {
        let is_code = value.as_i64().is_some_and(is_small);
        return is_code.then(|| AnswerCode::Number(value.to_string()));
    };

    let digits = text.trim_start_matches(|c: char| c.is_ascii_uppercase() || "_-".contains(c));
    if text.len() - digits.len() <= MAX_CODE_PREFIX && digits.parse().is_ok_and(is_small) {
        return Some(AnswerCode::Number(value.to_string()));
    }

    // The type of a problem is a URL, which ends in its name (RFC 9457).
    let words = mask_name(text.rsplit(['/', '#']).next()?)?;
    let is_random = words.len() < MIN_LETTERS_PER_WORD * split_words(&words).len();
    (!is_random && !words.contains("<id>")).then_some(AnswerCode::Words(words))
}

fn has_error_word(code: &str) -> bool {
    split_words(code)
        .iter()
        .any(|word| ERROR_WORDS.contains(&format!(" {word} ")))
}
