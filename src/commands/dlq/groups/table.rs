//! The table of `dlq groups` for people, and the warning below it.

use std::collections::BTreeSet;

use super::ErrorLine;
use crate::domain::error_activity::ErrorActivity;
use crate::domain::error_text::brief_headline;
use crate::domain::judgement::ErrorCause;
use crate::domain::signature::{ErrorGroupKey, GroupSelector};
use crate::output::format::{
    Cell, Column, Field, InService, Layout, Mark, Tone, fields, short_type,
};
use crate::reporting::columns::{ERROR, TO_DECIDE, decision_count_cell};
use crate::reporting::error_cells::group_selector;
use crate::store::service::dead_letters::groups::SignatureGroup;

/// Below this width, all columns together would leave an error only a few words.
const FULL_TABLE_WIDTH: usize = 120;

/// The choices that depend on all lines of the table.
#[derive(Clone, Copy, Default)]
pub(super) struct TableStyle {
    has_short_keys: bool,
    counts: ShownCounts,
    /// A compact table has no columns for the activity and the types. It marks the errors that
    /// still occur with this instead.
    failing_mark: Option<char>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum ShownCounts {
    #[default]
    Both,
    Total,
    ToDecide,
}

impl TableStyle {
    pub fn for_width(layout: &Layout) -> Self {
        let is_narrow = layout.width.is_some_and(|width| width < FULL_TABLE_WIDTH);
        let is_compact = is_narrow && layout.shows_screen() && !layout.wide;
        Self {
            failing_mark: is_compact.then(|| Mark::Warning.to_char(layout)),
            ..Self::default()
        }
    }

    pub fn choose(layout: &Layout, rows: &mut [InService<ErrorLine>]) {
        let keys = BTreeSet::from_iter(rows.iter().map(|line| ErrorGroupKey(line.signature)));
        let shown = BTreeSet::from_iter(keys.iter().map(|&key| group_selector(layout, key)));
        let style = Self {
            has_short_keys: layout.ids.is_enabled() && shown.len() == keys.len(),
            ..Self::for_width(layout)
        };

        for line in &mut *rows {
            line.row.style = style;
        }
        Self::choose_counts(rows);
    }

    /// Leaves out a count that would repeat the other, or for which there is no room.
    pub fn choose_counts(rows: &mut [InService<ErrorLine>]) {
        let is_repeated = rows
            .iter()
            .all(|line| line.needs_decision() == line.count());
        let are_all_to_decide = rows.iter().all(|line| line.needs_decision() > 0);
        for line in rows {
            let style = &mut line.row.style;
            style.counts = if is_repeated {
                ShownCounts::Total
            } else if style.is_compact() && are_all_to_decide {
                ShownCounts::ToDecide
            } else {
                ShownCounts::Both
            };
        }
    }

    pub fn is_compact(self) -> bool {
        self.failing_mark.is_some()
    }
}

impl ErrorLine {
    /// The group as people see it, and type it after `--group`.
    pub(super) fn selector(&self) -> GroupSelector {
        let key = ErrorGroupKey(self.signature);
        if self.style.has_short_keys {
            GroupSelector::short(key)
        } else {
            GroupSelector::Whole(key)
        }
    }
}

pub(super) const GROUP: Column = Column::titled("Group").no_truncate();
pub(super) const COUNT: Column = Column::titled("Count");
/// The failed messages that are still in their queues, with `--work`.
pub(super) const QUEUED: Column = Column::titled("Queued");
pub(super) const CAUSE: Column = Column::titled("Cause").medium_priority();
pub(super) const NOW: Column = Column::titled("Now").medium_priority();

pub(super) const TABLE: &[Field<InService<ErrorLine>>] = &fields!(|line| {
    GROUP: Cell::from(line.selector().to_string()).toned(Tone::Muted),
    COUNT: total_cell(line),
    TO_DECIDE: to_decide_cell(line),
    QUEUED: line.work_rows,
    CAUSE: line.dead_letters_cell(cause),
    NOW: activity_cell(line),
    [low_priority] "Message": message_types_cell(line),
    ERROR: error_summary_cell(line),
});

fn total_cell(line: &ErrorLine) -> Cell {
    let is_shown = line.style.counts != ShownCounts::ToDecide;
    is_shown.then(|| line.count()).into()
}

fn to_decide_cell(line: &ErrorLine) -> Cell {
    let is_shown = line.style.counts != ShownCounts::Total;
    is_shown
        .then(|| decision_count_cell(line.needs_decision()))
        .into()
}

fn message_types_cell(line: &ErrorLine) -> Cell {
    let is_shown = !line.style.is_compact();
    is_shown
        .then(|| line.dead_letters_cell(message_types))
        .into()
}

pub fn cause(group: &SignatureGroup) -> Option<&'static str> {
    let causes = group.causes().into_iter().map(|(cause, _)| cause);
    format_causes(causes, ErrorCause::label)
}

