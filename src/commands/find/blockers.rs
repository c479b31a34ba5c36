//! Explains what blocks the messages that `find` matched, and how to unblock them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::group::HitGroup;
use crate::commands::stream::blocked::explain;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::streams::{self, BlockedFilter};

/// If more streams than this match, only stuck ones are explained.
const MAX_EXPLAINED_STREAMS: usize = 3;

/// The timeout for each query. `--within` covers only the search itself.
pub(super) const QUERY_TIMEOUT: Duration = Duration::from_secs(1);

/// Adds advice to the groups whose messages are blocked or failing.
pub async fn add_advice(
    context: &mut Context<'_>,
    service: &str,
    groups: &mut [HitGroup],
) -> Result<()> {
    let stream_ids: BTreeSet<Uuid> = groups.iter().flat_map(HitGroup::streams).collect();
    if stream_ids.is_empty() {
        return Ok(());
    }

    let reader = context.reader();
    let settings = &context.settings;
    let read = async |tx: &mut ReadTx<'_>| {
        tx.set_timeout(QUERY_TIMEOUT).await?;
        let mut explanations = Vec::new();
        for blockage in read_blockages(tx, stream_ids).await? {
            let lanes = explain::fetch_blocked_lanes(
                tx,
                blockage.stream_id,
                blockage.table,
                settings,
                &reader,
            )
            .await?;
            explanations.push((blockage, lanes));
        }
        Ok(explanations)
    };

    let mut explained = BTreeSet::new();
    for (blockage, lanes) in context.store.read_service(service, read).await? {
        explained.insert((Some(blockage.stream_id), blockage.table));
        if let Some(index) = blockage.best_group_index(groups) {
            groups[index].add_blocked_lanes(lanes, blockage.has_followers);
        }
    }

    // A message may fail indefinitely in a stream that does not count as stuck.
    let failing = groups.iter_mut().filter_map(|group| {
        let hit = group.most_failed_hit()?;
        let table = group.table()?;
        explained
            .insert((hit.stream_id, table))
            .then_some((hit.id, table, group))
    });
    for (id, table, group) in failing.take(MAX_EXPLAINED_STREAMS) {
        let read = async |tx: &mut ReadTx<'_>| {
            tx.set_timeout(QUERY_TIMEOUT).await?;
            explain::fetch_blocked_lanes(tx, id, table, settings, &reader).await
        };
        let has_followers = false;
        group.add_blocked_lanes(
            context.store.read_service(service, read).await?,
            has_followers,
        );
    }

    Ok(())
}

/// A stream that is blocked in one work table.
struct StreamBlockage {
    stream_id: Uuid,
    table: WorkTable,
    has_followers: bool,
}

impl StreamBlockage {
    /// Finds the first group with this stream, preferring one in the same table.
    fn best_group_index(&self, groups: &[HitGroup]) -> Option<usize> {
        let has_stream = |group: &HitGroup| group.streams().any(|id| id == self.stream_id);
        groups
            .iter()
            .position(|group| group.table() == Some(self.table) && has_stream(group))
            .or_else(|| groups.iter().position(has_stream))
    }
}

async fn read_blockages(
    tx: &mut ReadTx<'_>,
    stream_ids: BTreeSet<Uuid>,
) -> Result<Vec<StreamBlockage>> {
    let circumstances = streams::fetch_circumstances(tx).await?;
    let filter = BlockedFilter {
        stalled_only: stream_ids.len() > MAX_EXPLAINED_STREAMS,
        count_followers: true,
        streams: Some(stream_ids.into_iter().collect()),
        ..BlockedFilter::default()
    };
    let blocked = streams::find_blocked(
        tx,
        &filter,
        None,
        &circumstances,
        MAX_EXPLAINED_STREAMS as i64,
    )
    .await?;

    // A stream may be blocked in several projections, and one diagnosis covers them all.
    let mut has_followers_by_lane: BTreeMap<(Uuid, WorkTable), bool> = BTreeMap::new();
    for lane in blocked.lanes {
        let Some(table) = WorkTable::from_wh_name(&lane.position.table) else {
            continue;
        };
        let has_followers = lane.follower_count.is_some_and(|count| count > 0);
        *has_followers_by_lane
            .entry((lane.position.stream, table))
            .or_default() |= has_followers;
    }

    let blockages = has_followers_by_lane
        .into_iter()
        .map(|((stream_id, table), has_followers)| StreamBlockage {
            stream_id,
            table,
            has_followers,
        });
    Ok(blockages.collect())
}
