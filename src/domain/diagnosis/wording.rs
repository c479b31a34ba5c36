//! The wording of a diagnosis: the lane's verdict and the state of a message.

use uuid::Uuid;

use super::cause::{ClaimObstacle, DeadLease, UnclaimedReason, WaitCause};
use super::circumstances::{RowFacts, ServiceCircumstances};
use super::condition::LaneCondition;
use super::lane::LaneDiagnosis;
use super::outage::{BROKER_IS_UNREACHABLE, MODE_HOLDS_OUTBOX};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::base::sentences::as_sentence;
use crate::domain::tables::WorkTable;

/// Names a queue in a sentence: `the outbox`, `the inbox` or `projection OrderSummary`.
pub fn describe_queue(table: WorkTable, projection: Option<&str>) -> String {
    match (table, projection) {
        (_, Some(name)) => format!("projection {name}"),
        (WorkTable::Perspective, None) => "the projection queue".to_owned(),
        (table, None) => format!("the {}", table.name()),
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
fn format_id_with_type(facts: &RowFacts) -> String {
    let id = facts.row.message_id;
    let name = facts.row.message_type.as_deref();
    let short_name = name.map(|name| MessageType::new(name).short());

    match short_name.filter(|name| !name.is_empty()) {
        Some(name) => format!("{id} ({name})"),
        None => id.to_string(),
    }
}

/// Summarizes a lane: whether an operator is needed, and what happens otherwise.
pub(super) fn summarize_lane(lane: &LaneDiagnosis, circumstances: &ServiceCircumstances) -> String {
    let queue = lane.lane.describe();
    let Some((facts, cause)) = &lane.subject else {
        return as_sentence(&match lane.condition {
            LaneCondition::Unknown => format!(
                "the status of {queue} is unknown because the search timed out. No message is \
                 scheduled for later"
            ),
            _ => format!("{queue} is not stuck. No messages are waiting"),
        });
    };

    let status = match (lane.condition, lane.standstill) {
        (LaneCondition::Stuck, _) => "is stuck and needs attention".to_owned(),
        (LaneCondition::StuckButBypassed, _) => {
            "is not stuck, but other messages bypass one that needs attention".to_owned()
        }
        (LaneCondition::Blocked, None)
            if facts.row.status.is_failed() || *cause == WaitCause::AwaitsLock =>
        {
            "is waiting".to_owned()
        }
        (LaneCondition::Blocked | LaneCondition::Working, None) => {
            "is waiting, and no action is needed".to_owned()
        }
        (LaneCondition::Blocked | LaneCondition::Working, Some(standstill)) => {
            format!("is waiting, and {standstill}")
        }
        (LaneCondition::Bypassed, _) => {
            "is not stuck, because other messages bypass the one that waits".to_owned()
        }
        (LaneCondition::Delayed, _) => "is delayed".to_owned(),
        (LaneCondition::Flowing | LaneCondition::Unknown, _) => "is not stuck".to_owned(),
    };

    let mut sentences = vec![
        as_sentence(&format!("{queue} {status}")),
        describe_message(facts, cause, circumstances),
    ];
    let now = circumstances.now();
    if lane.is_blocked {
        sentences.push(describe_followers(lane, now));
    } else if lane.condition == LaneCondition::Delayed {
        sentences.push(format!(
            "It was stored {}.",
            facts.row.created_at.ago_in_sentence(now)
        ));
    }
    sentences.join(" ")
}

/// Describes the followers: `3 messages are waiting behind it, the oldest for 3h.`
fn describe_followers(lane: &LaneDiagnosis, now: Instant) -> String {
    let oldest = match lane.counts.oldest_follower_at.and_then(|at| now.since(at)) {
        Some(waited) => format!(", the oldest for {}", format_coarse(waited)),
        None => String::new(),
    };

    let (count, is_exact) = lane.follower_count();
    let waiting_count = count - lane.counts.leased_followers;
    match (waiting_count, is_exact) {
        (0, true) if count > 0 => "The messages behind it are already leased.".to_owned(),
        (0, true) => "Nothing is waiting behind it yet.".to_owned(),
        (0, false) => "The messages behind it were not counted.".to_owned(),
        (1, true) => format!("1 message is waiting behind it{oldest}."),
        (count, true) => format!("{count} messages are waiting behind it{oldest}."),
        (count, false) => format!("It blocks at least {}.", format_message_count(count)),
    }
}

/// Names a message and gives its state, in one sentence.
pub(super) fn describe_message(
    facts: &RowFacts,
    cause: &WaitCause,
    circumstances: &ServiceCircumstances,
) -> String {
    format!(
        "Message {} {}.",
        format_id_with_type(facts),
        describe_state(facts, cause, circumstances)
    )
}

/// Describes the requested message when it is not the lane's subject. `blocker` is the subject's
/// id, if the subject blocks this message.
pub(super) fn describe_requested_row(
    facts: &RowFacts,
    cause: &WaitCause,
    blocker: Option<Uuid>,
    circumstances: &ServiceCircumstances,
) -> String {
    let state = describe_message(facts, cause, circumstances);
    let only_waits_in_line = matches!(
        cause,
        WaitCause::NotBlocked
            | WaitCause::Unclaimed(_)
            | WaitCause::AwaitsStreamHead
            | WaitCause::SetAside(_)
            | WaitCause::InWave(_)
    ) && !facts.has_no_attempts_left();

    match blocker {
        Some(blocker) if only_waits_in_line => format!(
            "Message {} is waiting behind {blocker}.",
            format_id_with_type(facts)
        ),
        Some(blocker) => format!("{state} It is also blocked by {blocker}."),
        None => state,
    }
}

/// Describes the message's state, as the rest of a sentence that begins with its id.
fn describe_state(
    facts: &RowFacts,
    cause: &WaitCause,
    circumstances: &ServiceCircumstances,
) -> String {
    let now = circumstances.now();
    let is_out_of_attempts = facts.has_no_attempts_left();

    match cause {
        cause if cause.is_claimable() && is_out_of_attempts => {
            "has no attempts left and will be dead-lettered when it is next claimed, unless the \
             service allows more attempts"
                .to_owned()
        }
        WaitCause::RetryScheduled(at) if facts.wait.is_paused() => {
            format!("is paused until {}", at.time_of_day(now))
        }
        WaitCause::RetryScheduled(at) if facts.row.is_untried_watchdog_tick() => format!(
            "is a routine saga watchdog tick that runs {}",
            at.relative_to(now)
        ),
        WaitCause::RetryScheduled(at) if is_untried(facts) => {
            format!("is scheduled to run {}", at.relative_to(now))
        }
        WaitCause::RetryScheduled(at) if is_out_of_attempts => {
            let at = at.relative_to(now);
            format!(
                "has no attempts left and will be dead-lettered {at}, unless the service allows \
                 more attempts"
            )
        }
        WaitCause::RetryScheduled(at) => {
            format!("failed and will be retried {}", at.relative_to(now))
        }
        WaitCause::RetriedPastLimit(at) => format!(
            "has failed {} times and will be retried {}",
            facts.row.tries(),
            at.relative_to(now)
        ),
        WaitCause::Parked if facts.row.table == WorkTable::Perspective => {
            "is parked and won't be retried automatically".to_owned()
        }
        WaitCause::Parked => "is parked and won't run automatically".to_owned(),
        WaitCause::InWave(_) => {
            "waits for its turn, because a replay sends its stream in waves".to_owned()
        }
        WaitCause::SetAside(_) => "was set aside and left behind, so it needs a retry".to_owned(),
        WaitCause::AtMostOnce { .. } => {
            "failed and won't be retried because it is an at-most-once message".to_owned()
        }
        WaitCause::LiveLease { .. } => "is running".to_owned(),
        WaitCause::LateLease { .. } => "is late, although an instance has claimed it".to_owned(),
        WaitCause::BrokerDown { .. } => format!("hasn't been sent, and {BROKER_IS_UNREACHABLE}"),
        WaitCause::HeldByMode => format!("hasn't been sent, and {MODE_HOLDS_OUTBOX}"),
        WaitCause::AwaitsLock => "has left the inbox to wait for a lock".to_owned(),
        WaitCause::DeadLease(lease) => describe_dead_lease(lease, now),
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
        WaitCause::IdleWork { .. } => "is idle work, which the service postpones".to_owned(),
        WaitCause::Obstructed(obstacle) => describe_obstacle(obstacle, now),
        WaitCause::FinishedButScheduled(at) if *at == Instant::Infinity => {
            "is finished but still queued, with scheduled_for set to infinity".to_owned()
        }
        WaitCause::FinishedButScheduled(at) => format!(
            "is finished but still queued, and is scheduled {}",
            at.relative_to(now)
        ),
        WaitCause::NotBlocked => "is next to run".to_owned(),
        WaitCause::Unknown => "is waiting for an unknown reason".to_owned(),
    }
}

fn describe_dead_lease(lease: &DeadLease, now: Instant) -> String {
    match lease {
        DeadLease::InstanceGone { expires, .. } => format!(
            "is leased to an instance that is gone, and the lease {}",
            describe_expiry(*expires, now)
        ),
        DeadLease::NotReclaimed { expired, .. } => format!(
            "hasn't been claimed since its instance disappeared and its lease expired {}",
            expired.relative_to(now)
        ),
        DeadLease::InstanceAlive { expired, .. } => format!(
            "has run past its lease, which expired {}",
            expired.relative_to(now)
        ),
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
        UnclaimedReason::QueueStopped(_) => {
            "is ready, but blocked messages of other streams have stopped the queue".to_owned()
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
        ClaimObstacle::NoStream => "has no stream, so it may never run".to_owned(),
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
