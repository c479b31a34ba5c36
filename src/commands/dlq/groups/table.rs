//! The table of `dlq groups` for people, and the warning below it.

use super::ErrorLine;
use crate::domain::error_text::brief_headline;
use crate::domain::judgement::Verdict;
use crate::domain::signature::ErrorGroupKey;
use crate::output::format::{Cell, Column, Field, InService, Tone};
use crate::reporting::columns::{ERROR, TO_DECIDE, decision_count_cell};
use crate::store::service::dead_letters::groups::SignatureGroup;

/// The whole signature, because `--signature` selects what a change acts on and takes no prefix.
pub(super) const GROUP: Column = Column::titled("Group").no_truncate();
pub(super) const COUNT: Column = Column::titled("Count").align_right();
/// The failed messages that are still in their queues, with `--work`.
pub(super) const QUEUED: Column = Column::titled("Queued").align_right();
pub(super) const LAST: Column = Column::titled("Last").align_right().low_priority();

pub(super) const TABLE: &[Field<InService<ErrorLine>>] = &[
    GROUP.with_cell(|line| line.signature_cell().toned(Tone::Muted)),
    COUNT.with_cell(|line| line.count().into()),
    TO_DECIDE.with_cell(|line| decision_count_cell(line.needs_decision())),
    QUEUED.with_cell(|line| line.work_rows.into()),
    LAST.with_cell(|line| line.dead_letters_cell(|group| Cell::Age(group.newest))),
    Column::titled("Cause")
        .medium_priority()
        .with_cell(|line| line.dead_letters_cell(cause)),
    ERROR.with_cell(|line| error_summary_cell(line)),
];

pub fn cause(group: &SignatureGroup) -> Option<&'static str> {
    match group.verdicts[..] {
        [] => None,
        [(verdict, _)] => Some(group.shown_verdict(verdict).cause()),
        _ => Some("mixed"),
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

/// Warns that acting on a whole group would treat messages alike that need different handling.
pub(super) fn describe_mixed_groups(rows: &[InService<ErrorLine>]) -> Option<String> {
    let mut mixed = rows
        .iter()
        .filter_map(|line| line.dead_letters.as_ref())
        .filter(|group| group.verdicts.len() > 1);
    let first = mixed.next()?;

    let describe_flag = |&(verdict, _): &(Verdict, i64)| {
        format!(
            "`--verdict {verdict}` ({})",
            first.shown_verdict(verdict).cause()
        )
    };
    let flags: Vec<String> = first.verdicts.iter().map(describe_flag).collect();
    let flags = flags.join(" or ");
    let key = ErrorGroupKey(first.signature);

    Some(match mixed.count() {
        0 => format!("group {key} has mixed causes. To act on part of it, add {flags}."),
        others => format!(
            "{} groups have mixed causes. To act on part of {key}, for example, add {flags}.",
            others + 1
        ),
    })
}
