//! Explains what blocks the messages that were found, and how to free them.
//!
//! Somebody who searches for an order usually wants to get it moving.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::group::Group;
use crate::commands::stream::blocked::explain;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::streams::{self, BlockedFilter};

/// The most streams that are explained. If more were found, only stuck ones are considered.
const EXPLAINED: usize = 3;

/// The timeout for each query. `--within` covers only the search itself.
const QUERY_LIMIT: Duration = Duration::from_secs(1);

/// Adds advice to the groups whose messages are blocked or failing.
pub async fn advise(context: &mut Context<'_>, service: &str, groups: &mut [Group]) -> Result<()> {
    let found: BTreeSet<Uuid> = groups.iter().flat_map(Group::streams).collect();
    if found.is_empty() {
        return Ok(());
    }

    let settings = &context.settings;
    let read = async |tx: &mut ReadTx<'_>| {
        tx.limit(QUERY_LIMIT).await?;
        let around = streams::circumstances(tx).await?;
        let filter = BlockedFilter {
            stalled: found.len() > EXPLAINED,
            count_followers: true,
            streams: Some(found.into_iter().collect()),
            ..BlockedFilter::default()
        };
        let blocked = streams::blocked(tx, &filter, None, &around, EXPLAINED as i64).await?;

        // A stream may be blocked in several projections, and one diagnosis covers them all.
        let mut in_the_way: BTreeMap<(Uuid, WorkTable), bool> = BTreeMap::new();
        for lane in blocked.lanes {
            let table = &lane.place.table;
            let stream = &lane.place.stream;
            let Some(table) = WorkTable::from_wh_name(table) else {
                continue;
            };
            let others = lane.followers.is_some_and(|waiting| waiting > 0);
            *in_the_way.entry((*stream, table)).or_default() |= others;
        }

        let mut explanations = Vec::new();
        for ((stream, table), others) in in_the_way {
            explanations.push((
                stream,
                table,
                others,
                explain::advice(tx, stream, table, settings).await?,
            ));
        }

        Ok(explanations)
    };

    let mut explained = BTreeSet::new();
    for (stream, table, others, advice) in context.store.read_of(service, read).await? {
        explained.insert((Some(stream), table));
        let of_stream = |group: &Group| group.streams().any(|one| one == stream);
        let same = groups
            .iter()
            .position(|group| group.table() == Some(table) && of_stream(group));
        if let Some(group) = same.or_else(|| groups.iter().position(of_stream)) {
            groups[group].add_advice(advice, others);
        }
    }

    // A message may fail indefinitely in a stream that does not count as stuck.
    let failing = groups.iter_mut().filter_map(|group| {
        let hit = group.failing()?;
        let table = group.table()?;
        explained
            .insert((hit.stream_id, table))
            .then_some((hit.id, table, group))
    });

    for (id, table, group) in failing.take(EXPLAINED) {
        let read = async |tx: &mut ReadTx<'_>| {
            tx.limit(QUERY_LIMIT).await?;
            explain::advice(tx, id, table, settings).await
        };
        group.add_advice(context.store.read_of(service, read).await?, false);
    }

    Ok(())
}
