//! The wording of a diagnosis: verdict, cause and notes.

use uuid::Uuid;

use super::cause::{Cause, DeadLease, NeverClaimable, Unclaimed};
use super::circumstances::{Circumstances, Promotion, RowFacts};
use super::lane::{Counts, Diagnosed, Lane, Standing, blocks};
use super::service::{LATE_GROUPING, late_to_be_grouped};
use crate::domain::backoff;
use crate::domain::tables::WorkTable;
use crate::domain::tools::duration::{coarse, exact};
use crate::domain::tools::instant::Instant;

/// `outbox`, `inbox`, `projection OrderSummary`.
fn lane_name(lane: &Lane) -> String {
    match &lane.perspective {
        Some(perspective) => format!("projection {perspective}"),
        None => lane.table.name().to_owned(),
    }
}

/// `1 message`, `12 messages`.
pub(super) fn messages(count: i64) -> String {
    if count == 1 { "1 message".to_owned() } else { format!("{count} messages") }
}

/// Describes the expiry of a lease or lock: `runs out in 4m`, `never runs out`.
pub(super) fn runs_out(expires: Instant, now: Instant) -> String {
    match expires {
        Instant::Infinity => "never runs out".to_owned(),
        expires => format!("runs out {}", expires.relative_to(now)),
    }
}

/// The id and the short type name: `0198.. (OrderPlaced)`.
fn named(facts: &RowFacts) -> String {
    let id = facts.row.message_id;
    let name = facts.row.message_type.as_deref().map(|name| name.split(',').next().unwrap_or(name).trim());
    match name.and_then(|name| name.rsplit(['.', '+']).next()).filter(|name| !name.is_empty()) {
        Some(name) => format!("{id} ({name})"),
        None => id.to_string(),
    }
}

/// Says in one sentence whether an operator is needed, and what happens otherwise.
pub(super) fn verdict(lane: &Diagnosed, around: &Circumstances) -> String {
    let (name, now) = (lane_name(&lane.lane), around.now());
    let Some((facts, cause)) = &lane.subject else {
        return match lane.standing {
            Standing::Unknown => format!(
                "{name}: not known; its messages could not be searched within the time limit, and none of them waits for a later time"
            ),
            _ => format!("{name} is not stuck: no message waits"),
        };
    };
    let (id, short) = (named(facts), phrase(facts, cause, now));
    let first = match lane.counts.waiting {
        Some(count) if count > 1 => format!("{id}, the first of {},", messages(count)),
        _ => id.clone(),
    };
    match lane.standing {
        Standing::Blocked if cause.stalls() => {
            format!("{name} is stuck (needs you): {id} {short}; {}", behind(lane, now))
        }
        Standing::Blocked if around.standstill().is_none() => {
            format!("{name} is waiting (continues by itself): {id} {short}; {}", behind(lane, now))
        }
        Standing::Blocked if around.any_instance_alive() => {
            let standstill = around.standstill().unwrap_or_default();
            format!("{name} is waiting, and {standstill}: {id} {short}; {}", behind(lane, now))
        }
        Standing::Blocked => {
            format!(
                "{name} is waiting, and no instance of the service is alive: {id} {short}; {}",
                behind(lane, now)
            )
        }
        _ if facts.row.table == WorkTable::Inbox && cause.passed_over() && !stops_everything(cause) => {
            let needs = if cause.stalls() { "; that one needs you" } else { "" };
            format!("{name} is not stuck: the other messages run past {id}, which {short}{needs}")
        }
        Standing::Stalled => format!("{name} is stuck (needs you): {id} {short}"),
        Standing::Moving if cause == &Cause::NotBlocked && !is_used_up(facts) => {
            format!("{name} is not stuck: {first} is next to run")
        }
        _ => format!("{name} is not stuck: {id} {short}"),
    }
}

fn stops_everything(cause: &Cause) -> bool {
    matches!(cause, Cause::Unclaimed(Unclaimed::AllIdle | Unclaimed::NoValidMap))
}

