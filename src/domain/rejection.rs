//! What to do after RabbitMQ has rejected publishes (facts §18.9).
//!
//! No row shows that the broker has been fixed. A deleted exchange also loses its bindings, and
//! without those the broker drops messages silently. So the way back tries one stream first.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::change::ChangeAction;
use super::error_text::LASTING_REJECTION;
use crate::invocation::suggest::{SuggestedCommand, command};

/// The most ids that a step lists.
const MAX_LISTED_IDS: usize = 40;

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
pub const PARK_PURPOSE: &str = "protect these messages, unless the broker has been fixed";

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
    /// The operation that has parked it with [`park_rejected`], if it has no other park. Any other
    /// may have a reason that outlasts the fix.
    pub protected_by: Option<Uuid>,
    /// The open outbox dead letters of its stream.
    pub dead_letter_ids: Vec<Uuid>,
    /// One of those that someone has held or promoted for a reason of their own.
    pub withheld_letter_id: Option<Uuid>,
}

impl ParkedRejection {
    fn awaits_only_fix(&self) -> bool {
        self.protected_by.is_some() && self.withheld_letter_id.is_none()
    }

    fn lane(&self) -> Uuid {
        self.stream_id.unwrap_or(self.message_id)
    }
}

/// A command and its purpose.
type Step = (SuggestedCommand, &'static str);

/// The steps that send the parked messages after the fix. `trial` is the message whose stream goes
/// first, and defaults to the oldest.
///
/// The steps name ids where a filter could match what someone has parked or held on purpose.
pub fn way_back(parked: &[ParkedRejection], trial: Option<Uuid>) -> Vec<Step> {
    let is_trial = |row: &&ParkedRejection| match trial {
        Some(id) => row.message_id == id,
        None => row.awaits_only_fix(),
    };
    let Some(first) = parked.iter().find(is_trial) else {
        return Vec::new();
    };
    if let Some(letter) = first.withheld_letter_id {
        return vec![
            (
                command!("dlq show {letter}"),
                "see who is holding back a dead letter of this stream",
            ),
            (
                unpark(&[first]),
                "after the fix, send the stream without it, but ask first",
            ),
        ];
    }
    let (rows, purpose) = if first.awaits_only_fix() {
        let rows = Vec::from_iter(parked.iter().filter(|row| row.awaits_only_fix()));
        (
            rows,
            "after the fix, send one stream, and check that it arrives",
        )
    } else {
        (vec![first], "after the fix, send it, but ask first")
    };

    let mut seen = BTreeSet::new();
    let letters = rows.iter().flat_map(|row| &row.dead_letter_ids).copied();
    let letters = Vec::from_iter(letters.filter(|id| seen.insert(*id)));
    let ids = join_ids(letters.iter().copied());
    let replay = command!("replay {ids} --table outbox --allow-lossy");
    let mut steps = match letters.len() {
        0 => Vec::new(),
        1..=MAX_LISTED_IDS => vec![(
            replay,
            "after the fix, replay all these first, or they will be overtaken",
        )],
        _ => {
            return vec![(
                replay,
                "after the fix, replay these, and come back here for the next ones",
            )];
        }
    };

    let (one, rest): (Vec<_>, Vec<_>) =
        rows.into_iter().partition(|row| row.lane() == first.lane());
    steps.push((unpark(&one), purpose));
    steps.extend(send_rest(&rest, parked));
    steps
}

fn send_rest(rest: &[&ParkedRejection], parked: &[ParkedRejection]) -> Option<Step> {
    let park = rest.first()?.protected_by?;
    let is_whole_park = rest.iter().all(|row| row.protected_by == Some(park))
        && !parked
            .iter()
            .any(|row| row.protected_by == Some(park) && !row.awaits_only_fix());

    let command = if parked.iter().all(ParkedRejection::awaits_only_fix) {
        command!("unpark --table outbox --error-matches '{LASTING_REJECTION}'")
    } else if rest.len() <= MAX_LISTED_IDS {
        unpark(rest)
    } else if is_whole_park {
        let purpose = "if it has arrived, send the rest (this skips what has been sent)";
        return Some((command!("undo {park}"), purpose));
    } else {
        return Some((
            unpark(rest),
            "if it has arrived, send these, and come back here for the next ones",
        ));
    };
    Some((command, "if it has arrived, send the rest"))
}

fn unpark(rows: &[&ParkedRejection]) -> SuggestedCommand {
    let ids = join_ids(rows.iter().map(|row| row.message_id));
    command!("unpark {ids} --table outbox")
}

fn join_ids(ids: impl Iterator<Item = Uuid>) -> String {
    Vec::from_iter(ids.take(MAX_LISTED_IDS).map(|id| id.to_string())).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parked(count: u128) -> Vec<ParkedRejection> {
        let row = |number| ParkedRejection {
            message_id: Uuid::from_u128(number),
            stream_id: Some(Uuid::from_u128(number + 1000)),
            protected_by: Some(Uuid::max()),
            dead_letter_ids: Vec::new(),
            withheld_letter_id: None,
        };
        (0..count).map(row).collect()
    }

    fn last_command(rows: &[ParkedRejection]) -> String {
        way_back(rows, None).pop().unwrap().0.line()
    }

    #[test]
    fn a_park_with_another_reason_gets_a_step_only_on_its_own_screen() {
        let mut rows = parked(1);
        rows[0].protected_by = None;

        assert!(way_back(&rows, None).is_empty());
        assert!(
            way_back(&rows, Some(Uuid::nil()))[0]
                .1
                .contains("ask first")
        );
    }

    #[test]
    fn the_rest_never_includes_what_someone_has_withheld() {
        let mut rows = parked(100);
        assert!(last_command(&rows).contains("--error-matches"));

        rows[1].protected_by = None;
        assert!(last_command(&rows).contains("undo"));

        rows[2].withheld_letter_id = Some(Uuid::nil());
        let is_named =
            |index: usize| last_command(&rows).contains(&rows[index].message_id.to_string());
        assert_eq!([1, 2, 3].map(is_named), [false, false, true]);
    }

    #[test]
    fn nothing_is_unparked_before_all_dead_letters_were_named() {
        let mut rows = parked(2);
        rows[1].dead_letter_ids = (0..100).map(Uuid::from_u128).collect();

        assert!(last_command(&rows).contains("replay"));
    }
}
