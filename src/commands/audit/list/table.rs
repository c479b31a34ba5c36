//! The table of operations for people.

use super::{OperationLine, differing_role};
use crate::base::ids::IdSpace;
use crate::commands::operation::describe::OperationFacts;
use crate::domain::operation::OperationState;
use crate::output::format::{Cell, Column, Field, InService, Tone, short_type};
use crate::store::operator::audit::AuditedOperation;

/// A longer name would leave no room for the reason.
const MAX_TYPE_LENGTH: usize = 24;

pub(super) const TABLE: &[Field<InService<OperationLine>>] = &[
    Column::titled("ID")
        .showing("operation_id")
        .short_ids(IdSpace::Operations)
        .with_cell(|line| match line.count {
            1 => line.operation.operation_id.into(),
            _ => Cell::Absent("(many)"),
        }),
    Column::titled("Age")
        .align_right()
        .no_truncate()
        .with_cell(|line| Cell::Age(line.operation.ran_at()).toned(Tone::Muted)),
    Column::titled("Who").no_truncate().with_cell(|line| {
        OperationFacts::from(&line.operation)
            .actors()
            .join(", ")
            .into()
    }),
    Column::titled("Role")
        .low_priority()
        .with_cell(|line| Cell::from(differing_role(&line.operation)).toned(Tone::Muted)),
    Column::titled("Change")
        .no_truncate()
        .with_cell(|line| describe_change(line).into()),
    Column::titled("Status")
        .no_truncate()
        .with_cell(|line| status_cell(&line.operation)),
    Column::titled("Ticket")
        .low_priority()
        .with_cell(|line| line.operation.ticket.clone().into()),
    Column::titled("Reason").with_cell(|line| line.operation.reason.as_str().into()),
];

fn describe_change(line: &OperationLine) -> String {
    let operation = &line.operation;
    match operation.parameters["saga"].as_str() {
        Some(kind) if line.count > 1 => format!("repaired {} {kind} sagas", line.count),
        _ if line.count > 1 => {
            let label = OperationFacts::from(operation).label(None);
            format!("{label} {} times", line.count)
        }
        _ => {
            let message_type = line.message_type.as_deref().map(short_type);
            let message_type = message_type.filter(|name| name.len() <= MAX_TYPE_LENGTH);
            OperationFacts::from(operation).label(message_type.as_deref())
        }
    }
}

/// The most important way in which an operation differs from one that simply succeeded.
fn status_cell(operation: &AuditedOperation) -> Cell {
    let warning = |text: String| Cell::Text(text).toned(Tone::Warning);

    if let Some(wait) = operation.wait {
        return warning(format!("{}, {} left", wait.label(), operation.pending));
    }

    match (&operation.state, operation.undone) {
        (OperationState::AwaitingApproval, _) => warning("needs approval".to_owned()),
        (OperationState::Running, _) if operation.pending > 0 => {
            warning(format!("{} left", operation.pending))
        }
        (OperationState::Running, _) => warning("running".to_owned()),
        (OperationState::Failed, _) => Cell::text("failed").toned(Tone::Urgent),
        _ if operation.glass_broken_at.is_some() => warning("approval skipped".to_owned()),
        (_, Some(undone)) if undone >= operation.done => Cell::text("undone"),
        (_, Some(undone)) => Cell::Text(format!("{undone} undone")),
        (OperationState::Settled, _) if operation.failed > 0 => {
            Cell::Text(format!("{} failed", operation.failed)).toned(Tone::Urgent)
        }
        (OperationState::Settled, _) if operation.skipped > 0 => {
            format!("{} skipped", operation.skipped).into()
        }
        (OperationState::Settled, _) if operation.pending > 0 => {
            format!("{} not done", operation.pending).into()
        }
        (OperationState::Settled, _) => Cell::None,
        (state, _) => Cell::text(state.name()),
    }
}
