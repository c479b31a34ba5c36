//! Resolves ids to dead letters and gathers evidence of which service owns them, from this schema
//! and any others. [`crate::domain::replay::ownership`] judges the evidence.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;
use uuid::Uuid;

use super::UnreadableLetter;
use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::replay::choice::{DeadLetterCandidate, replay_table};
use crate::domain::replay::ownership::OwnershipEvidence;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, decode_ids, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};
use crate::store::service::dead_letters;

queries! {
    EVIDENCE = [include_str!("replay_owners/evidence.sql")],
        needs: ["wh_dead_letters", "wh_message_deduplication"];

    // Finds which of these instances were evicted from this service.
    EVICTED = ["
        SELECT e.instance_id AS id FROM wh_instance_evictions AS e
        WHERE e.instance_id = ANY ($instances)"],
        needs: ["wh_instance_evictions"];

    AWAITING_RESEND = [include_str!("replay_owners/awaiting_resend.sql")],
        needs: ["wh_dead_letters"];
    ASSOCIATED = [include_str!("replay_owners/associated.sql")],
        needs: ["wh_message_associations", "wh_service_config", "wh_dead_letters"];
    OTHER_SCHEMAS = [include_str!("replay_owners/elsewhere.sql")];

    // Points the search_path at one schema for the following statements, and returns the previous
    // path.
    ENTER_SCHEMA = ["
        SELECT
            current_setting('search_path') AS path,
            set_config('search_path', 'pg_catalog, ' || quote_ident($schema), true) AS changed"];

    // Restores the search_path after ENTER_SCHEMA.
    RESTORE_SEARCH_PATH = ["SELECT set_config('search_path', $previous_path, true) AS path"];

    TRACES_ELSEWHERE = [include_str!("replay_owners/traces_elsewhere.sql")],
        needs: ["wh_message_deduplication"];

    // Finds copies of these dead letters in another schema. Unqualified names refer to
    // that schema.
    COPIES_ELSEWHERE = ["
        SELECT d.dead_letter_id, d.recovered_at IS NULL
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($dead_letters)"],
        needs: ["wh_dead_letters"];
}

/// The requested dead letters and all others of the same messages, with related facts.
#[derive(Clone, Debug, Default)]
pub struct ReplayCandidates {
    /// The dead letters and their ownership, sorted by message.
    pub candidates: Vec<DeadLetterCandidate>,
    pub unreadable: Vec<UnreadableLetter>,
    /// Message ids, by dead letter.
    messages: BTreeMap<Uuid, Uuid>,
    /// The operation id and item ordinal of our before-image, by dead letter.
    pub(in crate::store) images: BTreeMap<Uuid, (Uuid, i32)>,
    /// The events of projection items, by dead letter.
    pub(super) events: BTreeMap<Uuid, Uuid>,
    /// The messages that the operation has yet to resend, in any of its chunks. They count as open
    /// when order is judged, although their dead letters are closed.
    pub awaiting_resend: Vec<Uuid>,
}

impl ReplayCandidates {
    /// Returns all dead letters of a message. `id` is tried as a dead letter id first, then as a
    /// message id.
    pub fn for_message(&self, id: Uuid) -> &[DeadLetterCandidate] {
        let message = self.messages.get(&id).copied().unwrap_or(id);
        let begin = self
            .candidates
            .partition_point(|candidate| candidate.letter.source_id < message);
        let end = self
            .candidates
            .partition_point(|candidate| candidate.letter.source_id <= message);
        &self.candidates[begin..end]
    }
}

#[derive(FromRow)]
struct OwnershipRow {
    dead_letter_id: Uuid,
    promoted_in: Option<String>,
    operation_id: Option<Uuid>,
    ordinal: Option<i32>,
    mover_here: bool,
    deduplicated: bool,
    event_stored: bool,
    event_id: Option<Uuid>,
}

impl OwnershipRow {
    fn into_evidence(self) -> OwnershipEvidence {
        let mut traces_here = Vec::new();
        if self.deduplicated {
            traces_here.push("its id is in the deduplication table");
        }
        if self.event_stored {
            traces_here.push("its event is in the event store");
        }

        OwnershipEvidence {
            promoted_in: self.promoted_in,
            is_moved_by_own_instance: self.mover_here,
            traces_here,
            ..OwnershipEvidence::default()
        }
    }
}

/// Finds dead letters by dead letter id or message id, and determines who owns them.
pub async fn find(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<ReplayCandidates> {
    let (letters, unreadable) = dead_letters::fetch_all_of_messages(tx, ids).await?;
    let mut result = ReplayCandidates {
        unreadable,
        ..ReplayCandidates::default()
    };

    if letters.is_empty() {
        return Ok(result);
    }

    let (mut evidence, other_schemas) = gather_local_evidence(tx, &letters, &mut result).await?;
    let may_be_only_here = tx.capabilities().shares_dead_letters_with.is_empty()
        && !other_schemas.iter().any(|other| other.hides_dead_letters);
    for evidence in evidence.values_mut() {
        evidence.is_only_here = may_be_only_here;
    }
    gather_foreign_evidence(tx, &other_schemas, &letters, &result.events, &mut evidence).await?;

    let sharing_services = &tx.capabilities().shares_dead_letters_with;
    let unreadable_services: Vec<String> = other_schemas
        .into_iter()
        .filter(|other| !other.traces && sharing_services.contains(&other.schema))
        .map(|other| other.schema)
        .collect();

    let service = tx.capabilities().service.clone();
    let has_trigger = tx.rules().follows_message;
    let newest = newest_by_work_row(&letters);
    for letter in letters {
        // A trigger holds a dead letter once a newer one of the same message supersedes it
        // (facts §6.32).
        let has_newer = has_trigger
            && letter.recovery_status == RecoveryStatus::HELD
            && letter.disposition == Disposition::HOLD_INDEFINITELY
            && newest
                .get(&work_row_key(&letter))
                .is_some_and(|(_, id)| *id != letter.dead_letter_id);
        let is_superseded = has_newer || letter.replaced_by.is_some();

        let mut evidence = evidence.remove(&letter.dead_letter_id).unwrap_or_default();
        // Only one service sends a message, but many can receive it.
        if replay_table(&letter) != Some(WorkTable::Outbox) {
            evidence
                .unreadable_services
                .clone_from(&unreadable_services);
        }
        let (owner, reason) = evidence.judge(&service);
        result
            .messages
            .insert(letter.dead_letter_id, letter.source_id);
        result.candidates.push(DeadLetterCandidate {
            letter: letter.into(),
            owner,
            owner_evidence: reason,
            unreadable_services: evidence.unreadable_services,
            schemas_with_copy: evidence.schemas_with_copy,
            is_superseded,
        });
    }

    result.candidates.sort_by_key(|candidate| {
        (
            candidate.letter.source_id,
            candidate.letter.chronological_key(),
        )
    });

    Ok(result)
}

/// Finds the messages that a resend of these ids has yet to requeue.
pub async fn find_awaiting_resend(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Uuid>> {
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let query = statement(AWAITING_RESEND).param("ids", ids.to_vec());
    tx.fetch_ids("read the messages to resend", query).await
}

type WorkRowKey = (Uuid, Option<WorkTable>);

/// Identifies the work row that a dead letter came from. One id can be dead-lettered from both the
/// outbox and the inbox, and those dead letters are unrelated (facts §6.24).
fn work_row_key(letter: &DeadLetter) -> WorkRowKey {
    (letter.source_id, replay_table(letter))
}

/// The chronological key of each work row's newest dead letter.
fn newest_by_work_row(letters: &[DeadLetter]) -> BTreeMap<WorkRowKey, (Instant, Uuid)> {
    let mut by_work_row = BTreeMap::new();
    for letter in letters {
        let newest = by_work_row
            .entry(work_row_key(letter))
            .or_insert((Instant::NegInfinity, Uuid::nil()));
        *newest = letter.chronological_key().max(*newest);
    }
    by_work_row
}

/// Gathers evidence of ownership from this service's schema, and records before-images and events
/// in `result`. Also returns the other schemas that may have more evidence.
async fn gather_local_evidence(
    tx: &mut ReadTx<'_>,
    letters: &[DeadLetter],
    result: &mut ReplayCandidates,
) -> Result<(BTreeMap<Uuid, OwnershipEvidence>, Vec<OtherSchema>)> {
    let ids: Vec<Uuid> = letters.iter().map(|letter| letter.dead_letter_id).collect();
    let dead_lettering_instances: BTreeSet<Uuid> = letters
        .iter()
        .filter_map(|letter| letter.dead_lettered_by)
        .collect();

    let capabilities = tx.capabilities();
    let has_evictions = capabilities.has_table("wh_instance_evictions");
    let has_type_registry = capabilities.has_table("wh_message_associations")
        && capabilities.has_table("wh_service_config");
    let queries = [
        statement(EVIDENCE).param("dead_letters", &ids),
        statement_if(has_evictions, EVICTED)
            .param("instances", Vec::from_iter(dead_lettering_instances)),
        statement_if(has_type_registry, ASSOCIATED).param("dead_letters", &ids),
        other_schemas_query(tx).with_error_context(OTHER_SCHEMAS_CONTEXT),
    ];
    let error_context = "determine which service owns the dead letters";
    let [rows, evicted, associated, other_schemas] = tx.batch(error_context, queries).await?;

    let mut evidence: BTreeMap<Uuid, OwnershipEvidence> = BTreeMap::new();
    for row in read::<OwnershipRow>(error_context, &rows)? {
        if let (Some(operation), Some(ordinal)) = (row.operation_id, row.ordinal) {
            result
                .images
                .insert(row.dead_letter_id, (operation, ordinal));
        }
        if let Some(event) = row.event_id {
            result.events.insert(row.dead_letter_id, event);
        }

        evidence.insert(row.dead_letter_id, row.into_evidence());
    }

    let evicted: BTreeSet<Uuid> = decode_ids(error_context, &evicted)?;
    for letter in letters {
        if letter
            .dead_lettered_by
            .is_some_and(|instance| evicted.contains(&instance))
        {
            evidence
                .entry(letter.dead_letter_id)
                .or_default()
                .is_moved_by_own_instance = true;
        }
    }

    for letter in decode_ids::<Vec<_>>(error_context, &associated)? {
        evidence
            .entry(letter)
            .or_default()
            .traces_here
            .push("its type is registered for this service");
    }

    Ok((evidence, read(OTHER_SCHEMAS_CONTEXT, &other_schemas)?))
}

const OTHER_SCHEMAS_CONTEXT: &str = "look for other services";

/// Lists the other services, and `public` if a migration may have left dead letters there.
fn other_schemas_query(tx: &ReadTx<'_>) -> Statement {
    let capabilities = tx.capabilities();
    let own_service = &capabilities.service;
    let other_schemas: Vec<String> = capabilities
        .services
        .iter()
        .filter(|service| *service != own_service)
        .cloned()
        .collect();

    let public_may_have_copies = !capabilities.dead_letters_in_public && own_service != "public";
    if other_schemas.is_empty() && !public_may_have_copies {
        return statement(NOTHING);
    }

    statement(OTHER_SCHEMAS)
        .param("other_services", other_schemas)
        .param("include_public", public_may_have_copies)
}

#[derive(FromRow)]
struct OtherSchema {
    schema: String,
    service: bool,
    dead_letters: bool,
    /// It has a table of dead letters that this role can't read.
    hides_dead_letters: bool,
    traces: bool,
}

#[derive(FromRow)]
struct SearchPathRow {
    path: String,
}

#[derive(FromRow)]
struct ForeignTracesRow {
    dead_letter_id: Uuid,
    mover: bool,
    traces: bool,
}

/// Gathers evidence from other services, and from dead letters that a migration left in public.
async fn gather_foreign_evidence(
    tx: &mut ReadTx<'_>,
    schemas: &[OtherSchema],
    letters: &[DeadLetter],
    events: &BTreeMap<Uuid, Uuid>,
    evidence: &mut BTreeMap<Uuid, OwnershipEvidence>,
) -> Result<()> {
    for schema in schemas {
        let may_have_traces = schema.service && schema.traces;
        if !schema.dead_letters && !may_have_traces {
            continue;
        }

        let query = statement(ENTER_SCHEMA).param("schema", schema.schema.clone());
        let previous: SearchPathRow = tx.fetch_one("read another service", query).await?;
        gather_evidence_in_schema(tx, schema, letters, events, evidence).await?;
        let query = statement(RESTORE_SEARCH_PATH).param("previous_path", previous.path);
        let _: SearchPathRow = tx.fetch_one("switch back to the service", query).await?;
    }
    Ok(())
}

/// Gathers evidence from `schema`, which must be on the search path.
async fn gather_evidence_in_schema(
    tx: &mut ReadTx<'_>,
    schema: &OtherSchema,
    letters: &[DeadLetter],
    events: &BTreeMap<Uuid, Uuid>,
    evidence: &mut BTreeMap<Uuid, OwnershipEvidence>,
) -> Result<()> {
    let ids: Vec<Uuid> = letters.iter().map(|letter| letter.dead_letter_id).collect();
    let error_context = "read another service";

    if schema.service && schema.traces {
        let inbox_message_id = |letter: &DeadLetter| {
            let table = letter.source_table.known()?.replay_table();
            (table == WorkTable::Inbox).then_some(letter.source_id)
        };
        let event_id = |letter: &DeadLetter| match letter.source_table.known() {
            Some(SourceTable::Perspective) => events.get(&letter.dead_letter_id).copied(),
            _ => Some(letter.source_id),
        };
        let dead_lettering_instances: Vec<Option<Uuid>> = letters
            .iter()
            .map(|letter| letter.dead_lettered_by)
            .collect();
        let query = statement(TRACES_ELSEWHERE)
            .param("dead_letters", ids.clone())
            .param("movers", dead_lettering_instances)
            .param(
                "inbox_messages",
                letters.iter().map(inbox_message_id).collect::<Vec<_>>(),
            )
            .param("events", letters.iter().map(event_id).collect::<Vec<_>>());

        for row in tx
            .fetch_all::<ForeignTracesRow>(error_context, query)
            .await?
        {
            let evidence = evidence.entry(row.dead_letter_id).or_default();
            if row.mover {
                evidence.mover_service = Some(schema.schema.clone());
            }
            if row.traces {
                evidence.services_with_traces.push(schema.schema.clone());
            }
        }
    }

    if schema.dead_letters {
        let query = statement(COPIES_ELSEWHERE).param("dead_letters", ids);
        let copies: Vec<(Uuid, bool)> = tx.fetch_all(error_context, query).await?;
        for (letter, is_unrecovered) in copies {
            let evidence = evidence.entry(letter).or_default();
            evidence.is_only_here = false;
            if is_unrecovered {
                evidence.schemas_with_copy.push(schema.schema.clone());
            }
        }
    }

    Ok(())
}
