//! Finds the parks that no longer do what they were made for (facts §4, §18.5).

use uuid::Uuid;

use crate::domain::diagnosis::RowFacts;
use crate::domain::postponement::PostponementKind;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, decode_ids};
use crate::store::postgres::statement::{Statement, statement, statement_if};
use crate::store::service::streams::fetch_rows_with_context;

queries! {
    SUSPECTS = [include_str!("lost_parks/suspects.sql")];
    AT_INFINITY = [include_str!("lost_parks/at_infinity.sql")];
}

const ERROR_CONTEXT: &str = "check whether the parks still hold";
/// How many rows each search examines.
const MAX_ROWS: i32 = 10_000;

/// The query behind [`find`], for prefetching.
pub fn suspects_query(tx: &ReadTx<'_>) -> Statement {
    statement_if(tx.capabilities().operations_readable, SUSPECTS)
        .param("service", tx.service())
        .param("limit", MAX_ROWS)
}

/// Finds the rows whose park has ended early, or no longer holds their stream. Without
/// `has_parked_rows`, it spares the work tables a scan.
pub async fn find(tx: &mut ReadTx<'_>, has_parked_rows: bool) -> Result<Vec<RowFacts>> {
    let [suspects] = tx.batch(ERROR_CONTEXT, [suspects_query(tx)]).await?;
    let mut ids: Vec<Uuid> = decode_ids(ERROR_CONTEXT, &suspects)?;
    if has_parked_rows && tx.rules().only_failures_hold() {
        ids.extend(find_at_infinity(tx).await?);
    }

    let mut rows = fetch_rows(tx, &ids).await?;
    rows.retain(|facts| facts.lost_park.is_some() || facts.has_weak_park);
    Ok(rows)
}

/// Finds the parks that will no longer hold their streams once the service is upgraded to a release
/// in which only failures do.
pub async fn find_weakened_by_upgrade(tx: &mut ReadTx<'_>) -> Result<Vec<RowFacts>> {
    let ids = find_at_infinity(tx).await?;
    let mut rows = fetch_rows(tx, &ids).await?;
    rows.retain(|facts| facts.wait.postponed_as() != Some(PostponementKind::Stopped));
    Ok(rows)
}

async fn find_at_infinity(tx: &mut ReadTx<'_>) -> Result<Vec<Uuid>> {
    let query = statement(AT_INFINITY).param("limit", MAX_ROWS);
    tx.fetch_ids(ERROR_CONTEXT, query).await
}

/// Returns the readable rows, the oldest first.
async fn fetch_rows(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<RowFacts>> {
    let rows = fetch_rows_with_context(tx, ids, None).await?;
    let mut rows = Vec::from_iter(rows.into_iter().filter_map(|(_, row)| row.into_read()));
    rows.sort_by_key(|facts| (facts.row.created_at, facts.row.message_id));
    Ok(rows)
}
