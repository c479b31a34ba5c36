//! `whizbang runner`: executes the requests of roles that can't write.
//!
//! A request is only a command line. It is parsed and run like one that was typed here, with this
//! process's own configuration, so every guard and policy applies. Each request gets a thread and a
//! connection, so that a slow one doesn't hold up the others.

use std::collections::BTreeMap;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use clap::ValueEnum;
use uuid::Uuid;

use super::requester::{parse_parts, to_request};
use super::run_line;
use crate::base::ids::parse_uuid;
use crate::changes::requests::{interrupted_repair_error, report_earlier_attempt};
use crate::commands::runner::RunnerArgs;
use crate::domain::change::ChangeAction;
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::request::{CommandParts, RunnerReply, RunnerSubmission};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::catalog::{self, CommandEffect};
use crate::invocation::suggest::{command, program_name};
use crate::output::format::{Format, Layout};
use crate::output::terminal::{Console, RemarkKind, Transcript};
use crate::session::context::{ChangeRoute, Context, RunnerRequest};
use crate::session::fleet::STACK_SIZE;
use crate::session::launch::{Launch, StartClock};
use crate::settings::{Origin, Sourced};
use crate::store::operator::bulk::{self, OperationProgress};
use crate::store::operator::requests::{ClaimedRequest, RunnerRegistration};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a runner counts as alive after a heartbeat. `Store::poll_requests` hands its requests
/// to other runners after the same time.
const HEARTBEAT_LIFETIME: Duration = Duration::from_secs(10);
const RECONNECT_DELAY: Duration = Duration::from_secs(2);
const CLEANUP_INTERVAL: Duration = Duration::from_secs(3600);
const MAX_CONCURRENT_REQUESTS: usize = 8;
/// How long requests get to commit or roll back after SIGTERM. Kubernetes waits 30 seconds.
const GRACE_PERIOD: Duration = Duration::from_secs(20);
/// How often to check for finished requests during the grace period.
const SHUTDOWN_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The flags that `operation resume` needs again. It finds the others in the plan.
const RESUMED_FLAGS: [&str; 5] = [
    "--reason",
    "--ticket",
    "--chunk",
    "--no-canary",
    "--allow-unknown-schema",
];

/// The threads of the running requests, by request id. Each returns a line for the log.
type RequestThreads = BTreeMap<Uuid, JoinHandle<String>>;

pub(super) fn run(args: &RunnerArgs, launch: Launch, console: &mut Console) -> Result<Conclusion> {
    // Configured commands must not prompt, even if the runner was started on a terminal.
    let launch = Launch {
        env: launch.env.with_terminal(false),
        ..launch
    };
    let runner_id = Uuid::now_v7();
    let mut threads = RequestThreads::new();
    let result = launch.clone().run(console, async |context| {
        serve(runner_id, args, &launch, context, &mut threads).await
    });

    // The request threads have received the signal too, so give them time to finish. Another runner
    // takes over any request that they leave unfinished.
    let stopped_at = Instant::now();
    while !threads.is_empty() && stopped_at.elapsed() < GRACE_PERIOD {
        log_finished(&mut threads, console);
        thread::sleep(SHUTDOWN_POLL_INTERVAL);
    }

    match result {
        Err(error) if error.status() != ExitStatus::Interrupted => return Err(error),
        Err(_) if !args.once => {
            // If this fails, the heartbeat expires a few seconds later.
            let launch = Launch {
                clock: StartClock::from_env(&launch.env)?,
                hard_limit: Some(RECONNECT_DELAY),
                ..launch
            };
            let _ = launch.run(console, async |context| {
                context.store.retire_runner(runner_id).await
            });
        }
        _ => {}
    }

    Ok(ExitStatus::Ok.into())
}

