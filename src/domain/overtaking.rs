//! Says when later messages can run before one that seems to block them.
//!
//! The service's claims keep a stream in order, but its workers don't always.

use super::judgement::{ErrorCause, FailureCase, Judge};
use super::objection::Warning;
use super::tables::WorkTable;
use super::work_row::WorkRow;
use crate::base::instant::Instant;
use crate::base::text::counted;

/// What postponing a projection item doesn't do (facts §18.4).
pub const PROJECTION_CAVEAT: &str = "The projection isn't paused. Any activity in the stream can \
                                     make it apply this event and later ones.";

/// What postponing an unstored event doesn't do if the service sorts by id (facts §20.3).
pub const LOWER_ID_CAVEAT: &str = "This version of the service stores events in the order of their \
                                   ids, so one with a lower id doesn't wait.";

/// Whether the followers of a failed outbox row may be sent if it fails again (facts §18.1).
///
/// An older service always sends them. One that `stops_at_failure` sends them only if the transport
/// rejects this message alone, which it doesn't in an outage.
pub fn can_be_overtaken(row: &WorkRow, stops_at_failure: bool, now: Instant) -> bool {
    let has_failed_in_stream =
        row.table == WorkTable::Outbox && row.stream_id.is_some() && row.status.is_failed();
    has_failed_in_stream && !(stops_at_failure && has_failed_in_outage(row, now))
}

/// Only the built-in rules count here, because a configured one says what to do about an error, and
/// not how the transport failed.
fn has_failed_in_outage(row: &WorkRow, now: Instant) -> bool {
    let mut case = FailureCase::from_error(row.error.as_deref(), now);
    if case.is_unlikely_to_pass() {
        return false;
    }

    case.reason = row.failure_reason;
    let judgement = Judge::default().judge(&case);
    judgement.is_some_and(|judgement| judgement.cause == ErrorCause::Transient)
}

/// The warning about a row that [`can_be_overtaken`].
pub fn outbox_warning() -> Warning {
    Warning::new(
        "If its next attempt fails, the messages behind it can overtake it.",
        "If their next attempts fail, the messages behind them can overtake them.",
    )
}

/// Says that a worker may already have `count` followers of an outbox row.
pub fn describe_leased_followers(count: u64) -> String {
    let messages = counted(count, "message behind it is", "messages behind it are");
    format!("{messages} already leased, and may still be sent.")
}

pub fn leased_followers_warning(count: u64) -> Warning {
    Warning::new(
        describe_leased_followers(count),
        "Some messages behind them are already leased, and may still be sent.",
    )
}

/// Says that `count` outbox rows have the same `created_at` as one that the service or the
/// application has postponed (facts §18.1).
pub fn describe_tied_rows(count: u64) -> String {
    let messages = counted(count, "other message was", "other messages were");
    format!("{messages} stored at the same moment, and can overtake it.")
}

pub fn unstored_event_warning() -> Warning {
    Warning::new(
        format!("Other events of its stream may wait until it runs. {LOWER_ID_CAVEAT}"),
        format!("Other events of their streams may wait until they run. {LOWER_ID_CAVEAT}"),
    )
}

/// The warning about releasing unstored events whose ids don't follow their arrival.
pub fn stored_by_id_warning() -> Warning {
    const EXPLANATION: &str = "This version of the service stores them by id, permanently. \
                               To keep their order, use `promote --with-followers`, and then `replay` until none is skipped.";
    Warning::new(
        format!("The waiting events of its stream may be stored out of order. {EXPLANATION}"),
        format!("The waiting events of their streams may be stored out of order. {EXPLANATION}"),
    )
}

pub fn projection_warning() -> Warning {
    Warning::new(
        PROJECTION_CAVEAT,
        "Their projections aren't paused. Any activity in their streams can make them apply these \
         events and later ones.",
    )
}

pub fn passed_warning() -> Warning {
    Warning::new(
        "The projection is already past this event, and must rewind to apply it.",
        "Their projections are already past these events, and must rewind to apply them.",
    )
}

/// The price of setting projection items aside.
pub fn set_aside_warning() -> Warning {
    Warning::general("Newer events will overtake the projection items that are set aside.")
}
