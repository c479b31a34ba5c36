//! Says in a few words why a message waits, for tables and drawings of a queue.

use super::cause::{ClaimObstacle, DeadLease, UnclaimedReason, WaitCause};
use super::circumstances::RowFacts;
use super::wording::is_untried;
use crate::base::instant::Instant;
use crate::domain::attempt_limit::AttemptLimit;
use crate::domain::postponement::PostponementKind;

/// The state of a message, such as `parked` or `retry` with the time of the next attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaitLabel {
    pub words: &'static str,
    /// The future time that follows the words.
    pub at: Option<Instant>,
}

impl WaitLabel {
    pub fn new(facts: &RowFacts, cause: &WaitCause) -> Self {
        let is_claimed_next = cause.is_claimable() || matches!(cause, WaitCause::RetryScheduled(_));

        let (words, at) = match cause {
            _ if is_claimed_next && facts.has_no_attempts_left() => ("no attempts left", None),
            WaitCause::RetryScheduled(at) if facts.lost_park.is_some() => {
                ("no longer parked, retry", Some(*at))
            }
            WaitCause::Parked if facts.has_weak_park => ("parked, holds nothing", None),
            WaitCause::RetryScheduled(at) if facts.wait.is_paused() => ("paused, runs", Some(*at)),
            WaitCause::RetryScheduled(at)
                if facts.wait.postponed_as() == Some(PostponementKind::Parked) =>
            {
                ("parked, runs", Some(*at))
            }
            WaitCause::RetryScheduled(at) if facts.row.is_untried_watchdog_tick() => {
                ("saga watchdog, runs", Some(*at))
            }
            WaitCause::RetryScheduled(at) if is_untried(facts) => ("scheduled to run", Some(*at)),
            WaitCause::RetryScheduled(at) => ("retry", Some(*at)),
            WaitCause::RetriedPastLimit(at) if facts.retry_end.limit == AttemptLimit::Unlimited => {
                ("no limit, retry", Some(*at))
            }
            WaitCause::RetriedPastLimit(at) => ("over the limit, retry", Some(*at)),
            cause => (label_cause(cause), None),
        };
        Self { words, at }
    }
}

fn label_cause(cause: &WaitCause) -> &'static str {
    match cause {
        WaitCause::RetryScheduled(_) => "scheduled",
        WaitCause::RetriedPastLimit(_) => "over the limit",
        WaitCause::Parked => "parked",
        WaitCause::SetAside(_) => "set aside",
        WaitCause::InWave(_) => "in a later wave",
        WaitCause::AtMostOnce { .. } => "failed, runs only once",
        WaitCause::LiveLease { .. } => "running",
        WaitCause::LateLease { .. } => "leased, but late",
        WaitCause::BrokerDown { .. } => "waiting for the broker",
        WaitCause::HeldByMode => "held by an operating mode",
        WaitCause::AwaitsLock => "waiting for a lock",
        WaitCause::DeadLease(DeadLease::InstanceGone { .. } | DeadLease::NotReclaimed { .. }) => {
            "its instance is gone"
        }
        WaitCause::DeadLease(DeadLease::InstanceAlive { .. }) => "running past its lease",
        WaitCause::Unclaimed(reason) => label_unclaimed(reason),
        WaitCause::InstanceStopped { .. } => "its instance stopped",
        WaitCause::AwaitsSequence { .. } => "no commit sequence yet",
        WaitCause::AwaitsStreamHead => "behind an earlier event",
        WaitCause::Coalescing { .. } => "waiting to be grouped",
        WaitCause::IdleWork { .. } => "idle work",
        WaitCause::Obstructed(obstacle) => label_obstacle(obstacle),
        WaitCause::FinishedButScheduled(_) => "done, but still queued",
        WaitCause::NotBlocked => "ready to run",
        WaitCause::Unknown => "reason unknown",
    }
}

fn label_unclaimed(reason: &UnclaimedReason) -> &'static str {
    match reason {
        UnclaimedReason::NoInstance => "no instance is running",
        UnclaimedReason::AllIdle => "all instances are idle",
        UnclaimedReason::OwnerIdle { .. } => "its instance is idle",
        UnclaimedReason::QueueStopped(_) => "the queue has stopped",
        UnclaimedReason::NoValidMap => "no valid partition map",
        UnclaimedReason::Owned { is_live: false, .. } => "its instance is gone",
        UnclaimedReason::NoPartitionOwner { .. } => "partition has no owner",
        UnclaimedReason::HandoverOverdue { .. } => "handover is overdue",
        UnclaimedReason::Owned { is_live: true, .. } | UnclaimedReason::NotTaken(_) => {
            "not claimed yet"
        }
    }
}

fn label_obstacle(obstacle: &ClaimObstacle) -> &'static str {
    match obstacle {
        ClaimObstacle::NoStream => "has no stream",
        ClaimObstacle::StateMissing => "state row is missing",
        ClaimObstacle::NoPartition => "has no partition",
        ClaimObstacle::EventMissing => "its event is missing",
        ClaimObstacle::EventBodyMissing => "its event has no body",
        ClaimObstacle::EventUnstamped => "no commit sequence",
        ClaimObstacle::CursorLocked { .. } => "projection is locked",
        ClaimObstacle::CursorRewinding => "projection is rewinding",
        ClaimObstacle::RewindOverdue => "rewind is overdue",
        ClaimObstacle::LeaseWithoutEnd { .. } => "lease never expires",
    }
}
