//! The wording of a diagnosis: verdict, cause and notes.

use uuid::Uuid;

use super::cause::{Cause, DeadLease, NeverClaimable, Unclaimed};
use super::circumstances::{Circumstances, Promotion, RowFacts};
use super::lane::{Counts, Diagnosed, Lane, Standing, blocks};
use super::service::{LATE_GROUPING, late_to_be_grouped};
use crate::base::duration::{coarse, exact};
use crate::base::instant::Instant;
use crate::domain::backoff;
use crate::domain::tables::WorkTable;

/// `outbox`, `inbox`, `projection OrderSummary`.
fn lane_name(lane: &Lane) -> String {
    match &lane.perspective {
        Some(perspective) => format!("projection {perspective}"),
        None => lane.table.name().to_owned(),
    }
}

/// `1 message`, `12 messages`.
pub(super) fn messages(count: i64) -> String {
    if count == 1 {
        "1 message".to_owned()
    } else {
        format!("{count} messages")
    }
}

/// Describes the expiry of a lease or lock: `runs out in 4m`, `never runs out`.
pub(super) fn runs_out(expires: Instant, now: Instant) -> String {
    match expires {
        Instant::Infinity => "never expires".to_owned(),
        expires => format!("expires {}", expires.relative_to(now)),
    }
}

/// The id and the short type name: `0198.. (OrderPlaced)`.
fn named(facts: &RowFacts) -> String {
    let id = facts.row.message_id;
    let name = facts
        .row
        .message_type
        .as_deref()
        .map(|name| name.split(',').next().unwrap_or(name).trim());

    match name
        .and_then(|name| name.rsplit(['.', '+']).next())
        .filter(|name| !name.is_empty())
    {
        Some(name) => format!("{id} ({name})"),
        None => id.to_string(),
    }
}

/// Says in one sentence whether an operator is needed, and what happens otherwise.
pub(super) fn verdict(lane: &Diagnosed, around: &Circumstances) -> String {
    let name = lane_name(&lane.lane);
    let now = around.now();
    let Some((facts, cause)) = &lane.subject else {
        return match lane.standing {
            Standing::Unknown => {
                format!(
                    "{name}: status unknown; the search timed out, but no message is scheduled for \
                     later"
                )
            }
            _ => format!("{name} is not stuck: no messages are waiting"),
        };
    };

    let id = named(facts);
    let short = phrase(facts, cause, now);
    let first = match lane.counts.waiting {
        Some(count) if count > 1 => format!("{id}, the first of {},", messages(count)),
        _ => id.clone(),
    };

    match lane.standing {
        Standing::Blocked if cause.stalls() => {
            format!(
                "{name} is stuck (needs attention): {id} {short}; {}",
                behind(lane, now)
            )
        }
        Standing::Blocked if around.standstill().is_none() => {
            format!(
                "{name} is waiting (no action needed): {id} {short}; {}",
                behind(lane, now)
            )
        }
        Standing::Blocked if around.any_instance_alive() => {
            let standstill = around.standstill().unwrap_or_default();
            format!(
                "{name} is waiting, and {standstill}: {id} {short}; {}",
                behind(lane, now)
            )
        }
        Standing::Blocked => {
            format!(
                "{name} is waiting, and no instance is running: {id} {short}; {}",
                behind(lane, now)
            )
        }
        _ if facts.row.table == WorkTable::Inbox
            && cause.passed_over()
            && !stops_everything(cause) =>
        {
            let needs = if cause.stalls() {
                "; that message needs attention"
            } else {
                ""
            };
            format!("{name} is not stuck: other messages bypass {id}, which {short}{needs}")
        }
        Standing::Stalled => format!("{name} is stuck (needs attention): {id} {short}"),
        _ if matches!(cause, Cause::Unclaimed(_)) => {
            format!(
                "{name} is delayed: {id} {short}; it was stored {}",
                facts.row.created_at.ago(now)
            )
        }
        Standing::Moving if cause == &Cause::NotBlocked && !has_no_attempts_left(facts) => {
            format!("{name} is not stuck: {first} is next to run")
        }
        _ => format!("{name} is not stuck: {id} {short}"),
    }
}

