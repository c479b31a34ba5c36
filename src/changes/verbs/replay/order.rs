//! Gathers the evidence about the order of dead letters in their streams, for every change that
//! lets them run.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::Objection;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::replay::choice::replay_table;
use crate::domain::replay::earlier::{DeadLetterQueues, RequeueBatch, StreamLetter};
use crate::domain::replay::facts::{ReplayDetails, TypicalColumns};
use crate::domain::replay::order::{LaterMessages, LaterRan, later_ran};
use crate::domain::replay::ownership::DeadLetterOwner;
use crate::domain::replay::placement::{FormerPlace, WaitingNeighbours};
use crate::domain::rerun::ALLOW_OUT_OF_ORDER;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::dead_letters::replay_owners::{self, ReplayCandidates};
use crate::store::service::dead_letters::{replay_facts, replay_order};

/// The earlier and later messages in the streams of some dead letters.
pub struct StreamOrder {
    queues: DeadLetterQueues,
    neighbours: BTreeMap<Uuid, WaitingNeighbours>,
    former_places: BTreeMap<Uuid, FormerPlace>,
    later: BTreeMap<Uuid, LaterMessages>,
    later_ran: BTreeMap<Uuid, (LaterRan, String)>,
    /// What is usual for the types of the received messages that the event store doesn't have.
    habits: BTreeMap<String, TypicalColumns>,
}

impl StreamOrder {
    pub async fn read(tx: &mut ReadTx<'_>, letters: &[Uuid]) -> Result<Self> {
        let found = replay_owners::find(tx, letters).await?;
        let ids: BTreeSet<&Uuid> = letters.iter().collect();
        let requested = letters_among(&found, |id| ids.contains(id));
        let mut queries = vec![replay_facts::details_query(tx, &found, letters)];
        queries.extend(replay_order::stream_letters_query(tx, &requested));
        tx.prefetch(queries).await;

        let (details, _) = replay_facts::details(tx, &found, letters).await?;
        Self::read_with(tx, &found, &details).await
    }

    /// Like [`read`](Self::read), for the dead letters whose `details` are already known.
    pub(super) async fn read_with(
        tx: &mut ReadTx<'_>,
        found: &ReplayCandidates,
        details: &BTreeMap<Uuid, ReplayDetails>,
    ) -> Result<Self> {
        let letters = letters_among(found, |id| details.contains_key(id));
        let ids: Vec<Uuid> = details.keys().copied().collect();
        let surroundings = replay_facts::surroundings(tx, found, &ids).await?;

        let mut in_streams = replay_order::stream_letters(tx, &letters).await?;
        drop_foreign(tx, &mut in_streams, details).await?;
        let habits =
            replay_facts::habits(tx, &types_to_sample(&letters, details, &in_streams)).await?;
        for letter in in_streams
            .iter_mut()
            .filter(|letter| letter.is_event.is_none())
        {
            letter.is_event = habits
                .get(&letter.message_type)
                .and_then(|habits| habits.is_event);
        }

        let arrivals = unstored_inbox_events(&in_streams, details);
        let later_events = replay_order::later_events(tx, arrivals).await?;

        let mut later = BTreeMap::new();
        let mut later_ran_by_letter = BTreeMap::new();
        for letter in letters {
            let id = letter.dead_letter_id;
            let messages = LaterMessages {
                events: later_events.get(&id).copied(),
                ..surroundings.later_messages(id, &details[&id])
            };
            if let Some(table) = replay_table(letter) {
                later_ran_by_letter
                    .insert(id, later_ran(table, letter.stream().is_some(), &messages));
            }
            later.insert(id, messages);
        }

        Ok(Self {
            queues: DeadLetterQueues::new(in_streams, tx.capabilities().orders_by_version()),
            neighbours: surroundings.neighbours,
            former_places: details
                .iter()
                .filter_map(|(&id, details)| Some((id, details.before?.place()?)))
                .collect(),
            later,
            later_ran: later_ran_by_letter,
            habits,
        })
    }

    /// Whether later messages have run since the dead letter died, and by what evidence.
    pub fn later_ran(&self, letter: Uuid) -> Option<(LaterRan, String)> {
        self.later_ran.get(&letter).cloned()
    }

    /// Objects if an earlier message of the stream is still a dead letter.
    pub fn earlier_letters(&self, letter: Uuid, batch: &RequeueBatch) -> Option<Objection> {
        self.queues.objection(letter, batch)
    }

