//! Makes changes to one stream take turns, so that each sees what the other did. The service does
//! not take these locks.

use uuid::Uuid;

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
    tx.execute("wait for another change to the stream", lock)
        .await
        .map(drop)
}
