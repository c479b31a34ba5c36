//! The throughput of the tables, for the live view and the metrics.

use sqlx::FromRow;

use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    COUNTERS = [include_str!("throughput/counters.sql")];
}

/// The cumulative inserts and deletes of a table.
#[derive(Clone, Debug, FromRow)]
pub struct TableCounter {
    pub table_name: String,
    pub stored: i64,
    pub taken: i64,
}

/// Reads the server's statistics for the work tables and dead letters.
pub async fn fetch_counters(tx: &mut ReadTx<'_>) -> Result<Vec<TableCounter>> {
    let service = tx.capabilities().service.clone();
    let home = tx.capabilities().dead_letter_schema().to_owned();
    let count = statement(COUNTERS)
        .param("service", service)
        .param("dead_letter_schema", home);
    tx.fetch_all("read the server's counters", count).await
}
