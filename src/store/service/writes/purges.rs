//! Purges finished dead letters, and restores them from the audit log.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::progress::CollectiveProgress;
use super::rows::{self, InsertColumns};
use super::{linked, result_check};
use crate::domain::recorded::Recorded;
use crate::domain::tables::ItemTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::schema::columns;

queries! {
    PURGEABLE = [include_str!("purges/purgeable.sql")], needs: ["wh_dead_letters"];

    // Deletes all dead letters of these streams, and counts them by stream.
    ERASE = ["
        WITH letters AS (
            SELECT d.dead_letter_id, d.stream_id FROM wh_dead_letters AS d
            WHERE d.stream_id = ANY ($streams)
            UNION ALL
            SELECT d.dead_letter_id, d.sent_stream_id FROM streamless_letters AS d
            WHERE d.sent_stream_id = ANY ($streams)
        ), erased AS (
            DELETE FROM wh_dead_letters AS d USING letters
            WHERE d.dead_letter_id = letters.dead_letter_id
            RETURNING letters.stream_id
        )
        SELECT erased.stream_id, count(*) FROM erased GROUP BY erased.stream_id"],
        needs: ["wh_dead_letters"];

    ERASE_OLD_COPIES = ["
        WITH erased AS (
            DELETE FROM public.wh_dead_letters AS d WHERE d.stream_id = ANY ($streams)
            RETURNING d.stream_id
        )
        SELECT erased.stream_id, count(*) FROM erased GROUP BY erased.stream_id"],
        needs: ["public.wh_dead_letters"];

    PURGED = [include_str!("purges/purged.sql")], needs: ["wh_dead_letters"];
}

/// A dead letter as recorded by a purge.
#[derive(Clone, Debug, FromRow)]
pub struct PurgedLetter {
    pub ordinal: i32,
    pub dead_letter_id: Uuid,
    pub source_table: Recorded<ItemTable>,
    pub message_id: Uuid,
    pub stream_id: Option<Uuid>,
    /// Whether the record still has the row.
    pub kept: bool,
    /// Whether it was recovered rather than given up.
    pub recovered: bool,
    /// Whether a dead letter with this id exists now.
    pub there: bool,
    /// Fields of the row that the table has no columns for.
    pub fields: Vec<String>,
    /// The recorded changes to other tables.
    pub side_effects: Option<Value>,
    collective_event: Option<Uuid>,
    /// The progress of that event before the purge, which some stored records lack.
    progress: Option<Json<Vec<Value>>>,
}

/// Deletes the recovered or given-up dead letters among `ids`, except those whose envelope or
/// metadata is JSON null. Returns the deleted ids. Their before-images must already be recorded.
pub async fn purge(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    let query = statement(PURGEABLE).param("ids", ids.to_vec());
    let finished: Vec<Uuid> = tx
        .fetch_ids("check which dead letters are finished", query)
        .await?;
    rows::remove(tx, "delete the dead letters", "wh_dead_letters", finished).await
}

/// Deletes all dead letters of these streams without saving them. Returns their number by stream.
pub async fn erase(tx: &mut AuditedTx<'_>, streams: &[Uuid]) -> Result<BTreeMap<Uuid, i64>> {
    let erase = statement(ERASE).param("streams", streams.to_vec());
    let counts: Vec<(Uuid, i64)> = tx.fetch_all("delete the dead letters", erase).await?;
    Ok(counts.into_iter().collect())
}

/// Like [`erase`], for the old copies in `public`. Deletes nothing if a service uses that table.
pub async fn erase_old_copies(
    tx: &mut AuditedTx<'_>,
    streams: &[Uuid],
) -> Result<BTreeMap<Uuid, i64>> {
    if streams.is_empty() || !tx.capabilities().has_unused_old_dead_letters() {
        return Ok(BTreeMap::new());
    }

    let erase = statement(ERASE_OLD_COPIES).param("streams", streams.to_vec());
    let counts: Vec<(Uuid, i64)> = tx.fetch_all("delete the old copies", erase).await?;
    Ok(counts.into_iter().collect())
}

/// Looks up these dead letters in the audit log of the operation `purge`.
pub async fn fetch_purged(
    tx: &mut ReadTx<'_>,
    purge: Uuid,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, PurgedLetter>> {
    tx.capabilities().require_audit_log()?;

    let service = tx.capabilities().service.clone();
    let query = statement(PURGED)
        .param("purge", purge)
        .param("dead_letters", ids.to_vec())
        .param("service", service);
    let rows: Vec<PurgedLetter> = tx.fetch_all("read the purged dead letters", query).await?;

    Ok(rows
        .into_iter()
        .map(|row| (row.dead_letter_id, row))
        .collect())
}

/// Reinserts purged dead letters, skipping those that exist again, and returns their ids. Fails (1)
/// if a stored row differs from the audit log.
pub async fn restore(
    tx: &mut AuditedTx<'_>,
    purge: Uuid,
    purged: &[&PurgedLetter],
) -> Result<BTreeSet<Uuid>> {
    let messages: Vec<Uuid> = purged.iter().map(|purged| purged.message_id).collect();
    let linked_images = linked::snapshot(tx, &messages).await?;
    let progress = progress_to_restore(tx, purged).await?;

    let ordinals: Vec<i32> = purged.iter().map(|purged| purged.ordinal).collect();
    let columns =
        InsertColumns::Recorded(columns::fetch_image_columns(tx, purge, &ordinals).await?);
    let items = ordinals.iter().map(|&ordinal| (ordinal, json!({})));
    let restored = rows::insert_from_images(tx.capabilities(), "wh_dead_letters", purge, items)
        .insert(tx, "restore the dead letters", "wh_dead_letters", &columns)
        .await?;
    linked::restore(tx, linked_images).await?;
    progress.write(tx).await?;

    let unchanged = purged
        .iter()
        .filter(|letter| restored.contains(&letter.dead_letter_id))
        .map(|letter| (letter.ordinal, json!({})))
        .collect();
    result_check::check_dead_letters(tx, purge, unchanged).await?;
    Ok(restored)
}

/// Computes the progress that the collective events should have after the restore.
///
/// The insert marks the progress as abandoned, even for a recovered dead letter. For a dead letter
/// that was given up, the marks stay unless the purge saved the progress rows.
async fn progress_to_restore(
    tx: &mut ReadTx<'_>,
    purged: &[&PurgedLetter],
) -> Result<CollectiveProgress> {
    let events = purged
        .iter()
        .filter(|letter| letter.recovered || letter.progress.is_some())
        .filter_map(|letter| letter.collective_event);
    let mut progress = CollectiveProgress::default();
    progress.read(tx, events).await?;

    for letter in purged {
        if let (Some(event), Some(saved)) = (letter.collective_event, &letter.progress) {
            progress.add_deleted(event, saved);
        }
    }
    Ok(progress)
}
