//! Diagnoses why a work row is not being processed.

use std::time::Duration;

use uuid::Uuid;

use super::circumstances::{EventState, PartitionOwner, RowFacts, ServiceCircumstances};
use crate::base::instant::Instant;
use crate::domain::claim_window::CrowdedQueue;
use crate::domain::postponement::PostponementKind;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::{MAX_IDLE_WAIT, WorkRow};

/// How long a row may wait for a claim, or for its event's stamp, before that needs an explanation.
pub const USUAL_WAIT: Duration = Duration::from_secs(60);
/// The projection name for collective events, whose items have no event of their own (facts §1.4).
const COLLECTIVE_PROJECTION: &str = "__collective__";

/// The reason why a work row has not been processed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WaitCause {
    /// The row waits for a back-off, or for a time that the application or an operator set.
    RetryScheduled(Instant),
    /// The row waits for a back-off after more attempts than expected, so its retries may never end.
    RetriedPastLimit(Instant),
    /// The row is scheduled for infinity.
    Parked,
    /// whizbang set the row aside until this time. That is a cause only if it outlasts the rows
    /// ahead of it.
    SetAside(Instant),
    /// The row is in a later wave of a replay, and goes at this time if nobody renews that.
    InWave(Instant),
    /// The service parked this at-most-once occurrence when it failed (facts §3.2).
    AtMostOnce { schedule: String },
    /// A live instance is working on the row.
    LiveLease { instance_id: Uuid, expires: Instant },
    /// A live instance holds the row, which is late. It may be catching up, or hang.
    LateLease { instance_id: Uuid, expires: Instant },
    /// A live instance holds the outbox row, and probably can't reach the broker.
    BrokerDown { instance_id: Uuid },
    /// A live instance holds the outbox row, and the service's operating mode keeps it from sending.
    HeldByMode,
    /// The message has left the inbox until a lock is granted.
    AwaitsLock,
    /// The row's lease has expired, or its instance is gone.
    DeadLease(DeadLease),
    /// The row is claimable, but no instance claims it.
    Unclaimed(UnclaimedReason),
    /// The stream's owner stopped recently. The service will remove that instance, which frees the
    /// stream.
    InstanceStopped {
        instance_id: Uuid,
        /// The latest time at which the stream is freed.
        freed_by: Instant,
    },
    /// The event has no commit sequence yet, so the service publishes neither this row nor its
    /// followers.
    AwaitsSequence {
        /// The latest time at which the wait ends.
        until: Instant,
    },
    /// A live instance holds the received event, but can't run it until an earlier event is stored.
    AwaitsStreamHead,
    /// The row waits to be grouped with others, which is normal.
    Coalescing { group: String },
    /// The service postpones the row because of its low priority, which is normal.
    IdleWork {
        /// The time from which the service no longer postpones it.
        until: Instant,
    },
    /// No claim can take or finish the row. This is permanent, unless the reason is a locked or
    /// rewinding cursor.
    Obstructed(ClaimObstacle),
    /// The row is finished but still scheduled for later, so it blocks its projection (facts §4).
    FinishedButScheduled(Instant),
    /// Nothing is wrong, and the row is next to run.
    NotBlocked,
    /// No rule explains the wait.
    Unknown,
}

/// A lease that has expired, or whose instance is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLease {
    /// The instance is gone, and no other may claim the row until the lease expires.
    InstanceGone { instance_id: Uuid, expires: Instant },
    /// The lease expired and its instance is gone, but no other has claimed the row.
    NotReclaimed { instance_id: Uuid, expired: Instant },
    /// The lease expired although its instance is alive: the work is too slow, or hangs.
    InstanceAlive { instance_id: Uuid, expired: Instant },
}

