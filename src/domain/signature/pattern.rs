//! Turns an exception into a pattern, which keeps what identifies the cause and masks what
//! identifies a customer or a request.

use std::ops::Range;

use super::scrub::{MAX_MESSAGE_CHARS, scrub};
use super::{dates_and_pods, identifiers, json_answer, values};
use crate::base::text::{find_rare, first_chars};
use crate::domain::error_text::{
    DotNetException, ExceptionChain, join_type_and_message, status, useful_parts,
};

/// Characters without a meaning in Unicode. They stand in for spans while a message is scrubbed.
const STAND_INS: Range<char> = '\u{e000}'..'\u{e040}';
/// The maximum number of validation failures in a pattern.
const MAX_PARTS: usize = 5;
/// What precedes the quoted explanation in the messages of gRPC, MongoDB, RabbitMQ and SQLite.
const EXPLANATION_INTRODUCTIONS: [&str; 4] =
    ["Detail=\"", "Message : \"", ", text='", "SQLite Error "];
/// Words after which an explanation may name someone.
const PERSON_WORDS: [&str; 7] = [
    "account", "customer", "for", "login", "member", "tenant", "user",
];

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
pub(super) struct MaskedChain<'e, 'a> {
    pub chain: &'e ExceptionChain<'a>,
    /// The exception's type and masked message.
    pub pattern: String,
    /// The text that is hashed: the pattern, and the explanations that another service gave. Those
    /// tell causes apart, but are never shown, because they may name a customer in ways that we
    /// can't recognize.
    pub key: String,
}

impl<'e, 'a> MaskedChain<'e, 'a> {
    pub fn new(chain: &'e ExceptionChain<'a>) -> Self {
        let exception = chain.cause();
        let mut explanations = Vec::new();

        // The same validation failure may be listed for any number of items.
        let mut parts: Vec<String> = Vec::new();
        for message in useful_parts(exception) {
            let message = dates_and_pods::mask(&message);
            let part = mask_message(exception.type_name, &message, &mut explanations);
            if !parts.contains(&part) {
                parts.push(part);
            }
            if parts.len() == MAX_PARTS {
                break;
            }
        }

        let pattern = join_type_and_message(exception.type_name, &parts.join(" "));
        // A hexadecimal id may happen to look like a number.
        let key = (pattern.clone() + &explanations.concat()).replace("<id>", "<n>");
        Self {
            chain,
            pattern,
            key,
        }
    }
}

fn mask_message(type_name: Option<&str>, message: &str, explanations: &mut Vec<String>) -> String {
    let message = first_chars(message, MAX_MESSAGE_CHARS).replace(|c| STAND_INS.contains(&c), "?");
    let message = json_answer::unescape(&message);

    let has_status = message.contains('{')
        && status::find_status(type_name, &message.to_ascii_lowercase()).is_some();
    let mut spans = Vec::new();
    for answer in json_answer::find_all(&message, has_status) {
        explanations.extend(
            answer
                .explanations
                .iter()
                .map(|text| mask_explanation(text)),
        );
        spans.push(answer.span);
    }
    if spans.is_empty() {
        explanations.extend(find_quoted_explanation(&message).map(mask_explanation));
    }

    spans.extend(identifiers::find_all(DotNetException {
        type_name,
        message: &message,
    }));
    spans.extend(values::find_all(&message));
    mask(&message, spans)
}

fn find_quoted_explanation(message: &str) -> Option<&str> {
    let start = EXPLANATION_INTRODUCTIONS
        .iter()
        .find_map(|introduction| find_rare(message, introduction))?;
    let (_, quoted) = message[start..].split_once(['"', '\''])?;
    Some(quoted.trim_end_matches(['"', '\'', ')', '.']))
}

/// Masks more than [`mask_message`] does, because nobody has to read the result.
fn mask_explanation(text: &str) -> String {
    let masked = mask(text, values::find_all(text)).to_lowercase();

    let mut words = Vec::new();
    let mut previous = "";
    for word in masked.split(' ') {
        if !PERSON_WORDS.contains(&previous) {
            words.push(word);
        }
        previous = word;
    }
    words.join(" ")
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
