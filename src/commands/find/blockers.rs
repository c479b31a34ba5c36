//! Finds the messages that hold up the streams of the hits. They need not match the search
//! themselves, so without them an order that is stuck could look healthy.

use std::collections::BTreeSet;
use std::time::Duration;

use uuid::Uuid;

use super::group::HitGroup;
use crate::base::instant::Instant;
use crate::domain::diagnosis::{WaitLabel, blocks_followers, describe_queue, diagnose_row};
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::output::format::Layout;
use crate::reporting::lanes::draw::format_label;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::streams::{self, BlockedFilter};

/// If more streams than this match, only stuck ones are named.
const MAX_NAMED_STREAMS: usize = 3;

/// The timeout for each query. `--within` covers only the search itself.
pub(super) const QUERY_TIMEOUT: Duration = Duration::from_secs(1);

/// A message that blocks its stream, or is stuck in it.
pub(super) struct Blocker {
    pub stream_id: Uuid,
    pub row: WorkRow,
    label: WaitLabel,
    /// Whether later messages wait for it, rather than bypass it.
    blocks_stream: bool,
    pub has_followers: bool,
    /// When a person parked it.
    pub parked_at: Option<Instant>,
    /// The warning that its broker rejects publishes.
    pub alarm: Option<String>,
}

impl Blocker {
    pub fn describe(&self, layout: &Layout) -> String {
        let stream = self.stream_id;
        let id = self.row.message_id;
        let queue = describe_queue(self.row.table, self.row.perspective_name.as_deref());
        let state = format_label(self.label, layout);

        if self.blocks_stream {
            format!("Stream {stream} is blocked in {queue} by message {id} ({state}).")
        } else {
            format!("Stream {stream} has the stuck message {id} in {queue} ({state}).")
        }
    }
}

/// Adds each blocker to the first group with its stream, preferring one in the same table.
pub(super) async fn add_to_groups(
    context: &mut Context<'_>,
    service: &str,
    groups: &mut [HitGroup],
) -> Result<()> {
    let stream_ids: BTreeSet<Uuid> = groups.iter().flat_map(HitGroup::streams).collect();
    if stream_ids.is_empty() {
        return Ok(());
    }

    let read = async |tx: &mut ReadTx<'_>| fetch(tx, stream_ids).await;
    for blocker in context.store.read_service(service, read).await? {
        let best = groups
            .iter_mut()
            .filter(|group| group.streams().any(|id| id == blocker.stream_id))
            .min_by_key(|group| group.table() != Some(blocker.row.table));
        if let Some(group) = best {
            group.blockers.push(blocker);
        }
    }
    Ok(())
}

async fn fetch(tx: &mut ReadTx<'_>, stream_ids: BTreeSet<Uuid>) -> Result<Vec<Blocker>> {
    tx.set_timeout(QUERY_TIMEOUT).await?;
    let circumstances = streams::fetch_circumstances(tx).await?;
    let filter = BlockedFilter {
        stalled_only: stream_ids.len() > MAX_NAMED_STREAMS,
        count_followers: true,
        streams: Some(stream_ids.into_iter().collect()),
        ..BlockedFilter::default()
    };
    let limit = MAX_NAMED_STREAMS as i64;
    let blocked = streams::find_blocked(tx, &filter, None, &circumstances, limit).await?;

    let blockers = blocked.lanes.iter().filter_map(|lane| {
        let facts = lane.head.as_read()?;
        let cause = diagnose_row(facts, &circumstances);
        let blocks_stream = blocks_followers(facts, &cause, &circumstances);
        let is_losing = facts.row.is_losing_messages(circumstances.now());
        let fault = facts.row.broker_fault().filter(|_| is_losing);

        (blocks_stream || cause.is_stalled()).then(|| Blocker {
            stream_id: lane.position.stream,
            row: facts.row.clone(),
            label: WaitLabel::new(facts, &cause),
            blocks_stream,
            has_followers: lane.follower_count > Some(0),
            parked_at: facts.deliberate_park(&cause).map(|park| park.at),
            alarm: fault.map(|fault| fault.describe_alarm()),
        })
    });
    Ok(blockers.collect())
}
