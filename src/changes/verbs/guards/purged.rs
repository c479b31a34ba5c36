//! Keeps the data of a purged stream from returning, even where it wouldn't run.

use crate::domain::change::PlannedItem;
use crate::domain::rerun::{StreamPurge, purged_objection};
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::messages::rerun;

/// Refuses the items of purged streams, for changes that would store a copy of their messages.
pub async fn refuse_purged<F>(tx: &mut ReadTx<'_>, planned: &mut [PlannedItem<F>]) -> Result<()> {
    let stream = |item: &PlannedItem<F>| item.target.as_ref()?.stream_id;
    let purged_at =
        rerun::fetch_purge_times(tx, planned.iter().filter_map(stream).collect()).await?;
    for item in planned {
        if let Some(stream_id) = stream(item)
            && let Some(&at) = purged_at.get(&stream_id)
        {
            item.objections
                .insert(0, purged_objection(StreamPurge { stream_id, at }));
        }
    }
    Ok(())
}

/// Like [`refuse_purged`], and also refuses the items if this role can't see the purges.
pub async fn refuse_unless_unpurged<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
) -> Result<()> {
    let Some(guard) = rerun::find_unchecked_purges(tx) else {
        return refuse_purged(tx, planned).await;
    };

    for item in planned {
        if item
            .target
            .as_ref()
            .is_some_and(|target| target.stream_id.is_some())
        {
            item.objections.push(guard.objection());
        }
    }
    Ok(())
}
