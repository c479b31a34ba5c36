//! What keeps the messages waiting that were found, and the commands that free them: who looks for an order wants it to go on.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::group::Group;
use crate::commands::stream::blocked_one;
use crate::context::Context;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams::{self, BlockedFilter};

/// So many streams are explained at the most, and of more only those that are stuck.
const EXPLAINED: usize = 3;

/// How long each question may take, for the search itself has its own time.
const IN_TIME: Duration = Duration::from_secs(1);

/// Tells the groups what is in the way of their messages.
///
/// # Errors
/// What the database runs into.
pub async fn tell(context: &mut Context<'_>, service: &str, groups: &mut [Group]) -> Result<()> {
    let found: BTreeSet<Uuid> = groups.iter().flat_map(Group::streams).collect();
    if found.is_empty() {
        return Ok(());
    }
    let settings = &context.settings;
    let read = async |tx: &mut ReadTx<'_>| {
        tx.limit(IN_TIME).await?;
        let around = streams::circumstances(tx).await?;
        let filter = BlockedFilter {
            stalled: found.len() > EXPLAINED,
            count_followers: true,
            streams: Some(found.into_iter().collect()),
            ..BlockedFilter::default()
        };
        let blocked = streams::blocked(tx, &filter, None, &around, EXPLAINED as i64).await?;
        // A stream may be blocked in several projections, of which one look tells.
        let mut in_the_way: BTreeMap<(Uuid, WorkTable), bool> = BTreeMap::new();
        for lane in blocked.lanes {
            let (_, table, stream, ..) = &lane.place;
            let Some(table) = WorkTable::from_wh_name(table) else { continue };
            let others = lane.followers.is_some_and(|waiting| waiting > 0);
            *in_the_way.entry((*stream, table)).or_default() |= others;
        }
        let mut told = Vec::new();
        for ((stream, table), others) in in_the_way {
            told.push((stream, table, others, blocked_one::advice(tx, stream, table, settings).await?));
        }
        Ok(told)
    };
    let mut explained = BTreeSet::new();
    for (stream, table, others, advice) in context.store.read_of(service, read).await? {
        explained.insert((Some(stream), table));
        let of_stream = |group: &Group| group.streams().any(|one| one == stream);
        let same = groups.iter().position(|group| group.table() == Some(table) && of_stream(group));
        if let Some(group) = same.or_else(|| groups.iter().position(of_stream)) {
            groups[group].take_advice(advice, others);
        }
    }
    // A message may fail for ever in a stream that does not count as stuck.
    let failing = groups.iter_mut().filter_map(|group| {
        let (hit, table) = (group.failing()?, group.table()?);
        explained.insert((hit.stream_id, table)).then_some((hit.id, table, group))
    });
    for (id, table, group) in failing.take(EXPLAINED) {
        let read = async |tx: &mut ReadTx<'_>| {
            tx.limit(IN_TIME).await?;
            blocked_one::advice(tx, id, table, settings).await
        };
        group.take_advice(context.store.read_of(service, read).await?, false);
    }
    Ok(())
}
