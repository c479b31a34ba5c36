//! From the arguments to the exit code: parse, resolve the settings, run the command under its time
//! limit, stop it on Ctrl-C, print what went wrong.

mod signals;

use std::ffi::OsString;
use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::task::Poll;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{CommandFactory, Parser};
use uuid::Uuid;

use crate::cli::{Cli, Command};
use crate::commands::overview::Overview;
use crate::commands::{check, completions, runbook};
use crate::context::Context;
use crate::domain::check::State;
use crate::domain::printed::{command, is_change, named_page, program, started_as};
use crate::domain::tools::instant::Instant;
use crate::domain::tools::time_input::parse_time;
use crate::domain::unquoted;
use crate::error::{Error, ExitStatus, Result};
use crate::globals::Globals;
use crate::help;
use crate::settings::{ASKS_FOR_COMPLETIONS, ConnectTarget, Env, Origin, Settings, resolve};
use crate::store::cancel;
use crate::store::{Limits, Phase, Progress, Store, Unfinished};
use crate::ui::{Console, Streams, is_closed_pipe};
use crate::view::{Format, Layout};

/// How long to wait for an in-flight COMMIT after Ctrl-C or `--timeout`.
const COMMIT_GRACE: Duration = Duration::from_secs(10);

/// Runs one command line. All state is passed in, except the connection flags of suggested commands
/// (`domain/printed.rs`).
///
/// `check` uses only monitoring plugin exit codes, so any failure, even a panic, becomes UNKNOWN.
pub fn run(argv: Vec<OsString>, env: Env, mut streams: Streams) -> ExitStatus {
    started_as(argv.first());
    if let Some(shell) = env.var(ASKS_FOR_COMPLETIONS).map(str::to_owned) {
        let answer = completions::answer(&shell, Cli::whole(), &argv, env);
        // Ignore errors, because the shell may have gone away.
        let _ = streams.stdout.write_all(answer.as_bytes()).and_then(|()| streams.stdout.flush());
        return ExitStatus::Ok;
    }
    // A panic has its own exit code. The hook has already printed the message.
    let run = AssertUnwindSafe(|| run_command(&argv, env, streams));
    catch_unwind(run).unwrap_or_else(|_| match names_check(&argv) {
        true => ExitStatus::CHECK_UNKNOWN,
        false => ExitStatus::Bug,
    })
}

fn run_command(argv: &[OsString], env: Env, streams: Streams) -> ExitStatus {
    let cli = match Cli::try_parse_from(argv) {
        Ok(cli) => cli,
        Err(error) => return answer(error, argv, &env, streams),
    };
    let unreachable = match &cli.command {
        Some(Command::Check(check)) => Some(check.unreachable()),
        _ => None,
    };
    let clock = Clock::of(&env);
    let now = clock.as_ref().map_or(Instant::Infinity, |clock| clock.now);
    let layout = layout(&cli.globals, &env, &streams, now);
    let colour_notes = colour(cli.globals.output.no_color, &env, streams.stderr_is_terminal);
    let mut console = Console::new(streams, layout, cli.globals.output.quiet, colour_notes);
    cli.globals.connection.printed().adopt();
    let result = clock.and_then(|clock| execute(cli, env, &mut console, argv, &clock));
    result.unwrap_or_else(|error| match unreachable {
        Some(unreachable) => check::unknown(&mut console, &error, unreachable),
        // A closed pipe, as with `head`, is not a failure for a command that only displays data.
        None if is_closed_pipe(&error) && only_shows(argv) => ExitStatus::Ok,
        None => {
            if !is_closed_pipe(&error) {
                console.error(&error);
            }
            error.status()
        }
    })
}

/// Commands whose exit code is a result, which is unknown if they are cut short.
const ANSWERS: [&str; 5] = ["audit verify", "config check", "invariant check", "runbook", "saga probe"];

/// Whether a command neither changes anything nor answers by its exit code.
fn only_shows(argv: &[OsString]) -> bool {
    let path = named(argv);
    !is_change(&path) && !ANSWERS.contains(&path.as_str())
}

/// Whether the command is `check`, even if its arguments are invalid.
fn names_check(argv: &[OsString]) -> bool {
    named(argv) == "check"
}

