//! Finds the numbers and quoted names in a message that identify its cause.
//!
//! A number or a quotation is usually a value, such as an order or a customer. It only counts as an
//! identifier if the words before it say so.

use std::ops::Range;

use super::pattern::{MessageSpan, SpanMeaning};
use super::scrub::scrub;
use super::values::merge_mixed_ids;
use crate::base::text::{find_rare, rare_matches};
use crate::domain::error_text::{DotNetException, status};

/// Words after which a quotation is a name from the code, the schema or the configuration.
const NAME_INTRODUCTIONS: [&str; 28] = [
    "' for key",
    "(parameter",
    "column",
    "column name",
    "constraint",
    "entity type",
    "environment variable",
    "error code",
    "errorcode",
    "file or assembly",
    "for type",
    "function",
    "in object",
    "in table",
    "no exchange",
    "no queue",
    "object name",
    "of type",
    "on table",
    "relation",
    "required properties including",
    "required property",
    "status code",
    "statuscode",
    "to activate",
    "to type",
    "token type",
    "unique index",
];

/// Words after which a number is an error code.
const CODE_INTRODUCTIONS: [&str; 7] = [
    "errno",
    "error code",
    "error number",
    "error_code",
    "errorcode",
    "hresult",
    "peer, code",
];

/// The prefixes of the error codes of Microsoft Entra, Microsoft's token library and Oracle.
pub(super) const CODE_PREFIXES: [&str; 3] = ["AADSTS", "IDX", "ORA-"];
/// The longest error code, which is an HRESULT such as `0x80131904`.
const MAX_CODE_LENGTH: usize = 10;
const MAX_NAME_LENGTH: usize = 200;
/// A name with more digits than this contains a number, like a partition or a temporary queue.
pub(super) const MAX_DIGITS_IN_NAME: usize = 2;

/// How System.Text.Json and Json.NET introduce the path of a value.
const PATH_INTRODUCTIONS: [&str; 2] = ["Path: $", "Path '"];

pub(super) fn find_all(exception: DotNetException<'_>) -> Vec<MessageSpan> {
    let message = exception.message;
    let lowercase = message.to_ascii_lowercase();

    let mut verbatim = find_error_codes(message, &lowercase);
    verbatim.extend(status::find_number(exception.type_name, &lowercase));
    verbatim.extend(exception.sqlstate().map(|state| 0..state.len()));
    verbatim.extend(find_system_types(message));

    let mut spans: Vec<MessageSpan> = verbatim
        .into_iter()
        .map(|range| identifier(range.clone(), message[range].to_owned()))
        .collect();
    spans.extend(find_quoted_names(message, &lowercase));
    spans.extend(find_json_path(message));
    spans
}

fn identifier(range: Range<usize>, text: String) -> MessageSpan {
    MessageSpan {
        range,
        meaning: SpanMeaning::Identifier(text),
    }
}

/// Whether a number after this lower-case text would be an error code.
pub(super) fn introduces_code(before: &str) -> bool {
    // An HRESULT is negative.
    ends_with_words(before.trim_end_matches('-'), &CODE_INTRODUCTIONS)
}

fn ends_with_words(text: &str, endings: &[&str]) -> bool {
    let text = text.trim_end_matches([' ', ':', '=']);
    let last_byte = text.as_bytes().last();
    endings.iter().any(|ending| {
        // This runs for every number and quote, and the last byte usually decides.
        ending.as_bytes().last() == last_byte
            && text.strip_suffix(ending).is_some_and(|rest| {
                !(rest.ends_with(char::is_alphanumeric)
                    && ending.starts_with(char::is_alphanumeric))
            })
    })
}

/// The range of the characters from `start` on that satisfy `predicate`.
fn extent(message: &str, start: usize, predicate: impl Fn(char) -> bool) -> Range<usize> {
    let rest = &message[start..];
    start..start + rest.find(|c| !predicate(c)).unwrap_or(rest.len())
}

