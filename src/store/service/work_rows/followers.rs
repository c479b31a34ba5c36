//! Reads a stream's rows in order, to find what waits behind one of them.

use uuid::Uuid;

use crate::domain::followers::QueuedRow;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::statement::statement;

queries! {
    OUTBOX = [include_str!("followers/outbox.sql")];
    INBOX = [include_str!("followers/inbox.sql")];
    PERSPECTIVE = [include_str!("followers/perspective.sql")];
}

/// The maximum number of rows to read.
const MAX_ROWS: i64 = 10_000;

/// Reads the rows of these streams in one table. Inbox rows that wait for no other are left out.
///
/// Returns `None` if there are too many, or if the query takes over half a second. It can be slow
/// because 0.1024.0 has no index on all rows of an outbox stream.
pub async fn fetch_queued_rows(
    tx: &mut ReadTx<'_>,
    table: WorkTable,
    streams: &[Uuid],
) -> Result<Option<Vec<QueuedRow>>> {
    if streams.is_empty() {
        return Ok(Some(Vec::new()));
    }

    let find = match table {
        WorkTable::Outbox => {
            let grouped_rows_block = tx.rules().grouped_rows_block;
            statement(OUTBOX)
                .param("streams", streams.to_vec())
                .param("limit", MAX_ROWS)
                .param("grouped_rows_block", grouped_rows_block)
        }
        WorkTable::Perspective => statement(PERSPECTIVE)
            .param("streams", streams.to_vec())
            .param("limit", MAX_ROWS),
        WorkTable::Inbox => statement(INBOX)
            .param("streams", streams.to_vec())
            .param("limit", MAX_ROWS),
    };

    let rows: Option<Vec<QueuedRow>> = tx
        .fetch_if_quick(
            "check for messages waiting behind the rows",
            find.in_index_order(),
        )
        .await?;
    Ok(rows.filter(|rows| (rows.len() as i64) < MAX_ROWS))
}

columns!(QueuedRow {
    message_id,
    stream_id,
    line,
    place,
    position,
    waiting,
    blocks,
    until,
    due
});
