//! Reads how blocked rows fill [the window of a claim](crate::domain::claim_window).

use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    BLOCKED_COUNT = ["SELECT coalesce(sum(l.blocked), 0)::bigint FROM crowding_lanes({table}) AS l"],
        tables: ["outbox_queue", "projection_queue"];
}

/// The shape that shows a table in the terms of its window.
pub(in crate::store) fn queue_shape(table: WorkTable) -> &'static str {
    match table {
        WorkTable::Perspective => "projection_queue",
        WorkTable::Outbox | WorkTable::Inbox => "outbox_queue",
    }
}

/// Counts the blocked rows that compete for the window. Returns `None` if that takes too long.
pub async fn count_blocked(tx: &mut ReadTx<'_>, table: WorkTable) -> Result<Option<i64>> {
    let count = statement(BLOCKED_COUNT).for_table(queue_shape(table));
    let rows: Option<Vec<(i64,)>> = tx.fetch_if_quick("count the blocked rows", count).await?;
    Ok(rows.and_then(|rows| Some(rows.first()?.0)))
}
