//! The report of `dlq groups`.

use super::ErrorLine;
use super::table::{TABLE, format_causes};
use crate::domain::error_activity::ActivitySummary;
use crate::domain::error_text::headline;
use crate::domain::judgement::ErrorCause;
use crate::domain::redact::redact_error;
use crate::output::format::{Column, ColumnLookup, InService, ReportKind, ReportShape};
use crate::reporting::error_cells::{ACTIVITY, ACTIVITY_EVIDENCE, group_error_cell};
use crate::store::service::dead_letters::groups::SignatureGroup;

/// Formats a group's verdicts, as in `quarantine` or `quarantine 12, retry 2`.
fn format_verdicts(group: &SignatureGroup) -> Option<String> {
    match group.verdicts().as_slice() {
        [] => None,
        [(verdict, _)] => Some(verdict.to_string()),
        several => {
            let parts: Vec<String> = several
                .iter()
                .map(|(verdict, count)| format!("{verdict} {count}"))
                .collect();
            Some(parts.join(", "))
        }
    }
}

pub(super) const CAUSE: Column = Column::new(
    "cause",
    "what the error shows: transient, needs-a-fix, rejected, check-first or unknown, or mixed if \
     the dead letters differ",
)
.wide_only()
.requires_lookup(ColumnLookup::Verdict);

fn cause_name(group: &SignatureGroup) -> Option<&'static str> {
    let causes = group.causes().into_iter().map(|(cause, _)| cause);
    format_causes(causes, ErrorCause::name)
}

/// Returns whether the error first appeared in the latest generation, if that is known.
fn is_new(group: &SignatureGroup) -> Option<bool> {
    group.new_in.is_some().then_some(group.is_new)
}

fn sample_error(group: &SignatureGroup) -> Option<String> {
    let error = redact_error(group.error.as_deref()?);
    error.lines().next().map(str::to_owned)
}

pub static KIND: ReportKind<InService<ErrorLine>> = ReportKind {
    name: "dead-letter-groups",
    version: 2,
    doc: "Dead letters that share one error",
    columns: &[
        InService::SERVICE,
        Column::new(
            "signature",
            "error signature, for use with `--group`; null if there is no usable error text \
             (match these with `--group none`)",
        )
        .with_cell(|line| line.signature_cell()),
        Column::new("count", "number of dead letters that match the filter")
            .align_right()
            .with_cell(|line| line.count().into()),
        Column::new(
            "work_rows",
            "number of failed work rows with this error (requires --work)",
        )
        .align_right()
        .with_cell(|line| line.work_rows.into()),
        Column::new("streams", "number of streams affected")
            .align_right()
            .with_cell(|line| line.streams().into()),
        Column::new("first_seen", "when the first one was dead-lettered")
            .with_cell(|line| line.dead_letters_cell(|group| group.oldest)),
        Column::new("last_seen", "when the last one was dead-lettered")
            .with_cell(|line| line.dead_letters_cell(|group| group.newest)),
        Column::new(
            "new",
            "whether the error first appeared in the latest generation",
        )
        .with_cell(|line| line.dead_letters_cell(is_new)),
        Column::new(
            "new_in",
            "generation in which the error first appeared, across all remaining dead letters \
             regardless of the filter",
        )
        .with_cell(|line| line.dead_letters_cell(|group| group.new_in.clone())),
        Column::new(
            "error",
            "error type and message, with everything masked that doesn't identify the cause",
        )
        .no_truncate()
        .with_cell(|line| group_error_cell(line.error.as_deref())),
        Column::new("sample_id", "ID of the newest dead letter")
            .with_cell(|line| line.dead_letters_cell(|group| group.sample_id)),
        Column::new("sample_error", "first line of that dead letter's error")
            .with_cell(|line| line.dead_letters_cell(sample_error)),
        Column::new(
            "fingerprints",
            "up to ten error fingerprints computed by the service",
        )
        .with_cell(|line| line.dead_letters_cell(|group| group.fingerprints.clone())),
        Column::new(
            "verdict",
            "recommended action, as explained by `classify`; mixed verdicts are listed with \
             counts, such as `quarantine 12, retry 2`",
        )
        .requires_lookup(ColumnLookup::Verdict)
        .with_cell(|line| line.dead_letters_cell(format_verdicts)),
        Column::new(
            "needs_you",
            "number of dead letters with the status needs-decision",
        )
        .align_right()
        .with_cell(|line| line.dead_letters_cell(|group| group.needs_decision)),
        Column::new(
            "headline",
            "the exception and message that explain the newest error, with its real values",
        )
        .with_cell(|line| line.error.as_deref().map(headline).into()),
        ACTIVITY.with_cell(|line| line.activity().name().into()),
        ACTIVITY_EVIDENCE.with_cell(|line| line.evidence.map(ActivitySummary::describe).into()),
        CAUSE.with_cell(|line| line.dead_letters_cell(cause_name)),
    ],
    id: "signature",
    shape: ReportShape::Table(TABLE),
    summary: &[
        (
            "groups",
            "total number of groups, including those not shown",
        ),
        ("total", "total number of dead letters in all groups"),
    ],
};
