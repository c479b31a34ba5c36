//! Finds the poison messages that have to be parked to keep their streams in order.
//!
//! They are parked by id. A filter would also park inbox rows, which the service then deletes, and
//! messages whose errors would have passed.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::followers::{QueuedRow, blocking_impact};
use crate::domain::judgement::ErrorCause;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::store::ReadTx;
use crate::store::service::streams;
use crate::store::service::work_rows::followers;

/// The most ids that the suggested command names. The next list offers the rest.
pub(super) const MAX_PARKED: usize = 40;

/// An outbox message whose followers will run without it unless it is parked.
#[derive(Clone)]
pub(super) struct HeadToPark {
    pub id: Uuid,
    service: String,
    is_in_several_tables: bool,
}

/// Finds the heads to park among these outbox messages, whose errors need a fix.
pub(super) async fn find(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<HeadToPark>> {
    let now = tx.now();
    let rows = streams::fetch_rows_with_context(tx, ids, Some(WorkTable::Outbox)).await?;
    let rows = rows.iter().filter_map(|(_, facts)| facts.as_read());
    let candidates = Vec::from_iter(
        rows.filter(|facts| facts.needs_park_to_keep_order(Some(ErrorCause::NeedsAFix), now)),
    );

    let stream_ids = Vec::from_iter(candidates.iter().filter_map(|facts| facts.row.stream_id));
    let queued = followers::fetch_queued_rows(tx, WorkTable::Outbox, &stream_ids).await?;
    let mut queues: BTreeMap<Uuid, Vec<QueuedRow>> = BTreeMap::new();
    for row in queued.into_iter().flatten() {
        queues.entry(row.stream_id).or_default().push(row);
    }

    let heads = candidates.into_iter().filter(|facts| {
        let queue = facts.row.stream_id.and_then(|stream| queues.get(&stream));
        let id = facts.row.message_id;
        // If the queues are too long to read, there probably are followers.
        queue
            .and_then(|queue| blocking_impact(queue, id, &BTreeSet::new()))
            .is_none_or(|impact| impact.follower_count > 0 && impact.earlier_blocker_count == 0)
    });
    Ok(Vec::from_iter(heads.map(|facts| HeadToPark {
        id: facts.row.message_id,
        service: tx.capabilities().service.clone(),
        is_in_several_tables: facts.is_in_several_tables,
    })))
}

/// Suggests parking the heads, as far as one command can. Returns `None` if there are none.
pub(super) fn park_step(heads: &[HeadToPark]) -> Option<NextStep> {
    let service = heads.first()?.service.as_str();
    let named = heads.iter().filter(|head| head.service == service);
    let named = Vec::from_iter(named.take(MAX_PARKED));

    let ids = Vec::from_iter(named.iter().map(|head| head.id.to_string())).join(" ");
    let park = if named.iter().any(|head| head.is_in_several_tables) {
        command!("park {ids} --table outbox")
    } else {
        command!("park {ids}")
    };
    let purpose = match named.len() {
        count if count < heads.len() => "keep these streams in order, then list again for the rest",
        1 => "keep its stream in order until there is a fix",
        _ => "keep their streams in order until there is a fix",
    };
    Some(NextStep::new(&park.for_service(service), purpose))
}