/// Formats the one cause that there is, or says that there are several.
pub(super) fn format_causes(
    causes: impl Iterator<Item = ErrorCause>,
    format: fn(ErrorCause) -> &'static str,
) -> Option<&'static str> {
    let mut causes = BTreeSet::from_iter(causes);
    match causes.len() {
        0 | 1 => causes.pop_first().map(format),
        _ => Some("mixed"),
    }
}

pub(super) fn activity_cell(line: &ErrorLine) -> Cell {
    if line.style.is_compact() {
        return Cell::None;
    }

    let activity = line.activity();
    let tone = match activity {
        ErrorActivity::Occurring { .. } | ErrorActivity::Untried { .. } => Tone::Warning,
        ErrorActivity::Passed(_) => Tone::Good,
        ErrorActivity::Inconclusive(_) => Tone::Muted,
        ErrorActivity::Unknown { .. } if line.dead_letters.is_none() => return Cell::None,
        ErrorActivity::Unknown { .. } => Tone::Muted,
    };
    Cell::from(activity.label(line.newest_age.unwrap_or_default())).toned(tone)
}

/// The type that all members have, or else the number of different ones.
fn message_types(group: &SignatureGroup) -> Option<String> {
    let mut names = BTreeSet::from_iter(group.message_types.iter().map(|name| short_type(name)));
    match names.len() {
        0 | 1 => names.pop_first(),
        count => Some(format!("{count} types")),
    }
}

/// The group's newest error. An error that came with the latest build is marked here, because a
/// column for that would leave a narrow terminal no room for the errors.
pub(super) fn error_summary_cell(line: &ErrorLine) -> Cell {
    let headline = brief_headline(line.error.as_deref().unwrap_or_default());
    let is_new = line
        .dead_letters
        .as_ref()
        .is_some_and(SignatureGroup::came_with_deploy);

    if headline.is_empty() {
        return Cell::Absent("(no error text)");
    }

    let activity = match line.style.failing_mark {
        Some(mark) if line.activity().calls_for_waiting() => format!("{mark} "),
        Some(_) if line.activity().has_passed() => "(passed) ".to_owned(),
        _ => String::new(),
    };
    let novelty = if is_new { "(new) " } else { "" };
    let tone = line.activity().calls_for_waiting().then_some(Tone::Warning);
    Cell::text(format!("{activity}{novelty}{headline}")).toned(tone)
}

/// Advises waiting for the errors that still occur.
pub(super) fn describe_failing_groups<'l>(
    lines: impl Iterator<Item = &'l ErrorLine>,
) -> Option<String> {
    let mut failing = lines.filter(|line| line.activity().calls_for_waiting());
    let first = failing.next()?;
    if let Some(mark) = first.style.failing_mark {
        return Some(format!(
            "the errors marked {mark} are very recent. Wait before you replay them."
        ));
    }

    let group = first.selector();
    Some(match failing.count() {
        0 => format!(
            "messages have just failed with the error of group {group}. Wait before you replay it."
        ),
        others => format!(
            "messages have just failed with the errors of {} groups. Wait before you replay those.",
            others + 1
        ),
    })
}

/// Warns that acting on a whole group would treat messages alike that need different handling.
pub(super) fn describe_mixed_groups(rows: &[InService<ErrorLine>]) -> Option<String> {
    let mut mixed = rows.iter().filter_map(|line| {
        let causes = line.dead_letters.as_ref()?.causes();
        (causes.len() > 1).then(|| (line.selector(), causes))
    });
    let (group, causes) = mixed.next()?;

    let flags: Vec<String> = causes
        .iter()
        .map(|(cause, count)| format!("`--cause {cause}` ({count})"))
        .collect();
    let flags = flags.join(" or ");

    Some(match mixed.count() {
        0 => format!("group {group} has mixed causes. To act on part of it, add {flags}."),
        others => format!(
            "{} groups have mixed causes. To act on part of {group}, add {flags}.",
            others + 1
        ),
    })
}
