//! Turns the recorded selection and parameters of an operation into flags and labelled values.
//!
//! An approver agrees to all of them. A key that this module doesn't know is therefore shown under
//! its own name, and never dropped.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;

use crate::base::duration::format_exact;
use crate::base::json_path::{WhereClause, format_path};
use crate::base::text::counted;
use crate::changes::engine::declined::HOLD_KEY;
use crate::changes::verbs::replay::DEFAULT_MAX_INCARNATIONS;
use crate::domain::replay::late_types::MAY_ARRIVE_LATE;
use crate::domain::rerun::MAX_INCARNATIONS;
use crate::flags::filters::format_condition;
use crate::output::format::{Entry, Text, Tone};

const OVERRIDES_LABEL: &str = "Overrides";
/// The parameters that override a safeguard, besides those in `overrides`.
const OVERRIDE_SWITCHES: [&str; 3] = ["again", "keep_attempts", "reset_attempts"];
/// These come first, in this order.
const LEADING_LABELS: [&str; 5] = ["Preview", "Selection", "Only", "Except", OVERRIDES_LABEL];

/// What an operation applies to and how, as labelled values.
#[derive(Debug, Default)]
pub struct OperationTerms {
    values: Vec<(String, String)>,
}

impl OperationTerms {
    pub fn new(selection: &Value, parameters: &Value) -> Self {
        let mut terms = Self::default();
        for (key, value) in set_fields(selection).chain(set_fields(parameters)) {
            terms.add_field(key, value);
        }

        terms.values.sort_by_key(|(label, _)| {
            let position = LEADING_LABELS.iter().position(|leading| leading == label);
            position.unwrap_or(LEADING_LABELS.len())
        });
        terms
    }

    /// Only the overrides. A recorded command line lacks those that were granted at the prompt.
    pub fn overrides(parameters: &Value) -> Self {
        let mut terms = Self::default();
        let is_override = |(key, _): &(&str, _)| ["overrides", MAY_ARRIVE_LATE].contains(key);
        for (key, value) in set_fields(parameters).filter(is_override) {
            terms.add_field(key, value);
        }
        terms
    }

    /// Removes the recorded preview of a repair, and the names that it mentions.
    pub fn remove_previewed(&mut self) {
        let Some(index) = self.values.iter().position(|(label, _)| label == "Preview") else {
            return;
        };

        let (_, preview) = self.values.remove(index);
        self.values.retain(|(label, value)| {
            let is_name = label == "Saga" || label == "Invariant";
            !(is_name && preview.contains(value))
        });
    }

    pub fn into_entries(self) -> impl Iterator<Item = Entry> {
        self.values.into_iter().map(|(label, value)| {
            let tone = (label == OVERRIDES_LABEL).then_some(Tone::Warning);
            Entry::new(Text::muted(label)).cell(Text::data(value).toned(tone))
        })
    }

    fn add_field(&mut self, key: &str, value: &Value) {
        match (key, value) {
            // The planner's warnings are repeated as warnings, and a view's count is in the
            // headline.
            ("warnings" | "messages", _) => {}
            // These identify a repair and the saga's state for whizbang, and its preview says the
            // rest.
            ("repair" | "repair_key" | "revision" | "follows" | "by", _) => {}
            // A repair's facts are drawn separately, and include its steps.
            ("facts" | "undoes" | "duplicates", Value::Object(_) | Value::Array(_)) => {}
            _ if is_default(key, value) => {}

            ("filter", Value::Object(conditions)) => {
                for (flag, value) in conditions {
                    self.add("Selection", format_condition(flag, value).trim_start());
                }
            }
            ("all", _) => self.add("Selection", "--all"),
            ("ids", Value::Number(count)) => {
                let ids = counted(count.as_u64().unwrap_or_default(), "id", "ids");
                self.add("Selection", ids);
            }
            ("ids", ids) => self.add("IDs", format_value(ids)),
            ("restores_below", operator) => {
                let name = format_value(&operator["name"]);
                self.add(
                    "Restores",
                    format!("what others decided before a hold by {name}"),
                );
            }
            ("found_unasked", _) => self.add("Except", "dead letters on hold"),
            ("includes_outage", _) => {
                self.add("Allows", "transient failures that the service has retried");
            }
            ("finished", _) => self.add("Only", "dead letters that were requeued or given up"),
            ("preview", Value::String(text)) if text.is_empty() => {}
            ("preview", text) => self.add("Preview", format_value(text)),
            ("steps", Value::Array(steps)) => {
                let names: Vec<&str> = steps
                    .iter()
                    .filter_map(|step| step["step"].as_str())
                    .collect();
                self.add("Steps", names.join(", "));
            }
            (HOLD_KEY, operation) => self.add("Related hold", format_value(operation)),
            ("holds", ids) => self.add("Holds messages", format_value(ids)),
            ("quarantine" | "blocked_stream", stream) => self.add("Stream", format_value(stream)),
            // These are the items themselves.
            ("resent", _) => {}
            ("sagas", names) => self.add("Sagas checked", format_value(names)),
            (MAY_ARRIVE_LATE, types) => {
                let types = format!("{} (from the configuration)", format_value(types));
                self.add("May be late", types);
            }
            ("content", digest) => self.add("File digest", format_value(digest)),

            ("overrides", Value::Array(flags)) => {
                for flag in flags {
                    self.add(OVERRIDES_LABEL, format_value(flag));
                }
            }
            (_, Value::Bool(_)) if OVERRIDE_SWITCHES.contains(&key) => {
                self.add(OVERRIDES_LABEL, flag_name(key));
            }
            ("pace", Value::Object(_)) => {
                for (key, value) in set_fields(value) {
                    self.add("Pace", format_pace_flag(key, value));
                }
            }
            (_, Value::Bool(_)) => self.add("Options", flag_name(key)),

            _ => match (key.strip_suffix("_seconds"), value.as_u64()) {
                (Some(key), Some(seconds)) => {
                    self.add(&label(key), format_exact(Duration::from_secs(seconds)));
                }
                _ => self.add(&label(key), format_value(value)),
            },
        }
    }

