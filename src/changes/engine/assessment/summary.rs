//! Summarizes an assessment in a few lines for people. Machine formats have all the details.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{Assessment, PlanGroup};
use crate::base::text::{counted, truncate_width};
use crate::output::format::{short_error, short_type};

/// The width that keeps an indented line within 80 columns.
const WIDTH: usize = 78;
/// How many lines or values of each kind are shown, unless the user asks for all.
const MAX_LINES: usize = 3;

impl Assessment {
    /// Describes the items by their types and their most frequent errors.
    pub fn common(&self) -> Vec<String> {
        let mut lines = vec![self.types_line(), self.origin_line()];
        lines.retain(|line| !line.is_empty());
        lines.extend(self.error_lines());

        lines
            .iter()
            .map(|line| truncate_width(line, WIDTH).into_owned())
            .collect()
    }

    fn groups_by(&self, key: &'static str) -> impl Iterator<Item = &PlanGroup> {
        self.common.iter().filter(move |group| group.by == key)
    }

    fn types_line(&self) -> String {
        let mut types: Vec<String> = self
            .groups_by("type")
            .map(|group| format!("{} {}", group.span.count, short_type(&group.value)))
            .collect();
        shorten(&mut types, |more| format!("{more} other types"));
        types.join(", ")
    }

    /// Names the tables, the number of streams and the size of the canary.
    fn origin_line(&self) -> String {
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

    fn error_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for group in self.groups_by("signature") {
            let error = self
                .errors
                .get(&group.value)
                .map_or("no error text", |text| short_error(text));
            lines.push(format!("{} {error}", group.span.count));
        }
        shorten(&mut lines, |more| format!("{more} other errors"));
        lines
    }

    /// Says why items would be skipped, the most frequent reason first. An item can have several
    /// reasons.
    pub fn skip_reasons(&self, all: bool) -> Vec<String> {
        let mut reasons: Vec<(u64, String)> = Vec::new();
        for ((_, flag), (count, example)) in &self.objections {
            let flag = flag.replace(" overrides", "");
            reasons.push((*count, format!("{example}{flag}")));
        }
        for (reason, count) in &self.tried {
            reasons.push((*count, reason.clone()));
        }
        reasons.sort_by_key(|(count, _)| Reverse(*count));

        let mut lines = reasons
            .iter()
            .map(|(count, reason)| format!("{count}: {reason}"))
            .collect();
        if !all {
            shorten(&mut lines, |more| {
                format!("{more} other reasons (use --dry-run --wide to see them)")
            });
        }
        lines
    }

    /// The warnings with their numbers of items, the most frequent first.
    pub fn warning_lines(&self, all: bool) -> Vec<String> {
        let at_least = if self.judged < self.members {
            "at least "
        } else {
            ""
        };

        // An exact count replaces the one from the items that were judged.
        let mut by_text = BTreeMap::new();
        for (count, text) in self.warnings.counted() {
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
        if !all {
            shorten(&mut lines, |more| {
                format!("{more} other warnings (use --dry-run --wide to see them)")
            });
        }
        lines
    }
}

/// Keeps at most [`MAX_LINES`] lines. If there are more, the last one counts those that it
/// replaces.
fn shorten(lines: &mut Vec<String>, rest: impl FnOnce(usize) -> String) {
    if lines.len() > MAX_LINES {
        let more = lines.drain(MAX_LINES - 1..).count();
        lines.push(rest(more));
    }
}
