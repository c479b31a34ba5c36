//! How long the images of rows that operations recorded are kept: finding those that may go, and pruning them. The
//! operations, their items, the totals and the audit stay.
//!
//! Whatever reads `before` or `after` of an item has to say so where they are gone. What is still needed for an open operation is never
//! pruned: see `record/retention/needed.sql`.

use std::collections::BTreeMap;
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::{ReadTx, statement};
use crate::store::service::filters::on_any_dead_letters;

/// A part of an operation: one chunk of it, or all that one transaction did.
pub type PartKey = (Uuid, Option<i32>);

/// A part of an operation that has images of rows.
#[derive(Clone, Debug, FromRow)]
pub struct Part {
    /// The operation.
    pub operation_id: Uuid,
    /// The chunk; `None` where one transaction did it all.
    pub chunk: Option<i32>,
    /// How many items have images.
    pub images: i64,
    /// Why all of them stay: `kept` (a purge that can be restored still), `in-use` (by an open undo or restore).
    pub stays: Option<String>,
}

impl Part {
    /// The part itself.
    pub fn key(&self) -> PartKey {
        (self.operation_id, self.chunk)
    }
}

/// What became of a part.
#[derive(Clone, Debug, FromRow)]
pub struct PrunedPart {
    /// The operation.
    pub operation_id: Uuid,
    /// How many items have lost their images.
    pub images: i64,
    /// How many have kept them.
    pub kept: i64,
    /// Why it stays as it was: `kept`, `in-use`, or `changed` where the items are not what was recorded of them.
    pub refused: Option<String>,
}

/// That images of an operation were pruned.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct Pruned {
    /// The operation that pruned last.
    pub pruned_by: Uuid,
    /// When.
    pub pruned_at: Instant,
    /// How many items have lost their images by now.
    pub images: i64,
}

impl std::fmt::Display for Pruned {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { pruned_by, pruned_at, .. } = self;
        write!(f, "pruned on {} by operation {pruned_by}", pruned_at.rfc3339())
    }
}

/// The parts of operations of the service that ended at least so long ago and have images, the oldest first.
///
/// # Errors
/// Schema (7) without our own schema as this needs it.
pub async fn parts(tx: &mut ReadTx<'_>, older_than: Duration) -> Result<Vec<Part>> {
    tx.capabilities().require_approvals()?;
    let service = tx.capabilities().service.clone();
    let find = statement(sql!("record/retention/parts.sql")).bind(service).bind(older_than.as_secs_f64());
    tx.rows("look for what can be pruned", find).await
}

#[derive(FromRow)]
struct Needed {
    operation_id: Uuid,
    chunk: Option<i32>,
    ordinal: i32,
}

/// Items of these parts whose images something still needs, by their ordinals: their messages wait, or are dead.
///
/// # Errors
/// What the database runs into.
pub async fn needed(tx: &mut ReadTx<'_>, parts: &[PartKey]) -> Result<BTreeMap<PartKey, Vec<i32>>> {
    let sql = on_any_dead_letters!(tx.capabilities().dead_letters(), "record/retention/needed.sql");
    let (ids, chunks): (Vec<Uuid>, Vec<Option<i32>>) = parts.iter().copied().unzip();
    let found: Vec<Needed> =
        tx.rows("look at which images are needed", statement(sql).bind(ids).bind(chunks)).await?;
    let mut needed: BTreeMap<PartKey, Vec<i32>> = BTreeMap::new();
    for item in found {
        needed.entry((item.operation_id, item.chunk)).or_default().push(item.ordinal);
    }
    Ok(needed)
}

/// Prunes these parts but for what is needed, and adds the proof to the chain, whose end is locked from then on.
///
/// # Errors
/// Forbidden (9) for a role that may not; what the database runs into.
pub async fn prune(
    tx: &mut AuditedTx<'_>,
    older_than: Duration,
    parts: &[PartKey],
) -> Result<Vec<PrunedPart>> {
    let needed = needed(tx, parts).await?;
    let keep = needed.iter().flat_map(|((operation, _), items)| items.iter().map(|item| (*operation, *item)));
    let (keep_operations, keep_ordinals): (Vec<Uuid>, Vec<i32>) = keep.unzip();
    let (ids, chunks): (Vec<Uuid>, Vec<Option<i32>>) = parts.iter().copied().unzip();
    let prune = statement(sql!("record/retention/prune.sql"))
        .bind(tx.operation_id())
        .bind(older_than.as_secs_f64())
        .bind(ids)
        .bind(chunks)
        .bind(keep_operations)
        .bind(keep_ordinals);
    tx.rows("prune the images", prune).await
}

/// Whether images of an operation were pruned, and by which operation; `None` also where none can be.
///
/// # Errors
/// What the database runs into.
pub async fn pruned(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Option<Pruned>> {
    if !tx.capabilities().operator_retention {
        return Ok(None);
    }
    tx.optional("look at what was pruned", statement(sql!("record/retention/pruned.sql")).bind(operation))
        .await
}
