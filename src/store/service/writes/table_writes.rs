//! Counts the rows that the transaction has written to each table, including those that triggers
//! wrote.

use std::collections::BTreeMap;

use sqlx::FromRow;

use crate::error::Result;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::statement;

queries! {
    TABLE_WRITES = [include_str!("table_writes/table_writes.sql")];
}

/// The tables that our changes are known to write. An undo restores them, or warns about what it
/// can't restore.
const EXPECTED_TABLES: [&str; 20] = [
    "wh_outbox",
    "wh_inbox",
    "wh_inbox_state",
    "wh_perspective_events",
    "wh_dead_letters",
    "wh_message_deduplication",
    "wh_collective_apply_progress",
    "wh_perspective_cursors",
    // Storing an event writes these (facts §20.1).
    "wh_event_store",
    "wh_event_body",
    "wh_event_metadata_staging",
    "wh_stream_digests",
    "wh_unsequenced_digest_changes",
    "wh_stream_lifecycle",
    // A rebuild writes these, and can't be undone.
    "wh_multi_stream_runs",
    "wh_multi_stream_run_streams",
    "wh_perspective_snapshots",
    // The service rebuilds these automatically.
    "wh_active_streams",
    "wh_doorbell_queue",
    "wh_notify_state",
];

/// The write counts of the tables that we don't expect to be written, or `None` if the server
/// doesn't collect them.
///
/// The counts may include earlier transactions of the session, so only differences are meaningful.
pub struct TableWrites(Option<BTreeMap<String, i64>>);

#[derive(FromRow)]
struct TableWriteRow {
    counting: bool,
    name: Option<String>,
    rows: Option<i64>,
}

impl TableWrites {
    pub async fn read(tx: &mut ReadTx<'_>) -> Result<Self> {
        let error_context = "check which tables were written";
        let [rows] = tx.batch(error_context, [statement(TABLE_WRITES)]).await?;
        let counts: Vec<TableWriteRow> = read(error_context, &rows)?;
        if !counts.iter().all(|count| count.counting) {
            return Ok(Self(None));
        }

        let unexpected = counts
            .into_iter()
            .filter_map(|count| count.name.zip(count.rows))
            .filter(|(name, _)| !EXPECTED_TABLES.contains(&name.as_str()))
            .collect();
        Ok(Self(Some(unexpected)))
    }

    /// The unexpected tables that were written since `earlier`, or `None` if that is unknown.
    pub fn tables_written_since(self, earlier: &Self) -> Option<Vec<String>> {
        let now = self.0?;
        let earlier = earlier.0.as_ref()?;
        Some(
            now.into_iter()
                .filter(|(name, rows)| earlier.get(name) != Some(rows))
                .map(|(name, _)| name)
                .collect(),
        )
    }
}
