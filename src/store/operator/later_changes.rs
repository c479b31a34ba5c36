//! Finds the changes that other operations have made to rows since a preview or a plan.

use std::collections::{BTreeMap, BTreeSet};

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::change::ItemTarget;
use crate::domain::consent::{AuditPosition, Baseline};
use crate::domain::postponement::{ChangeEffect, PostponementKind};
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    // The position of the latest record.
    POSITION = ["SELECT h.sequence FROM whizbang_operator.audit_head AS h"];

    LATEST = [include_str!("later_changes/latest.sql")];
    POSTPONED_BY_SQL = [include_str!("later_changes/postponed_by_sql.sql")];
}

/// An operation that has changed a row since a [`Baseline`].
#[derive(Debug, FromRow)]
pub struct LaterChange {
    /// The index of the row among those that were looked up.
    index: i64,
    pub operation_id: Uuid,
    pub action: String,
    pub actor: String,
    /// Whether it came after the preview, and not only after the plan.
    pub is_after_preview: bool,
    /// Whether it held, parked or gave up the row, perhaps by undoing a release, and the plan
    /// would override that.
    pub stops_item: bool,
    /// Whether it has the plan's actor and its database role. People may share either of these.
    pub is_by_planner: bool,
}

/// Reads the end of the audit log. Returns `None` if this role has no audit log to read, in which
/// case it can't change anything either.
pub async fn fetch_position(tx: &mut ReadTx<'_>) -> Result<Option<AuditPosition>> {
    if !tx.capabilities().operations_readable {
        return Ok(None);
    }

    let (sequence,): (i64,) = tx
        .fetch_one("read the audit log", statement(POSITION))
        .await?;
    Ok(Some(AuditPosition(sequence)))
}

/// Finds the latest change after `baseline` to the message of each target, by the target's index.
/// The changes of `own_operation` don't count.
pub async fn find(
    tx: &mut ReadTx<'_>,
    baseline: Baseline,
    own_operation: Option<Uuid>,
    targets: &[Option<&ItemTarget>],
) -> Result<BTreeMap<usize, LaterChange>> {
    let query = statement(LATEST)
        .param(
            "preview_position",
            baseline.previewed_at.map(|position| position.0),
        )
        .param("own_operation", own_operation)
        .param("service", tx.service())
        .param(
            "messages",
            column(targets, |&target| Some(target?.message_id)),
        )
        .param(
            "source_tables",
            column(targets, |&target| Some(target?.source_table.clone())),
        )
        .param(
            "dead_letters",
            column(targets, |&target| target?.dead_letter_id),
        )
        .param("plan", baseline.plan);
    let changes: Vec<LaterChange> = tx
        .fetch_all("look for changes by other operations", query)
        .await?;

    Ok(changes
        .into_iter()
        .filter_map(|change| Some((usize::try_from(change.index).ok()?, change)))
        .collect())
}

/// Finds the queued messages that a plan must skip, because they were postponed without an operation
/// after it was stored.
pub async fn find_postponed_by_sql(
    tx: &mut ReadTx<'_>,
    plan: Uuid,
    targets: &[Option<&ItemTarget>],
) -> Result<BTreeSet<Uuid>> {
    let queued = targets
        .iter()
        .flatten()
        .filter(|it| it.dead_letter_id.is_none());
    let messages = Vec::from_iter(queued.map(|target| target.message_id));
    if messages.is_empty() {
        return Ok(BTreeSet::new());
    }

    let kinds = ChangeEffect::Override
        .spared_kinds()
        .map(PostponementKind::name);
    let query = statement(POSTPONED_BY_SQL)
        .param("plan", plan)
        .param("service", tx.service())
        .param("messages", messages)
        .param("spared_kinds", Vec::from_iter(kinds));
    tx.fetch_ids("look for postponed messages", query).await
}