    /// Objects if the place that the row had before it was promoted is now ahead of an earlier
    /// message.
    pub fn earlier_requeued(&self, letter: Uuid) -> Option<Objection> {
        let former = self.former_places.get(&letter)?;
        let overtakes = former.overtakes(&self.neighbours(letter))
            || self
                .later(letter)
                .events
                .is_some_and(|events| events.follows_requeued);
        if !overtakes {
            return None;
        }

        let message = format!(
            "its former place is now ahead of an earlier message that was requeued; use {} instead",
            command!("replay {letter}")
        );
        Some(Objection::unless(
            ALLOW_OUT_OF_ORDER,
            "out-of-order",
            message,
        ))
    }

    pub(super) fn later(&self, letter: Uuid) -> LaterMessages {
        self.later.get(&letter).copied().unwrap_or_default()
    }

    pub(super) fn neighbours(&self, letter: Uuid) -> WaitingNeighbours {
        self.neighbours.get(&letter).copied().unwrap_or_default()
    }

    pub(super) fn habits(&self, message_type: &str) -> TypicalColumns {
        self.habits.get(message_type).cloned().unwrap_or_default()
    }

    /// Whether the order of its stream depends on when the message returns.
    pub(super) fn is_contested(&self, letter: Uuid) -> bool {
        self.queues.has_neighbours(letter)
            || self.later(letter).events.is_some_and(|later| later.waits)
    }
}

/// The candidates also include the other dead letters of each message.
fn letters_among(found: &ReplayCandidates, is_wanted: impl Fn(&Uuid) -> bool) -> Vec<&DeadLetter> {
    found
        .candidates
        .iter()
        .map(|candidate| candidate.letter.as_ref())
        .filter(|letter| is_wanted(&letter.dead_letter_id))
        .collect()
}

/// The requested dead letters of received events that the event store doesn't have, each with the
/// time at which it first arrived, if that is known.
fn unstored_inbox_events(
    in_streams: &[StreamLetter],
    details: &BTreeMap<Uuid, ReplayDetails>,
) -> Vec<(Uuid, Option<Instant>)> {
    in_streams
        .iter()
        .filter(|letter| letter.is_event == Some(true) && !letter.was_stored)
        .filter(|letter| letter.queue.table == WorkTable::Inbox)
        .filter_map(|letter| {
            let before = details.get(&letter.dead_letter_id)?.before;
            let arrived_at = before.and_then(|before| before.created_at);
            Some((letter.dead_letter_id, arrived_at))
        })
        .collect()
}

/// The types of the received messages for which the event store and the audit log leave questions
/// open.
fn types_to_sample(
    letters: &[&DeadLetter],
    details: &BTreeMap<Uuid, ReplayDetails>,
    in_streams: &[StreamLetter],
) -> BTreeSet<String> {
    let needs_columns = |letter: &&&DeadLetter| {
        let details = &details[&letter.dead_letter_id];
        replay_table(letter) == Some(WorkTable::Inbox)
            && details.before.is_none()
            && details.event.is_none()
    };

    let needs_kind = |letter: &&StreamLetter| {
        letter.queue.table == WorkTable::Inbox && letter.is_event.is_none()
    };

    let own = letters
        .iter()
        .filter(needs_columns)
        .map(|letter| &letter.message_type);
    let others = in_streams
        .iter()
        .filter(needs_kind)
        .map(|letter| &letter.message_type);

    own.chain(others).cloned().collect()
}

/// Drops the dead letters of other services, which can be in this table and use the same stream ids
/// (facts §0).
async fn drop_foreign(
    tx: &mut ReadTx<'_>,
    letters: &mut Vec<StreamLetter>,
    requested: &BTreeMap<Uuid, ReplayDetails>,
) -> Result<()> {
    let others: Vec<Uuid> = letters
        .iter()
        .map(|letter| letter.dead_letter_id)
        .filter(|id| !requested.contains_key(id))
        .collect();
    if others.is_empty() || tx.capabilities().services.len() == 1 {
        return Ok(());
    }

    let found = replay_owners::find(tx, &others).await?;
    let foreign: BTreeSet<Uuid> = found
        .candidates
        .iter()
        .filter(|candidate| candidate.owner == DeadLetterOwner::Foreign)
        .map(|candidate| candidate.letter.dead_letter_id)
        .collect();
    letters.retain(|letter| !foreign.contains(&letter.dead_letter_id));
    Ok(())
}
