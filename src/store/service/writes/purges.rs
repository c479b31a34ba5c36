//! Purging finished dead letters, and bringing them back from the record.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;
use sqlx::FromRow;
use uuid::Uuid;

use super::rows::{self, Columns, Images};
use super::{compared, linked};
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::{ReadTx, statement};
use crate::store::service::columns;

/// What a purge recorded of a dead letter.
#[derive(Clone, Debug, FromRow)]
pub struct Purged {
    /// Its number in the purge.
    pub ordinal: i32,
    /// The dead letter.
    pub dead_letter_id: Uuid,
    /// The table of its message.
    pub source_table: String,
    /// Its message.
    pub message_id: Uuid,
    /// Its stream.
    pub stream_id: Option<Uuid>,
    /// Whether the record still has the row.
    pub kept: bool,
    /// Whether it had been recovered; else it was given up.
    pub recovered: bool,
    /// Whether a dead letter with its id is there now.
    pub there: bool,
    /// Fields of the row that the table has no columns for.
    pub fields: Vec<String>,
}

/// Deletes those of these dead letters that are recovered or given up; gives their ids. Their rows must have been
/// recorded.
pub async fn purge(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    let look = statement(sql!("service/writes/dead_letters/purgeable.sql")).bind(ids.to_vec());
    let finished: Vec<Uuid> = tx.ids("look which dead letters are finished", look).await?;
    rows::remove(tx, "delete the dead letters", "wh_dead_letters", finished).await
}

/// What the operation `purge` of this service purged of these dead letters.
///
/// # Errors
/// Schema (7) without our own schema, or where the service keeps no dead letters.
pub async fn purged(tx: &mut ReadTx<'_>, purge: Uuid, ids: &[Uuid]) -> Result<BTreeMap<Uuid, Purged>> {
    tx.capabilities().require_dead_letters()?;
    tx.capabilities().require_operator_schema()?;
    let service = tx.capabilities().service.clone();
    let look = statement(sql!("service/writes/dead_letters/purged.sql"))
        .bind(purge)
        .bind(ids.to_vec())
        .bind(service);
    let found: Vec<Purged> = tx.rows("look at what was purged", look).await?;
    Ok(found.into_iter().map(|row| (row.dead_letter_id, row)).collect())
}

/// Inserts these dead letters as the operation `purge` recorded them; gives the ids of those that were not there.
///
/// # Errors
/// Failed (1) where one came out otherwise.
pub async fn restore(tx: &mut AuditedTx<'_>, purge: Uuid, purged: &[&Purged]) -> Result<BTreeSet<Uuid>> {
    let messages: Vec<Uuid> = purged.iter().map(|purged| purged.message_id).collect();
    let others = linked::look(tx, &messages).await?;
    let ordinals: Vec<i32> = purged.iter().map(|purged| purged.ordinal).collect();
    let columns = Columns::Recorded(columns::of_images(tx, purge, &ordinals).await?);
    let restored = Images::recorded(purge, ordinals.iter().map(|&ordinal| (ordinal, json!({}))))
        .put_in(tx, "restore the dead letters", "wh_dead_letters", &columns)
        .await?;
    linked::restore(tx, others).await?;
    let came = purged.iter().filter(|purged| restored.contains(&purged.dead_letter_id));
    let as_it_was = came.map(|purged| (purged.ordinal, json!({}))).collect();
    compared::check_dead_letters(tx, purge, as_it_was).await?;
    Ok(restored)
}
