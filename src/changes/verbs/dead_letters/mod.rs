//! Code shared by the verbs that change dead letters: finding and locking them, common guards, and
//! applying an operator's decision.

pub mod give_up;
pub mod hold;
pub mod note;
pub mod older;
pub mod purge;
pub mod release_cohort;
pub mod restore;
pub mod retry_by_service;
mod rule;
pub mod sweep;
pub mod unhold;

use std::collections::{BTreeMap, BTreeSet, HashSet};

use serde_json::json;
use uuid::Uuid;

use self::release_cohort::CohortOptions;
use crate::base::instant::Instant;
use crate::changes::{Locks, done, moved};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget, PlannedItem};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::other_id::{OtherId, not_found_message};
use crate::domain::postponement::Operator;
use crate::domain::release::Rules;
use crate::domain::replay::choice::replay_table;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::images;
use crate::store::service::dead_letters::{self, LetterMatches, ResolvedLetter, UnreadableLetter};
use crate::store::service::messages::other_ids;
use crate::store::service::writes::dispositions::{
    self, LetterState, OperatorDecision, OperatorNote,
};
use crate::store::service::writes::{campaigns, result_check};
use crate::store::{AuditedTx, ReadTx};

/// The flag that includes dead letters given up by an operator or by the service.
pub const OVERRIDE_DISPOSITION: &str = "--override-disposition";

/// The actor of a decision, and the line that is appended to the notes of its dead letters.
pub struct NoteAuthor {
    pub operator: Operator,
    /// `None` stands for the action and its reason, which may not be known until the prompt.
    text: Option<String>,
}

impl NoteAuthor {
    /// Uses the action and the reason of the change as the note.
    pub fn with_reason(context: &Context<'_>) -> Result<Self> {
        Ok(Self {
            operator: context.operator()?,
            text: None,
        })
    }

    /// Uses the text of `dlq note`. Its prefix keeps it from being read as a decision.
    pub fn with_remark(context: &Context<'_>, text: &str) -> Result<Self> {
        Self::with_text(context, format!("{}: {text}", ChangeAction::Note.name()))
    }

    /// Uses `text` as the note.
    pub fn with_text(context: &Context<'_>, text: String) -> Result<Self> {
        Ok(Self {
            text: Some(text),
            ..Self::with_reason(context)?
        })
    }

    pub fn to_note(&self, tx: &AuditedTx<'_>) -> OperatorNote {
        OperatorNote {
            actor: self.operator.name.clone(),
            text: self.text.clone().unwrap_or_else(|| tx.summary()),
            restored_lines: BTreeMap::new(),
        }
    }
}

/// Finds dead letters by their id, or by the id of a message with exactly one unrecovered dead
/// letter.
pub async fn find(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
    let mut matches_by_id = dead_letters::resolve_ids(tx, ids).await?;
    let missing: Vec<Uuid> = ids
        .iter()
        .copied()
        .filter(|id| !matches_by_id.contains_key(id))
        .collect();
    let other_matches = other_ids::find(tx, &missing).await?;

    let mut seen_ids = BTreeSet::new();
    let mut planned = Vec::with_capacity(ids.len());
    for &id in ids {
        let mut item = match matches_by_id.remove(&id) {
            Some(matches) => choose_dead_letter(id, matches, tx.rules()),
            None => PlannedItem::not_found(id, describe_unknown_id(id, other_matches.get(&id))),
        };

        if let Some(resolved) = &item.facts
            && !seen_ids.insert(resolved.letter.dead_letter_id)
        {
            let message = format!(
                "dead letter {} is specified twice",
                resolved.letter.dead_letter_id
            );
            item.objections
                .push(Objection::new(ObjectionCode::Duplicate, message));
        }
        planned.push(item);
    }
    Ok(planned)
}

/// Like `find`, but objects to a dead letter that was recovered or whose message is back in a
/// work table.
pub async fn find_unrecovered(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
    let mut planned = find(tx, ids).await?;
    for item in &mut planned {
        if let Some(resolved) = &item.facts
            && is_recovered(&resolved.letter)
        {
            item.objections.push(Objection::new(
                ObjectionCode::Recovered,
                "it has already been recovered",
            ));
        }
    }
    object_to_requeued(tx, &mut planned).await?;
    Ok(planned)
}

