//! Gathers the evidence about the order of dead letters in their streams, for every change that
//! lets them run.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::dead_letter::DeadLetter;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::replay::arrival::{ArrivalGap, ReceivedEvent};
use crate::domain::replay::choice::replay_table;
use crate::domain::replay::earlier::{DeadLetterQueues, RequeueBatch, StreamDeadLetter};
use crate::domain::replay::facts::{ReplayDetails, TypicalColumns};
use crate::domain::replay::order::{LaterMessages, LaterRan, assess_later_messages};
use crate::domain::replay::ownership::DeadLetterOwner;
use crate::domain::replay::placement::{FormerPlace, WaitingNeighbours};
use crate::domain::rerun::ALLOW_OUT_OF_ORDER;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::dead_letters::replay_order::UnstoredLetter;
use crate::store::service::dead_letters::replay_owners::{self, ReplayCandidates};
use crate::store::service::dead_letters::{replay_facts, replay_order};
use crate::store::service::health::instances;

/// The earlier and later messages in the streams of some dead letters.
pub struct StreamOrder {
    queues: DeadLetterQueues,
    neighbours: BTreeMap<Uuid, WaitingNeighbours>,
    former_positions: BTreeMap<Uuid, FormerPlace>,
    later: BTreeMap<Uuid, LaterMessages>,
    later_ran: BTreeMap<Uuid, (LaterRan, String)>,
    /// The typical column values, by message type, for received messages that are not in the event
    /// store.
    typical_columns: BTreeMap<String, TypicalColumns>,
    pub(super) has_live_instance: bool,
}

impl StreamOrder {
    /// Reads the streams of the dead letters. `lookup` has all dead letters of their messages.
    pub async fn read(
        tx: &mut ReadTx<'_>,
        lookup: &ReplayCandidates,
        dead_letter_ids: &[Uuid],
    ) -> Result<Self> {
        let ids: BTreeSet<&Uuid> = dead_letter_ids.iter().collect();
        let requested = select_dead_letters(lookup, |id| ids.contains(id));
        let mut queries = vec![
            replay_facts::details_query(tx, lookup, dead_letter_ids),
            instances::list_query(tx),
        ];
        queries.extend(replay_order::stream_letters_query(
            &requested,
            &lookup.awaiting_resend,
        ));
        queries.extend(instances::never_ran_query(tx));
        tx.prefetch("read the dead letters", queries).await;

        let (details, _) = replay_facts::fetch_details(tx, lookup, dead_letter_ids).await?;
        Self::read_with_details(tx, lookup, &details).await
    }

    /// Like [`read`](Self::read), for the dead letters whose `details` are already known.
    pub(super) async fn read_with_details(
        tx: &mut ReadTx<'_>,
        lookup: &ReplayCandidates,
        details: &BTreeMap<Uuid, ReplayDetails>,
    ) -> Result<Self> {
        let mut order = Self::read_surroundings(tx, lookup, details).await?;
        let ahead = order
            .queues
            .list_ahead_of(&details.keys().copied().collect());
        let (given, others): (Vec<_>, Vec<_>) =
            ahead.iter().partition(|id| details.contains_key(id));

        let mut overtaken = order.select_overtaken(&given);
        if !others.is_empty() {
            let lookup = replay_owners::find(tx, &others).await?;
            let (details, _) = replay_facts::fetch_details(tx, &lookup, &others).await?;
            let order_of_others = Self::read_surroundings(tx, &lookup, &details).await?;
            overtaken.extend(order_of_others.select_overtaken(&others));
        }
        order.queues.overtaken = overtaken;
        Ok(order)
    }

    fn select_overtaken(&self, ids: &[Uuid]) -> BTreeSet<Uuid> {
        let is_overtaken = |id: &Uuid| matches!(self.later_ran.get(id), Some((LaterRan::Yes, _)));
        ids.iter().copied().filter(is_overtaken).collect()
    }

