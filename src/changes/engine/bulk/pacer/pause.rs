//! Waits between two chunks, where other terminals can see it and a cancellation ends it.

use std::time::{Duration, Instant};

use uuid::Uuid;

use crate::changes::engine::sequel::Sequel;
use crate::domain::operation::OperationWait;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::bulk;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How often to renew the published wait. Readers believe it for 30 seconds.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(10);

pub(super) struct Pause<'w> {
    operation: Uuid,
    /// It goes on during every wait.
    pub sequel: &'w mut dyn Sequel,
    /// What other terminals were last told, and when.
    published: Option<(OperationWait, Instant)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PauseEnd {
    /// It is time to look again at what the operation is waiting for.
    Elapsed,
    /// Somebody has cancelled or finished the operation, or stopped this command.
    OperationEnded,
}

impl<'w> Pause<'w> {
    pub fn new(operation: Uuid, sequel: &'w mut dyn Sequel) -> Self {
        Self {
            operation,
            sequel,
            published: None,
        }
    }

    pub fn is_waiting_for(&self, wait: OperationWait) -> bool {
        self.published
            .is_some_and(|(published, _)| published == wait)
    }

    /// Sleeps for a moment. Every wait of an operation goes through here.
    pub async fn wait(
        &mut self,
        context: &mut Context<'_>,
        wait: OperationWait,
    ) -> Result<PauseEnd> {
        let is_stale = self
            .published
            .is_none_or(|(_, time)| time.elapsed() > RENEWAL_INTERVAL);
        if is_stale || !self.is_waiting_for(wait) {
            self.publish(context, Some(wait)).await?;
        }

        tokio::time::sleep(POLL_INTERVAL).await;
        self.sequel.keep_going(context).await;
        if context.store.progress().is_stop_postponed() {
            return Ok(PauseEnd::OperationEnded);
        }

        let standing = context
            .store
            .read_without_service(async |tx| bulk::fetch_standing(tx, self.operation).await)
            .await?;
        Ok(match standing {
            Some(standing) if standing.state.is_open() => PauseEnd::Elapsed,
            _ => PauseEnd::OperationEnded,
        })
    }

    /// Tells other terminals that the operation is no longer waiting.
    pub async fn end(&mut self, context: &mut Context<'_>) -> Result<()> {
        if self.published.is_some() {
            self.publish(context, None).await?;
        }
        Ok(())
    }

    async fn publish(
        &mut self,
        context: &mut Context<'_>,
        wait: Option<OperationWait>,
    ) -> Result<()> {
        self.published = wait.map(|wait| (wait, Instant::now()));
        match context.store.publish_wait(self.operation, wait).await {
            Err(error) if error.status() == ExitStatus::Unavailable => Err(error),
            // This is only information, so a busy row must not stop the operation.
            _ => Ok(()),
        }
    }
}
