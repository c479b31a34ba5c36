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
const ROWS: i64 = 10_000;

/// Reads the rows of these streams in one table. In the inbox, only unstored events wait for each
/// other (facts §4).
///
/// Returns `None` if there are too many, or if the query takes over half a second. It can be slow
/// because era C has no index on all rows of an outbox stream.
pub async fn line(
    tx: &mut ReadTx<'_>,
    table: WorkTable,
    of: &[Uuid],
) -> Result<Option<Vec<QueuedRow>>> {
    if of.is_empty() {
        return Ok(Some(Vec::new()));
    }

    let find = match table {
        WorkTable::Outbox => {
            let grouped = tx.capabilities().grouped_rows_block();
            statement(OUTBOX).bind(of.to_vec()).bind(ROWS).bind(grouped)
        }
        WorkTable::Perspective => statement(PERSPECTIVE).bind(of.to_vec()).bind(ROWS),
        WorkTable::Inbox => statement(INBOX).bind(of.to_vec()).bind(ROWS),
    };

    let line: Option<Vec<QueuedRow>> = tx
        .rows_in_time("check for messages waiting behind the rows", find)
        .await?;
    Ok(line.filter(|line| (line.len() as i64) < ROWS))
}

columns!(QueuedRow {
    message_id,
    stream_id,
    perspective_name,
    place,
    waiting,
    blocks,
    until,
    due
});
