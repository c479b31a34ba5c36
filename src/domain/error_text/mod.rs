//! Reads the error texts that a service stores: what .NET's `Exception.ToString()` printed or, for
//! a projection, only the exception's message.

mod chain;
pub(super) mod exception;
mod frames;
pub(super) mod localized;
mod message;
mod standard_messages;
pub(super) mod status;
#[cfg(test)]
mod tests;

pub(super) use self::chain::ExceptionChain;
pub(super) use self::exception::DotNetException;
pub use self::frames::StackFrame;
pub(super) use self::message::useful_parts;
use crate::base::text::{counted, first_chars};

/// How many characters of an error are read. The application's first frame may follow several
/// thousand characters of framework frames.
pub const MAX_CHARS_READ: usize = 20_000;
/// The length limit of a headline.
const MAX_HEADLINE_CHARS: usize = 400;
/// The separators, by era, between the worker's own text and the row's last error (facts §3.1).
const LAST_ERROR_SEPARATORS: [&str; 2] = [" — last error: ", ", last error: "];

/// A parsed error text.
pub(super) struct ErrorText<'a> {
    /// The `AggregateException`s, and the exceptions around them, outermost first.
    pub wrappers: Vec<DotNetException<'a>>,
    /// What went wrong. There is exactly one chain, unless an `AggregateException` holds several.
    pub chains: Vec<ExceptionChain<'a>>,
}

impl<'a> ErrorText<'a> {
    /// Parses any text. If it quotes a row's last error, only that error counts, so that a work row
    /// and its dead letter are read alike.
    pub fn parse(text: &'a str) -> Self {
        chain::parse(last_error(first_chars(text, MAX_CHARS_READ)))
    }
}

/// Summarizes an error on one line: the exception that a .NET developer would look at, and the
/// useful part of its message.
///
/// It contains the error's real values, and is not escaped for a terminal.
pub fn headline(text: &str) -> String {
    let error = ErrorText::parse(text);
    let mut causes = error.chains.iter().map(ExceptionChain::cause);
    let Some(cause) = causes.next() else {
        return String::new();
    };

    let message = useful_parts(cause).join(" ");
    let words: Vec<&str> = message.split_whitespace().collect();
    let line = join_type_and_message(cause.type_name, &words.join(" "));

    let mut headline = first_chars(&line, MAX_HEADLINE_CHARS).to_owned();
    if headline.len() < line.len() {
        headline.push('…');
    }

    let other_count = causes.filter(|other| *other != cause).count();
    headline + &mention_other_errors(other_count)
}

/// Up to `limit` of the application's frames for the error in the [`headline`], innermost first.
pub fn application_frames(text: &str, limit: usize) -> Vec<StackFrame> {
    let error = ErrorText::parse(text);
    let chain = error.chains.first();
    chain.map_or_else(Vec::new, |chain| chain.origin_frames(limit))
}

pub(super) fn join_type_and_message(type_name: Option<&str>, message: &str) -> String {
    match type_name {
        Some(type_name) if message.is_empty() => type_name.to_owned(),
        Some(type_name) => format!("{type_name}: {message}"),
        None => message.to_owned(),
    }
}

/// The suffix for an error that holds `count` more errors than the one that is shown.
pub(super) fn mention_other_errors(count: usize) -> String {
    if count == 0 {
        return String::new();
    }
    format!(" (and {})", counted(count, "other error", "other errors"))
}

/// Extracts the row's last error if the worker quoted it. Otherwise returns the whole text.
pub(super) fn last_error(text: &str) -> &str {
    // Searching forwards is much faster, and most texts have no separator.
    let last = LAST_ERROR_SEPARATORS
        .into_iter()
        .filter(|separator| text.contains(separator))
        .filter_map(|separator| text.rfind(separator).map(|at| at + separator.len()))
        .max();
    let rest = last.map_or(text, |at| &text[at..]);

    // If the row had no error, nothing follows the separator, and only the worker's own text is
    // left.
    if rest.trim().is_empty() { text } else { rest }
}

/// The last part of a type's name, without generic parameters.
pub(super) fn simple_name(type_name: &str) -> &str {
    let last = type_name.rsplit(['.', '+']).next().unwrap_or(type_name);
    last.split('`').next().unwrap_or(last)
}
