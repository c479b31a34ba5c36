//! The fields that `dlq show` gives to scripts.

use super::DeadLetterDetails;
use crate::base::text::counted;
use crate::changes::verbs::replay::ReplayPreview;
use crate::domain::error_activity::ActivitySummary;
use crate::domain::incarnation::NEVER_RAN;
use crate::domain::judgement::ErrorCause;
use crate::domain::redact::redact_error;
use crate::output::format::{
    Cell, Column, ColumnLookup, InService, ReportKind, ReportShape, short_type,
};
use crate::reporting::error_cells::{ACTIVITY, ACTIVITY_EVIDENCE, short_headline, signature_cell};
use crate::reporting::status_fields::{
    HELD_BY, HELD_UNTIL, NEXT_AT, RECOVERY_STATUS, REPLACED_BY, STATUS, held_until_cell, next_at,
};
use crate::reporting::verdicts::CAUSE;
use crate::store::service::dead_letters::incarnations::OtherSchemaCopy;

impl DeadLetterDetails {
    fn summary(&self) -> String {
        let letter = self.letter();
        let error = letter
            .error_text
            .as_deref()
            .map(short_headline)
            .filter(|line| !line.is_empty())
            .unwrap_or_else(|| "no error text".to_owned());
        let attempts = counted(letter.attempts, "attempt", "attempts");

        format!(
            "{} was dead-lettered after {attempts}: {error}",
            short_type(letter.subject_name())
        )
    }

    fn outlook(&self) -> String {
        if self.incarnation.never_ran() {
            format!("nothing; {NEVER_RAN}")
        } else {
            self.letter().describe_outlook(self.next, None)
        }
    }

    fn held_by(&self) -> Option<&str> {
        if !self.status.is_postponed() {
            return None;
        }
        self.incarnation.postponement.as_ref()?.actor.as_deref()
    }

    /// Describes the campaign for the dead letter's error.
    pub(super) fn describe_campaign(&self) -> Option<String> {
        let (cohort, is_probe) = self.campaign.as_ref()?;
        let campaign = cohort.campaign.as_ref()?;
        let probe = if *is_probe {
            " This is one of its probes."
        } else {
            ""
        };

        Some(format!(
            "The verdict of build {} is {}.{probe} {}",
            campaign.generation,
            campaign.verdict.name(),
            cohort.describe()
        ))
    }

    pub(super) fn describe_copies(&self) -> Option<Vec<String>> {
        Some(self.copies.as_ref()?.iter().map(describe_copy).collect())
    }

    /// Formats a stored body, or returns null unless `--payload` or `--raw` was given.
    pub(super) fn payload_cell(&self, stored: Option<&String>) -> Cell {
        match &self.payload {
            Some(payload) => payload.to_cell(stored.cloned()),
            None => Cell::None,
        }
    }
}

fn describe_copy(copy: &OtherSchemaCopy) -> String {
    let state = if copy.recovered {
        "recovered"
    } else {
        "unrecovered"
    };
    format!("{} ({state})", copy.schema)
}