/// The reason why no instance claims a row that is due and unleased.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnclaimedReason {
    /// No instance of the service is alive.
    NoInstance,
    /// Instances are alive, but none may claim work.
    AllIdle,
    /// The owner of its stream or partition is alive, but may not claim work.
    OwnerIdle { instance_id: Uuid },
    /// The service needs a partition map and has no valid one.
    NoValidMap,
    /// Only the owner of the row's stream may claim it.
    Owned {
        instance_id: Uuid,
        /// If false, the owner is dead but has stayed registered or connected for too long, which
        /// keeps others from the row.
        is_live: bool,
    },
    /// No live instance owns the row's partition.
    NoPartitionOwner {
        /// The last owner.
        instance_id: Option<Uuid>,
        /// If true, another instance may still take over.
        owner_stopped_recently: bool,
    },
    /// Another instance should have taken over the row's partition by now.
    HandoverOverdue {
        instance_id: Option<Uuid>,
        deadline: Instant,
    },
    /// The blocked rows of other streams fill the window of the claim.
    QueueStopped(CrowdedQueue),
    /// These instances may claim the row, but haven't.
    NotTaken(Vec<Uuid>),
}

/// Something that keeps every instance from claiming or finishing a row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClaimObstacle {
    /// In a split inbox, the row has no stream, and is late or another instance owns some stream
    /// (facts §4, §18.3).
    NoStream,
    /// In a split inbox, the row has no matching row in `wh_inbox_state` (facts §1.3).
    StateMissing,
    /// A projection item has no partition, and its stream has no owner (facts §4).
    NoPartition,
    /// A projection item's event is gone, so the item is leased again and again without an error
    /// (facts §4).
    EventMissing,
    /// A projection item's event has no body, so the item fails without counting a failure
    /// (facts §6.37).
    EventBodyMissing,
    /// A projection item's event has no commit sequence yet, so the item is leased again and again
    /// without an error.
    EventUnstamped,
    /// The projection's cursor on the stream is locked.
    CursorLocked { until: Instant },
    /// The projection's cursor on the stream is being rewound.
    CursorRewinding,
    /// The rewind should have finished long ago.
    RewindOverdue,
    /// The lease has no expiry, so no claim ever treats it as expired.
    LeaseWithoutEnd { instance_id: Uuid },
}

