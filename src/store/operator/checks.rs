//! Queries that only health checks use, and the acknowledgements of checks.

use serde_json::Value;
use sqlx::FromRow;
use sqlx::postgres::PgRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::ChangeAction;
use crate::domain::operation::OLD_PLAN_AGE;
use crate::domain::recorded::Recorded;
use crate::error::{Error, Result};
use crate::store::postgres::query::{NOTHING, Query};
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement};

queries! {
    // A plan that still needs approval is reported as such.
    OLD_PLANS = ["
        SELECT o.operation_id
        FROM whizbang_operator.operations AS o
        WHERE o.service = $service AND o.settled_at IS NULL AND o.state <> 'running'
          AND o.started_at < now() - make_interval(secs => $min_age_seconds)
          AND whizbang_operator.is_approved(o) IS NOT FALSE
        ORDER BY o.started_at"];
    PARKED_OVERDUE = [include_str!("checks/parked_overdue.sql")];
    PARKED = [include_str!("checks/parked.sql")];
    APPROVALS = [include_str!("checks/approvals.sql")];
    INTERRUPTED = [include_str!("checks/interrupted.sql")];
    ACKNOWLEDGED = [include_str!("checks/acknowledged.sql")];
}

/// Parked rows that are still unclaimed although they are due.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct OverdueRows {
    pub rows: i64,
    /// The earliest due time.
    pub until: Option<Instant>,
    /// The message with that due time.
    pub first: Option<Uuid>,
}

/// Counts the parked rows that are overdue by at least a minute.
pub async fn count_parked_overdue(tx: &mut ReadTx<'_>) -> Result<OverdueRows> {
    require_readable_audit_log(tx)?;
    let query = parked_overdue_query(tx);
    fetch_single_row(tx, "look for parked rows that are overdue", query).await
}

/// The query of [`count_parked_overdue`], for prefetching.
pub fn parked_overdue_query(tx: &ReadTx<'_>) -> Statement {
    service_query(tx, PARKED_OVERDUE)
}

/// An operation whose messages are still parked.
#[derive(FromRow)]
pub struct ParkingOperation {
    pub operation_id: Uuid,
    pub actor: String,
    pub reason: String,
    pub started_at: Instant,
    pub count: i64,
}

/// Lists the operations whose messages are still parked, latest first.
pub async fn list_parking_operations(
    tx: &mut ReadTx<'_>,
    limit: i64,
) -> Result<Vec<ParkingOperation>> {
    require_readable_audit_log(tx)?;
    let query = statement(PARKED)
        .param("service", tx.service())
        .param("limit", limit);
    tx.fetch_all("list the parked messages", query).await
}

/// Operations that await approval, and those that bypassed it within the last day.
#[derive(Clone, Debug, FromRow)]
pub struct ApprovalCounts {
    pub waiting: i64,
    /// When `first_waiting` was planned.
    pub since: Option<Instant>,
    pub first_waiting: Option<Uuid>,
    /// The number of operations that bypassed approval ("broke the glass").
    pub broken: i64,
    /// The latest operation that bypassed approval.
    pub last_broken: Option<Uuid>,
    /// Who planned `last_broken`.
    pub broken_by: Option<String>,
    /// A circuit breaker's pause that needed approval, and hasn't been applied.
    pub requested_pause: Option<Uuid>,
    pub is_pause_approved: bool,
    /// Another job's request that is approved. The job's step waits until someone applies it.
    pub approved_for_job: Option<Uuid>,
}

/// Leaves out `outdated_plans`, which the caller knows can no longer run.
pub async fn count_approvals(
    tx: &mut ReadTx<'_>,
    outdated_plans: Vec<Uuid>,
) -> Result<ApprovalCounts> {
    require_readable_audit_log(tx)?;
    let query = approvals_query(tx, outdated_plans);
    fetch_single_row(tx, "look for approvals", query).await
}

