//! Compares the bodies in an export with the stored ones, without keeping them in memory.

use std::hash::{DefaultHasher, Hash, Hasher};

use serde_json::Value;

use crate::domain::redact::REDACTED;

/// Identifies a JSON document within this process, however a tool such as jq has formatted it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BodyDigest(u64);

impl BodyDigest {
    /// Returns `None` if the list has no whole body here, because it was left out or redacted.
    pub fn of_listed(text: &str) -> Option<Self> {
        let is_whole = text.trim_start().starts_with('{') && !text.contains(REDACTED);
        is_whole.then(|| Self::of(text))
    }

    pub fn of(text: &str) -> Self {
        let mut hasher = DefaultHasher::new();
        match serde_json::from_str(text) {
            Ok(value) => hash_value(&value, &mut hasher),
            // It is nested too deeply, or an edit has broken it.
            Err(_) => String::from_iter(text.split_whitespace()).hash(&mut hasher),
        }
        Self(hasher.finish())
    }
}

fn hash_value(value: &Value, hasher: &mut DefaultHasher) {
    std::mem::discriminant(value).hash(hasher);
    match value {
        Value::Object(object) => {
            let mut entries = Vec::from_iter(object);
            entries.sort_unstable_by_key(|(key, _)| *key);
            entries.len().hash(hasher);
            for (key, value) in entries {
                key.hash(hasher);
                hash_value(value, hasher);
            }
        }
        Value::Array(items) => {
            items.len().hash(hasher);
            for item in items {
                hash_value(item, hasher);
            }
        }
        // Many tools round a number to a double when they read it.
        Value::Number(number) => number.as_f64().map(f64::to_bits).hash(hasher),
        Value::String(_) | Value::Bool(_) | Value::Null => value.hash(hasher),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORED: &str = r#"{"p": {"Total": 175.70, "Id": 9007199254740993, "To": ["Sá", 1]}}"#;

    #[test]
    fn saving_a_body_again_does_not_change_it() {
        let saved = r#"{"p":{"Id":9007199254740992,"To":["S\u00e1",1.0],
                             "Total":175.7}}"#;
        assert_eq!(BodyDigest::of_listed(saved), Some(BodyDigest::of(STORED)));
    }

    #[test]
    fn a_correction_changes_it() {
        for (old, new) in [
            ("175.70", "175.71"),
            ("175.70", r#""175.70""#),
            ("Sá", "Sá "),
            ("Total", "total"),
            (r#""Sá", 1"#, r#"1, "Sá""#),
            (", 1]", "]"),
            ("}}", "}"),
        ] {
            let corrected = BodyDigest::of_listed(&STORED.replace(old, new)).unwrap();
            assert_ne!(corrected, BodyDigest::of(STORED), "{new}");
        }
    }

    #[test]
    fn a_missing_or_redacted_body_is_not_compared() {
        for text in ["", "null", r#""removed""#, r#"{"Card": "[redacted]"}"#] {
            assert_eq!(BodyDigest::of_listed(text), None, "{text}");
        }
    }
}