/// Objects to changing a dead letter whose message was requeued and is still waiting or running.
/// The service would run the message anyway, and would lose the link that it needs to mark the dead
/// letter as recovered (facts §6.31).
async fn object_to_requeued(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<ResolvedLetter>],
) -> Result<()> {
    let ids: Vec<Uuid> = planned.iter().filter_map(dead_letter_id).collect();
    let still_queued = dead_letters::find_requeued_before(tx, &ids).await?;
    for item in planned {
        let Some(letter) = item.facts.as_ref().map(|resolved| &resolved.letter) else {
            continue;
        };

        if still_queued.get(&letter.dead_letter_id) == Some(&true) {
            let table = replay_table(letter).map_or("work table", WorkTable::name);
            let message = format!(
                "Its message is back in the {table}, and will run from there. Use {} to \
                 dead-letter it again.",
                command!("promote {}", letter.source_id)
            );
            item.objections
                .push(Objection::new(ObjectionCode::InQueue, message));
        }
    }

    Ok(())
}

fn describe_unknown_id(id: Uuid, other: Option<&OtherId>) -> String {
    match other {
        Some(other) => other.explain(id, ""),
        None => not_found_message(id),
    }
}

fn is_recovered(letter: &DeadLetter) -> bool {
    letter.recovered_at.is_some() || letter.recovery_status == RecoveryStatus::RECOVERED
}

/// Drops dead letters that the service holds only because a newer one arrived (facts §6.32).
///
/// A message id never refers to those. `candidates` must be sorted newest first.
fn drop_superseded(candidates: &mut Vec<ResolvedLetter>) {
    let mut seen_tables = HashSet::new();
    candidates.retain(|candidate| {
        let letter = &candidate.letter;
        let is_newest = seen_tables.insert(letter.source_table.clone());
        let is_held = letter.recovery_status == RecoveryStatus::HELD;
        is_newest || !is_held || letter.disposition != Disposition::HOLD_INDEFINITELY
    });
}

/// Picks the dead letter with this id, or else the message's only unrecovered one. If all are
/// recovered, it picks the newest.
fn choose_dead_letter(
    id: Uuid,
    matches: LetterMatches,
    rules: Rules,
) -> PlannedItem<ResolvedLetter> {
    if let Some(letter) = matches.unreadable.first() {
        // Refuse even if there are others, because the unreadable one may be the one that is meant.
        return unreadable_item(id, letter);
    }

    let mut candidates = matches.resolved;
    if rules.follows_message {
        drop_superseded(&mut candidates);
    }

    let unrecovered: Vec<&DeadLetter> = candidates
        .iter()
        .map(|candidate| &candidate.letter)
        .filter(|letter| !is_recovered(letter))
        .collect();
    if unrecovered.len() > 1 {
        return ambiguous_item(id, &unrecovered);
    }

    let position = candidates
        .iter()
        .position(|candidate| !is_recovered(&candidate.letter))
        .unwrap_or(0);
    let chosen = candidates.swap_remove(position);
    let letter = &chosen.letter;

    PlannedItem {
        requested_id: id,
        target: Some(ItemTarget {
            source_table: letter.source_table.to_item_table(),
            message_id: letter.source_id,
            dead_letter_id: Some(letter.dead_letter_id),
            stream_id: letter.stream_id,
        }),
        objections: Vec::new(),
        warnings: Vec::new(),
        effects: Vec::new(),
        facts: Some(chosen),
    }
}

fn ambiguous_item(id: Uuid, letters: &[&DeadLetter]) -> PlannedItem<ResolvedLetter> {
    let candidates: Vec<String> = letters
        .iter()
        .map(|letter| {
            let table = letter.source_table.short_name();
            let status = letter.recovery_status;
            format!("{} ({table}, {status})", letter.dead_letter_id)
        })
        .collect();
    let candidates = candidates.join(", ");
    let message = format!("The message has several dead letters. Specify one of {candidates}.");
    PlannedItem::ambiguous(id, message)
}

/// Builds a refused item for an id that matches an unreadable dead letter.
pub fn unreadable_item<F>(requested_id: Uuid, letter: &UnreadableLetter) -> PlannedItem<F> {
    let target = ItemTarget {
        source_table: letter.source_table.to_item_table(),
        message_id: letter.source_id,
        dead_letter_id: Some(letter.dead_letter_id),
        stream_id: None,
    };
    PlannedItem::unreadable(requested_id, target, &letter.reason)
}

