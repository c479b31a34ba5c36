//! Finds the reasons not to replay a dead letter.

use uuid::Uuid;

use super::choice::{DeadLetterCandidate, can_be_resent, is_unrecovered};
use super::facts::{DeadLetterBody, ReplayFacts};
use super::order::{LaterMessages, LaterRan};
use super::ownership::DeadLetterOwner;
use super::placement::{StreamPlacement, TailReason};
use super::restore::{ColumnRestoration, DERIVED_METADATA, EVENT_FLAGS};
use crate::base::instant::Instant;
use crate::base::sentences::as_sentence;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::objection::{Objection, ObjectionCode, SuggestedFlag};
use crate::domain::rebuild::advise_rebuild;
use crate::domain::recovery_policy::policy_for;
use crate::domain::release::Rules;
use crate::domain::rerun::{
    self, AGAIN, ALLOW_LOSSY, ALLOW_OUT_OF_ORDER, MAX_INCARNATIONS, NEVER_STORED_REASONS,
    at_most_once_objection,
};
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::command;

/// The flag that allows a dead letter that may belong to another service.
pub const ASSUME_OWN: &str = "--assume-own";
/// The flag that allows a dead letter that was given up.
const OVERRIDE_DISPOSITION: &str = "--override-disposition";

/// The options and service properties that the objections depend on, besides the [`ReplayFacts`].
#[derive(Clone, Copy, Debug)]
pub struct ReplayRules {
    /// The database has several services, so that an unknown owner may be another one.
    pub has_several_services: bool,
    /// Whether the service can rebuild single streams.
    pub can_rebuild: bool,
    /// This many dead letters with one signature in one generation make `--again` necessary.
    pub max_incarnations: usize,
    /// Whether the replay resets the message's redelivery count.
    pub reset_observations: bool,
    /// The server's time.
    pub now: Instant,
    pub release: Rules,
    /// Whether the failures of an outage are excused from `max_incarnations`.
    pub includes_outage: bool,
}

/// Collects the objections that are specific to a replay, the most serious first.
pub fn objections(
    facts: &ReplayFacts,
    restoration: &ColumnRestoration,
    rules: ReplayRules,
) -> Vec<Objection> {
    // The engine refuses a message of a purged stream, and nothing else is worth saying about it.
    if facts.evidence.stream.purge.is_some() {
        return Vec::new();
    }

    let is_open = is_unrecovered(&facts.choice.chosen.letter);
    let mut objections = identity_objections(facts);
    objections.extend(state_objection(facts, rules));
    rerun::object_if_edited(&mut objections, facts.details.edited_copy);
    objections.extend(destination_objections(facts, restoration, rules));
    if rules.release.follows_message && is_open && was_requeued(facts) {
        objections.push(already_ran_objection(
            &facts.choice.chosen.letter,
            facts.table,
        ));
    }
    objections.extend(owner_objection(facts, rules));
    objections.extend(guarantee_objections(facts, restoration, rules));

    let (later_ran, evidence) = &facts.later_ran;
    let can_be_rebuilt = facts.table == Some(WorkTable::Perspective)
        && *later_ran == LaterRan::Yes
        && rules.can_rebuild;
    let late = rerun::out_of_order_objection(*later_ran, evidence);
    objections.extend(match late {
        Some(late) if can_be_rebuilt => Some(advise_rebuild(
            late,
            facts.choice.chosen.letter.dead_letter_id,
        )),
        late => late,
    });
    objections
}

/// Objects if another dead letter or item of the same message conflicts with this one.
fn identity_objections(facts: &ReplayFacts) -> Vec<Objection> {
    let choice = &facts.choice;
    let mut objections = Vec::new();

    if let Some(other) = facts.duplicate_item {
        objections.push(Objection::new(
            ObjectionCode::Twice,
            format!("The same message was also selected as {other}."),
        ));
    }

    if let Some(newer) = choice.newer_id
        && facts.is_open()
    {
        let message =
            format!("The message failed again later. Replay its newer dead letter, {newer}.");
        objections.push(Objection::new(ObjectionCode::NewerIncarnation, message));
    }

    if !choice.other_open.is_empty() && facts.is_open() {
        let others: Vec<String> = choice
            .other_open
            .iter()
            .map(|other| describe_dead_letter(&other.letter))
            .collect();
        let message = format!(
            "The service could run the message again from its other open dead letters, {}.",
            others.join(", ")
        );

        objections.push(Objection::unless(
            "--supersede-older",
            ObjectionCode::OlderIncarnations,
            message,
        ));
    }

    objections
}

