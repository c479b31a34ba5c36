//! Finds the changes that other operations have made to rows since a preview or a plan.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::change::{ChangeAction, ItemTarget};
use crate::domain::consent::AuditPosition;
use crate::domain::recorded::Recorded;
use crate::error::Result;
use crate::store::column;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    // The position of the latest record.
    POSITION = ["SELECT h.sequence FROM whizbang_operator.audit_head AS h"];

    LATEST = [include_str!("later_changes/latest.sql")];
}

/// An operation that has changed a row since a preview or a plan.
#[derive(Debug, FromRow)]
pub struct LaterChange {
    /// The index of the row among those that were looked up.
    index: i64,
    operation_id: Uuid,
    action: Recorded<ChangeAction>,
    actor: String,
    /// Whether it came after the preview, and not only after the plan.
    pub is_after_preview: bool,
    /// Whether it is a give-up by someone other than the planner.
    pub is_given_up_by_colleague: bool,
    /// Whether such a person has postponed the row since the plan, in this change or an earlier one.
    /// The postponement may have ended.
    pub was_stopped_by_colleague: bool,
}

impl LaterChange {
    /// Names the actor, the action and the operation.
    pub fn describe(&self) -> String {
        let (actor, action, id) = (&self.actor, &self.action, self.operation_id);
        format!("{actor} ({action}, operation {id})")
    }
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

/// Finds the latest change to the message of each target after the preview or the plan, by the
/// target's index. The changes of `own_operation` don't count.
pub async fn find(
    tx: &mut ReadTx<'_>,
    previewed_at: Option<AuditPosition>,
    plan: Option<Uuid>,
    own_operation: Option<Uuid>,
    targets: &[Option<&ItemTarget>],
) -> Result<BTreeMap<usize, LaterChange>> {
    let query = statement(LATEST)
        .param("preview_position", previewed_at.map(|position| position.0))
        .param("own_operation", own_operation)
        .param("service", tx.service())
        .param(
            "messages",
            column(targets, |&target| Some(target?.message_id)),
        )
        .param(
            "source_tables",
            column(targets, |&target| Some(target?.source_table.to_string())),
        )
        .param(
            "dead_letters",
            column(targets, |&target| target?.dead_letter_id),
        )
        .param("plan", plan);
    let changes: Vec<LaterChange> = tx
        .fetch_all("look for changes by other operations", query)
        .await?;

    Ok(changes
        .into_iter()
        .filter_map(|change| Some((usize::try_from(change.index).ok()?, change)))
        .collect())
}
