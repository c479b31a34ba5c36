//! Finds the queued messages that are failing or parked, and those that wait behind them.

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use super::{RowKey, crash_loop};
use crate::base::instant::Instant;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

const QUEUES: &str = include_str!("troubled/queues.sql");

// These are two statements, because some releases have no index by stream.
queries! {
    STREAMS = [QUEUES, "
        SELECT stream_id AS id FROM outbox WHERE trouble IS NOT NULL AND stream_id IS NOT NULL
        UNION SELECT stream_id FROM inbox WHERE trouble IS NOT NULL AND stream_id IS NOT NULL
        UNION SELECT stream_id FROM item WHERE trouble IS NOT NULL"];

    ROWS = [QUEUES, "
        (with_followers(outbox)) UNION ALL (with_followers(inbox)) UNION ALL (with_followers(item))"];
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Trouble {
    Failing,
    Parked,
    Blocked,
}

pub struct TroubledRow {
    pub key: RowKey,
    pub created_at: Instant,
    pub trouble: Trouble,
}

impl FromRow<'_, PgRow> for TroubledRow {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let trouble = row.try_get::<&str, _>("trouble")?.parse::<Trouble>();
        Ok(Self {
            key: RowKey::from_row(row)?,
            created_at: row.try_get("created_at")?,
            trouble: trouble.map_err(|error| sqlx::Error::Decode(error.into()))?,
        })
    }
}

/// Returns all of them, unsorted.
pub async fn list(tx: &mut ReadTx<'_>) -> Result<Vec<TroubledRow>> {
    const ERROR_CONTEXT: &str = "find the messages in trouble";

    let suspects = crash_loop::find_suspects(tx).await?.ids();
    let service = tx.capabilities().service.clone();
    let bind = |query| {
        statement(query)
            .param("service", service.clone())
            .param("suspects", &suspects)
    };

    let streams: Vec<Uuid> = tx.fetch_ids(ERROR_CONTEXT, bind(STREAMS)).await?;
    let mut rows = Vec::new();
    let query = bind(ROWS).param("streams", streams);
    tx.for_each_row(ERROR_CONTEXT, query, |row| rows.push(row))
        .await?;
    Ok(rows)
}
