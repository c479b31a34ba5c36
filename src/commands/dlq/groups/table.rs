//! The table of `dlq groups` for people, and the warning below it.

use std::collections::BTreeSet;

use super::ErrorLine;
use crate::domain::error_activity::ErrorActivity;
use crate::domain::error_text::brief_headline;
use crate::domain::signature::{ErrorGroupKey, GroupSelector};
use crate::output::format::{Cell, Column, Field, InService, Layout, Tone, short_type};
use crate::reporting::columns::{ERROR, TO_DECIDE, decision_count_cell};
use crate::reporting::error_cells::group_selector;
use crate::store::service::dead_letters::groups::SignatureGroup;

/// The choices that depend on all lines of the table.
#[derive(Clone, Copy, Default)]
pub(super) struct TableStyle {
    has_short_keys: bool,
    /// Whether the number of dead letters that need a decision would only repeat the count.
    all_need_decision: bool,
}

impl TableStyle {
    pub fn choose(layout: &Layout, rows: &mut [InService<ErrorLine>]) {
        let keys = BTreeSet::from_iter(rows.iter().map(|line| ErrorGroupKey(line.signature)));
        let shown = BTreeSet::from_iter(keys.iter().map(|&key| group_selector(layout, key)));

        for line in &mut *rows {
            line.row.style.has_short_keys = layout.ids.is_enabled() && shown.len() == keys.len();
        }
        Self::drop_repeated_counts(rows);
    }

    pub fn drop_repeated_counts(rows: &mut [InService<ErrorLine>]) {
        let is_repeated = rows
            .iter()
            .all(|line| line.needs_decision() == line.count());
        for line in rows {
            line.row.style.all_need_decision = is_repeated;
        }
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
pub(super) const COUNT: Column = Column::titled("Count").align_right();
/// The failed messages that are still in their queues, with `--work`.
pub(super) const QUEUED: Column = Column::titled("Queued").align_right();
pub(super) const LAST: Column = Column::titled("Last").align_right().low_priority();

pub(super) const TABLE: &[Field<InService<ErrorLine>>] = &[
    GROUP.with_cell(|line| Cell::from(line.selector().to_string()).toned(Tone::Muted)),
    COUNT.with_cell(|line| line.count().into()),
    TO_DECIDE.with_cell(|line| {
        let is_shown = !line.style.all_need_decision;
        is_shown
            .then(|| decision_count_cell(line.needs_decision()))
            .into()
    }),
    QUEUED.with_cell(|line| line.work_rows.into()),
    Column::titled("Cause")
        .medium_priority()
        .with_cell(|line| line.dead_letters_cell(cause)),
    Column::titled("Now")
        .medium_priority()
        .with_cell(|line| activity_cell(line)),
    Column::titled("Message")
        .low_priority()
        .with_cell(|line| line.dead_letters_cell(message_types)),
    ERROR.with_cell(|line| error_summary_cell(line)),
];

pub fn cause(group: &SignatureGroup) -> Option<&'static str> {
    match group.causes()[..] {
        [] => None,
        [(cause, _)] => Some(cause.label()),
        _ => Some("mixed"),
    }
}

fn activity_cell(line: &ErrorLine) -> Cell {
    let activity = line.activity();
    let tone = match activity {
        ErrorActivity::Occurring { .. } | ErrorActivity::Untried { .. } => Tone::Warning,
        ErrorActivity::Passed { .. } => Tone::Good,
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
        Cell::Absent("(no error text)")
    } else if is_new {
        format!("(new) {headline}").into()
    } else {
        headline.into()
    }
}

/// Advises waiting for the errors that still occur.
pub(super) fn describe_failing_groups(rows: &[InService<ErrorLine>]) -> Option<String> {
    let mut failing = rows
        .iter()
        .filter(|line| line.needs_decision() > 0 && line.activity().calls_for_waiting());
    let group = failing.next()?.selector();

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
