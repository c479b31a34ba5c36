//! Keeps a replay in order while workers claim the other rows of its streams.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::plan::ReplayItem;
use crate::changes::engine::locks;
use crate::domain::change::{ItemOutcome, ItemResult, Objection, PlannedItem};
use crate::domain::rerun::ALLOW_OUT_OF_ORDER;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::AuditedTx;
use crate::store::service::dead_letters::replay_order;
use crate::store::service::writes::stream_holds::{self, StreamHold};

/// Holds the streams of the ready items, and objects to those whose plan is no longer true.
pub(super) async fn hold(
    tx: &mut AuditedTx<'_>,
    planned: &mut [PlannedItem<ReplayItem>],
    overrides: &[&'static str],
) -> Result<()> {
    let mut ready: Vec<&mut PlannedItem<ReplayItem>> = planned
        .iter_mut()
        .filter(|item| item.is_ready(overrides))
        .collect();
    let uses_store_functions = tx.capabilities().recovery_rules().follows_message;

    // Our own INSERT locks no other row, and a dry run can't be overtaken.
    if tx.is_dry_run() && !uses_store_functions {
        return Ok(());
    }

    let streams = streams_of(&ready, ReplayItem::joins_waiting_rows);
    let outbox_holds = stream_holds::hold(tx, WorkTable::Outbox, &streams).await?;

    // The service's store functions also lock a projection item or an inbox row of the stream.
    if uses_store_functions {
        let is_received = |item: &ReplayItem| item.message.table == Some(WorkTable::Inbox);
        let streams = streams_of(&ready, |item| !is_received(item));
        stream_holds::hold(tx, WorkTable::Perspective, &streams).await?;

        let streams = streams_of(&ready, is_received);
        stream_holds::hold(tx, WorkTable::Inbox, &streams).await?;
    }

    if !tx.is_dry_run() {
        judge_holds(tx, &mut ready, &outbox_holds).await?;
    }
    Ok(())
}

/// The streams that the chosen items are requeued into by this transaction.
fn streams_of(
    items: &[&mut PlannedItem<ReplayItem>],
    is_chosen: impl Fn(&ReplayItem) -> bool,
) -> Vec<Uuid> {
    let streams: BTreeSet<Uuid> = items
        .iter()
        .filter_map(|item| item.facts.as_ref())
        .filter(|item| !item.message.is_delegated_to_service && is_chosen(item))
        .filter_map(|item| item.message.stream_id)
        .collect();
    Vec::from_iter(streams)
}

/// Compares the held outbox streams with their state in the plan.
async fn judge_holds(
    tx: &mut AuditedTx<'_>,
    ready: &mut [&mut PlannedItem<ReplayItem>],
    holds: &BTreeMap<Uuid, StreamHold>,
) -> Result<()> {
    let with_followers: Vec<(Uuid, Uuid)> = ready
        .iter()
        .filter_map(|item| item.facts.as_ref())
        .filter(|item| item.neighbours.unclaimed_after > 0)
        .filter_map(ReplayItem::outbox_key)
        .collect();
    let followers = replay_order::fetch_followers(tx, &with_followers).await?;

    for item in ready {
        let Some(replay) = &item.facts else { continue };
        let Some((message_id, stream_id)) = replay.outbox_key() else {
            continue;
        };

        let planned = replay.neighbours;
        let is_overtaken = followers.get(&message_id).is_some_and(|now| {
            now.unclaimed_count < planned.unclaimed_after || now.earliest != planned.earliest_after
        });
        if is_overtaken {
            let message = "a worker has just claimed newer messages in its stream";
            item.objections.push(Objection::unless(
                ALLOW_OUT_OF_ORDER,
                "out-of-order",
                message,
            ));
        }

        match holds.get(&stream_id) {
            Some(StreamHold::Contested) => item.objections.push(locks::objection(
                "another row in its stream is locked by another session",
            )),
            Some(StreamHold::TooLong) => item.warnings.push(format!(
                "stream {stream_id} has too many waiting messages to hold them back, so some may \
                 run out of order"
            )),
            Some(StreamHold::Held) | None => {}
        }
    }
    Ok(())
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
            outcome.warnings.push(format!(
                "stream {stream} ran out of order, because a new message arrived during the replay \
                 and was claimed first"
            ));
        }
    }
    Ok(())
}

impl ReplayItem {
    /// Whether the message returns to an outbox stream that has other rows.
    fn joins_waiting_rows(&self) -> bool {
        self.message.table == Some(WorkTable::Outbox) && self.neighbours.latest.is_some()
    }

    /// The ids of the message and its stream, if it returns to a stream of the outbox.
    fn outbox_key(&self) -> Option<(Uuid, Uuid)> {
        let stream_id = self.message.stream_id?;
        let message_id = self.message.choice.chosen.letter.source_id;
        (self.message.table == Some(WorkTable::Outbox)).then_some((message_id, stream_id))
    }
}
