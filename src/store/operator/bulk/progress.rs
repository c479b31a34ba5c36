//! Reads the progress and results of bulk operations.

use serde_json::Value;
use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::group_example::GroupExample;
use crate::error::Result;
use crate::store::operator::operations::OperationTotals;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    // The totals of an operation.
    // $1 operation
    TOTALS = ["
        SELECT o.matched, o.done, o.skipped, o.failed, o.pending
        FROM whizbang_operator.operations AS o
        WHERE o.operation_id = $1"];

    RESULTS = [include_str!("progress/results.sql")];
    OPERATION = [include_str!("progress/operation.sql")];
}

pub async fn fetch_totals(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Option<ItemTally>> {
    let query = statement(TOTALS).bind(operation);
    let totals: Option<OperationTotals> = tx.fetch_optional("read the operation", query).await?;
    Ok(totals.map(|totals| totals.tally()))
}

/// The items of an operation that share a result and code.
#[derive(Clone, Debug, FromRow)]
pub struct ResultGroup {
    pub result: String,
    /// The code of the reason why the items were not done.
    pub code: Option<String>,
    pub count: i64,
    /// The message of the first item.
    pub message: Option<String>,
    /// Whether all items are known to have that message.
    pub is_shared: bool,
}

impl ResultGroup {
    pub fn example(&self) -> Option<GroupExample> {
        Some(GroupExample {
            text: self.message.clone()?,
            is_shared: self.is_shared,
        })
    }
}

/// Counts an operation's items by result.
pub async fn fetch_results(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<ResultGroup>> {
    let results = statement(RESULTS).bind(operation);
    tx.fetch_all("read the items", results).await
}

/// An operation with its progress and approval state.
#[derive(Clone, Debug, FromRow)]
pub struct OperationProgress {
    pub action: String,
    /// The service's schema.
    pub service: String,
    /// `awaiting-approval`, `planned`, `running`, `settled`, `refused`, `failed` or `cancelled`.
    pub state: String,
    /// The actor who planned the operation.
    pub actor: String,
    /// The planner's database role.
    pub database_role: String,
    pub reason: String,
    #[sqlx(json)]
    pub selection: Value,
    /// The options of the verb.
    #[sqlx(json)]
    pub parameters: Value,
    /// When the operation was planned.
    pub started_at: Instant,
    /// When and by whom the operation was first applied or, until then, planned.
    pub ran_at: Instant,
    pub ran_by: String,
    /// How many items the plan judged, and how many of these it found ready.
    judged: Option<i64>,
    ready: Option<i64>,
    pub matched: i64,
    done: i64,
    skipped: i64,
    failed: i64,
    pub pending: i64,
    /// A hash of the action, parameters and members.
    pub plan_digest: Option<String>,
    /// When the required approval was bypassed.
    pub glass_broken_at: Option<Instant>,
    /// Whether the operation needs an approval, possibly a renewed one, before it may continue.
    pub awaits: bool,
    /// The approver's decision: `approved` or `rejected`.
    pub decision: Option<String>,
    pub decided_by: Option<String>,
    pub decided_why: Option<String>,
    pub decided_at: Option<Instant>,
}

impl OperationProgress {
    /// Whether work remains.
    pub fn is_open(&self) -> bool {
        matches!(
            self.state.as_str(),
            "awaiting-approval" | "planned" | "running"
        ) && self.pending > 0
    }

    /// The expected number of refused items, extrapolated from those that the plan judged.
    pub fn expected_refusals(&self) -> f64 {
        match (self.judged, self.ready) {
            (Some(judged), Some(ready)) if judged > 0 => {
                self.matched as f64 * (judged - ready) as f64 / judged as f64
            }
            _ => 0.0,
        }
    }

    /// The action, if this version knows it.
    pub fn action(&self) -> Option<ChangeAction> {
        self.action.parse().ok()
    }

    pub fn tally(&self) -> ItemTally {
        let totals = OperationTotals {
            done: self.done,
            skipped: self.skipped,
            failed: self.failed,
            pending: self.pending,
        };
        totals.tally()
    }
}

pub async fn fetch_operation(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Option<OperationProgress>> {
    tx.capabilities().require_approvals()?;
    let query = statement(OPERATION).bind(id);
    tx.fetch_optional("read the operation", query).await
}