    /// Adds a value to those of its label. The selection and the parameters may both have it.
    fn add(&mut self, label: &str, value: impl Into<String>) {
        let value = value.into();
        match self.values.iter_mut().find(|(other, _)| other == label) {
            None => self.values.push((label.to_owned(), value)),
            Some((_, text)) if *text == value || text.split(' ').any(|word| word == value) => {}
            Some((_, text)) => *text = format!("{text} {value}"),
        }
    }
}

/// The flags with which an operation overrode its safeguards.
pub fn list_overrides(parameters: &Value) -> Vec<String> {
    let flags = parameters["overrides"].as_array().into_iter().flatten();
    let switches = OVERRIDE_SWITCHES
        .iter()
        .filter(|key| parameters[key] == true);
    let flags = flags.map(format_value);
    let mut flags = BTreeSet::from_iter(flags.chain(switches.map(|key| flag_name(key))));

    let limit = parameters["max_incarnations"].as_u64();
    let raised = limit.filter(|limit| *limit > DEFAULT_MAX_INCARNATIONS.into());
    flags.extend(raised.map(|limit| format!("{MAX_INCARNATIONS} {limit}")));
    flags.into_iter().collect()
}

/// Formats the recorded filter for a document that others will read. The values of `--where` and of
/// text searches are left out, because they often identify a customer.
pub fn describe_filter_for_sharing(selection: &Value) -> Option<String> {
    let mut flags = String::new();
    for (flag, value) in set_fields(&selection["filter"]) {
        let values = value.as_array().into_iter().flatten();
        match flag {
            "where" => flags.extend(values.map(|condition| {
                let clause = condition.as_str().and_then(|it| it.parse().ok());
                let path = clause.map(|it: WhereClause| format_path(&it.path));
                format!(" --where {}=..", path.unwrap_or_default())
            })),
            "error-contains" | "error-matches" => flags.push_str(&format!(" --{flag} ..")),
            _ => flags.push_str(&format_condition(flag, value)),
        }
    }
    if selection["all"] == true {
        flags.push_str(" --all");
    }
    flags.strip_prefix(' ').map(str::to_owned)
}

/// The fields of an object, without those that are off or empty.
fn set_fields(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let is_set = |value: &Value| match value {
        Value::Null | Value::Bool(false) => false,
        Value::Array(values) => !values.is_empty(),
        Value::Object(fields) => !fields.is_empty(),
        _ => true,
    };

    let fields = object.as_object().into_iter().flatten();
    fields
        .filter(move |(_, value)| is_set(value))
        .map(|(key, value)| (key.as_str(), value))
}

/// Whether this is a limit that every operation records, and that nobody changed.
fn is_default(key: &str, value: &Value) -> bool {
    key == "max_incarnations" && value.as_u64() == Some(DEFAULT_MAX_INCARNATIONS.into())
}

pub(super) fn format_pace_flag(key: &str, value: &Value) -> String {
    let unit = match key {
        "rate" => "/s",
        "max_drift" | "stop_on_refailure" => "%",
        "canary_wait" => "s",
        _ => "",
    };
    format!("{} {}{unit}", flag_name(key), format_value(value))
}

pub(super) fn flag_name(key: &str) -> String {
    format!("--{}", key.replace('_', "-"))
}

/// The label for a key: `Saga id` for `saga_id`.
fn label(key: &str) -> String {
    let words = key.replace('_', " ");
    let mut letters = words.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

fn format_value(value: &Value) -> String {
    let parts: Vec<String> = match value {
        Value::String(text) => return text.clone(),
        Value::Array(values) => values.iter().map(format_value).collect(),
        Value::Object(_) => set_fields(value)
            .map(|(key, value)| format!("{} {}", key.replace('_', " "), format_value(value)))
            .collect(),
        other => return other.to_string(),
    };
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn lines(selection: &Value, parameters: &Value) -> Vec<String> {
        let values = OperationTerms::new(selection, parameters).values;
        let line = |(label, value)| format!("{label}: {value}");
        values.into_iter().map(line).collect()
    }

    #[test]
    fn a_changed_limit_and_an_unknown_key_are_shown() {
        assert!(lines(&json!({}), &json!({"max_incarnations": 2})).is_empty());
        assert_eq!(
            lines(
                &json!({"from_the_future": ["a", "b"]}),
                &json!({"max_incarnations": 99, "new_switch": true})
            ),
            [
                "From the future: a, b",
                "Max incarnations: 99",
                "Options: --new-switch"
            ]
        );
    }

    #[test]
    fn a_shared_filter_has_no_values_that_identify_a_customer() {
        let filter = json!({
            "cause": ["transient"],
            "error-contains": ["Ada Lovelace"],
            "error-matches": ["SO-4711"],
            "where": ["payload.OrderNumber=SO-4711"],
        });
        assert_eq!(
            describe_filter_for_sharing(&json!({"filter": filter})).unwrap(),
            "--cause transient --error-contains .. --error-matches .. \
             --where payload.OrderNumber=.."
        );
        assert_eq!(describe_filter_for_sharing(&json!({"ids": 3})), None);
    }

    #[test]
    fn a_value_that_was_recorded_twice_is_shown_once() {
        let saga = json!({"saga_id": "order 7"});
        assert_eq!(lines(&saga, &saga), ["Saga id: order 7"]);
    }
}
