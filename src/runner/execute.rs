//! Executes one request, or continues an earlier attempt at it.

use std::time::{Duration, Instant};

use uuid::Uuid;

use super::serve::{POLL_INTERVAL, RECONNECT_DELAY};
use super::{CommandDispatch, reply, validate};
use crate::changes::consent::approver;
use crate::changes::engine::outcome::exit_status;
use crate::changes::{print_follow_up, report};
use crate::domain::conclusion::Conclusion;
use crate::domain::consent::PriorConsent;
use crate::domain::operation::OperationState;
use crate::domain::redact::command_line::hide_passwords;
use crate::domain::request::{RequestState, RunnerSubmission};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::catalog::CommandEffect;
use crate::invocation::suggest::command;
use crate::invocation::{CommandId, Flag, Invocation};
use crate::sagas::repair;
use crate::session::context::{ChangeRoute, Context, DelegatedChange};
use crate::settings::{Origin, Settings, Sourced};
use crate::store::operator::bulk::{self, OperationProgress};
use crate::store::operator::requests::{self, ClaimedRequest, RunnerSummary};

/// How long a request keeps trying to reach the database. Another runner would take it over for
/// the same time.
const RECONNECT_LIMIT: Duration = Duration::from_secs(600);

/// The flags that `operation resume` needs again. It finds the others in the plan.
const RESUMED_FLAGS: [Flag; 5] = [
    Flag::Reason,
    Flag::Ticket,
    Flag::Chunk,
    Flag::NoCanary,
    Flag::AllowUnknownSchema,
];

/// Executes a request and stores its reply. Returns a summary for the log.
pub(super) async fn answer<D: CommandDispatch>(
    mut request: ClaimedRequest,
    runner: Uuid,
    context: &mut Context<'_>,
) -> Result<String> {
    // Malformed JSON yields an empty command, which is refused.
    let submission: RunnerSubmission =
        serde_json::from_str(&std::mem::take(&mut request.command)).unwrap_or_default();
    let mut attempt = RequestAttempt {
        is_continuation: request.attempts > 1,
        request,
        submission,
        runner,
    };

    let mut outage = Outage::default();
    loop {
        let started_at = Instant::now();
        match attempt.run::<D>(context).await {
            Err(error)
                if error.status() == ExitStatus::Unavailable && !error.is_login_refused() =>
            {
                if context.store.progress().is_stop_postponed() || !outage.may_retry(started_at) {
                    return Err(error);
                }
                context.store.forget_connection();
                tokio::time::sleep(RECONNECT_DELAY).await;
            }
            result => return result,
        }
    }
}

/// A series of attempts that could not reach the database.
#[derive(Default)]
struct Outage {
    began_at: Option<Instant>,
}

impl Outage {
    /// An attempt that lasted longer than this had a connection, so it ended the previous outage.
    const LONGEST_FAILURE: Duration = Duration::from_secs(60);

    fn may_retry(&mut self, attempt_started_at: Instant) -> bool {
        if attempt_started_at.elapsed() > Self::LONGEST_FAILURE {
            self.began_at = None;
        }
        self.began_at.get_or_insert_with(Instant::now).elapsed() < RECONNECT_LIMIT
    }
}

struct RequestAttempt {
    request: ClaimedRequest,
    submission: RunnerSubmission,
    runner: Uuid,
    /// Whether this or another runner may have run the command before.
    is_continuation: bool,
}

impl RequestAttempt {
    /// Fails with unavailable (exit code 8) if the database can't be reached.
    async fn run<D: CommandDispatch>(&mut self, context: &mut Context<'_>) -> Result<String> {
        let id = self.request.request_id;
        let (status, runners) = context
            .store
            .read(async |tx| {
                let status = requests::fetch_status(tx, id).await?;
                Ok((status, requests::fetch_runner_summary(tx).await?))
            })
            .await?;

        match status {
            Some(status)
                if status.state == RequestState::Running
                    && status.runner_id == Some(self.runner) =>
            {
                self.request.operation_id = status.operation_id;
            }
            _ => return Ok("withdrawn, or taken over by another runner".to_owned()),
        }

        self.prepare(context, &runners);
        let result = self.execute::<D>(context).await;
        self.is_continuation = true;

        let reply = match result {
            Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
            result => reply::build(context, result),
        };
        let summary = match &reply.error {
            Some(error) => format!(
                "exit code {}: {}",
                reply.exit_code,
                validate::shorten(error)
            ),
            None => format!("exit code {}", reply.exit_code),
        };

        context.store.finish_request(id, self.runner, reply).await?;
        Ok(summary)
    }

