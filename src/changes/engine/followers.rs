//! Keeps a change from stopping the streams that it is not about, and a message from overtaking a
//! stopped one of its own store call.
//!
//! After every change to a queue, the followers in its streams are [set aside or brought
//! back](crate::domain::claim_window), as the rows ahead of them now require. No verb has to know
//! about that, and the followers are not items of the change.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::claim_window::{MovedFollowers, crowded_from};
use crate::domain::effect::EffectKind;
use crate::domain::objection::Warning;
use crate::domain::overtaking;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::AuditedTx;
use crate::store::service::work_rows::claim_window;
use crate::store::service::writes::set_aside::{self, Follower};
use crate::store::service::writes::{stream_locks, wakeups};

/// Moves the followers in the streams of the changed items, and says so in the first outcome of
/// each stream.
pub(super) async fn settle(tx: &mut AuditedTx<'_>, outcomes: &mut [ItemOutcome]) -> Result<()> {
    let can_postpone = matches!(tx.action(), ChangeAction::Park | ChangeAction::Retry);
    for table in WorkTable::ALL {
        let mut postponed = Vec::new();
        let mut first_outcomes: BTreeMap<Uuid, &mut ItemOutcome> = BTreeMap::new();
        for outcome in &mut *outcomes {
            if let Some(target) = &outcome.target
                && let Some(stream) = target.stream_id
                && outcome.result == ItemResult::Done
                && target.source_table.is(table)
            {
                postponed.extend(can_postpone.then_some(target.message_id));
                first_outcomes.entry(stream).or_insert(outcome);
            }
        }

        if !first_outcomes.is_empty() && tx.rules().sets_aside(table) {
            settle_in_table(tx, table, first_outcomes, &postponed).await?;
        }
    }
    Ok(())
}

async fn settle_in_table(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    first_outcomes: BTreeMap<Uuid, &mut ItemOutcome>,
    postponed: &[Uuid],
) -> Result<()> {
    let streams: Vec<Uuid> = first_outcomes.keys().copied().collect();
    let mut moved = move_followers(tx, table, &streams, postponed).await?;
    for (stream, outcome) in first_outcomes {
        record(outcome, table, moved.remove(&stream).unwrap_or_default());
    }
    Ok(())
}

/// Sets the followers in these streams aside, or brings them back. `postponed` are the rows that this
/// transaction has stopped.
pub(in crate::changes) async fn move_followers(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    streams: &[Uuid],
    postponed: &[Uuid],
) -> Result<BTreeMap<Uuid, MovedFollowers>> {
    // Two changes that each release one of two blockers would both leave the followers aside. Most
    // verbs have this lock already.
    stream_locks::lock(tx, streams).await?;

    let followers = set_aside::find_followers(tx, table, streams, postponed).await?;
    let (aside, mut due): (Vec<Follower>, Vec<Follower>) =
        followers.into_iter().partition(|row| row.is_set_aside);
    let blocked_count = due.iter().filter(|row| !row.is_held).count();
    if tx.action() != ChangeAction::SetAside && !is_crowded(tx, table, blocked_count).await? {
        due.retain(|row| row.is_held);
    }

    // A trial only counts, because a worker would skip the rows that it locked.
    let mut skipped = BTreeSet::new();
    if !tx.is_dry_run() {
        set_aside::reschedule(tx, table, &aside).await?;
        skipped = try_to_set_aside(tx, table, &due).await?;
    }

    let mut moved: BTreeMap<Uuid, MovedFollowers> = BTreeMap::new();
    for row in aside.iter().chain(&due) {
        let counts = moved.entry(row.stream_id).or_default();
        match row.until {
            None => counts.returned += 1,
            Some(_) if row.is_set_aside => counts.kept_aside += 1,
            Some(_) if row.is_held && skipped.contains(&row.id) => counts.not_held += 1,
            Some(_) if row.is_held => counts.held += 1,
            Some(_) if skipped.contains(&row.id) => counts.left_due += 1,
            Some(_) => counts.set_aside += 1,
        }
    }

    let resumed = moved.iter().filter(|(_, counts)| counts.returned > 0);
    let resumed: Vec<Option<Uuid>> = resumed.map(|(&stream, _)| Some(stream)).collect();
    if !resumed.is_empty() {
        wakeups::wake_for_work(tx, table, &resumed).await?;
    }
    Ok(moved)
}

/// Whether `follower_count` followers should be set aside. Doing that needlessly would cost a
/// projection its order. Elsewhere it is harmless, so a count that takes too long means yes.
async fn is_crowded(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    follower_count: usize,
) -> Result<bool> {
    let limit = crowded_from(table);
    Ok(match i64::try_from(follower_count) {
        _ if !tx.rules().has_claim_window(table) => false,
        Ok(0) => false,
        Ok(count) if count < limit => claim_window::has_blocked_rows(tx, table, limit)
            .await?
            .unwrap_or(table != WorkTable::Perspective),
        _ => true,
    })
}

/// Returns the ids of the rows that were not set aside. If the server refuses, the change continues
/// without that, because the message that it parks may be dangerous.
async fn try_to_set_aside(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    followers: &[Follower],
) -> Result<BTreeSet<Uuid>> {
    if followers.is_empty() {
        return Ok(BTreeSet::new());
    }

    let write = async |tx: &mut AuditedTx<'_>| set_aside::set_aside(tx, table, followers).await;
    let changed = tx.try_in_savepoint(write).await?.unwrap_or_default();
    let ids = followers.iter().map(|row| row.id);
    Ok(ids.filter(|id| !changed.contains(id)).collect())
}

fn record(outcome: &mut ItemOutcome, table: WorkTable, moved: MovedFollowers) {
    let effects = &mut outcome.effects;
    effects.retain(|effect| effect.kind != EffectKind::Forecast);
    if moved == MovedFollowers::default() {
        return;
    }
    effects.extend(moved.effects());

    let price = overtaking::set_aside_warning();
    if table == WorkTable::Perspective && moved.set_aside > 0 && !outcome.warnings.contains(&price)
    {
        outcome.warnings.push(price);
    }
    if moved.not_held > 0 {
        outcome
            .warnings
            .push(overtaking::leased_followers_warning(moved.not_held));
    }
    if moved.left_due > 0 {
        let retry = command!("stream set-aside");
        outcome.warnings.push(Warning::new(
            format!(
                "Some messages of its stream could not be set aside, and may stop other streams. \
                 Run {retry} to try again."
            ),
            format!(
                "Some messages of their streams could not be set aside, and may stop other \
                 streams. Run {retry} to try again."
            ),
        ));
    }

    let fields = SharedFields {
        followers_set_aside: Some(moved.set_aside + moved.held + moved.kept_aside)
            .filter(|&count| count > 0),
        followers_returned: Some(moved.returned).filter(|&count| count > 0),
        ..SharedFields::default()
    };
    fields.add_to(&mut outcome.after);
}
