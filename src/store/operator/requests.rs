//! Stores requests and runners. The audit log records only the resulting operations, and the
//! requests that were refused.

use std::time::Duration;

use sqlx::FromRow;
use sqlx::postgres::PgRow;
use sqlx::types::Json;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::request::{RequestState, RunnerReply, RunnerSubmission};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::postgres::statement::{Statement, statement};

queries! {
    POLL = [include_str!("requests/poll.sql")];

    SUBMIT = ["SELECT whizbang_operator.submit_request($service, $command)"];

    CANCEL = ["SELECT whizbang_operator.cancel_request($request)"];

    // Points a request at the existing operation that it continues, unless it was withdrawn.
    LINK = ["
        UPDATE whizbang_operator.requests AS q SET operation_id = $operation
        WHERE q.request_id = $request AND q.state = 'running'
        RETURNING q.request_id"];

    // Returns a runner's requests to the queue, for as long as a takeover would be possible.
    HAND_BACK = ["
        UPDATE whizbang_operator.requests AS q
        SET state = 'waiting', expires_at = now() + interval '10 minutes'
        WHERE q.runner_id = $runner AND q.state = 'running'
          AND q.request_id <> ALL ($kept_requests::uuid[])
        RETURNING q.request_id"];

    // Stores the reply, unless the request was cancelled or taken over.
    FINISH = ["
        UPDATE whizbang_operator.requests AS q SET state = 'finished', command = NULL,
            outcome = $reply
        WHERE q.request_id = $request AND q.runner_id = $runner AND q.state = 'running'
        RETURNING q.request_id"];

    RETIRE = ["
        UPDATE whizbang_operator.runners AS r SET expected_until = now()
        WHERE r.runner_id = $runner
        RETURNING r.runner_id"];

    // Forgets old requests and runners. The runner that calls this has just registered, so one
    // always remains. It also replaces the earlier runs from cron, which counted as alive until
    // their next run. The runner with the strictest environment stays, because the others adopt it.
    FORGET = ["
        WITH superseded AS (
            UPDATE whizbang_operator.runners AS r SET expected_until = now()
            WHERE r.service = $service AND r.seen_at < now() - interval '10 seconds'
              AND r.expected_until > now()
        ), forgotten AS (
            DELETE FROM whizbang_operator.requests AS q
            WHERE q.service = $service AND q.state NOT IN ('waiting', 'running')
              AND q.submitted_at < now() - interval '7 days'
        )
        DELETE FROM whizbang_operator.runners AS r
        WHERE r.service = $service AND r.expected_until < now() - interval '1 hour'
          AND r.runner_id IS DISTINCT FROM (
              SELECT kept.runner_id FROM whizbang_operator.runners AS kept
              WHERE kept.service = $service AND kept.environment IS NOT NULL
              ORDER BY kept.environment = 'production' DESC, kept.seen_at DESC
              LIMIT 1)
        RETURNING r.runner_id"];

    // A service's runners, and the requests that none has started although it had a few seconds.
    RUNNERS = ["
        SELECT count(*) FILTER (WHERE r.expected_until > now() AND r.problem IS NULL) AS alive,
               min(r.problem) FILTER (WHERE r.expected_until > now()) AS problem,
               max(r.seen_at) AS seen_at,
               (array_agg(r.environment ORDER BY r.environment = 'production' DESC NULLS LAST,
                                                 r.seen_at DESC))[1] AS environment,
               (SELECT count(*) FROM whizbang_operator.requests AS q
                WHERE q.service = $service AND q.state = 'waiting'
                  AND q.submitted_at < now() - interval '5 seconds' AND q.expires_at > now()
               ) AS waiting
        FROM whizbang_operator.runners AS r
        WHERE r.service = $service"];

    STATUS = ["
        SELECT q.state, q.request_id, q.operation_id, q.runner_id, q.outcome,
               q.state = 'waiting' AND q.expires_at < now() AS is_overdue,
               q.state = 'running' AND EXISTS (
                   SELECT FROM whizbang_operator.runners AS r
                   WHERE r.runner_id = q.runner_id AND is_runner_working(r)
               ) AS is_being_run
        FROM whizbang_operator.requests AS q
        WHERE q.request_id = $request"];
}

/// The state of a service's runners and of the requests that wait for them.
#[derive(Clone, Debug, Default, FromRow)]
pub struct RunnerSummary {
    /// How many runners accept requests.
    pub alive: i64,
    /// Why a runner that is still running accepts none.
    pub problem: Option<String>,
    /// `None` if no runner has ever registered.
    pub seen_at: Option<Instant>,
    /// `production` if any runner has that environment, and otherwise the latest one.
    pub environment: Option<String>,
    pub waiting: i64,
}

impl RunnerSummary {
    /// Describes the runners, as in `2 runners are alive, 1 request is waiting`.
    pub fn describe(&self, now: Instant) -> String {
        let mut runners = match (self.alive, self.seen_at, &self.problem) {
            (_, None, _) => "no runner has registered".to_owned(),
            (0, _, Some(problem)) => format!("the runner accepts no requests ({problem})"),
            (0, Some(at), None) => format!("no runner is alive (last seen {})", at.ago(now)),
            (alive, ..) => counted(alive, "runner is alive", "runners are alive"),
        };
        if let (1.., Some(problem)) = (self.alive, &self.problem) {
            runners.push_str(&format!(", another accepts no requests ({problem})"));
        }

        if self.waiting == 0 {
            return runners;
        }
        let waiting = counted(self.waiting, "request is waiting", "requests are waiting");
        format!("{runners}, {waiting}")
    }
}

#[derive(FromRow)]
pub struct RequestStatus {
    pub state: RequestState,
    request_id: Uuid,
    /// The operation that the request starts or continues.
    pub operation_id: Uuid,
    /// The runner that claimed it last.
    pub runner_id: Option<Uuid>,
    /// Whether the request is still waiting after its expiry time.
    pub is_overdue: bool,
    /// Whether a runner that is alive has claimed it.
    pub is_being_run: bool,
    pub outcome: Option<Json<RunnerReply>>,
}

impl RequestStatus {
    /// Explains why no operation has the request's id.
    pub fn describe(&self) -> String {
        let error = self.outcome.as_ref().and_then(|reply| reply.error.clone());
        match self.state {
            _ if self.operation_id != self.request_id => {
                format!("it acts on operation {}", self.operation_id)
            }
            RequestState::Waiting if !self.is_overdue => "it is waiting for a runner".to_owned(),
            RequestState::Waiting | RequestState::Expired => "it expired".to_owned(),
            RequestState::Running => "a runner is starting it".to_owned(),
            RequestState::Cancelled => "it was cancelled".to_owned(),
            RequestState::Finished => {
                error.unwrap_or_else(|| "it had nothing to change".to_owned())
            }
        }
    }
}

pub struct RunnerRegistration {
    pub id: Uuid,
    pub service: String,
    pub host: String,
    pub environment: Option<String>,
    /// How long the runner counts as alive after each heartbeat.
    pub lifetime: Duration,
    /// Why the runner accepts no requests.
    pub problem: Option<String>,
}

/// A request that a runner has claimed.
#[derive(FromRow)]
pub struct ClaimedRequest {
    pub request_id: Uuid,
    /// The operation that the request starts or continues.
    pub operation_id: Uuid,
    pub database_role: String,
    /// How many times the request has been claimed, including this time.
    pub attempts: i32,
    /// The command as unparsed JSON, because the requester may have sent anything.
    pub command: String,
}

/// The query of [`fetch_runner_summary`], for prefetching.
pub fn runners_query(tx: &ReadTx<'_>) -> Statement {
    if tx.capabilities().requests_readable {
        statement(RUNNERS).param("service", tx.service())
    } else {
        statement(NOTHING)
    }
}

/// Summarizes the service's runners. If the role may not read them, there are none.
pub async fn fetch_runner_summary(tx: &mut ReadTx<'_>) -> Result<RunnerSummary> {
    let query = runners_query(tx);
    let runners = tx.fetch_optional("look for runners", query).await?;
    Ok(runners.unwrap_or_default())
}

pub async fn fetch_status(tx: &mut ReadTx<'_>, request: Uuid) -> Result<Option<RequestStatus>> {
    if !tx.capabilities().requests_readable {
        return Ok(None);
    }
    tx.fetch_optional(
        "read the request",
        statement(STATUS).param("request", request),
    )
    .await
}

impl Store {
    /// Submits a request for a runner. Returns its id, or `None` if no runner is alive.
    pub async fn submit_request(
        &mut self,
        service: &str,
        submission: RunnerSubmission,
    ) -> Result<Option<Uuid>> {
        const SUBMITTING: &str = "submit the request";

        let submit = statement(SUBMIT)
            .param("service", service.to_owned())
            .param("command", Json(submission));
        let mut id = None;
        let write = async |tx: &mut ReadTx<'_>| {
            (id,) = tx.fetch_one(SUBMITTING, submit).await?;
            Ok(())
        };

        match (self.transact_unaudited(SUBMITTING, write).await, id) {
            (Ok(()), id) => Ok(id),
            // Only the COMMIT is left to fail once there is an id.
            (Err(error), Some(id)) if error.status() == ExitStatus::Unavailable => {
                let message =
                    "the connection was lost, and a runner may or may not have the request";
                let show = command!("operation show {id}");
                Err(Error::new(ExitStatus::Unavailable, message)
                    .hint(format!(
                        "before you run the command again, check with {show}"
                    ))
                    .because(error.root_cause()))
            }
            (Err(error), _) => Err(error),
        }
    }

    /// Cancels a request. Returns true if it has changed nothing, and now never will.
    pub async fn cancel_request(&mut self, request: Uuid) -> Result<bool> {
        let cancel = statement(CANCEL).param("request", request);
        let rows: Vec<(bool,)> = self.write_unaudited("cancel the request", cancel).await?;
        Ok(rows == [(true,)])
    }

    /// Records that a request continues `operation`. Fails with conflict (exit code 6) if the
    /// request was withdrawn.
    pub async fn link_request(&mut self, request: Uuid, operation: Uuid) -> Result<()> {
        let link = statement(LINK)
            .param("request", request)
            .param("operation", operation);
        let linked: Vec<(Uuid,)> = self.write_unaudited("update the request", link).await?;
        if linked.is_empty() {
            return Err(Error::conflict("the request was cancelled"));
        }
        Ok(())
    }

    /// Leaves a runner's requests to other runners, apart from `running_ids`.
    pub async fn hand_back_requests(&mut self, runner: Uuid, running_ids: Vec<Uuid>) -> Result<()> {
        let hand_back = statement(HAND_BACK)
            .param("runner", runner)
            .param("kept_requests", running_ids);
        self.write_unaudited::<(Uuid,)>("hand back the requests", hand_back)
            .await
            .map(drop)
    }

    /// Renews the runner's heartbeat, and claims up to `capacity` requests besides `running_ids`.
    pub async fn poll_requests(
        &mut self,
        runner: &RunnerRegistration,
        running_ids: Vec<Uuid>,
        capacity: usize,
    ) -> Result<Vec<ClaimedRequest>> {
        let poll = statement(POLL)
            .param("runner", runner.id)
            .param("service", runner.service.clone())
            .param("host", runner.host.clone())
            .param("environment", runner.environment.clone())
            .param(
                "lifetime_seconds",
                i32::try_from(runner.lifetime.as_secs()).unwrap_or(i32::MAX),
            )
            .param("running_requests", running_ids)
            .param("capacity", i32::try_from(capacity).unwrap_or_default())
            .param("problem", runner.problem.clone());
        self.write_unaudited("poll for requests", poll).await
    }

    pub async fn finish_request(
        &mut self,
        request: Uuid,
        runner: Uuid,
        reply: RunnerReply,
    ) -> Result<()> {
        let finish = statement(FINISH)
            .param("request", request)
            .param("runner", runner)
            .param("reply", Json(reply));
        self.write_unaudited::<(Uuid,)>("store the reply", finish)
            .await
            .map(drop)
    }

    /// Marks a runner as stopped, so that another one takes over its requests at once.
    pub async fn retire_runner(&mut self, runner: Uuid) -> Result<()> {
        self.write_unaudited::<(Uuid,)>("sign off", statement(RETIRE).param("runner", runner))
            .await
            .map(drop)
    }

    pub async fn forget_old_requests(&mut self, service: &str) -> Result<()> {
        let forget = statement(FORGET).param("service", service.to_owned());
        self.write_unaudited::<(Uuid,)>("delete old requests", forget)
            .await?;
        Ok(())
    }

    /// Runs and commits one statement on those of our tables that are outside the audit log.
    pub(super) async fn write_unaudited<T>(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<Vec<T>>
    where
        T: for<'r> FromRow<'r, PgRow>,
    {
        let write = async |tx: &mut ReadTx<'_>| tx.fetch_all(error_context, statement).await;
        self.transact_unaudited(error_context, write).await
    }

    async fn transact_unaudited<T>(
        &mut self,
        error_context: &str,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let write = async {
            let mut tx = self.begin(None, TxAccess::Write).await?;
            tx.capabilities().require_audit_log()?;
            let value = work(&mut tx).await?;
            tx.run_control(error_context, "COMMIT").await?;
            Ok(value)
        };
        let result: Result<T> = write.await;

        if result.is_ok() {
            self.progress().mark_closed();
        } else {
            // The first error is the one to report.
            let _ = self.rollback().await;
        }
        result
    }
}
