//! Why one row does not move.

use std::time::Duration;

use uuid::Uuid;

use super::circumstances::{EventState, PartitionOwner, RowFacts, ServiceCircumstances};
use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;

/// How long a row may wait for a claim, or for its event's stamp, before that needs an explanation.
const USUAL_WAIT: Duration = Duration::from_secs(60);
/// The perspective name for collective events, whose items have no event of their own (facts §1.4).
const COLLECTIVE: &str = "__collective__";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WaitCause {
    /// The row waits for a back-off or for a schedule that somebody set.
    RetryScheduled(Instant),
    Parked,
    /// An at-most-once occurrence of this schedule, parked by the service when it failed
    /// (facts §3.2).
    AtMostOnce(String),
    /// A live instance is working on the row.
    LiveLease {
        instance_id: Uuid,
        expires: Instant,
    },
    DeadLease(DeadLease),
    /// The row is claimable, but nobody claims it.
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
    Coalescing(String),
    /// No claim can take or finish the row. This is permanent, unless the reason is a locked or
    /// rewinding cursor.
    NeverClaimable(ClaimObstacle),
    /// The row is finished but still scheduled for later, so it blocks its projection (facts §4).
    FinishedButScheduled(Instant),
    /// Nothing is wrong: it is next.
    NotBlocked,
    /// No rule explains it.
    Unknown,
}

/// A lease that nobody will finish.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLease {
    /// The instance is gone, and nobody may claim the row until the lease expires.
    InstanceGone { instance_id: Uuid, expires: Instant },
    /// The lease expired and its instance is gone, but nobody has claimed the row.
    NotReclaimed { instance_id: Uuid, expired: Instant },
    /// The lease expired although its instance is alive: the work is too slow, or hangs.
    InstanceAlive { instance_id: Uuid, expired: Instant },
}

/// Why a row that is free and due is not taken.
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
    /// Only the owner of the stream may take it.
    Owned {
        instance_id: Uuid,
        /// If false, the owner is dead but has stayed registered or connected for too long, which
        /// keeps others from the row.
        live: bool,
    },
    /// No live instance owns its partition.
    NoPartitionOwner {
        /// The last owner.
        instance_id: Option<Uuid>,
        /// The last owner stopped just now, so another instance may still take over.
        lately: bool,
    },
    /// Another instance should have taken its partition over by now.
    HandoverOverdue {
        instance_id: Option<Uuid>,
        deadline: Instant,
    },
    /// These instances may take it and do not.
    NotTaken(Vec<Uuid>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClaimObstacle {
    /// In a split inbox, the row has no stream while another instance owns some stream (facts §4).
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
    pub fn name(&self) -> &'static str {
        match self {
            Self::RetryScheduled(_) => "retry-scheduled",
            Self::Parked => "parked",
            Self::AtMostOnce(_) => "at-most-once",
            Self::LiveLease { .. } => "live-lease",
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
            Self::Unclaimed(UnclaimedReason::NotTaken(_)) => "unclaimed",
            Self::AwaitsSequence { .. } => "awaits-commit-sequence",
            Self::AwaitsStreamHead => "awaits-stream-head",
            Self::InstanceStopped { .. } => "instance-stopped",
            Self::Coalescing(_) => "coalescing",
            Self::NeverClaimable(ClaimObstacle::NoStream) => "never-no-stream",
            Self::NeverClaimable(ClaimObstacle::StateMissing) => "never-state-missing",
            Self::NeverClaimable(ClaimObstacle::NoPartition) => "never-no-partition",
            Self::NeverClaimable(ClaimObstacle::EventMissing) => "never-event-missing",
            Self::NeverClaimable(ClaimObstacle::EventBodyMissing) => "never-event-body-missing",
            Self::NeverClaimable(ClaimObstacle::EventUnstamped) => "never-event-unstamped",
            Self::NeverClaimable(ClaimObstacle::CursorLocked { .. }) => "cursor-locked",
            Self::NeverClaimable(ClaimObstacle::CursorRewinding | ClaimObstacle::RewindOverdue) => {
                "cursor-rewinding"
            }
            Self::NeverClaimable(ClaimObstacle::LeaseWithoutEnd { .. }) => {
                "never-lease-without-end"
            }
            Self::FinishedButScheduled(_) => "finished-but-scheduled",
            Self::NotBlocked => "not-blocked",
            Self::Unknown => "unknown",
        }
    }

    /// Whether the row will never move by itself, and so stalls its followers.
    pub fn stalls(&self) -> bool {
        match self {
            Self::Parked | Self::AtMostOnce(_) | Self::Unknown => true,
            Self::FinishedButScheduled(at) => *at == Instant::Infinity,
            Self::NeverClaimable(never) => !matches!(
                never,
                ClaimObstacle::CursorLocked { .. } | ClaimObstacle::CursorRewinding
            ),
            Self::Unclaimed(UnclaimedReason::Owned { live, .. }) => !live,
            Self::Unclaimed(UnclaimedReason::NoPartitionOwner { lately, .. }) => !lately,
            Self::Unclaimed(
                UnclaimedReason::HandoverOverdue { .. }
                | UnclaimedReason::AllIdle
                | UnclaimedReason::NoValidMap,
            ) => true,
            Self::DeadLease(DeadLease::InstanceGone { expires, .. }) => {
                *expires == Instant::Infinity
            }
            _ => false,
        }
    }

    /// Whether a live instance may claim the row now.
    pub(super) fn is_claimable(&self) -> bool {
        match self {
            Self::NotBlocked | Self::DeadLease(DeadLease::NotReclaimed { .. }) => true,
            Self::Unclaimed(UnclaimedReason::Owned { live, .. }) => *live,
            Self::Unclaimed(UnclaimedReason::NotTaken(claimers)) => !claimers.is_empty(),
            _ => false,
        }
    }

    /// Whether the row needs attention: it is neither running nor simply next.
    pub fn needs_attention(&self) -> bool {
        !matches!(
            self,
            Self::NotBlocked | Self::LiveLease { .. } | Self::Coalescing(_)
        )
    }

    /// Whether claims skip the row, so that later inbox rows overtake it.
    pub(super) fn is_skipped_by_claims(&self) -> bool {
        self.stalls() || matches!(self, Self::RetryScheduled(_))
    }

    /// When something happens next by itself, as far as that is known.
    pub fn next_at(&self) -> Option<Instant> {
        match self {
            Self::RetryScheduled(at) | Self::FinishedButScheduled(at) => Some(*at),
            Self::Parked | Self::AtMostOnce(_) => Some(Instant::Infinity),
            Self::LiveLease { expires, .. }
            | Self::DeadLease(DeadLease::InstanceGone { expires, .. }) => Some(*expires),
            Self::NeverClaimable(ClaimObstacle::CursorLocked { until }) => Some(*until),
            Self::InstanceStopped { freed_by, .. } => Some(*freed_by),
            Self::AwaitsSequence { until } => Some(*until),
            _ => None,
        }
    }
}

