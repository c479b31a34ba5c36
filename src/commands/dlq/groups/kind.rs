//! The report of `dlq groups`.

use super::ErrorLine;
use super::table::{TABLE, format_causes};
use crate::domain::error_activity::ActivitySummary;
use crate::domain::error_text::headline;
use crate::domain::judgement::ErrorCause;
use crate::domain::redact::redact_error;
use crate::output::format::{Column, ColumnLookup, InService, ReportKind, ReportShape, fields};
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
    columns: &fields!(|line| {
        InService::SERVICE,
        /// error signature, for use with `--group`; null if there is no usable error text (match
        /// these with `--group none`)
        signature: line.signature_cell(),
        /// number of dead letters that match the filter
        count: line.count(),
        /// number of failed work rows with this error (requires --work)
        work_rows,
        /// number of streams affected
        streams: line.streams(),
        /// when the first one was dead-lettered
        first_seen: line.dead_letters_cell(|group| group.oldest),
        /// when the last one was dead-lettered
        last_seen: line.dead_letters_cell(|group| group.newest),
        /// whether the error first appeared in the latest generation
        new: line.dead_letters_cell(is_new),
        /// generation in which the error first appeared, across all remaining dead letters
        /// regardless of the filter
        new_in: line.dead_letters_cell(|group| group.new_in.clone()),
        /// error type and message, with everything masked that doesn't identify the cause
        [no_truncate] error: group_error_cell(line.error.as_deref()),
        /// ID of the newest dead letter
        sample_id: line.dead_letters_cell(|group| group.sample_id),
        /// first line of that dead letter's error
        sample_error: line.dead_letters_cell(sample_error),
        /// up to ten error fingerprints computed by the service
        fingerprints: line.dead_letters_cell(|group| group.fingerprints.clone()),
        /// recommended action, as explained by `classify`; mixed verdicts are listed with counts,
        /// such as `quarantine 12, retry 2`
        [requires_lookup(ColumnLookup::Verdict)] verdict: line.dead_letters_cell(format_verdicts),
        /// number of dead letters with the status needs-decision
        needs_you: line.dead_letters_cell(|group| group.needs_decision),
        /// the exception and message that explain the newest error, with its real values
        headline: line.error.as_deref().map(headline),
        ACTIVITY: line.activity().name(),
        ACTIVITY_EVIDENCE: line.evidence.map(ActivitySummary::describe),
        CAUSE: line.dead_letters_cell(cause_name),
    }),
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
