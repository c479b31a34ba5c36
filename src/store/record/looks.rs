//! Looks at what messages say: who saw which, where the policy asks for a record. Our schema decides and writes it (migration 12),
//! so that a role that may only read leaves one as well.

use serde_json::json;
use sqlx::FromRow;
use sqlx::types::Json;

use crate::domain::printed::command;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::change::{AuditedTx, Mode, Request};
use crate::store::postgres::read::statement;
use crate::store::postgres::session::{Access, Store};
use crate::store::service::capabilities::older_schema;

#[derive(FromRow)]
struct Look {
    recorded: bool,
}

impl Store {
    /// Records a look at so many messages of a service (`None`: not known how many) where the policy asks for it.
    ///
    /// # Errors
    /// Schema (7) where our schema cannot be asked, so that it is not known what the policy says; whatever keeps the record from
    /// being written.
    pub async fn record_look(
        &mut self,
        service: &str,
        request: &Request,
        messages: Option<u64>,
    ) -> Result<()> {
        let recorded = self.try_to_record(service, request, messages).await;
        match recorded {
            Ok(()) => self.progress().closed(),
            // What it began must not stand in the way of what is shown.
            Err(_) => drop(self.rollback().await),
        }
        recorded
    }

    async fn try_to_record(&mut self, service: &str, request: &Request, messages: Option<u64>) -> Result<()> {
        // Where the scope is one service, that is the one; dead letters of several may be kept under another name.
        let named = match self.scope().several() {
            true => Some(service.to_owned()),
            false => self.scope().single()?.map(str::to_owned),
        };
        let read = self.begin(named.as_deref(), Access::Write).await?;
        let mut tx = AuditedTx::of(read, request, Mode::Apply);
        let capabilities = tx.capabilities();
        capabilities.require_operator_schema()?;
        if !capabilities.operations_readable {
            return Err(Error::schema("this role may not read schema 'whizbang_operator'").hint(format!(
                "ask for what {} prints",
                command!("migrate grants --role NAME --read-only")
            )));
        }
        let (service, era) = match capabilities.service.as_str() {
            "" => (service, ""),
            chosen => (chosen, capabilities.era()),
        };
        let Request { actor, .. } = request;
        let look = json!({
            "operation_id": request.operation_id,
            "parent_id": actor.within,
            "service": service,
            "era": era,
            "environment": actor.environment,
            "actor": actor.name,
            "os_user": actor.os_user,
            "host": actor.host,
            "reason": request.reason,
            "ticket": request.ticket,
            "selection": request.selection,
            "argv": request.argv,
            "tool_version": env!("CARGO_PKG_VERSION"),
        });
        let record = statement(sql!("record/looks/record.sql"))
            .bind(Json(look))
            .bind(messages.map(|count| i64::try_from(count).unwrap_or(i64::MAX)));
        let look: Look = tx.row("record who looked", record).await.map_err(|error| match error.status() {
            ExitStatus::Schema => older_schema(),
            _ => error,
        })?;
        let end = if look.recorded { "COMMIT" } else { "ROLLBACK" };
        tx.control("record who looked", end).await
    }
}
