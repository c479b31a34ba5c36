//! Changes a batch of items: lock, plan under the locks, then refuse or apply.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::any_verb::BatchTerms;
use super::locks::{self, OnLocked};
use super::outcome::{refused, refused_by_server};
use super::precedence::LapsedObjections;
use super::{followers, guards, interference, side_effects};
use crate::changes::{ItemBatch, Verb};
use crate::domain::change::{ItemOutcome, ItemResult, ItemTarget, PlannedItem};
use crate::domain::objection::{Objection, ObjectionCode};
use crate::error::{Error, Result};
use crate::store::AuditedTx;
use crate::store::operator::bulk::MemberClaim;

/// Changes or refuses each item of a claim, and returns the outcomes in order.
pub async fn change<V: Verb>(
    tx: &mut AuditedTx<'_>,
    verb: &V,
    claim: &MemberClaim,
    terms: BatchTerms<'_>,
    on_locked: OnLocked,
) -> Result<Vec<ItemOutcome>> {
    let overrides = terms.overrides;
    if verb.action().changes_the_service() {
        tx.require_usable_schema().await?;
    }

    let mut batch = ItemBatch::new(&claim.ids, claim.table);
    let locks = verb.lock(tx, &mut batch, on_locked).await?;
    let mut planned = guards::plan(tx, verb, batch, terms.guards).await?;
    tx.resolve_parameters(verb.parameters());
    object_to_moved_rows(&mut planned, locks.targets);

    let operation = Some(tx.operation_id());
    interference::object(tx, &mut planned, terms.baseline, operation).await?;

    // Earlier chunks have been applied, so only the items of this one can lift an objection.
    let lapsed = LapsedObjections::take_from(&mut planned, overrides, &BTreeSet::new());
    object_to_left_out(&mut planned, overrides, terms.left_out);
    object_to_missing_locks(verb, &mut planned, overrides, &locks.rows);
    verb.secure_order(tx, &mut planned, overrides).await?;
    warn_about_failed_holds(tx, &mut planned);
    let mut deferred = locks::hold_back_followers(&mut planned);
    lapsed.reinstate(&mut planned, overrides);
    if on_locked != OnLocked::Defer {
        deferred.clear();
    }

    // Deferred items belong to a later chunk, so this chunk starts at the first item that is not
    // deferred.
    if !deferred.is_empty()
        && let Some(first) = (0..claim.ordinals.len()).find(|index| !deferred.contains(index))
    {
        tx.begin_chunk(claim.ordinals[first]);
    }

    verb.add_batch_notes(&mut planned, overrides);

    let ready: Vec<(i32, &PlannedItem<V::Facts>)> = claim
        .ordinals
        .iter()
        .copied()
        .zip(&planned)
        .filter(|(_, item)| item.is_ready(overrides))
        .collect();
    let waiting_objection =
        |item: &PlannedItem<V::Facts>| lapsed.for_item(item, overrides).cloned();
    let mut applied = apply_ready(tx, verb, &ready, waiting_objection).await?;
    if ready.iter().any(|(_, item)| verb.affects_followers(item)) {
        followers::settle(tx, &mut applied).await?;
    }
    let mut applied = applied.into_iter();

    let mut outcomes = Vec::with_capacity(planned.len());
    for (index, item) in planned.iter().enumerate() {
        let mut outcome = if item.is_ready(overrides) {
            applied.next().ok_or_else(|| missing_outcome_error(verb))?
        } else {
            refused(item, overrides)
        };
        if deferred.contains(&index) {
            outcome.result = ItemResult::Pending;
        }
        outcomes.push(outcome);
    }
    Ok(outcomes)
}

/// Objects to the items whose row another session finished or moved while this one waited for its
/// lock. The id may then refer to a different row, which is not locked.
fn object_to_moved_rows<F>(
    planned: &mut [PlannedItem<F>],
    locked_targets: Vec<Option<ItemTarget>>,
) {
    for (item, locked) in planned.iter_mut().zip(locked_targets) {
        if locked.is_some() && item.target != locked {
            item.target = locked;
            let gone = Objection::new(
                ObjectionCode::Gone,
                "another session removed the row in the meantime",
            );
            item.objections.insert(0, gone);
        }
    }
}