/// The command's name, such as `dlq list`, even if its arguments are invalid.
fn named(argv: &[OsString]) -> String {
    let matches = Cli::command().ignore_errors(true).try_get_matches_from(argv).unwrap_or_default();
    let mut words = Vec::new();
    let mut below = matches.subcommand();
    while let Some((name, matches)) = below {
        words.push(name);
        below = matches.subcommand();
    }
    words.join(" ")
}

fn execute(
    cli: Cli,
    env: Env,
    console: &mut Console,
    argv: &[OsString],
    clock: &Clock,
) -> Result<ExitStatus> {
    let Cli { globals, command } = cli;
    let command = command.unwrap_or(Command::Overview(Overview::default()));
    if let Some(status) = command.run_alone(console, &globals, &env)? {
        return Ok(status);
    }
    runbook::end_with_it(&env);
    init_logging(globals.output.verbose);
    let settings = resolve(&globals.connection, &env)?;
    console.warn_of_configuration(settings.left_out.as_deref());
    tracing::debug!("connect to {}", settings.target);
    settings.target.notes.iter().for_each(|note| tracing::debug!("{note}"));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Error::new(ExitStatus::Failed, "could not start the runtime").because(error))?;
    let store = Store::new(settings.target.clone(), limits(&settings), settings.schemas.value.clone());
    let (target, limits, progress) = (settings.target.clone(), store.limits(), store.progress());
    let time_limits = TimeLimits::of(&command, &settings, clock);
    let argv: Vec<String> = argv.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let mut context = Context {
        console,
        settings,
        store,
        globals,
        env,
        argv: crate::domain::redact::command_line::redact_argv(&argv),
        clock_is_given: clock.given,
        made: None,
    };
    // `doctor` includes these warnings in its report.
    let is_doctor = matches!(command, Command::Doctor(_));
    let is_overview = matches!(command, Command::Overview(_));
    let result = runtime.block_on(async {
        let result = interruptible(command.run(&mut context), time_limits.work, &progress).await;
        if let (Ok(Ok(_)), false) = (&result, is_doctor) {
            context.warn_of_unknown_schema();
        }
        let disconnect = async {
            match &result {
                Err(Interruption { backends, .. }) if !backends.is_empty() => {
                    cancel(&progress, limits.connect, backends).await
                }
                _ => context.store.close().await,
            }
        };
        // The outcome is known, so do not wait long. An unresponsive server will notice the disconnect itself.
        let _ = tokio::time::timeout(time_limits.disconnect, disconnect).await;
        result.unwrap_or_else(|stopped| Err(stopped.error))
    });
    // A pending DNS lookup must not delay the exit.
    runtime.shutdown_background();
    result.map_err(|error| if is_overview { welcome(error, &target) } else { error })
}

struct TimeLimits {
    /// The limit for the command itself, if any.
    work: Option<Duration>,
    /// The limit for disconnecting.
    disconnect: Duration,
}

impl TimeLimits {
    /// `check -t` counts from startup, and reserves a tenth of its time for shutting down.
    fn of(command: &Command, settings: &Settings, clock: &Clock) -> Self {
        let timeout = settings.timeout.as_ref().map(|timeout| timeout.value);
        let limit = match command {
            Command::Check(check) => check.limit(),
            _ => None,
        };
        match limit {
            None => Self { work: timeout, disconnect: settings.connect_timeout.value },
            Some(limit) => {
                let disconnect = limit / 10;
                let work = (limit - disconnect).saturating_sub(clock.began.elapsed());
                Self { work: Some(timeout.map_or(work, |timeout| timeout.min(work))), disconnect }
            }
        }
    }
}

/// Adds first-run hints if no database was specified and the default one is unavailable.
fn welcome(error: Error, target: &ConnectTarget) -> Error {
    let named = |origin: &Origin| !matches!(origin, Origin::Default | Origin::Derived(_));
    if error.status() != ExitStatus::Unavailable
        || named(&target.server.host.origin)
        || named(&target.database.origin)
    {
        return error;
    }
    Error::new(ExitStatus::Unavailable, "no database is named, and there is none by default")
        .hint(format!("name one: `{} --database-url postgres://USER@HOST/DATABASE`", program()))
        .hint(format!(
            "or for good: set WHIZBANG_DATABASE_URL, or write a profile (see {})",
            command!("help config")
        ))
        .hint(format!("or try it out with {}, which needs no database of yours", command!("demo")))
}

