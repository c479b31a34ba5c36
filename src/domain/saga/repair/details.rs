//! The values that a probe returns besides its answer, and which of them a repair depends on.
//!
//! Nobody can list the names under which a provider reports a refund or a dispute. So a name never
//! excuses a value. Every value is binding, unless it is a time, was seen to change by itself, or is
//! named in the probe's configuration. The words here only make a value stricter.

use std::fmt;

use chrono::{DateTime, NaiveDate, NaiveTime};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::base::amount::Amount;
use crate::base::glob::Glob;
use crate::base::text::split_words;

/// Details stay in the audit log indefinitely, so anything beyond these limits becomes a digest.
const MAX_DETAILS: usize = 200;
const MAX_VALUE_LENGTH: usize = 100;

/// The beginnings of words in the name of a sum of money or a number of payments.
const MONEY_STEMS: &[&str] = &[
    "amount", "balance", "captur", "cent", "charge", "currency", "paid", "payment", "price",
    "refund", "sum", "total",
];

/// Words for money that also begin unrelated words, as `net` does.
const MONEY_WORDS: &[&str] = &["cost", "fee", "fees", "gross", "net"];

/// The last word in the name of a text that is no personal data.
const STATUS_WORDS: &[&str] = &["currency", "state", "status", "type", "value"];

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct ProbeDetail {
    /// The column or key. A nested one is a path, such as `captures.1.amount`.
    pub name: String,
    pub value: String,
    /// Whether a repair is refused if the value has changed since it was planned.
    pub is_binding: bool,
    /// Whether `value` is only a digest, which can be compared but not shown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_digest: bool,
    /// Whether the probe's configuration names it, so that it may even appear or disappear.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_ignored: bool,
}

impl ProbeDetail {
    /// Lists the details of a probe's row or output, the most important first. The answer itself
    /// and nulls are left out, and the names that match `ignored` don't bind.
    pub fn list(output: &Value, ignored: &[Glob]) -> Vec<Self> {
        let mut details = Vec::new();
        for (name, value) in output.as_object().into_iter().flatten() {
            if name != "durable" && name != "unique" {
                Self::flatten(name, value, &mut details);
            }
        }

        for detail in &mut details {
            detail.is_ignored = ignored.iter().any(|name| name.matches(&detail.name));
            detail.is_binding &= !detail.is_ignored;
        }

        details.sort_by_cached_key(|detail| {
            let is_status = DetailKey::of(&detail.name).is_status();
            let depth = detail.name.matches('.').count();
            (
                !detail.is_binding,
                detail.is_digest,
                !(detail.is_money() || is_status),
                depth,
            )
        });

        if details.len() > MAX_DETAILS {
            let rest = details
                .drain(MAX_DETAILS..)
                .filter(|detail| detail.is_binding);
            let rest: String = rest.map(|detail| format!("{detail}\n")).collect();
            details.push(Self {
                name: "further values".to_owned(),
                value: digest(&rest),
                is_binding: true,
                is_digest: true,
                is_ignored: false,
            });
        }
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

    fn new(name: &str, value: &str) -> Self {
        let key = DetailKey::of(name);
        let is_time = is_time(&key, value);

        // Nested text is mostly the customer's data, which doesn't belong in the audit log.
        let is_text = value.parse::<f64>().is_err() && value.parse::<bool>().is_err();
        let may_be_personal =
            is_text && name.contains('.') && !key.is_status() && !key.is_about_money();
        let is_digest = (may_be_personal && !is_time) || value.len() > MAX_VALUE_LENGTH;

        Self {
            name: name.to_owned(),
            value: if is_digest {
                digest(value)
            } else {
                value.to_owned()
            },
            is_binding: !is_time,
            is_digest,
            is_ignored: false,
        }
    }

    /// Whether it is a sum of money, a currency or a number of payments.
    pub fn is_money(&self) -> bool {
        let key = DetailKey::of(&self.name);
        let is_number = self.value.parse::<f64>().is_ok();
        self.is_binding
            && !self.is_digest
            && key.is_about_money()
            && (is_number || key.has("currency"))
    }

    /// Whether it matters if the value appears or disappears. A time that appears, such as
    /// `refunded_at`, reports an event.
    pub(super) fn binds_by_presence(&self) -> bool {
        let is_time = is_time(&DetailKey::of(&self.name), &self.value);
        self.is_binding || (is_time && !self.is_ignored)
    }

    /// Whether only further readings can tell if it changes by itself, as a random number does.
    /// Money, flags and statuses never do, but `payment_checked_at` may be a Unix time.
    pub fn may_change_by_itself(&self) -> bool {
        let is_flag = self.value.parse::<bool>().is_ok();
        let is_status = DetailKey::of(&self.name).ends_in(&["state", "status"]);
        let is_sum = self.is_money() && !is_unix_time(&self.value);
        self.is_binding && !(is_sum || is_flag || is_status)
    }
}

impl fmt::Display for ProbeDetail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.name, self.value)
    }
}

