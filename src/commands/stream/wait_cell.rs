//! The table cell that says why a message waits.

use crate::domain::diagnosis::{RowFacts, WaitCause, WaitLabel};
use crate::output::format::{Cell, TimedStatus, Tone};

/// Builds a cell such as `retry in 4m` or `parked by maria`. It is red if the message is stuck.
pub(super) fn wait_cell(facts: &RowFacts, cause: &WaitCause, label: WaitLabel) -> Cell {
    let cell = match (&facts.parked_by, cause) {
        (Some(parking), WaitCause::Parked) if !facts.has_weak_park => {
            Cell::text(format!("parked by {}", parking.actor))
        }
        _ => Cell::from(TimedStatus {
            word: label.words,
            label: label.words,
            at: label.at,
        }),
    };
    cell.toned(cause.is_stalled().then_some(Tone::Urgent))
}
