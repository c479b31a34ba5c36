//! Finds a message with which someone may mean to finish a saga: one that is postponed until a fix,
//! or was replayed and has yet to run. A compensation would rule that out for good.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::hold::is_unfinished;
use crate::domain::dead_letter_state::DeadLetterState;
use crate::domain::postponement::{Postponement, PostponementKind};
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters;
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
        let search = messages::fetch_for_saga(tx, rule, saga, SagaItemScope::All).await?;
        let postponements = fetch_letter_postponements(tx, &search.entries).await?;
        Ok((search.entries, postponements))
    };
    let (entries, postponements) = context.store.read(read).await?;

    let mut unfinished = contents(&entries).filter(|(_, content)| is_unfinished(content));
    Ok(unfinished.find_map(|(id, content)| {
        let state = match content {
            EntryContent::Row(facts) => facts.postponed_as.and_then(describe).or_else(|| {
                was_requeued(&entries, id).then_some("was requeued and hasn't run yet")
            }),
            EntryContent::DeadLetter(letter) if letter.is_handed_over() => {
                Some("is waiting for the service to requeue it")
            }
            EntryContent::DeadLetter(letter) => {
                describe(postponements.get(&letter.dead_letter_id)?.kind)
            }
        }?;
        // Without the message's id, a screen can group the sagas by this sentence.
        Some(format!(
            "a message {state}, so someone may still want to finish the saga"
        ))
    }))
}

/// Describes a postponement, unless it is routine.
fn describe(kind: PostponementKind) -> Option<&'static str> {
    use PostponementKind as Kind;

    match kind {
        Kind::Scheduled | Kind::BackingOff => None,
        Kind::Parked | Kind::Stopped => Some("is parked"),
        Kind::Paused => Some("is paused by a circuit breaker"),
        Kind::Rescheduled => Some("is postponed"),
        Kind::Promoted => Some("was promoted"),
        Kind::Held
        | Kind::HeldUntilDeploy
        | Kind::Imported
        | Kind::Reserved
        | Kind::Compensated => Some("is on hold"),
    }
}

/// Finds out who has postponed the dead letters among a saga's messages.
pub(super) async fn fetch_letter_postponements(
    tx: &mut ReadTx<'_>,
    entries: &[StreamTimelineEntry],
) -> Result<BTreeMap<Uuid, Postponement>> {
    let ids: Vec<Uuid> = contents(entries)
        .filter_map(|(_, content)| match content {
            EntryContent::DeadLetter(letter) => Some(letter.dead_letter_id),
            EntryContent::Row(_) => None,
        })
        .collect();
    dead_letters::fetch_postponements(tx, &ids).await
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
