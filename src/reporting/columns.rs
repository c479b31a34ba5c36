//! The columns and cells that many tables for people share, so that they look alike everywhere.

use crate::base::instant::Instant;
use crate::domain::dead_letter_state::DeadLetterState;
use crate::output::format::{Cell, Column, TimedStatus, Tone};

/// The message type, or the name of a projection.
pub const MESSAGE: Column = Column::titled("Message").strip_namespace();

/// The error, which comes last and is cut to fit.
pub const ERROR: Column = Column::titled("Error").showing("error");

/// How many of a group's dead letters need a decision.
pub const TO_DECIDE: Column = Column::titled("To decide").align_right();

/// A cell for [`TO_DECIDE`].
pub fn decision_count_cell(count: i64) -> Cell {
    let tone = if count > 0 {
        Tone::Warning
    } else {
        Tone::Muted
    };
    Cell::from(count).toned(tone)
}

/// The state of a dead letter, such as `needs a decision` or `retry in 57m`.
pub fn dead_letter_state_cell(state: DeadLetterState) -> Cell {
    let label = state.label();
    match state {
        DeadLetterState::NeedsDecision => Cell::text(label).toned(Tone::Warning),
        DeadLetterState::WillBeRetried(at) => Cell::from(TimedStatus {
            word: label,
            label,
            at: Some(at.unwrap_or(Instant::NegInfinity)),
        }),
        DeadLetterState::HeldUntilDeploy | DeadLetterState::OnHold | DeadLetterState::Promoted => {
            Cell::text(label)
        }
        DeadLetterState::Requeued | DeadLetterState::Replaced | DeadLetterState::GivenUp => {
            Cell::text(label).toned(Tone::Muted)
        }
    }
}
