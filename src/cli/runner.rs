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

use super::requester::{parts, requested};
use super::run_line;
use crate::base::ids::parse_uuid;
use crate::changes::requests::{interrupted_repair, report_earlier_attempt};
use crate::commands::runner::Runner as Flags;
use crate::domain::change::Action;
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::request::{CommandParts, Reply, Submission};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::catalog::{self, Effect};
use crate::invocation::suggest::{command, program};
use crate::output::format::{Format, Layout};
use crate::output::terminal::{Console, Remark, Transcript};
use crate::session::context::{Context, Requested, Route};
use crate::session::fleet::STACK;
use crate::session::launch::{Clock, Launch};
use crate::settings::{Origin, Sourced};
use crate::store::operator::bulk::{self, Operation};
use crate::store::operator::requests::{Claimed, Runner};

const POLL: Duration = Duration::from_millis(500);
/// How long a runner counts as alive after a heartbeat. poll.sql hands its requests to others after
/// the same time.
const LIFETIME: Duration = Duration::from_secs(10);
const RECONNECT: Duration = Duration::from_secs(2);
const HOUSEKEEPING: Duration = Duration::from_secs(3600);
const MOST_AT_ONCE: usize = 8;
/// How long requests get to commit or roll back after SIGTERM. Kubernetes waits 30 seconds.
const GRACE: Duration = Duration::from_secs(20);

/// The threads of the running requests. Each ends with a line for the log.
type Threads = BTreeMap<Uuid, JoinHandle<String>>;

pub(super) fn run(flags: &Flags, launch: Launch, console: &mut Console) -> Result<Conclusion> {
    let launch = Launch {
        env: launch.env.with_terminal(false),
        ..launch
    };
    let id = Uuid::now_v7();
    let mut threads = Threads::new();
    let result = launch.clone().run(console, async |context| {
        serve(id, flags, &launch, context, &mut threads).await
    });

    // The threads have received the signal too. Another runner continues what they leave
    // unfinished.
    let begun = Instant::now();
    while !threads.is_empty() && begun.elapsed() < GRACE {
        log_finished(&mut threads, console);
        thread::sleep(Duration::from_millis(20));
    }

    match result {
        Err(error) if error.status() != ExitStatus::Interrupted => return Err(error),
        Err(_) if !flags.once => {
            // If this fails, the heartbeat expires a few seconds later.
            let launch = Launch {
                clock: Clock::of(&launch.env)?,
                hard_limit: Some(RECONNECT),
                ..launch
            };

            let _ = launch.run(console, async |context| {
                context.store.retire_runner(id).await
            });
        }
        _ => {}
    }

    Ok(ExitStatus::Ok.into())
}

async fn serve(
    id: Uuid,
    flags: &Flags,
    launch: &Launch,
    context: &mut Context<'_>,
    threads: &mut Threads,
) -> Result<()> {
    context
        .settings
        .sagas
        .known("which sagas and repairs the runner supports")?;

    let found = context
        .store
        .read(async |tx| Ok(tx.capabilities().clone()))
        .await?;
    let runner = Runner {
        id,
        service: found.service,
        host: context.actor()?.host,
        environment: context.settings.environment_name(),
        lifetime: if flags.once {
            flags.interval.saturating_add(LIFETIME)
        } else {
            LIFETIME
        },
    };

    context
        .store
        .poll_requests(&runner, Vec::new(), 0)
        .await
        .map_err(|error| match error.status() {
            ExitStatus::Forbidden => Error::new(error.status(), error.with_causes()).hint(format!(
                "use a role with the grants from {}",
                command!("migrate grants --role NAME --runner")
            )),
            ExitStatus::Schema => error.hint(format!("run {} first", command!("migrate run"))),
            _ => error,
        })?;

    if !flags.once {
        let environment = runner.environment.as_deref().unwrap_or("none");
        context.console.note(&format!(
            "waiting for requests for {} on {} (environment: {environment})",
            runner.service, context.settings.target
        ));
    }

    let mut tidied = None::<Instant>;
    let mut is_failing = false;
    loop {
        log_finished(threads, context.console);
        match context
            .store
            .poll_requests(
                &runner,
                threads.keys().copied().collect(),
                MOST_AT_ONCE.saturating_sub(threads.len()),
            )
            .await
        {
            Ok(claimed) => {
                if std::mem::take(&mut is_failing) {
                    context.console.note("polling works again");
                }
                for request in claimed {
                    start(request, &runner, launch, context, threads);
                }
            }
            Err(error) if flags.once && threads.is_empty() => return Err(error),
            Err(error) => {
                if !std::mem::replace(&mut is_failing, true) {
                    context
                        .console
                        .warn(&format!("{}; retrying", error.with_causes()));
                }

                // After a failover, the primary is another of the configured servers.
                context.store.forget_connection();
                tokio::time::sleep(RECONNECT).await;
                continue;
            }
        }

        if tidied.is_none_or(|at| at.elapsed() > HOUSEKEEPING)
            && context
                .store
                .forget_old_requests(&runner.service)
                .await
                .is_ok()
        {
            tidied = Some(Instant::now());
        }

        if flags.once && threads.is_empty() {
            return Ok(());
        }

        tokio::time::sleep(POLL).await;
    }
}