    async fn read_surroundings(
        tx: &mut ReadTx<'_>,
        lookup: &ReplayCandidates,
        details: &BTreeMap<Uuid, ReplayDetails>,
    ) -> Result<Self> {
        let letters = select_dead_letters(lookup, |id| details.contains_key(id));
        let ids: Vec<Uuid> = details.keys().copied().collect();
        let surroundings = replay_facts::fetch_neighbours(tx, lookup, &ids).await?;

        let mut stream_letters =
            replay_order::fetch_stream_letters(tx, &letters, &lookup.awaiting_resend).await?;
        drop_foreign(tx, &mut stream_letters, details).await?;
        let sampled_types = types_to_sample(&letters, details, &stream_letters);
        let doubtful = unstored_letters(&stream_letters, details, None);
        let streams = doubtful.iter().map(|letter| letter.stream_id).collect();
        let typical_columns =
            replay_facts::infer_typical_columns(tx, &sampled_types, &streams).await?;
        for letter in stream_letters
            .iter_mut()
            .filter(|letter| letter.is_event.is_none())
        {
            let typical = typical_columns.get(&letter.message_type);
            // Only an event has its sender's version or commit sequence.
            let has_sequence = letter.origin.is_some();
            letter.is_event = typical
                .and_then(|columns| columns.is_event)
                .or(has_sequence.then_some(true));
        }

        let unstored = unstored_letters(&stream_letters, details, Some(true));
        let later_events = replay_order::fetch_later_events(tx, &unstored).await?;
        let doubtful = unstored_letters(&stream_letters, details, None);
        let overtaken = replay_order::find_overtaken(tx, &doubtful).await?;

        let service_never_ran = instances::has_none_ever_run(tx).await?;

        let mut later = BTreeMap::new();
        let mut later_ran_by_id = BTreeMap::new();
        for letter in letters {
            let id = letter.dead_letter_id;
            let messages = LaterMessages {
                events: later_events.get(&id).copied(),
                may_be_overtaken: overtaken.contains(&id),
                service_never_ran,
                ..surroundings.later_messages(id, &details[&id])
            };
            if let Some(table) = replay_table(letter) {
                later_ran_by_id.insert(
                    id,
                    assess_later_messages(table, letter.stream().is_some(), &messages),
                );
            }
            later.insert(id, messages);
        }

        Ok(Self {
            queues: DeadLetterQueues::new(stream_letters),
            neighbours: surroundings.neighbours,
            has_live_instance: surroundings.has_live_instance,
            former_positions: details
                .iter()
                .filter_map(|(&id, details)| Some((id, details.before_image?.former_place()?)))
                .collect(),
            later,
            later_ran: later_ran_by_id,
            typical_columns,
        })
    }

    /// Whether later messages have run since the message was dead-lettered, and the evidence for
    /// that.
    pub fn later_ran(&self, dead_letter_id: Uuid) -> Option<(LaterRan, String)> {
        self.later_ran.get(&dead_letter_id).cloned()
    }

    /// Like [`later_ran`](Self::later_ran), for undoing a promotion. An event that had passed this
    /// one before the promotion is no objection, because the undo doesn't make that worse. The outbox
    /// doesn't record when a message left.
    pub fn later_ran_since_promotion(&self, dead_letter_id: Uuid) -> Option<(LaterRan, String)> {
        let mut later = self.later(dead_letter_id);
        let Some(events) = &mut later.events else {
            return self.later_ran(dead_letter_id);
        };
        events.is_stored = events.is_stored_since;
        Some(assess_later_messages(WorkTable::Inbox, true, &later))
    }

    /// Objects if an earlier message of the stream is still a dead letter.
    pub fn object_to_earlier_dead_letters(
        &self,
        dead_letter_id: Uuid,
        batch: &RequeueBatch,
    ) -> Option<Objection> {
        self.queues.objection(dead_letter_id, batch)
    }

    /// Objects if the position that the row had before it was promoted is now ahead of an earlier
    /// message.
    pub fn object_to_earlier_requeued(&self, dead_letter_id: Uuid) -> Option<Objection> {
        let former = self.former_positions.get(&dead_letter_id)?;
        let overtakes = former.overtakes(&self.neighbours(dead_letter_id))
            || self.later(dead_letter_id).events.is_some_and(|events| {
                events.follows_requeued
                    || events.gap.is_some_and(ArrivalGap::would_overtake_in_place)
            });
        if !overtakes {
            return None;
        }

        let message = format!(
            "Its former place is now ahead of an earlier message that was requeued. {} says \
             whether to replay it instead.",
            command!("dlq show {dead_letter_id}")
        );
        Some(Objection::unless(
            ALLOW_OUT_OF_ORDER,
            ObjectionCode::OutOfOrder,
            message,
        ))
    }

    pub(super) fn later(&self, dead_letter_id: Uuid) -> LaterMessages {
        self.later.get(&dead_letter_id).copied().unwrap_or_default()
    }

    pub(super) fn neighbours(&self, dead_letter_id: Uuid) -> WaitingNeighbours {
        self.neighbours
            .get(&dead_letter_id)
            .copied()
            .unwrap_or_default()
    }

    pub(super) fn typical_columns(&self, message_type: &str) -> TypicalColumns {
        self.typical_columns
            .get(message_type)
            .cloned()
            .unwrap_or_default()
    }