/// `3 messages wait behind it, the oldest for 3h`.
fn behind(lane: &Diagnosed, now: Instant) -> String {
    let oldest = lane
        .counts
        .oldest_follower_at
        .and_then(|at| now.since(at))
        .map_or_else(String::new, |waited| format!(", the oldest for {}", coarse(waited)));
    match lane.followers() {
        (0, true) => "nothing waits behind it yet".to_owned(),
        (0, false) => "how many messages wait behind it was not counted".to_owned(),
        (1, true) => format!("1 message waits behind it{oldest}"),
        (count, true) => format!("{count} messages wait behind it{oldest}"),
        (count, false) => format!("at least {} behind it", messages(count)),
    }
}

/// Describes the requested message when it is not the lane's subject. `first` is the subject, if that blocks it.
pub(super) fn asked(facts: &RowFacts, cause: &Cause, first: Option<Uuid>, now: Instant) -> String {
    let (id, own) = (named(facts), phrase(facts, cause, now));
    match first {
        Some(first) if matches!(cause, Cause::NotBlocked | Cause::Unclaimed(_)) && !is_used_up(facts) => {
            format!("{id} waits behind {first}, and can run once that one is out of the way")
        }
        Some(first) => format!("{id} {own}; it is also behind {first}, and cannot run before that one"),
        None => format!("{id} {own}"),
    }
}

/// Whether the next instance that takes the message gives it up without running it.
fn is_used_up(facts: &RowFacts) -> bool {
    facts.row.is_at_cap(backoff::DEFAULT_MAX_ATTEMPTS)
}

/// Describes the message's state, as the rest of a sentence that begins with its id.
pub(super) fn phrase(facts: &RowFacts, cause: &Cause, now: Instant) -> String {
    match cause {
        cause if cause.is_claimable() && is_used_up(facts) => {
            "has used up its attempts, and moves to the dead letters as soon as an instance takes it, unless the service is set to allow more"
                .to_owned()
        }
        Cause::RetryScheduled(at) if never_tried(facts) => {
            format!("is scheduled for later, {}", at.relative_to(now))
        }
        Cause::RetryScheduled(at) if is_used_up(facts) => {
            let at = at.relative_to(now);
            format!(
                "has used up its attempts, and is moved to the dead letters {at} unless the service is set to allow more"
            )
        }
        Cause::RetryScheduled(at) => format!("failed and is tried again {}", at.relative_to(now)),
        Cause::Parked => "is parked and never runs by itself".to_owned(),
        Cause::AtMostOnce(_) => {
            "must run only once and failed, so the service never tries it again".to_owned()
        }
        Cause::LiveLease { .. } => "is running".to_owned(),
        Cause::DeadLease(DeadLease::InstanceGone { expires, .. }) => {
            format!("is held by an instance that is gone; its lease {}", runs_out(*expires, now))
        }
        Cause::DeadLease(DeadLease::NotReclaimed { expired, .. }) => {
            format!(
                "was held by an instance that is gone; its lease ran out {}, and no other instance has taken it yet",
                expired.relative_to(now)
            )
        }
        Cause::DeadLease(DeadLease::InstanceAlive { expired, .. }) => {
            format!("takes longer than its lease, which ran out {}", expired.relative_to(now))
        }
        Cause::Unclaimed(unclaimed) => unclaimed_phrase(unclaimed, now),
        Cause::InstanceStopped { .. } => {
            "waits until another instance takes over its stream, for the one that owned it stopped".to_owned()
        }
        Cause::AwaitsSequence { until } => {
            format!("waits until its event has a commit sequence, {} at the latest", until.relative_to(now))
        }
        Cause::Coalescing(_) => {
            "waits to be grouped with others, which the service does by itself".to_owned()
        }
        Cause::NeverClaimable(never) => never_phrase(never, now),
        Cause::FinishedButScheduled(at) if *at == Instant::Infinity => {
            "is finished but still there, scheduled for never".to_owned()
        }
        Cause::FinishedButScheduled(at) => {
            format!("is finished but still there, scheduled {}", at.relative_to(now))
        }
        Cause::NotBlocked => "is next to run".to_owned(),
        Cause::Unknown => "waits for a reason that no known rule explains".to_owned(),
    }
}

