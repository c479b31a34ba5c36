//! Stops a command on a signal or at its timeout, and reports the state of its change.

use std::task::Poll;
use std::time::Duration;

use uuid::Uuid;

use super::signals::{self, StopSwitch};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::operator::lost_commit::{CommitStatus, with_committing_hints};
use crate::store::{Backend, ConnectionProgress, TxPhase, UnfinishedWork};

/// How long to wait for an in-flight COMMIT after Ctrl-C or `--timeout`.
const COMMIT_GRACE: Duration = Duration::from_secs(10);

/// An interrupted command, and the backends that had open transactions.
pub(super) struct Interruption {
    error: Error,
    pub backends: Vec<Backend>,
    /// The operation whose transaction was open when the command was interrupted.
    operation: Option<Uuid>,
    unfinished: Option<UnfinishedWork>,
    pub is_committing: bool,
}

impl Interruption {
    /// Adds the state in which the change was left. `commit` is what became of an unanswered COMMIT.
    pub fn into_error(self, commit: CommitStatus) -> Error {
        let error = self.error;
        match (self.unfinished, self.operation, commit) {
            (_, Some(id), CommitStatus::Committing(pid)) => {
                with_committing_hints(error.hint("the server is still committing"), pid, id)
            }
            (Some(work), ..) => add_unfinished_hints(error, work),
            (None, None, _) => error,
            (None, Some(id), CommitStatus::Committed) => error.hint(format!(
                "the change was committed; run {} to see what was done",
                command!("audit show {id}")
            )),
            (None, Some(id), CommitStatus::Unknown) if self.is_committing => error.hint(format!(
                "the change may or may not have been committed; run {} to check",
                command!("audit show {id}")
            )),
            (None, Some(_), _) => {
                error.hint("the transaction was rolled back, so nothing was changed")
            }
        }
    }
}

/// Runs the command until it finishes, is interrupted or times out.
///
/// An in-flight COMMIT and its report are awaited, because the outcome would otherwise be unknown.
/// The remaining chunks of a bulk operation are not. A repair whose effect has begun may finish,
/// a runbook may record its result, and a replay may end its waves, unless the operator insists with Ctrl-C.
pub(super) async fn run_interruptibly<T>(
    command: impl Future<Output = Result<T>>,
    timeout: Option<Duration>,
    stop_switch: Option<StopSwitch>,
    progress: &ConnectionProgress,
) -> Result<Result<T>, Interruption> {
    tokio::pin!(command);
    let deadline = async {
        match timeout {
            Some(timeout) => tokio::time::sleep(timeout).await,
            None => std::future::pending().await,
        }
    };

    let switched_off = async {
        match stop_switch {
            Some(stop_switch) => stop_switch.wait().await,
            None => std::future::pending().await,
        }
    };
    let interrupted = || Error::new(ExitStatus::Interrupted, "interrupted");

    let error = tokio::select! {
        // Poll the command first, so that Ctrl-C keeps its default action while ids are being typed
        // on standard input.
        biased;
        result = &mut command => return Ok(result),
        () = signals::stop_requested() => interrupted(),
        () = switched_off => interrupted(),
        () = deadline => Error::new(ExitStatus::Timeout, "the command timed out")
            .hint("raise `--timeout` or narrow the query"),
    };

    if let Some(
        UnfinishedWork::RepairInEffect(_) | UnfinishedWork::Runbook(_) | UnfinishedWork::Waves(_),
    ) = progress.unfinished()
    {
        progress.postpone_stop(error.status());
        tokio::select! {
            biased;
            result = &mut command => return Ok(result),
            // Only Ctrl-C counts, because SIGTERM and SIGHUP often arrive twice.
            () = signals::ctrl_c() => (),
        }
    }

    let operation = progress.operation();
    if progress.phase() == TxPhase::Committing {
        // This needs no waker. Only the command changes the progress, and the `select!` below polls
        // this future again each time it has polled the command.
        let between_chunks =
            std::future::poll_fn(|_| match (progress.unfinished(), progress.phase()) {
                (Some(_), TxPhase::Idle | TxPhase::Open) => Poll::Ready(()),
                _ => Poll::Pending,
            });

        tokio::select! {
            biased;
            result = &mut command => return Ok(result),
            () = between_chunks => (),
            () = tokio::time::sleep(COMMIT_GRACE) => (),
        }
    }

    Err(Interruption {
        error,
        operation,
        unfinished: progress.unfinished(),
        is_committing: progress.phase() == TxPhase::Committing,
        backends: progress.backends(),
    })
}

/// Says what becomes of the waves that a replay leaves behind.
pub fn hint_at_waves(error: Error, replay: Uuid) -> Error {
    error.hint(format!(
        "the service sends the remaining waves slowly, and their streams wait for up to 72 minutes, \
         unless you run {} or {}",
        command!("operation resume {replay}"),
        command!("operation cancel {replay}")
    ))
}

/// Says that the end of a wait has left its operation as it is.
pub fn hint_at_watch(error: Error, operation: Uuid) -> Error {
    error.hint(format!(
        "only the wait has ended, so don't repeat the change; go on with {}",
        command!("operation watch {operation}")
    ))
}

/// Adds hints on how to go on with work that is partly committed.
fn add_unfinished_hints(error: Error, work: UnfinishedWork) -> Error {
    match work {
        UnfinishedWork::Items(operation) => add_resume_hints(error, operation),
        UnfinishedWork::Waves(operation) => hint_at_waves(error, operation),
        // The hint of a timeout would have the user repeat the change.
        UnfinishedWork::Watch(operation) => hint_at_watch(error.without_hints(), operation),
        UnfinishedWork::Request(id) => {
            let show = command!("operation show {id}");
            let cancel = command!("operation cancel {id}");
            error
                .hint(format!(
                    "the request stays with the runner; check on it with {show}"
                ))
                .hint(format!("or stop it with {cancel}"))
        }
        UnfinishedWork::Repair(id) => error
            .hint(format!(
                "continue the repair with {}; it won't repeat any work",
                command!("operation resume {id}")
            ))
            .hint(format!(
                "or cancel it with {}",
                command!("operation cancel {id}")
            )),
        UnfinishedWork::RepairInEffect(id) => error.hint(format!(
            "the repair may have taken effect; {} asks the participants, and won't repeat it",
            command!("operation resume {id}")
        )),
        UnfinishedWork::Runbook(id) => error.hint(format!(
            "see what its steps have changed with {}",
            command!("operation show {id}")
        )),
    }
}

/// Adds hints on how to resume or cancel. Chunks are atomic, so a bulk operation continues after
/// the last committed one.
fn add_resume_hints(error: Error, operation: Uuid) -> Error {
    error
        .hint(format!(
            "committed work is kept; resume with {}",
            command!("operation resume {operation}")
        ))
        .hint(format!(
            "or cancel the rest with {}",
            command!("operation cancel {operation}")
        ))
}
