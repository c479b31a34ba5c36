//! Explains why a message does not run, naming the instance, lock or operator that is responsible.

use uuid::Uuid;

use super::cause::{ClaimObstacle, DeadLease, UnclaimedReason, WaitCause};
use super::circumstances::{ProjectionCursorState, RowFacts, ServiceCircumstances};
use super::lane::is_blocking;
use super::outage::OperatingMode;
use super::service::{LATE_GROUPING_ADVICE, is_overdue_for_grouping};
use super::wording::{describe_expiry, is_untried};
use crate::base::duration::{format_coarse, format_exact};
use crate::base::instant::Instant;
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::domain::backoff;
use crate::domain::failure_reason::FailureReason;
use crate::domain::tables::WorkTable;

/// Explains why the message does not run, with one sentence for each fact.
pub(super) fn explain_cause(
    facts: &RowFacts,
    cause: &WaitCause,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let now = circumstances.now();
    let clauses = match cause {
        WaitCause::RetryScheduled(at) | WaitCause::RetriedPastLimit(at) => {
            explain_schedule(facts, *at, now)
        }
        WaitCause::Parked if circumstances.is_audit_log_hidden => {
            vec!["your role can't read the audit log, which says who parked it and why".to_owned()]
        }
        WaitCause::Parked => vec![describe_parking(facts, now).unwrap_or_else(|| {
            "it is postponed indefinitely, but whizbang has no record of parking it".to_owned()
        })],
        WaitCause::InWave(_) => vec![
            "a replay sends its stream in waves, and hasn't released it yet".to_owned(),
            "if that replay has stopped, the service sends the rest slowly, wave by wave"
                .to_owned(),
        ],
        WaitCause::SetAside(_) => vec![
            "whizbang set it aside to wait for an earlier message".to_owned(),
            "that message was released without it, probably with SQL or an older version"
                .to_owned(),
        ],
        WaitCause::AtMostOnce { schedule } => explain_at_most_once(facts, schedule, now),
        WaitCause::LiveLease {
            instance_id,
            expires,
        } => {
            let claimed_note = facts
                .claimed_at
                .map_or_else(String::new, |at| format!(" (claimed {})", at.ago(now)));
            let instance = describe_instance(*instance_id, circumstances);
            vec![
                format!("{instance} is processing it{claimed_note}"),
                format!("the lease {}", describe_expiry(*expires, now)),
            ]
        }
        WaitCause::LateLease { instance_id, .. } => {
            explain_late_lease(facts, *instance_id, circumstances)
        }
        WaitCause::BrokerDown { instance_id } => vec![format!(
            "{} holds it. Messages of other streams are also leased and late, and have no error",
            describe_instance(*instance_id, circumstances)
        )],
        WaitCause::HeldByMode => {
            Vec::from_iter(circumstances.holding_mode().map(OperatingMode::describe))
        }
        WaitCause::AwaitsLock => explain_lock_wait(facts, circumstances),
        WaitCause::DeadLease(lease) => explain_dead_lease(facts, lease, circumstances),
        WaitCause::Unclaimed(unclaimed) => explain_unclaimed(facts, unclaimed, circumstances),
        WaitCause::InstanceStopped {
            instance_id,
            freed_by,
        } => vec![
            describe_silence(*instance_id, circumstances),
            forecast_takeover(*freed_by, now),
        ],
        WaitCause::AwaitsStreamHead => explain_wait_for_earlier_event(facts),
        WaitCause::AwaitsSequence { .. } => vec![
            "the message is fine, but the commit stamper is late".to_owned(),
            "the service publishes events in stream order, and only once they have a commit \
             sequence"
                .to_owned(),
        ],
        WaitCause::Coalescing { group } => explain_coalescing(facts, group, circumstances),
        WaitCause::IdleWork { until } => vec![
            "it has idle priority, so the service may postpone it on purpose".to_owned(),
            format!("it counts as late {}", until.relative_to(now)),
        ],
        WaitCause::Obstructed(obstacle) => explain_obstacle(facts, obstacle, circumstances),
        WaitCause::FinishedButScheduled(_) => vec![
            "a projection item that is scheduled for later blocks the items behind it, even if it \
             is finished"
                .to_owned(),
        ],
        WaitCause::NotBlocked => vec![forecast_claim(facts, circumstances).to_owned()],
        WaitCause::Unknown => vec!["no known rule explains why it isn't claimed".to_owned()],
    };

    clauses.iter().map(|clause| as_sentence(clause)).collect()
}

