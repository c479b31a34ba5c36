//! Hands a confirmed change to a runner, and prints the runner's reply as if the change had been
//! made here.

use std::time::{Duration, Instant};

use clap::ValueEnum;
use uuid::Uuid;

use super::consent::approver;
use super::engine::outcome::exit_status;
use super::{print_follow_up, report};
use crate::base::ids::parse_uuid;
use crate::domain::change::ChangeAction;
use crate::domain::change::ItemTally;
use crate::domain::conclusion::Conclusion;
use crate::domain::request::{
    CommandParts, ConfirmedPreview, ReplyPresentation, RunnerReply, RunnerSubmission,
};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::session::context::{ChangeRoute, Context};
use crate::store::operator::bulk::{OperationProgress, fetch_totals};
use crate::store::operator::requests;
use crate::store::{OperationSpec, ReadTx, UnfinishedWork};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long to wait for a runner before printing a note about the wait.
const QUIET_PERIOD: Duration = Duration::from_secs(5);
/// How long to wait for a runner to take over a change that has started, as during a rolling
/// restart.
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(30);

/// The parts of a request that the engine resolved, and that the command line lacks.
#[derive(Default)]
pub(super) struct RequestAdditions {
    /// All given ids, including those from standard input and files.
    pub ids: Vec<String>,
    /// The operation to undo. It is resolved here, because another change may be the last one by
    /// the time the runner starts.
    pub undoes: Option<Uuid>,
    /// The stored operation to apply or cancel. The database recognizes its id only in the
    /// canonical format.
    pub continues: Option<Uuid>,
    /// The override flags, including those that were granted at the prompt.
    pub overrides: Vec<&'static str>,
    pub confirmed: Option<ConfirmedPreview>,
}

/// Runs `work` and, on a runner, captures its output as the reply. Earlier output is discarded.
pub(super) async fn with_transcript(
    context: &mut Context<'_>,
    work: impl AsyncFnOnce(&mut Context<'_>) -> Result<Conclusion>,
) -> Result<Conclusion> {
    if matches!(context.route, ChangeRoute::OnRunner(_)) {
        context.console.take_transcript();
    }

    let result = work(context).await;
    if let ChangeRoute::OnRunner(requested) = &mut context.route {
        requested.transcript = context.console.take_transcript();
    }
    result
}

/// The error for a request while no runner is alive.
pub fn no_runner_error() -> Error {
    Error::new(
        ExitStatus::Unavailable,
        "no runner is alive, and this role can only request changes; nothing was changed",
    )
    .hint("ask whoever operates the runner to start it, or use a role with direct access")
}

/// Submits the current command to a runner, waits for the reply and prints it.
pub(super) async fn submit(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    additions: RequestAdditions,
) -> Result<Conclusion> {
    let ChangeRoute::ToRunner(command_line) = &context.route else {
        return Err(Error::bug("a direct change was submitted"));
    };

    let mut parts = command_line.clone();
    complete_options(&mut parts, spec, &additions);
    let input = complete_positionals(&mut parts, spec, &additions);
    let submission = RunnerSubmission {
        words: parts.to_args(),
        input,
        actor: Some(spec.actor.name.clone()),
        confirmed: additions.confirmed,
        presentation: reply_presentation(context),
    };

    let service = context
        .store
        .read(async |tx| Ok(tx.capabilities().service.clone()))
        .await?;
    let id = context
        .store
        .submit_request(&service, submission)
        .await?
        .ok_or_else(no_runner_error)?;

    let operation = additions.continues.unwrap_or(id);
    context
        .store
        .progress()
        .set_unfinished(Some(UnfinishedWork::Request(operation)));
    let reply = wait_for_reply(context, id, operation, spec.action.name()).await?;
    context.store.progress().set_unfinished(None);

    print_reply(context, reply)
}

/// Adds the options that the runner could not learn otherwise: the reason, the ticket, and the
/// overrides that were granted at the prompt.
fn complete_options(parts: &mut CommandParts, spec: &OperationSpec, additions: &RequestAdditions) {
    parts
        .options
        .retain(|option| !option.starts_with("--reason=") && !option.starts_with("--ticket="));
    parts.options.push(format!("--reason={}", spec.reason));
    if let Some(ticket) = &spec.ticket {
        parts.options.push(format!("--ticket={ticket}"));
    }

    let granted_flags: Vec<String> = additions
        .overrides
        .iter()
        .filter(|flag| !parts.has_flag(flag))
        .map(|&flag| flag.to_owned())
        .collect();
    parts.options.extend(granted_flags);
}

/// Makes the positional arguments independent of this machine, and returns the command's standard
/// input.
fn complete_positionals(
    parts: &mut CommandParts,
    spec: &OperationSpec,
    additions: &RequestAdditions,
) -> String {
    if let Some(operation) = additions.undoes.or(additions.continues) {
        parts.positionals = vec![operation.to_string()];
    }

    // The last argument of `dlq note` is its text, not an id.
    let note = if parts.path == "dlq note" {
        parts.positionals.pop()
    } else {
        None
    };
    let reads_id_list = parts
        .positionals
        .iter()
        .any(|argument| argument == "-" || argument.starts_with('@'));

    let mut input = String::new();
    if reads_id_list {
        // A command that takes a single id has already read it.
        parts.positionals = if additions.ids.is_empty() {
            spec.requested_ids.clone()
        } else {
            vec!["-".to_owned()]
        };

        for id in &additions.ids {
            // A malformed id must stay one word, and must not look like the heading of a table.
            let argument = if parse_uuid(id).is_ok() {
                id
            } else {
                "malformed"
            };
            input.push_str(argument);
            input.push('\n');
        }
    }

    parts.positionals.extend(note);
    input
}

fn reply_presentation(context: &Context<'_>) -> ReplyPresentation {
    let layout = context.console.layout();
    ReplyPresentation {
        format: layout
            .format
            .to_possible_value()
            .map(|value| value.get_name().to_owned())
            .unwrap_or_default(),
        columns: layout.columns.clone(),
        width: layout.width.and_then(|width| width.try_into().ok()),
        wide: layout.wide,
        exact: layout.exact_csv,
        absolute: layout.absolute_times,
        fail_if_empty: context.globals.output.fail_if_empty,
        connection: context.globals.connection.for_suggestions(),
    }
}

/// Shows the progress of request `id` until the runner replies, or until no reply can come.
async fn wait_for_reply(
    context: &mut Context<'_>,
    id: Uuid,
    operation: Uuid,
    action: &str,
) -> Result<RunnerReply> {
    let progress = context
        .console
        .start_progress(&format!("{action} on the runner"), None);
    let mut pending = PendingRequest::new(id, operation);
    let submitted_at = Instant::now();
    let mut wait_announced = false;
    let mut progress_begun = false;

    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let snapshot = pending.poll(context).await?;

        if snapshot.status.state == "waiting"
            && !wait_announced
            && submitted_at.elapsed() > QUIET_PERIOD
        {
            wait_announced = true;
            context
                .console
                .note(&format!("waiting for a runner to start request {id}"));
        }

        if let Some(tally) = snapshot.tally {
            if !progress_begun {
                progress_begun = true;
                progress.begin(tally.matched());
            }
            progress.set_position(tally.matched() - tally.pending);
        }

        if let Some(reply) = snapshot.status.outcome {
            return Ok(reply.0);
        }
        pending.check_still_open(context, &snapshot).await?;
        pending.check_runner(context, &snapshot).await?;
    }
}

