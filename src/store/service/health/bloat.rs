//! Finds the queues that are full of dead rows, and what keeps PostgreSQL from removing those.

use sqlx::FromRow;

use crate::base::instant::Instant;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    QUEUES = [include_str!("bloat/queues.sql")];
    HOLDERS = [include_str!("bloat/holders.sql")];
}

/// Fewer dead rows don't slow down a claim noticeably.
const MIN_DEAD_ROWS: i64 = 10_000;
/// In transactions.
const MIN_STANDBY_LAG: i32 = 10_000;

/// The counts are PostgreSQL's estimates.
#[derive(Debug, FromRow)]
pub struct BloatedQueue {
    pub name: String,
    pub live_count: i64,
    pub dead_count: i64,
    /// Whether most of the dead rows were there before the last vacuum.
    pub has_survived_vacuum: bool,
    pub vacuumed_at: Option<Instant>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, sqlx::Type)]
#[sqlx(type_name = "text", rename_all = "lowercase")]
pub enum HolderKind {
    Session,
    /// A prepared transaction.
    Prepared,
    /// A replication slot.
    Slot,
}

/// Something that may still need dead rows.
#[derive(Debug, FromRow)]
pub struct SnapshotHolder {
    pub kind: HolderKind,
    /// The session's process id, or the name of the transaction or slot.
    pub name: String,
    pub role: Option<String>,
    /// When its transaction began or was prepared, if this role can see that.
    pub since: Option<Instant>,
}

/// Lists the bloated queues, the worst first.
pub async fn list_queues(tx: &mut ReadTx<'_>) -> Result<Vec<BloatedQueue>> {
    let query = statement(QUEUES)
        .param("service", tx.service())
        .param("min_dead_rows", MIN_DEAD_ROWS);
    tx.fetch_all("read the statistics of the queues", query)
        .await
}

/// Lists the holders, the oldest first.
pub async fn list_holders(tx: &mut ReadTx<'_>) -> Result<Vec<SnapshotHolder>> {
    let query = statement(HOLDERS).param("min_standby_lag", MIN_STANDBY_LAG);
    tx.fetch_all("look for old transactions", query).await
}
