//! The values that a probe returns besides its answer, and which of them a repair depends on.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::base::amount::Amount;
use crate::base::text::{first_chars, split_words};

/// Details are kept in the audit log indefinitely, so their size is limited.
const MAX_DETAILS: usize = 40;
const MAX_VALUE_CHARS: usize = 100;

/// Words in the name of a value that measures time or identifies the call.
const TRANSIENT_WORDS: [&str; 24] = [
    "age",
    "ago",
    "at",
    "date",
    "days",
    "duration",
    "elapsed",
    "epoch",
    "expires",
    "hours",
    "id",
    "latency",
    "millis",
    "minutes",
    "ms",
    "now",
    "seconds",
    "secs",
    "since",
    "time",
    "timestamp",
    "ts",
    "ttl",
    "uptime",
];

/// The beginnings of words in the name of a sum of money or a number of payments.
const MONEY_STEMS: [&str; 13] = [
    "amount", "balance", "captur", "cent", "charge", "count", "currency", "paid", "payment",
    "price", "refund", "sum", "total",
];

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct ProbeDetail {
    /// The column or key. A nested one is a path, such as `captures.1.amount`.
    pub name: String,
    pub value: String,
    /// Whether a repair is refused if the value has changed since it was planned.
    pub is_binding: bool,
}

impl ProbeDetail {
    /// Lists the details of a probe's row or output, without the answer itself and without nulls.
    pub fn list(output: &Value) -> Vec<Self> {
        let mut details = Vec::new();
        for (name, value) in output.as_object().into_iter().flatten() {
            if name != "durable" && name != "unique" {
                Self::flatten(name, value, &mut details);
            }
        }

        details.sort_by_key(|detail| !detail.is_binding);
        details.truncate(MAX_DETAILS);
        details
    }

    fn flatten(name: &str, value: &Value, details: &mut Vec<Self>) {
        match value {
            Value::Null => {}
            Value::Object(fields) => {
                for (key, field) in fields {
                    Self::flatten(&format!("{name}.{key}"), field, details);
                }
            }
            Value::Array(elements) => {
                for (number, element) in (1_u32..).zip(elements) {
                    Self::flatten(&format!("{name}.{number}"), element, details);
                }
            }
            Value::String(text) => details.push(Self::new(name, text)),
            Value::Bool(_) | Value::Number(_) => details.push(Self::new(name, &value.to_string())),
        }
    }

    /// Numbers, flags and sums of money are binding. Other text is not, because it is often a time,
    /// a message or the id of the call.
    fn new(name: &str, value: &str) -> Self {
        let words = split_words(name);
        let is_transient = words
            .iter()
            .any(|word| TRANSIENT_WORDS.contains(&word.as_str()));
        let is_countable = value.parse::<f64>().is_ok() || value.parse::<bool>().is_ok();

        Self {
            name: name.to_owned(),
            value: first_chars(value, MAX_VALUE_CHARS).to_owned(),
            is_binding: !is_transient && (is_countable || is_about_money(name)),
        }
    }

    /// Whether only a second reading can tell if it changes by itself, as a random number does.
    pub fn may_change_by_itself(&self) -> bool {
        self.is_binding && !is_about_money(&self.name)
    }
}

/// Judges by the last word, so that `payment_attempt` and `charge.note` aren't about money.
fn is_about_money(name: &str) -> bool {
    let words = split_words(name);
    let is_money = |word: &String| MONEY_STEMS.iter().any(|stem| word.starts_with(stem));
    words.last().is_some_and(is_money)
}

/// Compares two values, and numbers by what they are worth: `12.5` equals `12.50`.
pub(super) fn is_same_value(a: Option<&str>, b: Option<&str>) -> bool {
    let amount = |text: Option<&str>| text?.parse::<Amount>().ok();
    match (amount(a), amount(b)) {
        (Some(a), Some(b)) => a.eq_by_value(b),
        _ => a == b,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn sums_counts_and_flags_are_binding_but_times_and_text_are_not() {
        let output = json!({
            "durable": true,
            "captured": "62.24",
            "total": "EUR 62.24",
            "disputed": false,
            "captures": [{"eur": 31.12, "capturedAt": 1_798_552_800}],
            "checked_at": "2026-12-29T14:00:00Z",
            "elapsed_ms": 12,
            "request_id": 8812,
            "note": "served by eu-2",
            "refunded": null,
        });

        let details = ProbeDetail::list(&output);
        let mut binding: Vec<&str> = details
            .iter()
            .filter(|detail| detail.is_binding)
            .map(|detail| detail.name.as_str())
            .collect();
        binding.sort_unstable();

        assert_eq!(binding, ["captured", "captures.1.eur", "disputed", "total"]);
        assert_eq!(details.len(), 9);
    }
}