/// Locks the dead letters that [`find`] would choose. Waits for a single one, but skips locked rows
/// if there are several.
async fn lock(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<Locks> {
    let mut matches_by_id = dead_letters::resolve_ids(tx, ids).await?;
    let rules = tx.rules();
    let looked_up: Vec<PlannedItem<ResolvedLetter>> = ids
        .iter()
        .map(|&id| match matches_by_id.remove(&id) {
            Some(matches) => choose_dead_letter(id, matches, rules),
            None => PlannedItem::not_found(id, not_found_message(id)),
        })
        .collect();

    let dead_letter_ids: Vec<Uuid> = looked_up.iter().filter_map(dead_letter_id).collect();
    let wait_for_lock = ids.len() == 1;
    let locked = dead_letters::lock(tx, &dead_letter_ids, wait_for_lock).await?;

    let rows = looked_up
        .iter()
        .filter(|item| dead_letter_id(item).is_some_and(|id| locked.contains(&id)))
        .map(|item| item.requested_id)
        .collect();
    Ok(Locks::new(rows, looked_up))
}

pub(super) fn dead_letter_id<F>(item: &PlannedItem<F>) -> Option<Uuid> {
    item.target
        .as_ref()
        .and_then(|target| target.dead_letter_id)
}

fn dead_letter_ids<F>(items: &[(i32, &PlannedItem<F>)]) -> Vec<Uuid> {
    items
        .iter()
        .filter_map(|(_, item)| dead_letter_id(item))
        .collect()
}

fn warn_if_handed_over(letter: &DeadLetter) -> Option<Warning> {
    letter.is_handed_over().then(|| {
        Warning::new(
            "A replay or another command has asked the service to requeue it. This cancels \
             that request.",
            "A replay or another command has asked the service to requeue them. This cancels \
             that request.",
        )
    })
}

/// Objects if an operator or the service has given the dead letter up.
pub fn object_if_given_up(letter: &DeadLetter) -> Option<Objection> {
    let message = if letter.disposition == Disposition::MARK_PERMANENTLY_FAILED {
        "it was given up by an operator"
    } else if letter.recovery_status == RecoveryStatus::GIVEN_UP {
        "it was given up by the service"
    } else {
        return None;
    };
    Some(Objection::unless(
        OVERRIDE_DISPOSITION,
        ObjectionCode::GivenUp,
        message,
    ))
}

/// Records the before-images, applies a decision, and returns the outcomes.
///
/// `next_at` gives the time, if any, at which the service should recover each dead letter.
pub async fn apply_decision<F: AsRef<ResolvedLetter>>(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<F>)],
    decision: OperatorDecision,
    disposition: Disposition,
    note: &OperatorNote,
    next_at: impl Fn(&F) -> Option<Instant>,
) -> Result<Vec<ItemOutcome>> {
    save_before_images(tx, items).await?;
    let letters: Vec<(&DeadLetter, Option<Instant>)> = items
        .iter()
        .filter_map(|(_, item)| item.facts.as_ref())
        .map(|facts| (&facts.as_ref().letter, next_at(facts)))
        .collect();
    let changed = dispositions::decide(tx, decision, &letters, disposition, note).await?;
    verify_result(tx, items, &changed).await?;

    let status = match decision {
        OperatorDecision::Hold => RecoveryStatus::HELD,
        OperatorDecision::GiveUp => RecoveryStatus::GIVEN_UP,
        OperatorDecision::Recover => RecoveryStatus::PENDING,
    };
    Ok(build_outcomes(items, &changed, |_| (status, disposition)))
}

/// Like [`apply_decision`], for a hold or a give-up, which also covers the older dead letters.
async fn apply_stop(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<ResolvedLetter>)],
    decision: OperatorDecision,
    disposition: Disposition,
    note: &OperatorNote,
) -> Result<Vec<ItemOutcome>> {
    let mut outcomes = apply_decision(tx, items, decision, disposition, note, |_| None).await?;
    let decided = outcomes
        .iter_mut()
        .filter_map(|outcome| Some((outcome.target.as_ref()?.dead_letter_id?, outcome)));
    older::decide_too(tx, decided.collect(), decision, disposition, note).await?;
    Ok(outcomes)
}

/// Finds the other dead letters that a decision doesn't cover, and from which a message can still
/// run. Warns about unreadable ones, and returns the newer ones by the ids of those that are planned.
async fn find_uncovered(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<ResolvedLetter>],
) -> Result<BTreeMap<Uuid, Uuid>> {
    let letters = || {
        planned
            .iter()
            .filter_map(|item| Some(&item.facts.as_ref()?.letter))
    };
    let messages = BTreeSet::from_iter(letters().map(|letter| letter.source_id));
    let by_message = dead_letters::resolve_ids(tx, &Vec::from_iter(messages)).await?;

    let newer_of = |letter: &DeadLetter| {
        let mut others = by_message
            .get(&letter.source_id)?
            .resolved
            .iter()
            .map(|it| &it.letter);
        let newer = others.find(|other| {
            replay_table(other) == replay_table(letter)
                && other.chronological_key() > letter.chronological_key()
                && !other.status.is_closed()
        });
        Some((letter.dead_letter_id, newer?.dead_letter_id))
    };
    let newer = letters().filter_map(newer_of).collect();

    for item in planned {
        let message = item.facts.as_ref().map(|it| it.letter.source_id);
        let matches = message.and_then(|id| by_message.get(&id));
        for other in matches.iter().flat_map(|it| &it.unreadable) {
            let other = other.describe();
            item.warnings.push(Warning::new(
                format!("The service may requeue the message from its other dead letter {other}."),
                "The service may requeue their messages from other dead letters.",
            ));
        }
    }
    Ok(newer)
}

