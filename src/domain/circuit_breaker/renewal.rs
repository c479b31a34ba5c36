//! Renews a pause whose messages still fail.
//!
//! A message uses up an attempt whenever it runs. So once a paused message has failed again, only
//! one message of its type runs at the end of the next pause, as a *trial*. The others wait a
//! little longer. If the trial fails, the breaker parks it, which renews their pause. If it
//! succeeds, or if the breaker has stopped, nothing happens and they run. A message that joins the
//! pause waits with the others, so that no failure but the trial's can renew it.
//!
//! Some messages fail for reasons of their own, and nothing tells them from the rest. So the trial
//! is drawn anew each time, and no such message can hold up the others for long.
//!
//! A renewal moves a schedule by whole [`STEP`]s. That marks the row as still being in its recorded
//! pause, so the audit log needs no new item for it.
//!
//! The tenants of a type share one trial. If only one of them recovers, it may wait longer, or the
//! others may lose an attempt. The pause of an inbox message that arrived more than a day ago isn't
//! renewed, because the service deletes old ones.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use uuid::Uuid;

use super::REPEATED_FAILURE;
use crate::base::instant::Instant;
use crate::domain::attempt_limit::AttemptLimit;

/// No person would move a schedule by a multiple of this.
pub const STEP: Duration = Duration::from_micros(10_000_001);
/// How long the others wait after the trial. It has to fail, and the breaker has to notice that.
pub const TRIAL_TIME: Duration = Duration::from_mins(5);
/// How long after the end of its first pause a message may be renewed. It then waits under a day.
const MAX_RENEWAL_TIME: Duration = Duration::from_hours(23);
/// How far back a pause is recognized. It must exceed the longest pause.
pub const MEMORY: Duration = Duration::from_hours(48);

/// What a run of the breaker has done with a paused message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParkEvent {
    /// It has parked the message for the first time.
    Joined,
    /// It has parked the message again, because it failed after a pause.
    FailedAgain,
}

#[derive(Clone, Copy, Debug)]
pub struct PausedMessage {
    pub id: Uuid,
    /// `None` if an earlier run has parked it.
    pub event: Option<ParkEvent>,
    pub stream_id: Option<Uuid>,
    pub attempts: i32,
    /// Whether an earlier message of its stream is postponed too, so that it could not run.
    pub is_blocked: bool,
    pub until: Instant,
    pub first_pause_end: Instant,
}

/// Gives the messages of a type whose pause is being renewed their new schedules, with a trial at
/// about `trial_at`. Those that keep their schedule are left out.
pub fn renew(
    mut messages: Vec<PausedMessage>,
    trial_at: Instant,
    limit: AttemptLimit,
    now: Instant,
) -> Vec<(PausedMessage, Instant)> {
    let has_failed_again = |message: &PausedMessage| message.event == Some(ParkEvent::FailedAgain);
    let mut trial_id = None;
    if messages.iter().any(has_failed_again) {
        trial_id = draw_trial(&messages, trial_at, limit);
        if trial_id.is_none() {
            return Vec::new();
        }
    } else {
        messages.retain(|message| message.event == Some(ParkEvent::Joined));
    }

    let reschedule = |message: PausedMessage| {
        let latest = if Some(message.id) == trial_id {
            trial_at
        } else {
            trial_at.saturating_add(TRIAL_TIME)
        };
        let steps = u32::try_from(count_micros(message.until, latest)? / STEP.as_micros()).ok()?;
        (steps > 0).then(|| (message, message.until.saturating_add(STEP * steps)))
    };
    messages
        .into_iter()
        .filter(|message| message.first_pause_end.saturating_add(MAX_RENEWAL_TIME) > now)
        .filter_map(reschedule)
        .collect()
}

fn draw_trial(messages: &[PausedMessage], trial_at: Instant, limit: AttemptLimit) -> Option<Uuid> {
    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    let lot = |message: &PausedMessage| hasher.hash_one((message.id, trial_at.unix_micros()));
    messages
        .iter()
        .filter(|message| !message.is_blocked && message.until <= trial_at)
        .min_by_key(|message| (rank_as_trial(message.attempts, limit), lot(message)))
        .map(|message| message.id)
}

