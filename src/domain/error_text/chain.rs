//! Splits an error text into chains of exceptions, and finds the exception that matters in each.

use super::exception::{
    ARROW, DotNetException, after_arrow, find_line, is_trace_line, starts_with_type,
    strip_inner_label,
};
use super::{ErrorText, frames};
use crate::base::text::{find_rare, rare_matches};

/// The maximum number of chains in a text, and of exceptions in a chain.
const MAX_EXCEPTIONS: usize = 50;
/// The marker after each further exception of an `AggregateException`.
const END_OF_CHAIN: &str = "<---";
/// How the message of an `AggregateException` starts. Each inner message follows in parentheses.
const AGGREGATE_MESSAGE: &str = "One or more errors occurred.";

/// Exceptions that say more than their inner exceptions, if their message has this text. Their
/// inner exceptions only show where the work happened to be interrupted.
const SELF_EXPLANATORY: [(&str, &str); 12] = [
    ("TaskCanceledException", "HttpClient.Timeout"),
    ("OperationCanceledException", "HttpClient.Timeout"),
    ("TimeoutRejectedException", ""),
    ("JsonException", ""),
    ("JsonSerializationException", ""),
    ("RpcException", "StatusCode="),
    ("SqlException", ""),
    ("ServiceBusException", ""),
    ("RedisConnectionException", ""),
    ("UnauthorizedAccessException", ""),
    ("NpgsqlException", "Failed to connect"),
    ("NpgsqlException", "pool has been exhausted"),
];

/// An exception with its inner exceptions and their frames.
#[derive(Clone, Debug)]
pub struct ExceptionChain<'a> {
    /// The exceptions around `innermost`, outermost first.
    outer: Vec<DotNetException<'a>>,
    innermost: DotNetException<'a>,
    /// The frames of the innermost exception, followed by those of the outer ones.
    trace: &'a str,
}

impl<'a> ExceptionChain<'a> {
    fn parse(text: &'a str) -> Self {
        let text = strip_inner_label(text).trim();
        let (messages, trace) = text.split_at(find_line(text, is_trace_line).unwrap_or(text.len()));
        let messages = &messages[..find_rare(messages, END_OF_CHAIN).unwrap_or(messages.len())];

        let arrows = rare_matches(messages, ARROW)
            .filter(|at| starts_with_type(&messages[at + ARROW.len()..]))
            .take(MAX_EXCEPTIONS);

        let mut outer = Vec::new();
        let mut start = 0;
        for at in arrows {
            outer.push(DotNetException::parse(&messages[start..at]));
            start = at + ARROW.len();
        }

        Self {
            outer,
            innermost: DotNetException::parse(&messages[start..]),
            trace,
        }
    }

    /// All exceptions, innermost first.
    pub fn exceptions(&self) -> impl Iterator<Item = DotNetException<'a>> {
        std::iter::once(self.innermost).chain(self.outer.iter().rev().copied())
    }

    /// The exception that a developer would look at. This is usually the innermost one.
    pub fn cause(&self) -> DotNetException<'a> {
        let explains_itself = |exception: &&DotNetException<'_>| {
            SELF_EXPLANATORY
                .iter()
                .any(|(name, text)| exception.is(name) && exception.message.contains(text))
        };
        if let Some(exception) = self.outer.iter().find(explains_itself) {
            return *exception;
        }

        match self.outer.last() {
            Some(parent) if self.is_better_explained_by(parent) => *parent,
            _ => self.innermost,
        }
    }

    fn is_better_explained_by(&self, parent: &DotNetException<'_>) -> bool {
        let message = self.innermost.message;
        let has_default_message =
            message.starts_with("Exception of type '") && message.ends_with("' was thrown.");
        // HttpClient adds the address to the message of a failed connection.
        let is_repeated = parent.is("HttpRequestException") && parent.message.starts_with(message);

        let parent_has_message =
            !parent.message.is_empty() && !parent.is("TargetInvocationException");
        (has_default_message || is_repeated) && parent_has_message
    }

    /// Up to `limit` methods that tell where the error happened, innermost first.
    pub fn origin(&self, limit: usize) -> Vec<String> {
        frames::find_origin(self.trace, limit)
    }

    /// Like [`origin`](Self::origin), in the form that people read.
    pub fn origin_frames(&self, limit: usize) -> Vec<frames::StackFrame> {
        frames::find_origin_frames(self.trace, limit)
    }

    /// Removes the innermost `AggregateException` and everything around it, and returns them.
    fn take_wrappers(&mut self) -> Vec<DotNetException<'a>> {
        let aggregate = self
            .outer
            .iter()
            .rposition(|exception| exception.is("AggregateException"));
        aggregate.map_or_else(Vec::new, |index| self.outer.drain(..=index).collect())
    }
}

pub(super) fn parse(text: &str) -> ErrorText<'_> {
    let mut error = ErrorText {
        wrappers: Vec::new(),
        chains: Vec::new(),
    };

    for chain_text in split_chains(text) {
        let mut chain = ExceptionChain::parse(chain_text);
        error.wrappers.extend(chain.take_wrappers());

        // Without its inner exceptions, an aggregate still lists their messages.
        let innermost = chain.innermost;
        let may_be_aggregate = innermost.type_name.is_none() || innermost.is("AggregateException");
        let messages = split_aggregate_message(innermost.message);
        if may_be_aggregate && !messages.is_empty() && !text.contains(END_OF_CHAIN) {
            error.wrappers.extend(chain.outer);
            error
                .chains
                .extend(messages.into_iter().map(ExceptionChain::parse));
        } else {
            error.chains.push(chain);
        }
    }

    // An aggregate that labels all of its exceptions is left as a chain of its own.
    if error.chains.len() > 1 && error.chains[0].innermost.is("AggregateException") {
        let aggregate = error.chains.remove(0);
        error.wrappers.extend(aggregate.outer);
        error.wrappers.push(aggregate.innermost);
    }
    error
}

/// Splits a text before each exception that an `AggregateException` labels with its number.
fn split_chains(text: &str) -> Vec<&str> {
    let mut chains = Vec::new();
    let mut start = 0;
    for at in rare_matches(text, ARROW) {
        let after_label = strip_inner_label(&text[after_arrow(text, at)..]);
        let next_start = text.len() - after_label.len();
        let has_label = next_start > at + ARROW.len();

        if has_label && at >= start && chains.len() < MAX_EXCEPTIONS {
            chains.push(&text[start..at]);
            start = next_start;
        }
    }

    chains.push(&text[start..]);
    chains
}

/// Extracts the inner messages from the message of an `AggregateException`.
fn split_aggregate_message(message: &str) -> Vec<&str> {
    let Some(list) = message.strip_prefix(AGGREGATE_MESSAGE) else {
        return Vec::new();
    };

    let mut messages = Vec::new();
    let mut depth = 0_usize;
    let mut start = 0;
    for (at, parenthesis) in list.match_indices(['(', ')']) {
        match (parenthesis, depth) {
            ("(", 0) => {
                start = at + 1;
                depth = 1;
            }
            ("(", _) => depth += 1,
            (_, 1) => {
                messages.push(&list[start..at]);
                depth = 0;
            }
            _ => depth = depth.saturating_sub(1),
        }
    }

    // The parentheses of an inner message need not match, and the text may have been cut off.
    if depth > 0 {
        messages.push(&list[start..]);
    }
    messages.truncate(MAX_EXCEPTIONS);
    messages
}
