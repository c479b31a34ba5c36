//! Turns an exception into a pattern, which keeps what identifies the cause and masks what
//! identifies a customer or a request.

use std::ops::Range;

use super::scrub::{MAX_CHARS_READ, scrub};
use super::{identifiers, json_answer, values};
use crate::base::text::first_chars;
use crate::domain::error_text::{
    DotNetException, ExceptionChain, join_type_and_message, useful_parts,
};

/// Characters without a meaning in Unicode. They stand in for spans while a message is scrubbed.
const STAND_INS: Range<char> = '\u{e000}'..'\u{e040}';
/// The maximum number of validation failures in a pattern.
const MAX_PARTS: usize = 5;
/// How gRPC introduces the server's explanation.
const GRPC_DETAIL: &str = "Detail=\"";

/// A part of a message that is not left to [`scrub`].
pub(super) struct MessageSpan {
    pub range: Range<usize>,
    pub meaning: SpanMeaning,
}

pub(super) enum SpanMeaning {
    /// It identifies the cause, and the pattern has this text in its place.
    Identifier(String),
    /// It is a value, and the pattern has this placeholder in its place.
    Value(&'static str),
}

/// What one chain of exceptions has in common with all others of the same cause.
pub(super) struct ErrorCause<'e, 'a> {
    pub chain: &'e ExceptionChain<'a>,
    /// The exception's type and masked message.
    pub pattern: String,
    /// The masked explanations that another service gave. They tell causes apart, but are never
    /// shown, because they may name a customer in ways that we can't recognize.
    explanations: Vec<String>,
}

impl<'e, 'a> ErrorCause<'e, 'a> {
    pub fn new(chain: &'e ExceptionChain<'a>) -> Self {
        let exception = chain.cause();
        let mut explanations = Vec::new();

        // The same validation failure may be listed for any number of items.
        let mut parts: Vec<String> = Vec::new();
        for message in useful_parts(exception) {
            let part = mask_message(exception.type_name, &message, &mut explanations);
            if !parts.contains(&part) {
                parts.push(part);
            }
            if parts.len() == MAX_PARTS {
                break;
            }
        }

        Self {
            chain,
            pattern: join_type_and_message(exception.type_name, &parts.join(" ")),
            explanations,
        }
    }

    /// The text that is hashed.
    pub fn key(&self) -> String {
        // A hexadecimal id may happen to look like a number.
        (self.pattern.clone() + &self.explanations.concat()).replace("<id>", "<n>")
    }
}

fn mask_message(type_name: Option<&str>, message: &str, explanations: &mut Vec<String>) -> String {
    let message = first_chars(message, MAX_CHARS_READ).replace(|c| STAND_INS.contains(&c), " ");
    let message = json_answer::unescape(&message);

    let mut spans = Vec::new();
    for answer in json_answer::find_all(&message) {
        explanations.extend(answer.explanation.as_deref().map(mask_explanation));
        spans.push(answer.span);
    }
    if spans.is_empty()
        && let Some((_, detail)) = message.split_once(GRPC_DETAIL)
    {
        explanations.push(mask_explanation(detail.trim_end_matches(['"', ')'])));
    }

    spans.extend(identifiers::find_all(DotNetException {
        type_name,
        message: &message,
    }));
    spans.extend(values::find_all(&message));
    mask(&message, spans)
}

fn mask_explanation(text: &str) -> String {
    mask(text, values::find_all(text))
}

/// Scrubs a message, except for its spans.
///
/// The message is scrubbed as a whole, so that a quotation stays masked even if it contains an
/// identifier. Such an identifier is appended to the pattern.
fn mask(message: &str, mut spans: Vec<MessageSpan>) -> String {
    spans.sort_by_key(|span| span.range.start);

    let mut text = String::with_capacity(message.len());
    let mut meanings = Vec::new();
    let mut stand_ins = STAND_INS;
    let mut copied_until = 0;
    for span in spans {
        if span.range.start >= copied_until
            && let Some(stand_in) = stand_ins.next()
        {
            text.push_str(&message[copied_until..span.range.start]);
            text.push(stand_in);
            meanings.push((stand_in, span.meaning));
            copied_until = span.range.end;
        }
    }
    text.push_str(&message[copied_until..]);

    let mut pattern = values::merge_mixed_ids(&scrub(&text));
    for (stand_in, meaning) in meanings {
        pattern = match meaning {
            SpanMeaning::Value(placeholder) => pattern.replace(stand_in, placeholder),
            SpanMeaning::Identifier(name) if pattern.contains(stand_in) => {
                pattern.replace(stand_in, &name)
            }
            SpanMeaning::Identifier(name) => format!("{pattern} ({name})"),
        };
    }
    pattern
}