/// The words of the innermost key of a detail's name. `amount.value` needs both of its keys.
struct DetailKey(Vec<String>);

impl DetailKey {
    fn of(name: &str) -> Self {
        let keys = name.rsplit('.').map(split_words);
        let mut keys = keys.filter(|words| !words.is_empty());

        let innermost = keys.next().unwrap_or_default();
        match keys.next() {
            Some(parent) if innermost == ["value"] => Self([parent, innermost].concat()),
            _ => Self(innermost),
        }
    }

    fn has(&self, wanted: &str) -> bool {
        self.0.iter().any(|word| word == wanted)
    }

    fn ends_in(&self, words: &[&str]) -> bool {
        self.0
            .last()
            .is_some_and(|last| words.contains(&last.as_str()))
    }

    fn is_about_money(&self) -> bool {
        let is_money = |word: &String| MONEY_STEMS.iter().any(|stem| word.starts_with(stem));
        self.0.iter().any(is_money) || MONEY_WORDS.iter().any(|word| self.has(word))
    }

    fn is_status(&self) -> bool {
        self.ends_in(STATUS_WORDS)
    }
}

/// A large sum in cents can look like a Unix time, so a number about money is never taken for one.
fn is_time(key: &DetailKey, value: &str) -> bool {
    let is_date = |(_, rest): (NaiveDate, &str)| match rest.strip_prefix(['T', ' ']) {
        Some(time) => NaiveTime::parse_and_remainder(time, "%H:%M").is_ok(),
        None => rest.is_empty(),
    };
    NaiveDate::parse_and_remainder(value, "%Y-%m-%d").is_ok_and(is_date)
        || DateTime::parse_from_rfc2822(value).is_ok()
        || (is_unix_time(value) && !key.is_about_money())
}

/// Whether a number is a time between 2017 and 2096 in seconds, milliseconds or microseconds.
fn is_unix_time(value: &str) -> bool {
    let is_time = |number: f64| {
        let units = [1.0, 1e3, 1e6];
        units
            .iter()
            .any(|unit| (1.5e9..4e9).contains(&(number / unit)))
    };
    value.parse().is_ok_and(is_time)
}

fn digest(text: &str) -> String {
    let digest = Sha256::digest(text.as_bytes());
    hex::encode(&digest[..8])
}

/// Compares two values, and numbers by what they are worth: `12.5` equals `12.50`.
pub(super) fn is_same_value(a: Option<&str>, b: Option<&str>) -> bool {
    let amount = |text: Option<&str>| text?.parse::<Amount>().ok();
    match (amount(a), amount(b)) {
        (Some(a), Some(b)) => a == b,
        _ => a == b,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn everything_is_binding_but_times_and_what_the_configuration_names() {
        let binding = json!({
            "captured": "62.24",
            "total": 1_798_552_800,
            "cancellation_requests": 0,
            "days_overdue": 3,
            "retry_count": 35,
            "reversal": "2026-12-29-r7",
            "amount": {"currency_code": "EUR", "value": 2_000_000_000},
        });
        let others = json!({
            "updated": 1_798_552_800_123_u64,
            "checked": "2026-12-29T14:00:00Z",
            "captured_at": "2026-12-29 14:00:00+00",
            "due": "2026-12-29",
            "date": "Tue, 29 Dec 2026 14:53:29 GMT",
            "rate_limit_remaining": 99,
            "headers": {"etag": "7", "age": 3},
        });
        let ignored = ["rate_limit_remaining", "headers.*"].map(|name| name.parse().unwrap());

        for (output, is_binding) in [(binding, true), (others, false)] {
            let details = ProbeDetail::list(&output, &ignored);
            assert_eq!(details.len(), 8);
            for detail in details {
                assert_eq!(detail.is_binding, is_binding, "{detail:?}");
            }
        }
    }

    #[test]
    fn nested_text_is_kept_only_as_a_digest() {
        let output = json!({"durable": true, "refunded": null, "billing": {"name": "Ann"}});

        let [name] = &ProbeDetail::list(&output, &[])[..] else {
            panic!("only the name is a detail");
        };
        assert!(name.is_digest && name.is_binding && !name.value.contains("Ann"));
    }

    #[test]
    fn a_value_beyond_the_limit_still_makes_a_difference() {
        let list = |last: usize| {
            let amounts: Vec<usize> = (0..MAX_DETAILS * 2).chain([last]).collect();
            ProbeDetail::list(&json!({"amounts": amounts}), &[])
        };

        assert_eq!(list(1).len(), MAX_DETAILS + 1);
        assert_ne!(list(1), list(2));
    }
}
