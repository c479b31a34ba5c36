//! Explains why a message does not run, naming the instance, lock or operator that is responsible.

use uuid::Uuid;

use super::cause::{ClaimObstacle, DeadLease, UnclaimedReason, WaitCause};
use super::circumstances::{ProjectionCursorState, RowFacts, ServiceCircumstances};
use super::lane::is_blocking;
use super::service::{LATE_GROUPING_ADVICE, is_overdue_for_grouping};
use super::wording::{describe_expiry, is_untried};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::domain::backoff;

/// Explains why the message does not run, naming the responsible instance, lock or operator.
pub(super) fn explain_cause(
    facts: &RowFacts,
    cause: &WaitCause,
    circumstances: &ServiceCircumstances,
) -> String {
    let row = &facts.row;
    let now = circumstances.now();
    match cause {
        WaitCause::RetryScheduled(at) => {
            let wait =
                backoff::explain_wait(row.tries(), row.status.is_failed(), row.scheduled_for, now);
            let again = if is_untried(facts) { "" } else { " again" };
            let why =
                describe_parking(facts, now).unwrap_or_else(|| wait.describe(row.tries(), now));
            format!("it can run{again} {}: {why}", at.relative_exactly(now))
        }
        WaitCause::Parked => describe_parking(facts, now)
            .unwrap_or_else(|| "scheduled_for is infinity, but whizbang didn't park it".to_owned()),
        WaitCause::AtMostOnce { schedule } => explain_at_most_once(facts, schedule, now),
        WaitCause::LiveLease {
            instance_id,
            expires,
        } => {
            let claimed_note = facts
                .claimed_at
                .map_or_else(String::new, |at| format!(" (claimed {})", at.ago(now)));
            format!(
                "instance {instance_id}{} is processing it{claimed_note}; the lease {}",
                host_suffix(circumstances, *instance_id),
                describe_expiry(*expires, now)
            )
        }
        WaitCause::DeadLease(lease) => explain_dead_lease(facts, lease, circumstances),
        WaitCause::Unclaimed(unclaimed) => explain_unclaimed(facts, unclaimed, circumstances),
        WaitCause::InstanceStopped {
            instance_id,
            freed_by,
        } => describe_takeover(*instance_id, *freed_by, circumstances),
        WaitCause::AwaitsStreamHead => {
            "the message is fine; the service stores received events in order, and an earlier one \
             isn't stored yet"
                .to_owned()
        }
        WaitCause::AwaitsSequence { .. } => {
            "the message is fine, but the commit stamper is late; the service publishes events in \
             stream order, and only once they have a commit sequence"
                .to_owned()
        }
        WaitCause::Coalescing { group } => {
            let effect_on_followers = if is_blocking(row, circumstances) {
                "in this Whizbang version it blocks later messages in the stream until the group \
                 is sent"
            } else {
                "it isn't blocking other messages"
            };

            let overdue_note = if is_overdue_for_grouping(row, now) {
                format!("; it should have been sent by now, so {LATE_GROUPING_ADVICE}")
            } else {
                String::new()
            };
            format!(
                "it belongs to coalescing group '{group}', and {effect_on_followers}{overdue_note}"
            )
        }
        WaitCause::Obstructed(obstacle) => explain_obstacle(facts, obstacle, circumstances),
        WaitCause::FinishedButScheduled(_) => {
            "a projection item that is scheduled for later blocks the items behind it, even if it \
             is finished"
                .to_owned()
        }
        WaitCause::NotBlocked => "an instance will claim it on its next poll".to_owned(),
        WaitCause::Unknown => "check the row's columns".to_owned(),
    }
}

/// Describes who parked the row, when and why. Returns `None` unless whizbang parked it.
fn describe_parking(facts: &RowFacts, now: Instant) -> Option<String> {
    let parked_by = facts.parked_by.as_ref()?;
    Some(format!(
        "{} parked it {}: {}",
        parked_by.actor,
        parked_by.at.ago(now),
        parked_by.reason
    ))
}

/// Returns ` at HOST`, or an empty string if the instance is not registered.
fn host_suffix(circumstances: &ServiceCircumstances, instance_id: Uuid) -> String {
    match circumstances.instance(instance_id) {
        Some(instance) => format!(" at {}", instance.host_name),
        None => String::new(),
    }
}