/// Formats a dead letter as `ID (outbox, held)`.
pub(super) fn describe_dead_letter(letter: &DeadLetter) -> String {
    let table = letter.source_table.short_name();
    format!(
        "{} ({table}, {})",
        letter.dead_letter_id, letter.recovery_status
    )
}

/// Objects if the dead letter's own state forbids a replay.
fn state_objection(facts: &ReplayFacts, rules: ReplayRules) -> Option<Objection> {
    let letter = &facts.choice.chosen.letter;
    if !is_unrecovered(letter) {
        return (!facts.is_resent).then(|| already_recovered_objection(facts));
    }

    if let Some(other) = recovered_successor(facts, rules) {
        let message = format!("the message has since been recovered from dead letter {other}");
        return Some(Objection::new(ObjectionCode::Recovered, message));
    }

    let given_up =
        |message: &str| Objection::unless(OVERRIDE_DISPOSITION, ObjectionCode::GivenUp, message);
    match (letter.recovery_status, letter.disposition) {
        (RecoveryStatus::GIVEN_UP, _) => Some(given_up("it was given up")),
        (_, Disposition::MARK_PERMANENTLY_FAILED) => {
            Some(given_up("it was given up by an operator"))
        }
        // A message that still waits, or has run, gets a separate objection.
        (RecoveryStatus::RECOVERING, _) if rules.release.follows_message => None,
        (RecoveryStatus::RECOVERING, _) => {
            let message = format!(
                "The service started to requeue it, but did not finish. Hold it first with {}.",
                command!("dlq hold {}", letter.dead_letter_id)
            );
            Some(Objection::new(ObjectionCode::Recovering, message))
        }
        (RecoveryStatus::PENDING, Disposition::RETRY_NOW) if repeats_handover(facts, rules) => {
            let message = "it has already been handed to the service, which will requeue it";
            Some(Objection::new(ObjectionCode::AlreadyHandedOver, message))
        }
        (RecoveryStatus::PENDING | RecoveryStatus::HELD, _) => None,
        (status, _) => {
            let message = format!("Its recovery status, {status}, is unknown.");
            Some(Objection::new(ObjectionCode::UnknownStatus, message))
        }
    }
}

/// Whether a handover would leave the dead letter as an earlier one has left it. The undo of the
/// second could not withdraw the first.
fn repeats_handover(facts: &ReplayFacts, rules: ReplayRules) -> bool {
    let letter = &facts.choice.chosen.letter;
    facts.is_delegated_to_service
        && letter.recovery_attempts == 0
        && letter.next_recovery_at.is_none_or(|at| at <= rules.now)
}

fn already_recovered_objection(facts: &ReplayFacts) -> Objection {
    let table = facts.table.map_or("work table", WorkTable::name);
    let letter = &facts.choice.chosen.letter;
    let when = match letter.recovered_at {
        Some(at) => format!("at {}", at.date_and_time()),
        None => "before".to_owned(),
    };
    let outcome = if facts.details.refused_row_remains {
        "Its stream then refused the event, which never ran.".to_owned()
    } else if facts.details.is_in_work_table {
        format!("The message is now in the {table}.")
    } else if let Some(newer) = facts.choice.newer_id {
        format!("The message failed again later, and its newer dead letter is {newer}.")
    } else if facts.details.was_discarded {
        let message = format!("The service discarded it {when}, so its message never ran.");
        return Objection::new(ObjectionCode::Recovered, message);
    } else if can_be_resent(letter) {
        let resend = command!("replay {} --resend", letter.dead_letter_id);
        format!("The message has left the outbox. If it never arrived, run {resend}.")
    } else {
        format!("The message is no longer in the {table}, so it was processed or deleted.")
    };

    Objection::new(
        ObjectionCode::Recovered,
        format!("It was recovered {when}. {outcome}"),
    )
}

/// Finds the newer dead letter that superseded this one and was recovered (facts §6.32).
///
/// Before 0.2624.0, both would be marked as recovered. Giving the older one up later does not
/// change what happened.
fn recovered_successor(facts: &ReplayFacts, rules: ReplayRules) -> Option<Uuid> {
    if facts.choice.chosen.is_superseded
        || (rules.release.follows_message && facts.details.recovery_was_tried)
    {
        facts.choice.recovered_since
    } else {
        None
    }
}

