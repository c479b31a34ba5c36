//! What monitoring jobs remember between runs (migration 14): the alerts that they have posted, and
//! the acknowledged problems that they have seen clear. Read-only roles can store both.
//!
//! Deleting a row causes one more post, or revives an acknowledgement until it expires.

use sqlx::types::Json;
use uuid::Uuid;

use crate::domain::alert::PostedAlerts;
use crate::error::{ExitStatus, Result};
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;
use crate::store::service::schema::capabilities::older_schema_error;

queries! {
    STATE = ["SELECT whizbang_operator.notification_state($job, $new_state)"];
}

impl Store {
    /// Loads the alerts that a job has posted. Fails if the state could not be saved either.
    pub async fn load_notification_state(&mut self, job: &str) -> Result<PostedAlerts> {
        self.update_notification_state(job, None).await
    }

    pub async fn save_notification_state(
        &mut self,
        job: &str,
        posted: &PostedAlerts,
    ) -> Result<()> {
        self.update_notification_state(job, Some(posted))
            .await
            .map(drop)
    }

    /// Records that the problem of an acknowledgement has cleared. `checks/acknowledged.sql` looks
    /// for this row.
    pub async fn mark_acknowledgement_cleared(&mut self, operation: Uuid) -> Result<()> {
        self.update_notification_state(&format!("cleared {operation}"), None)
            .await
            .map(drop)
    }

    /// Stores `posted` if it is given, and returns the current state.
    async fn update_notification_state(
        &mut self,
        job: &str,
        posted: Option<&PostedAlerts>,
    ) -> Result<PostedAlerts> {
        let query = statement(STATE)
            .param("job", job.to_owned())
            .param("new_state", posted.cloned().map(Json));

        match self
            .write_unaudited("store the notification state", query)
            .await
        {
            Ok(mut rows) => Ok(rows.pop().map(|(Json(state),)| state).unwrap_or_default()),
            Err(error) if error.status() == ExitStatus::Schema => Err(older_schema_error()),
            Err(error) => Err(error),
        }
    }
}
