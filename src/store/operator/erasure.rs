//! Finds and deletes what is left of purged streams: their dead letters, and the rows that
//! operations saved.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use crate::error::{ExitStatus, Result};
use crate::store::postgres::catalog::Capabilities;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::messages::rerun::PURGE_MARKERS;

queries! {
    LEFTOVERS = [include_str!("erasure/leftovers.sql")],
        needs: ["wh_stream_purge_markers", "wh_dead_letters"];

    OLD_COPIES = ["
        SELECT d.dead_letter_id FROM old_dead_letters AS d
        JOIN wh_stream_purge_markers AS p ON p.stream_id = d.stream_id AND p.perspective_name = '*'
        WHERE $streams::uuid[] IS NULL OR d.stream_id = ANY ($streams)
        ORDER BY d.dead_letter_id"],
        needs: ["wh_stream_purge_markers"];

    // Deletes the saved rows of purged streams.
    ERASE = ["
        SELECT e.stream_id, e.images
        FROM whizbang_operator.erase_items($operation, $streams::uuid[]) AS e"];
}

/// The amount of data that remains of a purged stream.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct StreamLeftovers {
    pub stream_id: Uuid,
    pub dead_letters: i64,
    /// The number of audit log items that hold a copy of a row.
    pub saved_rows: i64,
    /// The number of its dead letters in `public`, where an upgrade from 0.962.0 has left them.
    pub old_copies: i64,
}

impl StreamLeftovers {
    /// Whether an erasure would delete anything. A table that another service uses isn't touched.
    pub fn can_be_erased(&self, capabilities: &Capabilities) -> bool {
        self.dead_letters + self.saved_rows > 0
            || (self.old_copies > 0 && capabilities.has_unused_old_dead_letters())
    }
}

/// Whether the service marks the streams that it has purged, and the role can read that.
pub fn can_find_purged_streams(tx: &ReadTx<'_>) -> bool {
    tx.can_check(PURGE_MARKERS)
}

/// Counts the remaining data of each purged stream among `streams`. If `streams` is `None`, finds
/// all purged streams that have any.
pub async fn count_leftovers(
    tx: &mut ReadTx<'_>,
    streams: Option<&[Uuid]>,
) -> Result<Vec<StreamLeftovers>> {
    if !tx.capabilities().has_table(PURGE_MARKERS) {
        return Ok(Vec::new());
    }

    let query = statement(LEFTOVERS)
        .param("streams", streams.map(<[Uuid]>::to_vec))
        .param("service", tx.service());
    tx.fetch_all("find the remaining data of purged streams", query)
        .await
}

/// Lists the old copies of purged streams that can't be erased, because other services use their
/// table. `None` stands for all purged streams.
pub async fn list_kept_copies(tx: &mut ReadTx<'_>, streams: Option<&[Uuid]>) -> Result<Vec<Uuid>> {
    let capabilities = tx.capabilities();
    if capabilities.users_of_old_dead_letters.is_empty() || !capabilities.has_table(PURGE_MARKERS) {
        return Ok(Vec::new());
    }

    let query = statement(OLD_COPIES).param("streams", streams.map(<[Uuid]>::to_vec));
    let rows: Vec<(Uuid,)> = tx
        .fetch_all("find old copies of dead letters", query)
        .await?;
    Ok(rows.into_iter().map(|(id,)| id).collect())
}

/// Deletes the saved rows of these streams, and returns their number by stream. This locks the
/// audit chain until the transaction ends.
pub async fn erase_saved_rows(
    tx: &mut AuditedTx<'_>,
    streams: &[Uuid],
) -> Result<BTreeMap<Uuid, i64>> {
    let erase = statement(ERASE)
        .param("operation", tx.operation_id())
        .param("streams", streams.to_vec());
    let erased = tx
        .fetch_all::<(Uuid, i64)>("delete the saved rows", erase)
        .await
        .map_err(|error| match error.status() {
            ExitStatus::Forbidden => error.hint(
                "the owner of schema whizbang_operator needs USAGE on the service's schema, and \
                 SELECT on its wh_stream_purge_markers",
            ),
            _ => error,
        })?;

    Ok(erased.into_iter().collect())
}