/// The objection to a message that was replayed before and left its table without a sign of
/// failure.
pub fn already_ran_objection(letter: &DeadLetter, table: Option<WorkTable>) -> Objection {
    let table = table.map_or("work table", WorkTable::name);
    let message = match letter.replaced_by {
        Some(_) => "The message failed again, and its newer dead letter is gone. Unless that dead \
                    letter was given up and purged, the message has probably run, and would run \
                    twice."
            .to_owned(),
        None if letter.recovery_status == RecoveryStatus::RECOVERING => format!(
            "The message was already requeued, and is no longer in the {table}. It may have been \
             deleted, but if it has run, it would run twice."
        ),
        None => format!(
            "The message was already requeued, and is no longer in the {table}. It has probably \
             run, and would run twice."
        ),
    };
    Objection::unless(AGAIN, ObjectionCode::RanSince, message)
}

/// Whether the message was replayed before and is gone without a sign of failure.
///
/// The status is no guide: a sweep resets it to pending while the message waits, and the service
/// then holds the dead letter once its tries are used up (facts §7).
fn was_requeued(facts: &ReplayFacts) -> bool {
    let choice = &facts.choice;
    let details = &facts.details;
    details.recovery_was_tried
        && may_have_run(facts)
        && choice.newer_id.is_none()
        && choice.recovered_since.is_none()
}

/// Whether the message has left its work table, and the service has no evidence that it never ran.
fn may_have_run(facts: &ReplayFacts) -> bool {
    !facts.details.is_in_work_table && facts.evidence.completed != Some(false)
}

/// Objects if the message can't be written to its work table.
fn destination_objections(
    facts: &ReplayFacts,
    restoration: &ColumnRestoration,
    rules: ReplayRules,
) -> Vec<Objection> {
    let letter = &facts.choice.chosen.letter;
    let details = &facts.details;
    let Some(table) = facts.table else {
        return defect_objections(facts);
    };

    let mut objections = Vec::new();
    if details.refused_row_remains && is_unrecovered(letter) {
        objections.push(rerun::refused_row_objection());
    } else if details.is_in_work_table && facts.is_open() {
        let message = format!("the message is already in the {table} and would run twice");
        objections.push(Objection::new(ObjectionCode::AlreadyBack, message));
    }

    let reason = letter.failure_reason;
    // If the service never retries the message, `--allow-lossy` is the only way to run it.
    if rules.release.follows_message
        && table == WorkTable::Inbox
        && !facts.is_delegated_to_service
        && restoration.lost.contains(&"is_event")
        && policy_for(reason).max_attempts > 0
    {
        let message = "Only the service can tell whether the message is an event, and no instance \
                       is running. Start one, or replay the message when the inbox contains \
                       another of this type.";
        objections.push(Objection::new(ObjectionCode::ServiceOnly, message));
    } else if !rules.release.follows_message
        && NEVER_STORED_REASONS.contains(&reason)
        && details.event.is_none()
    {
        let message =
            "its event is not in the event store, and this version of the service would not add it";
        objections.push(Objection::new(ObjectionCode::NeverStored, message));
    }

    if let Some(item_id) = details.conflicting_item {
        let message = format!("its projection already has this event as work row {item_id}");
        objections.push(Objection::new(ObjectionCode::UniqueConflict, message));
    }

    objections.extend(defect_objections(facts));
    objections
}

