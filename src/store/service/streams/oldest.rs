//! Finds the message that has been due for longest, whether or not an instance holds it.

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::fragments::{UNPROCESSED_INBOX, UNPROCESSED_PERSPECTIVE};
use crate::store::service::work_rows::overview::RecentReturns;

queries! {
    OLDEST_OUTBOX = [include_str!("oldest/oldest_outbox.sql")];
    OLDEST_INBOX = [UNPROCESSED_INBOX, OLDEST_DUE];
    OLDEST_PERSPECTIVE = [UNPROCESSED_PERSPECTIVE, OLDEST_DUE];
}

const OLDEST_DUE: &str = include_str!("oldest/oldest_due.sql");

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, FromRow)]
pub struct OldestWaiting {
    pub since: Instant,
    pub message_id: Uuid,
}

/// Finds the oldest waiting message in these tables, or in all of them if `tables` is empty. Idle
/// work that is not late yet is chosen only if nothing else waits.
pub async fn find_oldest(
    tx: &mut ReadTx<'_>,
    tables: &[WorkTable],
) -> Result<Option<OldestWaiting>> {
    let returns = RecentReturns::fetch(tx).await?;
    for include_idle in [false, true] {
        let mut oldest_by_table: Vec<OldestWaiting> = Vec::new();
        for table in WorkTable::ALL {
            if !tables.is_empty() && !tables.contains(&table) {
                continue;
            }

            let query = match table {
                WorkTable::Outbox => statement(OLDEST_OUTBOX),
                WorkTable::Inbox => statement(OLDEST_INBOX).param("include_idle", include_idle),
                WorkTable::Perspective => {
                    statement(OLDEST_PERSPECTIVE).param("include_idle", include_idle)
                }
            };
            let rows: Vec<OldestWaiting> = tx
                .fetch_all("find the oldest waiting message", query)
                .await?;
            for oldest in rows {
                let mut corrected = None;
                if returns.may_shorten(oldest.since, tx.now()) {
                    corrected = returns.find_oldest(tx, table).await?;
                }
                oldest_by_table.push(corrected.unwrap_or(oldest));
            }
        }

        if let Some(oldest) = oldest_by_table.into_iter().min() {
            return Ok(Some(oldest));
        }
    }
    Ok(None)
}
