//! Detects conditions that distort a session's view of the service: replication lag, row-level
//! security and invalid text.

use std::time::Duration;

use crate::domain::standby::StandbyLag;
use crate::error::{Error, Result};
use crate::store::postgres::failure::is_invalid_text;
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    STANDBY = [include_str!("visibility/standby.sql")];

    // The policy on `items` is our own, and hides only other services.
    FILTERED_TABLES = ["
        SELECT n.nspname || '.' || c.relname AS name
        FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
        WHERE (n.nspname IN ($service::text, 'whizbang_operator')
               OR $shares_public::boolean AND n.nspname = 'public')
          AND c.relrowsecurity AND row_security_active(c.oid)
          AND (n.nspname, c.relname) <> ('whizbang_operator', 'items')
        ORDER BY 1"];

    SQL_ASCII = ["SELECT getdatabaseencoding() = 'SQL_ASCII' AS unchecked"];
    INVALID_TEXT = [include_str!("visibility/invalid_text.sql")], needs: ["wh_dead_letters"];
}

columns!(StandbyLag {
    lag_seconds,
    paused
});

/// The query behind [`fetch_standby_lag`], for batching.
///
/// It is not part of each transaction's probe, because some managed servers refuse its functions.
pub fn standby_queries(tx: &ReadTx<'_>) -> Vec<Statement> {
    if tx.capabilities().is_standby {
        vec![statement(STANDBY)]
    } else {
        Vec::new()
    }
}

/// Measures the replication lag. Returns `None` on a primary.
pub async fn fetch_standby_lag(tx: &mut ReadTx<'_>) -> Result<Option<StandbyLag>> {
    if !tx.capabilities().is_standby {
        return Ok(None);
    }
    tx.fetch_optional("measure the standby's lag", statement(STANDBY))
        .await
}

/// Lists the tables in which row-level security applies to this role.
pub async fn list_row_secured_tables(tx: &mut ReadTx<'_>) -> Result<Vec<String>> {
    let query = statement(FILTERED_TABLES)
        .param("service", tx.service())
        .param("shares_public", tx.capabilities().dead_letters_in_public);
    let tables: Vec<(String,)> = tx.fetch_all("look for row-level security", query).await?;
    Ok(tables.into_iter().map(|(name,)| name).collect())
}

/// Whether the database accepts any bytes as text.
pub async fn is_sql_ascii(tx: &mut ReadTx<'_>) -> Result<bool> {
    let (is_sql_ascii,) = tx
        .fetch_one("read the encoding", statement(SQL_ASCII))
        .await?;
    Ok(is_sql_ascii)
}

/// Identifies some rows of a SQL_ASCII database that are not valid UTF-8. Returns `None` if the
/// search timed out.
pub async fn find_invalid_text(
    tx: &mut ReadTx<'_>,
    timeout: Duration,
) -> Result<Option<Vec<String>>> {
    let rows: Option<Vec<(String,)>> = tx
        .fetch_with_timeout(
            Some(timeout),
            "look for invalid text",
            statement(INVALID_TEXT),
        )
        .await?;
    Ok(rows.map(|rows| rows.into_iter().map(|(name,)| name).collect()))
}

impl Store {
    /// If `error` was caused by invalid text, adds a hint that names the affected rows, which the
    /// server's own error doesn't.
    pub async fn blame_invalid_text(&mut self, error: Error) -> Error {
        const SEARCH_TIMEOUT: Duration = Duration::from_secs(5);

        if !is_invalid_text(&error) {
            return error;
        }

        let search = async |tx: &mut ReadTx<'_>| find_invalid_text(tx, SEARCH_TIMEOUT).await;
        let rows_by_service = self.read_each(search).await.unwrap_or_default();
        let rows: Vec<String> = rows_by_service.into_iter().flatten().flatten().collect();
        if rows.is_empty() {
            return error;
        }

        error
            .hint(format!(
                "these rows have text that is not valid UTF-8: {}",
                rows.join(", ")
            ))
            .hint("correct their text with SQL, or use ids or a filter that leaves them out")
    }
}