/// Describes a dead instance: `instance 0198.. at orders-7d9c has sent no heartbeat for 40s`.
fn describe_silence(instance_id: Uuid, circumstances: &ServiceCircumstances) -> String {
    let silence = circumstances
        .instance(instance_id)
        .and_then(|registered| circumstances.now().since(registered.last_heartbeat_at));
    let state = match silence {
        Some(silence) => format!("has sent no heartbeat for {}", format_coarse(silence)),
        None => "is no longer registered".to_owned(),
    };

    format!(
        "instance {instance_id}{} {state}",
        host_suffix(circumstances, instance_id)
    )
}

/// Describes when another instance will take over the work of one that stopped.
pub(super) fn describe_takeover(
    instance_id: Uuid,
    freed_by: Instant,
    circumstances: &ServiceCircumstances,
) -> String {
    let latest = freed_by.relative_to(circumstances.now());
    format!(
        "{}; another instance will take over its streams {latest} at the latest",
        describe_silence(instance_id, circumstances)
    )
}

fn explain_at_most_once(facts: &RowFacts, schedule: &str, now: Instant) -> String {
    let mut text = format!(
        "the service parked it after a failure because it is an at-most-once message from schedule \
         {schedule}"
    );
    let Some(occurrence) = &facts.occurrence else {
        return text;
    };

    if let Some(key) = &occurrence.schedule_key {
        text.push_str(&format!(" ('{key}')"));
    }
    if let Some(fired_at) = occurrence.fired_at {
        text.push_str(&format!(", fired {}", fired_at.ago(now)));
    }
    if let Some(next_fire_at) = occurrence.next_fire_at {
        let fires = if next_fire_at > now {
            "next due"
        } else {
            "was due to fire again"
        };
        text.push_str(&format!(", {fires} {}", next_fire_at.relative_to(now)));
    }
    if let Some(later_count) = occurrence
        .later_occurrences
        .filter(|later_count| *later_count > 0)
    {
        let (noun, verb) = if later_count == 1 {
            ("message", "is waiting")
        } else {
            ("messages", "are waiting")
        };

        text.push_str(&format!(
            "; {later_count} later {noun} from this schedule {verb} behind it"
        ));
    }

    text
}

fn explain_dead_lease(
    facts: &RowFacts,
    lease: &DeadLease,
    circumstances: &ServiceCircumstances,
) -> String {
    let now = circumstances.now();
    match lease {
        DeadLease::InstanceGone {
            instance_id,
            expires,
        } => {
            let lease_end = match circumstances.upcoming_removal(*instance_id) {
                Some(freed_by) if freed_by < *expires => {
                    format!("which happens {} at the latest", freed_by.relative_to(now))
                }
                _ => format!("and the lease {}", describe_expiry(*expires, now)),
            };

            format!(
                "{}; no other instance can claim the message until the lease ends, {lease_end}",
                describe_silence(*instance_id, circumstances)
            )
        }
        DeadLease::NotReclaimed { instance_id, .. } => {
            let takeover = match circumstances.claimers(facts).as_slice() {
                [] => "no other instance can take over the message".to_owned(),
                claimers => {
                    format!(
                        "{} can take over the message, but that hasn't happened yet",
                        join_ids(claimers)
                    )
                }
            };

            format!(
                "{}; {takeover}",
                describe_silence(*instance_id, circumstances)
            )
        }
        DeadLease::InstanceAlive { instance_id, .. } => format!(
            "instance {instance_id}{} is live but didn't finish in time, so it is either slow or \
             hung",
            host_suffix(circumstances, *instance_id)
        ),
    }
}

