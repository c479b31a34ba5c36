//! Records who viewed message contents, if the policy requires it.
//!
//! The SQL function `record_look` checks the policy and writes the record, so that views by
//! read-only roles are recorded too.

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;

use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::postgres::statement::statement;

queries! {
    // Records who viewed message contents, if the policy requires it.
    RECORD = ["SELECT whizbang_operator.record_look($view, $message_count) AS recorded"];
}

#[derive(FromRow)]
struct ViewRecorded {
    recorded: bool,
}

impl Store {
    /// Records that `message_count` messages were viewed (`None` if the number is unknown). Fails
    /// with schema (exit code 7) if the policy can't be consulted.
    pub async fn record_view(
        &mut self,
        service: &str,
        spec: &OperationSpec,
        message_count: Option<u64>,
    ) -> Result<()> {
        let result = self
            .record_view_in_transaction(service, spec, message_count)
            .await;
        if result.is_ok() {
            self.progress().mark_closed();
        } else {
            // The failed transaction must not block the reads that follow.
            let _ = self.rollback().await;
        }
        result
    }

    async fn record_view_in_transaction(
        &mut self,
        service: &str,
        spec: &OperationSpec,
        message_count: Option<u64>,
    ) -> Result<()> {
        // `service` is where the message was found. If services share their dead letters, that may
        // not be a service's schema, so prefer the one that the command is about.
        let schema = if self.scope().covers_several() {
            Some(service.to_owned())
        } else {
            self.scope().single_schema()?.map(str::to_owned)
        };
        let tx = self.begin(schema.as_deref(), TxAccess::Write).await?;
        let mut tx = AuditedTx::new(tx, spec, CommitMode::Apply);

        let capabilities = tx.capabilities();
        capabilities.require_audit_log()?;
        if !capabilities.operations_readable {
            return Err(Error::schema(
                "this role is not allowed to read schema 'whizbang_operator'",
            )
            .hint(format!(
                "request the privileges listed by {}",
                command!("migrate grants --role NAME --read-only")
            )));
        }

        let view = if capabilities.service.is_empty() {
            // The database has no service schema, so there is no era either.
            view_json(spec, service, "")
        } else {
            view_json(spec, &capabilities.service, &capabilities.release.name())
        };
        let record = statement(RECORD).param("view", Json(view)).param(
            "message_count",
            message_count.map(|count| i64::try_from(count).unwrap_or(i64::MAX)),
        );
        let ViewRecorded { recorded } = tx.fetch_one("record the payload view", record).await?;

        let end_statement = if recorded { "COMMIT" } else { "ROLLBACK" };
        tx.run_control("record the payload view", end_statement)
            .await
    }
}

/// Describes a view with the column names of `operations`.
fn view_json(spec: &OperationSpec, service: &str, era: &str) -> Value {
    let OperationSpec { actor, .. } = spec;
    json!({
        "operation_id": spec.operation_id,
        "parent_id": actor.parent_operation,
        "service": service,
        "era": era,
        "environment": actor.environment(),
        "actor": actor.name,
        "os_user": actor.os_user,
        "host": actor.host,
        "reason": spec.reason,
        "ticket": spec.ticket,
        "selection": actor.add_second_environment(&spec.selection),
        "argv": spec.argv,
        "tool_version": env!("CARGO_PKG_VERSION"),
    })
}
