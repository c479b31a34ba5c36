//! The report of `audit show --each`.

use super::message::AffectedMessage;
use crate::domain::outcome::OutcomeLabel;
use crate::output::format::{
    Cell, Field, InService, PayloadSource, ReportKind, ReportShape, Tone, fields,
};
use crate::reporting::columns::MESSAGE;
use crate::reporting::error_cells::error_cell;
use crate::reporting::message_fields::{HEADLINE, MESSAGE_TYPE, TYPE, headline_cell, type_cell};

pub(super) const TABLE: &[Field<InService<AffectedMessage>>] = &fields!(|row| {
    "ID": row.recorded.id(),
    MESSAGE: row.recorded.message_type,
    "Tenant": row.recorded.tenant,
    [no_truncate] "Outcome": outcome_cell(row),
    [low_priority] "Detail": detail_cell(row),
});

fn outcome_cell(message: &AffectedMessage) -> Cell {
    use OutcomeLabel::{FailedAgain, Gone, HandedToProjection, HandedToReceptors, Sent, Waiting};

    let outcome = message.outcome();
    match message.label() {
        Some(FailedAgain) => Cell::text(outcome).toned(Tone::Urgent),
        Some(Sent | HandedToReceptors | HandedToProjection | Waiting | Gone)
            if message.may_be_late() =>
        {
            Cell::text(format!("{outcome}, possibly late")).toned(Tone::Warning)
        }
        _ => Cell::text(outcome),
    }
}

fn new_error(message: &AffectedMessage) -> Option<&str> {
    if message.has_failed_again() {
        message.detail()
    } else {
        None
    }
}

fn detail_cell(message: &AffectedMessage) -> Cell {
    match new_error(message) {
        Some(error) => error_cell(Some(error)),
        None => message.detail().into(),
    }
}

pub static KIND: ReportKind<InService<AffectedMessage>> = ReportKind {
    name: "affected-messages",
    version: 2,
    doc: "One message that an operation selected, with its current state",
    columns: &fields!(|row| {
        InService::SERVICE,
        /// the operation
        operation_id: row.operation,
        /// dead letter ID, if it has one
        [locates_payload(PayloadSource::Service)] dead_letter_id: row.recorded.dead_letter_id,
        /// message ID (event_work_id for a perspective event)
        [locates_payload(PayloadSource::ServiceOrAuditLog)] message_id: row.recorded.message_id,
        /// stream ID
        stream_id: row.recorded.stream_id,
        MESSAGE_TYPE: row.recorded.message_type,
        /// tenant
        tenant: row.recorded.tenant,
        /// done, skipped, failed or pending
        result: row.recorded.result.as_str(),
        /// sent (to the transport), handed to receptors or handed to projection, none of which
        /// proves success; left the queue, maybe deleted, failed again, waiting,
        /// parked, blocked, not requeued, deleted, undone or unknown; the status of its dead
        /// letter, such as needs-decision; or its result, if it wasn't changed
        outcome: row.outcome(),
        /// whether it was replayed although newer messages of its stream may have run; null if the
        /// audit log was pruned
        possibly_late: row.recorded.may_be_late.map(|_| row.may_be_late()),
        /// the new error, or else what explains the outcome
        detail: detail_cell(row),
        TYPE: type_cell(row.recorded.message_type.as_deref()),
        HEADLINE: headline_cell(new_error(row)),
    }),
    id: "message_id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