fn stops_everything(cause: &Cause) -> bool {
    matches!(
        cause,
        Cause::Unclaimed(Unclaimed::AllIdle | Unclaimed::NoValidMap)
    )
}

/// `3 messages wait behind it, the oldest for 3h`.
fn behind(lane: &Diagnosed, now: Instant) -> String {
    let oldest = lane
        .counts
        .oldest_follower_at
        .and_then(|at| now.since(at))
        .map_or_else(String::new, |waited| {
            format!(", the oldest for {}", coarse(waited))
        });

    match lane.followers() {
        (0, true) => "nothing is waiting behind it yet".to_owned(),
        (0, false) => "the messages behind it were not counted".to_owned(),
        (1, true) => format!("1 message is waiting behind it{oldest}"),
        (count, true) => format!("{count} messages are waiting behind it{oldest}"),
        (count, false) => format!("at least {} behind it", messages(count)),
    }
}

/// Describes the requested message when it is not the lane's subject. `first` is the subject, if
/// that blocks it.
pub(super) fn asked(facts: &RowFacts, cause: &Cause, first: Option<Uuid>, now: Instant) -> String {
    let id = named(facts);
    let own = phrase(facts, cause, now);
    match first {
        Some(first)
            if matches!(
                cause,
                Cause::NotBlocked | Cause::Unclaimed(_) | Cause::AwaitsStreamHead
            ) && !has_no_attempts_left(facts) =>
        {
            format!(
                "{id} is waiting behind {first} and can run once that message no longer blocks it"
            )
        }
        Some(first) => format!("{id} {own}; it is also blocked by {first}"),
        None => format!("{id} {own}"),
    }
}

/// Whether the next instance that takes the message gives it up without running it.
fn has_no_attempts_left(facts: &RowFacts) -> bool {
    facts.row.is_at_cap(backoff::DEFAULT_MAX_ATTEMPTS)
}

/// Describes the message's state, as the rest of a sentence that begins with its id.
pub(super) fn phrase(facts: &RowFacts, cause: &Cause, now: Instant) -> String {
    match cause {
        cause if cause.is_claimable() && has_no_attempts_left(facts) => {
            "has no attempts left and will be dead-lettered when it is next claimed, unless the \
             service allows more attempts"
                .to_owned()
        }
        Cause::RetryScheduled(at) if facts.row.is_waiting_tick() => {
            format!(
                "is a routine saga watchdog tick that runs {}",
                at.relative_to(now)
            )
        }
        Cause::RetryScheduled(at) if never_tried(facts) => {
            format!("is scheduled to run {}", at.relative_to(now))
        }
        Cause::RetryScheduled(at) if has_no_attempts_left(facts) => {
            let at = at.relative_to(now);
            format!(
                "has no attempts left and will be dead-lettered {at}, unless the service allows \
                 more attempts"
            )
        }
        Cause::RetryScheduled(at) => format!("failed and will be retried {}", at.relative_to(now)),
        Cause::Parked => "is parked and won't run automatically".to_owned(),
        Cause::AtMostOnce(_) => {
            "failed and won't be retried because it is an at-most-once message".to_owned()
        }
        Cause::LiveLease { .. } => "is running".to_owned(),
        Cause::DeadLease(DeadLease::InstanceGone { expires, .. }) => {
            format!(
                "is leased to an instance that is gone; the lease {}",
                runs_out(*expires, now)
            )
        }
        Cause::DeadLease(DeadLease::NotReclaimed { expired, .. }) => {
            format!(
                "was leased to an instance that is gone; the lease expired {}, and no other \
                 instance has claimed it yet",
                expired.relative_to(now)
            )
        }
        Cause::DeadLease(DeadLease::InstanceAlive { expired, .. }) => {
            format!(
                "has run past its lease, which expired {}",
                expired.relative_to(now)
            )
        }
        Cause::Unclaimed(unclaimed) => unclaimed_phrase(unclaimed, now),
        Cause::InstanceStopped { .. } => {
            "is waiting for another instance to take over its stream because the owner stopped"
                .to_owned()
        }
        Cause::AwaitsStreamHead => {
            "is waiting for an earlier event of its stream to be stored".to_owned()
        }
        Cause::AwaitsSequence { until } => {
            format!(
                "is waiting for its event to get a commit sequence (the wait ends {} at the \
                 latest)",
                until.relative_to(now)
            )
        }
        Cause::Coalescing(_) => {
            "is waiting for the service to group it with other messages".to_owned()
        }
        Cause::NeverClaimable(never) => never_phrase(never, now),
        Cause::FinishedButScheduled(at) if *at == Instant::Infinity => {
            "is finished but still queued, with scheduled_for set to infinity".to_owned()
        }
        Cause::FinishedButScheduled(at) => {
            format!(
                "is finished but still queued, and is scheduled {}",
                at.relative_to(now)
            )
        }
        Cause::NotBlocked => "is next to run".to_owned(),
        Cause::Unknown => "is waiting for an unknown reason".to_owned(),
    }
}

