//! Folds the repeated runs of a job into one row, and likewise the repairs of one run of `reconcile`.
//! Each is an operation of its own, and together they would bury what people did.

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

/// How many operations to read at once, after a first page has turned out to be mostly folded.
const FOLDING_CHUNK: i64 = 1000;

/// A row of the list.
pub struct ListedOperation {
    /// The first of its operations in the list's order.
    pub operation: AuditedOperation,
    /// The number of operations that the row stands for.
    pub count: u64,
    /// The position after which the list continues if this is its last row.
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

/// Finds the row that `next` belongs to. Runs are folded across those of other jobs, but never
/// across anything else.
fn find_row<'r>(
    rows: &'r mut [ListedOperation],
    next: &AuditedOperation,
) -> Option<&'r mut ListedOperation> {
    if !is_ended_run(next) {
        return rows.last_mut().filter(|row| row.is_continued_by(next));
    }

    let is_same_job = |run: &AuditedOperation| {
        (&run.service, &run.selection, &run.state) == (&next.service, &next.selection, &next.state)
            && (&run.actor, &run.database_role) == (&next.actor, &next.database_role)
    };
    let runs = rows.iter_mut().rev();
    runs.take_while(|row| is_ended_run(&row.operation))
        .find(|row| is_same_job(&row.operation))
}

fn is_ended_run(operation: &AuditedOperation) -> bool {
    operation.action.is(ChangeAction::Runbook) && operation.settled_at.is_some()
}

/// Whether a job has made this repair, and there is nothing else to say about it.
fn is_plain_repair(operation: &AuditedOperation) -> bool {
    operation.action.is(ChangeAction::Reconcile)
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
    let mut chunk_size = limit.saturating_add(1);

    loop {
        let chunk = audit::list(tx, filter, order, after, chunk_size).await?;
        let is_last_chunk = (chunk.len() as i64) < chunk_size;

        for operation in chunk {
            let end = position(&operation);
            let is_full = rows.len() == max_rows;
            // The last row may only show that there is another page, which then has what follows it.
            let first_open = if is_full {
                max_rows.saturating_sub(1)
            } else {
                0
            };
            match find_row(&mut rows[first_open..], &operation) {
                Some(row) => row.count += 1,
                None if is_full => return Ok(rows),
                None => rows.push(operation.into()),
            }
            if let Some(last) = rows.last_mut() {
                last.end = end;
            }
            after = Some(end);
        }

        if is_last_chunk {
            return Ok(rows);
        }
        chunk_size = chunk_size.max(FOLDING_CHUNK);
    }
}
