//! The wording of a diagnosis: the lane's verdict and the state of a message.

use uuid::Uuid;

use super::cause::{ClaimObstacle, DeadLease, UnclaimedReason, WaitCause};
use super::circumstances::{RowFacts, ServiceCircumstances};
use super::lane::{LaneDiagnosis, LaneStatus, StreamLane};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::domain::backoff;
use crate::domain::tables::WorkTable;

/// Formats a lane's name: `outbox`, `inbox` or `projection OrderSummary`.
fn format_lane_name(lane: &StreamLane) -> String {
    match &lane.perspective {
        Some(perspective) => format!("projection {perspective}"),
        None => lane.table.name().to_owned(),
    }
}

/// Formats a count as `1 message` or `12 messages`.
pub(super) fn format_message_count(count: i64) -> String {
    if count == 1 {
        "1 message".to_owned()
    } else {
        format!("{count} messages")
    }
}

/// Describes the expiry of a lease or lock: `expires in 4m`, `never expires`.
pub(super) fn describe_expiry(expires: Instant, now: Instant) -> String {
    match expires {
        Instant::Infinity => "never expires".to_owned(),
        expires => format!("expires {}", expires.relative_to(now)),
    }
}

/// Formats a message's id and short type name: `0198.. (OrderPlaced)`.
pub(super) fn format_id_with_type(facts: &RowFacts) -> String {
    let id = facts.row.message_id;
    let short_name = facts.row.message_type.as_deref().and_then(|qualified| {
        let full_name = qualified.split(',').next().unwrap_or(qualified).trim();
        full_name.rsplit(['.', '+']).next()
    });

    match short_name.filter(|name| !name.is_empty()) {
        Some(name) => format!("{id} ({name})"),
        None => id.to_string(),
    }
}

/// Summarizes a lane in one sentence: whether an operator is needed, and what happens otherwise.
pub(super) fn summarize_lane(lane: &LaneDiagnosis, circumstances: &ServiceCircumstances) -> String {
    let name = format_lane_name(&lane.lane);
    let now = circumstances.now();
    let Some((facts, cause)) = &lane.subject else {
        return match lane.status {
            LaneStatus::Unknown => {
                format!(
                    "{name}: status unknown; the search timed out, but no message is scheduled for \
                     later"
                )
            }
            _ => format!("{name} is not stuck: no messages are waiting"),
        };
    };

    let id = format_id_with_type(facts);
    let state = describe_state(facts, cause, now);

    match lane.status {
        LaneStatus::Blocked => {
            let status = match circumstances.standstill_reason() {
                _ if cause.is_stalled() => "is stuck (needs attention)".to_owned(),
                None => "is waiting (no action needed)".to_owned(),
                Some(standstill) => format!("is waiting, and {standstill}"),
            };
            format!(
                "{name} {status}: {id} {state}; {}",
                describe_followers(lane, now)
            )
        }
        _ if facts.row.table == WorkTable::Inbox
            && cause.is_skipped_by_claims()
            && !is_service_wide(cause) =>
        {
            let attention_note = if cause.is_stalled() {
                "; that message needs attention"
            } else {
                ""
            };
            format!(
                "{name} is not stuck: other messages bypass {id}, which {state}{attention_note}"
            )
        }
        LaneStatus::Stalled => format!("{name} is stuck (needs attention): {id} {state}"),
        _ if matches!(cause, WaitCause::Unclaimed(_)) => {
            format!(
                "{name} is delayed: {id} {state}; it was stored {}",
                facts.row.created_at.ago(now)
            )
        }
        LaneStatus::Moving if cause == &WaitCause::NotBlocked && !has_no_attempts_left(facts) => {
            let first = match lane.counts.waiting {
                Some(count) if count > 1 => {
                    format!("{id}, the first of {},", format_message_count(count))
                }
                _ => id,
            };
            format!("{name} is not stuck: {first} is next to run")
        }
        _ => format!("{name} is not stuck: {id} {state}"),
    }
}

fn is_service_wide(cause: &WaitCause) -> bool {
    matches!(
        cause,
        WaitCause::Unclaimed(UnclaimedReason::AllIdle | UnclaimedReason::NoValidMap)
    )
}