/// A request that was submitted and has no reply yet.
struct PendingRequest {
    id: Uuid,
    operation: Uuid,
    /// Tells the user how to check on the operation.
    status_hint: String,
    runner_seen_at: Instant,
}

/// The state of a request at one poll.
struct RequestSnapshot {
    status: requests::RequestStatus,
    runner_is_alive: bool,
    /// `None` until the runner has recorded the operation.
    tally: Option<ItemTally>,
}

impl PendingRequest {
    fn new(id: Uuid, operation: Uuid) -> Self {
        Self {
            id,
            operation,
            status_hint: format!(
                "check on it with {}",
                command!("operation show {operation}")
            ),
            runner_seen_at: Instant::now(),
        }
    }

    async fn poll(&self, context: &mut Context<'_>) -> Result<RequestSnapshot> {
        let read = async |tx: &mut ReadTx<'_>| {
            let status = requests::fetch_status(tx, self.id).await?;
            let runners = requests::fetch_runner_summary(tx).await?;
            let tally = fetch_totals(tx, self.operation).await?;
            Ok(status.map(|status| RequestSnapshot {
                status,
                runner_is_alive: runners.alive > 0,
                tally,
            }))
        };

        context
            .store
            .read(read)
            .await
            .map_err(|error| error.hint(format!("the runner continues; {}", self.status_hint)))?
            .ok_or_else(|| Error::conflict("the request was deleted").hint(&self.status_hint))
    }

    /// Fails if the request was cancelled or has expired. Cancels one that is overdue.
    async fn check_still_open(
        &self,
        context: &mut Context<'_>,
        snapshot: &RequestSnapshot,
    ) -> Result<()> {
        let has_started = snapshot.tally.is_some();
        match snapshot.status.state.as_str() {
            "cancelled" if has_started => Err(self.cancelled_error()),
            "cancelled" => Err(Error::conflict(
                "the request was cancelled; nothing was changed",
            )),
            "expired" if has_started => {
                Err(unavailable_error("no runner could finish the request").hint(&self.status_hint))
            }
            "expired" => Err(expired_error()),
            _ => {
                // A runner may be claiming an overdue request right now, so only a successful
                // cancellation proves that it will not run.
                if snapshot.status.is_overdue && context.store.cancel_request(self.id).await? {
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
        if snapshot.runner_is_alive {
            self.runner_seen_at = Instant::now();
            return Ok(());
        }

        if context.store.cancel_request(self.id).await? {
            return Err(no_runner_error());
        }
        if snapshot.status.is_abandoned {
            return Err(self.cancelled_error());
        }
        if self.runner_seen_at.elapsed() > TAKEOVER_TIMEOUT {
            return Err(unavailable_error("the runner stopped during the change")
                .hint("a runner that starts within 10 minutes will continue it")
                .hint(&self.status_hint));
        }
        Ok(())
    }

    fn cancelled_error(&self) -> Error {
        Error::conflict("the request was cancelled").hint(&self.status_hint)
    }
}

fn unavailable_error(message: &str) -> Error {
    Error::new(ExitStatus::Unavailable, message)
}

fn expired_error() -> Error {
    unavailable_error("the request expired before a runner could execute it; nothing was changed")
        .hint("see the runner's log")
}

fn print_reply(context: &mut Context<'_>, reply: RunnerReply) -> Result<Conclusion> {
    let console = &mut *context.console;
    // The runner has no terminal, so its suggested commands have a placeholder for the reason. An
    // interactive user is prompted for the reason instead, so remove it.
    let placeholder = if console.is_interactive() {
        " --reason '..'"
    } else {
        ""
    };

    for warning in &reply.warnings {
        console.warn(&warning.replace(placeholder, ""));
    }
    let print_result = console.print(&reply.output);
    for note in &reply.notes {
        console.note(&note.replace(placeholder, ""));
    }
    for (line, purpose) in &reply.next_steps {
        console.suggest_in_any_format(NextStep {
            line: line.replace(placeholder, ""),
            purpose: purpose.clone(),
        });
    }

    let status = ExitStatus::ALL
        .into_iter()
        .map(|(status, _)| status)
        .find(|status| *status as u8 == reply.exit_code)
        .unwrap_or(ExitStatus::Failed);
    if let Some(message) = &reply.error {
        let mut error = Error::new(status, message);
        for hint in &reply.hints {
            if hint != approver::BREAK_GLASS_HINT {
                error = error.hint(hint.replace(placeholder, ""));
            }
        }
        return Err(error);
    }

    print_result
        .map_err(|error| error.hint("the runner has finished; only its output was lost"))?;
    Ok(Conclusion {
        operation_id: reply.made,
        ..status.into()
    })
}

/// Reports on an operation that an earlier attempt at the request already ran as far as possible.
pub async fn report_earlier_attempt(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    is_plan_only: bool,
) -> Result<Conclusion> {
    with_transcript(context, async |context| {
        let tally = operation.tally();
        report::report_recorded(context, id, &operation.action, tally).await?;
        if let Some(action) = operation.action() {
            print_follow_up(context.console, action, id, tally);
        }

        match operation.state.as_str() {
            "planned" | "awaiting-approval" if is_plan_only => Ok(ExitStatus::Ok.into()),
            "awaiting-approval" if operation.awaits => {
                Err(approver::awaiting_approval_error(id, &operation.action))
            }
            "awaiting-approval" => Err(Error::new(
                ExitStatus::Declined,
                "the plan is approved, but not applied yet",
            )
            .hint(format!("run {}", command!("operation apply {id}")))),
            "running" if operation.plan_digest.is_none() => {
                Err(interrupted_repair_error(id, operation))
            }
            _ => Ok(Conclusion {
                operation_id: (tally.done > 0).then_some(id),
                ..exit_status(tally).into()
            }),
        }
    })
    .await
}

/// The error for a repair whose runner stopped. A person has to decide whether it continues.
pub fn interrupted_repair_error(id: Uuid, operation: &OperationProgress) -> Error {
    let saga_id = quote(operation.selection["saga_id"].as_str().unwrap_or("ID"));
    // The original command line may have had `--again`, which would repeat the repair.
    let check = match operation.action() {
        _ if operation.is_open() => command!("operation apply {id}"),
        Some(ChangeAction::Compensate) => command!("saga compensate {saga_id}"),
        _ => command!("operation show {id}"),
    };

    Error::conflict("the runner stopped during the repair").hint(format!(
        "run {check}; it checks the repair's progress and won't repeat any work"
    ))
}
