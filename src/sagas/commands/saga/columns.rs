//! The columns and cells that the tables of sagas share.

use uuid::Uuid;

use crate::domain::saga::{Saga, SagaStatus};
use crate::output::format::{Cell, Column, Tone};

/// The saga's id, which is never cut. See [`SagaIdCollector`](super::short_ids::SagaIdCollector).
pub(super) const ID: Column = Column::titled("ID").no_truncate();

pub const AMOUNT: Column = Column::titled("Amount").align_right();

/// The saga's id as a UUID, if printing that UUID gives the same text.
pub fn canonical_uuid(saga: &Saga) -> Option<Uuid> {
    let id = Uuid::try_parse(&saga.saga_id).ok()?;
    (id.to_string() == saga.saga_id).then_some(id)
}

pub fn id_cell(saga: &Saga) -> Cell {
    canonical_uuid(saga).map_or_else(|| Cell::text(&saga.saga_id), Cell::Id)
}

pub(super) const fn status_tone(status: SagaStatus) -> Option<Tone> {
    match status {
        SagaStatus::CompensationFailed => Some(Tone::Urgent),
        SagaStatus::Compensating | SagaStatus::Unknown => Some(Tone::Warning),
        SagaStatus::Running => None,
        SagaStatus::Succeeded | SagaStatus::Failed | SagaStatus::Ended => Some(Tone::Muted),
    }
}

pub(super) fn unreadable_values_cell(saga: &Saga) -> Cell {
    if saga.problems.is_empty() {
        Cell::None
    } else {
        saga.problems.clone().into()
    }
}
