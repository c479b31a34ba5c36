//! The report of `audit show --each`.

use super::message::AffectedMessage;
use crate::domain::outcome::OutcomeLabel;
use crate::output::format::{
    Cell, Column, Field, InService, PayloadSource, ReportKind, ReportShape, Tone,
};
use crate::reporting::columns::MESSAGE;
use crate::reporting::error_cells::error_cell;

pub(super) const TABLE: &[Field<InService<AffectedMessage>>] = &[
    Column::titled("ID").with_cell(|row| row.recorded.id().into()),
    MESSAGE.with_cell(|row| row.recorded.message_type.clone().into()),
    Column::titled("Tenant").with_cell(|row| row.recorded.tenant.clone().into()),
    Column::titled("Outcome")
        .no_truncate()
        .with_cell(|row| outcome_cell(row)),
    Column::titled("Detail")
        .low_priority()
        .with_cell(|row| detail_cell(row)),
];

fn outcome_cell(message: &AffectedMessage) -> Cell {
    use OutcomeLabel::{Applied, FailedAgain, Gone, HandedToReceptors, Sent, Waiting};

    let outcome = message.outcome();
    match message.label() {
        Some(FailedAgain) => Cell::text(outcome).toned(Tone::Urgent),
        Some(Sent | HandedToReceptors | Applied | Waiting | Gone) if message.may_be_late() => {
            Cell::text(format!("{outcome}, possibly late")).toned(Tone::Warning)
        }
        _ => Cell::text(outcome),
    }
}

fn detail_cell(message: &AffectedMessage) -> Cell {
    if message.has_failed_again() {
        error_cell(message.detail())
    } else {
        message.detail().into()
    }
}

pub static KIND: ReportKind<InService<AffectedMessage>> = ReportKind {
    name: "affected-messages",
    version: 2,
    doc: "One message that an operation selected, with its current state",
    columns: &[
        InService::SERVICE,
        Column::new("operation_id", "the operation").with_cell(|row| row.operation.into()),
        Column::new("dead_letter_id", "dead letter ID, if it has one")
            .locates_payload(PayloadSource::Service)
            .with_cell(|row| row.recorded.dead_letter_id.into()),
        Column::new(
            "message_id",
            "message ID (event_work_id for a perspective event)",
        )
        .locates_payload(PayloadSource::ServiceOrAuditLog)
        .with_cell(|row| row.recorded.message_id.into()),
        Column::new("stream_id", "stream ID").with_cell(|row| row.recorded.stream_id.into()),
        Column::new(
            "message_type",
            "message type, or the perspective name for a projection",
        )
        .strip_namespace()
        .with_cell(|row| row.recorded.message_type.clone().into()),
        Column::new("tenant", "tenant").with_cell(|row| row.recorded.tenant.clone().into()),
        Column::new("result", "done, skipped, failed or pending")
            .with_cell(|row| row.recorded.result.as_str().into()),
        Column::new(
            "outcome",
            "sent (to the transport), handed to receptors or applied (by its projection), of which \
             only the last proves success; left the queue, maybe deleted, failed again, waiting, \
             parked, blocked, not requeued, deleted, undone or unknown; the status of its dead \
             letter, such as needs-decision; or its result, if it wasn't changed",
        )
        .with_cell(|row| row.outcome().into()),
        Column::new(
            "possibly_late",
            "whether it was replayed although newer messages of its stream may have run; null if \
             the audit log was pruned",
        )
        .with_cell(|row| row.recorded.may_be_late.map(|_| row.may_be_late()).into()),
        Column::new("detail", "the new error, or else what explains the outcome")
            .with_cell(|row| detail_cell(row)),
    ],
    id: "message_id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
