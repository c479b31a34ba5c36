//! Finds the values of sensitive keys in free text: `Password=..;`, `"apiKey": ".."`, `?sig=..`,
//! `<cvv>..</cvv>`.

use std::ops::Range;

use serde::de::IgnoredAny;

use super::explanations::is_explained;
use super::{NAME_KEYS, Redactor, VALUE_KEYS, is_one_of};

/// The longest key that is examined, in characters.
const MAX_KEY_CHARS: usize = 80;
/// How far from its value the name of a field is looked for, in characters.
const MAX_PAIR_CHARS: usize = 500;
/// URL parameters that hold a credential, but whose names are too common to be sensitive elsewhere.
const CREDENTIAL_URL_PARAMETERS: [&str; 4] = ["sig", "signature", "key", "code"];
/// The sequences that end an unquoted value. A space does not, because passwords and names may
/// contain one.
const VALUE_TERMINATORS: [&str; 5] = [";", ", ", "\n", "\r", " ---> "];
/// The sequences that end a cookie header, whose cookies are separated by semicolons or commas.
const COOKIE_TERMINATORS: [&str; 3] = ["\n", "\r", " ---> "];
/// The casts in the expression of an index, as in `Key (lower(email::text))=(..)`.
const SQL_CASTS: [&str; 2] = ["::text)", "::text,"];
/// What PostgreSQL says after the values of a key.
const KEY_PREDICATES: [&str; 5] = [
    ") already exists.",
    ") is duplicated.",
    ") is not present in table ",
    ") is still referenced from table ",
    ") conflicts with ",
];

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
    let (before, key) = match separator {
        '>' => split_tag(&text[..at])?,
        _ => split_key(&text[..at]),
    };
    let rest = text[at + separator.len_utf8()..].trim_start_matches([' ', '\t']);

    let start = text.len() - rest.len();
    if separator == '='
        && let Some((columns, values)) = split_database_key(&text[..at], rest)
    {
        let mut words = columns.split(|c: char| !is_key_char(c));
        let is_sensitive = words.any(|word| redactor.is_sensitive(word));
        return is_sensitive.then_some(start + values.start..start + values.end);
    }

    let in_url = separator == '=' && before.ends_with(['?', '&']);
    let sensitive = match separator {
        // Every full name of a .NET type ends with this attribute.
        '=' if key == "PublicKeyToken" => false,
        '=' => {
            let is_credential_parameter =
                in_url && CREDENTIAL_URL_PARAMETERS.contains(&key.to_ascii_lowercase().as_str());
            is_credential_parameter || redactor.is_sensitive(key)
        }
        '>' => redactor.is_sensitive(key),
        _ if is_one_of(key, &VALUE_KEYS) && is_in_sensitive_pair(text, at, redactor) => true,
        _ => {
            !is_stack_trace_name(key)
                && !SQL_CASTS.iter().any(|cast| text[at..].starts_with(cast))
                && redactor.is_sensitive(key)
                && !is_explained(before, key, rest)
        }
    };
    if !sensitive {
        return None;
    }

    let value = match separator {
        // The document was cut off within the value.
        '>' if before.ends_with("><") && !rest.contains('<') => 0..find_next_frame(rest),
        '>' => 0..rest.find(&format!("</{key}>"))?,
        _ if in_url => {
            let end = rest.find(|c: char| c.is_whitespace() || "&\"'".contains(c));
            0..end.unwrap_or(rest.len())
        }
        _ => match quoted_range(rest) {
            Some(inside) => inside,
            // This JSON is escaped, so the next layer shows where the value ends.
            None if separator == ':' && text[..at].ends_with("\\\"") => return None,
            None if separator == ':' && text[..at].trim_end().ends_with('"') => {
                0..json_value_length(rest).unwrap_or_else(|| unquoted_length(rest, key))
            }
            None => 0..unquoted_length(rest, key),
        },
    };
    Some(start + value.start..start + value.end)
}

/// If the space at `at` is that of `password 'hunter2'`, returns the range inside the quotes.
pub(super) fn find_quoted_password(text: &str, at: usize) -> Option<Range<usize>> {
    let inside = quoted_range(text[at..].strip_prefix(' ')?)?;
    let word = text[..at].rsplit(|c: char| !c.is_alphanumeric()).next()?;
    let is_password = is_one_of(word, &["password", "passphrase", "pwd"]);
    is_password.then_some(at + 1 + inside.start..at + 1 + inside.end)
}

