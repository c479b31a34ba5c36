//! Finds the poison messages that have to be parked to keep their streams in order.
//!
//! The list's own filter would also park inbox rows, which the service then deletes, and messages
//! whose errors would have passed. So a few are parked by id, and more by a narrower filter.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::followers::{QueuedRow, blocking_impact};
use crate::domain::judgement::ErrorCause;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::store::ReadTx;
use crate::store::service::streams;
use crate::store::service::work_rows::followers;

/// The most ids that the suggested command names, so that it fits on one line.
pub(super) const MAX_NAMED: usize = 5;
/// A terminal may cut off a longer list, and then has no short ids for the rest.
pub(super) const MAX_VISIBLE_ROWS: u64 = 10;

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

/// Suggests parking the heads. Returns `None` if there are none.
///
/// `filter` selects the messages of the list, if any filter does. `shows_all` says whether they
/// are all on the screen.
pub(super) fn park_step(
    heads: &[HeadToPark],
    filter: Option<&SuggestedFilter>,
    shows_all: bool,
) -> Option<NextStep> {
    let service = heads.first()?.service.as_str();
    let named = heads.iter().filter(|head| head.service == service);
    let named = Vec::from_iter(named.take(MAX_NAMED));
    let names_all = shows_all && named.len() == heads.len();

    if !names_all && let Some(filter) = filter {
        let filter = filter
            .clone()
            .with(FilterFlag::Table, [WorkTable::Outbox.name()])
            .with(FilterFlag::Cause, [ErrorCause::NeedsAFix]);
        let park = command!("park{filter}").for_service(service);
        return Some(NextStep::new(
            &park,
            "keep the streams that need a fix in order",
        ));
    }

    let ids = Vec::from_iter(named.iter().map(|head| head.id.to_string())).join(" ");
    let park = if named.iter().any(|head| head.is_in_several_tables) {
        command!("park {ids} --table outbox")
    } else {
        command!("park {ids}")
    };
    let purpose = match named.len() {
        _ if !names_all => "keep the first streams in order until there is a fix",
        1 => "keep its stream in order until there is a fix",
        _ => "keep their streams in order until there is a fix",
    };
    Some(NextStep::new(&park.for_service(service), purpose))
}