fn find_error_codes(message: &str, lowercase: &str) -> Vec<Range<usize>> {
    let starts_number = |at: usize| !message[..at].ends_with(|c: char| c.is_ascii_digit());
    let has_prefix = |at: usize| {
        CODE_PREFIXES
            .iter()
            .any(|prefix| message[..at].ends_with(prefix))
    };

    message
        .match_indices(|c: char| c.is_ascii_digit())
        .map(|(at, _)| at)
        .filter(|&at| starts_number(at) && (has_prefix(at) || introduces_code(&lowercase[..at])))
        .map(|at| extent(message, at, |c| c.is_ascii_alphanumeric() || c == '-'))
        .filter(|code| code.len() <= MAX_CODE_LENGTH)
        .collect()
}

/// Finds names such as `System.Int32`, whose digits are not a value.
fn find_system_types(message: &str) -> impl Iterator<Item = Range<usize>> {
    rare_matches(message, " System.")
        .map(|at| extent(message, at + 1, |c| c.is_ascii_alphanumeric() || c == '.'))
}

fn find_quoted_names(message: &str, lowercase: &str) -> impl Iterator<Item = MessageSpan> {
    message
        .match_indices(['\'', '"'])
        .filter_map(|(at, quote)| {
            if !ends_with_words(&lowercase[..at], &NAME_INTRODUCTIONS) {
                return None;
            }

            let (quoted, _) = message[at + 1..].split_once(quote)?;
            // The version of an assembly changes with each build.
            let (name, _) = quoted.split_once(", ").unwrap_or((quoted, ""));
            let name = match name.split_once('.') {
                // Each tenant may have its own schema.
                Some((_, table)) if ends_with_words(&lowercase[..at], &["relation"]) => {
                    format!("<schema>.{}", mask_name(table)?)
                }
                _ => mask_name(name)?,
            };
            Some(identifier(
                at..at + quoted.len() + 2,
                format!("{quote}{name}{quote}"),
            ))
        })
}

/// Masks the numbers and ids inside a name. Returns `None` if `name` is not written like a name in
/// a program, or is itself an id.
pub(super) fn mask_name(name: &str) -> Option<String> {
    let is_name_char = |c: char| c.is_ascii_alphanumeric() || "_.-+`[],~:".contains(c);
    if name.is_empty() || name.len() > MAX_NAME_LENGTH || !name.chars().all(is_name_char) {
        return None;
    }

    let digit_count = name.bytes().filter(u8::is_ascii_digit).count();
    let masked = if digit_count > MAX_DIGITS_IN_NAME {
        merge_mixed_ids(&scrub(name))
    } else {
        name.to_owned()
    };
    masked
        .starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        .then_some(masked)
}

/// Finds the path of the JSON value that could not be read, as in `Path: $.Lines[3].Price`.
fn find_json_path(message: &str) -> Option<MessageSpan> {
    let (at, introduction) = PATH_INTRODUCTIONS
        .iter()
        .find_map(|introduction| Some((find_rare(message, introduction)?, introduction)))?;

    let start = at + introduction.len();
    let rest = &message[start..];
    let (path, suffix) = match rest.split_once("', line ") {
        Some((path, _)) => (path, "'"),
        None if introduction.ends_with('$') => (rest, ""),
        None => return None,
    };

    Some(identifier(
        at..start + path.len() + suffix.len(),
        format!("{introduction}{}{suffix}", mask_json_path(path)),
    ))
}

/// Masks the indexes in a path, and the dictionary keys that can be told from properties.
fn mask_json_path(path: &str) -> String {
    // A key in brackets may contain anything, so the rest of the path is dropped.
    let (path, ending) = match path.split_once("['") {
        Some((before, _)) => (before, "[<key>]"),
        None => (path, ""),
    };
    let is_pascal_case = path.trim_start_matches('.').starts_with(char::is_uppercase);

    let segments = path.split('.').map(|segment| {
        let (name, index) = segment.split_at(segment.find('[').unwrap_or(segment.len()));
        let is_property = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
            && !(is_pascal_case && name.starts_with(char::is_lowercase))
            && mask_name(name).is_some_and(|masked| masked == name);

        let name = if is_property || name.is_empty() {
            name
        } else {
            "<key>"
        };
        format!("{name}{}", scrub(index))
    });
    segments.collect::<Vec<_>>().join(".") + ending
}
