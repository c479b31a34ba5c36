//! The fields that `dlq show` gives to scripts.

use super::DeadLetterDetails;
use crate::base::text::counted;
use crate::changes::verbs::replay::ReplayPreview;
use crate::domain::error_activity::ActivitySummary;
use crate::domain::incarnation::NEVER_RAN;
use crate::domain::judgement::ErrorCause;
use crate::domain::redact::redact_error;
use crate::output::format::{
    Cell, ColumnLookup, InService, ReportKind, ReportShape, fields, short_type,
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
    version: 3,
    doc: "One dead letter in full",
    columns: &fields!(|row| {
        InService::SERVICE,
        /// what failed, when and with which error
        [table_only, headline] summary: row.summary(),
        /// dead letter ID
        dead_letter_id: row.letter().dead_letter_id,
        /// message ID (event_work_id for a perspective event)
        message_id: row.letter().source_id,
        /// source: outbox, inbox, perspective or broker
        table: row.letter().source_table.short_name(),
        /// message type, or the name of a projection
        message_type: row.letter().subject_name(),
        /// stream ID
        stream_id: row.letter().stream_id,
        /// destination of an outbox message
        destination: row.letter().destination,
        /// perspective name, for a projection
        perspective_name: row.letter().perspective_name,
        /// ID of the event, for a projection
        event_id: row.incarnation.event_id,
        /// the schedule, if the message is a scheduled occurrence that must run at most once
        at_most_once: row.incarnation.at_most_once_schedule,
        /// why the message was dead-lettered
        failure_reason: row.letter().failure_reason.to_string(),
        /// number of attempts before it was dead-lettered
        attempts: row.letter().attempts,
        /// when the message was dead-lettered
        [with_label("Dead-lettered")] dead_lettered_at: row.letter().dead_lettered_at,
        /// instance that dead-lettered the message; null if an operator did
        [wide_only] dead_lettered_by: row.letter().dead_lettered_by,
        /// generation of the service when it was dead-lettered
        generation: row.letter().generation,
        STATUS: row.letter().status.name(),
        [wide_only] NEXT_AT: next_at(row.letter()),
        /// description of what the service will do with it automatically
        [leading, with_label("What's next")] outlook: row.outlook(),
        /// true if the service marked it as recovered, but never ran the message; otherwise null
        never_ran: row.incarnation.never_ran().then_some(true),
        /// what `replay` would do without extra flags, or why it would refuse; null if this could
        /// not be determined
        [leading, requires_lookup(ColumnLookup::ReplayPlan)]
        replay: row.replay.as_ref().map(ReplayPreview::describe),
        /// number of recovery attempts
        [wide_only] recovery_attempts: row.letter().recovery_attempts,
        /// when the last recovery started
        last_recovery_at: row.incarnation.last_recovery_at,
        /// when it was recovered
        recovered_at: row.letter().recovered_at,
        /// generations in which it was retried
        [with_label("Retried on")] retried_on_generations: row.incarnation.retried_on_generations,
        /// the operator's decision
        [wide_only] disposition: row.letter().disposition.to_string(),
        /// the last operator to act on it
        [with_label("Operator")] operator_actor: row.incarnation.operator_actor,
        /// notes added by operators
        [with_label("Notes")] operator_notes: row.incarnation.operator_notes,
        /// other schemas that contain the same dead letter, and whether it was recovered there
        also_in: row.describe_copies(),
        /// size of the stored envelope on disk, in bytes
        [wide_only] envelope_bytes: row.incarnation.body_bytes,
        /// error signature, for use with `--group`
        signature: signature_cell(row.letter().error_text.as_deref()),
        /// error fingerprint computed by the service
        [wide_only] fingerprint: row.letter().error_fingerprint,
        /// verdict, build and status of the service's latest canary campaign for this error; null
        /// if there is none
        campaign: row.describe_campaign(),
        /// full error text; secrets are redacted unless --raw is used
        error: full_error_cell(row),
        /// stack frames that the service stored separately, innermost first
        stack: row.stack.as_ref().map(|frames| frames.join("\n")),
        /// the body with its metadata; only with --payload (redacted) or --raw (as stored)
        envelope: row.payload_cell(row.stored.body.as_ref()),
        /// metadata of the dead letter itself; only with --payload or --raw
        metadata: row.payload_cell(row.stored.metadata.as_ref()),
        ACTIVITY: row.activity().name(),
        ACTIVITY_EVIDENCE: row.evidence.map(ActivitySummary::describe),
        CAUSE: row.cause.map(ErrorCause::name),
        HELD_BY: row.held_by(),
        HELD_UNTIL: held_until_cell(row.letter()),
        REPLACED_BY: row.letter().replaced_by,
        RECOVERY_STATUS: row.letter().recovery_status.to_string(),
    }),
    id: "dead_letter_id",
    shape: ReportShape::Record,
    summary: &[],
};

fn full_error_cell(row: &DeadLetterDetails) -> Cell {
    let error = row.incarnation.full_error.as_deref();
    error.map(|error| redact_error(error).into_owned()).into()
}
