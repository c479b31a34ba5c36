//! Finds the values of sensitive keys in free text: `Password=..;`, `"apiKey": ".."`, `?sig=..`,
//! `<cvv>..</cvv>`.

use std::ops::Range;

use super::Redactor;
use super::explanations::is_explained;

/// The longest key that is examined, in characters.
const MAX_KEY_CHARS: usize = 80;
/// URL parameters that hold a credential, but whose names are too common to be sensitive elsewhere.
const CREDENTIAL_URL_PARAMETERS: [&str; 4] = ["sig", "signature", "key", "code"];
/// The sequences that end an unquoted value. A space does not, because passwords and names may
/// contain one.
const VALUE_TERMINATORS: [&str; 5] = [";", ", ", "\n", "\r", " ---> "];
/// The sequences that end a cookie header, whose cookies are separated by semicolons or commas.
const COOKIE_TERMINATORS: [&str; 3] = ["\n", "\r", " ---> "];

/// If the character at `at` separates a sensitive key from its value, returns the range of the
/// value.
pub(super) fn find_sensitive_value(
    text: &str,
    at: usize,
    redactor: &Redactor,
) -> Option<Range<usize>> {
    let separator = text[at..]
        .chars()
        .next()
        .filter(|c| matches!(c, '=' | ':' | '：' | '>'))?;
    let (before, key) = split_key(&text[..at]);
    let rest = text[at + separator.len_utf8()..].trim_start_matches([' ', '\t']);

    let in_url = separator == '=' && before.ends_with(['?', '&']);
    let sensitive = match separator {
        // Every full name of a .NET type ends with this attribute.
        '=' if key == "PublicKeyToken" => false,
        '=' => {
            let is_credential_parameter =
                in_url && CREDENTIAL_URL_PARAMETERS.contains(&key.to_ascii_lowercase().as_str());
            is_credential_parameter || redactor.is_sensitive(key)
        }
        '>' => before.ends_with('<') && redactor.is_sensitive(key),
        _ => {
            !is_stack_trace_name(key)
                && redactor.is_sensitive(key)
                && !is_explained(before, key, rest)
        }
    };
    if !sensitive {
        return None;
    }

    let value = match separator {
        '>' => 0..rest.find(&format!("</{key}>"))?,
        _ if in_url => {
            let end = rest.find(|c: char| c.is_whitespace() || "&\"'".contains(c));
            0..end.unwrap_or(rest.len())
        }
        _ => quoted_range(rest).unwrap_or_else(|| 0..unquoted_length(rest, key)),
    };

    let start = text.len() - rest.len();
    Some(start + value.start..start + value.end)
}

/// If a database's description of a rejected row begins at `at`, returns the range of its values.
/// They have no keys, so any of them may be sensitive.
pub(super) fn find_failing_row(text: &str, at: usize) -> Option<Range<usize>> {
    let values = ["Failing row contains (", "duplicate key value is ("]
        .into_iter()
        .find_map(|opening| text[at..].strip_prefix(opening))?;

    // A value may contain line breaks and parentheses, and the text may be truncated.
    let frames = ["\n   at ", " ---> "].map(|marker| values.find(marker));
    let detail = &values[..frames.into_iter().flatten().min().unwrap_or(values.len())];
    let ends_line = |&at: &usize| {
        detail[at + 2..]
            .chars()
            .next()
            .is_none_or(|c| "\r\n".contains(c))
    };
    let mut ends = detail.rmatch_indices(").").map(|(at, _)| at);
    let length = ends.find(ends_line).unwrap_or(detail.len());

    let start = text.len() - values.len();
    Some(start..start + length)
}

/// Splits `text` into a prefix and the key at its end. The key may be in quotes or, as in
/// PostgreSQL's messages, in parentheses.
fn split_key(text: &str) -> (&str, &str) {
    let text = text.trim_end_matches([' ', '"', '\'', '\\', ')', ']']);
    let is_key_char = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '.');
    let start = text
        .char_indices()
        .rev()
        .take(MAX_KEY_CHARS)
        .take_while(|(_, c)| is_key_char(*c))
        .last()
        .map_or(text.len(), |(at, _)| at);
    text.split_at(start)
}

/// Whether this is a type or file in a stack trace, as in `SecurityTokenException: ..` and
/// `Token.cs:line 5`.
fn is_stack_trace_name(key: &str) -> bool {
    ["Exception", ".cs", ".vb", ".fs"]
        .iter()
        .any(|end| key.ends_with(end))
}

/// If `text` begins with a quote, returns the range inside the quotes. If the closing quote is
/// missing, the range extends to the end of the text.
fn quoted_range(text: &str) -> Option<Range<usize>> {
    // JSON inside a JSON string has its quotes escaped.
    let quote = ["\"", "'", "\\\""]
        .into_iter()
        .find(|quote| text.starts_with(quote))?;

    let mut at = quote.len();
    while let Some(c) = text[at..].chars().next() {
        match text[at..].strip_prefix(quote) {
            // Connection strings double a quote that is part of the value.
            Some(after) if after.starts_with(quote) => at += 2 * quote.len(),
            Some(_) => break,
            None if c == '\\' => at += 1 + text[at + 1..].chars().next().map_or(0, char::len_utf8),
            None => at += c.len_utf8(),
        }
    }

    Some(quote.len()..at)
}

/// Measures the unquoted value of `key` at the start of `text`. A value that begins with a bracket
/// runs at least to the matching bracket.
fn unquoted_length(text: &str, key: &str) -> usize {
    let is_bracketed = text.starts_with(['{', '[', '(']);
    let terminators: &[&str] = if key.to_ascii_lowercase().contains("cookie") && !is_bracketed {
        &COOKIE_TERMINATORS
    } else {
        &VALUE_TERMINATORS
    };

    let mut depth = 0_usize;
    for (at, c) in text.char_indices() {
        match c {
            '{' | '[' | '(' if is_bracketed => depth += 1,
            '}' | ']' | ')' if depth > 0 => depth -= 1,
            _ if depth == 0 && terminators.iter().any(|end| text[at..].starts_with(end)) => {
                return at;
            }
            _ => {}
        }
    }
    text.len()
}
