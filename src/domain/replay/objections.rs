//! Objections to a replay, and warnings about it.

use uuid::Uuid;

use super::choice::{Candidate, unrecovered};
use super::facts::{Body, Details, Facts};
use super::order::{Cursor, LaterEvents};
use super::ownership::Owner;
use super::placement::{Place, Tail};
use super::restore::{EVENT_FLAGS, Restoration};
use crate::base::instant::Instant;
use crate::domain::change::Objection;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::failure_reason::FailureReason;
use crate::domain::recovery_policy::policy;
use crate::domain::rerun::{self, AGAIN, ALLOW_OUT_OF_ORDER, Route};
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::{SourceTable, WorkTable};
use crate::invocation::suggest::command;

/// Allows a dead letter that may belong to another service.
pub const ASSUME_OWN: &str = "--assume-own";
/// The number of redeliveries at which the service's poison detector may act (facts §1.12).
const MANY_OBSERVATIONS: i32 = 3;

/// What the judgement depends on besides the facts.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// The database has several services, so that an unknown owner may be another one.
    pub several_services: bool,
    /// This many deaths with one signature in one generation make `--again` necessary.
    pub max_incarnations: usize,
    pub reset_observations: bool,
    /// The server's time.
    pub now: Instant,
    /// Era D: an inbox row without a stream may wait indefinitely (facts §4).
    pub split_inbox: bool,
    /// The service's own recovery puts messages back, and stays linked to them (facts §3.1, era E).
    pub follows_message: bool,
    /// The dead letter was selected by a filter that did not ask for held ones.
    pub skip_held: bool,
}

/// All objections, the most serious first.
pub fn objections(facts: &Facts, restoration: &Restoration, rules: Rules) -> Vec<Objection> {
    if let Some(purge) = facts.evidence.stream.purge {
        return vec![rerun::purged(purge)];
    }

    let mut found = identity(facts);
    found.extend(state(facts, rules));
    if unrecovered(&facts.choice.chosen.letter) {
        found.extend(rerun::objections(&facts.evidence, Route::Replay));
    }

    found.extend(destination(facts, restoration, rules));
    if rules.follows_message && unrecovered(&facts.choice.chosen.letter) && was_requeued(facts) {
        found.push(has_run(facts.table));
    }

    found.extend(owner(facts, rules));
    found.extend(guarantees(facts, restoration, rules));
    found.extend(rerun::out_of_order(
        facts.ran.0,
        &facts.ran.1,
        Route::Replay,
    ));

    found
}

/// Objections about which dead letter is meant.
fn identity(facts: &Facts) -> Vec<Objection> {
    let choice = &facts.choice;
    let letter = &choice.chosen.letter;
    let mut found = Vec::new();
    if let Some(other) = facts.twice {
        found.push(Objection::new(
            "twice",
            format!("{other} was also selected and is the same message"),
        ));
    }

    if let Some(newer) = choice.newer
        && unrecovered(letter)
    {
        let message =
            format!("the message failed again later; replay its newer dead letter, {newer}");
        found.push(Objection::new("newer-incarnation", message));
    }

    if !choice.others.is_empty() && unrecovered(letter) {
        let others: Vec<String> = choice
            .others
            .iter()
            .map(|other| named(&other.letter))
            .collect();
        let message = format!(
            "the message has other open dead letters, from which the service could run it again: \
             {}",
            others.join(", ")
        );

        found.push(Objection::unless(
            "--supersede-older",
            "older-incarnations",
            message,
        ));
    }

    found
}

/// `ID (outbox, held)`.
fn named(letter: &DeadLetter) -> String {
    let known = SourceTable::from_wh_name(&letter.source_table);
    let table = known.map_or(letter.source_table.as_str(), |table| table.name());
    format!(
        "{} ({table}, {})",
        letter.dead_letter_id, letter.recovery_status
    )
}

