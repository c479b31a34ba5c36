//! The fields of the list of blocked streams.

use serde_json::Value;

use super::{BlockedHead, table};
use crate::domain::diagnosis::LaneSurvey;
use crate::output::format::{InService, PayloadSource, ReportKind, ReportShape, fields};
use crate::reporting::error_cells::first_line_cell;
use crate::reporting::message_fields::{
    EVENT_ID, EVENT_TYPE, HEADLINE, MESSAGE_TYPE, TENANT, TYPE, headline_cell, type_cell,
};
use crate::reporting::verdicts::{CAUSE, RULE, VERDICT, cause_cell, rule_cell, verdict_cell};

/// The report of `stream blocked` without ID.
pub static KIND: ReportKind<InService<BlockedHead>> = ReportKind {
    name: "blocked-streams",
    version: 2,
    doc: "A queue that is blocked or stuck: a stream's outbox, its inbox, or its items for one \
          perspective. A row without a stream counts as its own queue",
    columns: &fields!(|head| {
        InService::SERVICE,
        /// stream id; null if the row has no stream
        stream_id,
        /// outbox, inbox or perspective
        table: head.facts.row.table.name(),
        /// perspective name, for projections
        perspective_name: head.facts.row.perspective_name,
        /// the head: the blocking row or, if none is blocking, the stuck row (event_work_id for a
        /// perspective event)
        [locates_payload(PayloadSource::Service)] message_id: head.facts.row.message_id,
        /// why the head isn't running; same values as `cause` in stream-diagnosis
        [no_truncate] why: head.cause.name(),
        /// whether the head is stuck until someone intervenes
        stalled: head.cause.is_stalled(),
        /// when the head was created
        since,
        /// when the next automatic action is due; infinity means never
        [future_time] next_at: head.cause.next_change_at(),
        /// number of times the head has been claimed
        attempts: head.facts.row.attempts,
        /// number of rows behind the head; null if it blocks none or they weren't counted (see
        /// --count-followers)
        followers,
        MESSAGE_TYPE: head.facts.row.subject_name(),
        /// first line of the head's last error
        error: first_line_cell(head.facts.row.error.as_deref()),
        /// instance that holds the head's lease
        instance_id: head.facts.row.instance_id,
        /// whizbang operation that parked the head
        operation_id: head.parked_by(),
        VERDICT: verdict_cell(head.judgement.as_ref()),
        RULE: rule_cell(head.judgement.as_ref()),
        CAUSE: cause_cell(head.judgement.as_ref()),
        TENANT: head.contents.tenant,
        TYPE: type_cell(head.facts.row.subject_name()),
        HEADLINE: headline_cell(head.facts.row.error.as_deref()),
        EVENT_ID: head.contents.event_id,
        EVENT_TYPE: type_cell(head.contents.event_type.as_deref()),
    }),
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