/// Polls for requests and starts them, until interrupted or, with `--once`, until none are left.
async fn serve(
    id: Uuid,
    args: &RunnerArgs,
    launch: &Launch,
    context: &mut Context<'_>,
    threads: &mut RequestThreads,
) -> Result<()> {
    let runner = register(id, args, context).await?;
    if !args.once {
        let environment = runner.environment.as_deref().unwrap_or("none");
        context.console.note(&format!(
            "waiting for requests for {} on {} (environment: {environment})",
            runner.service, context.settings.target
        ));
    }

    let mut last_cleanup_at: Option<Instant> = None;
    let mut is_failing = false;
    loop {
        log_finished(threads, context.console);

        let running = threads.keys().copied().collect();
        let capacity = MAX_CONCURRENT_REQUESTS.saturating_sub(threads.len());
        let claimed = match context
            .store
            .poll_requests(&runner, running, capacity)
            .await
        {
            Ok(claimed) => claimed,
            Err(error) if args.once && threads.is_empty() => return Err(error),
            Err(error) => {
                if !is_failing {
                    context
                        .console
                        .warn(&format!("{}; retrying", error.message_with_causes()));
                    is_failing = true;
                }

                // After a failover, the primary is another of the configured servers.
                context.store.forget_connection();
                tokio::time::sleep(RECONNECT_DELAY).await;
                continue;
            }
        };
        if is_failing {
            context.console.note("polling works again");
            is_failing = false;
        }

        for request in claimed {
            spawn_request(request, &runner, launch, context, threads);
        }

        if last_cleanup_at.is_none_or(|time| time.elapsed() > CLEANUP_INTERVAL) {
            let cleanup = context.store.forget_old_requests(&runner.service).await;
            if cleanup.is_ok() {
                last_cleanup_at = Some(Instant::now());
            }
        }

        if args.once && threads.is_empty() {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Sends the first heartbeat without claiming a request. This also checks the schema and grants.
async fn register(
    id: Uuid,
    args: &RunnerArgs,
    context: &mut Context<'_>,
) -> Result<RunnerRegistration> {
    context
        .settings
        .sagas
        .require("which sagas and repairs the runner supports")?;

    let capabilities = context
        .store
        .read(async |tx| Ok(tx.capabilities().clone()))
        .await?;
    let lifetime = if args.once {
        args.interval.saturating_add(HEARTBEAT_LIFETIME)
    } else {
        HEARTBEAT_LIFETIME
    };
    let runner = RunnerRegistration {
        id,
        service: capabilities.service,
        host: context.actor()?.host,
        environment: context.settings.environment_name(),
        lifetime,
    };

    context
        .store
        .poll_requests(&runner, Vec::new(), 0)
        .await
        .map_err(with_setup_hint)?;
    Ok(runner)
}

fn with_setup_hint(error: Error) -> Error {
    match error.status() {
        ExitStatus::Forbidden => {
            Error::new(error.status(), error.message_with_causes()).hint(format!(
                "use a role with the grants from {}",
                command!("migrate grants --role NAME --runner")
            ))
        }
        ExitStatus::Schema => error.hint(format!("run {} first", command!("migrate run"))),
        _ => error,
    }
}

fn log_finished(threads: &mut RequestThreads, console: &mut Console) {
    for (id, thread) in threads.extract_if(.., |_, thread| thread.is_finished()) {
        let summary = thread.join().unwrap_or_else(|_| "panicked".to_owned());
        console.note(&format!("request {id} {summary}"));
    }
}

/// Starts the thread of a request. A request that gets no reply, for whatever reason, is claimed
/// again by a later poll.
fn spawn_request(
    request: ClaimedRequest,
    runner: &RunnerRegistration,
    launch: &Launch,
    context: &mut Context<'_>,
    threads: &mut RequestThreads,
) {
    let id = request.request_id;
    let runner_id = runner.id;
    let layout = context.console.layout().clone();
    let mut launch = launch.clone();
    launch.globals.connection.schemas = vec![runner.service.clone()];

    let spawned = thread::Builder::new()
        .stack_size(STACK_SIZE)
        .spawn(move || handle_request(&request, runner_id, launch, layout));
    match spawned {
        Ok(thread) => {
            threads.insert(id, thread);
        }
        Err(error) => context
            .console
            .warn(&format!("could not start request {id}: {error}")),
    }
}

/// Executes a request and stores its reply. Returns a line for the log.
fn handle_request(
    request: &ClaimedRequest,
    runner_id: Uuid,
    mut launch: Launch,
    layout: Layout,
) -> String {
    // Malformed JSON yields an empty command, which `validate_request` refuses.
    let submission: RunnerSubmission = serde_json::from_str(&request.command).unwrap_or_default();
    let presentation = &submission.presentation;
    let ignore_case = false;
    let layout = Layout {
        format: Format::from_str(&presentation.format, ignore_case).unwrap_or_default(),
        columns: presentation.columns.clone(),
        width: presentation.width.map(usize::from),
        wide: presentation.wide,
        exact_csv: presentation.exact,
        absolute_times: presentation.absolute,
        colour: false,
        ..layout
    };

    launch.globals.output.fail_if_empty = presentation.fail_if_empty;
    presentation.connection.clone().set_for_thread();
    let mut console = Console::recording(layout, submission.input.clone().into_bytes());

    let result = launch.run(&mut console, async |context| {
        let id = request.request_id;
        context.route = ChangeRoute::OnRunner(Box::new(RunnerRequest {
            id,
            confirmed: submission.confirmed.clone(),
            is_takeover: request.attempts > 1,
            transcript: Transcript::default(),
        }));

        let reply = match execute(request, &submission, context).await {
            Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
            result => build_reply(context, result),
        };
        let summary = match &reply.error {
            Some(error) => format!("exit code {}: {error}", reply.exit_code),
            None => format!("exit code {}", reply.exit_code),
        };

        context.store.finish_request(id, runner_id, reply).await?;
        Ok(summary)
    });

    let summary =
        result.unwrap_or_else(|error| format!("not finished: {}", error.message_with_causes()));
    format!("of role {}: {summary}", request.database_role)
}

/// Validates a request and runs its command, or continues an earlier attempt at it.
async fn execute(
    request: &ClaimedRequest,
    submission: &RunnerSubmission,
    context: &mut Context<'_>,
) -> Result<Conclusion> {
    let id = request.request_id;
    let earlier_attempt = load_operation(context, id).await?;

    // Relative times count from now, not from the runner's start.
    context.update_layout();
    let mut command = validate_request(&submission.words, context)?;

    let actor = submission
        .actor
        .clone()
        .unwrap_or_else(|| request.database_role.clone());
    context.settings.actor = Some(Sourced::new(actor, Origin::Derived("the request")));
    context.argv = redact_argv(
        &prepend_program(command.to_args()),
        &context.settings.redactor(),
    );

    if catalog::effect(&command.path) == CommandEffect::Continues {
        let (id, operation) = load_own_operation(request, &command, context).await?;
        if context.is_takeover() && command.path != "operation cancel" {
            if !operation.is_open() {
                let is_plan_only = false;
                return report_earlier_attempt(context, id, &operation, is_plan_only).await;
            }
            if operation.action().is_some_and(ChangeAction::is_repair) {
                return Err(interrupted_repair_error(id, &operation));
            }
        }
    }

    let is_plan_only = command.has_flag("--plan-only");
    // If an earlier attempt has started the operation, its members are fixed. Continue with those.
    if let Some(operation) = earlier_attempt {
        let needs_apply = is_plan_only || operation.awaits || operation.decision.is_some();
        if !operation.is_open() || operation.plan_digest.is_none() || needs_apply {
            return report_earlier_attempt(context, id, &operation, is_plan_only).await;
        }

        command = resume_command(command, id);
    }

    if !is_plan_only {
        command.options.push("--yes".to_owned());
    }
    run_line(&prepend_program(command.to_args()), context).await
}

/// Turns the command that started an operation into the one that resumes it.
fn resume_command(mut command: CommandParts, id: Uuid) -> CommandParts {
    command.path = "operation resume".to_owned();
    command.positionals = vec![id.to_string()];
    command.options.retain(|option| {
        option
            .split('=')
            .next()
            .is_some_and(|flag| RESUMED_FLAGS.contains(&flag))
    });
    command
}

fn prepend_program(mut args: Vec<String>) -> Vec<String> {
    args.insert(0, program_name().to_owned());
    args
}

fn refusal_error(why: &str) -> Error {
    Error::new(
        ExitStatus::Forbidden,
        format!("the request was refused because {why}"),
    )
}

/// Parses a request, accepting only what whizbang itself would send: a command that can be
/// requested, without global flags or files.
fn validate_request(args: &[String], context: &Context<'_>) -> Result<CommandParts> {
    let parsed = parse_parts(&prepend_program(args.to_vec()), context.now())
        .map_err(|error| error.hint("the runner may be an older version of whizbang"))?;
    let command = to_request(parsed)?;

    // The order of options doesn't matter, but every word must be one that `parse_parts` kept.
    let mut kept = command.to_args();
    let mut received = args.to_vec();
    kept.sort_unstable();
    received.sort_unstable();
    if kept != received {
        return Err(refusal_error(
            "it has global flags, or options that are not written as `--name=value`",
        ));
    }

    // The last argument of `dlq note` is free text, which may start with `@`.
    let ids = match command.positionals.as_slice() {
        [ids @ .., _text] if command.path == "dlq note" => ids,
        ids => ids,
    };
    if ids.iter().any(|word| word.starts_with('@')) {
        return Err(refusal_error("it names a file"));
    }

    Ok(command)
}

/// Loads the operation that `command` continues, and checks that the same role requested it. Any
/// other plan has options that no runner has checked.
async fn load_own_operation(
    request: &ClaimedRequest,
    command: &CommandParts,
    context: &mut Context<'_>,
) -> Result<(Uuid, OperationProgress)> {
    let id = command
        .positionals
        .first()
        .and_then(|id| parse_uuid(id).ok())
        .unwrap_or_default();

    // Cancelling and the audit log rely on the id that the database read from the request.
    if id != request.operation_id {
        return Err(refusal_error(
            "it doesn't end with the operation's id in lowercase, with dashes",
        ));
    }

    if let Some(operation) = load_operation(context, id).await?
        && operation.database_role == request.database_role
        && operation.selection.get("runner").is_some()
    {
        return Ok((id, operation));
    }

    let message = format!(
        "role {} did not request operation {id}",
        request.database_role
    );
    Err(Error::new(ExitStatus::Forbidden, message)
        .hint("ask whoever started it, or use a role with direct access"))
}

async fn load_operation(context: &mut Context<'_>, id: Uuid) -> Result<Option<OperationProgress>> {
    context
        .store
        .read(async |tx| bulk::fetch_operation(tx, id).await)
        .await
}

/// Builds the reply from the command's result and its recorded output.
fn build_reply(context: &mut Context<'_>, result: Result<Conclusion>) -> RunnerReply {
    let transcript = match std::mem::take(&mut context.route) {
        ChangeRoute::OnRunner(request) => request.transcript,
        ChangeRoute::Direct | ChangeRoute::ToRunner(_) => Transcript::default(),
    };

    let mut reply = match result {
        Ok(conclusion) => RunnerReply {
            exit_code: conclusion.status as u8,
            made: conclusion.operation_id,
            ..RunnerReply::default()
        },
        Err(error) => RunnerReply {
            exit_code: error.status() as u8,
            error: Some(error.message_with_causes()),
            hints: error.hints().to_vec(),
            ..RunnerReply::default()
        },
    };

    let rendered = transcript
        .report
        .map(|report| report.render(context.console.layout()));
    match rendered.transpose() {
        Ok(report) => reply.output = transcript.text + &report.unwrap_or_default(),
        Err(error) => reply.warnings.push(error.message_with_causes()),
    }

    for (remark, text) in transcript.remarks {
        if remark == RemarkKind::Warning {
            reply.warnings.push(text);
        } else {
            reply.notes.push(text);
        }
    }
    let steps = transcript.next_steps.into_iter();
    reply.next_steps = steps.map(|step| (step.line, step.purpose)).collect();

    reply
}
