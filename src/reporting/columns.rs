//! The columns and cells that many tables for people share, so that they look alike everywhere.

use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::output::format::{Cell, Column, Tone};

/// The message type, or the name of a projection.
pub const MESSAGE: Column = Column::titled("Message").strip_namespace();

/// The error, which comes last and is cut to fit.
pub const ERROR: Column = Column::titled("Error").showing("error");

/// How many of a group's dead letters need a decision.
pub const TO_DECIDE: Column = Column::titled("To decide");

/// A cell for [`TO_DECIDE`].
pub fn decision_count_cell(count: i64) -> Cell {
    let tone = if count > 0 {
        Tone::Warning
    } else {
        Tone::Muted
    };
    Cell::from(count).toned(tone)
}

pub fn status_cell(status: DeadLetterStatus) -> Cell {
    let tone = match status {
        DeadLetterStatus::NeedsDecision => Some(Tone::Warning),
        _ => status.is_closed().then_some(Tone::Muted),
    };
    Cell::text(status.name()).toned(tone)
}
