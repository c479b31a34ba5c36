//! Warnings about a replay, which don't prevent it.

use super::facts::{DeadLetterBody, ReplayDetails, ReplayFacts};
use super::objections::{ReplayRules, describe_dead_letter};
use super::order::CursorPosition;
use super::placement::StreamPlacement;
use super::restore::ColumnRestoration;
use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::command;

/// The number of redeliveries at which the service's poison detector may act (facts §1.12).
const POISON_OBSERVATION_COUNT: i32 = 3;

/// Collects the warnings to show before the replay.
pub fn warnings(
    facts: &ReplayFacts,
    restoration: &ColumnRestoration,
    rules: ReplayRules,
) -> Vec<String> {
    let details = &facts.details;
    let is_kind_assumed = restoration.inferred.contains(&"is_event") && !facts.evidence.is_event;
    let mut warnings = Vec::new();

    if let Some(holder) = &details.holder
        && !holder.is_imported
    {
        warnings.push(holder.description.clone());
    }
    if is_kind_assumed {
        warnings.push(assumed_kind_warning(facts));
    }
    warnings.extend(closed_dead_letters_warning(facts));
    warnings.extend(changed_position_warning(facts));
    warnings.extend(former_delay_warning(details, rules));

    match facts.table {
        Some(WorkTable::Outbox) => warnings.extend(unpublishable_id_warning(facts)),
        Some(WorkTable::Inbox) => warnings.extend(missing_stream_warning(facts, rules)),
        Some(WorkTable::Perspective) => warnings.extend(projection_warnings(details)),
        None => {}
    }

    if details.body == DeadLetterBody::InEventStore && facts.table != Some(WorkTable::Perspective) {
        let warning = "its dead letter has no body, so the body comes from the event store";
        warnings.push(warning.to_owned());
    }
    warnings.extend(observations_warning(details, rules));
    warnings.extend(unrecovered_copies_warning(facts));
    warnings.extend(appended_event_warning(facts, rules));
    if restoration.inferred.contains(&"flags") && !is_kind_assumed {
        let warning = "assuming that it has the same flags as other events of its type";
        warnings.push(warning.to_owned());
    }

    warnings
}

fn assumed_kind_warning(facts: &ReplayFacts) -> String {
    let kind = if facts.typical_columns.is_event == Some(true) {
        "an event"
    } else {
        "a command"
    };
    format!("assuming that it is {kind}, like other messages of its type")
}

fn closed_dead_letters_warning(facts: &ReplayFacts) -> Option<String> {
    let closed = &facts.choice.closed;
    if closed.is_empty() {
        return None;
    }

    let others: Vec<String> = closed
        .iter()
        .map(|letter| describe_dead_letter(letter))
        .collect();
    Some(format!(
        "the message's other dead letters are closed and will stay closed: {}",
        others.join(", ")
    ))
}

fn changed_position_warning(facts: &ReplayFacts) -> Option<String> {
    match facts.placement {
        StreamPlacement::Tail(..) | StreamPlacement::Among(_)
            if facts.table == Some(WorkTable::Outbox) =>
        {
            Some(format!(
                "it will be placed {}",
                facts.placement.description()
            ))
        }
        _ => None,
    }
}

/// Describes what delayed the row before it was dead-lettered. A replay does not restore that.
fn former_delay_warning(details: &ReplayDetails, rules: ReplayRules) -> Option<String> {
    let delay = match details.scheduled_for {
        _ if details.was_coalescing => "it was waiting to be grouped".to_owned(),
        Some(Instant::Infinity) => "it was parked".to_owned(),
        Some(time) if time > rules.now => format!("it was scheduled for {}", time.rfc3339()),
        _ => return None,
    };

    Some(format!(
        "{delay} before it failed; after a replay it can run immediately"
    ))
}

fn unpublishable_id_warning(facts: &ReplayFacts) -> Option<String> {
    let letter = &facts.choice.chosen.letter;
    if letter.source_id.get_version_num() == 7 {
        return None;
    }

    let edit = command!("dlq edit {}", letter.dead_letter_id);
    Some(format!(
        "the service publishes only UUIDv7 message ids; {edit} sends a copy with a new id"
    ))
}

fn missing_stream_warning(facts: &ReplayFacts, rules: ReplayRules) -> Option<String> {
    let may_starve = facts.stream_id.is_none()
        && rules.has_split_inbox
        && (facts.is_delegated_to_service || !rules.follows_message);
    if !may_starve {
        return None;
    }

    let warning = "it has no stream, so it won't be claimed while another instance owns any \
                   stream; if that continues, it will be deleted";
    Some(warning.to_owned())
}

fn projection_warnings(details: &ReplayDetails) -> Vec<String> {
    let mut warnings = Vec::new();
    match details.cursor {
        CursorPosition::Past => {
            warnings.push("its projection is already past this event and will rewind to it");
        }
        CursorPosition::On => warnings.push("its projection's cursor is already at this event"),
        CursorPosition::Before | CursorPosition::Missing => {}
    }
    if details.event.is_some_and(|event| !event.is_stamped) {
        warnings.push("the projection can't apply its event until the event is stamped");
    }

    warnings.into_iter().map(str::to_owned).collect()
}

fn observations_warning(details: &ReplayDetails, rules: ReplayRules) -> Option<String> {
    let count = details.observation_count?;
    if count < POISON_OBSERVATION_COUNT || rules.reset_observations {
        return None;
    }

    Some(format!(
        "it was seen {count} times, so the service may treat it as poison; `--reset-observations` \
         resets the count"
    ))
}

fn unrecovered_copies_warning(facts: &ReplayFacts) -> Option<String> {
    let schemas = &facts.choice.chosen.schemas_with_copy;
    if schemas.is_empty() {
        return None;
    }

    Some(format!(
        "an unrecovered copy of this dead letter exists in {}, so a service that reads it may also \
         run the message",
        schemas.join(", ")
    ))
}

fn appended_event_warning(facts: &ReplayFacts, rules: ReplayRules) -> Option<String> {
    let will_be_appended = rules.follows_message
        && facts.details.saved_is_event == Some(true)
        && facts.details.event.is_none()
        && facts.stream_id.is_some();
    if !will_be_appended {
        return None;
    }

    Some("the service will add its event to the event store, which can't be undone".to_owned())
}
