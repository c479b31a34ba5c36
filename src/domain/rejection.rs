//! What to do after RabbitMQ has rejected publishes (facts §18.9).
//!
//! No row shows that the broker has been fixed. A deleted exchange also loses its bindings, and
//! without those the broker drops messages silently. So the way back tries one stream first.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::change::ChangeAction;
use super::error_text::LASTING_REJECTION;
use crate::base::instant::Instant;
use crate::invocation::suggest::{SuggestedCommand, command};

/// The most ids that a step lists.
const MAX_LISTED_IDS: usize = 20;

/// What the error means while its message isn't parked.
pub const ONGOING_LOSS: &str = "The service loses messages until you stop it, or restore the \
    permission or the exchange and its bindings. Restarting the receivers restores the exchange \
    and its bindings.";

/// What the error means once its message is parked or dead-lettered.
pub const POSSIBLE_LOSS: &str = "Other messages may still be lost until you restore the \
    permission or the exchange and its bindings. Restarting the receivers restores the exchange \
    and its bindings.";

/// Why a fix can seem to have failed.
pub const AFTER_FIX: &str = "After the fix, the alarm returns until the unparked messages have \
    been sent, and one more publish can fail with the old error.";

/// The warning of a change that leads to a publish.
pub const UNLESS_FIXED: &str = "Unless the permission or the exchange and its bindings have been \
    restored, the service can delete messages as sent without delivering them. Restarting the \
    receivers restores the exchange and its bindings.";

/// Unlike with other errors that need a fix, an early retry can do worse than fail.
pub const RETRY_ADVICE: &str = "Until the broker is fixed, a retry can lose messages.";

/// What [`park_rejected`] is for.
pub const PARK_PURPOSE: &str = "protect these messages until the fix";

/// The alarm, for a list that may not show the error.
pub fn describe_rejection() -> String {
    format!("RabbitMQ has rejected publishes. {ONGOING_LOSS} {AFTER_FIX}")
}

/// The arguments that park the messages with such an error.
pub fn park_rejected() -> String {
    format!("park --table outbox --error-matches '{LASTING_REJECTION}'")
}

/// A message whose error shows a rejection that may not have been fixed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rejection {
    pub message_id: Uuid,
    pub is_dead_letter: bool,
    /// Whether it is parked and more than a day old, so that it may be from an earlier incident.
    pub is_old_park: bool,
}

impl Rejection {
    /// Waiting for this message to be sent is no way out, because it may have to follow the refused
    /// one, or be that one.
    pub fn explain_refusal(self, action: ChangeAction) -> String {
        let id = self.message_id;
        let way_out = match action {
            ChangeAction::Replay => "repeat the replay with `--table outbox --allow-lossy`",
            _ => "repeat the command with `--allow-lossy`",
        };
        let refusal = format!(
            "The error of message {id} shows that RabbitMQ has rejected publishes, so the service \
             could delete messages as sent. Once the permission or the exchange and its bindings \
             are restored, {way_out}. That flag also accepts the loss of a message's tenant, kind \
             or event flags, and in the inbox, that of its receptors."
        );
        if !self.is_old_park {
            return refusal;
        }

        let give_up = command!("promote {id} --give-up");
        format!(
            "{refusal} That message is parked, and more than a day old. If it must never be sent, \
             run {give_up}, and it will no longer cause this refusal."
        )
    }
}

/// A parked outbox row whose error shows a rejection.
#[derive(Clone, Debug)]
pub struct ParkedRejection {
    pub message_id: Uuid,
    pub stream_id: Option<Uuid>,
    /// Whether it was parked only by the suggested filter or by this operator. Any other park may
    /// have a reason that outlasts the fix.
    pub is_protective: bool,
    /// When the oldest open outbox dead letter of its stream failed.
    pub dead_letter_since: Option<Instant>,
}

/// The steps that send the parked messages after the fix, with their purposes. `trial` is the
/// message whose stream goes first, and defaults to the oldest.
pub fn way_back(
    parked: &[ParkedRejection],
    trial: Option<Uuid>,
) -> Vec<(SuggestedCommand, &'static str)> {
    let mut rows = Vec::from_iter(parked.iter().filter(|row| row.is_protective));
    let has_other_parks = rows.len() < parked.len();
    let is_trial = |row: &&ParkedRejection| trial.is_none_or(|id| id == row.message_id);
    let Some(first) = rows.iter().copied().find(is_trial) else {
        return Vec::new();
    };

    let mut steps = Vec::new();
    if let Some(replay) = replay_dead_letters(&rows) {
        steps.push((replay, "after the fix, replay the dead letters first"));
    }

    let unpark_one = match first.stream_id {
        Some(stream) => command!("unpark --table outbox --stream {stream}"),
        None => command!("unpark {} --table outbox", first.message_id),
    };
    steps.push((
        unpark_one,
        "after the fix, send one stream, and check that it arrives",
    ));

    let lane = |row: &ParkedRejection| row.stream_id.unwrap_or(row.message_id);
    rows.retain(|row| lane(row) != lane(first));
    let by_error = command!("unpark --table outbox --error-matches '{LASTING_REJECTION}'");
    let purpose = "if it has arrived, send the rest";
    match rows.len() {
        0 => {}
        _ if !has_other_parks => steps.push((by_error, purpose)),
        1..=MAX_LISTED_IDS => {
            let ids = Vec::from_iter(rows.iter().map(|row| row.message_id.to_string())).join(" ");
            steps.push((command!("unpark {ids} --table outbox"), purpose));
        }
        _ => steps.push((
            by_error,
            "if it has arrived, send the rest (--yes would also end other people's parks)",
        )),
    }
    steps
}

/// Selects by a filter, which leaves other people's holds alone.
fn replay_dead_letters(rows: &[&ParkedRejection]) -> Option<SuggestedCommand> {
    let since = rows.iter().filter_map(|row| row.dead_letter_since).min()?;
    let streams: BTreeSet<Uuid> = rows
        .iter()
        .filter_map(|row| row.dead_letter_since.and(row.stream_id))
        .collect();

    let filter = if streams.len() <= MAX_LISTED_IDS {
        Vec::from_iter(streams.iter().map(|id| format!("--stream {id}"))).join(" ")
    } else {
        format!("--since {}", since.rfc3339_seconds())
    };
    Some(command!(
        "replay --table outbox {filter} --status pending --status held --allow-lossy"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parked(count: u128) -> Vec<ParkedRejection> {
        let row = |number| ParkedRejection {
            message_id: Uuid::from_u128(number),
            stream_id: Some(Uuid::from_u128(number + 1000)),
            is_protective: number > 0,
            dead_letter_since: Some(Instant::from_pg_micros(0)),
        };
        (0..count).map(row).collect()
    }

    #[test]
    fn a_park_with_another_reason_gets_no_steps() {
        assert!(way_back(&parked(1), None).is_empty());
        assert!(way_back(&parked(3), Some(Uuid::nil())).is_empty());
    }

    #[test]
    fn one_stream_has_no_rest() {
        assert_eq!(way_back(&parked(2), None).len(), 2);
    }

    #[test]
    fn many_streams_are_selected_by_filters() {
        let steps = way_back(&parked(100), None);

        assert!(steps[0].0.line().contains("--since"));
        assert!(steps[2].0.line().contains("--error-matches"));
        assert!(steps[2].1.contains("other people's parks"));
    }
}
