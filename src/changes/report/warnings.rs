//! Groups the warnings about many items. Warnings that differ only in ids, numbers and times count
//! as one kind.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::base::text::counted;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::group_example::GroupExample;
use crate::domain::replay::restore::DEFAULTED_COLUMNS;
use crate::domain::signature::mask_variable_parts;

/// How many kinds of warning a plan records.
const MAX_RECORDED_KINDS: usize = 8;
/// How many kinds of warning are printed with a result.
const MAX_PRINTED_KINDS: usize = 3;

/// The warnings about a set of items, counted by kind.
#[derive(Clone, Debug, Default)]
pub struct ItemWarnings {
    kinds: BTreeMap<String, WarningKind>,
}

#[derive(Clone, Debug)]
struct WarningKind {
    count: u64,
    /// The id of the first item with this warning.
    first_id: String,
    example: GroupExample,
}

impl ItemWarnings {
    /// Collects the warnings of the items that were changed.
    pub fn from_outcomes(outcomes: &[ItemOutcome]) -> Self {
        let mut warnings = Self::default();
        for outcome in outcomes {
            if outcome.result == ItemResult::Done {
                warnings.add(&outcome.requested_id, &lost_columns_warning(outcome));
                warnings.add(&outcome.requested_id, &outcome.warnings);
            }
        }
        warnings
    }

    pub fn add<'w>(
        &mut self,
        requested_id: impl ToString,
        texts: impl IntoIterator<Item = &'w String>,
    ) {
        for text in texts {
            let kind = self
                .kinds
                .entry(mask_variable_parts(text))
                .or_insert_with(|| WarningKind {
                    count: 0,
                    first_id: requested_id.to_string(),
                    example: GroupExample::new(text),
                });
            kind.example.add(text);
            kind.count += 1;
        }
    }

    pub fn merge(&mut self, other: Self) {
        for (key, kind) in other.kinds {
            if let Some(existing) = self.kinds.get_mut(&key) {
                existing.count += kind.count;
                existing.example.add(&kind.example.text);
                existing.example.is_shared &= kind.example.is_shared;
            } else {
                self.kinds.insert(key, kind);
            }
        }
    }

    /// The most frequent kinds of warnings, each with its count and an example.
    pub fn top_kinds(&self) -> impl Iterator<Item = (u64, String)> {
        self.most_frequent_first()
            .into_iter()
            .take(MAX_RECORDED_KINDS)
            .map(|kind| (kind.count, kind.example.to_string()))
    }

    fn most_frequent_first(&self) -> Vec<&WarningKind> {
        let mut kinds: Vec<&WarningKind> = self.kinds.values().collect();
        kinds.sort_by_key(|kind| std::cmp::Reverse(kind.count));
        kinds
    }

    /// Formats one sentence for each kind, the most frequent first.
    pub fn format_all_lines(&self) -> Vec<String> {
        let kinds = self.most_frequent_first().into_iter();
        kinds.map(WarningKind::format_line).collect()
    }

    /// Like [`format_all_lines`](Self::format_all_lines), but only counts the rarer kinds.
    pub fn format_lines(&self) -> impl Iterator<Item = String> {
        let mut lines = self.format_all_lines();
        let omitted_count = lines.len().saturating_sub(MAX_PRINTED_KINDS);
        lines.truncate(MAX_PRINTED_KINDS);

        if omitted_count > 0 {
            lines.push(format!(
                "{} not shown, but `-o json` has them all",
                counted(
                    omitted_count as u64,
                    "other warning is",
                    "other warnings are"
                )
            ));
        }
        lines.into_iter()
    }

    pub fn to_json(&self) -> Value {
        self.most_frequent_first()
            .into_iter()
.map(|kind| {
json!({"count": kind.count, "id": kind.first_id, "message": kind.example.text})
})
            .collect()
    }
}

impl WarningKind {
    fn format_line(&self) -> String {
        let text = &self.example.text;
        match self.count {
            1 => format!("{}: {text}", self.first_id),
            count => format!("{} and {} more: {text}", self.first_id, count - 1),
        }
    }
}

/// Names the columns that a replay could not restore, if there are any.
fn lost_columns_warning(outcome: &ItemOutcome) -> Option<String> {
    let lost: Vec<&str> = outcome.after["lost"]
        .as_array()?
        .iter()
        .filter_map(Value::as_str)
        .filter(|name| !DEFAULTED_COLUMNS.contains(name))
        .collect();
    if lost.is_empty() {
        return None;
    }
    Some(format!("it was requeued without its {}", lost.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    #[test]
    fn warnings_that_differ_only_in_numbers_are_grouped() {
        let outcome = |warning: &str, lost: Value| ItemOutcome {
            requested_id: Uuid::from_u128(7).to_string(),
            target: None,
            result: ItemResult::Done,
            code: None,
            message: String::new(),
            warnings: vec![warning.to_owned()],
            after: json!({"lost": lost}),
        };
        let mut warnings =
            ItemWarnings::from_outcomes(&[outcome("it was seen 3 times", json!([]))]);
        warnings.merge(ItemWarnings::from_outcomes(&[
            outcome("it was seen 41 times", json!(["scope"])),
            outcome("it waits", json!([])),
        ]));

        let id = Uuid::from_u128(7);
        assert_eq!(
            warnings.format_lines().collect::<Vec<_>>(),
            [
                format!("{id} and 1 more: it was seen 3 times"),
                format!("{id}: it waits"),
                format!("{id}: it was requeued without its scope"),
            ]
        );
        assert_eq!(warnings.to_json()[0]["count"], 2);
    }
}
