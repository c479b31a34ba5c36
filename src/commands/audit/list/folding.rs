//! Folds the repairs of one run of `reconcile` into one row. Each is an operation of its own, and
//! together they would bury what people did.

use std::time::Duration;

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::ChangeAction;
use crate::domain::operation::OperationState;
use crate::domain::sort_order::TimeOrder;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::audit::{self, AuditedOperation, OperationFilter};

/// Repairs that are further apart than this belong to different runs.
const MAX_PAUSE_IN_RUN: Duration = Duration::from_secs(5 * 60);

/// A row of the list.
pub struct ListedOperation {
    /// The first of its operations in the list's order.
    pub operation: AuditedOperation,
    /// The number of operations that the row stands for.
    pub count: u64,
    /// The position of the last of them, after which the list continues.
    pub end: (Instant, Uuid),
    /// The type that all its messages have, if that was looked up.
    pub message_type: Option<String>,
}

impl From<AuditedOperation> for ListedOperation {
    fn from(operation: AuditedOperation) -> Self {
        Self {
            end: position(&operation),
            operation,
            count: 1,
            message_type: None,
        }
    }
}

impl ListedOperation {
    fn is_continued_by(&self, next: &AuditedOperation) -> bool {
        let first = &self.operation;
        let (previous_at, next_at) = (self.end.0, next.ran_at());
        let pause = previous_at.max(next_at).since(previous_at.min(next_at));

        is_plain_repair(first)
            && is_plain_repair(next)
            && (first.ran_by(), &first.database_role, &first.service)
                == (next.ran_by(), &next.database_role, &next.service)
            && (&first.argv, &first.reason) == (&next.argv, &next.reason)
            && pause.is_some_and(|pause| pause <= MAX_PAUSE_IN_RUN)
    }
}

/// Whether a job has made this repair, and there is nothing else to say about it.
fn is_plain_repair(operation: &AuditedOperation) -> bool {
    operation.action == ChangeAction::Reconcile.name()
        && operation.state == OperationState::Settled
        && operation.done == operation.matched
        && operation.glass_broken_at.is_none()
}

fn position(operation: &AuditedOperation) -> (Instant, Uuid) {
    (operation.ran_at(), operation.operation_id)
}

/// Like [`audit::list`], with `limit` counting the folded rows.
pub(super) async fn list(
    tx: &mut ReadTx<'_>,
    filter: &OperationFilter,
    order: TimeOrder,
    mut after: Option<(Instant, Uuid)>,
    limit: i64,
) -> Result<Vec<ListedOperation>> {
    let max_rows = usize::try_from(limit).unwrap_or(usize::MAX);
    let mut rows: Vec<ListedOperation> = Vec::new();

    loop {
        let chunk = audit::list(tx, filter, order, after, limit.saturating_add(1)).await?;
        let is_last_chunk = chunk.len() <= max_rows;

        for operation in chunk {
            after = Some(position(&operation));
            let is_full = rows.len() == max_rows;
            match rows.last_mut() {
                Some(row) if row.is_continued_by(&operation) => {
                    row.count += 1;
                    row.end = position(&operation);
                }
                _ if is_full => return Ok(rows),
                _ => rows.push(operation.into()),
            }
        }

        if is_last_chunk {
            return Ok(rows);
        }
    }
}