fn log_finished(threads: &mut Threads, console: &mut Console) {
    for (id, thread) in threads.extract_if(.., |_, thread| thread.is_finished()) {
        console.note(&format!(
            "request {id} {}",
            thread.join().unwrap_or_else(|_| "panicked".to_owned())
        ));
    }
}

/// A request that gets no reply, for whatever reason, is claimed again by a later poll.
fn start(
    request: Claimed,
    runner: &Runner,
    launch: &Launch,
    context: &mut Context<'_>,
    threads: &mut Threads,
) {
    let id = request.request_id;
    let runner_id = runner.id;
    let layout = context.console.layout().clone();
    let mut launch = launch.clone();
    launch.globals.connection.schemas = vec![runner.service.clone()];

    match thread::Builder::new()
        .stack_size(STACK)
        .spawn(move || handle(&request, runner_id, launch, layout))
    {
        Ok(thread) => drop(threads.insert(id, thread)),
        Err(error) => context
            .console
            .warn(&format!("could not start request {id}: {error}")),
    }
}

fn handle(request: &Claimed, runner: Uuid, mut launch: Launch, layout: Layout) -> String {
    // JSON of another shape has no command, and is refused below.
    let submission: Submission = serde_json::from_str(&request.command).unwrap_or_default();
    let shown = &submission.presentation;
    let layout = Layout {
        format: Format::from_str(&shown.format, false).unwrap_or_default(),
        columns: shown.columns.clone(),
        width: shown.width.map(usize::from),
        wide: shown.wide,
        exact: shown.exact,
        absolute: shown.absolute,
        colour: false,
        ..layout
    };

    launch.globals.output.fail_if_empty = shown.fail_if_empty;
    shown.connection.clone().adopt();
    let mut console = Console::recording(layout, submission.input.clone().into_bytes());
    let result = launch.run(&mut console, async |context| {
        let id = request.request_id;
        let confirmed = submission.confirmed.clone();
        let is_takeover = request.attempts > 1;
        context.route = Route::OnRunner(Box::new(Requested {
            id,
            confirmed,
            is_takeover,
            transcript: Transcript::default(),
        }));

        let reply = match execute(request, &submission, context).await {
            Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
            result => reply(context, result),
        };
        let summary = format!(
            "exit code {}{}",
            reply.exit_code,
            reply
                .error
                .as_ref()
                .map(|error| format!(": {error}"))
                .unwrap_or_default()
        );

        context
            .store
            .finish_request(id, runner, reply)
            .await
            .map(|()| summary)
    });
    let summary = result.unwrap_or_else(|error| format!("not finished: {}", error.with_causes()));

    format!("of role {}: {summary}", request.database_role)
}

async fn execute(
    request: &Claimed,
    submission: &Submission,
    context: &mut Context<'_>,
) -> Result<Conclusion> {
    let id = request.request_id;
    let started = operation(context, id).await?;

    // Relative times count from now, not from the runner's start.
    context.adopt_server_clock();
    let mut command = validate(&submission.words, context)?;
    let actor = submission
        .actor
        .clone()
        .unwrap_or_else(|| request.database_role.clone());
    context.settings.actor = Some(Sourced::new(actor, Origin::Derived("the request")));
    context.argv = redact_argv(&argv(&command), &context.settings.redactor());

    if catalog::effect(&command.path) == Effect::Continues {
        let (id, operation) = own_operation(request, &command, context).await?;
        if context.is_takeover() && command.path != "operation cancel" {
            if !operation.is_open() {
                return report_earlier_attempt(context, id, &operation, false).await;
            }
            if operation.action().is_some_and(Action::is_repair) {
                return Err(interrupted_repair(id, &operation));
            }
        }
    }

    let is_plan_only = command.has("--plan-only");
    // If an earlier attempt has started the operation, its members are fixed. Continue with those.
    if let Some(operation) = started {
        let needs_apply = is_plan_only || operation.awaits || operation.decision.is_some();
        if !operation.is_open() || operation.plan_digest.is_none() || needs_apply {
            return report_earlier_attempt(context, id, &operation, is_plan_only).await;
        }

        command.options.retain(|option| {
            RESUMED_FLAGS
                .iter()
                .any(|flag| option.split('=').next() == Some(flag))
        });
        (command.path, command.positionals) = ("operation resume".to_owned(), vec![id.to_string()]);
    }

    command
        .options
        .extend((!is_plan_only).then(|| "--yes".to_owned()));
    run_line(&argv(&command), context).await
}