/// Describes the followers: `3 messages are waiting behind it, the oldest for 3h`.
fn describe_followers(lane: &LaneDiagnosis, now: Instant) -> String {
    let oldest = match lane.counts.oldest_follower_at.and_then(|at| now.since(at)) {
        Some(waited) => format!(", the oldest for {}", format_coarse(waited)),
        None => String::new(),
    };

    match lane.follower_count() {
        (0, true) => "nothing is waiting behind it yet".to_owned(),
        (0, false) => "the messages behind it were not counted".to_owned(),
        (1, true) => format!("1 message is waiting behind it{oldest}"),
        (count, true) => format!("{count} messages are waiting behind it{oldest}"),
        (count, false) => format!("at least {} behind it", format_message_count(count)),
    }
}

/// Describes the requested message when it is not the lane's subject. `blocker` is the subject's
/// id, if the subject blocks this message.
pub(super) fn describe_requested_row(
    facts: &RowFacts,
    cause: &WaitCause,
    blocker: Option<Uuid>,
    now: Instant,
) -> String {
    let id = format_id_with_type(facts);
    let state = describe_state(facts, cause, now);
    match blocker {
        Some(blocker)
            if matches!(
                cause,
                WaitCause::NotBlocked | WaitCause::Unclaimed(_) | WaitCause::AwaitsStreamHead
            ) && !has_no_attempts_left(facts) =>
        {
            format!(
                "{id} is waiting behind {blocker} and can run once that message no longer blocks it"
            )
        }
        Some(blocker) => format!("{id} {state}; it is also blocked by {blocker}"),
        None => format!("{id} {state}"),
    }
}

/// Whether the next instance that claims the message dead-letters it without running it.
fn has_no_attempts_left(facts: &RowFacts) -> bool {
    facts.row.is_at_cap(backoff::DEFAULT_MAX_ATTEMPTS)
}

/// Describes the message's state, as the rest of a sentence that begins with its id.
pub(super) fn describe_state(facts: &RowFacts, cause: &WaitCause, now: Instant) -> String {
    match cause {
        cause if cause.is_claimable() && has_no_attempts_left(facts) => {
            "has no attempts left and will be dead-lettered when it is next claimed, unless the \
             service allows more attempts"
                .to_owned()
        }
        WaitCause::RetryScheduled(at) if facts.row.is_untried_watchdog_tick() => {
            format!(
                "is a routine saga watchdog tick that runs {}",
                at.relative_to(now)
            )
        }
        WaitCause::RetryScheduled(at) if is_untried(facts) => {
            format!("is scheduled to run {}", at.relative_to(now))
        }
        WaitCause::RetryScheduled(at) if has_no_attempts_left(facts) => {
            let at = at.relative_to(now);
            format!(
                "has no attempts left and will be dead-lettered {at}, unless the service allows \
                 more attempts"
            )
        }
        WaitCause::RetryScheduled(at) => {
            format!("failed and will be retried {}", at.relative_to(now))
        }
        WaitCause::Parked => "is parked and won't run automatically".to_owned(),
        WaitCause::AtMostOnce { .. } => {
            "failed and won't be retried because it is an at-most-once message".to_owned()
        }
        WaitCause::LiveLease { .. } => "is running".to_owned(),
        WaitCause::DeadLease(DeadLease::InstanceGone { expires, .. }) => {
            format!(
                "is leased to an instance that is gone; the lease {}",
                describe_expiry(*expires, now)
            )
        }
        WaitCause::DeadLease(DeadLease::NotReclaimed { expired, .. }) => {
            format!(
                "was leased to an instance that is gone; the lease expired {}, and no other \
                 instance has claimed it yet",
                expired.relative_to(now)
            )
        }
        WaitCause::DeadLease(DeadLease::InstanceAlive { expired, .. }) => {
            format!(
                "has run past its lease, which expired {}",
                expired.relative_to(now)
            )
        }
        WaitCause::Unclaimed(unclaimed) => describe_unclaimed(unclaimed, now),
        WaitCause::InstanceStopped { .. } => {
            "is waiting for another instance to take over its stream because the owner stopped"
                .to_owned()
        }
        WaitCause::AwaitsStreamHead => {
            "is waiting for an earlier event of its stream to be stored".to_owned()
        }
        WaitCause::AwaitsSequence { until } => {
            format!(
                "is waiting for its event to get a commit sequence (the wait ends {} at the \
                 latest)",
                until.relative_to(now)
            )
        }
        WaitCause::Coalescing { .. } => {
            "is waiting for the service to group it with other messages".to_owned()
        }
        WaitCause::Obstructed(obstacle) => describe_obstacle(obstacle, now),
        WaitCause::FinishedButScheduled(at) if *at == Instant::Infinity => {
            "is finished but still queued, with scheduled_for set to infinity".to_owned()
        }
        WaitCause::FinishedButScheduled(at) => {
            format!(
                "is finished but still queued, and is scheduled {}",
                at.relative_to(now)
            )
        }
        WaitCause::NotBlocked => "is next to run".to_owned(),
        WaitCause::Unknown => "is waiting for an unknown reason".to_owned(),
    }
}

