//! Finds a message with which someone may mean to finish a saga: one that is postponed until a fix,
//! or was replayed and has yet to run. A compensation would rule that out for good.

use uuid::Uuid;

use super::hold::is_unfinished;
use crate::domain::dead_letter_state::DeadLetterState;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::sagas::messages::{self, SagaItemScope};
use crate::store::service::streams::{EntryContent, StreamTimelineEntry};

/// Says why a job must not compensate the saga, if it has such a message.
pub async fn find_postponed_message(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
) -> Result<Option<String>> {
    // The repair itself is refused if it can't find all of the messages.
    let Some(rule) = &definition.messages else {
        return Ok(None);
    };

    let read = async |tx: &mut ReadTx<'_>| {
        messages::fetch_for_saga(tx, rule, saga, SagaItemScope::All).await
    };
    let entries = context.store.read(read).await?.entries;

    let mut unfinished = contents(&entries).filter(|(_, content)| is_unfinished(content));
    Ok(unfinished.find_map(|(id, content)| {
        let state = match content {
            EntryContent::Row(facts) if facts.row.is_parked() => "is parked",
            EntryContent::Row(_) if was_requeued(&entries, id) => "was requeued and hasn't run yet",
            EntryContent::Row(_) => return None,
            EntryContent::DeadLetter(letter) => match letter.state {
                DeadLetterState::OnHold => "is on hold",
                DeadLetterState::Promoted => "was promoted",
                _ if letter.is_handed_over() => "is waiting for the service to requeue it",
                _ => return None,
            },
        };
        // Without the message's id, a screen can group the sagas by this sentence.
        Some(format!(
            "a message {state}, so someone may still want to finish the saga"
        ))
    }))
}

/// The readable rows and dead letters, each with the id of its message.
fn contents(entries: &[StreamTimelineEntry]) -> impl Iterator<Item = (Uuid, &EntryContent)> {
    let entries = entries.iter();
    entries.filter_map(|entry| Some((entry.message_id, entry.content.as_ref()?.as_read()?)))
}

fn was_requeued(entries: &[StreamTimelineEntry], message_id: Uuid) -> bool {
    contents(entries).any(|(id, content)| match content {
        EntryContent::DeadLetter(letter) => {
            id == message_id && letter.state == DeadLetterState::Requeued
        }
        EntryContent::Row(_) => false,
    })
}