impl WaitCause {
    /// The name used in machine-readable output.
    pub fn name(&self) -> &'static str {
        match self {
            Self::RetryScheduled(_) => "retry-scheduled",
            Self::RetriedPastLimit(_) => "retried-past-limit",
            Self::Parked => "parked",
            Self::SetAside(_) => "set-aside",
            Self::InWave(_) => "in-wave",
            Self::AtMostOnce { .. } => "at-most-once",
            Self::LiveLease { .. } | Self::LateLease { .. } => "live-lease",
            Self::BrokerDown { .. } => "broker-down",
            Self::HeldByMode => "operating-mode",
            Self::AwaitsLock => "awaits-lock",
            Self::DeadLease(DeadLease::InstanceGone { .. }) => "dead-lease-instance-gone",
            Self::DeadLease(DeadLease::NotReclaimed { .. }) => "dead-lease-not-reclaimed",
            Self::DeadLease(DeadLease::InstanceAlive { .. }) => "dead-lease-instance-alive",
            Self::Unclaimed(UnclaimedReason::NoInstance) => "unclaimed-no-instance",
            Self::Unclaimed(UnclaimedReason::AllIdle | UnclaimedReason::OwnerIdle { .. }) => {
                "instance-not-claiming"
            }
            Self::Unclaimed(UnclaimedReason::NoValidMap) => "partition-map-invalid",
            Self::Unclaimed(UnclaimedReason::Owned { .. }) => "unclaimed-owned-by-another",
            Self::Unclaimed(UnclaimedReason::NoPartitionOwner { .. }) => "partition-without-owner",
            Self::Unclaimed(UnclaimedReason::HandoverOverdue { .. }) => {
                "partition-handover-overdue"
            }
            Self::Unclaimed(UnclaimedReason::QueueStopped(_)) => "queue-stopped",
            Self::Unclaimed(UnclaimedReason::NotTaken(_)) => "unclaimed",
            Self::AwaitsSequence { .. } => "awaits-commit-sequence",
            Self::AwaitsStreamHead => "awaits-stream-head",
            Self::InstanceStopped { .. } => "instance-stopped",
            Self::Coalescing { .. } => "coalescing",
            Self::IdleWork { .. } => "idle-work",
            Self::Obstructed(ClaimObstacle::NoStream) => "never-no-stream",
            Self::Obstructed(ClaimObstacle::StateMissing) => "never-state-missing",
            Self::Obstructed(ClaimObstacle::NoPartition) => "never-no-partition",
            Self::Obstructed(ClaimObstacle::EventMissing) => "never-event-missing",
            Self::Obstructed(ClaimObstacle::EventBodyMissing) => "never-event-body-missing",
            Self::Obstructed(ClaimObstacle::EventUnstamped) => "never-event-unstamped",
            Self::Obstructed(ClaimObstacle::CursorLocked { .. }) => "cursor-locked",
            Self::Obstructed(ClaimObstacle::CursorRewinding | ClaimObstacle::RewindOverdue) => {
                "cursor-rewinding"
            }
            Self::Obstructed(ClaimObstacle::LeaseWithoutEnd { .. }) => "never-lease-without-end",
            Self::FinishedButScheduled(_) => "finished-but-scheduled",
            Self::NotBlocked => "not-blocked",
            Self::Unknown => "unknown",
        }
    }

    /// Whether the row can't be expected to be processed without an operator's help.
    pub fn is_stalled(&self) -> bool {
        match self {
            Self::Parked
            | Self::SetAside(_)
            | Self::AtMostOnce { .. }
            | Self::RetriedPastLimit(_)
            | Self::Unknown => true,
            Self::FinishedButScheduled(at) => *at == Instant::Infinity,
            Self::Obstructed(obstacle) => !matches!(
                obstacle,
                ClaimObstacle::CursorLocked { .. } | ClaimObstacle::CursorRewinding
            ),
            Self::Unclaimed(UnclaimedReason::Owned { is_live, .. }) => !is_live,
            Self::Unclaimed(UnclaimedReason::NoPartitionOwner {
                owner_stopped_recently,
                ..
            }) => !owner_stopped_recently,
            Self::Unclaimed(
                UnclaimedReason::HandoverOverdue { .. }
                | UnclaimedReason::AllIdle
                | UnclaimedReason::NoValidMap
                | UnclaimedReason::QueueStopped(_),
            ) => true,
            Self::DeadLease(DeadLease::InstanceGone { expires, .. }) => {
                *expires == Instant::Infinity
            }
            _ => false,
        }
    }

    /// Whether a live instance holds the row, and may run it whatever is ahead of it.
    pub fn is_with_worker(&self) -> bool {
        matches!(
            self,
            Self::LiveLease { .. }
                | Self::LateLease { .. }
                | Self::BrokerDown { .. }
                | Self::HeldByMode
        )
    }

    /// Whether a live instance may claim the row now.
    pub fn is_claimable(&self) -> bool {
        match self {
            Self::NotBlocked | Self::DeadLease(DeadLease::NotReclaimed { .. }) => true,
            Self::Unclaimed(UnclaimedReason::Owned { is_live, .. }) => *is_live,
            Self::Unclaimed(UnclaimedReason::NotTaken(claimers)) => !claimers.is_empty(),
            _ => false,
        }
    }

    /// Whether the row needs attention: it is neither running nor simply next.
    pub fn needs_attention(&self) -> bool {
        !matches!(
            self,
            Self::NotBlocked
                | Self::LiveLease { .. }
                | Self::Coalescing { .. }
                | Self::IdleWork { .. }
        )
    }

    /// Whether claims skip the row, so that later inbox rows overtake it.
    pub(super) fn is_skipped_by_claims(&self) -> bool {
        self.is_stalled() || matches!(self, Self::RetryScheduled(_) | Self::InWave(_))
    }

    /// When the row's state will next change without an operator's help, if that is known.
    pub fn next_change_at(&self) -> Option<Instant> {
        match self {
            Self::RetryScheduled(at)
            | Self::RetriedPastLimit(at)
            | Self::SetAside(at)
            | Self::InWave(at)
            | Self::FinishedButScheduled(at) => Some(*at),
            Self::Parked | Self::AtMostOnce { .. } => Some(Instant::Infinity),
            Self::LiveLease { expires, .. }
            | Self::LateLease { expires, .. }
            | Self::DeadLease(DeadLease::InstanceGone { expires, .. }) => Some(*expires),
            Self::Obstructed(ClaimObstacle::CursorLocked { until }) => Some(*until),
            Self::InstanceStopped { freed_by, .. } => Some(*freed_by),
            Self::AwaitsSequence { until } | Self::IdleWork { until } => Some(*until),
            _ => None,
        }
    }
}

