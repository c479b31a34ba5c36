//! Summarizes an assessment in a few lines for people. Machine formats have all the details.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::Assessment;
use crate::base::text::{counted, truncate_width};
use crate::output::format::{short_error, short_type};

/// The width that keeps an indented line within 80 columns.
const WIDTH: usize = 78;
/// How many lines or values are shown of each sort, unless the user asks for all.
const MOST: usize = 3;

impl Assessment {
    /// Describes the items by their types and their most frequent errors.
    pub fn common(&self) -> Vec<String> {
        let of = |by: &'static str| self.common.iter().filter(move |group| group.by == by);
        let mut types: Vec<String> = of("type")
            .map(|group| format!("{} {}", group.span.count, short_type(&group.value)))
            .collect();
        shorten(&mut types, |more| format!("{more} other types"));

        let tables: Vec<&str> = of("table").map(|group| group.value.as_str()).collect();
        let origin = (!tables.is_empty()).then(|| format!("from {}", tables.join(", ")));
        let streams = of("streams").map(|group| counted(group.span.count, "stream", "streams"));
        let canary =
            of("canary").map(|group| format!("{} of them first as a canary", group.span.count));
        let origin: Vec<String> = origin.into_iter().chain(streams).chain(canary).collect();
        let error = |signature: &String| {
            self.errors
                .get(signature)
                .map_or("no error text", |text| short_error(text))
        };
        let mut errors: Vec<String> = of("signature")
            .map(|group| format!("{} {}", group.span.count, error(&group.value)))
            .collect();
        shorten(&mut errors, |more| format!("{more} other errors"));

        let lines = [types.join(", "), origin.join("; ")]
            .into_iter()
            .filter(|line| !line.is_empty())
            .chain(errors);

        lines
            .map(|line| truncate_width(&line, WIDTH).into_owned())
            .collect()
    }

    /// Says why items would be skipped, the most frequent reason first. An item can have several
    /// reasons.
    pub fn skip_reasons(&self, all: bool) -> Vec<String> {
        let objections = self.objections.iter().map(|((_, flag), (count, example))| {
            (
                *count,
                format!("{example}{}", flag.replace(" overrides", "")),
            )
        });

        let tried = self
            .tried
            .iter()
            .map(|(what, count)| (*count, what.clone()));
        let mut reasons: Vec<(u64, String)> = objections.chain(tried).collect();
        reasons.sort_by_key(|(count, _)| Reverse(*count));

        let mut lines = reasons
            .iter()
            .map(|(count, what)| format!("{count}: {what}"))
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
        let exact = self
            .common_warnings
            .iter()
            .map(|(what, count)| (what.clone(), ("", *count)));
        let judged = self
            .warnings
            .counted()
            .map(|(count, what)| (what, (at_least, count)));
        let mut warnings: Vec<_> = judged
            .chain(exact)
            .collect::<BTreeMap<_, _>>()
            .into_iter()
            .collect();
        warnings.sort_by_key(|(_, (_, count))| Reverse(*count));

        let line = |(what, (at_least, count))| {
            format!("{at_least}{}: {what}", counted(count, "item", "items"))
        };
        let mut lines = warnings.into_iter().map(line).collect();
        if !all {
            shorten(&mut lines, |more| {
                format!("{more} other warnings (use --dry-run --wide to see them)")
            });
        }

        lines
    }
}

/// Keeps at most [`MOST`] lines. If there are more, the last one counts those that it replaces.
fn shorten(lines: &mut Vec<String>, rest: impl FnOnce(usize) -> String) {
    if lines.len() > MOST {
        let more = lines.drain(MOST - 1..).count();
        lines.push(rest(more));
    }
}