fn unclaimed_phrase(unclaimed: &Unclaimed, now: Instant) -> String {
    match unclaimed {
        Unclaimed::NoInstance => "is waiting because no instance is running".to_owned(),
        Unclaimed::AllIdle => {
            "is waiting because no live instance is allowed to claim work".to_owned()
        }
        Unclaimed::OwnerIdle { .. } => {
            "is waiting because its owner isn't allowed to claim work".to_owned()
        }
        Unclaimed::NoValidMap => "is waiting because there is no valid partition map".to_owned(),
        Unclaimed::Owned { live: true, .. } => {
            "is ready, but the instance that owns its stream hasn't claimed it yet".to_owned()
        }
        Unclaimed::Owned { live: false, .. } => {
            "can only run on the instance that owns its stream, which is not live".to_owned()
        }
        Unclaimed::NoPartitionOwner { .. } => {
            "is waiting because no live instance owns its partition".to_owned()
        }
        Unclaimed::HandoverOverdue { deadline, .. } => {
            format!(
                "is waiting for a partition handover that was due {}",
                deadline.relative_to(now)
            )
        }
        Unclaimed::NotTaken(claimers) if claimers.is_empty() => {
            "is ready, but no instance is assigned to it".to_owned()
        }
        Unclaimed::NotTaken(_) => "is ready, but no instance has claimed it yet".to_owned(),
    }
}

/// Whether the row was never claimed and never failed, so that its schedule is not a back-off.
fn never_tried(facts: &RowFacts) -> bool {
    facts.row.attempts == 0 && facts.row.tries() == 0 && !facts.row.status.is_failed()
}

fn never_phrase(never: &NeverClaimable, now: Instant) -> String {
    match never {
        NeverClaimable::NoStream => {
            "has no stream and can't run while another instance owns any stream".to_owned()
        }
        NeverClaimable::StateMissing => {
            "has no row in wh_inbox_state, so no instance can see it".to_owned()
        }
        NeverClaimable::NoPartition => {
            "has no partition, so only the stream's owner could claim it".to_owned()
        }
        NeverClaimable::EventMissing => {
            "refers to an event that is not in the event store".to_owned()
        }
        NeverClaimable::EventBodyMissing => {
            "can never run because its event has no body".to_owned()
        }
        NeverClaimable::RewindOverdue => {
            "is waiting for an overdue rewind of the projection".to_owned()
        }
        NeverClaimable::EventUnstamped => {
            "refers to an event that has no commit sequence yet".to_owned()
        }
        NeverClaimable::CursorLocked { until } => {
            format!(
                "is waiting for the projection's cursor lock, which {}",
                runs_out(*until, now)
            )
        }
        NeverClaimable::CursorRewinding => {
            "is waiting for the projection's cursor to rewind".to_owned()
        }
        NeverClaimable::LeaseWithoutEnd { .. } => "has a lease that never expires".to_owned(),
    }
}