    pub(super) fn has_dead_neighbours(&self, dead_letter_id: Uuid) -> bool {
        self.queues.has_neighbours(dead_letter_id)
    }

    /// Whether the dead letter has an event that isn't stored yet, and a later one waits.
    pub fn is_later_event_waiting(&self, dead_letter_id: Uuid) -> bool {
        self.later(dead_letter_id).is_event_waiting()
    }

    /// Whether sorting by id would swap the message with one that waits in its stream.
    pub(super) fn has_waiting_id_out_of_order(&self, dead_letter_id: Uuid) -> bool {
        let gap = self.later(dead_letter_id).events.and_then(|it| it.gap);
        let neighbours = self.neighbours(dead_letter_id);
        gap.is_some_and(|gap| gap.has_id_out_of_order)
            || (neighbours.has_id_out_of_order && !neighbours.has_unknown_place)
    }

    /// The dead letter's place among those of its queue, if it has one.
    pub(super) fn rank(&self, dead_letter_id: Uuid) -> Option<usize> {
        self.queues.rank(dead_letter_id)
    }
}

/// Picks the wanted dead letters from the candidates, which also include the other dead letters of
/// each message.
fn select_dead_letters(
    lookup: &ReplayCandidates,
    is_wanted: impl Fn(&Uuid) -> bool,
) -> Vec<&DeadLetter> {
    lookup
        .candidates
        .iter()
        .map(|candidate| candidate.letter.as_ref())
        .filter(|letter| is_wanted(&letter.dead_letter_id))
        .collect()
}

/// The requested dead letters of received messages that the service has not tried to store.
/// `is_event` picks the events, or with `None` the messages of unknown kind.
fn unstored_letters(
    stream_letters: &[StreamDeadLetter],
    details: &BTreeMap<Uuid, ReplayDetails>,
    is_event: Option<bool>,
) -> Vec<UnstoredLetter> {
    stream_letters
        .iter()
        .filter(|letter| letter.is_event == is_event && !letter.was_stored)
        .filter(|letter| letter.queue.table == WorkTable::Inbox)
        .filter_map(|letter| {
            let before = details.get(&letter.dead_letter_id)?.before_image;
            Some(UnstoredLetter {
                dead_letter_id: letter.dead_letter_id,
                stream_id: letter.queue.stream_id,
                event: ReceivedEvent {
                    message_id: letter.message_id,
                    sent_at: letter.emitted_at,
                    first_arrival: before
                        .filter(|before| !before.was_requeued)
                        .and_then(|before| before.created_at),
                    origin: letter.origin.clone(),
                },
            })
        })
        .collect()
}

/// The types of the received messages whose columns or kind can't be recovered from the event store
/// or the audit log.
fn types_to_sample(
    letters: &[&DeadLetter],
    details: &BTreeMap<Uuid, ReplayDetails>,
    stream_letters: &[StreamDeadLetter],
) -> BTreeSet<String> {
    let needs_columns = |letter: &&&DeadLetter| {
        let details = &details[&letter.dead_letter_id];
        replay_table(letter) == Some(WorkTable::Inbox)
            && details.before_image.is_none()
            && details.event.is_none()
    };

    let needs_kind = |letter: &&StreamDeadLetter| {
        letter.queue.table == WorkTable::Inbox && letter.is_event.is_none()
    };

    let requested_types = letters
        .iter()
        .filter(needs_columns)
        .map(|letter| &letter.message_type);
    let other_types = stream_letters
        .iter()
        .filter(needs_kind)
        .map(|letter| &letter.message_type);

    requested_types.chain(other_types).cloned().collect()
}

/// Drops the dead letters of other services.
async fn drop_foreign(
    tx: &mut ReadTx<'_>,
    letters: &mut Vec<StreamDeadLetter>,
    requested: &BTreeMap<Uuid, ReplayDetails>,
) -> Result<()> {
    let other_ids: Vec<Uuid> = letters
        .iter()
        .map(|letter| letter.dead_letter_id)
        .filter(|id| !requested.contains_key(id))
        .collect();
    let foreign = find_foreign(tx, &other_ids).await?;
    letters.retain(|letter| !foreign.contains(&letter.dead_letter_id));
    Ok(())
}

/// Finds the dead letters of other services, which can be in this table and use the same stream ids
/// (facts §0).
pub(super) async fn find_foreign(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    if ids.is_empty() || tx.capabilities().services.len() == 1 {
        return Ok(BTreeSet::new());
    }

    let lookup = replay_owners::find(tx, ids).await?;
    Ok(lookup
        .candidates
        .iter()
        .filter(|candidate| candidate.owner == DeadLetterOwner::Foreign)
        .map(|candidate| candidate.letter.dead_letter_id)
        .collect())
}
