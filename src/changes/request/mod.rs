//! Hands a command to a runner, for a role that can't write.
//!
//! A request only carries a command line to the runner, and its output back. Everything else, such
//! as its progress, approval and cancellation, belongs to the operation that it starts.

mod reply;
mod route;
mod wait;

use uuid::Uuid;

pub use self::route::{choose_route, unrequestable_error};
use crate::domain::conclusion::Conclusion;
use crate::domain::consent::ConfirmedPreview;
use crate::domain::request::{MAX_REQUEST_WORDS, RunnerReply, RunnerSubmission};
use crate::domain::saga::repair::RepairPreview;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::{CommandId, Flag, Invocation};
use crate::session::context::{ChangeRoute, Context};
use crate::store::OperationSpec;
use crate::store::operator::requests;

/// More ids than this are sent as standard input, which leaves room for the options.
const MAX_ID_OPERANDS: usize = MAX_REQUEST_WORDS / 2;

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

/// Submits the current change to a runner, waits for the reply and prints it.
pub(super) async fn submit(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    additions: RequestAdditions,
) -> Result<Conclusion> {
    let mut invocation = current_invocation(context)?;
    complete_options(&mut invocation, spec, &additions);
    let input = complete_operands(&mut invocation, spec, &additions);
    let submission = RunnerSubmission {
        input,
        confirmed: additions.confirmed,
        ..new_submission(context, &invocation)?
    };

    let id = send(context, submission).await?;
    let operation = additions.continues.unwrap_or(id);
    context.console.announce_change(operation);
    let reply = wait::for_change(context, id, operation, spec.action.name()).await?;
    reply::print(context, reply)
}

/// Has a runner execute the current command with these operands, because it runs probes that may
/// need the runner's keys. Returns `None` if no runner can, so that the caller has to try itself.
pub async fn run_probes(
    context: &mut Context<'_>,
    operands: Vec<String>,
) -> Result<Option<Conclusion>> {
    let mut invocation = current_invocation(context)?;
    invocation.operands = operands;

    let reply = ask(context, &invocation).await?;
    reply.map(|reply| reply::print(context, reply)).transpose()
}

/// Like [`run_probes`], for the preview of the current repair.
pub async fn preview_repair(
    context: &mut Context<'_>,
    saga_id: &str,
) -> Result<Option<RepairPreview>> {
    let mut invocation = current_invocation(context)?;
    invocation.enable(Flag::DryRun);
    invocation.operands = vec![saga_id.to_owned()];

    match ask(context, &invocation).await? {
        Some(reply) if reply.error.is_some() => reply::print(context, reply).map(|_| None),
        reply => Ok(reply.and_then(|reply| reply.repair)),
    }
}

/// Makes the request that this runner executes, if any, follow an operation that already exists.
pub async fn follow_operation(context: &mut Context<'_>, operation: Uuid) -> Result<()> {
    match &context.route {
        ChangeRoute::Delegated(change) => {
            let request = change.id;
            context.store.link_request(request, operation).await
        }
        ChangeRoute::Direct | ChangeRoute::ToRunner(_) => Ok(()),
    }
}

/// Sends a command that changes nothing. Returns `None` if no runner gets to it.
async fn ask(context: &mut Context<'_>, invocation: &Invocation) -> Result<Option<RunnerReply>> {
    let submission = new_submission(context, invocation)?;
    let Some(id) = try_send(context, submission).await? else {
        return Ok(None);
    };

    match wait::for_reply(context, id, id, "probes").await {
        Ok(reply) => Ok(Some(reply)),
        Err(error) if error.status() == ExitStatus::Unavailable => Ok(None),
        Err(error) => Err(error),
    }
}

fn current_invocation(context: &Context<'_>) -> Result<Invocation> {
    match &context.route {
        ChangeRoute::ToRunner(invocation) => Ok(invocation.clone()),
        ChangeRoute::Direct | ChangeRoute::Delegated(_) => {
            Err(Error::bug("a direct change was submitted"))
        }
    }
}

fn new_submission(context: &Context<'_>, invocation: &Invocation) -> Result<RunnerSubmission> {
    Ok(RunnerSubmission {
        words: invocation.to_args(),
        actor: Some(context.actor()?.name),
        has_exact_statuses: true,
        has_default_actor: context.settings.actor.is_none(),
        presentation: reply::presentation(context),
        ..RunnerSubmission::default()
    })
}

/// Stores a request and returns its id. Fails if no runner is alive.
async fn send(context: &mut Context<'_>, submission: RunnerSubmission) -> Result<Uuid> {
    if let Some(id) = try_send(context, submission).await? {
        return Ok(id);
    }

    let runners = context
        .store
        .read(async |tx| requests::fetch_runner_summary(tx).await)
        .await?;
    Err(route::no_runner_error(&runners))
}

async fn try_send(context: &mut Context<'_>, submission: RunnerSubmission) -> Result<Option<Uuid>> {
    let service = context
        .store
        .read(async |tx| Ok(tx.capabilities().service.clone()))
        .await?;
    context.store.submit_request(&service, submission).await
}

/// Adds the options that the runner could not learn otherwise: the reason, the ticket, and the
/// overrides that were granted at the prompt.
fn complete_options(
    invocation: &mut Invocation,
    spec: &OperationSpec,
    additions: &RequestAdditions,
) {
    invocation.set(Flag::Reason, &spec.reason);
    match &spec.ticket {
        Some(ticket) => invocation.set(Flag::Ticket, ticket),
        None => invocation.remove(Flag::Ticket),
    }

    for &flag in &additions.overrides {
        if !invocation.has_option(flag) {
            invocation.push_option(flag, None);
        }
    }
}

/// Makes the operands independent of this machine, and returns the command's standard
/// input.
fn complete_operands(
    invocation: &mut Invocation,
    spec: &OperationSpec,
    additions: &RequestAdditions,
) -> String {
    if let Some(operation) = additions.undoes.or(additions.continues) {
        invocation.operands = vec![operation.to_string()];
    }

    // The last argument of `dlq note` is its text, not an id.
    let note = if invocation.command == CommandId::DlqNote {
        invocation.operands.pop()
    } else {
        None
    };
    let reads_id_list = invocation
        .operands
        .iter()
        .any(|argument| argument == "-" || argument.starts_with('@'));

    let mut input = String::new();
    if reads_id_list || invocation.operands.len() > MAX_ID_OPERANDS {
        // A command that takes a single id has already read it.
        invocation.operands = if additions.ids.is_empty() {
            spec.requested_ids.clone()
        } else {
            vec!["-".to_owned()]
        };

        for id in &additions.ids {
            input.push_str(id);
            input.push('\n');
        }
    }

    invocation.operands.extend(note);
    input
}