/// Why the row does not move, by the rules of its table (facts §4).
pub fn cause(facts: &RowFacts, circumstances: &ServiceCircumstances) -> WaitCause {
    let row = &facts.row;
    let future_schedule = row.scheduled_for.filter(|time| *time > circumstances.now());
    if row.state_missing {
        return WaitCause::NeverClaimable(ClaimObstacle::StateMissing);
    }

    if row.processed_at.is_some() {
        return match future_schedule {
            Some(at) if row.table == WorkTable::Perspective => WaitCause::FinishedButScheduled(at),
            _ => lease_cause(row, circumstances).unwrap_or(WaitCause::NotBlocked),
        };
    }

    if let Some(group) = &row.coalesce_group {
        return WaitCause::Coalescing(group.clone());
    }
    if let Some(at) = future_schedule {
        return schedule_cause(facts, at);
    }

    // Stamping follows shortly after the event is stored. Until then the row is leased repeatedly.
    if let Some(until) = facts
        .held_until
        .filter(|until| *until > circumstances.now())
        && has_waited_too_long(row, circumstances.now())
    {
        return WaitCause::AwaitsSequence { until };
    }

    if let Some(obstacle) = projection_obstacle(facts, circumstances) {
        return WaitCause::NeverClaimable(obstacle);
    }

    match lease_cause(row, circumstances) {
        Some(lease) if !is_only_a_symptom(&lease, facts, circumstances) => lease,
        _ => unclaimed_cause(facts, circumstances),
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
            !circumstances.any_instance_alive() && *expires != Instant::Infinity
        }
        WaitCause::DeadLease(DeadLease::NotReclaimed { .. }) => {
            let owned = facts.owner.is_some() || facts.partition.is_some();
            circumstances.standstill().is_some()
                || owned && circumstances.claimers(facts).is_empty()
        }
        _ => false,
    }
}

fn schedule_cause(facts: &RowFacts, at: Instant) -> WaitCause {
    // The service parks an occurrence when it fails; one that an operator parked may never have
    // run.
    let failed = facts.row.status.is_failed() && facts.parked_by.is_none();
    match (&facts.row.at_most_once, at) {
        (Some(schedule), Instant::Infinity) if failed => WaitCause::AtMostOnce(schedule.clone()),
        (_, Instant::Infinity) => WaitCause::Parked,
        (_, at) => WaitCause::RetryScheduled(at),
    }
}

