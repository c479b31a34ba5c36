//! Remembers what `--notify` has posted (migration 14).

use sqlx::types::Json;

use crate::domain::alert::Posted;
use crate::error::{ExitStatus, Result};
use crate::store::postgres::session::{Access, Store};
use crate::store::postgres::statement::statement;
use crate::store::service::capabilities::older_schema;

queries! {
    // $1 job  $2 the new state; null keeps the old one
    STATE = ["SELECT whizbang_operator.notification_state($1, $2)"];
}

impl Store {
    /// Returns what a job has posted, after storing `posted` if it is given. Fails if nothing could be stored.
    pub async fn notification_state(&mut self, job: &str, posted: Option<&Posted>) -> Result<Posted> {
        let doing = "store the notification state";
        let mut tx = self.begin(None, Access::Write).await?;
        tx.capabilities().require_operator_schema()?;
        let store = statement(STATE).bind(job.to_owned()).bind(posted.cloned().map(Json));
        let (Json(state),) = tx.row(doing, store).await.map_err(|error| match error.status() {
            ExitStatus::Schema => older_schema(),
            _ => error,
        })?;
        tx.control(doing, "COMMIT").await?;
        self.progress().closed();
        Ok(state)
    }
}
