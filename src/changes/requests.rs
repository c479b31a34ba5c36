//! Hands a confirmed change to a runner, and prints the runner's reply as if the change had been
//! made here.

use std::time::{Duration, Instant};

use clap::ValueEnum;
use uuid::Uuid;

use super::consent::approver;
use super::engine::outcome::status;
use super::{follow_up, report};
use crate::base::ids::parse_uuid;
use crate::domain::change::Action;
use crate::domain::conclusion::Conclusion;
use crate::domain::request::{CommandParts, Confirmed, Presentation, Reply, Submission};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::{command, quote};
use crate::session::context::{Context, Route};
use crate::store::operator::bulk::{Operation, totals};
use crate::store::operator::requests;
use crate::store::{ReadTx, Request, Unfinished};

const POLL: Duration = Duration::from_millis(200);
/// How long to wait in silence.
const PATIENCE: Duration = Duration::from_secs(5);
/// How long to wait for a runner to take over a change that has started, as during a rolling
/// restart.
const TAKEOVER: Duration = Duration::from_secs(30);

/// What the engine has learned that the command line doesn't say.
#[derive(Default)]
pub(super) struct Additions {
    /// All given ids, including those from standard input and files.
    pub ids: Vec<String>,
    /// The operation to undo. By the time the runner looks, another change may be the last one.
    pub undoes: Option<Uuid>,
    /// The stored operation to apply or cancel. The database recognizes its id only in the usual
    /// spelling.
    pub continues: Option<Uuid>,
    /// The override flags, including those that a yes at the prompt granted.
    pub overrides: Vec<&'static str>,
    pub confirmed: Option<Confirmed>,
}

/// Runs the engine's part of a command. A runner replies with only what that part prints.
pub(super) async fn engine(
    context: &mut Context<'_>,
    work: impl AsyncFnOnce(&mut Context<'_>) -> Result<Conclusion>,
) -> Result<Conclusion> {
    if matches!(context.route, Route::OnRunner(_)) {
        context.console.take_transcript();
    }

    let result = work(context).await;
    if let Route::OnRunner(requested) = &mut context.route {
        requested.transcript = context.console.take_transcript();
    }
    result
}

/// The error for a change that nobody would execute.
pub fn no_runner() -> Error {
    Error::new(
        ExitStatus::Unavailable,
        "no runner is alive, and this role can only request changes; nothing was changed",
    )
    .hint("ask whoever operates the runner to start it, or use a role with direct access")
}

pub(super) async fn submit(
    context: &mut Context<'_>,
    request: &Request,
    additions: Additions,
) -> Result<Conclusion> {
    let Route::ToRunner(typed) = &context.route else {
        return Err(Error::bug("a direct change was submitted"));
    };

    let mut parts = typed.clone();
    let input = complete(&mut parts, request, &additions);
    let submission = Submission {
        words: parts.words(),
        input,
        actor: Some(request.actor.name.clone()),
        confirmed: additions.confirmed,
        presentation: presentation(context),
    };

    let service = context
        .store
        .read(async |tx| Ok(tx.capabilities().service.clone()))
        .await?;
    let id = context
        .store
        .submit_request(&service, submission)
        .await?
        .ok_or_else(no_runner)?;
    let operation = additions.continues.unwrap_or(id);
    context
        .store
        .progress()
        .under_way(Some(Unfinished::Request(operation)));

    let reply = wait(context, id, operation, request.action.name()).await?;
    context.store.progress().under_way(None);
    print(context, reply)
}

/// Makes the command line independent of this machine, and returns its standard input.
fn complete(parts: &mut CommandParts, request: &Request, additions: &Additions) -> String {
    parts
        .options
        .retain(|option| !option.starts_with("--reason=") && !option.starts_with("--ticket="));
    parts.options.push(format!("--reason={}", request.reason));

    parts.options.extend(
        request
            .ticket
            .iter()
            .map(|ticket| format!("--ticket={ticket}")),
    );

    let granted: Vec<&str> = additions
        .overrides
        .iter()
        .copied()
        .filter(|flag| !parts.has(flag))
        .collect();
    parts.options.extend(granted.into_iter().map(str::to_owned));

    if let Some(operation) = additions.undoes.or(additions.continues) {
        parts.positionals = vec![operation.to_string()];
    }

    let note = (parts.path == "dlq note")
        .then(|| parts.positionals.pop())
        .flatten();
    let has_list = parts
        .positionals
        .iter()
        .any(|word| word == "-" || word.starts_with('@'));

    if has_list {
        // A command that takes a single id has already read it.
        parts.positionals = if additions.ids.is_empty() {
            request.named.clone()
        } else {
            vec!["-".to_owned()]
        };
    }

    parts.positionals.extend(note);

    // A malformed id must stay one word, and must not look like the heading of a table.
    let line = |id: &String| {
        if parse_uuid(id).is_ok() {
            format!("{id}\n")
        } else {
            "malformed\n".to_owned()
        }
    };

    additions
        .ids
        .iter()
        .filter(|_| has_list)
        .map(line)
        .collect()
}

fn presentation(context: &Context<'_>) -> Presentation {
    let layout = context.console.layout();
    Presentation {
        format: layout
            .format
            .to_possible_value()
            .map(|value| value.get_name().to_owned())
            .unwrap_or_default(),
        columns: layout.columns.clone(),
        width: layout.width.and_then(|width| width.try_into().ok()),
        wide: layout.wide,
        exact: layout.exact,
        absolute: layout.absolute,
        fail_if_empty: context.globals.output.fail_if_empty,
        connection: context.globals.connection.printed(),
    }
}

async fn wait(context: &mut Context<'_>, id: Uuid, operation: Uuid, action: &str) -> Result<Reply> {
    let progress = context
        .console
        .progress(&format!("{action} on the runner"), None);
    let check = format!(
        "check on it with {}",
        command!("operation show {operation}")
    );
    let mut runner_seen = Instant::now();
    let mut submitted = Some(Instant::now());
    let mut total = None;

    loop {
        tokio::time::sleep(POLL).await;
        let read = async |tx: &mut ReadTx<'_>| {
            Ok((
                requests::status(tx, id).await?,
                requests::runners(tx).await?,
                totals(tx, operation).await?,
            ))
        };

        let (status, runners, tally) = context
            .store
            .read(read)
            .await
            .map_err(|error| error.hint(format!("the runner continues; {check}")))?;
        let status =
            status.ok_or_else(|| Error::conflict("the request was deleted").hint(check.clone()))?;

        if status.state == "waiting" && submitted.take_if(|at| at.elapsed() > PATIENCE).is_some() {
            context
                .console
                .note(&format!("waiting for a runner to start request {id}"));
        }

        if let Some(tally) = tally {
            if total.replace(tally.matched()).is_none() {
                progress.begin(tally.matched());
            }
            progress.set(tally.matched() - tally.pending);
        }

        let unavailable = |what: &str| Error::new(ExitStatus::Unavailable, what);
        match (status.outcome, status.state.as_str()) {
            (Some(reply), _) => return Ok(reply.0),
            (None, "cancelled") if tally.is_none() => {
                return Err(Error::conflict(
                    "the request was cancelled; nothing was changed",
                ));
            }
            (None, "cancelled") => {
                return Err(Error::conflict("the request was cancelled").hint(check));
            }
            (None, "expired") if tally.is_some() => {
                return Err(unavailable("no runner could finish the request").hint(check));
            }
            // A runner may be claiming an overdue request right now, so only a cancellation is
            // proof.
            (None, state)
                if state == "expired"
                    || status.is_overdue && context.store.cancel_request(id).await? =>
            {
                return Err(unavailable(
                    "the request expired before a runner could execute it; nothing was changed",
                )
                .hint("see the runner's log"));
            }
            _ if runners.alive > 0 => runner_seen = Instant::now(),
            _ if context.store.cancel_request(id).await? => return Err(no_runner()),
            _ if status.is_abandoned => {
                return Err(Error::conflict("the request was cancelled").hint(check));
            }
            _ if runner_seen.elapsed() > TAKEOVER => {
                let error = unavailable("the runner stopped during the change");
                return Err(error
                    .hint("a runner that starts within 10 minutes will continue it")
                    .hint(check));
            }
            _ => {}
        }
    }
}

