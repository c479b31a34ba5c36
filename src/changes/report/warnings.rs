//! Counts the warnings about many items.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::objection::{Warning, WarningKind};
use crate::domain::replay::restore::DEFAULTED_COLUMNS;

/// How many kinds of warning a plan records.
const MAX_RECORDED_KINDS: usize = 8;

/// The warnings about a set of items, counted by kind.
#[derive(Clone, Debug, Default)]
pub struct ItemWarnings {
    /// The key is the wording for many items.
    kinds: BTreeMap<String, WarningGroup>,
}

#[derive(Clone, Debug)]
struct WarningGroup {
    count: u64,
    /// The id of the first item with this warning.
    first_id: String,
    first: Warning,
}

impl ItemWarnings {
    /// Collects the warnings of the items that were changed.
    pub fn from_outcomes(outcomes: &[ItemOutcome]) -> Self {
        let mut warnings = Self::default();
        for outcome in outcomes {
            if outcome.result == ItemResult::Done {
                warnings.add(&outcome.requested_id, &lost_columns_warning(outcome));
                warnings.add(&outcome.requested_id, &follower_warnings(outcome));
                warnings.add(&outcome.requested_id, &outcome.warnings);
            }
        }
        warnings
    }

    pub fn add<'w>(
        &mut self,
        requested_id: impl ToString,
        warnings: impl IntoIterator<Item = &'w Warning>,
    ) {
        let mut counted_kinds = BTreeSet::new();
        for warning in warnings {
            if !counted_kinds.insert(&warning.about_many) {
                continue;
            }

            let kind = self.kinds.entry(warning.about_many.clone());
            let kind = kind.or_insert_with(|| WarningGroup {
                count: 0,
                first_id: requested_id.to_string(),
                first: warning.clone(),
            });
            kind.count += 1;
        }
    }

    pub fn merge(&mut self, other: Self) {
        for (key, kind) in other.kinds {
            let count = kind.count;
            let entry = self.kinds.entry(key);
            entry
                .and_modify(|known| known.count += count)
                .or_insert(kind);
        }
    }

    /// The most frequent kinds of warnings, each with its count.
    pub fn top_kinds(&self) -> impl Iterator<Item = (u64, String)> {
        self.most_frequent_first()
            .into_iter()
            .take(MAX_RECORDED_KINDS)
            .map(|kind| (kind.count, kind.text()))
    }

    fn most_frequent_first(&self) -> Vec<&WarningGroup> {
        let mut kinds: Vec<&WarningGroup> = self.kinds.values().collect();
        kinds.sort_by_key(|kind| Reverse(kind.count));
        kinds
    }

    fn for_people(&self) -> impl Iterator<Item = &WarningGroup> {
        let kinds = self.most_frequent_first().into_iter();
        kinds.filter(|kind| kind.first.is_listed())
    }

    pub fn foremost(&self) -> Vec<String> {
        let kinds = self.kinds.values();
        let foremost = kinds.filter(|kind| kind.first.kind == WarningKind::Foremost);
        foremost.map(WarningGroup::text).collect()
    }

    /// The key of each kind, and how many items have it.
    pub fn counts(&self) -> impl Iterator<Item = (String, u64)> {
        let kinds = self.kinds.iter();
        kinds.map(|(key, kind)| (key.clone(), kind.count))
    }

    /// Removes the kinds for whose key and count `is_known` is true.
    pub fn without(mut self, is_known: impl Fn(&str, u64) -> bool) -> Self {
        self.kinds.retain(|key, kind| !is_known(key, kind.count));
        self
    }

    /// Formats each kind, the most frequent first. `total` is the number of changed items.
    pub fn format_lines(&self, total: u64) -> Vec<String> {
        let kinds = self.for_people();
        kinds.map(|kind| kind.format_line(total)).collect()
    }

    /// Formats the warnings of a sample, in which each item stands for `scale` items.
    pub fn format_estimates(&self, scale: f64) -> Vec<String> {
        let format_line = |kind: &WarningGroup| {
            let count = (kind.count as f64 * scale).round();
            format!("(about {count}) {}", kind.first.about_many)
        };
        self.for_people().map(format_line).collect()
    }

    pub fn to_json(&self) -> Value {
        let to_json = |kind: &WarningGroup| {
            let message = kind.first.about_one.to_string();
            json!({"count": kind.count, "id": kind.first_id, "message": message})
        };
        self.most_frequent_first()
            .into_iter()
            .map(to_json)
            .collect()
    }
}

impl WarningGroup {
    fn text(&self) -> String {
        match self.count {
            1 => self.first.about_one.to_string(),
            _ => self.first.about_many.clone(),
        }
    }

    fn format_line(&self, total: u64) -> String {
        let text = self.text();
        match self.count {
            1 => format!("({}) {text}", self.first_id),
            count if count >= total => text,
            count => format!("({count} of {total}) {text}"),
        }
    }
}

/// Names the columns that a replay could not restore, if there are any.
fn lost_columns_warning(outcome: &ItemOutcome) -> Option<Warning> {
    let lost: Vec<&str> = outcome.after["lost"]
        .as_array()?
        .iter()
        .filter_map(Value::as_str)
        .filter(|name| !DEFAULTED_COLUMNS.contains(name))
        .collect();
    if lost.is_empty() {
        return None;
    }

    let lost = lost.join(", ");
    Some(Warning::new(
        format!("It was requeued without its {lost}."),
        format!("They were requeued without their {lost}."),
    ))
}

/// These stand in for the item's own message, which a summary leaves out.
fn follower_warnings(outcome: &ItemOutcome) -> Vec<Warning> {
    let mut warnings = Vec::new();
    if outcome.after.get("followers_set_aside").is_some() {
        warnings.push(Warning::new(
            "Blocked messages of its stream were set aside, so that other streams keep running.",
            "Blocked messages of their streams were set aside, so that other streams keep running.",
        ));
    }
    if outcome.after.get("followers_returned").is_some() {
        warnings.push(Warning::new(
            "The messages of its stream that were set aside have returned, in their order.",
            "The messages of their streams that were set aside have returned, in their order.",
        ));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_are_counted_by_their_wording_for_many() {
        let seen = |times: u32| Warning::new(format!("It was seen {times} times."), "They recur.");
        let outcome = |id: &str, warnings: Vec<Warning>, lost: Value| ItemOutcome {
            warnings,
            after: json!({"lost": lost}),
            ..ItemOutcome::new(id, ItemResult::Done, "")
        };

        let mut warnings = ItemWarnings::from_outcomes(&[outcome("a", vec![seen(3)], json!([]))]);
        warnings.merge(ItemWarnings::from_outcomes(&[outcome(
            "b",
            vec![seen(41), seen(42)],
            json!(["scope"]),
        )]));

        assert_eq!(
            warnings.format_lines(3),
            [
                "(2 of 3) They recur.",
                "(b) It was requeued without its scope.",
            ]
        );
        assert_eq!(warnings.format_lines(2)[0], "They recur.");
        assert_eq!(warnings.format_estimates(20.0)[0], "(about 40) They recur.");
        assert_eq!(warnings.to_json()[0]["count"], 2);
    }

    #[test]
    fn only_scripts_get_a_minor_warning() {
        let mut warnings = ItemWarnings::default();
        warnings.add("a", &[Warning::general("It is an event.").minor()]);

        assert!(warnings.format_lines(1).is_empty() && warnings.format_estimates(2.0).is_empty());
        assert_eq!(warnings.to_json()[0]["message"], "It is an event.");
    }
}