/// Objections from the dead letter's own state.
fn state(facts: &Facts, rules: Rules) -> Vec<Objection> {
    let letter = &facts.choice.chosen.letter;
    let where_to = facts.table.map_or("work table", WorkTable::name);
    if !unrecovered(letter) {
        let when = letter
            .recovered_at
            .map_or_else(|| "before".to_owned(), |at| format!("at {}", at.rfc3339()));
        let became = if facts.details.refused_row_remains {
            "its stream then refused the event, which never ran".to_owned()
        } else if facts.details.present {
            format!("the message is now in the {where_to}")
        } else {
            format!("the message is no longer in the {where_to}, so it was processed or deleted")
        };

        return vec![Objection::new(
            "recovered",
            format!("it was recovered {when}; {became}"),
        )];
    }

    if let Some(newer) = recovered_instead(facts, rules) {
        return vec![Objection::new(
            "recovered",
            format!("the message was recovered from a newer dead letter, {newer}"),
        )];
    }

    if rules.skip_held
        && let Some(keeper) = facts
            .details
            .held
            .as_ref()
            .filter(|keeper| !keeper.promoted)
    {
        return vec![Objection::unless(
            "--override-disposition",
            "held",
            keeper.sentence.clone(),
        )];
    }

    match (letter.recovery_status, letter.disposition) {
        (RecoveryStatus::GIVEN_UP, _) => {
            vec![Objection::unless(
                "--override-disposition",
                "given-up",
                "it was given up",
            )]
        }
        (_, Disposition::MARK_PERMANENTLY_FAILED) => {
            vec![Objection::unless(
                "--override-disposition",
                "given-up",
                "it was given up by an operator",
            )]
        }
        // A message that still waits, or has run, gets a separate objection.
        (RecoveryStatus::RECOVERING, _) if rules.follows_message => Vec::new(),
        (RecoveryStatus::RECOVERING, _) => vec![Objection::new(
            "recovering",
            format!(
                "the service started to requeue it but did not finish; hold it first with {}",
                command!("dlq hold {}", letter.dead_letter_id)
            ),
        )],
        (RecoveryStatus::PENDING | RecoveryStatus::HELD, _) => Vec::new(),
        (status, _) => {
            vec![Objection::new(
                "unknown-status",
                format!("unknown recovery status {status}"),
            )]
        }
    }
}

/// The newer dead letter that took over from this one and was recovered (facts §6.32).
///
/// Before era E, both would be marked as recovered. Giving the older one up later does not change
/// what happened.
fn recovered_instead(facts: &Facts, rules: Rules) -> Option<Uuid> {
    let superseded = facts.choice.chosen.superseded || rules.follows_message && facts.details.tried;
    facts.choice.recovered_since.filter(|_| superseded)
}

/// The objection to a message that was replayed before and left its table without a sign of
/// failure.
pub fn has_run(table: Option<WorkTable>) -> Objection {
    let table = table.map_or("work table", WorkTable::name);
    let message = format!(
        "the message was already requeued and is no longer in the {table}; it has probably run and \
         would run twice"
    );
    Objection::unless(AGAIN, "ran-since", message)
}

/// Whether the message was replayed before and is gone without a sign of failure.
///
/// The status is no guide: a sweep resets it to pending while the message waits, and the service
/// then holds the dead letter once its tries are used up (facts §7).
fn was_requeued(facts: &Facts) -> bool {
    let choice = &facts.choice;
    let details = &facts.details;
    details.tried
        && may_have_run(facts)
        && choice.newer.is_none()
        && choice.recovered_since.is_none()
}

/// Whether the message has left its work table, and the service has no evidence that it never ran.
fn may_have_run(facts: &Facts) -> bool {
    !facts.details.present && facts.evidence.completed != Some(false)
}

/// Reasons of messages that were never stored, so that their events are not in the event store
/// (facts §6.34).
const NEVER_STORED: [FailureReason; 4] = [
    FailureReason::MIXED_STREAM_REFUSED,
    FailureReason::OUTBOX_STORE_FAILED,
    FailureReason::STREAM_SEALED,
    FailureReason::STREAM_ARCHIVED,
];
/// Objections from the target table.
fn destination(facts: &Facts, restoration: &Restoration, rules: Rules) -> Vec<Objection> {
    let letter = &facts.choice.chosen.letter;
    let details = &facts.details;
    let Some(table) = facts.table else {
        let message = format!(
            "it can't be replayed because its source table '{}' is unknown",
            letter.source_table
        );
        return vec![Objection::new("unknown-table", message)];
    };

    let mut found = Vec::new();
    if details.refused_row_remains && unrecovered(letter) {
        found.push(rerun::refused_row_remains());
    } else if details.present && unrecovered(letter) {
        let message = format!("the message is already in the {table} and would run twice");
        found.push(Objection::new("already-back", message));
    }

    let reason = letter.failure_reason;
    if rules.follows_message
        && table == WorkTable::Inbox
        && !facts.handed_over
        && restoration.lost.contains(&"is_event")
    {
        let (why, remedy) = match policy(reason).max_attempts {
            0 => (
                format!("the service never retries {reason} failures"),
                "replay it",
            ),
            _ => (
                "no instance of the service is running".to_owned(),
                "start an instance, or replay it",
            ),
        };

        let message = format!(
            "can't tell whether the message is an event, and {why}; {remedy} when the inbox \
             contains another message of this type"
        );
        found.push(Objection::new("service-only", message));
    } else if !rules.follows_message && NEVER_STORED.contains(&reason) && details.event.is_none() {
        let message =
            "its event is not in the event store, and this version of the service would not add it";
        found.push(Objection::new("never-stored", message));
    }

    if let Some(column) = &details.too_long {
        found.push(Objection::new(
            "too-long",
            format!("its {column} is too long for the {table}"),
        ));
    }

    if table == WorkTable::Perspective {
        if facts.stream_id.is_none() {
            found.push(Objection::new(
                "no-stream",
                "it has no stream, and a projection needs one",
            ));
        }

        if let Some(holder) = details.unique_holder {
            let message = format!("its projection already has this event as work row {holder}");
            found.push(Objection::new("unique-conflict", message));
        }

        match details.event_id {
            None => found.push(Objection::new("event-missing", "it has no event id")),
            Some(event) if details.event.is_none() => {
                let message = format!(
                    "event {event} is not in the event store, so the projection could never apply \
                     it"
                );
                found.push(Objection::new("event-missing", message));
            }
            Some(_) => {}
        }
    } else if details.body == Body::Missing {
        found.push(Objection::new(
            "body-missing",
            "its body (event_data) is missing, and there is no other copy",
        ));
    }

    found
}

