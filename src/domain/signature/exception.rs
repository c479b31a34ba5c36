//! Parses the output of .NET's `Exception.ToString()` into type, message and frames.
//!
//! Any other text becomes a message without type or frames.

use super::localized;

/// The marker before an inner exception.
const ARROW: &str = "---> ";
/// The line that ends the frames of an inner exception.
const END_OF_INNER: &str = "--- End of inner exception stack trace ---";
/// The longest plausible type name.
const MAX_TYPE_NAME_BYTES: usize = 300;
/// The maximum number of exceptions parsed from one text.
const MAX_EXCEPTIONS: usize = 50;
/// How many characters [`split_once_near_start`] searches.
const NEAR_START_CHARS: usize = 24;
/// The namespaces of frames that say nothing about the application.
const FRAMEWORK_PREFIXES: [&str; 4] = ["System.", "Microsoft.", "Npgsql.", "Whizbang."];

/// One exception, borrowed from an error text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DotNetException<'a> {
    /// The full name of the exception's type.
    pub(super) type_name: Option<&'a str>,
    /// The message, which may span several lines.
    pub(super) message: &'a str,
    /// Everything after the message: its frames, then those of the outer exceptions.
    trace: &'a str,
}

impl<'a> DotNetException<'a> {
    /// Parses the innermost exception of `text`.
    pub(super) fn parse(text: &'a str) -> Self {
        let start = innermost_start(text).unwrap_or_default();
        let text = strip_inner_label(&text[start..]).trim_start();
        Self::split_at(text, end_of_message(text))
    }

    /// Parses the exception at the start of `text`, ignoring its inner exceptions.
    fn parse_outermost(text: &'a str) -> Self {
        let text = strip_inner_label(text).trim_start();
        let message_end = end_of_message(text);

        // In single-line text, an arrow starts the next exception.
        let message_end = text[..message_end].find(ARROW).unwrap_or(message_end);
        Self::split_at(text, message_end)
    }

    fn split_at(text: &'a str, message_end: usize) -> Self {
        let (kind, message) = split_type_name(&text[..message_end]);
        Self {
            type_name: kind,
            message: message.trim(),
            trace: &text[message_end..],
        }
    }

    /// Returns up to `limit` of the innermost application methods. Falls back to framework methods
    /// if the application has no frames.
    pub(super) fn frames(&self, limit: usize) -> Vec<String> {
        let all_methods = || self.trace.lines().filter_map(parse_frame_method);
        let application_methods: Vec<String> = all_methods()
            .filter(|name| {
                !FRAMEWORK_PREFIXES
                    .iter()
                    .any(|prefix| name.starts_with(prefix))
            })
            .take(limit)
            .collect();

        if application_methods.is_empty() {
            all_methods().take(limit).collect()
        } else {
            application_methods
        }
    }
}

/// Finds the start of the innermost exception, if the text has inner exceptions.
fn innermost_start(text: &str) -> Option<usize> {
    if !text.contains(ARROW) {
        return None;
    }

    let end = text
        .find(END_OF_INNER)
        .or_else(|| find_line(text, localized::ends_inner_exception));
    let innermost = end.map_or(text, |end| &text[..end]);

    innermost
        .rmatch_indices(ARROW)
        .map(|(at, _)| after_arrow(innermost, at))
        .find(|at| {
            let (kind, _) = split_type_name(strip_inner_label(&innermost[*at..]));
            kind.is_some()
        })
}

/// Finds the start of the exception that follows the arrow at `at`.
fn after_arrow(text: &str, at: usize) -> usize {
    let start = at + ARROW.len();
    start + localized::label_length(&text[start..])
}

/// Parses all exceptions of `text`: the innermost first, then the others from last to first.
pub(super) fn parse_chain(text: &str) -> Vec<DotNetException<'_>> {
    let innermost = DotNetException::parse(text);
    let inner_starts = text
        .match_indices(ARROW)
        .map(|(at, _)| after_arrow(text, at));

    let mut chain: Vec<DotNetException<'_>> = std::iter::once(0)
        .chain(inner_starts)
        .take(MAX_EXCEPTIONS)
        .map(|at| DotNetException::parse_outermost(&text[at..]))
        .filter(|other| *other != innermost)
        .collect();
    chain.push(innermost);
    chain.reverse();
    chain
}