/// The query of [`count_approvals`], for prefetching.
pub fn approvals_query(tx: &ReadTx<'_>, outdated_plans: Vec<Uuid>) -> Statement {
    service_query(tx, APPROVALS).param("outdated_plans", outdated_plans)
}

/// An unfinished bulk operation that no process is working on.
#[derive(Clone, Debug, FromRow)]
pub struct InterruptedOperation {
    pub operation_id: Uuid,
    pub action: Recorded<ChangeAction>,
    pub pending: i64,
    /// When the operation last made progress.
    pub last_at: Instant,
}

/// Lists the interrupted operations. The list is empty if this role may not read the audit log.
pub async fn list_interrupted(tx: &mut ReadTx<'_>) -> Result<Vec<InterruptedOperation>> {
    const ERROR_CONTEXT: &str = "look for interrupted operations";
    let [rows] = tx.batch(ERROR_CONTEXT, [interrupted_query(tx)]).await?;
    read(ERROR_CONTEXT, &rows)
}

/// The query of [`list_interrupted`], for prefetching.
pub fn interrupted_query(tx: &ReadTx<'_>) -> Statement {
    service_query(tx, INTERRUPTED)
}

/// Lists the plans that could have been applied for longer than [`OLD_PLAN_AGE`].
pub async fn list_old_plans(tx: &mut ReadTx<'_>) -> Result<Vec<Uuid>> {
    const ERROR_CONTEXT: &str = "look for old plans";
    let [rows] = tx.batch(ERROR_CONTEXT, [old_plans_query(tx)]).await?;
    let rows: Vec<(Uuid,)> = read(ERROR_CONTEXT, &rows)?;
    Ok(rows.into_iter().map(|(id,)| id).collect())
}

/// The query of [`list_old_plans`], for prefetching.
pub fn old_plans_query(tx: &ReadTx<'_>) -> Statement {
    service_query(tx, OLD_PLANS).param("min_age_seconds", OLD_PLAN_AGE.as_secs().cast_signed())
}

/// Binds the service to `sql`. Returns an empty statement if this role may not read the audit log.
fn service_query(tx: &ReadTx<'_>, sql: Query) -> Statement {
    if tx.capabilities().operations_readable {
        statement(sql).param("service", tx.service())
    } else {
        statement(NOTHING)
    }
}

async fn fetch_single_row<T>(
    tx: &mut ReadTx<'_>,
    error_context: &str,
    query: Statement,
) -> Result<T>
where
    T: for<'r> FromRow<'r, PgRow>,
{
    let [rows] = tx.batch(error_context, [query]).await?;
    read(error_context, &rows)?
        .pop()
        .ok_or_else(|| Error::bug("a query that should return one row returned none"))
}

/// A record that an operator silenced a check.
#[derive(Clone, Debug, FromRow)]
pub struct Acknowledgement {
    pub operation_id: Uuid,
    pub actor: String,
    pub reason: String,
    /// The check and its state at the time.
    #[sqlx(json)]
    pub parameters: Value,
    /// Whether a later run of the check found the problem gone.
    pub has_cleared: bool,
}

/// Fetches the latest acknowledgement of each check, or none if this role may not read the audit
/// log.
pub async fn fetch_acknowledgements(tx: &mut ReadTx<'_>) -> Result<Vec<Acknowledgement>> {
    const ERROR_CONTEXT: &str = "look for acknowledgements";
    let [rows] = tx
        .batch(ERROR_CONTEXT, [acknowledgements_query(tx)])
        .await?;
    read(ERROR_CONTEXT, &rows)
}

/// The query of [`fetch_acknowledgements`], for prefetching.
pub fn acknowledgements_query(tx: &ReadTx<'_>) -> Statement {
    service_query(tx, ACKNOWLEDGED)
}

pub fn require_readable_audit_log(tx: &ReadTx<'_>) -> Result<()> {
    tx.capabilities().require_audit_log()?;
    tx.capabilities().forbid_hidden_audit_log()
}
