//! Records who viewed message contents, if the policy requires it. Our schema decides and writes
//! the record (migration 12), so that views by read-only roles are recorded too.

use serde_json::json;
use sqlx::FromRow;
use sqlx::types::Json;

use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::postgres::statement::statement;
use crate::store::service::schema::capabilities::older_schema_error;

queries! {
    // Records who viewed message contents, if the policy requires it.
    // $1 the view, with the column names of `operations`  $2 how many messages (null: unknown)
    RECORD = ["SELECT whizbang_operator.record_look($1, $2) AS recorded"];
}

#[derive(FromRow)]
struct ViewRecorded {
    recorded: bool,
}

impl Store {
    /// Records a view of a number of messages (`None` if unknown), if the policy requires it. Fails
    /// with schema (7) if the policy cannot be consulted.
    pub async fn record_view(
        &mut self,
        service: &str,
        spec: &OperationSpec,
        message_count: Option<u64>,
    ) -> Result<()> {
        let result = self.try_to_record(service, spec, message_count).await;
        if result.is_ok() {
            self.progress().mark_closed();
        } else {
            // The failed transaction must not block the reads that follow.
            let _ = self.rollback().await;
        }
        result
    }

    async fn try_to_record(
        &mut self,
        service: &str,
        spec: &OperationSpec,
        message_count: Option<u64>,
    ) -> Result<()> {
        // With a single service, take its name from the scope. If dead letters are shared,
        // `service` may name another schema.
        let schema = if self.scope().covers_several() {
            Some(service.to_owned())
        } else {
            self.scope().single_schema()?.map(str::to_owned)
        };
        let read = self.begin(schema.as_deref(), TxAccess::Write).await?;
        let mut tx = AuditedTx::new(read, spec, CommitMode::Apply);

        let capabilities = tx.capabilities();
        capabilities.require_operator_schema()?;
        if !capabilities.operations_readable {
            return Err(Error::schema(
                "this role is not allowed to read schema 'whizbang_operator'",
            )
            .hint(format!(
                "request the privileges listed by {}",
                command!("migrate grants --role NAME --read-only")
            )));
        }

        let (service, era) = match capabilities.service.as_str() {
            "" => (service, ""),
            chosen => (chosen, capabilities.era()),
        };
        let OperationSpec { actor, .. } = spec;
        let view = json!({
            "operation_id": spec.operation_id,
            "parent_id": actor.parent_operation,
            "service": service,
            "era": era,
            "environment": actor.environment,
            "actor": actor.name,
            "os_user": actor.os_user,
            "host": actor.host,
            "reason": spec.reason,
            "ticket": spec.ticket,
            "selection": spec.selection,
            "argv": spec.argv,
            "tool_version": env!("CARGO_PKG_VERSION"),
        });

        let record = statement(RECORD)
            .bind(Json(view))
            .bind(message_count.map(|count| i64::try_from(count).unwrap_or(i64::MAX)));
        let ViewRecorded { recorded } = tx
            .fetch_one("record the payload view", record)
            .await
            .map_err(|error| match error.status() {
                ExitStatus::Schema => older_schema_error(),
                _ => error,
            })?;

        let end_statement = if recorded { "COMMIT" } else { "ROLLBACK" };
        tx.run_control("record the payload view", end_statement)
            .await
    }
}
