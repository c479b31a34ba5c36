//! The fields of the list of blocked streams.

use serde_json::Value;

use super::{BlockedHead, table};
use crate::domain::diagnosis::LaneSurvey;
use crate::output::format::{Column, InService, PayloadSource, ReportKind, ReportShape};
use crate::reporting::error_cells::first_line_cell;
use crate::reporting::verdicts::{ERROR_CAUSE, RULE, VERDICT, cause_cell, rule_cell, verdict_cell};

/// The report of `stream blocked` without ID.
pub static KIND: ReportKind<InService<BlockedHead>> = ReportKind {
    name: "blocked-streams",
    version: 1,
    doc: "A queue that is blocked or stuck: a stream's outbox, its inbox, or its items for one \
          perspective. A row without a stream counts as its own queue",
    columns: &[
        InService::SERVICE,
        Column::new("stream_id", "stream id; null if the row has no stream")
            .with_cell(|head| head.stream_id.into()),
        Column::new("table", "outbox, inbox or perspective")
            .with_cell(|head| head.facts.row.table.name().into()),
        Column::new("perspective_name", "perspective name, for projections")
            .with_cell(|head| head.facts.row.perspective_name.clone().into()),
        Column::new(
            "message_id",
            "the head: the blocking row or, if none is blocking, the stuck row (event_work_id for \
             a perspective event)",
        )
        .locates_payload(PayloadSource::Service)
        .with_cell(|head| head.facts.row.message_id.into()),
        Column::new(
            "cause",
            "why the head isn't running; same values as in stream-diagnosis",
        )
        .no_truncate()
        .with_cell(|head| head.cause.name().into()),
        Column::new(
            "stalled",
            "whether the head is stuck until someone intervenes",
        )
        .with_cell(|head| head.cause.is_stalled().into()),
        Column::new("since", "when the head was created").with_cell(|head| head.since.into()),
        Column::new(
            "next_at",
            "when the next automatic action is due; infinity means never",
        )
        .future_time()
        .with_cell(|head| head.cause.next_change_at().into()),
        Column::new("attempts", "number of times the head has been claimed")
            .align_right()
            .with_cell(|head| head.facts.row.attempts.into()),
        Column::new(
            "followers",
            "number of rows behind the head; null if it blocks none or they weren't counted (see \
             --count-followers)",
        )
        .align_right()
        .with_cell(|head| head.followers.into()),
        Column::new("message_type", "message type of the head")
            .with_cell(|head| head.facts.row.message_type.clone().into()),
        Column::new("error", "first line of the head's last error")
            .with_cell(|head| first_line_cell(head.facts.row.error.as_deref())),
        Column::new("instance_id", "instance that holds the head's lease")
            .with_cell(|head| head.facts.row.instance_id.into()),
        Column::new("operation_id", "whizbang operation that parked the head")
            .with_cell(|head| head.parked_by().into()),
        VERDICT.with_cell(|head| verdict_cell(head.judgement.as_ref())),
        RULE.with_cell(|head| rule_cell(head.judgement.as_ref())),
        ERROR_CAUSE.with_cell(|head| cause_cell(head.judgement.as_ref())),
    ],
    id: "message_id",
    shape: ReportShape::Table(table::COLUMNS),
    summary: SURVEY_FIELDS,
};

/// Builds the summary fields that `stream blocked` and `overview` share. These are the first three
/// of [`SURVEY_FIELDS`].
pub fn survey_fields(survey: &LaneSurvey) -> impl Iterator<Item = (String, Value)> + use<> {
    let numbers = [survey.stalled, survey.resuming_count(), survey.blocked].map(Value::from);
    SURVEY_FIELDS
        .iter()
        .map(|(name, _)| (*name).to_owned())
        .zip(numbers)
}

pub const SURVEY_FIELDS: &[(&str, &str)] = &[
    (
        "stalled",
        "number of stuck heads that need attention (one per stream, table and perspective), \
         including those not shown",
    ),
    (
        "by_themselves",
        "number of heads that will resume automatically at a scheduled time, or when a lease \
         expires or a cursor is released",
    ),
    (
        "blocked",
        "number of heads, stuck or not, that block later rows",
    ),
    (
        "not_searched",
        "searches that were skipped, so the counts may be too low",
    ),
];
