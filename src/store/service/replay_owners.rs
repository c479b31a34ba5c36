//! Resolves ids to dead letters and gathers evidence of which service owns them, from this schema and any others.
//! [`crate::domain::replay::ownership`] judges the evidence.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;
use uuid::Uuid;

use super::dead_letters::{self, UnreadableLetter};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::replay::choice::{Candidate, replay_table};
use crate::domain::replay::ownership::Evidence;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

/// Builds a statement that reads our record if it exists. A preview may run before `migrate run`.
macro_rules! with_records {
    ($tx:expr, $file:literal) => {
        match $tx.capabilities().operator_schema {
            true => concat!(sql!("service/replay/records.sql"), sql!($file)),
            false => concat!(sql!("service/replay/records_missing.sql"), sql!($file)),
        }
    };
}
pub(in crate::store) use with_records;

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
    /// Returns all dead letters of a message. `id` is tried as a dead letter id first, then as a message id.
    pub fn of(&self, id: Uuid) -> &[Candidate] {
        let message = self.messages.get(&id).copied().unwrap_or(id);
        let of = |candidate: &Candidate| candidate.letter.source_id;
        let begin = self.candidates.partition_point(|candidate| of(candidate) < message);
        let end = self.candidates.partition_point(|candidate| of(candidate) <= message);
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
    let mut found = ReplayCandidates { unreadable, ..ReplayCandidates::default() };
    let mut evidence = evidence_here(tx, &letters, &mut found).await?;
    evidence_elsewhere(tx, &letters, &found.events, &mut evidence).await?;
    let service = tx.capabilities().service.clone();
    let has_trigger = tx.capabilities().recovery().follows_message;
    // One id can die in the outbox and in the inbox, and those deaths have nothing to do with each other (facts §6.24).
    let work = |letter: &DeadLetter| (letter.source_id, replay_table(letter));
    let mut newest: BTreeMap<_, (Instant, Uuid)> = BTreeMap::new();
    for letter in &letters {
        let died = newest.entry(work(letter)).or_insert((Instant::NegInfinity, Uuid::nil()));
        *died = (*died).max((letter.dead_lettered_at, letter.dead_letter_id));
    }
    for letter in letters {
        // A trigger holds a dead letter once a newer one of the same message supersedes it (facts §6.32).
        let superseded = has_trigger
            && letter.recovery_status == RecoveryStatus::HELD
            && letter.disposition == Disposition::HOLD_INDEFINITELY
            && newest.get(&work(&letter)).is_some_and(|(_, id)| *id != letter.dead_letter_id);
        let known = evidence.remove(&letter.dead_letter_id).unwrap_or_default();
        let (owner, why) = known.judge(&service);
        found.messages.insert(letter.dead_letter_id, letter.source_id);
        found.candidates.push(Candidate {
            letter: letter.into(),
            owner,
            evidence: why,
            copies: known.copies,
            superseded,
        });
    }
    found.candidates.sort_by_key(|candidate| (candidate.letter.source_id, candidate.letter.dead_letter_id));
    Ok(found)
}

/// Gathers evidence of ownership from this service's schema.
async fn evidence_here(
    tx: &mut ReadTx<'_>,
    letters: &[DeadLetter],
    found: &mut ReplayCandidates,
) -> Result<BTreeMap<Uuid, Evidence>> {
    let ids: Vec<Uuid> = letters.iter().map(|letter| letter.dead_letter_id).collect();
    let mut evidence: BTreeMap<Uuid, Evidence> = BTreeMap::new();
    if ids.is_empty() {
        return Ok(evidence);
    }
    let doing = "learn whose the dead letters are";
    let ask = statement(with_records!(tx, "service/replay/evidence.sql")).bind(ids.clone());
    for row in tx.rows::<EvidenceRow>(doing, ask).await? {
        if let (Some(operation), Some(ordinal)) = (row.operation_id, row.ordinal) {
            found.images.insert(row.dead_letter_id, (operation, ordinal));
        }
        if let Some(event) = row.event_id {
            found.events.insert(row.dead_letter_id, event);
        }
        let mut known =
            Evidence { promoted_in: row.promoted_in, mover_here: row.mover_here, ..Evidence::default() };
        if row.deduplicated {
            known.traces_here.push("its id is in the deduplication table");
        }
        if row.event_stored {
            known.traces_here.push("its event is in the event store");
        }
        evidence.insert(row.dead_letter_id, known);
    }
    if tx.capabilities().table("wh_instance_evictions") {
        let movers: Vec<Uuid> = letters.iter().filter_map(|letter| letter.dead_lettered_by).collect();
        let ask = statement(sql!("service/replay/evicted.sql")).bind(movers);
        let evicted: BTreeSet<Uuid> = tx.ids(doing, ask).await?;
        for letter in letters.iter().filter(|l| l.dead_lettered_by.is_some_and(|by| evicted.contains(&by))) {
            evidence.entry(letter.dead_letter_id).or_default().mover_here = true;
        }
    }
    if tx.capabilities().table("wh_message_associations") && tx.capabilities().table("wh_service_config") {
        let ask = statement(sql!("service/replay/associated.sql")).bind(ids);
        for letter in tx.ids::<Vec<_>>(doing, ask).await? {
            evidence.entry(letter).or_default().traces_here.push("its type is registered for this service");
        }
    }
    Ok(evidence)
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
    letters: &[DeadLetter],
    events: &BTreeMap<Uuid, Uuid>,
    evidence: &mut BTreeMap<Uuid, Evidence>,
) -> Result<()> {
    let capabilities = tx.capabilities();
    let own = capabilities.service.clone();
    let others: Vec<String> =
        capabilities.services.iter().filter(|service| **service != own).cloned().collect();
    let public_may_have_copies = !capabilities.dead_letters_in_public && own != "public";
    if letters.is_empty() || (others.is_empty() && !public_may_have_copies) {
        return Ok(());
    }
    let ask = statement(sql!("service/replay/elsewhere.sql")).bind(others).bind(public_may_have_copies);
    for schema in tx.rows::<OtherSchema>("look for other services", ask).await? {
        if !(schema.dead_letters || schema.service && schema.traces) {
            continue;
        }
        let look = statement(sql!("service/replay/look_into.sql")).bind(schema.schema.clone());
        let before: Path = tx.row("look into another service", look).await?;
        look_into(tx, &schema, letters, events, evidence).await?;
        let look = statement(sql!("service/replay/look_back.sql")).bind(before.path);
        let _: Path = tx.row("look back", look).await?;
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
    let doing = "look into another service";
    if schema.service && schema.traces {
        let inbox = |letter: &DeadLetter| {
            matches!(letter.source_table.as_str(), "wh_inbox" | "broker").then_some(letter.source_id)
        };
        let event = |letter: &DeadLetter| match letter.source_table.as_str() {
            "wh_perspective_events" => events.get(&letter.dead_letter_id).copied(),
            _ => Some(letter.source_id),
        };
        let ask = statement(sql!("service/replay/traces_elsewhere.sql"))
            .bind(ids.clone())
            .bind(letters.iter().map(|letter| letter.dead_lettered_by).collect::<Vec<_>>())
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
        let ask = statement(sql!("service/replay/copies_elsewhere.sql")).bind(ids);
        for letter in tx.ids::<Vec<_>>(doing, ask).await? {
            evidence.entry(letter).or_default().copies.push(schema.schema.clone());
        }
    }
    Ok(())
}
