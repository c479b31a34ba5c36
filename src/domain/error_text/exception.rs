//! The syntax of one exception in the output of .NET's `Exception.ToString()`.
//!
//! Users' rules name signatures, which depend on these functions, so their results must not change.

use super::{localized, simple_name, standard_messages};

/// The marker before an inner exception.
pub const ARROW: &str = "---> ";
/// The longest plausible type name.
const MAX_TYPE_NAME_BYTES: usize = 300;
/// How many characters [`split_once_near_start`] searches.
const NEAR_START_CHARS: usize = 24;

/// One exception, borrowed from an error text. Any other text is a message without a type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DotNetException<'a> {
    /// The full name of the exception's type.
    pub type_name: Option<&'a str>,
    /// The message, which may span several lines.
    pub message: &'a str,
}

impl<'a> DotNetException<'a> {
    /// Parses a text that holds neither frames nor inner exceptions.
    pub fn parse(text: &'a str) -> Self {
        let (type_name, message) = split_type_name(text);
        Self {
            type_name,
            message: message.trim(),
        }
    }

    /// Whether the type has this name, in any namespace.
    pub fn is(&self, name: &str) -> bool {
        self.type_name.map(simple_name) == Some(name)
    }

    /// The type that the text names, or else the type that throws this standard message.
    pub fn known_type(&self) -> Option<&'a str> {
        self.type_name
            .or_else(|| standard_messages::infer_type(self.message))
    }

    /// The SQLSTATE, if this is an error from PostgreSQL.
    pub fn sqlstate(&self) -> Option<&'a str> {
        let state = standard_messages::leading_sqlstate(self.message)?;
        (self.known_type().map(simple_name) == Some("PostgresException")).then_some(state)
    }
}

/// Whether a text starts with the name of an exception's type.
pub fn starts_with_type(text: &str) -> bool {
    let (type_name, _) = split_type_name(strip_inner_label(text));
    type_name.is_some()
}

/// Finds the start of the exception that follows the arrow at `at`.
pub fn after_arrow(text: &str, at: usize) -> usize {
    let start = at + ARROW.len();
    start + localized::label_length(&text[start..])
}

/// Skips the `(Inner Exception #0) ` of an AggregateException.
pub fn strip_inner_label(text: &str) -> &str {
    if let Some(label) = text.strip_prefix("(Inner Exception #")
        && let Some((number, rest)) = split_once_near_start(label, ") ")
        && number.bytes().all(|byte| byte.is_ascii_digit())
    {
        rest
    } else {
        text
    }
}

/// Splits at a separator within the first few characters. The limit keeps long texts fast.
fn split_once_near_start<'a>(text: &'a str, separator: &str) -> Option<(&'a str, &'a str)> {
    let near = text
        .char_indices()
        .nth(NEAR_START_CHARS)
        .map_or(text, |(end, _)| &text[..end]);
    near.find(separator)
        .map(|at| (&text[..at], &text[at + separator.len()..]))
}

/// Whether a line is a frame, or marks the end of an inner exception's frames.
pub fn is_trace_line(line: &str) -> bool {
    let trimmed = line.trim_start();
    let is_indented = trimmed.len() < line.len();
    (is_indented && trimmed.starts_with("at "))
        || trimmed.starts_with("--- End of ")
        || localized::parse_frame_method(line).is_some()
        || localized::ends_inner_exception(line)
}

/// Finds the start of the first line that satisfies `predicate`, ignoring the text's first line.
pub fn find_line(text: &str, predicate: impl Fn(&str) -> bool) -> Option<usize> {
    let mut position = 0;
    for line in text.split_inclusive('\n') {
        if position > 0 && predicate(line) {
            return Some(position);
        }
        position += line.len();
    }
    None
}

/// Splits an exception into its type and message. The accepted forms are `Some.Type: message`,
/// `Some.Type (0x80004005): message` and `Some.Type`.
fn split_type_name(text: &str) -> (Option<&str>, &str) {
    let length = text
        .bytes()
        .take(MAX_TYPE_NAME_BYTES)
        .take_while(|byte| {
            byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'`' | b'+')
        })
        .count();
    let (name, mut rest) = text.split_at(length);

    let last = name.rsplit(['.', '+']).next().unwrap_or_default();
    let is_type = last.starts_with(|c: char| c.is_ascii_uppercase())
        && (name.contains('.') || last.ends_with("Exception") || last.ends_with("Error"));
    if !is_type {
        return (None, text);
    }

    if let Some(in_parentheses) = rest.strip_prefix(" (")
        && let Some((code, after)) = split_once_near_start(in_parentheses, ")")
        && code
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    {
        rest = after;
    }

    match rest.strip_prefix(':') {
        Some(message) => (Some(name), message),
        None if rest.trim_start().is_empty() || rest.starts_with(['\n', '\r']) => {
            (Some(name), rest)
        }
        None => (None, text),
    }
}

/// Extracts the method's source name from a frame such as `at Some.Type.Method(..) in ..`.
pub fn parse_frame_method(line: &str) -> Option<String> {
    let trimmed = line.trim_start();
    if trimmed.len() == line.len() {
        return None;
    }
    let Some(call) = trimmed.strip_prefix("at ") else {
        return localized::parse_frame_method(line).map(demangle);
    };

    let name = call[..call.find(['(', '[']).unwrap_or(call.len())].trim_end();
    let file = name
        .match_indices(' ')
        .find(|(at, _)| name[*at..].starts_with(" in "));
    let name = file.map_or(name, |(at, _)| &name[..at]);
    if name.is_empty() {
        None
    } else {
        Some(demangle(name))
    }
}

/// Restores the source names of async methods and lambdas: `Type.<Method>d__5.MoveNext` becomes
/// `Type.Method`.
///
/// Closure numbers are dropped, because they change with unrelated code.
fn demangle(name: &str) -> String {
    if !name.contains('<') {
        return name.to_owned();
    }

    let mut result = String::with_capacity(name.len());
    let name = name.strip_suffix(".MoveNext").unwrap_or(name);
    for part in name.split('.') {
        let part = match part.strip_prefix('<').and_then(|part| part.split_once('>')) {
            // `<>c` and `<>c__DisplayClass3_0` only hold lambdas.
            Some(("", _)) => continue,
            Some((method, _)) => method,
            None => part,
        };

        if !result.is_empty() {
            result.push('.');
        }
        result.push_str(part);
    }

    result
}
