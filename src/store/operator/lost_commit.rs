//! Finds out what became of a change whose COMMIT was not answered.
//!
//! Only the audit record proves a commit. After a failover, the transaction's number belongs to
//! another one.

use std::time::{Duration, Instant};

use uuid::Uuid;

use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::OperationSpec;
use crate::store::postgres::progress::Backend;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    // Whether the transaction's session is working, if it is still open. One that never received
    // the COMMIT is idle. Without `track_activities`, any transaction of that session counts.
    SESSION = ["
        SELECT coalesce(a.state = 'active', false)
        FROM pg_stat_activity AS a
        WHERE a.pid = $pid AND coalesce(a.xact_start = $began, a.backend_xid IS NOT NULL)"];

    // Whether the transaction has recorded the operation, or added to its record.
    IS_RECORDED = ["
        SELECT EXISTS (
                   SELECT FROM whizbang_operator.operations AS o
                   WHERE o.operation_id = $operation AND o.started_at >= $began
               ) OR EXISTS (
                   SELECT FROM whizbang_operator.audit AS a
                   WHERE a.operation_id = $operation AND a.recorded_at >= $began
               )"];
}

const ERROR_CONTEXT: &str = "determine the outcome of the change";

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

/// What became of a transaction whose COMMIT was not answered.
#[derive(Clone, Copy)]
pub enum CommitStatus {
    Committed,
    NotMade,
    /// The session with this pid has received the COMMIT, and is still working on it.
    Committing(i32),
    Unknown,
}

/// Adds what to do while the session `pid` is still committing the operation `id`.
pub fn with_committing_hints(error: Error, pid: i32, id: Uuid) -> Error {
    error
        .hint(format!(
            "don't run the command again while session {pid} is active in pg_stat_activity; it \
             may be waiting for a synchronous standby"
        ))
        .hint(format!(
            "{} can't see the commit until then, and says what happened afterwards",
            command!("operation show {id}")
        ))
}

impl Store {
    /// Reconnects after a failed COMMIT and asks the server whether the transaction committed.
    pub(super) async fn explain_lost_commit(
        &mut self,
        spec: &OperationSpec,
        scope: CommitScope,
        cause: &Error,
    ) -> Error {
        let id = spec.operation_id;
        let audit_show = command!("audit show {id}");

        let lost = |message: &str| Error::new(ExitStatus::Unavailable, message);
        let error = match (self.find_commit_status(PATIENCE).await, scope) {
            (CommitStatus::Committing(pid), _) => {
                return with_committing_hints(lost("the server is still committing"), pid, id);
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
            (CommitStatus::NotMade, _) | (CommitStatus::Unknown, CommitScope::Plan) => {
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

    /// Leaves the connection whose COMMIT is unanswered, and asks on a new one until the transaction
    /// has ended. Returns the last answer once `patience` has run out.
    pub async fn find_commit_status(&mut self, patience: Duration) -> CommitStatus {
        let committing = self.progress().committing();
        self.forget_connection();
        let Some((backend, operation)) = committing else {
            return CommitStatus::Unknown;
        };

        let deadline = Instant::now() + patience;
        loop {
            let status = self.fetch_commit_status(&backend, operation).await;
            let status = status.unwrap_or(CommitStatus::Unknown);
            let has_ended = matches!(status, CommitStatus::Committed | CommitStatus::NotMade);
            if has_ended || Instant::now() >= deadline {
                return status;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn fetch_commit_status(
        &mut self,
        backend: &Backend,
        operation: Uuid,
    ) -> Result<CommitStatus> {
        let began = crate::base::instant::Instant::from_pg_micros(backend.started_at_micros);
        let session = statement(SESSION)
            .param("pid", backend.pid)
            .param("began", began);
        let find_session =
            async |tx: &mut ReadTx<'_>| tx.fetch_optional(ERROR_CONTEXT, session).await;
        match self.read_without_service(find_session).await? {
            Some((true,)) => return Ok(CommitStatus::Committing(backend.pid)),
            Some((false,)) => return Ok(CommitStatus::Unknown),
            None => {}
        }

        // Only a snapshot from after the transaction's end shows that its record is missing.
        self.read_without_service(async |tx| {
            let query = statement(IS_RECORDED)
                .param("operation", operation)
                .param("began", began);
            let is_recorded = tx.capabilities().has_operator_schema()
                && tx.fetch_one::<(bool,)>(ERROR_CONTEXT, query).await?.0;

            Ok(match is_recorded {
                true => CommitStatus::Committed,
                // A standby may not have received it yet.
                false if tx.capabilities().is_standby => CommitStatus::Unknown,
                false => CommitStatus::NotMade,
            })
        })
        .await
    }
}
