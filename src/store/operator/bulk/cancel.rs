//! Cancels an operation. Whoever is applying it notices at the next chunk, or while waiting for it.

use sqlx::types::Json;

use super::STOP;
use super::{Attribution, append_audit, fetch_totals, lock_operation};
use crate::domain::change::ItemTally;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::operator::repairs;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    // Ends an operation and marks its remaining members as cancelled.
    CANCEL = ["
        SELECT whizbang_operator.leave_undone($operation, 'cancelled',
            'the operation was cancelled before it came to this')"];

    // Does the same with its owner's privileges, and writes the audit record.
    CANCEL_AS_REQUESTER = ["
        SELECT whizbang_operator.cancel_operation($operation, $attribution) AS sequence"];
}

impl Store {
    /// Cancels the rest of an operation and returns its totals. Fails with conflict (exit code 6)
    /// if it has already ended, if it is a repair that may have taken effect, or if a chunk
    /// outlasts the lock timeout.
    pub async fn cancel_operation(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
    ) -> Result<ItemTally> {
        let is_requester = self.is_requester().await?;
        if !is_requester {
            self.unreserve(spec, attribution).await?;
        }

        let cancel = async |tx: &mut AuditedTx<'_>| {
            if is_requester {
                cancel_as_requester(tx, attribution).await?;
            } else {
                cancel_directly(tx, spec, attribution).await?;
            }

            fetch_totals(tx, spec.operation_id)
                .await?
                .ok_or_else(|| Error::bug("the operation no longer exists"))
        };
        Ok(self.transact(spec, CommitMode::Apply, cancel).await?)
    }
}

async fn cancel_directly(
    tx: &mut AuditedTx<'_>,
    spec: &OperationSpec,
    attribution: &Attribution,
) -> Result<()> {
    let stop = statement(STOP).param("operation", tx.operation_id());
    tx.execute("wait for chunks in progress", stop).await?;
    lock_operation(tx).await?;
    require_no_effect(tx, spec).await?;

    let cancel = statement(CANCEL).param("operation", tx.operation_id());
    tx.execute("cancel the remaining items", cancel).await?;
    append_audit(tx, attribution).await
}

async fn cancel_as_requester(tx: &mut AuditedTx<'_>, attribution: &Attribution) -> Result<()> {
    tx.has_audit_record = true;
    let cancel = statement(CANCEL_AS_REQUESTER)
        .param("operation", tx.operation_id())
        .param("attribution", Json(attribution.record.clone()));
    tx.execute("cancel the operation", cancel).await.map(drop)
}

/// Fails with conflict (exit code 6) if the operation is a repair that may have taken effect.
pub async fn require_no_effect(tx: &mut ReadTx<'_>, spec: &OperationSpec) -> Result<()> {
    let id = spec.operation_id;
    if !spec.action.is_repair() || !repairs::is_in_effect(tx, id).await? {
        return Ok(());
    }

    let hint = format!(
        "if it isn't running, record its result with {}",
        command!("operation resume {id}")
    );
    Err(
        Error::conflict("the repair may already have taken effect, so it can't be cancelled")
            .hint(hint),
    )
}
