//! The table of operations for people.

use super::{OperationLine, differing_role};
use crate::base::ids::IdSpace;
use crate::commands::operation::describe::OperationFacts;
use crate::domain::operation::OperationState;
use crate::output::format::{Cell, Field, InService, Tone, fields, short_type};
use crate::store::operator::audit::AuditedOperation;

/// A longer name would leave no room for the reason.
const MAX_TYPE_LENGTH: usize = 24;

pub(super) const TABLE: &[Field<InService<OperationLine>>] = &fields!(|line| {
    [showing("operation_id"), short_ids(IdSpace::Operations)] "ID": id_cell(line),
    [no_truncate] "Age": Cell::Age(line.operation.ran_at()).toned(Tone::Muted),
    [no_truncate] "Who": OperationFacts::from(&line.operation).actors().join(", "),
    [low_priority] "Role": Cell::from(differing_role(&line.operation)).toned(Tone::Muted),
    [no_truncate] "Change": change_cell(line),
    [low_priority] "Ticket": line.operation.ticket,
    "Reason": line.operation.reason.as_str(),
});

fn id_cell(line: &OperationLine) -> Cell {
    match line.count {
        1 => line.operation.operation_id.into(),
        _ => Cell::Absent("(many)"),
    }
}

/// Most operations have no status, so a column for it would only crowd out the reason.
fn change_cell(line: &OperationLine) -> Cell {
    let change = describe_change(line);
    match describe_status(&line.operation) {
        Some((status, tone)) => Cell::Text(format!("{change} ({status})")).toned(tone),
        None => change.into(),
    }
}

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
fn describe_status(operation: &AuditedOperation) -> Option<(String, Option<Tone>)> {
    let plain = |text: &str| Some((text.to_owned(), None));
    let warning = |text: &str| Some((text.to_owned(), Some(Tone::Warning)));
    let urgent = |text: &str| Some((text.to_owned(), Some(Tone::Urgent)));
    let &AuditedOperation {
        pending,
        failed,
        skipped,
        ..
    } = operation;

    if let Some(wait) = operation.wait {
        return warning(&format!("{}, {pending} left", wait.label()));
    }

    match (&operation.state, operation.undone) {
        (OperationState::AwaitingApproval, _) => warning("needs approval"),
        (OperationState::Running, _) if pending > 0 => warning(&format!("{pending} left")),
        (OperationState::Running, _) => warning("running"),
        (OperationState::Failed, _) => urgent("failed"),
        _ if operation.glass_broken_at.is_some() => warning("approval skipped"),
        (_, Some(undone)) if undone >= operation.done => plain("undone"),
        (_, Some(undone)) => plain(&format!("{undone} undone")),
        (OperationState::Settled, _) if failed > 0 => urgent(&format!("{failed} failed")),
        (OperationState::Settled, _) if skipped > 0 => plain(&format!("{skipped} skipped")),
        (OperationState::Settled, _) if pending > 0 => plain(&format!("{pending} not done")),
        (OperationState::Settled, _) => None,
        (state, _) => plain(state.name()),
    }
}