/// Says what will happen to a row that nothing in its stream holds.
fn forecast_claim(facts: &RowFacts, circumstances: &ServiceCircumstances) -> &'static str {
    if facts.has_no_attempts_left() {
        "the service will dead-letter it without running it, unless it allows more attempts"
    } else if circumstances.is_crowded(facts.row.table) {
        "an instance will claim it, unless blocked messages have stopped the queue"
    } else {
        "an instance will claim it on its next poll"
    }
}

fn explain_lock_wait(facts: &RowFacts, circumstances: &ServiceCircumstances) -> Vec<String> {
    let mut lines = Vec::from_iter(facts.row.describe_lock_wait(circumstances.now()));
    if facts.row.awaits_capability() {
        let mode = circumstances.withholding_mode.as_ref();
        lines.extend(mode.map(OperatingMode::describe));
    }
    lines
}

fn explain_wait_for_earlier_event(facts: &RowFacts) -> Vec<String> {
    let reason = if facts.row.failure_reason == Some(FailureReason::AWAITING_PREDECESSOR) {
        "the event that its sender published before it hasn't been stored, and by default the \
         service waits 30 seconds for that"
    } else {
        "the service stores received events in order, and an earlier one isn't stored yet"
    };
    vec!["the message is fine".to_owned(), reason.to_owned()]
}

fn explain_schedule(facts: &RowFacts, at: Instant, now: Instant) -> Vec<String> {
    let tries = facts.row.tries();
    let reason = match backoff::last_failure_at(tries, at, now) {
        _ if !facts.wait.is_backing_off() => "it is scheduled for later".to_owned(),
        None => "it is backing off".to_owned(),
        Some(failed_at) => format!(
            "it is backing off for {} after attempt {tries} failed {}",
            format_exact(backoff::delay(tries)),
            failed_at.relative_to(now)
        ),
    };
    let again = if is_untried(facts) { "" } else { " again" };

    vec![
        format!("it can run{again} {}", at.relative_exactly(now)),
        describe_parking(facts, now).unwrap_or(reason),
    ]
}

fn explain_late_lease(
    facts: &RowFacts,
    instance_id: Uuid,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let row = &facts.row;
    let instance = describe_instance(instance_id, circumstances);

    let is_probably_dead = circumstances.is_probably_dead(instance_id);
    let mut clauses = vec![if is_probably_dead {
        format!("{instance} holds it, but is probably dead")
    } else {
        format!("{instance} holds it, but hasn't reported a result")
    }];
    if row.fails_silently() {
        clauses.push(format!(
            "it was claimed {} times without an error, so it may be crashing the worker",
            row.tries()
        ));
    }
    if row.table != WorkTable::Outbox || row.error.is_some() || is_probably_dead {
        return clauses;
    }
    if circumstances.stuck_instance.is_some() {
        clauses.push("no other instance holds late messages".to_owned());
    } else {
        clauses.push("a broker outage can look the same".to_owned());
    }
    clauses
}

fn explain_coalescing(
    facts: &RowFacts,
    group: &str,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let effect_on_followers = if is_blocking(&facts.row, circumstances) {
        "in this Whizbang version, it blocks later messages in the stream until the group is sent"
    } else {
        "it isn't blocking other messages"
    };

    let mut clauses = vec![
        format!("it belongs to coalescing group '{group}'"),
        effect_on_followers.to_owned(),
    ];
    if is_overdue_for_grouping(&facts.row, circumstances.now()) {
        clauses.push(format!(
            "it should have been sent by now, so {LATE_GROUPING_ADVICE}"
        ));
    }
    clauses
}

/// Describes who parked the row, when and why. Returns `None` unless whizbang parked it.
fn describe_parking(facts: &RowFacts, now: Instant) -> Option<String> {
    let parked_by = facts.parked_by.as_ref()?;
    Some(format!(
        "it was parked by {} {} (\"{}\")",
        parked_by.actor,
        parked_by.at.ago_in_sentence(now),
        parked_by.reason
    ))
}