/// Skips the `(Inner Exception #0) ` of an AggregateException.
fn strip_inner_label(text: &str) -> &str {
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

/// Finds the end of the message, where the first frame, end marker or further exception begins.
fn end_of_message(text: &str) -> usize {
    let ends_message = |line: &str| {
        let trimmed = line.trim_start();
        let is_indented = trimmed.len() < line.len();
        (is_indented && trimmed.starts_with("at "))
            || trimmed.starts_with("--- End of ")
            || trimmed.starts_with(ARROW)
            || localized::parse_frame_method(line).is_some()
            || localized::ends_inner_exception(line)
    };

    find_line(text, ends_message).unwrap_or(text.len())
}

/// Finds the start of the first line that satisfies `predicate`, ignoring the text's first line.
fn find_line(text: &str, predicate: impl Fn(&str) -> bool) -> Option<usize> {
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
fn parse_frame_method(line: &str) -> Option<String> {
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

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn the_innermost_exception_is_parsed_with_the_frames_of_all() {
        let text = "Shop.OuterException: outer\n ---> Shop.MiddleException: middle\n ---> \
                    Npgsql.PostgresException (0x80004005): 23505: duplicate\n\n\
                    DETAIL: hidden\n   at Npgsql.Reader.Read()\n   --- End of inner exception \
                    stack trace ---\n   at Shop.Repo.Save(Order o) in /src/Repo.cs:line 5\n   --- \
                    End of inner exception stack trace ---\n   at Shop.Handler.Handle()";
        let exception = DotNetException::parse(text);
        assert_eq!(exception.type_name, Some("Npgsql.PostgresException"));
        assert_eq!(exception.message, "23505: duplicate\n\nDETAIL: hidden");
        assert_eq!(
            exception.frames(3),
            ["Shop.Repo.Save", "Shop.Handler.Handle"]
        );
    }

    #[test]
    fn plain_text_is_parsed_as_a_message() {
        for text in [
            "boom",
            "rule a ---> b failed",
            "timeout: 5 s",
            "orders.created: refused",
            "Note: none",
        ] {
            let exception = DotNetException::parse(text);
            assert_eq!((exception.type_name, exception.message), (None, text));
            assert!(exception.frames(3).is_empty());
        }

        assert_eq!(DotNetException::parse("").message, "");
    }

    #[test]
    fn a_type_may_stand_alone_or_carry_a_code() {
        assert_eq!(
            DotNetException::parse("System.OutOfMemoryException").type_name,
            Some("System.OutOfMemoryException")
        );
        assert_eq!(
            DotNetException::parse("TimeoutException\r\n   at A.B()").type_name,
            Some("TimeoutException")
        );

        let exception =
            DotNetException::parse("System.Net.Sockets.SocketException (111): Connection refused");
        assert_eq!(
            (exception.type_name, exception.message),
            (
                Some("System.Net.Sockets.SocketException"),
                "Connection refused"
            )
        );
    }

    #[test]
    fn aggregates_and_arrows_on_one_line_are_followed() {
        let aggregate = "System.AggregateException: One or more errors occurred.\n ---> (Inner \
                         Exception #0) Shop.StockException: none left\n   at \
                         Shop.Stock.Take()<---\n";
        assert_eq!(
            DotNetException::parse(aggregate).type_name,
            Some("Shop.StockException")
        );

        let one_line = "Shop.OuterException: outer ---> Shop.InnerException: inner";
        assert_eq!(DotNetException::parse(one_line).message, "inner");
    }

    #[test]
    fn frames_of_the_framework_count_only_where_there_are_no_others() {
        let text = "System.Exception: x\n   at System.IO.File.Open(String path)\n   at \
                    Whizbang.Core.Worker.Run()";
        assert_eq!(
            DotNetException::parse(text).frames(3),
            ["System.IO.File.Open", "Whizbang.Core.Worker.Run"]
        );
    }

    #[test]
    fn compiler_names_become_source_names() {
        assert_eq!(
            demangle("Shop.Handler.<Handle>d__5.MoveNext"),
            "Shop.Handler.Handle"
        );
        assert_eq!(
            demangle("Shop.Handler.<>c__DisplayClass3_0.<Handle>b__0"),
            "Shop.Handler.Handle"
        );
        assert_eq!(demangle("Shop.Handler`1.Handle"), "Shop.Handler`1.Handle");
    }

    proptest! {
        #[test]
        fn any_text_is_parsed(
            text in "((\n| |   at |---> |--- End of inner exception stack trace ---\
                     |\\(Inner Exception #|\\) |[A-Z][a-z.é(<>]{0,6}|: ){0,20})",
        ) {
            let _ = DotNetException::parse(&text).frames(3);
        }
    }
}