/// Applies the same update as the service's sweep for `generation`, and adds a line to the notes.
pub(super) async fn apply_sweep(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<ResolvedLetter>)],
    generation: &str,
    author: &NoteAuthor,
) -> Result<Vec<ItemOutcome>> {
    save_before_images(tx, items).await?;
    let ids = dead_letter_ids(items);
    let changed = dispositions::sweep(tx, &ids, generation, &author.to_note(tx)).await?;
    verify_result(tx, items, &changed).await?;

    Ok(build_outcomes(items, &changed, |letter| {
        (RecoveryStatus::PENDING, letter.disposition)
    }))
}

/// Makes the service release a whole cohort over `stagger_seconds`, and adds a line to the notes.
///
/// `items` must be all the dead letters that the service holds for this fingerprint.
pub(super) async fn apply_cohort_release(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<ResolvedLetter>)],
    cohort: &CohortOptions,
    author: &NoteAuthor,
) -> Result<Vec<ItemOutcome>> {
    save_before_images(tx, items).await?;
    campaigns::release(tx, &cohort.fingerprint, cohort.stagger_seconds, items.len()).await?;
    let ids = dead_letter_ids(items);
    let changed = dispositions::add_note(tx, &ids, &author.to_note(tx)).await?;
    verify_result(tx, items, &changed).await?;

    Ok(build_outcomes(items, &changed, |letter| {
        (RecoveryStatus::PENDING, letter.disposition)
    }))
}

/// Appends a line to the notes, without changing anything else.
pub async fn append_note(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<ResolvedLetter>)],
    author: &NoteAuthor,
) -> Result<Vec<ItemOutcome>> {
    save_before_images(tx, items).await?;
    let ids = dead_letter_ids(items);
    let changed = dispositions::add_note(tx, &ids, &author.to_note(tx)).await?;
    verify_result(tx, items, &changed).await?;

    Ok(build_outcomes(items, &changed, |letter| {
        (letter.recovery_status, letter.disposition)
    }))
}

/// Records the before-images of the dead letters.
pub async fn save_before_images<F>(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<F>)],
) -> Result<()> {
    let rows: Vec<_> = items
        .iter()
        .filter_map(|(ordinal, item)| {
            let target = item.target.as_ref()?;
            Some((
                *ordinal,
                target.dead_letter_id?,
                target.source_table.clone(),
            ))
        })
        .collect();
    images::save_dead_letters(tx, &rows).await
}

/// Verifies that only the intended columns of the dead letters changed.
async fn verify_result<F>(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<F>)],
    changed: &BTreeMap<Uuid, LetterState>,
) -> Result<()> {
    let expected = items
        .iter()
        .filter_map(|(ordinal, item)| {
            let letter = changed.get(&dead_letter_id(item)?)?;
            Some((*ordinal, letter.state.clone()))
        })
        .collect();
    let operation = tx.operation_id();
    result_check::check_dead_letters(tx, operation, expected).await
}

/// Builds the outcome of each item. An item whose dead letter is not in `changed` is skipped.
fn build_outcomes<F: AsRef<ResolvedLetter>>(
    items: &[(i32, &PlannedItem<F>)],
    changed: &BTreeMap<Uuid, LetterState>,
    new_state: impl Fn(&DeadLetter) -> (RecoveryStatus, Disposition),
) -> Vec<ItemOutcome> {
    let outcome = |item: &PlannedItem<F>| {
        let Some(resolved) = item.facts.as_ref().map(AsRef::as_ref) else {
            return moved(item);
        };
        let letter = &resolved.letter;
        let Some(written) = changed.get(&letter.dead_letter_id) else {
            return moved(item);
        };

        let (status, disposition) = new_state(letter);
        let after = json!({
            "status": status.to_string(),
            "disposition": disposition.to_string(),
            "next_recovery_at": written.next_recovery_at,
            "at_most_once": resolved.at_most_once.is_some(),
            "left": written.state,
            "before": {
                "status": letter.recovery_status.to_string(),
                "disposition": letter.disposition.to_string(),
                "next_recovery_at": letter.next_recovery_at,
            },
        });

        done(item, after)
    };

    items.iter().map(|(_, item)| outcome(item)).collect()
}