/// Objects if the chosen dead letter, or another that the replay would give up, may belong to
/// another service.
fn owner(facts: &Facts, rules: Rules) -> Vec<Objection> {
    let candidates = std::iter::once(&facts.choice.chosen).chain(&facts.choice.others);
    candidates
        .filter_map(|candidate| not_ours(candidate, rules.several_services))
        .take(1)
        .collect()
}

/// Objects to running or settling a dead letter that belongs to another service, or may if there
/// are several.
pub fn not_ours(candidate: &Candidate, several_services: bool) -> Option<Objection> {
    match candidate.owner {
        Owner::Own => None,
        Owner::Foreign => Some(Objection::new(
            "foreign",
            format!("it belongs to another service: {}", candidate.evidence),
        )),
        Owner::Unknown => several_services.then(|| {
            let id = candidate.letter.dead_letter_id;
            let message = format!(
                "dead letter {id} may belong to another service: {}",
                candidate.evidence
            );
            Objection::unless(ASSUME_OWN, "owner-unknown", message)
        }),
    }
}

/// Objections about guarantees that another run may break.
fn guarantees(facts: &Facts, restoration: &Restoration, rules: Rules) -> Vec<Objection> {
    let mut found = Vec::new();
    if let Some(schedule) = &facts.details.at_most_once {
        let message =
            format!("it is a scheduled message that must run only once (schedule {schedule})");
        found.push(Objection::unless(
            "--break-at-most-once",
            "at-most-once",
            message,
        ));
    }

    let letter = &facts.choice.chosen.letter;
    if let (Some(newer), Some(table)) = (facts.choice.recovered_since, facts.table)
        && unrecovered(letter)
        && recovered_instead(facts, rules).is_none()
        && may_have_run(facts)
    {
        let message = format!(
            "its newer dead letter {newer} was requeued and the message is no longer in the \
             {table}, so it has run or been deleted"
        );
        found.push(Objection::unless(AGAIN, "ran-since", message));
    }

    if facts.deaths >= rules.max_incarnations {
        let generation = &facts.choice.chosen.letter.generation;
        let message = format!(
            "it failed {} times with the same error in generation {generation}, and will probably \
             fail again",
            facts.deaths
        );
        found.push(Objection::unless(AGAIN, "died-again", message));
    }

    for name in restoration.truly_lost() {
        let (code, message) = match name {
            "scope" => (
                "scope-lost",
                "its tenant scope is lost, so it would run without a tenant",
            ),
            "is_event" => (
                "kind-lost",
                "can't tell whether it is an event, so it would be handled as a command",
            ),
            EVENT_FLAGS => (
                "flags-lost",
                "can't tell whether the event is ephemeral or collective, so it would be stored \
                 permanently as an ordinary event",
            ),
            _ => (
                "lossy",
                "one of its original column values can't be restored",
            ),
        };

        found.push(Objection::unless("--allow-lossy", code, message));
    }

    found
}

/// Objects if the message can only go behind later messages that are still waiting.
pub fn overtaken(place: Place) -> Option<Objection> {
    let message = format!(
        "newer messages are waiting, and it would be placed {}",
        place.phrase()
    );

    match place {
        Place::Tail(_, Tail::NoGap) => Some(Objection::unless(
            ALLOW_OUT_OF_ORDER,
            "out-of-order",
            message,
        )),
        _ => None,
    }
}

