//! Finds and prunes old *images*, which are the rows that items saved from before and after their
//! change. Operations, items, totals and the audit chain are kept.
//!
//! Code that reads an item's `before` or `after` must tell the user if they were pruned. Images
//! that an open operation needs are never pruned: see [`find_needed_images`].

use std::collections::BTreeMap;
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement, statement_if};

queries! {
    PRUNABLE_PARTS = [include_str!("retention/parts.sql")];
    NEEDED_IMAGES = [include_str!("retention/needed.sql")];

    // Prunes the row images of parts of operations.
    PRUNE = ["
        SELECT p.operation_id, p.chunk, p.images, p.kept, p.refused
        FROM whizbang_operator.prune_items($operation, make_interval(secs => $min_age_seconds),
                                           $operations::uuid[], $chunks::int[],
                                           $kept_operations::uuid[], $kept_ordinals::int[]) AS p"];

    // How many of an operation's images were pruned, and the time and operation of the latest
    // prune.
    PRUNE_SUMMARY = ["
        SELECT p.pruned_by, p.pruned_at, (sum(p.images) OVER ())::bigint AS images
        FROM whizbang_operator.pruned AS p
        WHERE p.operation_id = $operation AND p.images > 0
        ORDER BY p.pruned_at DESC
        LIMIT 1"];
}

/// A part of an operation: one chunk of it, or all that one transaction did.
pub type PartKey = (Uuid, Option<i32>);

/// A part of an operation that has images of rows.
#[derive(Clone, Debug, FromRow)]
pub struct OperationPart {
    pub operation_id: Uuid,
    /// The chunk, or `None` if the whole operation ran in one transaction.
    pub chunk: Option<i32>,
    /// How many items have images.
    pub images: i64,
    /// Why all images must stay: `kept` (a purge that can still be restored) or `in-use` (by an
    /// open undo or restore).
    pub stays: Option<String>,
}

impl OperationPart {
    pub fn key(&self) -> PartKey {
        (self.operation_id, self.chunk)
    }
}

/// The result of pruning a part.
#[derive(Clone, Debug, FromRow)]
pub struct PrunedPart {
    pub operation_id: Uuid,
    /// How many items have lost their images.
    pub images: i64,
    /// How many items have kept their images.
    pub kept: i64,
    /// Why the part was skipped: `kept`, `in-use`, or `changed` if its items no longer match the
    /// audit record.
    pub refused: Option<String>,
}

/// A summary of the prunes that affected an operation.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct PruneSummary {
    /// The operation that pruned last.
    pub pruned_by: Uuid,
    pub pruned_at: Instant,
    /// How many items have lost their images by now.
    pub images: i64,
}

impl std::fmt::Display for PruneSummary {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "pruned on {} by operation {}",
            self.pruned_at.date_and_time(),
            self.pruned_by
        )
    }
}

/// Lists the parts that still have images, from operations that ended at least `older_than` ago,
/// oldest first.
pub async fn list_prunable_parts(
    tx: &mut ReadTx<'_>,
    service: &str,
    older_than: Duration,
) -> Result<Vec<OperationPart>> {
    tx.capabilities().require_audit_log()?;
    let query = statement(PRUNABLE_PARTS)
        .param("service", service.to_owned())
        .param("min_age_seconds", older_than.as_secs_f64());
    tx.fetch_all("find saved rows to prune", query).await
}

#[derive(FromRow)]
struct NeededImage {
    operation_id: Uuid,
    chunk: Option<i32>,
    ordinal: i32,
}

/// Finds the ordinals of the items whose images are still needed, because their messages are
/// waiting or dead-lettered.
pub async fn find_needed_images(
    tx: &mut ReadTx<'_>,
    parts: &[PartKey],
) -> Result<BTreeMap<PartKey, Vec<i32>>> {
    let (operation_ids, chunks): (Vec<Uuid>, Vec<Option<i32>>) = parts.iter().copied().unzip();
    let query = statement(NEEDED_IMAGES)
        .param("operations", operation_ids)
        .param("chunks", chunks);
    let images: Vec<NeededImage> = tx
        .fetch_all("check which saved rows are still needed", query)
        .await?;

    let mut needed: BTreeMap<PartKey, Vec<i32>> = BTreeMap::new();
    for item in images {
        needed
            .entry((item.operation_id, item.chunk))
            .or_default()
            .push(item.ordinal);
    }
    Ok(needed)
}

/// Prunes these parts, except for needed images, and appends the proof to the audit chain. This
/// locks the chain until the transaction ends.
pub async fn prune(
    tx: &mut AuditedTx<'_>,
    older_than: Duration,
    parts: &[PartKey],
) -> Result<Vec<PrunedPart>> {
    let needed = find_needed_images(tx, parts).await?;
    let keep = needed
        .iter()
        .flat_map(|((operation, _), items)| items.iter().map(|item| (*operation, *item)));
    let (keep_operations, keep_ordinals): (Vec<Uuid>, Vec<i32>) = keep.unzip();

    let (operation_ids, chunks): (Vec<Uuid>, Vec<Option<i32>>) = parts.iter().copied().unzip();
    let prune = statement(PRUNE)
        .param("operation", tx.operation_id())
        .param("min_age_seconds", older_than.as_secs_f64())
        .param("operations", operation_ids)
        .param("chunks", chunks)
        .param("kept_operations", keep_operations)
        .param("kept_ordinals", keep_ordinals);

    tx.fetch_all("prune the saved rows", prune).await
}

/// Summarizes the prunes of an operation. Returns `None` if nothing was pruned, or if our schema
/// predates pruning.
pub async fn fetch_prune_summary(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
) -> Result<Option<PruneSummary>> {
    tx.fetch_optional("check what was pruned", prune_summary_query(tx, operation))
        .await
}

/// The query behind [`fetch_prune_summary`], for prefetching.
pub fn prune_summary_query(tx: &ReadTx<'_>, operation: Uuid) -> Statement {
    statement_if(tx.capabilities().has_audit_log(), PRUNE_SUMMARY).param("operation", operation)
}
