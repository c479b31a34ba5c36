//! Reads the facts about dead letters that [`crate::domain::replay`] needs to judge a replay.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sqlx::FromRow;
use uuid::Uuid;

use super::ERROR_TEXT;
use super::replay_owners::ReplayCandidates;
use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::message;
use crate::domain::replay::facts::{BeforeImage, Body, Details, Event, Habits};
use crate::domain::replay::holder::held;
use crate::domain::replay::order::{Cursor, LaterMessages};
use crate::domain::replay::ownership::Owner;
use crate::domain::replay::placement::Neighbours;
use crate::domain::signature::{ErrorSignature, signature};
use crate::error::Result;
use crate::store::postgres::read::{Decoded, ReadTx};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::health::instances;

queries! {
    pub(in crate::store) FORMER_DEATHS = [include_str!("replay_facts/former_deaths.sql")],
        needs: ["wh_dead_letters"];
    DETAILS = [include_str!("replay_facts/details.sql")], needs: ["wh_dead_letters", "wh_message_deduplication"];

    // Finds the events whose body is a complete message. A body without its envelope cannot be
    // received (facts §3.6). $1 events
    EVENT_BODY = ["
        SELECT e.event_id AS id FROM events AS e WHERE e.event_id = ANY ($1) AND jsonb_typeof(e.event_data -> 'h') = 'array'"];

    OUTBOX_NEIGHBOURS = [include_str!("replay_facts/outbox_neighbours.sql")], needs: ["wh_dead_letters"];
    LATER_ITEMS = [include_str!("replay_facts/later_items.sql")], needs: ["wh_dead_letters"];
    HABITS = [include_str!("replay_facts/habits.sql")];

    // Which of these types are events, because projections follow them.
    // $1 message types
    PROJECTED = ["
        SELECT DISTINCT a.message_type::text AS message_type, true AS is_event, NULL::int AS flags
        FROM wh_message_associations AS a
        WHERE a.message_type = ANY ($1) AND a.association_type = 'perspective'"],
        needs: ["wh_message_associations"];

    // Reads error texts, to check whether a message that were dead-lettered more than once died the
    // same way. $1 dead letters  $2 length of the error text
    ERROR_TEXTS = ["
        SELECT d.dead_letter_id AS id, left(d.error_text, $2) AS text
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($1)"],
        needs: ["wh_dead_letters"];
}

/// How many recent rows per table are sampled to learn what is usual for a message type.
const SAMPLE: i64 = 5_000;

#[derive(FromRow)]
struct DetailsRow {
    dead_letter_id: Uuid,
    body: String,
    schedule: Value,
    too_long: Option<String>,
    present: bool,
    refused_row_remains: bool,
    before_is_made_up: bool,
    unique_holder: Option<Uuid>,
    before_created_at: Option<Instant>,
    before_position: Option<i64>,
    before_was_requeued: bool,
    before_scheduled_for: Option<Instant>,
    before_coalescing: bool,
    event_version: Option<i32>,
    event_stamped: Option<bool>,
    event_scope_is_json_null: Option<bool>,
    event_flagged: Option<bool>,
    event_created_at: Option<Instant>,
    observation_count: Option<i32>,
    cursor: String,
    follower_ran: bool,
    saved_is_event: Option<bool>,
    has_hops: bool,
    tried: bool,
    held_notes: Option<String>,
}

/// The statement of [`details`], to prefetch it.
pub fn ask_details(tx: &ReadTx<'_>, found: &ReplayCandidates, ids: &[Uuid]) -> Statement {
    let image = |id: &Uuid| found.images.get(id).copied();
    statement(DETAILS)
        .bind(ids.to_vec())
        .bind(
            ids.iter()
                .map(|id| image(id).map(|(operation, _)| operation))
                .collect::<Vec<_>>(),
        )
        .bind(
            ids.iter()
                .map(|id| image(id).map(|(_, ordinal)| ordinal))
                .collect::<Vec<_>>(),
        )
        .bind(
            ids.iter()
                .map(|id| found.events.get(id).copied())
                .collect::<Vec<_>>(),
        )
        .bind(tx.capabilities().orders_by_version())
}

/// Reads the details of these dead letters and related rows. Decoding failures are returned
/// separately.
pub async fn details(
    tx: &mut ReadTx<'_>,
    found: &ReplayCandidates,
    ids: &[Uuid],
) -> Result<(BTreeMap<Uuid, Details>, BTreeMap<Uuid, String>)> {
    let ask = ask_details(tx, found, ids);
    let rows = tx
        .decoded::<DetailsRow>("read the dead letters", "dead_letter_id", ask)
        .await?;
    let (rows, odd) = Decoded::split(rows);
    let mut details: BTreeMap<Uuid, Details> = rows
        .into_iter()
        .map(|row| {
            let id = row.dead_letter_id;
            let image = if row.before_is_made_up {
                None
            } else {
                found.images.get(&id)
            };
            let before = image.map(|&(operation_id, ordinal)| BeforeImage {
                operation_id,
                ordinal,
                created_at: row.before_created_at,
                position: row.before_position,
                was_requeued: row.before_was_requeued,
            });

            (id, row.details(before, found.events.get(&id).copied()))
        })
        .collect();
    bodies(tx, found, &mut details).await?;

    Ok((
        details,
        odd.into_iter().map(|odd| (odd.id, odd.why)).collect(),
    ))
}

impl DetailsRow {
    fn details(self, before: Option<BeforeImage>, event_id: Option<Uuid>) -> Details {
        let event = self
            .event_version
            .zip(self.event_created_at)
            .map(|(version, created_at)| Event {
                version,
                stamped: self.event_stamped.unwrap_or_default(),
                scope_is_json_null: self.event_scope_is_json_null.unwrap_or_default(),
                flags: self.event_flagged.unwrap_or_default(),
                created_at,
            });

        Details {
            body: match self.body.as_str() {
                "whole" => Body::Whole,
                "null" => Body::Null,
                _ => Body::Missing,
            },
            at_most_once: message::at_most_once(&self.schedule),
            too_long: self.too_long,
            event_id,
            held: self.held_notes.as_deref().and_then(held),
            present: self.present,
            refused_row_remains: self.refused_row_remains,
            unique_holder: self.unique_holder,
            before,
            scheduled_for: self.before_scheduled_for,
            coalescing: self.before_coalescing,
            event,
            observations: self.observation_count,
            saved_is_event: self.saved_is_event,
            has_hops: self.has_hops,
            tried: self.tried,
            follower_ran: self.follower_ran,
            cursor: match self.cursor.as_str() {
                "past" => Cursor::Past,
                "on" => Cursor::On,
                "before" => Cursor::Before,
                _ => Cursor::Missing,
            },
        }
    }
}

/// Looks in the event store for bodies that the dead letters lack.
async fn bodies(
    tx: &mut ReadTx<'_>,
    found: &ReplayCandidates,
    details: &mut BTreeMap<Uuid, Details>,
) -> Result<()> {
    let lacking: BTreeMap<Uuid, Uuid> = found
        .candidates
        .iter()
        .map(|candidate| (candidate.letter.source_id, candidate.letter.dead_letter_id))
        .filter(|(_, id)| {
            details
                .get(id)
                .is_some_and(|known| known.body == Body::Missing && known.event_id.is_none())
        })
        .collect();
    if lacking.is_empty() {
        return Ok(());
    }

    let ask = statement(EVENT_BODY).bind(lacking.keys().copied().collect::<Vec<_>>());
    for event in tx.ids::<Vec<_>>("look for the bodies", ask).await? {
        if let Some(known) = lacking.get(&event).and_then(|id| details.get_mut(id)) {
            known.body = Body::InEventStore;
        }
    }

    Ok(())
}

#[derive(FromRow)]
struct NeighboursRow {
    dead_letter_id: Uuid,
    latest_before: Option<Instant>,
    earliest_after: Option<Instant>,
    last: Option<Instant>,
    unordered: bool,
    position_before: Option<i64>,
    position_after: Option<i64>,
    dead_after: i64,
    ties_by_id: bool,
    leased: bool,
    held: bool,
    mixed: bool,
    waits: bool,
    version_gone: bool,
}

#[derive(FromRow)]
struct LaterRow {
    dead_letter_id: Uuid,
    leased: bool,
    waits: bool,
}

/// Waiting and later messages in the streams of some dead letters.
#[derive(Clone, Debug, Default)]
pub struct Surroundings {
    /// Waiting rows, by outbox dead letter.
    pub neighbours: BTreeMap<Uuid, Neighbours>,
    /// Later messages, by dead letter.
    pub later: BTreeMap<Uuid, LaterMessages>,
}

impl Surroundings {
    /// What is known about the messages that follow this dead letter's message.
    pub fn later_of(&self, dead_letter: Uuid, details: &Details) -> LaterMessages {
        LaterMessages {
            version: details.event.map(|event| event.version),
            cursor: details.cursor,
            follower_ran: details.follower_ran,
            ..self.later.get(&dead_letter).copied().unwrap_or_default()
        }
    }
}

/// Reads what waits before and behind these dead letters in their streams.
pub async fn surroundings(
    tx: &mut ReadTx<'_>,
    found: &ReplayCandidates,
    ids: &[Uuid],
) -> Result<Surroundings> {
    let live: Vec<Uuid> = instances::live(tx).await?.into_iter().collect();
    let mut known = Surroundings::default();
    let doing = "read the streams";
    let asked: BTreeSet<Uuid> = ids.iter().copied().collect();
    let of = |table: &str| -> Vec<&DeadLetter> {
        let letters = found
            .candidates
            .iter()
            .map(|candidate| candidate.letter.as_ref());
        letters
            .filter(|letter| letter.source_table == table && asked.contains(&letter.dead_letter_id))
            .collect()
    };

    let ids = |letters: &[&DeadLetter]| -> Vec<Uuid> {
        letters.iter().map(|letter| letter.dead_letter_id).collect()
    };
    let outbox = of("wh_outbox");
    if !outbox.is_empty() {
        let streams: BTreeSet<Uuid> = outbox
            .iter()
            .filter_map(|letter| letter.stream_id)
            .collect();
        let scan = !tx.capabilities().outbox_stream_index();
        let ask = statement(OUTBOX_NEIGHBOURS)
            .bind(ids(&outbox))
            .bind(live.clone())
            .bind(scan)
            .bind(streams.into_iter().collect::<Vec<_>>());

        for row in tx.rows::<NeighboursRow>(doing, ask).await? {
            let neighbours = Neighbours {
                latest_before: row.latest_before,
                earliest_after: row.earliest_after,
                last: row.last,
                unordered: row.unordered,
                position_before: row.position_before,
                position_after: row.position_after,
                dead_after: row.dead_after,
                ties_by_id: row.ties_by_id,
            };

            let later = LaterMessages {
                leased: row.leased,
                held: row.held,
                mixed: row.mixed,
                waits: row.waits,
                version_gone: row.version_gone,
                ..LaterMessages::default()
            };

            known.neighbours.insert(row.dead_letter_id, neighbours);
            known.later.insert(row.dead_letter_id, later);
        }
    }

    let perspective = of("wh_perspective_events");
    if !perspective.is_empty() {
        let perspective = ids(&perspective);
        let events: Vec<Option<Uuid>> = perspective
            .iter()
            .map(|id| found.events.get(id).copied())
            .collect();
        let ask = statement(LATER_ITEMS)
            .bind(perspective)
            .bind(events)
            .bind(live)
            .bind(tx.capabilities().orders_by_version());

        for row in tx.rows::<LaterRow>(doing, ask).await? {
            let later = LaterMessages {
                leased: row.leased,
                waits: row.waits,
                ..LaterMessages::default()
            };
            known.later.insert(row.dead_letter_id, later);
        }
    }

    Ok(known)
}

#[derive(FromRow)]
struct HabitsRow {
    message_type: String,
    is_event: Option<bool>,
    flags: Option<i32>,
}

/// Learns what is usual for each of these inbox message types.
pub async fn habits(
    tx: &mut ReadTx<'_>,
    types: &BTreeSet<String>,
) -> Result<BTreeMap<String, Habits>> {
    if types.is_empty() {
        return Ok(BTreeMap::new());
    }

    let ask = statement(HABITS)
        .bind(types.iter().cloned().collect::<Vec<_>>())
        .bind(SAMPLE);
    let mut rows: Vec<HabitsRow> = tx.rows("read existing rows of this type", ask).await?;
    if rows.len() < types.len() && tx.capabilities().table("wh_message_associations") {
        let unsampled = types
            .iter()
            .filter(|name| rows.iter().all(|row| row.message_type != **name));
        let ask = statement(PROJECTED).bind(unsampled.cloned().collect::<Vec<_>>());

        rows.extend(
            tx.rows::<HabitsRow>("determine which types are events", ask)
                .await?,
        );
    }

    let habits = |row: HabitsRow| {
        (
            row.message_type,
            Habits {
                is_event: row.is_event,
                flags: row.flags,
            },
        )
    };

    Ok(rows.into_iter().map(habits).collect())
}

#[derive(FromRow)]
struct Death {
    message_id: Uuid,
    source_table: Option<String>,
    generation: Option<String>,
    error_text: Option<String>,
}

/// Counts, for each of these dead letters, how often its message died with the same source table,
/// signature and generation. This includes dead letters that we replayed and the service has since
/// deleted.
pub async fn deaths(
    tx: &mut ReadTx<'_>,
    found: &ReplayCandidates,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, usize>> {
    let asked: BTreeSet<Uuid> = ids.iter().copied().collect();
    let mut of_message: BTreeMap<Uuid, Vec<&DeadLetter>> = BTreeMap::new();
    for candidate in found
        .candidates
        .iter()
        .filter(|candidate| candidate.owner != Owner::Foreign)
    {
        of_message
            .entry(candidate.letter.source_id)
            .or_default()
            .push(&candidate.letter);
    }

    let messages: Vec<Uuid> = of_message.keys().copied().collect();
    let ask = statement(FORMER_DEATHS)
        .bind(messages)
        .bind(tx.service())
        .bind(ERROR_TEXT);
    let mut former: BTreeMap<Uuid, Vec<Death>> = BTreeMap::new();
    let recorded = if tx.capabilities().operator_schema {
        tx.rows::<Death>("check for earlier dead letters", ask)
            .await?
    } else {
        Vec::new()
    };

    for death in recorded {
        former.entry(death.message_id).or_default().push(death);
    }

    let compared = of_message
        .iter()
        .filter(|(message, letters)| letters.len() > 1 || former.contains_key(message));
    let compared: Vec<Uuid> = compared
        .flat_map(|(_, letters)| letters)
        .map(|letter| letter.dead_letter_id)
        .collect();
    let errors = errors(tx, compared).await?;
    let mut counts = BTreeMap::new();

    for (message, letters) in of_message {
        let deleted = former.remove(&message).unwrap_or_default();
        for &letter in letters
            .iter()
            .filter(|letter| asked.contains(&letter.dead_letter_id))
        {
            let error = errors.get(&letter.dead_letter_id);
            // An uninformative error, or a message removed before it failed, does not count as the
            // same death.
            let known = matches!(error, Some(Some(Some(_))));
            let others = letters
                .iter()
                .filter(|other| other.dead_letter_id != letter.dead_letter_id);
            let still_there = others.filter(|other| {
                other.source_table == letter.source_table
                    && other.generation == letter.generation
                    && errors.get(&other.dead_letter_id) == error
                    && known
            });

            let deleted = deleted.iter().filter(|death| {
                death.source_table.as_deref() == Some(letter.source_table.as_str())
                    && death.generation.as_deref() == Some(letter.generation.as_str())
                    && Some(&death.error_text.as_deref().map(signature)) == error
                    && known
            });

            counts.insert(
                letter.dead_letter_id,
                1 + still_there.count() + deleted.count(),
            );
        }
    }

    Ok(counts)
}

#[derive(FromRow)]
struct ErrorText {
    id: Uuid,
    text: Option<String>,
}

/// Reads the start of each dead letter's error text, omitting those without one.
pub async fn error_texts(tx: &mut ReadTx<'_>, ids: Vec<Uuid>) -> Result<BTreeMap<Uuid, String>> {
    let ask = statement(ERROR_TEXTS).bind(ids).bind(ERROR_TEXT);
    let found: Vec<ErrorText> = tx.rows("read the errors", ask).await?;
    Ok(found
        .into_iter()
        .filter_map(|row| Some((row.id, row.text?)))
        .collect())
}

/// Classifies each dead letter's error for comparison: absent, uninformative, or a signature.
async fn errors(
    tx: &mut ReadTx<'_>,
    ids: Vec<Uuid>,
) -> Result<BTreeMap<Uuid, Option<Option<ErrorSignature>>>> {
    let mut errors = BTreeMap::new();
    if ids.is_empty() {
        return Ok(errors);
    }

    let ask = statement(ERROR_TEXTS).bind(ids).bind(ERROR_TEXT);
    tx.each("compare the errors", ask, |row: ErrorText| {
        errors.insert(row.id, row.text.as_deref().map(signature));
    })
    .await?;
    Ok(errors)
}