/// Names an instance, with its host if it is still registered.
fn describe_instance(instance_id: Uuid, circumstances: &ServiceCircumstances) -> String {
    match circumstances.instance(instance_id) {
        Some(instance) => format!("instance {instance_id} at {}", instance.host_name),
        None => format!("instance {instance_id}"),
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

    format!("{} {state}", describe_instance(instance_id, circumstances))
}

/// Describes when another instance will take over the work of one that stopped.
pub(super) fn describe_takeover(
    instance_id: Uuid,
    freed_by: Instant,
    circumstances: &ServiceCircumstances,
) -> String {
    format!(
        "{}; {}",
        describe_silence(instance_id, circumstances),
        forecast_takeover(freed_by, circumstances.now())
    )
}

fn forecast_takeover(freed_by: Instant, now: Instant) -> String {
    format!(
        "another instance will take over its streams {} at the latest",
        freed_by.relative_to(now)
    )
}

fn explain_at_most_once(facts: &RowFacts, schedule: &str, now: Instant) -> Vec<String> {
    let occurrence = facts.occurrence.clone().unwrap_or_default();
    let schedule = match &occurrence.schedule_key {
        Some(key) => format!("'{key}'"),
        None => schedule.to_owned(),
    };
    let fired = occurrence
        .fired_at
        .map_or_else(String::new, |at| format!(", which fired {}", at.ago(now)));

    let mut clauses = vec![
        "the service parked it after a failure, because it must run at most once".to_owned(),
        format!("it comes from schedule {schedule}{fired}"),
    ];
    if let Some(next_fire_at) = occurrence.next_fire_at {
        let fires = if next_fire_at > now {
            "is next due"
        } else {
            "was due to fire again"
        };
        clauses.push(format!(
            "the schedule {fires} {}",
            next_fire_at.relative_to(now)
        ));
    }
    if let Some(count) = occurrence.later_occurrences.filter(|count| *count > 0) {
        let messages = counted(
            count,
            "later message from this schedule is",
            "later messages from this schedule are",
        );
        clauses.push(format!("{messages} waiting behind it"));
    }

    clauses
}

fn explain_dead_lease(
    facts: &RowFacts,
    lease: &DeadLease,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let now = circumstances.now();
    match lease {
        DeadLease::InstanceGone {
            instance_id,
            expires,
        } => {
            let lease_end = match circumstances.upcoming_removal(*instance_id) {
                Some(freed_by) if freed_by < *expires => {
                    format!("ends {} at the latest", freed_by.relative_to(now))
                }
                _ => describe_expiry(*expires, now),
            };

            vec![
                describe_silence(*instance_id, circumstances),
                format!("its lease blocks the message, and {lease_end}"),
            ]
        }
        DeadLease::NotReclaimed { instance_id, .. } => {
            let takeover = match circumstances.claimers(facts).as_slice() {
                [] => "no other instance can take over the message".to_owned(),
                claimers => format!(
                    "{} can take over the message, but that hasn't happened yet",
                    list_instances(claimers)
                ),
            };

            vec![describe_silence(*instance_id, circumstances), takeover]
        }
        DeadLease::InstanceAlive { instance_id, .. } => vec![format!(
            "{} is live but didn't finish in time, so it is either slow or hung",
            describe_instance(*instance_id, circumstances)
        )],
    }
}

fn explain_unclaimed(
    facts: &RowFacts,
    unclaimed: &UnclaimedReason,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let partition = facts.row.partition_number.unwrap_or_default();
    match unclaimed {
        UnclaimedReason::NoInstance => vec!["only the service can run it".to_owned()],
        UnclaimedReason::AllIdle => circumstances
            .live_instances()
            .filter_map(|instance| circumstances.describe_idle(instance.instance_id))
            .collect(),
        UnclaimedReason::OwnerIdle { instance_id } => {
            Vec::from_iter(circumstances.describe_idle(*instance_id))
        }
        UnclaimedReason::QueueStopped(queue) => vec![queue.describe()],
        UnclaimedReason::NoValidMap => vec![
            "the service's partition_ownership_mode is 'map', and the map is missing or has expired"
                .to_owned(),
        ],
        UnclaimedReason::Owned {
            instance_id,
            is_live: true,
        } => vec![
            format!(
                "{} owns the stream",
                describe_instance(*instance_id, circumstances)
            ),
            "that instance is live but busy or hung, so check its log".to_owned(),
        ],
        UnclaimedReason::Owned {
            instance_id,
            is_live: false,
        } => explain_dead_owner(*instance_id, circumstances),
        UnclaimedReason::NoPartitionOwner {
            instance_id: Some(owner),
            ..
        } => vec![
            format!("partition {partition} belongs to an instance that stopped"),
            describe_silence(*owner, circumstances),
        ],
        UnclaimedReason::NoPartitionOwner {
            instance_id: None, ..
        } => vec![format!("partition {partition} has no owner")],
        UnclaimedReason::HandoverOverdue { instance_id, .. } => {
            let owner = match instance_id {
                Some(owner) => format!("instance {owner}"),
                None => "no instance".to_owned(),
            };
            vec![format!("partition {partition} still belongs to {owner}")]
        }
        UnclaimedReason::NotTaken(claimers) if claimers.is_empty() => {
            vec!["no instance is assigned to it".to_owned()]
        }
        UnclaimedReason::NotTaken(claimers) => vec![format!(
            "{} can claim it, but may be busy with other messages",
            list_instances(claimers)
        )],
    }
}

fn explain_dead_owner(instance_id: Uuid, circumstances: &ServiceCircumstances) -> Vec<String> {
    let silence = describe_silence(instance_id, circumstances);
    match circumstances.removal_deadline(instance_id) {
        Some(removal) => vec![
            format!("{silence} and still owns the stream"),
            format!(
                "another instance should have removed it {}",
                removal.relative_to(circumstances.now())
            ),
        ],
        None => vec![
            format!("{silence}, but is still connected and owns the stream"),
            "no other instance can claim the message until that changes".to_owned(),
        ],
    }
}

fn explain_obstacle(
    facts: &RowFacts,
    obstacle: &ClaimObstacle,
    circumstances: &ServiceCircumstances,
) -> Vec<String> {
    let row = &facts.row;
    let event = match row.event_id {
        Some(id) => format!("event {id}"),
        None => "its event".to_owned(),
    };
    let claims = format!(
        "the message has been claimed {}, and can't finish or report an error",
        counted(row.attempts, "time", "times")
    );

    match obstacle {
        ClaimObstacle::NoStream => vec![
            "this version of the service may never run an inbox message without a stream"
                .to_owned(),
            "its maintenance deletes such a message after several days".to_owned(),
        ],
        ClaimObstacle::StateMissing => vec![
            "no instance can see it without its row in wh_inbox_state".to_owned(),
            "a retry creates the missing row".to_owned(),
        ],
        ClaimObstacle::NoPartition => vec![
            "without a partition, only the stream's owner can claim it, and the stream has none"
                .to_owned(),
        ],
        ClaimObstacle::EventMissing => vec![format!("{event} is not in the event store"), claims],
        ClaimObstacle::EventUnstamped => vec![
            format!("projections can't see {event} until it has a commit sequence"),
            claims,
        ],
        ClaimObstacle::EventBodyMissing => vec![format!("the body of {event} is missing"), claims],
        ClaimObstacle::CursorLocked { .. }
        | ClaimObstacle::CursorRewinding
        | ClaimObstacle::RewindOverdue => match &facts.cursor {
            Some(cursor) => describe_cursor(cursor, circumstances.now()),
            None => Vec::new(),
        },
        ClaimObstacle::LeaseWithoutEnd { instance_id } => vec![format!(
            "it is leased to instance {instance_id} without an expiry, so no other instance will \
             take over"
        )],
    }
}

/// Describes who has locked a cursor and why, and whether a rewind is pending.
fn describe_cursor(cursor: &ProjectionCursorState, now: Instant) -> Vec<String> {
    let lock = match (cursor.lock_instance_id, &cursor.lock_reason) {
        (Some(id), Some(reason)) => Some(format!("instance {id} locked the cursor for {reason}")),
        (Some(id), None) => Some(format!("instance {id} locked the cursor")),
        (None, Some(reason)) => Some(format!("the cursor is locked for {reason}")),
        (None, None) => None,
    };
    let rewind = cursor.is_rewinding.then(|| match cursor.rewind_flagged_at {
        Some(at) => format!("a rewind was requested {}", at.ago(now)),
        None => "a rewind was requested".to_owned(),
    });

    lock.into_iter().chain(rewind).collect()
}

fn list_instances(ids: &[Uuid]) -> String {
    let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
    match ids.split_last() {
        None => "no instance".to_owned(),
        Some((only, [])) => format!("instance {only}"),
        Some((last, others)) => format!("instances {} and {last}", others.join(", ")),
    }
}