/// Objects if the dead letter can't become a work row as it is, and says how to close it.
fn defect_objections(facts: &ReplayFacts) -> Vec<Objection> {
    let letter = &facts.choice.chosen.letter;
    let details = &facts.details;
    let mut objections = Vec::new();

    if let Some(column) = &details.overlong_column
        && let Some(table) = facts.table
    {
        let message = format!("its {column} is too long for the {table}");
        objections.push(Objection::new(ObjectionCode::TooLong, message));
    }

    match facts.table {
        None => {
            let message = format!(
                "Its source table '{}' is not wh_outbox, wh_inbox, wh_perspective_events or broker.",
                letter.source_table
            );
            objections.push(Objection::new(ObjectionCode::UnknownTable, message));
        }
        Some(WorkTable::Perspective) => objections.extend(projection_objections(facts)),
        Some(_) if details.body == DeadLetterBody::Missing => {
            let message = "its body (event_data) is missing, and there is no other copy";
            objections.push(Objection::new(ObjectionCode::BodyMissing, message));
        }
        Some(_) => {}
    }

    // What is missing here may exist in the service that owns the dead letter.
    if let Some(last) = objections.last_mut()
        && !letter.status.is_closed()
        && facts.choice.chosen.owner != DeadLetterOwner::Foreign
    {
        let give_up = command!("dlq give-up {}", letter.dead_letter_id);
        last.about_one.push(format!(
            "If that can't be repaired, close it with {give_up}."
        ));
    }
    objections
}

fn projection_objections(facts: &ReplayFacts) -> Vec<Objection> {
    let details = &facts.details;
    let mut objections = Vec::new();

    if facts.stream_id.is_none() {
        let message = "it has no stream, and a projection needs one";
        objections.push(Objection::new(ObjectionCode::NoStream, message));
    }

    match details.event_id {
        None => objections.push(Objection::new(
            ObjectionCode::EventMissing,
            "it has no event id",
        )),
        Some(event) if details.event.is_none() => {
            let message = format!(
                "event {event} is not in the event store, so the projection could never apply it"
            );
            objections.push(Objection::new(ObjectionCode::EventMissing, message));
        }
        Some(_) => {}
    }

    objections
}

/// Objects if the chosen dead letter, or another that the replay would give up, may belong to
/// another service.
fn owner_objection(facts: &ReplayFacts, rules: ReplayRules) -> Option<Objection> {
    std::iter::once(&facts.choice.chosen)
        .chain(&facts.choice.other_open)
        .find_map(|candidate| ownership_objection(candidate, rules.has_several_services))
}

const GRANT_FOR_OWNER: &str = "To let whizbang identify the owner, grant this role USAGE on that \
    schema, and SELECT on its wh_service_instances, wh_message_deduplication and wh_event_store.";
const ABOUT_UNREADABLE_OWNERS: &str = "They may belong to a service that this role can't read. \
    Grant the role USAGE on that schema, and SELECT on its wh_service_instances, \
    wh_message_deduplication and wh_event_store.";

/// Objects to running or settling a dead letter that belongs to another service, or may if there
/// are several.
pub fn ownership_objection(
    candidate: &DeadLetterCandidate,
    several_services: bool,
) -> Option<Objection> {
    match candidate.owner {
        DeadLetterOwner::Own => None,
        DeadLetterOwner::Foreign => Some(Objection::new(
            ObjectionCode::Foreign,
            format!(
                "It belongs to another service ({}).",
                candidate.owner_evidence
            ),
        )),
        DeadLetterOwner::Unknown if several_services => {
            let id = candidate.letter.dead_letter_id;
            let message = format!(
                "Dead letter {id} may belong to another service. {}",
                as_sentence(&candidate.owner_evidence)
            );
            let mut objection = Objection::unless(ASSUME_OWN, ObjectionCode::OwnerUnknown, message);
            if !candidate.unreadable_services.is_empty() {
                objection.about_one.push(GRANT_FOR_OWNER);
                objection.about_many = ABOUT_UNREADABLE_OWNERS;
            }
            Some(objection)
        }
        DeadLetterOwner::Unknown => None,
    }
}

/// Objects if another run may break a guarantee, or lose a column.
fn guarantee_objections(
    facts: &ReplayFacts,
    restoration: &ColumnRestoration,
    rules: ReplayRules,
) -> Vec<Objection> {
    let schedule = facts.details.at_most_once_schedule.as_deref();
    let mut objections = Vec::from_iter(schedule.map(at_most_once_objection));

    let letter = &facts.choice.chosen.letter;
    if let (Some(other), Some(table)) = (facts.choice.recovered_since, facts.table)
        && is_unrecovered(letter)
        && recovered_successor(facts, rules).is_none()
        && may_have_run(facts)
    {
        let message = format!(
            "The message has since been requeued from dead letter {other}. It is no longer in the \
             {table}, so it has run or been deleted."
        );
        objections.push(Objection::unless(AGAIN, ObjectionCode::RanSince, message));
    }

    let is_excused = facts.failed_in_outage && rules.includes_outage;
    if !facts.is_resent && !is_excused {
        objections.extend(repeated_failure_objection(facts, rules));
    }

    objections.extend(
        restoration
            .lost_without_default()
            .map(lost_column_objection),
    );
    objections
}