fn unclaimed_phrase(unclaimed: &Unclaimed, now: Instant) -> String {
    match unclaimed {
        Unclaimed::NoInstance => "waits, for no instance of the service is alive".to_owned(),
        Unclaimed::AllIdle => "is waiting because no live instance may claim work".to_owned(),
        Unclaimed::OwnerIdle { .. } => "is waiting because its owner may not claim work".to_owned(),
        Unclaimed::NoValidMap => "is waiting because there is no valid partition map".to_owned(),
        Unclaimed::Owned { live: true, .. } => {
            "can run now; the instance that owns its stream has not taken it yet".to_owned()
        }
        Unclaimed::Owned { live: false, .. } => {
            "can only run on the instance that owns its stream, which is not alive".to_owned()
        }
        Unclaimed::NoPartitionOwner { .. } => "waits, for no live instance owns its partition".to_owned(),
        Unclaimed::HandoverOverdue { deadline, .. } => {
            format!(
                "waits for another instance to take over its partition, which was due {}",
                deadline.relative_to(now)
            )
        }
        Unclaimed::NotTaken(claimers) if claimers.is_empty() => {
            "can run now, but no instance has its share".to_owned()
        }
        Unclaimed::NotTaken(_) => "can run now; no instance has taken it yet".to_owned(),
    }
}

/// Whether the row was never claimed and never failed, so that its schedule is not a back-off.
fn never_tried(facts: &RowFacts) -> bool {
    facts.row.attempts == 0 && facts.row.tries() == 0 && !facts.row.status.is_failed()
}

fn never_phrase(never: &NeverClaimable, now: Instant) -> String {
    match never {
        NeverClaimable::NoStream => {
            "has no stream, and cannot run while another instance owns any stream".to_owned()
        }
        NeverClaimable::StateMissing => {
            "has no row in wh_inbox_state, so no instance ever sees it".to_owned()
        }
        NeverClaimable::NoPartition => {
            "has no partition, so only an owner of the stream could take it".to_owned()
        }
        NeverClaimable::EventMissing => "is about an event that is not in the event store".to_owned(),
        NeverClaimable::EventBodyMissing => "can never run because its event has no body".to_owned(),
        NeverClaimable::RewindOverdue => "is waiting for an overdue rewind of the projection".to_owned(),
        NeverClaimable::EventUnstamped => "is about an event that has no commit sequence yet".to_owned(),
        NeverClaimable::CursorLocked { until } => {
            format!("waits for the projection's cursor, whose lock {}", runs_out(*until, now))
        }
        NeverClaimable::CursorRewinding => "waits for the projection's cursor, which is rewinding".to_owned(),
        NeverClaimable::LeaseWithoutEnd { .. } => "is held by a lease that never ends".to_owned(),
    }
}

/// Explains why the message does not run, and names the culprit.
pub(super) fn why(facts: &RowFacts, cause: &Cause, around: &Circumstances) -> String {
    let (row, now) = (&facts.row, around.now());
    match cause {
        Cause::RetryScheduled(at) => {
            let wait = backoff::explain(row.tries(), row.status.is_failed(), row.scheduled_for, now);
            let again = if never_tried(facts) { "" } else { " again" };
            let why = parker(facts, now).unwrap_or_else(|| wait.sentence(row.tries(), now));
            format!("it can run{again} {}: {why}", at.relative_exactly(now))
        }
        Cause::Parked => parker(facts, now)
            .unwrap_or_else(|| "scheduled_for is infinity, and this tool did not do that".to_owned()),
        Cause::AtMostOnce(schedule) => at_most_once(facts, schedule, now),
        Cause::LiveLease { instance_id, expires } => {
            let since = facts.claimed_at.map_or_else(String::new, |at| format!(", since {}", at.ago(now)));
            format!(
                "instance {instance_id}{} works on it{since}; its lease {}",
                host(around, *instance_id),
                runs_out(*expires, now)
            )
        }
        Cause::DeadLease(dead) => dead_lease(facts, dead, around),
        Cause::Unclaimed(unclaimed) => unclaimed_reason(facts, unclaimed, around),
        Cause::InstanceStopped { instance_id, freed_by } => takeover(*instance_id, *freed_by, around),
        Cause::AwaitsSequence { .. } => {
            "the service publishes an event only once it is stamped with its commit sequence, and keeps the order of the stream; the message is sound, but the commit stamper is late"
                .to_owned()
        }
        Cause::Coalescing(group) => {
            let behind = match blocks(row, around) {
                true => "in this release what is behind it in the stream waits for that",
                false => "nothing waits for it",
            };
            let late = match late_to_be_grouped(row, now) {
                true => format!("; it should have been sent by now: {LATE_GROUPING}"),
                false => String::new(),
            };
            format!("it is collected in group '{group}', and {behind}{late}")
        }
        Cause::NeverClaimable(never) => never_reason(facts, never, around),
        Cause::FinishedButScheduled(_) => {
            "the service does not look at whether a projection item is finished, so one that is scheduled for later keeps those behind it waiting"
                .to_owned()
        }
        Cause::NotBlocked => "an instance takes it at its next turn".to_owned(),
        Cause::Unknown => "see its columns".to_owned(),
    }
}