/// Objects to the ready items whose rows could not be locked. An item that is refused anyway needs
/// no locks.
fn object_to_missing_locks<V: Verb>(
    verb: &V,
    planned: &mut [PlannedItem<V::Facts>],
    overrides: &[&'static str],
    locked_rows: &BTreeSet<Uuid>,
) {
    for item in planned {
        if item.is_ready(overrides)
            && !verb
                .rows_to_lock(item)
                .iter()
                .all(|row| locked_rows.contains(row))
        {
            item.objections
                .push(locks::objection("the row is locked by another session"));
        }
    }
}

fn warn_about_failed_holds<F>(tx: &mut AuditedTx<'_>, planned: &mut [PlannedItem<F>]) {
    let failed = tx.take_failed_holds();
    for item in planned {
        if let Some(stream) = item.target.as_ref().and_then(|target| target.stream_id)
            && let Some(hold) = failed.get(&stream)
        {
            item.warnings.extend(hold.warning(stream));
        }
    }
}

/// Applies the items together. If the server refuses that, applies them one by one, so that one bad
/// item does not stop the rest.
///
/// `waiting_objection` returns the objection to an item that has to wait for another.
async fn apply_ready<V: Verb>(
    tx: &mut AuditedTx<'_>,
    verb: &V,
    ready: &[(i32, &PlannedItem<V::Facts>)],
    waiting_objection: impl Fn(&PlannedItem<V::Facts>) -> Option<Objection>,
) -> Result<Vec<ItemOutcome>> {
    if ready.is_empty() {
        return Ok(Vec::new());
    }

    if let Ok(outcomes) = tx
        .try_in_savepoint(async |tx| apply_and_observe(tx, verb, ready).await)
        .await?
    {
        return Ok(outcomes);
    }

    // If the functions have changed another service's rows instead of these, every item would fail.
    side_effects::refuse_other_service(tx, None).await?;
    apply_one_by_one(tx, verb, ready, waiting_objection).await
}

/// Applies the items individually, each after the item that it waits for. An item is refused if
/// the item that it waits for is not changed.
async fn apply_one_by_one<V: Verb>(
    tx: &mut AuditedTx<'_>,
    verb: &V,
    ready: &[(i32, &PlannedItem<V::Facts>)],
    waiting_objection: impl Fn(&PlannedItem<V::Facts>) -> Option<Objection>,
) -> Result<Vec<ItemOutcome>> {
    let mut outcomes: Vec<Option<ItemOutcome>> = vec![None; ready.len()];
    let mut changed_dead_letters = BTreeSet::new();
    loop {
        let is_next = |&index: &usize| {
            let (_, item) = ready[index];
            let awaited = waiting_objection(item).and_then(|objection| objection.lapses_with);
            outcomes[index].is_none()
                && awaited.is_none_or(|awaited_id| changed_dead_letters.contains(&awaited_id))
        };
        let next: Vec<usize> = (0..ready.len()).filter(is_next).collect();
        if next.is_empty() {
            break;
        }

        for index in next {
            let (_, item) = ready[index];
            let attempt = tx
                .try_in_savepoint(async |tx| {
                    apply_and_observe(tx, verb, &ready[index..=index]).await
                })
                .await?;
            let outcome = match attempt {
                Ok(mut outcome) => outcome.pop().ok_or_else(|| missing_outcome_error(verb))?,
                Err(error) => refused_by_server(item, &error),
            };
            if outcome.result == ItemResult::Done {
                changed_dead_letters.extend(item.dead_letter_id());
            }
            outcomes[index] = Some(outcome);
        }
    }

    Ok(outcomes
        .into_iter()
        .zip(ready)
        .map(|(outcome, (_, item))| {
            outcome.unwrap_or_else(|| held_back_outcome(item, waiting_objection(item)))
        })
        .collect())
}

/// The outcome of an item that waited for another item, which was not changed.
fn held_back_outcome<F>(item: &PlannedItem<F>, objection: Option<Objection>) -> ItemOutcome {
    let waiting = PlannedItem::<()> {
        target: item.target.clone(),
        objections: Vec::from_iter(objection),
        ..PlannedItem::not_found(item.requested_id, "")
    };
    refused(&waiting, &[])
}

fn missing_outcome_error(verb: &impl Verb) -> Error {
    Error::bug(format!("{} lost an item", verb.action().name()))
}

async fn apply_and_observe<V: Verb>(
    tx: &mut AuditedTx<'_>,
    verb: &V,
    items: &[(i32, &PlannedItem<V::Facts>)],
) -> Result<Vec<ItemOutcome>> {
    side_effects::observe(tx, async |tx| verb.apply(tx, items).await).await
}

/// Objects to the items that the preview showed as refused. Their objections may have gone away
/// while the prompt was open, but the operator confirmed only the other items.
fn object_to_left_out<F>(
    planned: &mut [PlannedItem<F>],
    overrides: &[&'static str],
    left_out: &[ItemOutcome],
) {
    for item in planned.iter_mut().filter(|item| item.is_ready(overrides)) {
        let requested_id = item.requested_id.to_string();
        // A filter can match one id in two tables.
        let is_same_item = |shown: &&ItemOutcome| {
            let tables = shown.target.as_ref().zip(item.target.as_ref());
            shown.requested_id == requested_id
                && tables.is_none_or(|(shown, current)| shown.source_table == current.source_table)
        };

        if let Some(shown) = left_out.iter().find(is_same_item) {
            let message = format!(
                "It was not part of the change that you confirmed. {}",
                shown.message()
            );
            item.objections
                .push(Objection::new(ObjectionCode::NotAgreed, message));
        }
    }
}

/// Like [`change`], but all or nothing: an item that cannot be changed causes a conflict (exit code
/// 6). This is for the steps of an operation that has passed the guards as a whole.
pub async fn change_all(
    tx: &mut AuditedTx<'_>,
    verb: &dyn super::any_verb::AnyVerb,
    members: &MemberClaim,
) -> Result<Vec<ItemOutcome>> {
    let overrides = verb.overrides();
    let terms = BatchTerms::new(&overrides, None);
    let outcomes = verb.change(tx, members, terms, OnLocked::Wait).await?;

    match outcomes
        .iter()
        .find(|outcome| outcome.result != ItemResult::Done)
    {
        Some(unchanged) => Err(Error::conflict(format!(
            "{}: {}",
            unchanged.requested_id,
            unchanged.message()
        ))),
        None => Ok(outcomes),
    }
}