pub static KIND: ReportKind<InService<DeadLetterDetails>> = ReportKind {
    name: "dead-letter",
    version: 2,
    doc: "One dead letter in full",
    columns: &[
        InService::SERVICE,
        Column::new("summary", "what failed, when and with which error")
            .table_only()
            .headline()
            .with_cell(|row| row.summary().into()),
        Column::new("dead_letter_id", "dead letter ID")
            .with_cell(|row| row.letter().dead_letter_id.into()),
        Column::new(
            "message_id",
            "message ID (event_work_id for a perspective event)",
        )
        .with_cell(|row| row.letter().source_id.into()),
        Column::new("table", "source: outbox, inbox, perspective or broker")
            .with_cell(|row| row.letter().source_table.short_name().into()),
        Column::new(
            "message_type",
            "message type; perspective_event for a projection",
        )
        .with_cell(|row| row.letter().message_type.clone().into()),
        Column::new("stream_id", "stream ID").with_cell(|row| row.letter().stream_id.into()),
        Column::new("destination", "destination of an outbox message")
            .with_cell(|row| row.letter().destination.clone().into()),
        Column::new("perspective_name", "perspective name, for a projection")
            .with_cell(|row| row.letter().perspective_name.clone().into()),
        Column::new("event_id", "ID of the event, for a projection")
            .with_cell(|row| row.incarnation.event_id.into()),
        Column::new(
            "at_most_once",
            "the schedule, if the message is a scheduled occurrence that must run at most once",
        )
        .with_cell(|row| row.incarnation.at_most_once_schedule.clone().into()),
        Column::new("failure_reason", "why the message was dead-lettered")
            .with_cell(|row| row.letter().failure_reason.to_string().into()),
        Column::new("attempts", "number of attempts before it was dead-lettered")
            .with_cell(|row| row.letter().attempts.into()),
        Column::new("dead_lettered_at", "when the message was dead-lettered")
            .with_label("Dead-lettered")
            .with_cell(|row| row.letter().dead_lettered_at.into()),
        Column::new(
            "dead_lettered_by",
            "instance that dead-lettered the message; null if an operator did",
        )
        .wide_only()
        .with_cell(|row| row.letter().dead_lettered_by.into()),
        Column::new(
            "generation",
            "generation of the service when it was dead-lettered",
        )
        .with_cell(|row| row.letter().generation.clone().into()),
        STATUS.with_cell(|row| row.letter().status.name().into()),
        NEXT_AT
            .wide_only()
            .with_cell(|row| next_at(row.letter()).into()),
        Column::new(
            "outlook",
            "description of what the service will do with it automatically",
        )
        .leading()
        .with_label("What's next")
        .with_cell(|row| row.outlook().into()),
        Column::new(
            "never_ran",
            "true if the service marked it as recovered, but never ran the message; otherwise null",
        )
        .with_cell(|row| row.incarnation.never_ran().then_some(true).into()),
        Column::new(
            "replay",
            "what `replay` would do without extra flags, or why it would refuse; null if this \
             could not be determined",
        )
        .leading()
        .requires_lookup(ColumnLookup::ReplayPlan)
        .with_cell(|row| row.replay.as_ref().map(ReplayPreview::describe).into()),
        Column::new("recovery_attempts", "number of recovery attempts")
            .wide_only()
            .with_cell(|row| row.letter().recovery_attempts.into()),
        Column::new("last_recovery_at", "when the last recovery started")
            .with_cell(|row| row.incarnation.last_recovery_at.into()),
        Column::new("recovered_at", "when it was recovered")
            .with_cell(|row| row.letter().recovered_at.into()),
        Column::new(
            "retried_on_generations",
            "generations in which it was retried",
        )
        .with_label("Retried on")
        .with_cell(|row| row.incarnation.retried_on_generations.clone().into()),
        Column::new("disposition", "the operator's decision")
            .wide_only()
            .with_cell(|row| row.letter().disposition.to_string().into()),
        Column::new("operator_actor", "the last operator to act on it")
            .with_label("Operator")
            .with_cell(|row| row.incarnation.operator_actor.clone().into()),
        Column::new("operator_notes", "notes added by operators")
            .with_label("Notes")
            .with_cell(|row| row.incarnation.operator_notes.clone().into()),
        Column::new(
            "also_in",
            "other schemas that contain the same dead letter, and whether it was recovered there",
        )
        .with_cell(|row| row.describe_copies().into()),
        Column::new(
            "envelope_bytes",
            "size of the stored envelope on disk, in bytes",
        )
        .wide_only()
        .with_cell(|row| row.incarnation.body_bytes.into()),
        Column::new("signature", "error signature, for use with `--group`")
            .with_cell(|row| signature_cell(row.letter().error_text.as_deref())),
        Column::new("fingerprint", "error fingerprint computed by the service")
            .wide_only()
            .with_cell(|row| row.letter().error_fingerprint.clone().into()),
        Column::new(
            "campaign",
            "verdict, build and status of the service's latest canary campaign for this error; \
             null if there is none",
        )
        .with_cell(|row| row.describe_campaign().into()),
        Column::new(
            "error",
            "full error text; secrets are redacted unless --raw is used",
        )
        .with_cell(|row| {
            let error = row.incarnation.full_error.as_deref();
            error.map(|error| redact_error(error).into_owned()).into()
        }),
        Column::new(
            "stack",
            "stack frames that the service stored separately, innermost first",
        )
        .with_cell(|row| row.stack.as_ref().map(|frames| frames.join("\n")).into()),
        Column::new(
            "envelope",
            "the body with its metadata; only with --payload (redacted) or --raw (as stored)",
        )
        .with_cell(|row| row.payload_cell(row.stored.body.as_ref())),
        Column::new(
            "metadata",
            "metadata of the dead letter itself; only with --payload or --raw",
        )
        .with_cell(|row| row.payload_cell(row.stored.metadata.as_ref())),
        ACTIVITY.with_cell(|row| row.activity().name().into()),
        ACTIVITY_EVIDENCE.with_cell(|row| row.evidence.map(ActivitySummary::describe).into()),
        CAUSE.with_cell(|row| row.cause.map(ErrorCause::name).into()),
        HELD_BY.with_cell(|row| row.held_by().into()),
        HELD_UNTIL.with_cell(|row| held_until_cell(row.letter())),
        REPLACED_BY.with_cell(|row| row.letter().replaced_by.into()),
        RECOVERY_STATUS.with_cell(|row| row.letter().recovery_status.to_string().into()),
    ],
    id: "dead_letter_id",
    shape: ReportShape::Record,
    summary: &[],
};