/// Whether the JSON object around `at` names a sensitive field, before or after that position.
fn is_in_sensitive_pair(text: &str, at: usize, redactor: &Redactor) -> bool {
    let is_inside = |c: &char| !matches!(c, '{' | '}');
    let before = text[..at]
        .chars()
        .rev()
        .take(MAX_PAIR_CHARS)
        .take_while(is_inside);
    let after = text[at..]
        .chars()
        .take(MAX_PAIR_CHARS)
        .take_while(is_inside);
    let start = at - before.map(char::len_utf8).sum::<usize>();
    let end = at + after.map(char::len_utf8).sum::<usize>();

    let pieces = Vec::from_iter(text[start..end].split('"'));
    pieces.windows(3).any(|member| {
        is_one_of(member[0], &NAME_KEYS)
            && member[1].trim() == ":"
            && redactor.is_sensitive(member[2])
    })
}

/// Measures the value of a JSON object's member. Returns `None` if it is invalid or cut off.
fn json_value_length(text: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok()?;

    let length = values.byte_offset();
    let ends_member = text[length..].trim_start().starts_with([',', '}']);
    ends_member.then_some(length)
}

/// Recognizes PostgreSQL's `Key (name, shop_id)=(Roe, 7) already exists` from the text before and
/// after the `=`. Returns the columns, and the range of the values in `after`.
fn split_database_key<'t>(before: &'t str, after: &str) -> Option<(&'t str, Range<usize>)> {
    if !before.ends_with(')') || !after.starts_with('(') {
        return None;
    }

    let line = before.rsplit('\n').next()?;
    let (_, columns) = line.rsplit_once("ey (")?;

    // A value may contain parentheses, and the text may be cut off or translated.
    let detail = &after[..find_next_frame(after)];
    let ends = KEY_PREDICATES.iter().filter_map(|end| detail.find(end));
    Some((columns, 1..ends.min().unwrap_or(detail.len())))
}

/// The offset at which an exception's message ends.
fn find_next_frame(text: &str) -> usize {
    let frames = ["\n   at ", " ---> "].map(|marker| text.find(marker));
    frames.into_iter().flatten().min().unwrap_or(text.len())
}

/// If a database's description of a rejected row begins at `at`, returns the range of its values.
/// They have no keys, so any of them may be sensitive.
pub(super) fn find_failing_row(text: &str, at: usize) -> Option<Range<usize>> {
    let values = ["Failing row contains (", "duplicate key value is ("]
        .into_iter()
        .find_map(|opening| text[at..].strip_prefix(opening))?;

    // A value may contain line breaks and parentheses, and the text may be truncated.
    let detail = &values[..find_next_frame(values)];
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
    // These say nothing without the word before them, as in `last name` and `API key`.
    const SECOND_WORDS: [&str; 4] = ["code", "key", "name", "number"];

    let text = text.trim_end_matches([' ', '"', '\'', '\\', ')', ']']);
    let (before, word) = split_last_word(text);
    match before.strip_suffix(' ') {
        Some(before) if is_one_of(word, &SECOND_WORDS) => {
            text.split_at(split_last_word(before).0.len())
        }
        _ => (before, word),
    }
}

fn split_last_word(text: &str) -> (&str, &str) {
    let start = text
        .char_indices()
        .rev()
        .take(MAX_KEY_CHARS)
        .take_while(|(_, c)| is_key_char(*c))
        .last()
        .map_or(text.len(), |(at, _)| at);
    text.split_at(start)
}

/// Splits `text` before the name of the XML element whose start tag is at its end.
fn split_tag(text: &str) -> Option<(&str, &str)> {
    let mut chars = text.char_indices().rev().take(MAX_PAIR_CHARS);
    let (start, _) = chars.find(|(_, c)| matches!(c, '<' | '>'))?;
    let name = text[start..].strip_prefix('<')?.split_whitespace().next()?;
    let is_name = name.chars().all(|c| is_key_char(c) || c == ':');
    (is_name && !text.ends_with('/')).then_some((&text[..=start], name))
}

fn is_key_char(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '_' | '-' | '.')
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
