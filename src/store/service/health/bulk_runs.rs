//! Reads runs of bulk commands and rebuilds, whose failures leave no dead letter (facts §18.6).

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::error::Result;
use crate::store::postgres::prefetch::OPTIONAL_QUERY_TIMEOUT;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::streams::rebuilds;

queries! {
    TROUBLED = [rebuilds::LATEST, include_str!("bulk_runs/troubled.sql")],
        needs: ["wh_multi_stream_run_streams"];
}

const ERROR_CONTEXT: &str = "check the bulk commands";
const TABLES: [&str; 2] = ["wh_multi_stream_runs", "wh_multi_stream_run_streams"];

/// A run that has failed in some streams, or that hasn't finished within a day.
#[derive(Clone, Debug, FromRow)]
pub struct TroubledRun {
    pub run_id: Uuid,
    /// Set for a `stream rebuild` with streams that need another. It stands for all its runs.
    pub operation_id: Option<Uuid>,
    pub command_type: String,
    pub created_at: Instant,
    pub is_overdue: bool,
    pub failed_count: i64,
    /// One of its failed streams, or else a pending one.
    pub stream_id: Option<Uuid>,
    /// The error of that stream.
    pub error: Option<String>,
}

/// Whether the service has such runs at all.
pub fn are_supported(tx: &ReadTx<'_>) -> bool {
    TABLES
        .iter()
        .all(|table| tx.capabilities().has_table(table))
}

/// Whether the role may read them. If not, the command ends with a warning.
pub fn are_readable(tx: &ReadTx<'_>) -> bool {
    TABLES.iter().all(|table| tx.can_check(table))
}

pub async fn list_troubled(tx: &mut ReadTx<'_>) -> Result<Vec<TroubledRun>> {
    tx.fetch_all(ERROR_CONTEXT, statement(TROUBLED)).await
}

/// Like [`list_troubled`], but returns `None` if that takes too long.
pub async fn list_troubled_if_quick(tx: &mut ReadTx<'_>) -> Result<Option<Vec<TroubledRun>>> {
    tx.fetch_if_quick(ERROR_CONTEXT, statement(TROUBLED)).await
}

/// The query of [`list_troubled_if_quick`], for prefetching.
pub fn quick_query() -> Statement {
    statement(TROUBLED).prefetched_within(OPTIONAL_QUERY_TIMEOUT)
}
