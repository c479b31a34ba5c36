//! Makes changes to one stream take turns, so that each sees what the other did. The service does
//! not take these locks.

use uuid::Uuid;

use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;

queries! {
    LOCK = [include_str!("stream_locks/lock.sql")];
}

/// Keeps other changes from placing messages into these streams, or moving their followers, until
/// this transaction ends.
pub async fn lock(tx: &mut AuditedTx<'_>, streams: &[Uuid]) -> Result<()> {
    if streams.is_empty() {
        return Ok(());
    }
    let lock = statement(LOCK).param("streams", streams.to_vec());
    // This shares the round trip of the next statement, which then reports a timeout as its own.
    tx.enqueue("wait for another change to the stream", lock)
        .await
}

/// Locks the streams of work rows that are about to be locked.
///
/// A change must not wait for another at a row. If that one made the row claimable, this one would
/// get its lock without holding its stream, and a worker would take the followers first.
pub async fn lock_before_rows(
    tx: &mut AuditedTx<'_>,
    rows: impl Iterator<Item = (WorkTable, Option<Uuid>)>,
) -> Result<()> {
    // No inbox row overtakes one that is locked (facts §4).
    let ordered = rows.filter(|(table, _)| *table != WorkTable::Inbox);
    lock(
        tx,
        &Vec::from_iter(ordered.filter_map(|(_, stream)| stream)),
    )
    .await
}
