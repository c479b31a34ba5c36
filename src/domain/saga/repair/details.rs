//! The values that a probe returns besides its answer, and which of them a repair depends on.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::base::amount::Amount;
use crate::base::text::{first_chars, split_words};

/// Details are kept in the audit log indefinitely, so their size is limited.
const MAX_DETAILS: usize = 40;
const MAX_VALUE_CHARS: usize = 100;

/// Words in the name of a value that measures time, or that is about the call itself.
const TRANSIENT_WORDS: &[&str] = &[
    "age",
    "ago",
    "at",
    "attempt",
    "attempts",
    "date",
    "days",
    "duration",
    "elapsed",
    "epoch",
    "expires",
    "hours",
    "id",
    "latency",
    "limit",
    "millis",
    "minutes",
    "ms",
    "now",
    "quota",
    "ratelimit",
    "requests",
    "retries",
    "retry",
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
const MONEY_STEMS: &[&str] = &[
    "amount", "balance", "captur", "cent", "charge", "currency", "paid", "payment", "price",
    "refund", "sum", "total",
];

/// The last word in the name of a text that gives the status or the value of a payment.
const STATUS_WORDS: &[&str] = &["state", "status", "value"];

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

        // Nested text is mostly the customer's data, which doesn't belong in the audit log.
        details.retain(|detail| detail.is_binding || !detail.name.contains('.'));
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

    /// Numbers, flags, sums of money and statuses are binding. Other text is not, because it is
    /// often a time, a message or the id of the call.
    fn new(name: &str, value: &str) -> Self {
        let key = DetailKey::of(name);
        let is_countable = value.parse::<f64>().is_ok() || value.parse::<bool>().is_ok();

        Self {
            name: name.to_owned(),
            value: first_chars(value, MAX_VALUE_CHARS).to_owned(),
            is_binding: !key.is_transient() && (is_countable || key.names_binding_text()),
        }
    }

    /// Whether only a second reading can tell if it changes by itself, as a random number does.
    pub fn may_change_by_itself(&self) -> bool {
        self.is_binding && !DetailKey::of(&self.name).is_about_money()
    }
}

impl std::fmt::Display for ProbeDetail {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.name, self.value)
    }
}

/// The words of the innermost key of a detail's name.
struct DetailKey(Vec<String>);

impl DetailKey {
    fn of(name: &str) -> Self {
        let mut keys = name.rsplit('.').map(split_words);
        Self(keys.find(|words| !words.is_empty()).unwrap_or_default())
    }

    fn is_about_money(&self) -> bool {
        self.0.iter().any(|word| is_money_word(word))
    }

    /// `captured_at` is a time, but `amount_at_risk` is not.
    fn is_transient(&self) -> bool {
        let is_transient = |word: &String| TRANSIENT_WORDS.contains(&word.as_str());
        if self.is_about_money() {
            self.0.last().is_some_and(is_transient)
        } else {
            self.0.iter().any(is_transient)
        }
    }

    fn names_binding_text(&self) -> bool {
        let is_binding =
            |word: &String| is_money_word(word) || STATUS_WORDS.contains(&word.as_str());
        self.0.last().is_some_and(is_binding) || self.0.iter().any(|word| word == "currency")
    }
}

fn is_money_word(word: &str) -> bool {
    MONEY_STEMS.iter().any(|stem| word.starts_with(stem))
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
    fn sums_counts_flags_and_statuses_are_binding_but_times_and_other_text_are_not() {
        let binding = json!({
            "captured": "62.24",
            "total": "EUR 62.24",
            "amount_at_risk": 3,
            "disputed": false,
            "refund_status": "pending",
            "amount": {"currency_code": "EUR", "value": "40.00"},
            "captures": [{"eur": 31.12}],
        });
        let others = json!({
            "capturedAt": 1_798_552_800,
            "checked": "2026-12-29T14:00:00Z",
            "elapsed_ms": 12,
            "request_id": 8812,
            "rate_limit_remaining": 99,
            "retry_count": 35,
            "note": "served by eu-2",
        });

        for (output, is_binding, count) in [(binding, true, 8), (others, false, 7)] {
            let details = ProbeDetail::list(&output);
            assert_eq!(details.len(), count);
            for detail in details {
                assert_eq!(detail.is_binding, is_binding, "{detail:?}");
            }
        }
    }

    #[test]
    fn the_answer_nulls_and_nested_text_are_not_kept() {
        let output = json!({"durable": true, "refunded": null, "billing": {"name": "Ann"}});
        assert_eq!(ProbeDetail::list(&output), []);
    }
}