/// Objects if the message has failed too often with the same error.
///
/// `--again` overrides this too, but isn't suggested, because it also admits messages that have
/// probably run.
fn repeated_failure_objection(facts: &ReplayFacts, rules: ReplayRules) -> Option<Objection> {
    let count = facts.same_error_incarnations;
    if count < rules.max_incarnations {
        return None;
    }

    let higher_limit = limit_above(count);
    let times = match count {
        1 => "once".to_owned(),
        2 => "twice".to_owned(),
        _ => format!("{count} times"),
    };
    let objection = if facts.failed_in_outage {
        let message = format!(
            "It has failed {times} with a transient error, and only the service has retried it."
        );
        Objection::unless(AGAIN, ObjectionCode::DiedAgain, message)
            .with_plural("They failed again with a transient error when the service retried them.")
    } else {
        let message =
            format!("It has failed {times} with this error on this version of the service.");
        Objection::unless(AGAIN, ObjectionCode::DiedAgain, message)
    };
    Some(objection.with_suggestion(Some(higher_limit)))
}

fn limit_above(failure_count: usize) -> SuggestedFlag {
    SuggestedFlag {
        name: MAX_INCARNATIONS,
        value: Some(failure_count + 1),
    }
}

/// The objection to a replay that can't restore `column`.
fn lost_column_objection(column: &str) -> Objection {
    let (code, message) = match column {
        "scope" => (
            ObjectionCode::ScopeLost,
            "its tenant scope is lost, so it would run without a tenant",
        ),
        "is_event" => (
            ObjectionCode::KindLost,
            "It may be an event, but would be handled as a command.",
        ),
        EVENT_FLAGS => (
            ObjectionCode::FlagsLost,
            "It may be an ephemeral or collective event, but would be stored permanently as an \
             ordinary one.",
        ),
        DERIVED_METADATA => (
            ObjectionCode::Lossy,
            "It would be stored without its superseding key, time to live or data subjects, which \
             only a running service can derive.",
        ),
        _ => (
            ObjectionCode::Lossy,
            "one of its original column values can't be restored",
        ),
    };
    Objection::unless(ALLOW_LOSSY, code, message)
}

/// Objects if the message can only go behind later messages that are still waiting. `--at-tail`
/// doesn't imply consent for a received event, whose place in the event store is final.
pub fn overtaken_objection(placement: StreamPlacement, later: &LaterMessages) -> Option<Objection> {
    let is_overtaken = match placement {
        StreamPlacement::Tail(_, TailReason::NoGap | TailReason::TooOld) => later.is_any_waiting(),
        StreamPlacement::Tail(_, TailReason::Requested) => later.is_event_waiting(),
        _ => false,
    };
    if !is_overtaken {
        return None;
    }

    let message = match placement {
        StreamPlacement::Tail(_, TailReason::TooOld) => {
            "Newer events have waited so long that a place ahead of them would expose it to \
             deletion. To keep the order, promote them too, and replay them all together."
                .to_owned()
        }
        _ => format!(
            "newer messages are waiting, and it would be placed {}",
            placement.description()
        ),
    };
    Some(
        Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, message)
            .with_plural("They would run after newer messages that are waiting."),
    )
}

/// The objection to a received event that the service would store out of place, because it stores
/// those that it claims together by their ids (facts §20.5).
pub fn stored_by_id_objection() -> Objection {
    Objection::unless(
        ALLOW_OUT_OF_ORDER,
        ObjectionCode::OutOfOrder,
        "The service would store its stream in the order of the ids, permanently. If earlier events are waiting or are replayed now, repeat the replay once they have been stored.",
    )
    .with_plural(
        "The service would store their streams in the order of the ids, permanently. If earlier events are waiting or are replayed now, repeat the replay once they have been stored.",
    )
}

/// The objection to a received event that only the service can requeue, while later ones wait in
/// the inbox. Those will have run by its next scan.
pub fn late_handover_objection() -> Objection {
    let message =
        "newer events of its stream are waiting in the inbox, and it would be stored after them";
    Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, message)
        .with_plural("They would run after newer messages that are waiting.")
}
