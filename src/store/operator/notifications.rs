//! What monitoring jobs remember between runs (migration 14): the alerts that they have posted, and
//! the acknowledged problems that they have seen clear. Read-only roles can store both.
//!
//! Deleting a row causes one more post, or revives an acknowledgement until it expires.

use std::time::Duration;

use serde_json::Value;
use sqlx::types::Json;
use uuid::Uuid;

use crate::domain::alert::AlertHistory;
use crate::error::Result;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    SAVE = ["SELECT whizbang_operator.notification_state($job, $new_state)"];

    // The first call locks the row, so only one run finds the claim free.
    CLAIM_HISTORY = ["
        WITH stored AS MATERIALIZED (SELECT whizbang_operator.notification_state($job, NULL) AS state)
        SELECT whizbang_operator.notification_state(
            $job,
            state || jsonb_build_object(
                'claimed_until', clock_timestamp() + make_interval(secs => $seconds::float8)))
        FROM stored
        WHERE ((state ->> 'claimed_until')::timestamptz > clock_timestamp()) IS NOT TRUE"];
}

impl Store {
    /// Loads a job's history, and keeps its other runs out until it is saved or `period` has
    /// passed. Returns `None` if another run has it. Fails if it could not be saved either.
    pub async fn claim_alert_history(
        &mut self,
        job: &str,
        period: Duration,
    ) -> Result<Option<AlertHistory>> {
        let query = statement(CLAIM_HISTORY)
            .param("job", job.to_owned())
            .param("seconds", period.as_secs_f64());
        let state = self.write_notification_state(query).await?;
        // An unreadable history only causes one more post.
        Ok(state.map(|state| serde_json::from_value(state).unwrap_or_default()))
    }

    pub async fn save_alert_history(&mut self, job: &str, history: &AlertHistory) -> Result<()> {
        self.save_notification_state(job, Some(history)).await
    }

    /// Records that the problem of an acknowledgement has cleared. `checks/acknowledged.sql` looks
    /// for this row.
    pub async fn mark_acknowledgement_cleared(&mut self, operation: Uuid) -> Result<()> {
        self.save_notification_state(&format!("cleared {operation}"), None)
            .await
    }

    async fn save_notification_state(
        &mut self,
        job: &str,
        history: Option<&AlertHistory>,
    ) -> Result<()> {
        let query = statement(SAVE)
            .param("job", job.to_owned())
            .param("new_state", history.cloned().map(Json));
        self.write_notification_state(query).await.map(drop)
    }

    async fn write_notification_state(&mut self, query: Statement) -> Result<Option<Value>> {
        let mut rows = self
            .write_unaudited("store the notification state", query)
            .await?;
        Ok(rows.pop().map(|(Json(state),)| state))
    }
}
