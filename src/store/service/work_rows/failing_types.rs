//! Finds the messages that a circuit breaker parks.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use crate::domain::change::ItemRow;
use crate::domain::filter::WorkFilter;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::bind_work_filter;
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::fragments::on_work_rows;

queries! {
    ROWS = on_work_rows(include_str!("failing_types/rows.sql"));
}

struct FailingRow(ItemRow);

impl FromRow<'_, PgRow> for FailingRow {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self(ItemRow {
            table: Some(super::decode_table(row)?),
            id: row.try_get("message_id")?,
        }))
    }
}

/// Narrows the `admitted` rows to the types of which at least `min_failures` have just failed, and
/// to the rows that nobody has postponed.
pub(in crate::store) async fn admit(
    tx: &mut ReadTx<'_>,
    filter: &WorkFilter,
    admitted: &AdmittedRows,
    min_failures: u32,
) -> Result<AdmittedRows> {
    tx.capabilities().forbid_hidden_audit_log()?;

    let query = bind_work_filter(ROWS, filter, admitted, tx.now())
        .param("min_failures", i64::from(min_failures));
    let rows: Vec<FailingRow> = tx.fetch_all("find the failing types", query).await?;
    Ok(rows.into_iter().map(|row| row.0).collect())
}