fn explain_unclaimed(
    facts: &RowFacts,
    unclaimed: &UnclaimedReason,
    circumstances: &ServiceCircumstances,
) -> String {
    let partition = facts.row.partition_number.unwrap_or_default();
    match unclaimed {
        UnclaimedReason::NoInstance => {
            "only the service can run it, so start an instance".to_owned()
        }
        UnclaimedReason::AllIdle => circumstances
            .diagnose_idle_instances()
            .map(|problem| problem.detail)
            .unwrap_or_default(),
        UnclaimedReason::OwnerIdle { instance_id } => circumstances
            .describe_idle(*instance_id)
            .unwrap_or_default(),
        UnclaimedReason::NoValidMap => {
            "partition_ownership_mode is 'map', and the map is missing or has expired".to_owned()
        }
        UnclaimedReason::Owned {
            instance_id,
            is_live: true,
        } => {
            format!(
                "instance {instance_id}{} owns the stream and is live, so it is either busy or \
                 hung; check its log",
                host_suffix(circumstances, *instance_id)
            )
        }
        UnclaimedReason::Owned {
            instance_id,
            is_live: false,
        } => match circumstances.removal_deadline(*instance_id) {
            Some(removal) => format!(
                "{} and still owns the stream; another instance should have removed it {}",
                describe_silence(*instance_id, circumstances),
                removal.relative_to(circumstances.now())
            ),
            None => format!(
                "{}, but is still connected and owns the stream; no other instance can claim the \
                 message until that changes",
                describe_silence(*instance_id, circumstances)
            ),
        },
        UnclaimedReason::NoPartitionOwner {
            instance_id: Some(owner),
            ..
        } => {
            format!(
                "partition {partition} belongs to an instance that stopped: {}",
                describe_silence(*owner, circumstances)
            )
        }
        UnclaimedReason::NoPartitionOwner {
            instance_id: None, ..
        } => {
            format!("partition {partition} has no owner")
        }
        UnclaimedReason::HandoverOverdue { instance_id, .. } => {
            let owner = match instance_id {
                Some(owner) => format!("instance {owner}"),
                None => "no instance".to_owned(),
            };
            format!("partition {partition} still belongs to {owner}")
        }
        UnclaimedReason::NotTaken(claimers) => format!("{} can claim it", join_ids(claimers)),
    }
}

fn explain_obstacle(
    facts: &RowFacts,
    obstacle: &ClaimObstacle,
    circumstances: &ServiceCircumstances,
) -> String {
    let row = &facts.row;
    match obstacle {
        ClaimObstacle::NoStream => {
            let holders: Vec<Uuid> = circumstances.stream_holders.iter().copied().collect();
            format!("streams are owned by {}", join_ids(&holders))
        }
        ClaimObstacle::StateMissing => "a retry creates the missing row".to_owned(),
        ClaimObstacle::NoPartition => {
            "partition_number is null and the stream has no owner".to_owned()
        }
        ClaimObstacle::EventMissing | ClaimObstacle::EventUnstamped => {
            let event = row
                .event_id
                .map_or_else(|| "unknown".to_owned(), |id| id.to_string());
            format!(
                "the message for event {event} keeps being claimed without reporting an error \
                 (claims so far: {})",
                row.attempts
            )
        }
        ClaimObstacle::EventBodyMissing => {
            let event = row.event_id.unwrap_or_default();
            format!(
                "the body of event {event} is missing (claims so far: {})",
                row.attempts
            )
        }
        ClaimObstacle::CursorLocked { .. }
        | ClaimObstacle::CursorRewinding
        | ClaimObstacle::RewindOverdue => match &facts.cursor {
            Some(cursor) => describe_cursor(cursor, circumstances.now()),
            None => String::new(),
        },
        ClaimObstacle::LeaseWithoutEnd { instance_id } => {
            format!(
                "it is leased to instance {instance_id} and lease_expiry is null, so no other \
                 instance will take over"
            )
        }
    }
}

/// Describes who has locked a cursor and why, and whether a rewind is pending.
fn describe_cursor(cursor: &ProjectionCursorState, now: Instant) -> String {
    let mut clauses = Vec::new();
    match (cursor.lock_instance_id, &cursor.lock_reason) {
        (Some(id), Some(reason)) => clauses.push(format!("{id} holds its lock for {reason}")),
        (Some(id), None) => clauses.push(format!("{id} holds its lock")),
        (None, Some(reason)) => clauses.push(format!("it is locked for {reason}")),
        (None, None) => {}
    }

    if cursor.is_rewinding {
        clauses.push(match cursor.rewind_flagged_at {
            Some(at) => format!("a rewind was requested {}", at.ago(now)),
            None => "a rewind was requested".to_owned(),
        });
    }

    clauses.join("; ")
}

fn join_ids(ids: &[Uuid]) -> String {
    let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
    ids.join(", ")
}