fn print(context: &mut Context<'_>, reply: Reply) -> Result<Conclusion> {
    let console = &mut *context.console;
    // The runner has no terminal, so its suggestions have a placeholder for the reason.
    let placeholder = if console.interactive() {
        " --reason '..'"
    } else {
        ""
    };
    let local = |text: &String| text.replace(placeholder, "");
    reply
        .warnings
        .iter()
        .for_each(|warning| console.warn(&local(warning)));

    let printed = console.print(&reply.output);
    reply
        .notes
        .iter()
        .for_each(|note| console.note(&local(note)));

    let known = ExitStatus::ALL
        .into_iter()
        .map(|(status, _)| status)
        .find(|status| *status as u8 == reply.exit_code);
    let status = known.unwrap_or(ExitStatus::Failed);
    if let Some(message) = &reply.error {
        let hints = reply
            .hints
            .iter()
            .filter(|hint| *hint != approver::EMERGENCY);
        return Err(hints
            .map(local)
            .fold(Error::new(status, message), Error::hint));
    }

    printed.map_err(|error| error.hint("the runner has finished; only its output was lost"))?;
    Ok(Conclusion {
        made: reply.made,
        ..status.into()
    })
}

/// Reports on an operation that an earlier attempt at the request has taken as far as it can go.
pub async fn report_earlier_attempt(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &Operation,
    is_plan_only: bool,
) -> Result<Conclusion> {
    engine(context, async |context| {
        let tally = operation.tally();
        report::report_recorded(context, id, &operation.action, tally).await?;
        operation
            .action()
            .into_iter()
            .for_each(|action| follow_up(context.console, action, id, tally));

        match operation.state.as_str() {
            "planned" | "awaiting-approval" if is_plan_only => Ok(ExitStatus::Ok.into()),
            "awaiting-approval" if operation.awaits => {
                Err(approver::missing(id, &operation.action))
            }
            "awaiting-approval" => Err(Error::new(
                ExitStatus::Declined,
                "the plan is approved, but not applied yet",
            )
            .hint(format!("run {}", command!("operation apply {id}")))),
            "running" if operation.plan_digest.is_none() => Err(interrupted_repair(id, operation)),
            _ => Ok(Conclusion {
                made: (tally.done > 0).then_some(id),
                ..status(tally).into()
            }),
        }
    })
    .await
}

/// The error for a repair whose runner stopped. A person has to decide whether it continues.
pub fn interrupted_repair(id: Uuid, operation: &Operation) -> Error {
    let saga_id = quote(operation.selection["saga_id"].as_str().unwrap_or("ID"));
    // The original command line may have had `--again`, which would repeat the repair.
    let check = match operation.action() {
        _ if operation.is_open() => command!("operation apply {id}"),
        Some(Action::Compensate) => command!("saga compensate {saga_id}"),
        _ => command!("operation show {id}"),
    };

    Error::conflict("the runner stopped during the repair").hint(format!(
        "run {check}; it checks the repair's progress and won't repeat any work"
    ))
}
