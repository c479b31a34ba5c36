//! Warnings about a replay, which don't prevent it.

use super::facts::{DeadLetterBody, ReplayDetails, ReplayFacts};
use super::objections::{ReplayRules, describe_dead_letter};
use super::order::CursorPosition;
use super::placement::StreamPlacement;
use super::restore::ColumnRestoration;
use crate::domain::objection::Warning;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::command;

/// The number of redeliveries at which the service's poison detector may act (facts §1.12).
const POISON_OBSERVATION_COUNT: i32 = 3;

/// Collects the warnings to show before the replay.
pub fn warnings(
    facts: &ReplayFacts,
    restoration: &ColumnRestoration,
    rules: ReplayRules,
) -> Vec<Warning> {
    let details = &facts.details;
    let is_kind_assumed = restoration.inferred.contains(&"is_event") && !facts.evidence.is_event;
    let mut warnings = Vec::new();

    if facts.is_resent && details.was_discarded {
        warnings.push(Warning::new(
            "The service discarded it, so it may not be meant to be sent.",
            "The service discarded them, so they may not be meant to be sent.",
        ));
    } else if facts.is_resent {
        warnings.push(Warning::new(
            "It was sent before. Receivers drop a duplicate only for a limited time (30 days by \
             default).",
            "They were sent before. Receivers drop a duplicate only for a limited time (30 days by \
             default).",
        ));
    }
    if is_kind_assumed {
        warnings.push(assumed_kind_warning(facts).minor());
    }
    warnings.extend(closed_dead_letters_warning(facts));
    warnings.extend(changed_position_warning(facts));

    match facts.table {
        Some(WorkTable::Outbox) if rules.release.gives_up_other_ids => {}
        Some(WorkTable::Outbox) => warnings.extend(unpublishable_id_warning(facts)),
        Some(WorkTable::Inbox) => warnings.extend(missing_stream_warning(facts, rules)),
        Some(WorkTable::Perspective) => warnings.extend(projection_warnings(details)),
        None => {}
    }

    if details.body == DeadLetterBody::InEventStore && facts.table != Some(WorkTable::Perspective) {
        let warning = Warning::new(
            "Its dead letter has no body, so the body comes from the event store.",
            "Their dead letters have no bodies, so those come from the event store.",
        );
        warnings.push(warning.minor());
    }
    warnings.extend(observations_warning(details, rules));
    warnings.extend(unrecovered_copies_warning(facts));
    warnings.extend(appended_event_warning(facts, rules));
    if restoration.inferred.contains(&"flags") && !is_kind_assumed {
        let warning = Warning::new(
            "It is assumed to have the same flags as other events of its type.",
            "They are assumed to have the same flags as other events of their types.",
        );
        warnings.push(warning.minor());
    }

    warnings
}

fn assumed_kind_warning(facts: &ReplayFacts) -> Warning {
    let (one, many) = if facts.typical_columns.is_event == Some(true) {
        ("an event", "events")
    } else {
        ("a command", "commands")
    };
    Warning::new(
        format!("It is assumed to be {one}, like other messages of its type."),
        format!("They are assumed to be {many}, like other messages of their types."),
    )
}

fn closed_dead_letters_warning(facts: &ReplayFacts) -> Option<Warning> {
    let closed = &facts.choice.closed;
    if closed.is_empty() {
        return None;
    }

    let others: Vec<String> = closed
        .iter()
        .map(|letter| describe_dead_letter(letter))
        .collect();
    Some(Warning::new(
        format!(
            "The message's other dead letters, {}, are closed and will stay closed.",
            others.join(", ")
        ),
        "Their messages have other dead letters, which are closed and will stay closed.",
    ))
}

fn changed_position_warning(facts: &ReplayFacts) -> Option<Warning> {
    match facts.placement {
        StreamPlacement::Tail(..) | StreamPlacement::Among(_)
            if facts.table == Some(WorkTable::Outbox) =>
        {
            Some(Warning::new(
                format!("It will be placed {}.", facts.placement.description()),
                "They won't return to exactly their original positions in their streams.",
            ))
        }
        _ => None,
    }
}

fn unpublishable_id_warning(facts: &ReplayFacts) -> Option<Warning> {
    let letter = &facts.choice.chosen.letter;
    if letter.source_id.get_version_num() == 7 {
        return None;
    }

    let edit = command!("dlq edit {}", letter.dead_letter_id);
    Some(Warning::new(
        format!(
            "The service publishes only UUIDv7 message ids. Use {edit} to send a copy with a new \
             id."
        ),
        "The service publishes only UUIDv7 message ids. Use `dlq edit` to send copies with new \
         ids.",
    ))
}

fn missing_stream_warning(facts: &ReplayFacts, rules: ReplayRules) -> Option<Warning> {
    let may_starve = facts.stream_id.is_none()
        && rules.release.skips_streamless_rows
        && (facts.is_delegated_to_service || !rules.release.follows_message);
    if !may_starve {
        return None;
    }

    Some(streamless_warning())
}

/// The warning about a row without a stream in the inbox (facts §4).
pub fn streamless_warning() -> Warning {
    Warning::new(
        "It has no stream, so it may never run. The service then deletes it after several days.",
        "They have no stream, so they may never run. The service then deletes them after several \
         days.",
    )
}

fn projection_warnings(details: &ReplayDetails) -> Vec<Warning> {
    let mut warnings = Vec::new();
    match details.cursor {
        CursorPosition::Past => {
            warnings.push(Warning::new(
                "Its projection is already past this event, and will rewind to it.",
                "Their projections are already past their events, and will rewind to them.",
            ));
        }
        CursorPosition::On => warnings.push(Warning::new(
            "Its projection's cursor is already at this event, so the event may have been applied.",
            "Their projections may already have applied their events.",
        )),
        CursorPosition::Before | CursorPosition::Missing => {}
    }
    if details.event.is_some_and(|event| !event.is_stamped) {
        warnings.push(Warning::new(
            "Its projection waits until the service has given the event a commit sequence number.",
            "Their projections wait until the service has given the events commit sequence numbers.",
        ));
    }

    warnings
}

fn observations_warning(details: &ReplayDetails, rules: ReplayRules) -> Option<Warning> {
    let count = details.observation_count?;
    if count < POISON_OBSERVATION_COUNT || rules.reset_observations {
        return None;
    }

    Some(Warning::new(
        format!(
            "It was seen {count} times, so the service may treat it as poison. Use \
             `--reset-observations` to reset the count."
        ),
        "They were seen so often that the service may treat them as poison. Use \
         `--reset-observations` to reset their counts.",
    ))
}

fn unrecovered_copies_warning(facts: &ReplayFacts) -> Option<Warning> {
    let schemas = &facts.choice.chosen.schemas_with_copy;
    if schemas.is_empty() {
        return None;
    }

    Some(Warning::new(
        format!(
            "An unrecovered copy of this dead letter exists in {}, so a service that reads it may \
             also run the message.",
            schemas.join(", ")
        ),
        "Other schemas have unrecovered copies of them, so another service may also run the \
         messages.",
    ))
}

fn appended_event_warning(facts: &ReplayFacts, rules: ReplayRules) -> Option<Warning> {
    let will_be_appended = rules.release.follows_message
        && facts.details.saved_is_event == Some(true)
        && facts.details.event.is_none()
        && facts.stream_id.is_some();
    if !will_be_appended {
        return None;
    }

    Some(Warning::new(
        "The service will add its event to the event store, which can't be undone.",
        "The service will add their events to the event store, which can't be undone.",
    ))
}
