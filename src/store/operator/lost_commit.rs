//! Finds out what became of a change whose COMMIT was not answered.

use std::time::{Duration, Instant};

use super::operations::{self, CommitStatus};
use crate::error::{Error, ExitStatus};
use crate::invocation::suggest::command;
use crate::store::postgres::change::OperationSpec;
use crate::store::postgres::session::Store;

/// How long to keep asking. A number of attempts would multiply the waits of a silent server.
const PATIENCE: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How much of an operation a transaction holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CommitScope {
    Change,
    /// Only the plan, which changes nothing yet.
    Plan,
    /// One of several steps. Its outcome says little, so the caller tells how to continue.
    Step,
}

impl Store {
    /// Reconnects after a failed COMMIT and asks the server whether the transaction committed.
    pub(super) async fn explain_lost_commit(
        &mut self,
        spec: &OperationSpec,
        scope: CommitScope,
        cause: &Error,
        xid: &str,
    ) -> Error {
        self.forget_connection();
        let id = spec.operation_id;
        let audit_show = command!("audit show {id}");

        let lost = |message: &str| Error::new(ExitStatus::Unavailable, message);
        let error = match (self.wait_for_commit(xid).await, scope) {
            (CommitStatus::Committing(pid), _) => {
                return lost("the server is still committing")
                    .hint(format!(
                        "don't run the command again while session {pid} is active in \
                         pg_stat_activity; it may be waiting for a synchronous standby"
                    ))
                    .hint(format!(
                        "{} can't see the commit until then, and says what happened afterwards",
                        command!("operation show {id}")
                    ));
            }
            (_, CommitScope::Step) => lost("the connection was lost during the operation"),
            (CommitStatus::Committed, CommitScope::Change) => {
                lost("the connection was lost, but the change was committed")
                    .hint(format!("run {audit_show} to see what was done"))
            }
            (CommitStatus::Committed, CommitScope::Plan) => {
                lost("the connection was lost and only the plan was stored").hint(format!(
                    "no message is changed or held yet; apply the plan with {}",
                    command!("operation apply {id}")
                ))
            }
            (CommitStatus::Aborted, _) | (CommitStatus::Unknown, CommitScope::Plan) => {
                lost("the connection was lost and the change was not made")
                    .hint("run the same command again")
            }
            (CommitStatus::Unknown, CommitScope::Change) => {
                lost("the connection was lost, and the change may or may not have been committed")
                    .hint(format!("when the server is back, check with {audit_show}"))
            }
        };
        error.because(cause.root_cause())
    }

    /// Asks about a transaction until it has ended, or returns the last answer.
    async fn wait_for_commit(&mut self, xid: &str) -> CommitStatus {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let status = self
                .read_without_service(async |tx| operations::fetch_commit_status(tx, xid).await)
                .await
                .unwrap_or(CommitStatus::Unknown);

            let has_ended = matches!(status, CommitStatus::Committed | CommitStatus::Aborted);
            if has_ended || Instant::now() >= deadline {
                return status;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