/// Diagnoses why the row is not being processed, by the rules of its table (facts §4).
pub fn diagnose_row(facts: &RowFacts, circumstances: &ServiceCircumstances) -> WaitCause {
    let row = &facts.row;
    let future_schedule = row.scheduled_for.filter(|time| *time > circumstances.now());
    if row.awaited_lock.is_some() {
        return WaitCause::AwaitsLock;
    }
    if row.is_state_missing {
        return WaitCause::Obstructed(ClaimObstacle::StateMissing);
    }

    if row.processed_at.is_some() {
        return match future_schedule {
            Some(at) if row.table == WorkTable::Perspective && !row.lets_followers_pass => {
                WaitCause::FinishedButScheduled(at)
            }
            _ => diagnose_lease(row, circumstances).unwrap_or(WaitCause::NotBlocked),
        };
    }

    if let Some(group) = &row.coalesce_group {
        return WaitCause::Coalescing {
            group: group.clone(),
        };
    }
    if let Some(at) = future_schedule {
        return diagnose_schedule(facts, at);
    }

    // Stamping follows shortly after the event is stored. Until then the row is leased repeatedly.
    if let Some(until) = facts
        .stamp_deadline
        .filter(|until| *until > circumstances.now())
        && facts.wait.has_been_due_for(USUAL_WAIT, circumstances.now())
    {
        return WaitCause::AwaitsSequence { until };
    }

    if let Some(obstacle) = find_projection_obstacle(facts, circumstances) {
        return WaitCause::Obstructed(obstacle);
    }

    let cause = match diagnose_lease(row, circumstances) {
        Some(lease) if !is_only_a_symptom(&lease, facts, circumstances) => lease,
        _ => diagnose_unclaimed(facts, circumstances),
    };
    if facts.is_idle_work && is_explained_by_idle_priority(&cause, row.table) {
        return WaitCause::IdleWork {
            until: row.created_at.saturating_add(MAX_IDLE_WAIT),
        };
    }
    if !cause.is_stalled() && is_late_without_stream(facts, circumstances) {
        return WaitCause::Obstructed(ClaimObstacle::NoStream);
    }
    diagnose_lack_of_progress(facts, &cause, circumstances).unwrap_or(cause)
}

/// Whether this is an inbox row without a stream that a working service has skipped.
fn is_late_without_stream(facts: &RowFacts, circumstances: &ServiceCircumstances) -> bool {
    let row = &facts.row;
    row.table == WorkTable::Inbox
        && row.stream_id.is_none()
        && circumstances.may_skip_streamless_rows()
        && !facts.is_idle_work
        && facts.wait.is_late(circumstances.now())
}

/// Diagnoses a row that a live instance has claimed, but isn't about to finish.
fn diagnose_lack_of_progress(
    facts: &RowFacts,
    lease: &WaitCause,
    circumstances: &ServiceCircumstances,
) -> Option<WaitCause> {
    let row = &facts.row;
    let is_late = !facts.is_idle_work && facts.wait.is_late(circumstances.now());

    match *lease {
        WaitCause::LiveLease { instance_id, .. }
        | WaitCause::DeadLease(DeadLease::InstanceAlive { instance_id, .. })
            if circumstances.outage_of(row.table).is_some() =>
        {
            Some(match circumstances.holding_mode() {
                Some(_) => WaitCause::HeldByMode,
                None => WaitCause::BrokerDown { instance_id },
            })
        }
        WaitCause::LiveLease {
            instance_id,
            expires,
        } if is_late || circumstances.is_probably_dead(instance_id) => Some(WaitCause::LateLease {
            instance_id,
            expires,
        }),
        _ => None,
    }
}

