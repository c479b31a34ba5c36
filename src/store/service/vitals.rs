//! What a live view and a monitoring system want to know of a service beside the overview: how fast rows come and go,
//! and which of our operations there are.

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, statement};

/// Operations that do the same and stand at the same point.
#[derive(Clone, Debug, FromRow)]
pub struct OperationCount {
    /// What they do.
    pub action: String,
    /// `planned`, `running`, `settled`, `refused`, `failed` or `cancelled`.
    pub state: String,
    /// How many.
    pub operations: i64,
    /// Their items that were changed.
    pub done: i64,
    /// Their items that were left alone.
    pub skipped: i64,
    /// Their items that could not be changed.
    pub failed: i64,
}

/// Counts the operations on the service; `None` where our records may not be read.
///
/// # Errors
/// What the database runs into.
pub async fn operations(tx: &mut ReadTx<'_>) -> Result<Option<Vec<OperationCount>>> {
    if !tx.capabilities().operations_readable {
        return Ok(None);
    }
    let service = tx.capabilities().service.clone();
    let count = statement(sql!("service/vitals/operations.sql")).bind(service);
    tx.rows("count the operations", count).await.map(Some)
}

/// An operation that is planned or under way.
#[derive(Clone, Debug, FromRow)]
pub struct OpenOperation {
    /// Its id.
    pub operation_id: Uuid,
    /// What it does.
    pub action: String,
    /// `planned` or `running`.
    pub state: String,
    /// Who planned it.
    pub actor: String,
    /// When.
    pub started_at: Instant,
    /// Its items.
    pub matched: i64,
    /// Those changed.
    pub done: i64,
    /// Those left alone.
    pub skipped: i64,
    /// Those that could not be changed.
    pub failed: i64,
    /// Those not looked at yet.
    pub pending: i64,
}

/// The operations on the service that are planned or under way, latest first; `None` where our records may not be read.
///
/// # Errors
/// What the database runs into.
pub async fn open_operations(tx: &mut ReadTx<'_>, limit: i64) -> Result<Option<Vec<OpenOperation>>> {
    if !tx.capabilities().operations_readable {
        return Ok(None);
    }
    let service = tx.capabilities().service.clone();
    let list = statement(sql!("service/vitals/open_operations.sql")).bind(service).bind(limit);
    tx.rows("look at the operations", list).await.map(Some)
}

/// How many rows of a table were ever stored and taken away.
#[derive(Clone, Debug, FromRow)]
pub struct Counter {
    /// The table's name.
    pub table_name: String,
    /// Rows stored.
    pub stored: i64,
    /// Rows taken away.
    pub taken: i64,
}

/// The server's own counts of the rows of the work tables and the dead letters.
///
/// # Errors
/// What the database runs into.
pub async fn counters(tx: &mut ReadTx<'_>) -> Result<Vec<Counter>> {
    let service = tx.capabilities().service.clone();
    let home = tx.capabilities().dead_letter_home().to_owned();
    let count = statement(sql!("service/vitals/counters.sql")).bind(service).bind(home);
    tx.rows("look at the server's counters", count).await
}
