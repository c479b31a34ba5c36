//! Ends what the stopped runs of a runbook have left open.

use sqlx::FromRow;
use uuid::Uuid;

use super::bulk::Attribution;
use crate::domain::change::ChangeAction;
use crate::domain::recorded::Recorded;
use crate::error::Result;
use crate::store::postgres::change::OperationSpec;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    LEFTOVERS = [include_str!("runbooks/leftovers.sql")];
    REQUESTS = [include_str!("runbooks/requests.sql")];
}

/// An open operation that is the run of a runbook, or belongs to one of its steps.
#[derive(FromRow)]
pub struct RunbookLeftover {
    pub operation_id: Uuid,
    action: Recorded<ChangeAction>,
}

/// Lists what one run of a runbook, or else any, has left open.
pub async fn list_leftovers(
    tx: &mut ReadTx<'_>,
    runbook: &str,
    run: Option<Uuid>,
) -> Result<Vec<RunbookLeftover>> {
    tx.capabilities().require_audit_log()?;
    let query = statement(LEFTOVERS)
        .param("service", tx.service())
        .param("runbook", runbook.to_owned())
        .param("run", run);
    tx.fetch_all("look for stopped runs", query).await
}

/// A plan that an earlier run of a step has left waiting for an approver.
#[derive(FromRow)]
pub struct ApprovalRequest {
    #[sqlx(flatten)]
    pub plan: RunbookLeftover,
    pub argv: Vec<String>,
    /// Whether it would park messages until a time that has passed.
    pub has_lapsed: bool,
    /// Whether the same change would still need approval.
    pub needs_approval: bool,
    pub is_approved: bool,
}

pub async fn list_approval_requests(
    tx: &mut ReadTx<'_>,
    runbook: &str,
) -> Result<Vec<ApprovalRequest>> {
    tx.capabilities().require_audit_log()?;
    let query = statement(REQUESTS)
        .param("service", tx.service())
        .param("runbook", runbook.to_owned());
    tx.fetch_all("look for requests for approval", query).await
}

impl Store {
    /// Cancels a leftover, with the actor and reason of `spec`.
    pub async fn cancel_leftover(
        &mut self,
        leftover: &RunbookLeftover,
        spec: &OperationSpec,
        attribution: &Attribution,
    ) -> Result<()> {
        let spec = OperationSpec {
            operation_id: leftover.operation_id,
            action: leftover.action.known().unwrap_or(spec.action),
            ..spec.clone()
        };
        self.cancel_operation(&spec, attribution).await.map(drop)
    }
}