/// Objects if a received event would be stored after later ones that wait in the inbox.
///
/// It gets a new arrival time, so only the sender's commit sequence can put it first. That doesn't
/// help if the service requeues it, because the others will have run by its next scan.
pub fn overtaken_in_inbox(later: LaterEvents, handed_over: bool) -> Option<Objection> {
    let is_overtaken = later.waits_unsequenced || later.waits && handed_over;
    let message =
        "newer events of its stream are waiting in the inbox, and it would be stored after them";
    is_overtaken.then(|| Objection::unless(ALLOW_OUT_OF_ORDER, "out-of-order", message))
}

/// Describes what delayed the row before it was dead-lettered. A replay does not restore that.
fn former_delay(details: &Details, rules: Rules) -> Option<String> {
    let what = match details.scheduled_for {
        _ if details.coalescing => "it was waiting to be grouped".to_owned(),
        Some(Instant::Infinity) => "it was parked".to_owned(),
        Some(time) if time > rules.now => format!("it was scheduled for {}", time.rfc3339()),
        _ => return None,
    };

    Some(format!(
        "{what} before it failed; after a replay it can run immediately"
    ))
}

/// Warnings to show before the replay.
pub fn warnings(facts: &Facts, restoration: &Restoration, rules: Rules) -> Vec<String> {
    let details = &facts.details;
    let deliberate_hold = details.held.iter().filter(|keeper| !keeper.imported);
    let mut sentences: Vec<String> = deliberate_hold
        .map(|keeper| keeper.sentence.clone())
        .collect();
    let is_kind_assumed = restoration.inferred.contains(&"is_event") && !facts.evidence.is_event;
    if is_kind_assumed {
        let kind = if facts.habits.is_event == Some(true) {
            "an event"
        } else {
            "a command"
        };

        sentences.push(format!(
            "assuming that it is {kind}, like other messages of its type"
        ));
    }

    if !facts.choice.given_up.is_empty() {
        let others: Vec<String> = facts
            .choice
            .given_up
            .iter()
            .map(|letter| named(letter))
            .collect();

        sentences.push(format!(
            "the message's other dead letters are closed and will stay closed: {}",
            others.join(", ")
        ));
    }

    if let Place::Tail(..) | Place::Among(_) = facts.place
        && facts.table == Some(WorkTable::Outbox)
    {
        sentences.push(format!("it will be placed {}", facts.place.phrase()));
    }

    sentences.extend(former_delay(details, rules));
    if facts.table == Some(WorkTable::Outbox)
        && facts.choice.chosen.letter.source_id.get_version_num() != 7
    {
        let edit = command!("dlq edit {}", facts.choice.chosen.letter.dead_letter_id);
        sentences.push(format!(
            "the service publishes only UUIDv7 message ids; {edit} sends a copy with a new id"
        ));
    }

    match facts.table {
        Some(WorkTable::Inbox)
            if facts.stream_id.is_none()
                && rules.split_inbox
                && (facts.handed_over || !rules.follows_message) =>
        {
            sentences.push(
                "it has no stream, so it won't be claimed while another instance owns any stream; \
                 if that continues, it will be deleted"
                    .to_owned(),
            )
        }
        Some(WorkTable::Perspective) => {
            match details.cursor {
                Cursor::Past => sentences.push(
                    "its projection is already past this event and will rewind to it".to_owned(),
                ),
                Cursor::On => {
                    sentences.push("its projection's cursor is already at this event".to_owned())
                }
                Cursor::Before | Cursor::Missing => {}
            }

            if details.event.is_some_and(|event| !event.stamped) {
                sentences.push(
                    "the projection can't apply its event until the event is stamped".to_owned(),
                );
            }
        }
        _ => {}
    }

    if details.body == Body::InEventStore && facts.table != Some(WorkTable::Perspective) {
        sentences
            .push("its dead letter has no body, so the body comes from the event store".to_owned());
    }

    if let Some(count) = details
        .observations
        .filter(|&count| count >= MANY_OBSERVATIONS)
        && !rules.reset_observations
    {
        sentences.push(format!(
            "it was seen {count} times, so the service may treat it as poison; \
             `--reset-observations` resets the count"
        ));
    }

    if !facts.choice.chosen.copies.is_empty() {
        sentences.push(format!(
            "an unrecovered copy of this dead letter exists in {}, so a service that reads it may \
             also run the message",
            facts.choice.chosen.copies.join(", ")
        ));
    }

    if rules.follows_message
        && details.saved_is_event == Some(true)
        && details.event.is_none()
        && facts.stream_id.is_some()
    {
        sentences.push(
            "the service will add its event to the event store, which can't be undone".to_owned(),
        );
    }

    if restoration.inferred.contains(&"flags") && !is_kind_assumed {
        sentences
            .push("assuming that it has the same flags as other events of its type".to_owned());
    }

    sentences
}