/// Explains why the message does not run, and names the culprit.
pub(super) fn why(facts: &RowFacts, cause: &Cause, around: &Circumstances) -> String {
    let row = &facts.row;
    let now = around.now();
    match cause {
        Cause::RetryScheduled(at) => {
            let wait =
                backoff::explain(row.tries(), row.status.is_failed(), row.scheduled_for, now);
            let again = if never_tried(facts) { "" } else { " again" };
            let why = parker(facts, now).unwrap_or_else(|| wait.sentence(row.tries(), now));
            format!("it can run{again} {}: {why}", at.relative_exactly(now))
        }
        Cause::Parked => parker(facts, now)
            .unwrap_or_else(|| "scheduled_for is infinity, but whizbang didn't park it".to_owned()),
        Cause::AtMostOnce(schedule) => at_most_once(facts, schedule, now),
        Cause::LiveLease {
            instance_id,
            expires,
        } => {
            let since = facts
                .claimed_at
                .map_or_else(String::new, |at| format!(" (claimed {})", at.ago(now)));
            format!(
                "instance {instance_id}{} is processing it{since}; the lease {}",
                host(around, *instance_id),
                runs_out(*expires, now)
            )
        }
        Cause::DeadLease(dead) => dead_lease(facts, dead, around),
        Cause::Unclaimed(unclaimed) => unclaimed_reason(facts, unclaimed, around),
        Cause::InstanceStopped {
            instance_id,
            freed_by,
        } => takeover(*instance_id, *freed_by, around),
        Cause::AwaitsStreamHead => "the message is fine; the service stores received events in \
                                    order, and an earlier one isn't stored yet"
            .to_owned(),
        Cause::AwaitsSequence { .. } => {
            "the message is fine, but the commit stamper is late; the service publishes events in \
             stream order, and only once they have a commit sequence"
                .to_owned()
        }
        Cause::Coalescing(group) => {
            let behind = if blocks(row, around) {
                "in this Whizbang version it blocks later messages in the stream until the group \
                 is sent"
            } else {
                "it isn't blocking other messages"
            };

            let late = if late_to_be_grouped(row, now) {
                format!("; it should have been sent by now, so {LATE_GROUPING}")
            } else {
                String::new()
            };
            format!("it belongs to coalescing group '{group}', and {behind}{late}")
        }
        Cause::NeverClaimable(never) => never_reason(facts, never, around),
        Cause::FinishedButScheduled(_) => {
            "a projection item that is scheduled for later blocks the items behind it, even if it \
             is finished"
                .to_owned()
        }
        Cause::NotBlocked => "an instance will claim it on its next poll".to_owned(),
        Cause::Unknown => "check the row's columns".to_owned(),
    }
}

/// Who parked the row, when and why, if we did.
fn parker(facts: &RowFacts, now: Instant) -> Option<String> {
    let by = facts.parked_by.as_ref()?;
    Some(format!(
        "{} parked it {}: {}",
        by.actor,
        by.at.ago(now),
        by.reason
    ))
}

fn host(around: &Circumstances, instance: Uuid) -> String {
    around
        .instance(instance)
        .map_or_else(String::new, |instance| {
            format!(" at {}", instance.host_name)
        })
}

/// `instance 0198.. at orders-7d9c has been silent for 40s`.
fn silent(instance: Uuid, around: &Circumstances) -> String {
    let silent = around
        .instance(instance)
        .and_then(|one| around.now().since(one.last_heartbeat_at));
    let silent = silent.map_or_else(
        || "is no longer registered".to_owned(),
        |silent| format!("has sent no heartbeat for {}", coarse(silent)),
    );

    format!("instance {instance}{} {silent}", host(around, instance))
}

/// What becomes of the work of an instance that stopped.
pub(super) fn takeover(instance: Uuid, freed_by: Instant, around: &Circumstances) -> String {
    let latest = freed_by.relative_to(around.now());
    format!(
        "{}; another instance will take over its streams {latest} at the latest",
        silent(instance, around)
    )
}

