//! Remembers what `--notify` has posted (migration 14).

use sqlx::types::Json;

use crate::domain::alert::PostedAlerts;
use crate::error::{ExitStatus, Result};
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;
use crate::store::service::schema::capabilities::older_schema;

queries! {
    // $1 job  $2 the new state; null keeps the old one
    STATE = ["SELECT whizbang_operator.notification_state($1, $2)"];
}

impl Store {
    /// Returns what a job has posted, after storing `posted` if it is given. Fails if nothing could
    /// be stored.
    pub async fn notification_state(
        &mut self,
        job: &str,
        posted: Option<&PostedAlerts>,
    ) -> Result<PostedAlerts> {
        let store = statement(STATE)
            .bind(job.to_owned())
            .bind(posted.cloned().map(Json));

        match self.unaudited("store the notification state", store).await {
            Ok(mut rows) => Ok(rows.pop().map(|(Json(state),)| state).unwrap_or_default()),
            Err(error) if error.status() == ExitStatus::Schema => Err(older_schema()),
            Err(error) => Err(error),
        }
    }
}