    /// Makes the context that of the requester.
    fn prepare(&self, context: &mut Context<'_>, runners: &RunnerSummary) {
        reply::start_recording(context, &self.submission);
        // Relative times count from now, not from the runner's start.
        context.update_layout();

        let actor = self.submission.actor.as_ref();
        let actor = actor.unwrap_or(&self.request.database_role).clone();
        context.settings.actor = Some(Sourced::new(actor, Origin::Derived("the request")));

        if let Some(environment) = adopted_environment(&context.settings, runners) {
            let origin = Origin::Derived("another runner");
            context
                .settings
                .adopt_environment(Sourced::new(environment, origin));
        }

        context.route = ChangeRoute::Delegated(Box::new(DelegatedChange {
            id: self.request.request_id,
            requester: Some(self.request.database_role.clone()),
            has_default_actor: self.submission.has_default_actor,
            consent: PriorConsent {
                preview: self.submission.confirmed.clone(),
                is_continuation: self.is_continuation,
            },
        }));
    }

    async fn execute<D: CommandDispatch>(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let id = self.request.operation_id;
        let operation = self.load_operation(context).await?;
        let mut invocation = match self.validate::<D>(context, operation.as_ref()) {
            Ok(invocation) => invocation,
            Err(refusal) => {
                // The claimed name may be the very thing that is wrong.
                let role = self.request.database_role.clone();
                context.settings.actor = Some(Sourced::new(role, Origin::Derived("the request")));
                let words = &self.submission.words;
                return Err(validate::record_refusal(context, words, refusal).await);
            }
        };
        context.argv = hide_passwords(&invocation.to_argv());

        if let Some(operation) = operation
            && self.is_continuation
        {
            match continuation(&invocation, id, &operation) {
                Some(continued) => invocation = continued,
                None => return report_recorded(context, id, &operation, &invocation).await,
            }
        }

        if invocation.is_change() && !invocation.has(Flag::PlanOnly) {
            invocation.enable(Flag::Yes);
        }
        D::run(&invocation, context).await
    }

    fn validate<D: CommandDispatch>(
        &self,
        context: &Context<'_>,
        operation: Option<&OperationProgress>,
    ) -> Result<Invocation> {
        let invocation = validate::parse::<D>(&self.submission.current_words(), context.now())?;
        if invocation.effect() == CommandEffect::Continues {
            validate::check_ownership(&self.request, &invocation, operation)?;
        }
        Ok(invocation)
    }

    /// Loads the request's operation, once no earlier attempt is working on its repair.
    async fn load_operation(&self, context: &mut Context<'_>) -> Result<Option<OperationProgress>> {
        let id = self.request.operation_id;
        loop {
            let operation = context
                .store
                .read(async |tx| bulk::fetch_operation(tx, id).await)
                .await?;

            let is_busy = |operation: &OperationProgress| operation.is_busy;
            if !self.is_continuation || !operation.as_ref().is_some_and(is_busy) {
                return Ok(operation);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// The environment that this runner takes from the service's other runners, if any.
///
/// Approval rules depend on it, so one runner that lacks it must not be a way around them.
pub(super) fn adopted_environment(settings: &Settings, runners: &RunnerSummary) -> Option<String> {
    let strictest = runners.environment.clone()?;
    let own = settings.environment_name();

    let is_stricter = match own {
        Some(own) => own != strictest && strictest == "production",
        None => true,
    };
    is_stricter.then_some(strictest)
}

/// The command that finishes what an earlier attempt began, or `None` if it got as far as the
/// request asks. The operation's members are fixed, so the original command must not run again.
fn continuation(
    invocation: &Invocation,
    id: Uuid,
    operation: &OperationProgress,
) -> Option<Invocation> {
    if !operation.is_open() {
        return None;
    }
    if invocation.effect() == CommandEffect::Continues {
        return Some(invocation.clone());
    }

    // A plan that needed approval runs only when its requester applies it.
    let is_started_repair = operation.is_repair() && operation.state == OperationState::Running;
    let needed_approval = operation.awaits || operation.decision.is_some();
    if invocation.has(Flag::PlanOnly) || (needed_approval && !is_started_repair) {
        return None;
    }

    let mut resume = invocation.clone();
    resume.command = CommandId::OperationResume;
    resume.operands = vec![id.to_string()];
    resume.keep_only(&RESUMED_FLAGS);
    Some(resume)
}

/// Reports the result of an earlier attempt, which stopped before it could reply.
async fn report_recorded(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    invocation: &Invocation,
) -> Result<Conclusion> {
    let tally = operation.tally();
    report::report_recorded(context, id, &operation.action, tally).await?;
    if let Some(action) = operation.action.known() {
        print_follow_up(context.console, action, id, tally);
    }

    let status = match operation.state {
        OperationState::Cancelled if invocation.command == CommandId::OperationCancel => {
            ExitStatus::Ok
        }
        _ if operation.is_open() && invocation.has(Flag::PlanOnly) => ExitStatus::Ok,
        _ if operation.awaits => {
            return Err(approver::awaiting_approval_error(
                id,
                operation.action.as_str(),
            ));
        }
        _ if operation.is_open() => {
            let message = "the plan is approved, but not applied yet";
            return Err(Error::new(ExitStatus::Declined, message)
                .hint(format!("run {}", command!("operation apply {id}"))));
        }
        _ if operation.is_repair() => repair::exit_status(tally),
        _ => exit_status(tally),
    };

    Ok(Conclusion {
        operation_id: (tally.done > 0).then_some(id),
        ..status.into()
    })
}