/// Logs each statement with its row count and duration for `-v`, and the driver's messages too for `-vv`.
fn init_logging(verbose: u8) {
    let level = match verbose {
        0 => return,
        1 => tracing::Level::DEBUG,
        _ => tracing::Level::TRACE,
    };
    // If a test runs several commands in one process, the first one sets the level.
    let _ = tracing_subscriber::fmt()
        .with_writer(std::io::stderr)
        .with_max_level(level)
        .with_ansi(false)
        .with_target(verbose > 1)
        .without_time()
        .try_init();
}

/// An interrupted command, and the backends that had open transactions.
struct Interruption {
    error: Error,
    backends: Vec<crate::store::Backend>,
}

/// Runs the command until it finishes, is interrupted or times out.
///
/// An in-flight COMMIT and its report are awaited, because the outcome would otherwise be unknown. The remaining chunks
/// of a bulk operation are not.
async fn interruptible(
    command: impl Future<Output = Result<ExitStatus>>,
    timeout: Option<Duration>,
    progress: &Progress,
) -> Result<Result<ExitStatus>, Interruption> {
    tokio::pin!(command);
    let limit = async {
        match timeout {
            Some(timeout) => tokio::time::sleep(timeout).await,
            None => std::future::pending().await,
        }
    };
    let error = tokio::select! {
        // Poll the command first, so that Ctrl-C keeps its default action while ids are being typed on standard input.
        biased;
        done = &mut command => return Ok(done),
        () = signals::asked_to_stop() => Error::new(ExitStatus::Interrupted, "interrupted"),
        () = limit => Error::new(ExitStatus::Timeout, "the time limit of the command ran out")
            .hint("raise `--timeout` or narrow the question"),
    };
    let operation = progress.operation();
    if progress.phase() == Phase::Committing {
        // This is polled each time the command makes progress.
        let between_chunks = std::future::poll_fn(|_| match (progress.unfinished(), progress.phase()) {
            (Some(_), Phase::Idle | Phase::Open) => Poll::Ready(()),
            _ => Poll::Pending,
        });
        tokio::select! {
            biased;
            done = &mut command => return Ok(done),
            () = between_chunks => (),
            () = tokio::time::sleep(COMMIT_GRACE) => (),
        }
    }
    let error = match (progress.unfinished(), progress.phase(), operation) {
        (Some(Unfinished::Items(operation)), ..) => resumable(error, operation),
        (Some(Unfinished::Repair), ..) => {
            error.hint("run the same command again: it asks how far the repair came, and does nothing twice")
        }
        (_, Phase::Committing, Some(operation)) => error.hint(format!(
            "run {}: the change was being committed, and it is not known whether it was",
            command!("audit show {operation}")
        )),
        (.., Some(_)) => error.hint("note that nothing was changed: the transaction was rolled back"),
        _ => error,
    };
    Err(Interruption { error, backends: progress.backends() })
}

/// Explains how to resume. Chunks are atomic, so a bulk operation continues after the last committed one.
fn resumable(error: Error, operation: Uuid) -> Error {
    error
        .hint(format!(
            "go on with {}: what was committed stays done",
            command!("operation resume {operation}")
        ))
        .hint(format!("or leave the rest undone with {}", command!("operation cancel {operation}")))
}

/// Handles help, version and usage errors. For `check`, a usage error becomes the plugin's result.
fn answer(error: clap::Error, argv: &[OsString], env: &Env, streams: Streams) -> ExitStatus {
    let is_help = matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion);
    if error.kind() == ErrorKind::DisplayVersion {
        return show(&error, is_help, streams);
    }
    if is_help || error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        // Rendering the pages takes a few milliseconds, so do it only when one is shown.
        let program = help::with_pages(Cli::whole(), |name| argv.iter().any(|word| word == name));
        let shown = program.try_get_matches_from(argv).err().unwrap_or(error);
        return show(&shown, is_help, streams);
    }
    let colour_notes = colour(false, env, streams.stderr_is_terminal);
    let layout = Layout {
        format: Format::Table,
        columns: None,
        wide: false,
        exact: false,
        width: None,
        absolute: false,
        colour: false,
        local: false,
        several_services: false,
        now: Instant::Infinity,
    };
    let mut console = Console::new(streams, layout, false, colour_notes);
    let error = lost_quotes(&error, argv).unwrap_or_else(|| help::explain(&Cli::whole(), &error));
    if named(argv) == "check" {
        return check::unknown(&mut console, &error, State::Unknown);
    }
    console.error(&error);
    error.status()
}

