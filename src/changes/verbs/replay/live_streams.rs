//! Keeps a replay in order while workers claim the other rows of its streams.
//!
//! Workers are kept away from a stream for up to 3 seconds, which leaves these gaps. A message that
//! arrives at that moment can overtake the others, and causes a warning if it is noticed. If the
//! change is rolled back, a running claim can reorder the stream unnoticed. A worker that is
//! already processing a projection's stream takes its due items, even behind one that was just
//! parked. On old versions of the library, a running claim can take a row that was just parked.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::order::StreamOrder;
use super::plan::ReplayItem;
use crate::changes::engine::locks;
use crate::domain::change::{ItemOutcome, ItemResult, PlannedItem};
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::rerun::ALLOW_OUT_OF_ORDER;
use crate::domain::stream_hold::StreamHold;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::service::dead_letters::{replay_order, replay_owners};
use crate::store::service::writes::claimable;
use crate::store::service::writes::stream_holds;
use crate::store::{AuditedTx, ReadTx};

/// The result for each stream that has claimable rows, by work table.
type StreamHolds = BTreeMap<WorkTable, BTreeMap<Uuid, StreamHold>>;

/// Holds the streams of the ready items, and objects to those whose plan is no longer true.
pub(super) async fn hold(
    tx: &mut AuditedTx<'_>,
    planned: &mut [PlannedItem<ReplayItem>],
    overrides: &[&'static str],
) -> Result<()> {
    // Rows may have arrived while the trial waited for its locks.
    if is_trial_through_service(tx) {
        stop_trial_at_waiting_rows(tx, planned, overrides).await?;
    }
    // A trial is rolled back, so nothing can overtake it.
    if tx.is_dry_run() {
        return Ok(());
    }

    let mut ready: Vec<&mut PlannedItem<ReplayItem>> = planned
        .iter_mut()
        .filter(|item| item.is_ready(overrides))
        .collect();
    let replays = Vec::from_iter(ready.iter().filter_map(|item| item.facts.as_ref()));

    let mut holds = StreamHolds::new();
    for (table, streams) in streams_to_hold(tx, &replays) {
        holds.insert(table, stream_holds::hold(tx, table, &streams).await?);
    }

    let mut overtaken = find_overtaken_in_outbox(tx, &ready).await?;
    overtaken.extend(find_overtaken_elsewhere(tx, &ready).await?);
    for item in &mut ready {
        if item
            .dead_letter_id()
            .is_some_and(|id| overtaken.contains(&id))
        {
            let message = "a worker has just claimed newer messages in its stream";
            item.objections.push(Objection::unless(
                ALLOW_OUT_OF_ORDER,
                ObjectionCode::OutOfOrder,
                message,
            ));
        }
        object_if_contested(item, &holds);
    }
    Ok(())
}

/// Whether this is a trial that calls the service's store functions. They lock a row of the stream,
/// which our own INSERT doesn't.
pub(super) fn is_trial_through_service(tx: &AuditedTx<'_>) -> bool {
    tx.is_dry_run() && tx.rules().follows_message
}

pub(super) async fn stop_trial_at_waiting_rows(
    tx: &mut AuditedTx<'_>,
    planned: &[PlannedItem<ReplayItem>],
    overrides: &[&'static str],
) -> Result<()> {
    let may_be_replayed = planned.iter().filter(|item| {
        let mut objections = item.remaining_objections(overrides);
        objections.all(|objection| objection.lapses_with.is_some())
    });
    let replays = Vec::from_iter(may_be_replayed.filter_map(|item| item.facts.as_ref()));

    for (table, streams) in streams_to_hold(tx, &replays) {
        claimable::stop_trial_at_streams(tx, table, &streams).await?;
    }
    Ok(())
}

/// For each work table, the streams whose waiting rows matter when these messages are requeued.
fn streams_to_hold(tx: &ReadTx<'_>, items: &[&ReplayItem]) -> BTreeMap<WorkTable, Vec<Uuid>> {
    let uses_store_functions = tx.rules().follows_message;
    // The service's store functions lock a row of the stream, wherever the message goes in it.
    let needs_hold = |item: &ReplayItem, table| match table {
        WorkTable::Outbox => item.joins_waiting_rows(),
        _ if !uses_store_functions => item.message.table == Some(table) && item.has_followers,
        WorkTable::Inbox => item.message.table == Some(WorkTable::Inbox),
        // The outbox's function locks a projection item too.
        WorkTable::Perspective => item.message.table != Some(WorkTable::Inbox),
    };

    let streams_in = |table| {
        let streams: BTreeSet<Uuid> = items
            .iter()
            .filter(|item| !item.message.is_delegated_to_service && needs_hold(item, table))
            .filter_map(|item| item.message.stream_id)
            .collect();
        (table, Vec::from_iter(streams))
    };
    WorkTable::ALL.into_iter().map(streams_in).collect()
}

/// Finds the outbox dead letters whose followers differ from those in the plan.
async fn find_overtaken_in_outbox(
    tx: &mut AuditedTx<'_>,
    ready: &[&mut PlannedItem<ReplayItem>],
) -> Result<BTreeSet<Uuid>> {
    let with_followers = || {
        let items = ready.iter().filter_map(|item| item.facts.as_ref());
        items.filter(|item| item.neighbours.unclaimed_after > 0)
    };
    let letters = Vec::from_iter(with_followers().map(|item| &*item.message.choice.chosen.letter));
    let followers = replay_order::fetch_followers(tx, &letters).await?;

    let overtaken = with_followers().filter_map(|item| {
        let letter = &item.message.choice.chosen.letter;
        let planned = item.neighbours;
        let now = followers.get(&letter.source_id)?;
        let has_changed =
            now.unclaimed_count < planned.unclaimed_after || now.earliest != planned.earliest_after;
        has_changed.then_some(letter.dead_letter_id)
    });
    Ok(overtaken.collect())
}

/// Finds the dead letters of the inbox and the projections whose followers have run since the plan.
async fn find_overtaken_elsewhere(
    tx: &mut AuditedTx<'_>,
    ready: &[&mut PlannedItem<ReplayItem>],
) -> Result<BTreeSet<Uuid>> {
    let mut ids: Vec<Uuid> = ready
        .iter()
        .filter_map(|item| item.facts.as_ref())
        .filter(|item| item.has_followers && item.message.table != Some(WorkTable::Outbox))
        .filter(|item| !item.message.later_ran.0.breaks_order())
        .map(|item| item.message.choice.chosen.letter.dead_letter_id)
        .collect();

    if !ids.is_empty() {
        let lookup = replay_owners::find(tx, &ids).await?;
        let order = StreamOrder::read(tx, &lookup, &ids).await?;
        ids.retain(|&id| {
            order
                .later_ran(id)
                .is_some_and(|(later, _)| later.breaks_order())
        });
    }
    Ok(BTreeSet::from_iter(ids))
}

/// Objects to an item if a row of its stream is locked. It can be tried again later.
fn object_if_contested(item: &mut PlannedItem<ReplayItem>, holds: &StreamHolds) {
    let Some(ReplayItem { message, .. }) = &item.facts else {
        return;
    };
    let Some((table, stream_id)) = message.table.zip(message.stream_id) else {
        return;
    };

    if holds[&table].get(&stream_id) == Some(&StreamHold::Contested) {
        item.objections.push(locks::objection(
            "another row in its stream is locked by another session",
        ));
    }
}

/// Warns about the streams in which a new message has run ahead of those that were held back.
pub(super) async fn warn_about_arrivals(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<ReplayItem>)],
    outcomes: &mut [ItemOutcome],
) -> Result<()> {
    let held_stream = |item: &PlannedItem<ReplayItem>| {
        let replay = item.facts.as_ref().filter(|item| item.joins_waiting_rows());
        replay?.message.stream_id
    };
    let streams: BTreeSet<Uuid> = items
        .iter()
        .filter_map(|(_, item)| held_stream(item))
        .collect();
    let overtaken = stream_holds::find_overtaken(tx, &Vec::from_iter(streams)).await?;

    for ((_, item), outcome) in items.iter().zip(outcomes) {
        if outcome.result == ItemResult::Done
            && let Some(stream) = held_stream(item).filter(|stream| overtaken.contains(stream))
        {
            outcome.warnings.push(Warning::general(format!(
                "Stream {stream} ran out of order, because a new message arrived during the replay \
                 and was claimed first."
            )));
        }
    }
    Ok(())
}

impl ReplayItem {
    /// Whether the message returns to an outbox stream that has other rows.
    fn joins_waiting_rows(&self) -> bool {
        self.message.table == Some(WorkTable::Outbox) && self.neighbours.latest.is_some()
    }
}