/// Who parked the row, when and why, if we did.
fn parker(facts: &RowFacts, now: Instant) -> Option<String> {
    let by = facts.parked_by.as_ref()?;
    Some(format!("{} parked it {}: {}", by.actor, by.at.ago(now), by.reason))
}

fn host(around: &Circumstances, instance: Uuid) -> String {
    around.instance(instance).map_or_else(String::new, |instance| format!(" at {}", instance.host_name))
}

/// `instance 0198.. at orders-7d9c has been silent for 40s`.
fn silent(instance: Uuid, around: &Circumstances) -> String {
    let silent = around.instance(instance).and_then(|one| around.now().since(one.last_heartbeat_at));
    let silent = silent.map_or_else(
        || "is not registered any more".to_owned(),
        |silent| format!("has been silent for {}", coarse(silent)),
    );
    format!("instance {instance}{} {silent}", host(around, instance))
}

/// What becomes of the work of an instance that stopped.
pub(super) fn takeover(instance: Uuid, freed_by: Instant, around: &Circumstances) -> String {
    let latest = freed_by.relative_to(around.now());
    format!("{}; another instance takes over its streams, {latest} at the latest", silent(instance, around))
}

fn at_most_once(facts: &RowFacts, schedule: &str, now: Instant) -> String {
    let mut text =
        format!("it must run only once, so the service parked it when it failed; schedule {schedule}");
    let Some(occurrence) = &facts.occurrence else { return text };
    if let Some(key) = &occurrence.schedule_key {
        text.push_str(&format!(" ('{key}')"));
    }
    if let Some(fired) = occurrence.fired_at {
        text.push_str(&format!(", fired {}", fired.ago(now)));
    }
    if let Some(next) = occurrence.next_fire_at {
        let fires = if next > now { "fires next" } else { "was due to fire again" };
        text.push_str(&format!(", {fires} {}", next.relative_to(now)));
    }
    if let Some(later) = occurrence.later_occurrences.filter(|later| *later > 0) {
        let (noun, verb) = if later == 1 { ("message", "waits") } else { ("messages", "wait") };
        text.push_str(&format!("; {later} later {noun} of the schedule {verb} behind it"));
    }
    text
}

fn dead_lease(facts: &RowFacts, dead: &DeadLease, around: &Circumstances) -> String {
    let now = around.now();
    match dead {
        DeadLease::InstanceGone { instance_id, expires } => {
            let until = match around.freed_by(*instance_id) {
                Some(freed_by) if freed_by < *expires => {
                    format!("which is {} at the latest", freed_by.relative_to(now))
                }
                _ => format!("and it {}", runs_out(*expires, now)),
            };
            format!(
                "{}; no other instance may take the message before its lease ends, {until}",
                silent(*instance_id, around)
            )
        }
        DeadLease::NotReclaimed { instance_id, .. } => {
            let nobody = match around.claimers(facts).as_slice() {
                [] => "no instance may take it over".to_owned(),
                claimers => format!("{} can take it over and has not yet", list(claimers)),
            };
            format!("{}; {nobody}", silent(*instance_id, around))
        }
        DeadLease::InstanceAlive { instance_id, .. } => format!(
            "instance {instance_id}{} is alive and did not finish in time: it is slow, or hangs",
            host(around, *instance_id)
        ),
    }
}