fn at_most_once(facts: &RowFacts, schedule: &str, now: Instant) -> String {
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
    if let Some(fired) = occurrence.fired_at {
        text.push_str(&format!(", fired {}", fired.ago(now)));
    }

    if let Some(next) = occurrence.next_fire_at {
        let fires = if next > now {
            "next due"
        } else {
            "was due to fire again"
        };
        text.push_str(&format!(", {fires} {}", next.relative_to(now)));
    }

    if let Some(later) = occurrence.later_occurrences.filter(|later| *later > 0) {
        let (noun, verb) = if later == 1 {
            ("message", "is waiting")
        } else {
            ("messages", "are waiting")
        };

        text.push_str(&format!(
            "; {later} later {noun} from this schedule {verb} behind it"
        ));
    }

    text
}

fn dead_lease(facts: &RowFacts, dead: &DeadLease, around: &Circumstances) -> String {
    let now = around.now();
    match dead {
        DeadLease::InstanceGone {
            instance_id,
            expires,
        } => {
            let until = match around.freed_by(*instance_id) {
                Some(freed_by) if freed_by < *expires => {
                    format!("which happens {} at the latest", freed_by.relative_to(now))
                }
                _ => format!("and the lease {}", runs_out(*expires, now)),
            };

            format!(
                "{}; no other instance can claim the message until the lease ends, {until}",
                silent(*instance_id, around)
            )
        }
        DeadLease::NotReclaimed { instance_id, .. } => {
            let nobody = match around.claimers(facts).as_slice() {
                [] => "no other instance can take over the message".to_owned(),
                claimers => {
                    format!(
                        "{} can take over the message, but that hasn't happened yet",
                        list(claimers)
                    )
                }
            };

            format!("{}; {nobody}", silent(*instance_id, around))
        }
        DeadLease::InstanceAlive { instance_id, .. } => format!(
            "instance {instance_id}{} is live but didn't finish in time, so it is either slow or \
             hung",
            host(around, *instance_id)
        ),
    }
}

fn unclaimed_reason(facts: &RowFacts, unclaimed: &Unclaimed, around: &Circumstances) -> String {
    let partition = || facts.row.partition_number.unwrap_or_default();
    match unclaimed {
        Unclaimed::NoInstance => "only the service can run it, so start an instance".to_owned(),
        Unclaimed::AllIdle => around
            .all_instances_idle()
            .map(|problem| problem.detail)
            .unwrap_or_default(),
        Unclaimed::OwnerIdle { instance_id } => {
            around.describe_idle(*instance_id).unwrap_or_default()
        }
        Unclaimed::NoValidMap => {
            "partition_ownership_mode is 'map', and the map is missing or has expired".to_owned()
        }
        Unclaimed::Owned {
            instance_id,
            live: true,
        } => {
            format!(
                "instance {instance_id}{} owns the stream and is live, so it is either busy or \
                 hung; check its log",
                host(around, *instance_id)
            )
        }
        Unclaimed::Owned {
            instance_id,
            live: false,
        } => match around.removal(*instance_id) {
            Some(removal) => format!(
                "{} and still owns the stream; another instance should have removed it {}",
                silent(*instance_id, around),
                removal.relative_to(around.now())
            ),
            None => format!(
                "{}, but is still connected and owns the stream; no other instance can claim the \
                 message until that changes",
                silent(*instance_id, around)
            ),
        },
        Unclaimed::NoPartitionOwner {
            instance_id: Some(owner),
            ..
        } => {
            format!(
                "partition {} belongs to an instance that stopped: {}",
                partition(),
                silent(*owner, around)
            )
        }
        Unclaimed::NoPartitionOwner {
            instance_id: None, ..
        } => {
            format!("partition {} has no owner", partition())
        }
        Unclaimed::HandoverOverdue { instance_id, .. } => {
            let owner = instance_id.map_or_else(
                || "no instance".to_owned(),
                |owner| format!("instance {owner}"),
            );
            format!("partition {} still belongs to {owner}", partition())
        }
        Unclaimed::NotTaken(claimers) => format!("{} can claim it", list(claimers)),
    }
}

