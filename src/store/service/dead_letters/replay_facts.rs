//! Reads the facts about dead letters that [`crate::domain::replay`] needs to judge a replay.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::replay_owners::ReplayCandidates;
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::message;
use crate::domain::postponement::Postponement;
use crate::domain::recorded::Recorded;
use crate::domain::replay::facts::{
    BeforeImage, DeadLetterBody, EventFacts, ReplayDetails, TypicalColumns,
};
use crate::domain::replay::order::{CursorPosition, LaterMessages};
use crate::domain::replay::ownership::DeadLetterOwner;
use crate::domain::replay::placement::WaitingNeighbours;
use crate::domain::signature::{ErrorSignature, signature};
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::Result;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::{DecodedRow, ReadTx};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::fragments::OUTBOX_LINE;
use crate::store::service::health::instances;

queries! {
    pub(in crate::store) FORMER_DEATHS = [include_str!("replay_facts/former_deaths.sql")],
        needs: ["wh_dead_letters"];
    DETAILS = [include_str!("replay_facts/details.sql")],
        needs: ["wh_dead_letters", "wh_message_deduplication"];

    // Finds the events whose body is a complete message. A body without its envelope cannot be
    // received (facts §3.6).
    EVENT_BODY = ["
        SELECT e.event_id AS id FROM events AS e
        WHERE e.event_id = ANY ($events) AND jsonb_typeof(e.event_data -> 'h') = 'array'"];

    OUTBOX_NEIGHBOURS = [OUTBOX_LINE, include_str!("replay_facts/outbox_neighbours.sql")],
        needs: ["wh_dead_letters"];
    LATER_ITEMS = [include_str!("replay_facts/later_items.sql")], needs: ["wh_dead_letters"];
    TYPICAL_COLUMNS = [include_str!("replay_facts/habits.sql")];
    RECORDED_KINDS = [include_str!("replay_facts/recorded_kinds.sql")];

    // The kinds of the types that the service has registered. It records no assembly.
    REGISTERED = ["
        SELECT asked.name AS message_type, t.kind = 'event' AS is_event, NULL::int AS flags
        FROM unnest($types::text[]) AS asked (name)
        JOIN registered_types AS t ON t.clr_type_name = split_part(asked.name, ',', 1)
        WHERE t.kind IN ('event', 'command')"];

    // Which of these types are events, because projections follow them.
    PROJECTED = ["
        SELECT DISTINCT unversioned_type(a.message_type) AS message_type, true AS is_event,
               NULL::int AS flags
        FROM wh_message_associations AS a
        WHERE unversioned_type(a.message_type) = ANY ($types)
          AND a.association_type = 'perspective'"],
        needs: ["wh_message_associations"];

    // Reads error texts, to check whether a message that was dead-lettered more than once failed
    // with the same error.
    ERROR_TEXTS = ["
        SELECT d.dead_letter_id AS id, error_start(d.error_text) AS text
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($dead_letters)"],
        needs: ["wh_dead_letters"];
}

/// How many recent rows per table are sampled to learn what is usual for a message type.
const SAMPLE_ROWS: i64 = 5_000;

#[derive(FromRow)]
struct DetailsRow {
    dead_letter_id: Uuid,
    body: String,
    schedule: Value,
    too_long: Option<String>,
    is_in_work_table: bool,
    refused_row_remains: bool,
    before_is_made_up: bool,
    conflicting_item: Option<Uuid>,
    before_created_at: Option<Instant>,
    before_position: Option<i64>,
    before_was_requeued: bool,
    application_schedule: Option<Instant>,
    event_version: Option<i32>,
    event_has_commit_sequence: bool,
    event_scope_is_json_null: bool,
    event_has_flags: bool,
    event_created_at: Option<Instant>,
    observation_count: Option<i32>,
    cursor: String,
    follower_ran: bool,
    was_replayed_late: bool,
    saved_is_event: Option<bool>,
    has_hops: bool,
    lacks_metadata: bool,
    lacks_data_subjects: bool,
    was_tried: bool,
    was_discarded: bool,
    postponements: Option<Json<Vec<Postponement>>>,
    edited_copy: Option<Uuid>,
}

/// The query behind [`fetch_details`], for prefetching.
pub fn details_query(tx: &ReadTx<'_>, candidates: &ReplayCandidates, ids: &[Uuid]) -> Statement {
    let (operations, ordinals): (Vec<Option<Uuid>>, Vec<Option<i32>>) = ids
        .iter()
        .map(|id| candidates.images.get(id).copied().unzip())
        .unzip();

    statement(DETAILS)
        .param("dead_letters", ids.to_vec())
        .param("image_operations", operations)
        .param("image_ordinals", ordinals)
        .param("item_events", event_ids(candidates, ids))
        .param("service", tx.service())
        .param("awaiting_resend", &candidates.awaiting_resend)
}

/// The event of each dead letter that is a projection item.
fn event_ids(candidates: &ReplayCandidates, ids: &[Uuid]) -> Vec<Option<Uuid>> {
    ids.iter()
        .map(|id| candidates.events.get(id).copied())
        .collect()
}

/// Reads the details of these dead letters and related rows. Returns the details, and the decoding
/// error of each unreadable row, both by dead letter id.
pub async fn fetch_details(
    tx: &mut ReadTx<'_>,
    candidates: &ReplayCandidates,
    ids: &[Uuid],
) -> Result<(BTreeMap<Uuid, ReplayDetails>, BTreeMap<Uuid, String>)> {
    let query = details_query(tx, candidates, ids);
    let rows = tx
        .fetch_lenient::<DetailsRow>("read the dead letters", "dead_letter_id", query)
        .await?;
    let (rows, unreadable) = DecodedRow::split(rows);

    let mut details = rows
        .into_iter()
        .map(|row| (row.dead_letter_id, row.into_details(candidates)))
        .collect();
    find_missing_bodies(tx, candidates, &mut details).await?;

    let unreadable = unreadable
        .into_iter()
        .map(|row| (row.id, row.reason))
        .collect();
    Ok((details, unreadable))
}

impl DetailsRow {
    fn before_image(&self, candidates: &ReplayCandidates) -> Option<BeforeImage> {
        if self.before_is_made_up {
            return None;
        }

        let &(operation_id, ordinal) = candidates.images.get(&self.dead_letter_id)?;
        Some(BeforeImage {
            operation_id,
            ordinal,
            created_at: self.before_created_at,
            position: self.before_position,
            was_requeued: self.before_was_requeued,
        })
    }

    fn into_details(self, candidates: &ReplayCandidates) -> ReplayDetails {
        let before = self.before_image(candidates);
        let event_id = candidates.events.get(&self.dead_letter_id).copied();
        let event = self
            .event_version
            .zip(self.event_created_at)
            .map(|(version, created_at)| EventFacts {
                version,
                is_stamped: self.event_has_commit_sequence,
                scope_is_json_null: self.event_scope_is_json_null,
                has_flags: self.event_has_flags,
                created_at,
            });

        ReplayDetails {
            body: match self.body.as_str() {
                "whole" => DeadLetterBody::Whole,
                "null" => DeadLetterBody::Null,
                _ => DeadLetterBody::Missing,
            },
            at_most_once_schedule: message::at_most_once_schedule(&self.schedule),
            overlong_column: self.too_long,
            event_id,
            postponements: self.postponements.map(|json| json.0).unwrap_or_default(),
            edited_copy: self.edited_copy,
            is_in_work_table: self.is_in_work_table,
            refused_row_remains: self.refused_row_remains,
            conflicting_item: self.conflicting_item,
            before_image: before,
            application_schedule: self.application_schedule,
            was_discarded: self.was_discarded,
            event,
            observation_count: self.observation_count,
            saved_is_event: self.saved_is_event,
            has_hops: self.has_hops,
            lacks_metadata: self.lacks_metadata,
            lacks_data_subjects: self.lacks_data_subjects,
            recovery_was_tried: self.was_tried,
            was_replayed_late: self.was_replayed_late,
            follower_ran: self.follower_ran,
            cursor: match self.cursor.as_str() {
                "past" => CursorPosition::Past,
                "on" => CursorPosition::On,
                "before" => CursorPosition::Before,
                _ => CursorPosition::Missing,
            },
        }
    }
}

/// Looks in the event store for bodies that the dead letters lack.
async fn find_missing_bodies(
    tx: &mut ReadTx<'_>,
    candidates: &ReplayCandidates,
    details: &mut BTreeMap<Uuid, ReplayDetails>,
) -> Result<()> {
    let bodiless_by_message: BTreeMap<Uuid, Uuid> = candidates
        .candidates
        .iter()
        .map(|candidate| (candidate.letter.source_id, candidate.letter.dead_letter_id))
        .filter(|(_, id)| {
            details.get(id).is_some_and(|details| {
                details.body == DeadLetterBody::Missing && details.event_id.is_none()
            })
        })
        .collect();
    if bodiless_by_message.is_empty() {
        return Ok(());
    }

    let query = statement(EVENT_BODY).param(
        "events",
        bodiless_by_message.keys().copied().collect::<Vec<_>>(),
    );
    for event in tx.fetch_ids::<Vec<_>>("look for the bodies", query).await? {
        if let Some(details) = bodiless_by_message
            .get(&event)
            .and_then(|id| details.get_mut(id))
        {
            details.body = DeadLetterBody::InEventStore;
        }
    }

    Ok(())
}

#[derive(FromRow)]
struct NeighboursRow {
    dead_letter_id: Uuid,
    latest_before: Option<Instant>,
    earliest_after: Option<Instant>,
    latest: Option<Instant>,
    emitted_at: Option<Instant>,
    emission_rank: i64,
    has_unknown_place: bool,
    has_id_out_of_order: bool,
    requeued_position_before: Option<i64>,
    position_before: Option<i64>,
    position_after: Option<i64>,
    dead_letters_after: i64,
    unclaimed_after: i64,
    breaks_ties: bool,
    has_live_lease: bool,
    has_doubtful_lease: bool,
    has_non_events: bool,
    has_waiting_row: bool,
    later_version_ran: bool,
}

impl NeighboursRow {
    fn neighbours(&self) -> WaitingNeighbours {
        WaitingNeighbours {
            latest_before: self.latest_before,
            earliest_after: self.earliest_after,
            latest: self.latest,
            emitted_at: self.emitted_at,
            emission_rank: self.emission_rank,
            has_unknown_place: self.has_unknown_place,
            has_id_out_of_order: self.has_id_out_of_order,
            requeued_position_before: self.requeued_position_before,
            position_before: self.position_before,
            position_after: self.position_after,
            dead_letters_after: self.dead_letters_after,
            unclaimed_after: self.unclaimed_after,
            breaks_ties: self.breaks_ties,
        }
    }

    fn later_messages(&self) -> LaterMessages {
        LaterMessages {
            has_live_lease: self.has_live_lease,
            has_doubtful_lease: self.has_doubtful_lease,
            has_non_events: self.has_non_events,
            has_waiting_row: self.has_waiting_row,
            later_version_ran: self.later_version_ran,
            ..LaterMessages::default()
        }
    }
}

#[derive(FromRow)]
struct LaterRow {
    dead_letter_id: Uuid,
    has_live_lease: bool,
    has_waiting_row: bool,
}

/// Waiting and later messages in the streams of some dead letters.
#[derive(Clone, Debug, Default)]
pub struct StreamNeighbours {
    /// Waiting rows, by outbox dead letter.
    pub neighbours: BTreeMap<Uuid, WaitingNeighbours>,
    /// Later messages, by dead letter.
    pub later: BTreeMap<Uuid, LaterMessages>,
    pub has_live_instance: bool,
}

impl StreamNeighbours {
    /// Combines the facts about the messages that follow this dead letter's message.
    pub fn later_messages(&self, dead_letter: Uuid, details: &ReplayDetails) -> LaterMessages {
        LaterMessages {
            own_version: details.event.map(|event| event.version),
            cursor: details.cursor,
            follower_ran: details.follower_ran,
            was_replayed_late: details.was_replayed_late,
            ..self.later.get(&dead_letter).copied().unwrap_or_default()
        }
    }
}

/// Reads the messages that wait before and behind these dead letters in their streams.
pub async fn fetch_neighbours(
    tx: &mut ReadTx<'_>,
    candidates: &ReplayCandidates,
    ids: &[Uuid],
) -> Result<StreamNeighbours> {
    let error_context = "read the streams";
    let live_instances: Vec<Uuid> = instances::fetch_live_ids(tx).await?.into_iter().collect();
    let requested: BTreeSet<Uuid> = ids.iter().copied().collect();
    let mut neighbours = StreamNeighbours {
        has_live_instance: !live_instances.is_empty(),
        ..StreamNeighbours::default()
    };

    let outbox = letters_from(candidates, WorkTable::Outbox, &requested);
    if !outbox.is_empty() {
        let query = bind_outbox_line(tx, OUTBOX_NEIGHBOURS, &outbox, &candidates.awaiting_resend)
            .param("live_instances", live_instances.clone());

        let key = (OUTBOX_NEIGHBOURS, dead_letter_ids(&outbox));
        let rows: Vec<NeighboursRow> = tx.fetch_remembered(error_context, key, query).await?;
        for row in rows {
            neighbours
                .neighbours
                .insert(row.dead_letter_id, row.neighbours());
            neighbours
                .later
                .insert(row.dead_letter_id, row.later_messages());
        }
    }

    let projections = dead_letter_ids(&letters_from(
        candidates,
        WorkTable::Perspective,
        &requested,
    ));
    if !projections.is_empty() {
        let events = event_ids(candidates, &projections);
        let query = statement(LATER_ITEMS)
            .param("dead_letters", projections)
            .param("events", events)
            .param("live_instances", live_instances);

        for row in tx.fetch_all::<LaterRow>(error_context, query).await? {
            let later = LaterMessages {
                has_live_lease: row.has_live_lease,
                has_waiting_row: row.has_waiting_row,
                ..LaterMessages::default()
            };
            neighbours.later.insert(row.dead_letter_id, later);
        }
    }

    Ok(neighbours)
}

/// Binds the parameters of [`OUTBOX_LINE`] in a query that begins with it.
pub(super) fn bind_outbox_line(
    tx: &ReadTx<'_>,
    query: Query,
    letters: &[&DeadLetter],
    awaiting_resend: &[Uuid],
) -> Statement {
    let streams: BTreeSet<Uuid> = letters
        .iter()
        .filter_map(|letter| letter.stream_id)
        .collect();
    statement(query)
        .param("dead_letters", dead_letter_ids(letters))
        .param("awaiting_resend", awaiting_resend.to_vec())
        .param("full_scan", !tx.capabilities().has_outbox_stream_index())
        .param("streams", Vec::from_iter(streams))
        .in_index_order()
}

/// The `requested` dead letters that came from `table`.
fn letters_from<'c>(
    candidates: &'c ReplayCandidates,
    table: WorkTable,
    requested: &BTreeSet<Uuid>,
) -> Vec<&'c DeadLetter> {
    candidates
        .candidates
        .iter()
        .map(|candidate| candidate.letter.as_ref())
        .filter(|letter| {
            letter.source_table.is(table) && requested.contains(&letter.dead_letter_id)
        })
        .collect()
}

fn dead_letter_ids(letters: &[&DeadLetter]) -> Vec<Uuid> {
    letters.iter().map(|letter| letter.dead_letter_id).collect()
}

#[derive(FromRow)]
struct TypicalColumnsRow {
    message_type: String,
    is_event: Option<bool>,
    flags: Option<i32>,
}

/// Infers the typical column values of each of these inbox message types from the newest rows and
/// events, and from the last events of `streams`. A quiet inbox has no rows, so the service's
/// registrations and the audit log can still give the kind.
pub async fn infer_typical_columns(
    tx: &mut ReadTx<'_>,
    types: &BTreeSet<String>,
    streams: &BTreeSet<Uuid>,
) -> Result<BTreeMap<String, TypicalColumns>> {
    const ERROR_CONTEXT: &str = "determine which types are events";

    if types.is_empty() {
        return Ok(BTreeMap::new());
    }

    let unversioned = |name: &String| MessageType::new(name).without_version();
    let names: BTreeSet<String> = types.iter().map(unversioned).collect();

    let query = statement(TYPICAL_COLUMNS)
        .param("types", names.iter().cloned().collect::<Vec<_>>())
        .param("streams", Vec::from_iter(streams.iter().copied()))
        .param("sample_size", SAMPLE_ROWS);
    let mut rows: Vec<TypicalColumnsRow> = tx
        .fetch_all("read existing rows of this type", query)
        .await?;

    let find_missing = |rows: &[TypicalColumnsRow]| {
        let is_missing = |name: &&String| rows.iter().all(|row| row.message_type != **name);
        Vec::from_iter(names.iter().filter(is_missing).cloned())
    };
    if rows.len() < names.len() && tx.can_check("wh_message_type_registry") {
        let query = statement(REGISTERED).param("types", find_missing(&rows));
        rows.extend(tx.fetch_all(ERROR_CONTEXT, query).await?);
    }
    if rows.len() < names.len() && tx.capabilities().has_table("wh_message_associations") {
        let query = statement(PROJECTED).param("types", find_missing(&rows));
        rows.extend(tx.fetch_all(ERROR_CONTEXT, query).await?);
    }
    if rows.len() < names.len() && tx.capabilities().operations_readable {
        let query = statement(RECORDED_KINDS)
            .param("types", find_missing(&rows))
            .param("service", tx.service())
            .param("sample_size", SAMPLE_ROWS);
        rows.extend(tx.fetch_all(ERROR_CONTEXT, query).await?);
    }

    let mut by_type = BTreeMap::new();
    for stored in types {
        let name = unversioned(stored);
        if let Some(row) = rows.iter().find(|row| row.message_type == name) {
            let typical = TypicalColumns {
                is_event: row.is_event,
                flags: row.flags,
            };
            by_type.insert(stored.clone(), typical);
        }
    }
    Ok(by_type)
}

#[derive(FromRow)]
struct ReplayedLetterRow {
    message_id: Uuid,
    dead_letter_id: Option<Uuid>,
    is_deleted: bool,
    source_table: Option<Recorded<SourceTable>>,
    generation: Option<String>,
    error_text: Option<String>,
}

/// How often a message was dead-lettered in the same way.
#[derive(Clone, Copy, Debug, Default)]
pub struct IdenticalFailures {
    pub count: usize,
    /// Whether an operator has replayed another dead letter of the message.
    pub was_replayed: bool,
}

/// Counts, for each of these dead letters, how often its message was dead-lettered with the same
/// source table, signature and generation. This includes dead letters that we replayed and the
/// service has since deleted.
pub async fn count_identical_failures(
    tx: &mut ReadTx<'_>,
    candidates: &ReplayCandidates,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, IdenticalFailures>> {
    let mut by_message: BTreeMap<Uuid, Vec<&DeadLetter>> = BTreeMap::new();
    for candidate in &candidates.candidates {
        if candidate.owner != DeadLetterOwner::Foreign {
            by_message
                .entry(candidate.letter.source_id)
                .or_default()
                .push(&candidate.letter);
        }
    }

    let mut replayed_by_message =
        fetch_replayed_letters(tx, by_message.keys().copied().collect()).await?;
    let to_compare: Vec<Uuid> = by_message
        .iter()
        .filter(|(message, letters)| letters.len() > 1 || replayed_by_message.contains_key(message))
        .flat_map(|(_, letters)| dead_letter_ids(letters))
        .collect();
    let signatures = fetch_error_signatures(tx, to_compare).await?;

    let requested: BTreeSet<Uuid> = ids.iter().copied().collect();
    let mut counts = BTreeMap::new();
    for (message, letters) in by_message {
        let replayed = replayed_by_message.remove(&message).unwrap_or_default();
        for letter in &letters {
            if requested.contains(&letter.dead_letter_id) {
                let repeats = count_repeats(letter, &letters, &replayed, &signatures);
                let mut replayed_ids = replayed.iter().map(|row| row.dead_letter_id);
                let failures = IdenticalFailures {
                    count: 1 + repeats,
                    was_replayed: replayed_ids.any(|id| id != Some(letter.dead_letter_id)),
                };
                counts.insert(letter.dead_letter_id, failures);
            }
        }
    }
    Ok(counts)
}

/// Reads from the audit log which dead letters of these messages were replayed.
async fn fetch_replayed_letters(
    tx: &mut ReadTx<'_>,
    messages: Vec<Uuid>,
) -> Result<BTreeMap<Uuid, Vec<ReplayedLetterRow>>> {
    let mut by_message: BTreeMap<Uuid, Vec<ReplayedLetterRow>> = BTreeMap::new();
    if !tx.capabilities().has_operator_schema() {
        return Ok(by_message);
    }

    let query = statement(FORMER_DEATHS)
        .param("messages", messages)
        .param("service", tx.service());
    let rows: Vec<ReplayedLetterRow> = tx
        .fetch_all("check for earlier dead letters", query)
        .await?;
    for row in rows {
        by_message.entry(row.message_id).or_default().push(row);
    }
    Ok(by_message)
}

/// Counts the message's other dead letters, existing or deleted, that failed just like `letter`.
fn count_repeats(
    letter: &DeadLetter,
    existing: &[&DeadLetter],
    replayed: &[ReplayedLetterRow],
    signatures: &BTreeMap<Uuid, ErrorSignature>,
) -> usize {
    // An uninformative error, or a message removed before it failed, does not count as the same
    // failure.
    let Some(own_signature) = signatures.get(&letter.dead_letter_id) else {
        return 0;
    };

    let existing = existing.iter().filter(|other| {
        other.dead_letter_id != letter.dead_letter_id
            && other.source_table == letter.source_table
            && other.generation == letter.generation
            && signatures.get(&other.dead_letter_id) == Some(own_signature)
    });
    let deleted = replayed.iter().filter(|row| {
        row.is_deleted
            && row.source_table.as_ref() == Some(&letter.source_table)
            && row.generation.as_deref() == Some(letter.generation.as_str())
            && row.error_text.as_deref().and_then(signature) == Some(*own_signature)
    });
    existing.count() + deleted.count()
}

#[derive(FromRow)]
struct LetterErrorRow {
    id: Uuid,
    text: Option<String>,
}

/// Computes each dead letter's error signature, omitting those with no or an uninformative error.
async fn fetch_error_signatures(
    tx: &mut ReadTx<'_>,
    ids: Vec<Uuid>,
) -> Result<BTreeMap<Uuid, ErrorSignature>> {
    let mut signatures = BTreeMap::new();
    if ids.is_empty() {
        return Ok(signatures);
    }

    let query = statement(ERROR_TEXTS).param("dead_letters", ids);
    tx.for_each_row("compare the errors", query, |row: LetterErrorRow| {
        if let Some(signature) = row.text.as_deref().and_then(signature) {
            signatures.insert(row.id, signature);
        }
    })
    .await?;
    Ok(signatures)
}