/// Whether idle work looks like this in a healthy service. Its projection items are leased, but
/// not handed to a worker (facts §17.2).
fn is_explained_by_idle_priority(cause: &WaitCause, table: WorkTable) -> bool {
    match cause {
        WaitCause::DeadLease(DeadLease::InstanceAlive { .. }) => table == WorkTable::Perspective,
        cause => cause.is_claimable(),
    }
}

/// Whether a dead lease is only a symptom: no instance is alive to take over, or the stream's
/// ownership prevents it.
fn is_only_a_symptom(
    lease: &WaitCause,
    facts: &RowFacts,
    circumstances: &ServiceCircumstances,
) -> bool {
    match lease {
        WaitCause::DeadLease(DeadLease::InstanceGone { expires, .. }) => {
            !circumstances.has_live_instance() && *expires != Instant::Infinity
        }
        WaitCause::DeadLease(DeadLease::NotReclaimed { .. }) => {
            let has_owner = facts.owner.is_some() || facts.partition.is_some();
            circumstances.standstill_reason().is_some()
                || (has_owner && circumstances.claimers(facts).is_empty())
        }
        _ => false,
    }
}

fn diagnose_schedule(facts: &RowFacts, at: Instant) -> WaitCause {
    let is_stopped = facts.wait.postponed_as() == Some(PostponementKind::Stopped);
    match (&facts.row.at_most_once_schedule, at) {
        _ if facts.row.is_in_wave() => WaitCause::InWave(at),
        _ if facts.row.has_aside_mark() => WaitCause::SetAside(at),
        (Some(schedule), _) if is_stopped => WaitCause::AtMostOnce {
            schedule: schedule.clone(),
        },
        (_, Instant::Infinity) => WaitCause::Parked,
        _ if facts.is_retried_past_limit() => WaitCause::RetriedPastLimit(at),
        (_, at) => WaitCause::RetryScheduled(at),
    }
}

/// Finds an obstacle that keeps any instance from claiming or finishing a projection item.
fn find_projection_obstacle(
    facts: &RowFacts,
    circumstances: &ServiceCircumstances,
) -> Option<ClaimObstacle> {
    let row = &facts.row;
    if row.table != WorkTable::Perspective {
        return None;
    }
    if row.partition_number.is_none() && circumstances.effective_owner(facts).is_none() {
        return Some(ClaimObstacle::NoPartition);
    }

    if row.perspective_name.as_deref() != Some(COLLECTIVE_PROJECTION) {
        match facts.event {
            EventState::Missing => return Some(ClaimObstacle::EventMissing),
            EventState::BodyMissing => return Some(ClaimObstacle::EventBodyMissing),
            // The stamp takes a moment after the event is stored (facts §1.8).
            EventState::Unstamped
                if facts.wait.has_been_due_for(USUAL_WAIT, circumstances.now()) =>
            {
                return Some(ClaimObstacle::EventUnstamped);
            }
            EventState::None | EventState::Present | EventState::Unstamped => {}
        }
    }

    let cursor = facts.cursor.as_ref()?;
    if let Some(until) = cursor.lock_expiry
        && until > circumstances.now()
        && cursor.lock_instance_id.is_some()
    {
        Some(ClaimObstacle::CursorLocked { until })
    } else if !cursor.is_rewinding {
        None
    } else if cursor.rewind_is_overdue(circumstances.now()) {
        Some(ClaimObstacle::RewindOverdue)
    } else {
        Some(ClaimObstacle::CursorRewinding)
    }
}

/// Diagnoses the row's lease, or returns `None` if it has none.
fn diagnose_lease(row: &WorkRow, circumstances: &ServiceCircumstances) -> Option<WaitCause> {
    let instance_id = row.instance_id?;
    let Some(expiry) = row.lease_expiry else {
        return Some(WaitCause::Obstructed(ClaimObstacle::LeaseWithoutEnd {
            instance_id,
        }));
    };

    let is_live = circumstances.is_live(instance_id);
    if expiry < circumstances.now() {
        let lease = if is_live {
            DeadLease::InstanceAlive {
                instance_id,
                expired: expiry,
            }
        } else {
            DeadLease::NotReclaimed {
                instance_id,
                expired: expiry,
            }
        };
        return Some(WaitCause::DeadLease(lease));
    }

    if !is_live {
        Some(WaitCause::DeadLease(DeadLease::InstanceGone {
            instance_id,
            expires: expiry,
        }))
    } else if row.awaits_stream_head() {
        Some(WaitCause::AwaitsStreamHead)
    } else {
        Some(WaitCause::LiveLease {
            instance_id,
            expires: expiry,
        })
    }
}