/// Detects an error caused by a multi-word reason without quotes.
fn lost_quotes(error: &clap::Error, argv: &[OsString]) -> Option<Error> {
    let argv: Vec<String> = argv.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    unquoted::reason(&argv, |word| {
        let named = [ContextKind::InvalidArg, ContextKind::InvalidValue].map(|kind| error.get(kind));
        named.into_iter().flatten().any(|value| matches!(value, ContextValue::String(text) if text == word))
    })
}

/// Prints help to standard output if it was requested, and to standard error if arguments were missing.
fn show(page: &clap::Error, asked: bool, mut streams: Streams) -> ExitStatus {
    let (out, terminal) = match asked {
        true => (&mut streams.stdout, streams.stdout_is_terminal),
        false => (&mut streams.stderr, streams.stderr_is_terminal),
    };
    let text = page.render();
    let text = named_page(&if terminal { text.ansi().to_string() } else { text.to_string() });
    match writeln!(out, "{}", text.trim_end()).and_then(|()| out.flush()) {
        Ok(()) if asked => ExitStatus::Ok,
        Err(error) if asked && error.kind() == std::io::ErrorKind::BrokenPipe => ExitStatus::Ok,
        _ => ExitStatus::Usage,
    }
}

/// The time at which the command began.
struct Clock {
    now: Instant,
    /// The start time on the monotonic clock.
    began: std::time::Instant,
    /// Whether `WHIZBANG_NOW` fixed the time, for reproducible output.
    given: bool,
}

impl Clock {
    fn of(env: &Env) -> Result<Self> {
        let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let now = Instant::from_unix_micros(i64::try_from(since_epoch.as_micros()).unwrap_or(i64::MAX));
        let began = std::time::Instant::now();
        match env.var("WHIZBANG_NOW") {
            None => Ok(Self { now, began, given: false }),
            Some(text) => parse_time(text, now)
                .map(|now| Self { now, began, given: true })
                .map_err(|problem| Error::config(format!("WHIZBANG_NOW: {problem}"))),
        }
    }
}

fn layout(globals: &Globals, env: &Env, streams: &Streams, now: Instant) -> Layout {
    let output = &globals.output;
    Layout {
        format: output.format,
        columns: output.columns.clone(),
        wide: output.wide,
        exact: output.exact,
        width: streams.stdout_columns.filter(|_| !output.wide),
        // Choosing a time zone implies absolute times.
        absolute: output.wide || output.utc || output.local,
        colour: colour(output.no_color, env, streams.stdout_is_terminal),
        local: output.local,
        several_services: globals.connection.all_schemas || globals.connection.schemas.len() > 1,
        now,
    }
}

/// NO_COLOR and --no-color win over CLICOLOR_FORCE, which wins over the kind of stream.
fn colour(no_color: bool, env: &Env, terminal: bool) -> bool {
    let set = |name: &str| env.var(name).is_some_and(|value| !value.is_empty());
    let forced = set("CLICOLOR_FORCE") && env.var("CLICOLOR_FORCE") != Some("0");
    !no_color && !set("NO_COLOR") && (forced || terminal)
}

fn limits(settings: &Settings) -> Limits {
    Limits {
        connect: settings.connect_timeout.value,
        statement: settings.statement_timeout.value,
        lock: settings.lock_timeout.value,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_whose_exit_code_says_something_does_not_only_show() {
        let shows = |line: &str| only_shows(&line.split(' ').map(OsString::from).collect::<Vec<_>>());
        for line in ["whizbang", "whizbang --wide dlq list --limit 5", "whizbang watch -o ndjson"] {
            assert!(shows(line), "{line}");
        }
        for line in
            ["whizbang replay --all --yes", "whizbang -q audit verify", "whizbang runbook nightly.toml"]
        {
            assert!(!shows(line), "{line}");
        }
    }
}