fn never_reason(facts: &RowFacts, never: &NeverClaimable, around: &Circumstances) -> String {
    let row = &facts.row;
    match never {
        NeverClaimable::NoStream => {
            format!(
                "streams are owned by {}",
                list(&around.stream_holders.iter().copied().collect::<Vec<_>>())
            )
        }
        NeverClaimable::StateMissing => "a retry creates the missing row".to_owned(),
        NeverClaimable::NoPartition => {
            "partition_number is null and the stream has no owner".to_owned()
        }
        NeverClaimable::EventMissing | NeverClaimable::EventUnstamped => {
            let event = row
                .event_id
                .map_or_else(|| "unknown".to_owned(), |id| id.to_string());
            format!(
                "the message for event {event} keeps being claimed without reporting an error \
                 (claims so far: {})",
                row.attempts
            )
        }
        NeverClaimable::EventBodyMissing => {
            let event = row.event_id.unwrap_or_default();
            format!(
                "the body of event {event} is missing (claims so far: {})",
                row.attempts
            )
        }
        NeverClaimable::CursorLocked { .. }
        | NeverClaimable::CursorRewinding
        | NeverClaimable::RewindOverdue => {
            let cursor = facts.cursor.clone().unwrap_or_default();
            let held = match (cursor.lock_instance_id, cursor.lock_reason) {
                (Some(id), Some(reason)) => Some(format!("{id} holds its lock for {reason}")),
                (Some(id), None) => Some(format!("{id} holds its lock")),
                (None, Some(reason)) => Some(format!("it is locked for {reason}")),
                (None, None) => None,
            };

            let rewind = cursor.rewinding.then(|| match cursor.rewind_flagged_at {
                Some(at) => format!("a rewind was requested {}", at.ago(around.now())),
                None => "a rewind was requested".to_owned(),
            });

            held.into_iter()
                .chain(rewind)
                .collect::<Vec<_>>()
                .join("; ")
        }
        NeverClaimable::LeaseWithoutEnd { instance_id } => {
            format!(
                "it is leased to instance {instance_id} and lease_expiry is null, so no other \
                 instance will take over"
            )
        }
    }
}

fn list(ids: &[Uuid]) -> String {
    let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
    ids.join(", ")
}

/// Additional notes on a lane. `explained` holds its messages up to the head.
pub(super) fn notes(
    explained: &[(RowFacts, Cause)],
    head: Option<usize>,
    further: &[(RowFacts, Cause)],
    counts: &Counts,
    around: &Circumstances,
) -> Vec<String> {
    let mut notes = Vec::new();
    let now = around.now();
    let Some(head) = head else { return notes };

    if let Some(ahead) = counts.ahead.filter(|ahead| *ahead > 0) {
        let (verb, which) = if ahead == 1 {
            ("is", "it")
        } else {
            ("are", "the first of them")
        };
        let mut note = format!("{} ahead of it {verb} not blocked", messages(ahead));
        if let Some((facts, cause)) = explained[..head]
            .iter()
            .find(|(_, cause)| cause.needs_attention())
        {
            note.push_str(&format!(
                "; {} {}",
                facts.row.message_id,
                phrase(facts, cause, now)
            ));
        } else if let Some((facts, cause)) = explained[..head].first() {
            note.push_str(&format!(
                "; {which}, {}, {}",
                facts.row.message_id,
                phrase(facts, cause, now)
            ));
        }

        notes.push(note);
    }

    let resumes = explained
        .get(head)
        .is_some_and(|(_, cause)| !cause.stalls());

    if resumes && let Some((facts, cause)) = further.iter().find(|(_, cause)| cause.stalls()) {
        notes.push(format!(
            "later in the stream, {} {}; that message needs attention",
            named(facts),
            phrase(facts, cause, now)
        ));
    }

    if around.promotion == Promotion::Impossible {
        return notes;
    }

    if let Some((facts, Cause::RetryScheduled(_))) = explained.get(head) {
        let row = &facts.row;
        let cap = backoff::DEFAULT_MAX_ATTEMPTS;
        let dies = backoff::dies_in(
            row.table,
            row.counter(),
            row.tries(),
            cap,
            row.scheduled_for,
            now,
        );

        if let Some(dies) = dies {
            notes.push(format!(
                "if it keeps failing, the service will dead-letter it in {} at the earliest (after \
                 {cap} attempts by default). Later messages will then run without it",
                exact(dies)
            ));
        }
    }

    notes
}