/// The trial is drawn from the messages with the lowest rank. One that has failed repeatedly is
/// known to be affected. The others take a turn once those have used half of their attempts.
fn rank_as_trial(attempts: i32, limit: AttemptLimit) -> i32 {
    if attempts < REPEATED_FAILURE {
        1
    } else if attempts <= limit.expected() / 2 {
        0
    } else {
        attempts
    }
}

/// Whether renewals have moved the `recorded` end of a pause to `schedule`. The SQL macro
/// `keeps_schedule` has the same rule.
pub fn is_renewed(recorded: Instant, schedule: Instant) -> bool {
    count_micros(recorded, schedule)
        .is_some_and(|micros| micros < MEMORY.as_micros() && micros % STEP.as_micros() == 0)
}

fn count_micros(from: Instant, to: Instant) -> Option<u128> {
    let difference = to.unix_micros()?.checked_sub(from.unix_micros()?)?;
    u128::try_from(difference).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Instant = Instant::from_unix_micros(1_800_000_000_000_000);

    fn in_minutes(minutes: u64) -> Instant {
        NOW.saturating_add(Duration::from_mins(minutes))
    }

    fn paused(number: u128, attempts: i32) -> PausedMessage {
        PausedMessage {
            id: Uuid::from_u128(number),
            event: Some(ParkEvent::FailedAgain),
            stream_id: None,
            attempts,
            is_blocked: false,
            until: in_minutes(4),
            first_pause_end: NOW,
        }
    }

    #[test]
    fn the_trial_is_a_stream_head_that_keeps_failing_and_has_attempts_left() {
        let blocked = PausedMessage {
            is_blocked: true,
            ..paused(2, 2)
        };
        let messages = vec![paused(1, 6), blocked, paused(3, 3), paused(4, 1)];
        let renewed = renew(messages, in_minutes(15), AttemptLimit::Assumed, NOW);

        let is_trial = renewed.iter().map(|(_, until)| *until <= in_minutes(15));
        assert_eq!(Vec::from_iter(is_trial), [false, false, true, false]);
        for (message, until) in renewed {
            assert!(in_minutes(14) < until && until <= in_minutes(20));
            assert!(is_renewed(message.until, until));
        }
        assert!(!is_renewed(NOW, in_minutes(60)));
    }

    #[test]
    fn no_message_is_the_trial_for_its_age_or_its_few_attempts() {
        let messages =
            Vec::from_iter((0..20).map(|number| paused(number, 2 + i32::from(number > 0))));
        let trials = (15..55).filter_map(|minutes| {
            draw_trial(&messages, in_minutes(minutes), AttemptLimit::Assumed)
        });

        assert!(trials.filter(|id| id.as_u128() == 0).count() < 8);
    }

    #[test]
    fn a_message_that_joins_a_pause_is_not_due_before_the_others() {
        let with_event = |number, event| PausedMessage {
            event,
            ..paused(number, 2)
        };
        let messages = vec![with_event(1, None), with_event(2, Some(ParkEvent::Joined))];

        let [(joined, until)] = renew(messages, in_minutes(15), AttemptLimit::Assumed, NOW)[..]
        else {
            panic!("only the new message moves");
        };
        assert_eq!(joined.id.as_u128(), 2);
        assert!(until > in_minutes(19));
    }

    #[test]
    fn a_pause_is_not_renewed_beyond_a_day() {
        let old = PausedMessage {
            first_pause_end: NOW.saturating_sub(MAX_RENEWAL_TIME),
            ..paused(1, 8)
        };
        let renewed = renew(
            vec![old, paused(2, 1)],
            in_minutes(15),
            AttemptLimit::Assumed,
            NOW,
        );

        let ids = renewed.iter().map(|(message, _)| message.id.as_u128());
        assert_eq!(Vec::from_iter(ids), [2]);
    }
}
