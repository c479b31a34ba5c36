//! Finds the placeholders that were copied from redacted output into a document.

use serde_json::Value;

use super::REDACTED;

/// Returns the paths at which `edited` has a placeholder that `original` lacks. A stored document
/// may contain the same text as real data.
pub fn find_new_placeholders(original: &Value, edited: &Value) -> Vec<Vec<String>> {
    let members: Vec<(String, &Value, &Value)> = match edited {
        Value::Object(fields) => fields
            .iter()
            .map(|(key, value)| (key.clone(), &original[key], value))
            .collect(),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .map(|(index, item)| (index.to_string(), &original[index], item))
            .collect(),
        _ if count_placeholders(edited) > count_placeholders(original) => return vec![Vec::new()],
        _ => Vec::new(),
    };

    let mut paths = Vec::new();
    for (key, original, edited) in members {
        for mut path in find_new_placeholders(original, edited) {
            path.insert(0, key.clone());
            paths.push(path);
        }
    }
    paths
}

fn count_placeholders(value: &Value) -> usize {
    value
        .as_str()
        .map_or(0, |text| text.matches(REDACTED).count())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::domain::redact::Redactor;

    #[test]
    fn every_value_that_was_redacted_is_found() {
        let original = json!({
            "card": {"number": "4111"},
            "notes": ["fine", "write to ada@example.com"],
            "embedded": r#"{"password": "hunter2"}"#,
        });
        let mut copy = original.clone();
        Redactor::default().redact(&mut copy);

        assert_eq!(
            find_new_placeholders(&original, &copy),
            [vec!["card"], vec!["notes", "1"], vec!["embedded"]]
        );
    }

    #[test]
    fn a_placeholder_that_is_real_data_may_stay() {
        let original = json!({"quote": "he said [redacted]", "email": "ada@example.com"});
        let edited = json!({"quote": "she said [redacted]", "email": REDACTED});

        assert_eq!(find_new_placeholders(&original, &edited), [["email"]]);
    }
}
