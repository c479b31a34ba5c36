//! Finds the messages that may be crashing the service.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use crate::domain::crash_loop::{CrashSuspect, CrashSuspects};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    SUSPECTS = [include_str!("crash_loop/suspects.sql")];
}

/// The query behind [`find_suspects`], for prefetching.
pub fn suspects_query() -> Statement {
    statement(SUSPECTS)
}

pub async fn find_suspects(tx: &mut ReadTx<'_>) -> Result<CrashSuspects> {
    let suspects = tx.fetch_all("look for a crash loop", suspects_query());
    Ok(CrashSuspects(suspects.await?))
}

impl FromRow<'_, PgRow> for CrashSuspect {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            table: super::decode_table(row)?,
            message_id: row.try_get("message_id")?,
            name: row.try_get("name")?,
            crash_count: row.try_get("crash_count")?,
            needs_steal: row.try_get("needs_steal")?,
        })
    }
}
