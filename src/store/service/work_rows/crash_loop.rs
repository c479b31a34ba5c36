//! Finds the messages that may be crashing the service.

use std::collections::BTreeSet;

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};

use crate::domain::crash_loop::{CrashSuspect, CrashSuspects};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    SUSPECTS = [include_str!("crash_loop/suspects.sql")];
    JUST_FINISHED = [include_str!("crash_loop/just_finished.sql")], needs: ["wh_dead_letters"];
}

/// The query behind [`find_suspects`], for prefetching.
pub fn suspects_query() -> Statement {
    statement(SUSPECTS)
}

pub async fn find_suspects(tx: &mut ReadTx<'_>) -> Result<CrashSuspects> {
    const ERROR_CONTEXT: &str = "look for a crash loop";

    let queued: Vec<CrashSuspect> = tx.fetch_all(ERROR_CONTEXT, suspects_query()).await?;
    let streams = BTreeSet::from_iter(queued.iter().filter_map(|it| it.stream_id));
    let mut just_finished = Vec::new();
    if !streams.is_empty() {
        let query = statement(JUST_FINISHED).param("streams", Vec::from_iter(streams));
        just_finished = tx.fetch_ids(ERROR_CONTEXT, query).await?;
    }
    Ok(CrashSuspects {
        queued,
        just_finished,
    })
}

impl FromRow<'_, PgRow> for CrashSuspect {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            table: super::decode_table(row)?,
            message_id: row.try_get("message_id")?,
            stream_id: row.try_get("stream_id")?,
            name: row.try_get("name")?,
            crash_count: row.try_get("crash_count")?,
            needs_steal: row.try_get("needs_steal")?,
        })
    }
}