/// What keeps a projection item from being claimed or finished, whoever holds it.
fn projection_obstacle(
    facts: &RowFacts,
    circumstances: &ServiceCircumstances,
) -> Option<ClaimObstacle> {
    let row = &facts.row;
    if row.table != WorkTable::Perspective {
        return None;
    }
    if circumstances.perspective_partitions
        && row.partition_number.is_none()
        && facts.owner.is_none()
    {
        return Some(ClaimObstacle::NoPartition);
    }

    if row.perspective_name.as_deref() != Some(COLLECTIVE) {
        match facts.event {
            EventState::Missing => return Some(ClaimObstacle::EventMissing),
            EventState::BodyMissing => return Some(ClaimObstacle::EventBodyMissing),
            // The stamp takes a moment after the event is stored (facts §1.8).
            EventState::Unstamped if has_waited_too_long(row, circumstances.now()) => {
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
    } else if !cursor.rewinding {
        None
    } else if cursor.rewind_is_overdue(circumstances.now()) {
        Some(ClaimObstacle::RewindOverdue)
    } else {
        Some(ClaimObstacle::CursorRewinding)
    }
}

fn lease_cause(row: &WorkRow, circumstances: &ServiceCircumstances) -> Option<WaitCause> {
    let instance_id = row.instance_id?;
    let Some(expiry) = row.lease_expiry else {
        return Some(WaitCause::NeverClaimable(ClaimObstacle::LeaseWithoutEnd {
            instance_id,
        }));
    };

    let is_live = circumstances.is_live(instance_id);
    if expiry < circumstances.now() {
        let expired = expiry;
        let lease = if is_live {
            DeadLease::InstanceAlive {
                instance_id,
                expired,
            }
        } else {
            DeadLease::NotReclaimed {
                instance_id,
                expired,
            }
        };
        return Some(WaitCause::DeadLease(lease));
    }

    let expires = expiry;
    if !is_live {
        Some(WaitCause::DeadLease(DeadLease::InstanceGone {
            instance_id,
            expires,
        }))
    } else if row.awaits_stream_head() {
        Some(WaitCause::AwaitsStreamHead)
    } else {
        Some(WaitCause::LiveLease {
            instance_id,
            expires,
        })
    }
}

/// Why a row that is free and due is not taken.
fn unclaimed_cause(facts: &RowFacts, circumstances: &ServiceCircumstances) -> WaitCause {
    if !circumstances.any_instance_alive() {
        return WaitCause::Unclaimed(UnclaimedReason::NoInstance);
    }
    if circumstances.claimer_count() == 0 {
        return WaitCause::Unclaimed(UnclaimedReason::AllIdle);
    }
    if circumstances.partition_map_valid == Some(false) {
        return WaitCause::Unclaimed(UnclaimedReason::NoValidMap);
    }

    let claimers = circumstances.claimers(facts);
    let owner = match facts.partition {
        Some(partition) => partition.instance_id,
        None => facts.owner.map(|owner| owner.instance_id),
    };
    if let Some(instance_id) = owner
        && claimers.is_empty()
        && circumstances.is_live(instance_id)
        && circumstances.idle_instance(instance_id).is_some()
    {
        return WaitCause::Unclaimed(UnclaimedReason::OwnerIdle { instance_id });
    }

    if facts.partition.is_none() && claimers.is_empty() {
        return cause_without_claimers(facts, circumstances);
    }
    if !has_waited_too_long(&facts.row, circumstances.now()) {
        return WaitCause::NotBlocked;
    }
    if let Some(partition) = facts.partition {
        return WaitCause::Unclaimed(unclaimed_by_partition_map(
            partition,
            claimers,
            circumstances,
        ));
    }

    match facts.owner {
        Some(owner) if claimers == [owner.instance_id] => {
            WaitCause::Unclaimed(UnclaimedReason::Owned {
                instance_id: owner.instance_id,
                live: true,
            })
        }
        _ => WaitCause::Unclaimed(UnclaimedReason::NotTaken(claimers)),
    }
}

/// Why no instance may claim a row, in a service without a partition map.
fn cause_without_claimers(facts: &RowFacts, circumstances: &ServiceCircumstances) -> WaitCause {
    let Some(owner) = facts.owner else {
        return if facts.row.table == WorkTable::Inbox && facts.row.stream_id.is_none() {
            WaitCause::NeverClaimable(ClaimObstacle::NoStream)
        } else {
            WaitCause::Unknown
        };
    };

    let instance_id = owner.instance_id;
    match circumstances.freed_by(instance_id) {
        Some(freed_by) => WaitCause::InstanceStopped {
            instance_id,
            freed_by,
        },
        None => WaitCause::Unclaimed(UnclaimedReason::Owned {
            instance_id,
            live: circumstances.is_live(instance_id),
        }),
    }
}

/// Why a row is unclaimed when the partition map decides its owner.
fn unclaimed_by_partition_map(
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
        let lately = instance_id.is_some_and(|owner| circumstances.freed_by(owner).is_some());
        UnclaimedReason::NoPartitionOwner {
            instance_id,
            lately,
        }
    } else {
        UnclaimedReason::NotTaken(claimers)
    }
}

/// Whether the row has been due for longer than usual.
fn has_waited_too_long(row: &WorkRow, now: Instant) -> bool {
    let due = row
        .scheduled_for
        .map_or(row.created_at, |time| time.max(row.created_at));
    now.since(due).is_some_and(|waited| waited > USUAL_WAIT)
}