fn describe_unclaimed(unclaimed: &UnclaimedReason, now: Instant) -> String {
    match unclaimed {
        UnclaimedReason::NoInstance => "is waiting because no instance is running".to_owned(),
        UnclaimedReason::AllIdle => {
            "is waiting because no live instance is allowed to claim work".to_owned()
        }
        UnclaimedReason::OwnerIdle { .. } => {
            "is waiting because its owner isn't allowed to claim work".to_owned()
        }
        UnclaimedReason::NoValidMap => {
            "is waiting because there is no valid partition map".to_owned()
        }
        UnclaimedReason::Owned { is_live: true, .. } => {
            "is ready, but the instance that owns its stream hasn't claimed it yet".to_owned()
        }
        UnclaimedReason::Owned { is_live: false, .. } => {
            "can only run on the instance that owns its stream, which is not live".to_owned()
        }
        UnclaimedReason::NoPartitionOwner { .. } => {
            "is waiting because no live instance owns its partition".to_owned()
        }
        UnclaimedReason::HandoverOverdue { deadline, .. } => {
            format!(
                "is waiting for a partition handover that was due {}",
                deadline.relative_to(now)
            )
        }
        UnclaimedReason::NotTaken(claimers) if claimers.is_empty() => {
            "is ready, but no instance is assigned to it".to_owned()
        }
        UnclaimedReason::NotTaken(_) => "is ready, but no instance has claimed it yet".to_owned(),
    }
}

/// Whether the row was never claimed and never failed, so that its schedule is not a back-off.
pub(super) fn is_untried(facts: &RowFacts) -> bool {
    facts.row.attempts == 0 && facts.row.tries() == 0 && !facts.row.status.is_failed()
}

fn describe_obstacle(obstacle: &ClaimObstacle, now: Instant) -> String {
    match obstacle {
        ClaimObstacle::NoStream => {
            "has no stream and can't run while another instance owns any stream".to_owned()
        }
        ClaimObstacle::StateMissing => {
            "has no row in wh_inbox_state, so no instance can see it".to_owned()
        }
        ClaimObstacle::NoPartition => {
            "has no partition, so only the stream's owner could claim it".to_owned()
        }
        ClaimObstacle::EventMissing => {
            "refers to an event that is not in the event store".to_owned()
        }
        ClaimObstacle::EventBodyMissing => "can never run because its event has no body".to_owned(),
        ClaimObstacle::RewindOverdue => {
            "is waiting for an overdue rewind of the projection".to_owned()
        }
        ClaimObstacle::EventUnstamped => {
            "refers to an event that has no commit sequence yet".to_owned()
        }
        ClaimObstacle::CursorLocked { until } => {
            format!(
                "is waiting for the projection's cursor lock, which {}",
                describe_expiry(*until, now)
            )
        }
        ClaimObstacle::CursorRewinding => {
            "is waiting for the projection's cursor to rewind".to_owned()
        }
        ClaimObstacle::LeaseWithoutEnd { .. } => "has a lease that never expires".to_owned(),
    }
}
