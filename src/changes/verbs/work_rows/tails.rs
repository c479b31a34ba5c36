//! Keeps `promote --with-followers` from moving a row whose follower stays in the queue, where it
//! would run without that row. The items go from the last message of a stream to the first.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::lookup;
use super::rule::PlannedRow;
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::{InboxLine, WorkRow};
use crate::error::Result;
use crate::store::AuditedTx;
use crate::store::operator::bulk;

/// The rows that wait for each other: those of one stream in one table, projection or line.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Lane {
    table: WorkTable,
    stream_id: Uuid,
    perspective: Option<String>,
    line: Option<InboxLine>,
}

impl Lane {
    /// Returns `None` for a row that is finished or has no stream.
    fn of(row: &WorkRow) -> Option<Self> {
        Some(Self {
            table: row.table,
            stream_id: row.stream_id.filter(|_| row.processed_at.is_none())?,
            perspective: row.perspective_name.clone(),
            line: row.line,
        })
    }
}

/// Objects to the rows ahead of a refused item of this batch.
pub(super) fn object_to_skipped_followers(
    planned: &mut [PlannedItem<PlannedRow>],
    overrides: &[&'static str],
) {
    let mut staying = BTreeMap::new();
    for item in planned {
        let Some(PlannedRow { row, .. }) = &item.facts else {
            continue;
        };
        let Some(lane) = Lane::of(row) else { continue };

        if !item.is_ready(overrides) {
            staying.entry(lane).or_insert(row.message_id);
        } else if let Some(&follower) = staying.get(&lane) {
            item.objections.push(objection(follower));
        }
    }
}

/// Objects to the rows ahead of an item that an earlier chunk has left in its queue.
pub(super) async fn object_to_followers_of_earlier_chunks(
    tx: &mut AuditedTx<'_>,
    planned: &mut [PlannedItem<PlannedRow>],
) -> Result<()> {
    if tx.chunk().is_none() {
        return Ok(());
    }

    let streams = super::rows(planned).filter_map(|row| row.stream_id);
    let unchanged = bulk::fetch_unchanged_messages(tx, streams.collect()).await?;
    if unchanged.is_empty() {
        return Ok(());
    }

    let staying: BTreeMap<Lane, Uuid> = lookup::fetch_rows(tx, &unchanged, None)
        .await?
        .into_values()
        .flatten()
        .filter_map(|(_, row)| row.into_read())
        .filter_map(|row| Some((Lane::of(&row)?, row.message_id)))
        .collect();

    for item in planned {
        let lane = item.facts.as_ref().and_then(|facts| Lane::of(&facts.row));
        if let Some(&follower) = lane.and_then(|lane| staying.get(&lane)) {
            item.objections.push(objection(follower));
        }
    }
    Ok(())
}

fn objection(follower: Uuid) -> Objection {
    let message = format!("its follower {follower} can't be promoted, and would run without it");
    Objection::new(ObjectionCode::FollowerStays, message)
}
