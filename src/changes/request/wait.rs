//! Follows a request and its operation until the runner replies.

use std::time::{Duration, Instant};

use uuid::Uuid;

use super::route::no_runner_error;
use crate::domain::operation::{OperationState, OperationWait};
use crate::domain::request::{RequestState, RunnerReply};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::terminal::{Console, ProgressIndicator};
use crate::session::context::Context;
use crate::store::operator::bulk::{self, OperationStanding};
use crate::store::operator::requests::{self, RequestStatus, RunnerSummary};
use crate::store::{ReadTx, UnfinishedWork};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long to wait for a runner before printing a note about the wait.
const QUIET_PERIOD: Duration = Duration::from_secs(5);
/// How long to wait for a runner to take over a change that has started, as during a rolling
/// restart.
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(30);

/// Like [`for_reply`], and an interruption says that the change goes on.
pub(super) async fn for_change(
    context: &mut Context<'_>,
    request: Uuid,
    operation: Uuid,
    action: &str,
) -> Result<RunnerReply> {
    let progress = context.store.progress();
    progress.set_unfinished(Some(UnfinishedWork::Request(operation)));
    let reply = for_reply(context, request, operation, action).await?;
    progress.set_unfinished(None);
    Ok(reply)
}

/// Shows the progress of a request until the runner replies, or until no reply can come.
pub(super) async fn for_reply(
    context: &mut Context<'_>,
    request: Uuid,
    operation: Uuid,
    action: &str,
) -> Result<RunnerReply> {
    let mut display = ProgressDisplay::start(context.console, action);
    let mut pending = PendingRequest {
        request,
        operation,
        runner_seen_at: Instant::now(),
    };

    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let snapshot = pending.poll(context).await?;
        if let Some(reply) = snapshot.request.outcome {
            return Ok(reply.0);
        }

        display.update(context.console, request, &snapshot);
        pending.check_still_open(context, &snapshot).await?;
        pending.check_runner(context, &snapshot).await?;
    }
}

/// A request and its operation at one poll.
struct RequestSnapshot {
    request: RequestStatus,
    runners: RunnerSummary,
    /// `None` until the runner has recorded the operation.
    operation: Option<OperationStanding>,
}

/// What the requester has been told so far.
struct ProgressDisplay {
    indicator: ProgressIndicator,
    submitted_at: Instant,
    has_announced_queue: bool,
    has_total: bool,
    wait: Option<OperationWait>,
}

impl ProgressDisplay {
    fn start(console: &mut Console, action: &str) -> Self {
        Self {
            indicator: console.start_progress(&format!("{action} on the runner"), None),
            submitted_at: Instant::now(),
            has_announced_queue: false,
            has_total: false,
            wait: None,
        }
    }

    fn update(&mut self, console: &mut Console, request: Uuid, snapshot: &RequestSnapshot) {
        let is_queued = snapshot.request.state == RequestState::Waiting;
        if is_queued && !self.has_announced_queue && self.submitted_at.elapsed() > QUIET_PERIOD {
            self.has_announced_queue = true;
            console.note(&format!("Waiting for a runner to start request {request}."));
        }

        let Some(operation) = &snapshot.operation else {
            return;
        };
        let tally = operation.tally();
        if !self.has_total {
            self.has_total = true;
            self.indicator.begin(tally.matched());
        }
        self.indicator.set_position(tally.matched() - tally.pending);

        if operation.wait != self.wait {
            self.wait = operation.wait;
            self.indicator
                .set_detail(self.wait.map_or("", OperationWait::label));
            if let Some(wait) = self.wait {
                let id = snapshot.request.operation_id;
                console.note(&format!("Operation {id} has begun. {}", wait.describe()));
            }
        }
    }
}

/// A request that was submitted and has no reply yet.
struct PendingRequest {
    request: Uuid,
    operation: Uuid,
    runner_seen_at: Instant,
}

impl PendingRequest {
    async fn poll(&mut self, context: &mut Context<'_>) -> Result<RequestSnapshot> {
        let read = async |tx: &mut ReadTx<'_>| {
            let Some(request) = requests::fetch_status(tx, self.request).await? else {
                return Ok(None);
            };
            Ok(Some(RequestSnapshot {
                runners: requests::fetch_runner_summary(tx).await?,
                operation: bulk::fetch_standing(tx, request.operation_id).await?,
                request,
            }))
        };

        let snapshot = context
            .store
            .read(read)
            .await
            .map_err(|error| error.hint(format!("the runner continues; {}", self.status_hint())))?
            .ok_or_else(|| Error::conflict("the request was deleted").hint(self.status_hint()))?;

        // The runner may have found an open repair to continue.
        if snapshot.request.operation_id != self.operation {
            self.operation = snapshot.request.operation_id;
            let unfinished = UnfinishedWork::Request(self.operation);
            context.store.progress().set_unfinished(Some(unfinished));
        }
        Ok(snapshot)
    }

    /// Fails if the request or its operation has ended without a reply. Withdraws a request that
    /// is overdue.
    async fn check_still_open(
        &self,
        context: &mut Context<'_>,
        snapshot: &RequestSnapshot,
    ) -> Result<()> {
        let operation_state = snapshot.operation.as_ref().map(|found| &found.state);

        // A runner that is at work replies with what was done before the cancellation.
        if operation_state == Some(&OperationState::Cancelled) && !snapshot.request.is_being_run {
            context.store.cancel_request(self.request).await?;
            return Err(Error::conflict("the operation was cancelled").hint(self.status_hint()));
        }

        match (snapshot.request.state, operation_state) {
            (RequestState::Cancelled, None) => Err(Error::conflict(
                "the request was cancelled; nothing was changed",
            )),
            (RequestState::Expired, None) => Err(expired_error()),
            (RequestState::Cancelled | RequestState::Expired, Some(_)) => {
                Err(unavailable_error("no runner finished the request").hint(self.status_hint()))
            }
            _ => {
                // A runner may be claiming an overdue request right now, so only a successful
                // withdrawal proves that it will not run.
                if snapshot.request.is_overdue && context.store.cancel_request(self.request).await?
                {
                    return Err(expired_error());
                }
                Ok(())
            }
        }
    }

    /// Fails if no runner is alive, unless one may still take over a change that has started.
    async fn check_runner(
        &mut self,
        context: &mut Context<'_>,
        snapshot: &RequestSnapshot,
    ) -> Result<()> {
        if snapshot.runners.alive > 0 || snapshot.request.is_being_run {
            self.runner_seen_at = Instant::now();
            return Ok(());
        }

        if context.store.cancel_request(self.request).await? {
            return Err(no_runner_error(&snapshot.runners));
        }
        if self.runner_seen_at.elapsed() > TAKEOVER_TIMEOUT {
            return Err(unavailable_error("the runner stopped during the change")
                .hint("a runner that starts within 10 minutes will continue it")
                .hint(self.status_hint()));
        }
        Ok(())
    }

    fn status_hint(&self) -> String {
        let show = command!("operation show {}", self.operation);
        format!("check on it with {show}")
    }
}

fn unavailable_error(message: &str) -> Error {
    Error::new(ExitStatus::Unavailable, message)
}

fn expired_error() -> Error {
    unavailable_error("the request expired before a runner could execute it; nothing was changed")
        .hint("see the runner's log")
}