/// Diagnoses a row that is due and unleased.
fn diagnose_unclaimed(facts: &RowFacts, circumstances: &ServiceCircumstances) -> WaitCause {
    if !circumstances.has_live_instance() {
        return WaitCause::Unclaimed(UnclaimedReason::NoInstance);
    }
    if circumstances.claimer_count() == 0 {
        return WaitCause::Unclaimed(UnclaimedReason::AllIdle);
    }
    if circumstances.partition_map_valid == Some(false) {
        return WaitCause::Unclaimed(UnclaimedReason::NoValidMap);
    }

    let claimers = circumstances.claimers(facts);
    let stream_owner = circumstances.effective_owner(facts);
    let owner = match facts.partition {
        Some(partition) => partition.instance_id,
        None => stream_owner.map(|owner| owner.instance_id),
    };
    if let Some(instance_id) = owner
        && claimers.is_empty()
        && circumstances.is_live(instance_id)
        && circumstances.idle_instance(instance_id).is_some()
    {
        return WaitCause::Unclaimed(UnclaimedReason::OwnerIdle { instance_id });
    }

    if facts.partition.is_none() && claimers.is_empty() {
        return diagnose_without_claimers(facts, circumstances);
    }
    if let Some(queue) = circumstances.stopped_queue(facts.row.table) {
        return WaitCause::Unclaimed(UnclaimedReason::QueueStopped(queue));
    }
    if !facts.wait.has_been_due_for(USUAL_WAIT, circumstances.now()) {
        return WaitCause::NotBlocked;
    }
    if let Some(partition) = facts.partition {
        return WaitCause::Unclaimed(diagnose_partition(partition, claimers, circumstances));
    }

    match stream_owner {
        Some(owner) if claimers == [owner.instance_id] => {
            WaitCause::Unclaimed(UnclaimedReason::Owned {
                instance_id: owner.instance_id,
                is_live: true,
            })
        }
        _ => WaitCause::Unclaimed(UnclaimedReason::NotTaken(claimers)),
    }
}

/// Diagnoses a row that no instance may claim, in a service without a partition map.
fn diagnose_without_claimers(facts: &RowFacts, circumstances: &ServiceCircumstances) -> WaitCause {
    let Some(owner) = facts.owner else {
        return if facts.row.table == WorkTable::Inbox && facts.row.stream_id.is_none() {
            WaitCause::Obstructed(ClaimObstacle::NoStream)
        } else {
            WaitCause::Unknown
        };
    };

    let instance_id = owner.instance_id;
    match circumstances.upcoming_removal(instance_id) {
        Some(freed_by) => WaitCause::InstanceStopped {
            instance_id,
            freed_by,
        },
        None => WaitCause::Unclaimed(UnclaimedReason::Owned {
            instance_id,
            is_live: circumstances.is_live(instance_id),
        }),
    }
}

/// Diagnoses an unclaimed row whose owner is decided by the partition map.
fn diagnose_partition(
    partition: PartitionOwner,
    claimers: Vec<Uuid>,
    circumstances: &ServiceCircumstances,
) -> UnclaimedReason {
    let instance_id = partition.instance_id;
    if let Some(deadline) = partition.handover_deadline
        && deadline < circumstances.now()
    {
        UnclaimedReason::HandoverOverdue {
            instance_id,
            deadline,
        }
    } else if claimers.is_empty() {
        let owner_stopped_recently =
            instance_id.is_some_and(|owner| circumstances.upcoming_removal(owner).is_some());
        UnclaimedReason::NoPartitionOwner {
            instance_id,
            owner_stopped_recently,
        }
    } else {
        UnclaimedReason::NotTaken(claimers)
    }
}
