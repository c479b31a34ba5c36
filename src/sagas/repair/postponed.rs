//! Finds a message of a saga that an operator has parked or put on hold.
//!
//! That operator may mean to finish the saga with it, which a compensation rules out for good.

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
    let search = context.store.read(read).await?;
    Ok(search.entries.iter().find_map(describe_if_postponed))
}

fn describe_if_postponed(entry: &StreamTimelineEntry) -> Option<String> {
    let content = entry.content.as_ref()?.as_read()?;
    let state = match content {
        _ if !is_unfinished(content) => return None,
        EntryContent::Row(facts) if facts.row.is_parked() => "parked",
        EntryContent::DeadLetter(letter) if letter.state == DeadLetterState::OnHold => "on hold",
        _ => return None,
    };

    let id = entry.message_id;
    Some(format!(
        "its message {id} is {state}, so someone may still want to finish the saga"
    ))
}
