//! Sums up an assessment for people. Machine-readable formats have all the details.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{Assessment, PlanGroup};
use crate::base::message_type::MessageType;
use crate::base::text::counted;
use crate::domain::group_example::GroupExample;
use crate::output::format::{short_error, short_type};

/// How many warnings are shown, unless the user asks for all.
const MAX_WARNINGS: usize = 3;

impl Assessment {
    fn groups_by(&self, key: &'static str) -> impl Iterator<Item = &PlanGroup> {
        self.member_groups
            .iter()
            .filter(move |group| group.property == key)
    }

    /// The members by message type, the most frequent first. The versions of a type count as one.
    pub fn type_counts(&self) -> Vec<(u64, String)> {
        let mut counts: Vec<(u64, String)> = Vec::new();
        for group in self
            .groups_by("type")
            .filter(|group| !group.value.is_empty())
        {
            let name = MessageType::new(&group.value).without_version();
            let count = group.span.count.unsigned_abs();

            match counts.iter_mut().find(|(_, known)| *known == name) {
                Some((total, _)) => *total += count,
                None => counts.push((count, name)),
            }
        }

        counts.sort_by_key(|(count, _)| Reverse(*count));
        counts
            .into_iter()
            .map(|(count, name)| (count, short_type(&name)))
            .collect()
    }

    /// The members by error, the most frequent first.
    pub fn error_counts(&self) -> Vec<(u64, String)> {
        self.groups_by("signature")
            .map(|group| {
                let error = self.errors.get(&group.value);
                let error = error.map_or("(no error text)", |text| short_error(text));
                (group.span.count.unsigned_abs(), error.to_owned())
            })
            .collect()
    }

    /// How many members run first, as a canary.
    pub fn canary_size(&self) -> Option<i64> {
        Some(self.groups_by("canary").next()?.span.count)
    }

    /// The reasons why items would be skipped, the most frequent first. An item can have several.
    pub fn skip_reasons(&self) -> Vec<(u64, GroupExample)> {
        let mut reasons: Vec<_> = self.objections.values().cloned().collect();
        for (reason, count) in &self.trial_failures {
            reasons.push((*count, GroupExample::new(reason)));
        }
        reasons.sort_by_key(|(count, _)| Reverse(*count));
        reasons
    }

    /// Lists the warnings with their item counts, the most frequent first.
    pub fn warning_lines(&self, show_all: bool) -> Vec<String> {
        let at_least = if self.is_fully_judged() {
            ""
        } else {
            "at least "
        };

        // An exact count replaces the one from the items that were judged.
        let mut by_text = BTreeMap::new();
        for (count, text) in self.warnings.top_kinds() {
            by_text.insert(text, (at_least, count));
        }
        for (text, count) in &self.common_warnings {
            by_text.insert(text.clone(), ("", *count));
        }
        let mut warnings = Vec::from_iter(by_text);
        warnings.sort_by_key(|(_, (_, count))| Reverse(*count));

        let mut lines: Vec<String> = warnings
            .into_iter()
            .map(|(text, (at_least, count))| {
                format!("{text} ({at_least}{})", counted(count, "item", "items"))
            })
            .collect();
        if !show_all && lines.len() > MAX_WARNINGS {
            let omitted_count = lines.drain(MAX_WARNINGS - 1..).count();
            lines.push(format!(
                "there are {omitted_count} other warnings, which --dry-run --wide shows"
            ));
        }
        lines
    }
}
