//! Resolves ids to dead letters and gathers evidence of which service owns them, from this schema
//! and any others. [`crate::domain::replay::ownership`] judges the evidence.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;
use uuid::Uuid;

use super::UnreadableLetter;
use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::replay::choice::{Candidate, replay_table};
use crate::domain::replay::ownership::Evidence;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, read, read_ids};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters;

queries! {
    EVIDENCE = [include_str!("replay_owners/evidence.sql")], needs: ["wh_dead_letters", "wh_message_deduplication"];

    // Finds which of these instances were evicted from this service.
    // $1 instances
    EVICTED = ["
        SELECT e.instance_id AS id FROM wh_instance_evictions AS e WHERE e.instance_id = ANY ($1)"],
        needs: ["wh_instance_evictions"];

    ASSOCIATED = [include_str!("replay_owners/associated.sql")],
        needs: ["wh_message_associations", "wh_service_config", "wh_dead_letters"];
    ELSEWHERE = [include_str!("replay_owners/elsewhere.sql")];

    // Points the search_path at one schema for the following statements, and returns the previous
    // path. $1 schema
    LOOK_INTO = ["
        SELECT
            current_setting('search_path') AS path,
            set_config('search_path', 'pg_catalog, ' || quote_ident($1), true) AS changed"];

    // Restores the search_path after look_into.sql.
    // $1 the previous path
    LOOK_BACK = ["SELECT set_config('search_path', $1, true) AS path"];

    TRACES_ELSEWHERE = [include_str!("replay_owners/traces_elsewhere.sql")], needs: ["wh_message_deduplication"];

    // Finds unrecovered copies of these dead letters in another schema. Unqualified names refer to
    // that schema. $1 dead letters
    COPIES_ELSEWHERE = ["
        SELECT d.dead_letter_id AS id
        FROM wh_dead_letters AS d
        WHERE d.dead_letter_id = ANY ($1) AND d.recovered_at IS NULL"],
        needs: ["wh_dead_letters"];
}

/// The requested dead letters and all others of the same messages, with related facts.
#[derive(Clone, Debug, Default)]
pub struct ReplayCandidates {
    /// The dead letters and their ownership, sorted by message.
    pub candidates: Vec<Candidate>,
    pub unreadable: Vec<UnreadableLetter>,
    /// Message ids, by dead letter.
    messages: BTreeMap<Uuid, Uuid>,
    /// The operation and item that hold our before-image, by dead letter.
    pub(in crate::store) images: BTreeMap<Uuid, (Uuid, i32)>,
    /// The events of projection items, by dead letter.
    pub(super) events: BTreeMap<Uuid, Uuid>,
}

impl ReplayCandidates {
    /// Returns all dead letters of a message. `id` is tried as a dead letter id first, then as a
    /// message id.
    pub fn of(&self, id: Uuid) -> &[Candidate] {
        let message = self.messages.get(&id).copied().unwrap_or(id);
        let of = |candidate: &Candidate| candidate.letter.source_id;
        let begin = self
            .candidates
            .partition_point(|candidate| of(candidate) < message);
        let end = self
            .candidates
            .partition_point(|candidate| of(candidate) <= message);

        &self.candidates[begin..end]
    }
}

#[derive(FromRow)]
struct EvidenceRow {
    dead_letter_id: Uuid,
    promoted_in: Option<String>,
    operation_id: Option<Uuid>,
    ordinal: Option<i32>,
    mover_here: bool,
    deduplicated: bool,
    event_stored: bool,
    event_id: Option<Uuid>,
}

/// Finds dead letters by dead letter id or message id, and determines who owns them.
pub async fn find(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<ReplayCandidates> {
    let (letters, unreadable) = dead_letters::of_same_messages(tx, ids).await?;
    let mut found = ReplayCandidates {
        unreadable,
        ..ReplayCandidates::default()
    };
    let mut evidence = BTreeMap::new();
    if !letters.is_empty() {
        let others;
        (evidence, others) = evidence_here(tx, &letters, &mut found).await?;
        evidence_elsewhere(tx, &others, &letters, &found.events, &mut evidence).await?;
    }

    let service = tx.capabilities().service.clone();
    let has_trigger = tx.capabilities().recovery().follows_message;

    // One id can die in the outbox and in the inbox, and those deaths have nothing to do with each
    // other (facts §6.24).
    let work = |letter: &DeadLetter| (letter.source_id, replay_table(letter));
    let mut newest: BTreeMap<_, (Instant, Uuid)> = BTreeMap::new();
    for letter in &letters {
        let died = newest
            .entry(work(letter))
            .or_insert((Instant::NegInfinity, Uuid::nil()));
        *died = (*died).max(letter.chronological_key());
    }

    for letter in letters {
        // A trigger holds a dead letter once a newer one of the same message supersedes it
        // (facts §6.32).
        let superseded = has_trigger
            && letter.recovery_status == RecoveryStatus::HELD
            && letter.disposition == Disposition::HOLD_INDEFINITELY
            && newest
                .get(&work(&letter))
                .is_some_and(|(_, id)| *id != letter.dead_letter_id);

        let known = evidence.remove(&letter.dead_letter_id).unwrap_or_default();
        let (owner, why) = known.judge(&service);
        found
            .messages
            .insert(letter.dead_letter_id, letter.source_id);

        found.candidates.push(Candidate {
            letter: letter.into(),
            owner,
            evidence: why,
            copies: known.copies,
            superseded,
        });
    }

    found.candidates.sort_by_key(|candidate| {
        (
            candidate.letter.source_id,
            candidate.letter.chronological_key(),
        )
    });

    Ok(found)
}

/// Gathers evidence of ownership from this service's schema, and lists the schemas that may have
/// more.
async fn evidence_here(
    tx: &mut ReadTx<'_>,
    letters: &[DeadLetter],
    found: &mut ReplayCandidates,
) -> Result<(BTreeMap<Uuid, Evidence>, Vec<OtherSchema>)> {
    let ids: Vec<Uuid> = letters.iter().map(|letter| letter.dead_letter_id).collect();
    let movers: BTreeSet<Uuid> = letters
        .iter()
        .filter_map(|letter| letter.dead_lettered_by)
        .collect();
    let has = |table| tx.capabilities().table(table);
    let evicts = has("wh_instance_evictions");
    let registers = has("wh_message_associations") && has("wh_service_config");
    let questions = [
        statement(EVIDENCE).bind(&ids),
        statement(if evicts { EVICTED } else { NOTHING }).bind(Vec::from_iter(movers)),
        statement(if registers { ASSOCIATED } else { NOTHING }).bind(&ids),
        other_schemas(tx).doing(FIND_OTHERS),
    ];

    let doing = "determine which service owns the dead letters";
    let [rows, evicted, associated, others] = tx.batch(doing, questions).await?;
    let mut evidence: BTreeMap<Uuid, Evidence> = BTreeMap::new();
    for row in read::<EvidenceRow>(doing, &rows)? {
        if let (Some(operation), Some(ordinal)) = (row.operation_id, row.ordinal) {
            found
                .images
                .insert(row.dead_letter_id, (operation, ordinal));
        }

        if let Some(event) = row.event_id {
            found.events.insert(row.dead_letter_id, event);
        }

        let mut known = Evidence {
            promoted_in: row.promoted_in,
            mover_here: row.mover_here,
            ..Evidence::default()
        };

        if row.deduplicated {
            known
                .traces_here
                .push("its id is in the deduplication table");
        }

        if row.event_stored {
            known.traces_here.push("its event is in the event store");
        }

        evidence.insert(row.dead_letter_id, known);
    }

    let evicted: BTreeSet<Uuid> = read_ids(doing, &evicted)?;
    for letter in letters
        .iter()
        .filter(|l| l.dead_lettered_by.is_some_and(|by| evicted.contains(&by)))
    {
        evidence
            .entry(letter.dead_letter_id)
            .or_default()
            .mover_here = true;
    }

    for letter in read_ids::<Vec<_>>(doing, &associated)? {
        evidence
            .entry(letter)
            .or_default()
            .traces_here
            .push("its type is registered for this service");
    }

    Ok((evidence, read(FIND_OTHERS, &others)?))
}

const FIND_OTHERS: &str = "look for other services";

/// Asks for the other services, and for `public` if a migration may have left dead letters there.
fn other_schemas(tx: &ReadTx<'_>) -> Statement {
    let capabilities = tx.capabilities();
    let own = &capabilities.service;
    let others: Vec<String> = capabilities
        .services
        .iter()
        .filter(|service| *service != own)
        .cloned()
        .collect();

    let public_may_have_copies = !capabilities.dead_letters_in_public && own != "public";
    if others.is_empty() && !public_may_have_copies {
        return statement(NOTHING);
    }

    statement(ELSEWHERE)
        .bind(others)
        .bind(public_may_have_copies)
}

#[derive(FromRow)]
struct OtherSchema {
    schema: String,
    service: bool,
    dead_letters: bool,
    traces: bool,
}

#[derive(FromRow)]
struct Path {
    path: String,
}

#[derive(FromRow)]
struct Traces {
    dead_letter_id: Uuid,
    mover: bool,
    traces: bool,
}

/// Gathers evidence from other services, and from dead letters that a migration left in public.
async fn evidence_elsewhere(
    tx: &mut ReadTx<'_>,
    schemas: &[OtherSchema],
    letters: &[DeadLetter],
    events: &BTreeMap<Uuid, Uuid>,
    evidence: &mut BTreeMap<Uuid, Evidence>,
) -> Result<()> {
    for schema in schemas {
        if !(schema.dead_letters || schema.service && schema.traces) {
            continue;
        }

        let look = statement(LOOK_INTO).bind(schema.schema.clone());
        let before: Path = tx.row("read another service", look).await?;
        look_into(tx, schema, letters, events, evidence).await?;
        let look = statement(LOOK_BACK).bind(before.path);
        let _: Path = tx.row("switch back to the service", look).await?;
    }
    Ok(())
}

async fn look_into(
    tx: &mut ReadTx<'_>,
    schema: &OtherSchema,
    letters: &[DeadLetter],
    events: &BTreeMap<Uuid, Uuid>,
    evidence: &mut BTreeMap<Uuid, Evidence>,
) -> Result<()> {
    let ids: Vec<Uuid> = letters.iter().map(|letter| letter.dead_letter_id).collect();
    let doing = "read another service";
    if schema.service && schema.traces {
        let inbox = |letter: &DeadLetter| {
            matches!(letter.source_table.as_str(), "wh_inbox" | "broker")
                .then_some(letter.source_id)
        };
        let event = |letter: &DeadLetter| match letter.source_table.as_str() {
            "wh_perspective_events" => events.get(&letter.dead_letter_id).copied(),
            _ => Some(letter.source_id),
        };
        let ask = statement(TRACES_ELSEWHERE)
            .bind(ids.clone())
            .bind(
                letters
                    .iter()
                    .map(|letter| letter.dead_lettered_by)
                    .collect::<Vec<_>>(),
            )
            .bind(letters.iter().map(inbox).collect::<Vec<_>>())
            .bind(letters.iter().map(event).collect::<Vec<_>>());

        for row in tx.rows::<Traces>(doing, ask).await? {
            let known = evidence.entry(row.dead_letter_id).or_default();
            if row.mover {
                known.mover_in = Some(schema.schema.clone());
            }
            if row.traces {
                known.traces_in.push(schema.schema.clone());
            }
        }
    }

    if schema.dead_letters {
        let ask = statement(COPIES_ELSEWHERE).bind(ids);
        for letter in tx.ids::<Vec<_>>(doing, ask).await? {
            evidence
                .entry(letter)
                .or_default()
                .copies
                .push(schema.schema.clone());
        }
    }

    Ok(())
}