/// The flags that `operation resume` needs again. It finds the others in the plan.
const RESUMED_FLAGS: [&str; 5] = [
    "--reason",
    "--ticket",
    "--chunk",
    "--no-canary",
    "--allow-unknown-schema",
];

fn argv(command: &CommandParts) -> Vec<String> {
    [program().to_owned()]
        .into_iter()
        .chain(command.words())
        .collect()
}

fn forbidden(why: &str) -> Error {
    Error::new(
        ExitStatus::Forbidden,
        format!("the request was refused because {why}"),
    )
}

/// Accepts only what a requester's whizbang would send: a command that can be requested, without
/// global flags or files.
fn validate(words: &[String], context: &Context<'_>) -> Result<CommandParts> {
    let line: Vec<String> = [program().to_owned()]
        .into_iter()
        .chain(words.iter().cloned())
        .collect();
    let parsed = parts(&line, context.now())
        .map_err(|error| error.hint("the runner may be an older version of whizbang"))?;
    let command = requested(parsed)?;

    // The order of options doesn't matter, but every word must be one that `parts` kept.
    let sorted = |mut words: Vec<String>| {
        words.sort_unstable();
        words
    };

    if sorted(command.words()) != sorted(words.to_vec()) {
        return Err(forbidden(
            "it has global flags, or options that are not written as `--name=value`",
        ));
    }

    let notes = usize::from(command.path == "dlq note");
    if command
        .positionals
        .iter()
        .rev()
        .skip(notes)
        .any(|word| word.starts_with('@'))
    {
        return Err(forbidden("it names a file"));
    }

    Ok(command)
}

/// Requesters may continue only what they requested. Anyone else's plan has options that no runner
/// has checked.
async fn own_operation(
    request: &Claimed,
    command: &CommandParts,
    context: &mut Context<'_>,
) -> Result<(Uuid, Operation)> {
    let id = command
        .positionals
        .first()
        .and_then(|id| parse_uuid(id).ok())
        .unwrap_or_default();

    // Cancelling and the audit log rely on the id that the database read from the request.
    if id != request.operation_id {
        return Err(forbidden(
            "it doesn't end with the operation's id in lowercase, with dashes",
        ));
    }

    match operation(context, id).await? {
        Some(found)
            if found.database_role == request.database_role
                && found.selection.get("runner").is_some() =>
        {
            Ok((id, found))
        }
        _ => Err(Error::new(
            ExitStatus::Forbidden,
            format!(
                "role {} did not request operation {id}",
                request.database_role
            ),
        )
        .hint("ask whoever started it, or use a role with direct access")),
    }
}

async fn operation(context: &mut Context<'_>, id: Uuid) -> Result<Option<Operation>> {
    context
        .store
        .read(async |tx| bulk::operation(tx, id).await)
        .await
}

fn reply(context: &mut Context<'_>, result: Result<Conclusion>) -> Reply {
    let transcript = match std::mem::take(&mut context.route) {
        Route::OnRunner(requested) => requested.transcript,
        Route::Direct | Route::ToRunner(_) => Transcript::default(),
    };

    let mut reply = match result {
        Ok(ended) => Reply {
            exit_code: ended.status as u8,
            made: ended.made,
            ..Reply::default()
        },
        Err(error) => Reply {
            exit_code: error.status() as u8,
            error: Some(error.with_causes()),
            hints: error.hints().to_vec(),
            ..Reply::default()
        },
    };

    match transcript
        .report
        .map(|report| report.render(context.console.layout()))
        .transpose()
    {
        Ok(report) => reply.output = transcript.text + &report.unwrap_or_default(),
        Err(error) => reply.warnings.push(error.with_causes()),
    }

    for (remark, text) in transcript.remarks {
        if remark == Remark::Warning {
            &mut reply.warnings
        } else {
            &mut reply.notes
        }
        .push(text);
    }

    reply
}
