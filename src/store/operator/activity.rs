//! Counts and lists whizbang's operations on a service, for `watch` and `metrics`.

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::ChangeAction;
use crate::domain::operation::OperationState;
use crate::domain::recorded::Recorded;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    COUNT_OPERATIONS = [include_str!("activity/counts.sql")];

    // The operations on a service that await approval, are planned or are running, latest first.
    LIST_OPEN = ["
        SELECT o.operation_id, o.action, o.state, o.actor, o.started_at,
               o.matched, o.done, o.skipped, o.failed, o.pending
        FROM whizbang_operator.operations AS o
        WHERE o.service = $service AND o.state IN ('awaiting-approval', 'planned', 'running')
          AND o.settled_at IS NULL
        ORDER BY o.started_at DESC, o.operation_id DESC
        LIMIT $limit"];
}

/// Operations with the same action and state, and the totals of their items.
#[derive(Clone, Debug, FromRow)]
pub struct OperationCount {
    pub action: Recorded<ChangeAction>,
    pub state: OperationState,
    pub operations: i64,
    pub done: i64,
    pub skipped: i64,
    pub failed: i64,
}

/// Counts the operations on the service. Returns `None` if the audit log is not readable.
pub async fn count_operations(tx: &mut ReadTx<'_>) -> Result<Option<Vec<OperationCount>>> {
    if !tx.capabilities().operations_readable {
        return Ok(None);
    }

    let service = tx.capabilities().service.clone();
    let query = statement(COUNT_OPERATIONS).param("service", service);
    tx.fetch_all("count the operations", query).await.map(Some)
}

/// An operation that is planned or under way.
#[derive(Clone, Debug, FromRow)]
pub struct OpenOperation {
    pub operation_id: Uuid,
    pub action: Recorded<ChangeAction>,
    pub state: OperationState,
    pub actor: String,
    pub started_at: Instant,
    /// The number of items. The following fields break it down.
    pub matched: i64,
    pub done: i64,
    pub skipped: i64,
    pub failed: i64,
    pub pending: i64,
}

/// Lists planned and running operations, latest first. Returns `None` if the audit log is not
/// readable.
pub async fn list_open_operations(
    tx: &mut ReadTx<'_>,
    limit: i64,
) -> Result<Option<Vec<OpenOperation>>> {
    if !tx.capabilities().operations_readable {
        return Ok(None);
    }

    let service = tx.capabilities().service.clone();
    let query = statement(LIST_OPEN)
        .param("service", service)
        .param("limit", limit);
    tx.fetch_all("read the operations", query).await.map(Some)
}
