//! Stops the trial of a dry run before it locks a row that a worker could claim. The worker would
//! skip that row and take those behind it, and a rollback can't [hold](super::stream_holds) them.

use std::fmt;

use uuid::Uuid;

use super::rows;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::query::Query;
use crate::store::postgres::statement::statement;

queries! {
    AMONG_ROWS = ["
        SELECT w.id FROM work AS w
        WHERE w.name = $table AND w.id = ANY ($ids) AND could_be_claimed(w)"];

    // The first test of processed_at lets the planner use the partial indexes on streams.
    AMONG_STREAMS = ["
        SELECT DISTINCT w.stream_id AS id FROM work AS w
        WHERE w.name = $table AND w.stream_id = ANY ($ids) AND w.processed_at IS NULL
          AND could_be_claimed(w)
        ORDER BY w.stream_id"];
}

/// The cause of the error that stops a trial. The transaction is still usable.
#[derive(Debug)]
pub struct ClaimableRows;

impl fmt::Display for ClaimableRows {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a worker could claim the rows")
    }
}

impl std::error::Error for ClaimableRows {}

/// Stops a trial if one of these rows could be claimed.
pub(in crate::store) async fn stop_trial_at_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    ids: &[Uuid],
) -> Result<()> {
    if !is_trial_of_claimable(tx, AMONG_ROWS, table, ids).await? {
        return Ok(());
    }
    rows::require_lock_privilege(tx, "lock the rows", table.wh_name()).await?;
    Err(stopped_error())
}

/// Stops the trial of a replay if any row of these streams could be claimed.
pub async fn stop_trial_at_streams(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    streams: &[Uuid],
) -> Result<()> {
    if !is_trial_of_claimable(tx, AMONG_STREAMS, table, streams).await? {
        return Ok(());
    }
    rows::require_lock_privilege(tx, "lock the dead letters", "wh_dead_letters").await?;
    Err(stopped_error())
}

async fn is_trial_of_claimable(
    tx: &mut AuditedTx<'_>,
    query: Query,
    table: WorkTable,
    ids: &[Uuid],
) -> Result<bool> {
    if !tx.is_dry_run() || ids.is_empty() {
        return Ok(false);
    }
    let find = statement(query)
        .param("table", table.name())
        .param("ids", ids)
        .in_index_order();
    let claimable: Vec<Uuid> = tx.fetch_ids("look for waiting rows", find).await?;
    Ok(!claimable.is_empty())
}

fn stopped_error() -> Error {
    Error::conflict("the trial was stopped").because(ClaimableRows)
}
