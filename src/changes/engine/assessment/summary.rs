//! Summarizes an assessment in a few human-readable lines. Machine-readable formats have all the
//! details.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{Assessment, ObjectionKey, PlanGroup};
use crate::base::text::{counted, truncate_width};
use crate::output::format::{short_error, short_type};

/// The width that keeps an indented line within 80 columns.
const MAX_LINE_WIDTH: usize = 78;
/// How many lines or values of each kind are shown, unless the user asks for all.
const MAX_LINES: usize = 3;

impl Assessment {
    /// Describes the items by their types and their most frequent errors.
    pub fn summary_lines(&self) -> Vec<String> {
        let mut lines = vec![self.format_types(), self.format_origin()];
        lines.retain(|line| !line.is_empty());
        lines.extend(self.format_errors());

        lines
            .iter()
            .map(|line| truncate_width(line, MAX_LINE_WIDTH).into_owned())
            .collect()
    }

    fn groups_by(&self, key: &'static str) -> impl Iterator<Item = &PlanGroup> {
        self.member_groups
            .iter()
            .filter(move |group| group.property == key)
    }

    fn format_types(&self) -> String {
        let mut types: Vec<String> = self
            .groups_by("type")
            .map(|group| format!("{} {}", group.span.count, short_type(&group.value)))
            .collect();
        truncate_lines(&mut types, |omitted_count| {
            format!("{omitted_count} other types")
        });
        types.join(", ")
    }

    /// Names the tables, the number of streams and the size of the canary.
    fn format_origin(&self) -> String {
        let mut parts = Vec::new();
        let tables: Vec<&str> = self
            .groups_by("table")
            .map(|group| group.value.as_str())
            .collect();
        if !tables.is_empty() {
            parts.push(format!("from {}", tables.join(", ")));
        }
        for group in self.groups_by("streams") {
            parts.push(counted(group.span.count, "stream", "streams"));
        }
        for group in self.groups_by("canary") {
            parts.push(format!("{} of them first as a canary", group.span.count));
        }
        parts.join("; ")
    }

    fn format_errors(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for group in self.groups_by("signature") {
            let error = self
                .errors
                .get(&group.value)
                .map_or("no error text", |text| short_error(text));
            lines.push(format!("{} {error}", group.span.count));
        }
        truncate_lines(&mut lines, |omitted_count| {
            format!("{omitted_count} other errors")
        });
        lines
    }

    /// Lists the reasons why items would be skipped, the most frequent first. An item can have
    /// several reasons.
    pub fn skip_reasons(&self, show_all: bool) -> Vec<String> {
        let mut reasons: Vec<(u64, String)> = Vec::new();
        for (ObjectionKey { override_hint, .. }, (count, example)) in &self.objections {
            let flag = override_hint.replace(" overrides", "");
            reasons.push((*count, format!("{example}{flag}")));
        }
        for (reason, count) in &self.trial_failures {
            reasons.push((*count, reason.clone()));
        }
        reasons.sort_by_key(|(count, _)| Reverse(*count));

        let mut lines = reasons
            .iter()
            .map(|(count, reason)| format!("{count}: {reason}"))
            .collect();
        if !show_all {
            truncate_lines(&mut lines, |omitted_count| {
                format!("{omitted_count} other reasons (use --dry-run --wide to see them)")
            });
        }
        lines
    }

    /// Lists the warnings with their item counts, the most frequent first.
    pub fn warning_lines(&self, show_all: bool) -> Vec<String> {
        let at_least = if self.judged_count < self.member_count {
            "at least "
        } else {
            ""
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

        let mut lines = warnings
            .into_iter()
            .map(|(text, (at_least, count))| {
                format!("{at_least}{}: {text}", counted(count, "item", "items"))
            })
            .collect();
        if !show_all {
            truncate_lines(&mut lines, |omitted_count| {
                format!("{omitted_count} other warnings (use --dry-run --wide to see them)")
            });
        }
        lines
    }
}

/// Keeps at most [`MAX_LINES`] lines. If there are more, the last line reports how many were
/// omitted.
fn truncate_lines(lines: &mut Vec<String>, describe_omitted: impl FnOnce(usize) -> String) {
    if lines.len() > MAX_LINES {
        let omitted_count = lines.drain(MAX_LINES - 1..).count();
        lines.push(describe_omitted(omitted_count));
    }
}
