//! Checks the body that the operator provides, and completes it with the original's envelope.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use crate::base::json_diff::{
    DiffSide, DifferenceKind, JsonDifference, NumberComparison, differences,
};
use crate::base::json_path::format_path;
use crate::base::text::{abbreviate, escape_terminal};
use crate::domain::envelope::EnvelopeKeys;
use crate::domain::redact::{REDACTED, find_new_placeholders};
use crate::error::Error;
use crate::invocation::suggest::command;

/// Keys that the output of `dlq show` has outside of the message.
const REPORT_KEYS: [&str; 2] = ["dead_letter_id", "event_data"];

/// Why a body can't be sent. Most of these come from copying the wrong part of `dlq show`.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum BodyProblem {
    /// It is the dead letter or the report around the message.
    SurroundsMessage,
    /// It is an envelope without this key.
    MissingKey(&'static str),
    /// It has another id, as a file that is left from an earlier edit would.
    OtherMessage,
    /// `jq` prints `null` for a path that doesn't exist.
    PayloadIsNoObject,
    /// It was copied from redacted output, and has placeholders at these paths.
    Redacted(Vec<Vec<String>>),
    /// A program that stores numbers as doubles, such as jq before 1.7, has rounded this one.
    Rounded(Vec<String>),
    /// This key is now in another case, which most versions of the service ignore (facts §15.3).
    KeyCase(Vec<String>),
}

impl BodyProblem {
    pub fn into_error(self, id: Uuid) -> Error {
        let message = match self {
            Self::SurroundsMessage => {
                "the new body is the whole dead letter, but only its `event_data` is needed"
                    .to_owned()
            }
            Self::MissingKey(key) => {
                format!("the new body is missing `{key}`, which receivers need in order to read it")
            }
            Self::OtherMessage => {
                "the new body has a different `id`, so it may belong to another message".to_owned()
            }
            Self::PayloadIsNoObject => {
                "the new payload must be a JSON object, like the original".to_owned()
            }
            Self::Redacted(paths) => {
                let places: Vec<String> = paths.iter().map(|path| describe_path(path)).collect();
                format!(
                    "the new body has {REDACTED} instead of real data in {}",
                    abbreviate(&escape_terminal(&places.join(", ")))
                )
            }
            Self::KeyCase(path) => format!(
                "the new body changes the capitalization of {}, so the service may ignore it",
                escape_terminal(&describe_path(&path))
            ),
            Self::Rounded(path) => {
                let path = describe_path(&path);
                let message = format!("the number in {} was rounded", escape_terminal(&path));
                return Error::usage(message)
                    .hint("use jq 1.7 or later, or leave out `--body` to use your editor");
            }
        };

        Error::usage(message).hint(format!(
            "start from the stored body, which is `.data[0].envelope.event_data` in {}",
            command!("dlq show {id} --raw -o json")
        ))
    }
}

pub(super) fn parse_body(text: &str) -> Result<Value, String> {
    let body: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
    if has_nul(&body) {
        Err("a string contains a NUL character".to_owned())
    } else {
        Ok(body)
    }
}

/// Returns whether any key or string contains a NUL, which PostgreSQL cannot store in text.
fn has_nul(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains('\0'),
        Value::Array(items) => items.iter().any(has_nul),
        Value::Object(fields) => fields
            .iter()
            .any(|(key, value)| key.contains('\0') || has_nul(value)),
        _ => false,
    }
}

/// Returns the body to send instead of `original`. `given` is a whole body, or only its payload.
pub(super) fn complete_body(original: &Value, given: Value) -> Result<Value, BodyProblem> {
    let is_new_key = |key| has_key(&given, key) && !has_key(original, key);
    if REPORT_KEYS.into_iter().any(is_new_key) {
        return Err(BodyProblem::SurroundsMessage);
    }

    let body = match EnvelopeKeys::of(original) {
        Some(keys) if original.get(EnvelopeKeys::ID).is_some() => {
            ensure_envelope(original, keys, given)?
        }
        _ => given,
    };

    let placeholders = find_new_placeholders(original, &body);
    if !placeholders.is_empty() {
        return Err(BodyProblem::Redacted(placeholders));
    }

    let changes = find_changes(original, &body);
    if let Some(change) = changes.iter().find(|change| is_rounding(change)) {
        return Err(BodyProblem::Rounded(change.path.clone()));
    }
    if let Some(change) = find_respelled_key(&changes) {
        return Err(BodyProblem::KeyCase(change.path.clone()));
    }
    Ok(body)
}

fn find_changes(original: &Value, body: &Value) -> Vec<JsonDifference> {
    let side = |value| DiffSide {
        value,
        redacted: value,
    };
    differences(side(original), side(body), NumberComparison::ByValue)
}

/// Warns about the values that have another JSON type now. That may be the very correction, but a
/// receiver can drop a body that it can't read without a trace (facts §18.10).
pub(super) fn describe_type_changes(original: &Value, body: &Value) -> Vec<String> {
    let describe = |change: &JsonDifference| {
        // A null doesn't show which type its field has.
        let old = type_name(change.left.as_ref().filter(|it| !it.is_null())?);
        let new = type_name(change.right.as_ref()?);
        let path = describe_path(&change.path);
        (old != new).then(|| {
            format!(
                "{} was {old} and is now {new}; a receiver that can't read it may drop the message",
                escape_terminal(&path)
            )
        })
    };
    let changes = find_changes(original, body);
    changes.iter().filter_map(describe).collect()
}

fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "an array",
        Value::Object(_) => "an object",
    }
}

/// Whether a number's new value is exactly what a double keeps of the old one.
fn is_rounding(change: &JsonDifference) -> bool {
    match (&change.left, &change.right) {
        (Some(Value::Number(old)), Some(Value::Number(new))) => old
            .as_f64()
            .is_some_and(|double| double.to_string() == new.to_string()),
        _ => false,
    }
}

/// Finds a key that began with a capital, like a C# property, and now doesn't. Other changes of
/// case are allowed, because they may correct the key of another producer.
fn find_respelled_key(changes: &[JsonDifference]) -> Option<&JsonDifference> {
    let of_kind = |kind| changes.iter().filter(move |change| change.kind == kind);
    let lower_case = |change: &JsonDifference| format_path(&change.path).to_lowercase();
    let is_capitalized = |change: &JsonDifference| {
        let key = change.path.last();
        key.is_some_and(|key| key.starts_with(char::is_uppercase))
    };

    let added: BTreeSet<String> = of_kind(DifferenceKind::Added)
        .filter(|added| !is_capitalized(added))
        .map(lower_case)
        .collect();
    of_kind(DifferenceKind::Removed)
        .find(|removed| is_capitalized(removed) && added.contains(&lower_case(removed)))
}

/// Whether an object at any depth has this key.
fn has_key(value: &Value, key: &str) -> bool {
    match value {
        Value::Array(items) => items.iter().any(|item| has_key(item, key)),
        Value::Object(fields) => {
            fields.contains_key(key) || fields.values().any(|field| has_key(field, key))
        }
        _ => false,
    }
}

/// Wraps a bare payload in the old envelope, because receivers cannot read it otherwise
/// (facts §3.6).
fn ensure_envelope(
    original: &Value,
    keys: EnvelopeKeys,
    given: Value,
) -> Result<Value, BodyProblem> {
    let required = [EnvelopeKeys::ID, keys.payload, keys.hops];
    let missing: Vec<&str> = required
        .into_iter()
        .filter(|key| given.get(key).is_none())
        .collect();

    let body = match missing.first() {
        None => given,
        Some(_) if missing.len() == required.len() => {
            let mut envelope = original.clone();
            envelope[keys.payload] = given;
            envelope
        }
        Some(key) => return Err(BodyProblem::MissingKey(key)),
    };

    if body[EnvelopeKeys::ID] != original[EnvelopeKeys::ID] {
        return Err(BodyProblem::OtherMessage);
    }
    if original[keys.payload].is_object() && !body[keys.payload].is_object() {
        return Err(BodyProblem::PayloadIsNoObject);
    }
    Ok(body)
}

/// Formats a JSON path. The root is called `body`.
pub(super) fn describe_path(path: &[String]) -> String {
    if path.is_empty() {
        "body".to_owned()
    } else {
        format_path(path)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_wrong_part_of_a_report_is_refused() {
        let original = json!({"id": "1", "p": {"Total": 12}, "h": []});
        let dead_letter = json!({"event_data": original, "metadata": {}});
        let report = json!({"kind": "dead-letter", "data": [{"envelope": dead_letter}]});

        for (given, problem) in [
            (dead_letter, BodyProblem::SurroundsMessage),
            (report, BodyProblem::SurroundsMessage),
            (
                json!({"dead_letter_id": "2", "envelope": null}),
                BodyProblem::SurroundsMessage,
            ),
            (
                json!({"id": "2", "p": {}, "h": []}),
                BodyProblem::OtherMessage,
            ),
            (Value::Null, BodyProblem::PayloadIsNoObject),
            (json!(original.to_string()), BodyProblem::PayloadIsNoObject),
        ] {
            assert_eq!(complete_body(&original, given), Err(problem));
        }
    }

    #[test]
    fn a_key_may_be_corrected_to_the_case_of_a_property_but_not_from_it() {
        let property = json!({"Order": {"Total": 12}});
        let other = json!({"Order": {"total": 12}});

        assert_eq!(
            complete_body(&property, other.clone()),
            Err(BodyProblem::KeyCase(vec![
                "Order".to_owned(),
                "Total".to_owned()
            ]))
        );
        assert!(complete_body(&other, property).is_ok());
        assert!(complete_body(&json!({"SKU": 1}), json!({"Sku": 1})).is_ok());
    }

    #[test]
    fn only_a_change_of_type_gets_a_warning() {
        let original = json!({"A": 1.5, "B": 1, "C": null, "D": {"E": 1}, "F": "x", "H": 1});
        let body = json!({"A": "1.5", "B": 2.5, "C": "x", "D": [1], "G": 1, "H": null});

        let warnings = describe_type_changes(&original, &body);

        assert_eq!(warnings.len(), 3, "{warnings:?}");
        assert!(warnings[0].starts_with("A was a number and is now a string"));
        assert!(warnings[1].starts_with("D was an object and is now an array"));
        assert!(warnings[2].starts_with("H was a number and is now null"));
    }

    #[test]
    fn a_number_may_be_changed_but_not_rounded() {
        let body = |ticks: u64| json!({"Ticks": ticks});
        let original = body(639_012_345_678_901_234);

        assert_eq!(
            complete_body(&original, body(639_012_345_678_901_200)),
            Err(BodyProblem::Rounded(vec!["Ticks".to_owned()]))
        );
        assert!(complete_body(&original, body(639_012_345_678_901_235)).is_ok());
    }
}
