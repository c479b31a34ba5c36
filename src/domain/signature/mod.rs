//! Error signatures: one short value for .NET errors that differ only in ids, numbers and names.
//!
//! Signatures are stored in reports and audit records, so a change to those of English errors needs
//! a new [`VERSION`]. The tests pin the values.

mod exception;
mod localized;
mod scrub;
mod shape;
#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use serde::{Serialize, Serializer};
use sha2::{Digest, Sha256};

use exception::DotNetException;
pub use shape::ErrorTemplateCache;

/// The version of the signature rules. It is part of the hashed input.
pub const VERSION: u8 = 1;

/// How many bytes are read from each end of a long text.
const WINDOW_BYTES: usize = 64 * 1024;
/// The separators, by era, between the worker's own text and the row's last error (facts §3.1).
const LAST_ERROR_SEPARATORS: [&str; 2] = [" — last error: ", ", last error: "];
/// How many stack frames are hashed.
const HASHED_FRAMES: usize = 3;

/// The signature of an error: 16 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ErrorSignature(u64);

/// Computes the signature of an error text, or `None` if the text is blank.
///
/// The signature covers the innermost exception's type and scrubbed message, and the three
/// innermost application frames. If the text quotes a row's last error, only that error counts, so
/// that a work row and its dead letter have the same signature.
pub fn signature(text: &str) -> Option<ErrorSignature> {
    let shortened = keep_both_ends(last_error(text));
    let exception = DotNetException::parse(&shortened);
    let headline = headline(&exception);
    let frames = exception.frames(HASHED_FRAMES);
    if headline.is_empty() && frames.is_empty() {
        return None;
    }

    let mut hash = Sha256::new();
    hash.update([VERSION]);
    hash.update(headline);
    for frame in frames {
        hash.update("\n");
        hash.update(frame);
    }

    let mut first_bytes = [0; 8];
    first_bytes.copy_from_slice(&hash.finalize()[..8]);
    Some(ErrorSignature(u64::from_be_bytes(first_bytes)))
}

/// The readable part of the signature: the type and up to 400 characters of the scrubbed message,
/// on one line. It is empty for blank text, and is not escaped for a terminal.
pub fn normalize_error(text: &str) -> String {
    headline(&DotNetException::parse(&keep_both_ends(last_error(text))))
}

/// Replaces ids, numbers and quoted text with placeholders, so that similar sentences can be
/// grouped.
pub fn mask_variable_parts(sentence: &str) -> String {
    scrub::scrub(sentence)
}

/// The type of the innermost exception, which is the same for all texts with one signature.
pub fn exception_type(text: &str) -> Option<String> {
    DotNetException::parse(&keep_both_ends(last_error(text)))
        .type_name
        .map(str::to_owned)
}

/// The type and message of each exception, innermost first. Text that is not an exception is one
/// message without a type.
pub fn parse_exceptions(text: &str) -> Vec<(Option<&str>, &str)> {
    exception::parse_chain(keep_beginning(last_error(text)))
        .into_iter()
        .map(|exception| (exception.type_name, exception.message))
        .collect()
}

fn headline(exception: &DotNetException<'_>) -> String {
    let message = scrub::scrub(exception.message);
    match exception.type_name {
        Some(kind) if message.is_empty() => kind.to_owned(),
        Some(kind) => format!("{kind}: {message}"),
        None => message,
    }
}

/// Extracts the row's last error if the worker quoted it. Otherwise returns the whole text.
fn last_error(text: &str) -> &str {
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

/// Shortens a long text to its beginning, where .NET writes all messages before the first frame.
fn keep_beginning(text: &str) -> &str {
    if text.len() <= 2 * WINDOW_BYTES {
        return text;
    }

    let end = (0..=WINDOW_BYTES)
        .rev()
        .find(|at| text.is_char_boundary(*at))
        .unwrap_or_default();
    &text[..end]
}

/// Shortens a long text to its beginning and end.
fn keep_both_ends(text: &str) -> Cow<'_, str> {
    if text.len() <= 2 * WINDOW_BYTES {
        return text.into();
    }

    let next_char_boundary = |from: usize| {
        (from..text.len())
            .find(|at| text.is_char_boundary(*at))
            .unwrap_or(text.len())
    };
    let head = &text[..next_char_boundary(WINDOW_BYTES)];
    let tail = &text[next_char_boundary(text.len() - WINDOW_BYTES)..];

    // Drop the tail's first line, which is incomplete.
    let tail = tail.split_once('\n').map_or("", |(_, lines)| lines);
    format!("{head}\n{tail}").into()
}

impl fmt::Display for ErrorSignature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{:016x}", self.0))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid error signature; expected 16 hexadecimal digits")]
pub struct InvalidSignature;

impl FromStr for ErrorSignature {
    type Err = InvalidSignature;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text = text.trim();
        if text.len() != 16 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(InvalidSignature);
        }
        u64::from_str_radix(text, 16)
            .map(Self)
            .map_err(|_| InvalidSignature)
    }
}

/// Names a group of errors: their signature, or `none` for messages without an error text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ErrorGroupKey(pub Option<ErrorSignature>);

impl fmt::Display for ErrorGroupKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(signature) => signature.fmt(f),
            None => f.pad("none"),
        }
    }
}

impl FromStr for ErrorGroupKey {
    type Err = InvalidSignature;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "none" {
            Ok(Self(None))
        } else {
            text.parse().map(Some).map(Self)
        }
    }
}

impl Serialize for ErrorSignature {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