fn unclaimed_reason(facts: &RowFacts, unclaimed: &Unclaimed, around: &Circumstances) -> String {
    let partition = || facts.row.partition_number.unwrap_or_default();
    match unclaimed {
        Unclaimed::NoInstance => "start an instance of the service; nothing else can run it".to_owned(),
        Unclaimed::AllIdle => around.all_instances_idle().map(|problem| problem.detail).unwrap_or_default(),
        Unclaimed::OwnerIdle { instance_id } => around.describe_idle(*instance_id).unwrap_or_default(),
        Unclaimed::NoValidMap => {
            "partition_ownership_mode is 'map', and the map is missing or has expired".to_owned()
        }
        Unclaimed::Owned { instance_id, live: true } => {
            format!(
                "instance {instance_id}{} owns the stream and is alive: it is busy, or hangs; look in its log",
                host(around, *instance_id)
            )
        }
        Unclaimed::Owned { instance_id, live: false } => match around.removal(*instance_id) {
            Some(removal) => format!(
                "{} and still owns the stream; another instance should have removed it {}",
                silent(*instance_id, around),
                removal.relative_to(around.now())
            ),
            None => format!(
                "{}, but is connected and owns the stream; no other instance may take the message before that ends",
                silent(*instance_id, around)
            ),
        },
        Unclaimed::NoPartitionOwner { instance_id: Some(owner), .. } => {
            format!(
                "partition {} belongs to an instance that stopped: {}",
                partition(),
                silent(*owner, around)
            )
        }
        Unclaimed::NoPartitionOwner { instance_id: None, .. } => {
            format!("partition {} belongs to no instance", partition())
        }
        Unclaimed::HandoverOverdue { instance_id, .. } => {
            let owner =
                instance_id.map_or_else(|| "no instance".to_owned(), |owner| format!("instance {owner}"));
            format!("partition {} still belongs to {owner}", partition())
        }
        Unclaimed::NotTaken(claimers) => format!("{} may take it", list(claimers)),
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
        NeverClaimable::StateMissing => "retry gives it the missing row".to_owned(),
        NeverClaimable::NoPartition => "partition_number is null and nobody owns the stream".to_owned(),
        NeverClaimable::EventMissing | NeverClaimable::EventUnstamped => {
            let event = row.event_id.map_or_else(|| "unknown".to_owned(), |id| id.to_string());
            format!(
                "event {event}; instances take the message again and again ({} times so far) without any error",
                row.attempts
            )
        }
        NeverClaimable::EventBodyMissing => {
            let event = row.event_id.unwrap_or_default();
            format!("the body of event {event} is gone, and the item was claimed {} times", row.attempts)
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
                Some(at) => format!("it was asked to rewind {}", at.ago(around.now())),
                None => "it was asked to rewind".to_owned(),
            });
            held.into_iter().chain(rewind).collect::<Vec<_>>().join("; ")
        }
        NeverClaimable::LeaseWithoutEnd { instance_id } => {
            format!(
                "instance {instance_id} holds it and lease_expiry is null, so no other instance takes it over"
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
        let (verb, which) = if ahead == 1 { ("is", "it") } else { ("are", "the first of them") };
        let mut note = format!("{} before it {verb} not blocked", messages(ahead));
        if let Some((facts, cause)) = explained[..head].iter().find(|(_, cause)| cause.needs_attention()) {
            note.push_str(&format!("; {} {}", facts.row.message_id, phrase(facts, cause, now)));
        } else if let Some((facts, cause)) = explained[..head].first() {
            note.push_str(&format!("; {which}, {}, {}", facts.row.message_id, phrase(facts, cause, now)));
        }
        notes.push(note);
    }
    let goes_on = explained.get(head).is_some_and(|(_, cause)| !cause.stalls());
    if goes_on && let Some((facts, cause)) = further.iter().find(|(_, cause)| cause.stalls()) {
        notes.push(format!("behind it {} {}: that one needs you", named(facts), phrase(facts, cause, now)));
    }
    if around.promotion == Promotion::Impossible {
        return notes;
    }
    if let Some((facts, Cause::RetryScheduled(_))) = explained.get(head) {
        let row = &facts.row;
        let cap = backoff::DEFAULT_MAX_ATTEMPTS;
        let dies = backoff::dies_in(row.table, row.counter(), row.tries(), cap, row.scheduled_for, now);
        if let Some(dies) = dies {
            notes.push(format!(
                "if it goes on failing, the service moves it to the dead letters in {} at the earliest (after {cap} attempts by default), and what waits behind it then runs past it",
                exact(dies)
            ));
        }
    }
    notes
}
