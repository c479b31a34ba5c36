//! Error signatures: one short value for all errors that have the same cause.
//!
//! Scripts, rules and requests contain signatures, and those must keep selecting the same errors.
//! So the tests pin the values.
//!
//! Calls to different hosts share a signature if they fail in the same way. A projection stores
//! only the exception's message, so its errors are grouped by that alone.

mod dates_and_pods;
mod group_selector;
mod identifiers;
mod json_answer;
mod pattern;
mod scrub;
mod template;
#[cfg(test)]
mod tests;
mod values;

use std::fmt;
use std::str::FromStr;

use serde::{Serialize, Serializer};
use sha2::{Digest, Sha256};

pub use self::group_selector::GroupSelector;
use self::pattern::MaskedChain;
pub use self::template::{ErrorTemplateCache, SignatureCache};
use super::error_text::{ErrorText, mention_other_errors};

/// Part of the hashed input. It stays the same when a rule is added, so that the errors that the
/// rule doesn't affect keep their signatures, and with them their alerts and acknowledgements.
const VERSION: u8 = 2;

/// How many of the application's frames are hashed.
const HASHED_FRAMES: usize = 3;
/// How many errors of an `AggregateException` its masked form lists.
const MAX_LISTED_PATTERNS: usize = 3;

/// The signature of an error: 16 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ErrorSignature(u64);

impl ErrorSignature {
    fn hash(lines: &[String]) -> Self {
        let mut hash = Sha256::new();
        hash.update([VERSION]);
        hash.update(lines.join("\n"));

        let mut first_bytes = [0; 8];
        first_bytes.copy_from_slice(&hash.finalize()[..8]);
        Self(u64::from_be_bytes(first_bytes))
    }
}

/// Computes the signature of an error text, or `None` if the text is blank.
///
/// It covers the exception of the [headline](super::error_text::headline), with the values in its
/// message masked, and the application's innermost frames.
pub fn signature(text: &str) -> Option<ErrorSignature> {
    let error = ErrorText::parse(text);
    let mut causes = distinct_causes(&error);

    // The order of an aggregate's errors may be a matter of timing, and only the first is followed
    // by the frames of the caller.
    causes.sort_by(|a, b| a.key.cmp(&b.key));
    let frame_count = if causes.len() > 1 { 1 } else { HASHED_FRAMES };

    let mut lines = Vec::new();
    for cause in causes {
        lines.push(cause.key);
        lines.extend(cause.chain.origin(frame_count));
    }

    let is_blank = lines.iter().all(String::is_empty);
    (!is_blank).then(|| ErrorSignature::hash(&lines))
}

/// The readable part of the signature: the headline with its values masked. It keeps what
/// identifies the cause, such as a status or the name of a constraint.
///
/// It is empty for blank text, and is not escaped for a terminal.
pub fn normalize_error(text: &str) -> String {
    let error = ErrorText::parse(text);
    let mut patterns: Vec<String> = distinct_causes(&error)
        .into_iter()
        .map(|cause| cause.pattern)
        .collect();

    // Any one error of an aggregate may be the reason for its verdict.
    let omitted_count = patterns.len().saturating_sub(MAX_LISTED_PATTERNS);
    patterns.truncate(MAX_LISTED_PATTERNS);
    patterns.join(" + ") + &mention_other_errors(omitted_count)
}

/// Replaces ids, numbers and quoted text with placeholders, so that similar sentences can be
/// grouped.
pub fn mask_variable_parts(sentence: &str) -> String {
    scrub::scrub(sentence)
}

/// The name of an exception type that occurs in all texts with the same signature as `text`.
pub fn exception_type(text: &str) -> Option<&str> {
    ErrorText::parse(text).chains.first()?.cause().type_name
}

/// Masks the chains of an error, leaving out those that repeat an earlier one's cause.
fn distinct_causes<'e, 'a>(error: &'e ErrorText<'a>) -> Vec<MaskedChain<'e, 'a>> {
    let mut causes: Vec<MaskedChain<'_, '_>> = Vec::new();
    for chain in &error.chains {
        let cause = MaskedChain::new(chain);
        if causes.iter().all(|earlier| earlier.key != cause.key) {
            causes.push(cause);
        }
    }
    causes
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
