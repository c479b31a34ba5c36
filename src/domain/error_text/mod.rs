//! Reads the error texts that a service stores: what .NET's `Exception.ToString()` printed or, for
//! a projection, only the exception's message.

mod brief;
mod chain;
pub(super) mod exception;
mod frames;
pub(super) mod localized;
mod message;
mod standard_messages;
pub(super) mod status;
#[cfg(test)]
mod tests;
mod worker_text;

use std::borrow::Cow;
use std::sync::LazyLock;

use regex_lite::Regex;

pub(super) use self::chain::ExceptionChain;
pub(super) use self::exception::DotNetException;
pub use self::frames::StackFrame;
pub(super) use self::message::useful_parts;
use self::worker_text::unwrap_error;
pub(super) use self::worker_text::{LAST_ERROR_SEPARATORS, claims_during_outage, last_error};
use super::redact::redact_error;
use crate::base::text::{counted, first_chars};

/// How many characters of an error are read. The application's first frame may follow several
/// thousand characters of framework frames.
pub const MAX_CHARS_READ: usize = 20_000;
/// The length limit of a headline.
const MAX_HEADLINE_CHARS: usize = 400;

/// A parsed error text.
pub(super) struct ErrorText<'a> {
    /// The `AggregateException`s, and the exceptions around them, outermost first.
    pub wrappers: Vec<DotNetException<'a>>,
    /// What went wrong. There is exactly one chain, unless an `AggregateException` holds several.
    pub chains: Vec<ExceptionChain<'a>>,
}

impl<'a> ErrorText<'a> {
    /// Parses any text. What a worker wrote around the error doesn't count, so that a work row and
    /// its dead letter are read alike.
    pub fn parse(text: &'a str) -> Self {
        chain::parse(unwrap_error(first_chars(text, MAX_CHARS_READ)))
    }
}

/// The part of an error that is read, without its secrets.
pub struct ShownError<'a>(Cow<'a, str>);

impl<'a> ShownError<'a> {
    pub fn new(stored: &'a str) -> Self {
        Self(redact_error(first_chars(stored, MAX_CHARS_READ)))
    }

    pub fn text(&self) -> &str {
        &self.0
    }

    /// Like [`headline`], but worded for a list, in which only its beginning may be visible.
    pub fn brief_headline(&self) -> String {
        summarize(self.text(), brief::describe)
    }
}

/// Summarizes an error on one line: the exception that a .NET developer would look at, and the
/// useful part of its message.
///
/// It contains the error's values except for secrets, and is not escaped for a terminal.
pub fn headline(stored: &str) -> String {
    unredacted_headline(ShownError::new(stored).text())
}

/// The [`headline`] with its secrets, for comparing errors.
pub(super) fn unredacted_headline(text: &str) -> String {
    summarize(text, |chain, message| {
        join_type_and_message(chain.cause().type_name, message)
    })
}

/// See [`ShownError::brief_headline`].
pub fn brief_headline(stored: &str) -> String {
    ShownError::new(stored).brief_headline()
}

/// Names an error in a word or two, such as `JsonException` or `HTTP 503 Service Unavailable`.
pub fn error_label(text: &str) -> Option<String> {
    brief::label(ErrorText::parse(text).chains.first()?)
}

/// A regular expression for the error of a receptor. Maintenance may put its own sentence first.
///
/// It has no `|`, which the output of a monitoring plugin can't contain.
pub const RECEPTOR_FAILURE: &str = "^(.*last error: )?Lifecycle stage";

/// Whether RabbitMQ has rejected a publish. It reports that on a later message (facts §18.9).
pub fn is_about_earlier_message(text: &str) -> bool {
    text.contains("classId=60, methodId=40")
}

/// A regular expression for the errors that [`is_lasting_rejection`] accepts.
pub const LASTING_REJECTION: &str = "code=40[34],.*classId=60, methodId=40";

/// Whether RabbitMQ has rejected a publish because of a missing exchange or permission. It then
/// rejects the next ones too, and the service deletes about every other one as sent.
pub fn is_lasting_rejection(text: &str) -> bool {
    static PATTERN: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(&format!("(?s){LASTING_REJECTION}")).ok());
    is_about_earlier_message(text) && PATTERN.as_ref().is_some_and(|it| it.is_match(text))
}

/// The two remedies for [`is_rewind_without_search_path`].
pub const SEARCH_PATH_ADVICE: &str = "A rewind can't find the service's tables. Add `Search Path` \
    to its connection string, or rebuild the stream.";

/// Whether this is the error of a projection's rewind in a named schema that isn't on the search
/// path. Every new event of the stream then fails too (facts §18.6).
pub fn is_rewind_without_search_path(text: &str) -> bool {
    text.contains("42P01") && text.contains("\"wh_event_store\"")
}

/// Warns about the loss that an error shows, if it [`is_about_earlier_message`].
pub fn describe_earlier_loss(text: &str) -> Option<&'static str> {
    is_about_earlier_message(text).then_some(
        "RabbitMQ reports this error for an earlier message, which was probably lost. Check the \
         receivers for missing messages.",
    )
}

/// `describe` gets the first chain, and the useful part of its cause's message.
fn summarize(text: &str, describe: impl Fn(&ExceptionChain<'_>, &str) -> String) -> String {
    let error = ErrorText::parse(text);
    let Some((chain, other_chains)) = error.chains.split_first() else {
        return String::new();
    };

    let cause = chain.cause();
    let message = useful_parts(cause).join(" ");
    let words: Vec<&str> = message.split_whitespace().collect();
    let line = describe(chain, &words.join(" "));

    let mut headline = first_chars(&line, MAX_HEADLINE_CHARS).to_owned();
    if headline.len() < line.len() {
        headline.push('…');
    }

    let other_count = other_chains
        .iter()
        .filter(|other| other.cause() != cause)
        .count();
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

/// The last part of a type's name, without generic parameters.
pub fn simple_name(type_name: &str) -> &str {
    let last = type_name.rsplit(['.', '+']).next().unwrap_or(type_name);
    last.split('`').next().unwrap_or(last)
}
