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
use crate::context::{Context, scope};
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

/// How long a COMMIT that is on its way may still take after Ctrl-C or `--timeout`.
const COMMIT_GRACE: Duration = Duration::from_secs(10);

/// Runs one command line. All that it touches is given, but for what printed commands mean (`domain/printed.rs`).
///
/// `check` answers with the codes of monitoring plugins alone: whatever goes wrong is UNKNOWN there, a bug included.
pub fn run(argv: Vec<OsString>, env: Env, mut streams: Streams) -> ExitStatus {
    started_as(argv.first());
    if let Some(shell) = env.var(ASKS_FOR_COMPLETIONS).map(str::to_owned) {
        let answer = completions::answer(&shell, Cli::whole(), &argv, env);
        // A shell that has gone away needs none.
        let _ = streams.stdout.write_all(answer.as_bytes()).and_then(|()| streams.stdout.flush());
        return ExitStatus::Ok;
    }
    // A bug has an exit code of its own; the panic has printed what it is by then.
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
        // A reader that has seen enough, as `head` does, is no failure of a command that only shows something.
        None if is_closed_pipe(&error) && only_shows(argv) => ExitStatus::Ok,
        None => {
            if !is_closed_pipe(&error) {
                console.error(&error);
            }
            error.status()
        }
    })
}

/// Commands that answer by their exit code as well, which nobody knows before their end.
const ANSWERS: [&str; 5] = ["audit verify", "config check", "invariant check", "runbook", "saga probe"];

/// Whether a command neither changes anything nor answers by its exit code.
fn only_shows(argv: &[OsString]) -> bool {
    let path = named(argv);
    !is_change(&path) && !ANSWERS.contains(&path.as_str())
}

/// Whether a command line, right or wrong, is one of `check`.
fn names_check(argv: &[OsString]) -> bool {
    named(argv) == "check"
}

/// The command of a command line, right or wrong: `dlq list`.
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
    tell(globals.output.verbose);
    let settings = resolve(&globals.connection.settings(), &env)?;
    console.warn_of_configuration(settings.left_out.as_deref());
    tracing::debug!("connect to {}", settings.target);
    settings.target.notes.iter().for_each(|note| tracing::debug!("{note}"));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| Error::new(ExitStatus::Failed, "could not start the runtime").because(error))?;
    let store = Store::new(settings.target.clone(), limits(&settings), scope(&settings));
    let (target, limits, progress) = (settings.target.clone(), store.limits(), store.progress());
    let patience = Patience::of(&command, &settings, clock);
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
    // Its report says the same, and more.
    let is_doctor = matches!(command, Command::Doctor(_));
    let is_overview = matches!(command, Command::Overview(_));
    let result = runtime.block_on(async {
        let result = interruptible(command.run(&mut context), patience.work, &progress).await;
        if let (Ok(Ok(_)), false) = (&result, is_doctor) {
            context.warn_of_unknown_schema();
        }
        let goodbye = async {
            match &result {
                Err(Stopped { backends, .. }) if !backends.is_empty() => {
                    cancel(&progress, limits.connect, backends).await
                }
                _ => context.store.close().await,
            }
        };
        // The outcome is known. A server that does not answer any more notices by itself that nobody is there.
        let _ = tokio::time::timeout(patience.goodbye, goodbye).await;
        result.unwrap_or_else(|stopped| Err(stopped.error))
    });
    // A name that is still being looked up must not hold up the end.
    runtime.shutdown_background();
    result.map_err(|error| if is_overview { welcome(error, &target) } else { error })
}

/// How long a command may take.
struct Patience {
    /// For its work; `None`: as long as it needs.
    work: Option<Duration>,
    /// For taking leave of the server.
    goodbye: Duration,
}

impl Patience {
    /// `check -t` counts from the beginning, and keeps a tenth of its time for the end.
    fn of(command: &Command, settings: &Settings, clock: &Clock) -> Self {
        let timeout = settings.timeout.as_ref().map(|timeout| timeout.value);
        let limit = match command {
            Command::Check(check) => check.limit(),
            _ => None,
        };
        match limit {
            None => Self { work: timeout, goodbye: settings.connect_timeout.value },
            Some(limit) => {
                let goodbye = limit / 10;
                let work = (limit - goodbye).saturating_sub(clock.began.elapsed());
                Self { work: Some(timeout.map_or(work, |timeout| timeout.min(work))), goodbye }
            }
        }
    }
}

/// Who named no database, and has none here, may be here for the first time.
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

/// `-v`: each statement with its rows and its time, on standard error; `-vv`: what the driver says as well.
fn tell(verbose: u8) {
    let level = match verbose {
        0 => return,
        1 => tracing::Level::DEBUG,
        _ => tracing::Level::TRACE,
    };
    // In a process that runs several commands (a test) the first one decides.
    let _ = tracing_subscriber::fmt()
        .with_writer(std::io::stderr)
        .with_max_level(level)
        .with_ansi(false)
        .with_target(verbose > 1)
        .without_time()
        .try_init();
}

/// A command that was given up, with the transactions that were open then.
struct Stopped {
    error: Error,
    backends: Vec<crate::store::Backend>,
}

/// Runs the command until it is done, Ctrl-C is pressed, or the time is up. A COMMIT that is on its way
/// is waited for, because giving it up would leave its outcome unknown, and then the report of the change; but not what else
/// an operation of many items has left to do.
async fn interruptible(
    command: impl Future<Output = Result<ExitStatus>>,
    timeout: Option<Duration>,
    progress: &Progress,
) -> Result<Result<ExitStatus>, Stopped> {
    tokio::pin!(command);
    let limit = async {
        match timeout {
            Some(timeout) => tokio::time::sleep(timeout).await,
            None => std::future::pending().await,
        }
    };
    let error = tokio::select! {
        // Ids are read first of all. While a command waits for those that somebody types, Ctrl-C ends it as the system does.
        biased;
        done = &mut command => return Ok(done),
        () = signals::asked_to_stop() => Error::new(ExitStatus::Interrupted, "interrupted"),
        () = limit => Error::new(ExitStatus::Timeout, "the time limit of the command ran out")
            .hint("raise `--timeout` or narrow the question"),
    };
    let operation = progress.operation();
    if progress.phase() == Phase::Committing {
        // Asked whenever the command has gone on.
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
    Err(Stopped { error, backends: progress.backends() })
}

/// What is committed of an operation of many items stays; a chunk is done or not done, and the next one begins there.
fn resumable(error: Error, operation: Uuid) -> Error {
    error
        .hint(format!(
            "go on with {}: what was committed stays done",
            command!("operation resume {operation}")
        ))
        .hint(format!("or leave the rest undone with {}", command!("operation cancel {operation}")))
}

/// Answers a command line that is none to be run. What is wrong with a `check` is its answer.
fn answer(error: clap::Error, argv: &[OsString], env: &Env, streams: Streams) -> ExitStatus {
    let is_help = matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion);
    if error.kind() == ErrorKind::DisplayVersion {
        return show(&error, is_help, streams);
    }
    if is_help || error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        // Pages take some milliseconds to make, so clap gets them only when it has to show one.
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

/// Whether what is wrong with a command line are words of its reason, which lost its quotes.
fn lost_quotes(error: &clap::Error, argv: &[OsString]) -> Option<Error> {
    let argv: Vec<String> = argv.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    unquoted::reason(&argv, |word| {
        let named = [ContextKind::InvalidArg, ContextKind::InvalidValue].map(|kind| error.get(kind));
        named.into_iter().flatten().any(|value| matches!(value, ContextValue::String(text) if text == word))
    })
}

/// Shows a page: on standard output where it was asked for, else on standard error, as something is missing.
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
    /// The same on a clock that nobody sets.
    began: std::time::Instant,
    /// Given in WHIZBANG_NOW, so that output can be compared.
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
        // Who says which clock wants to read it.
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
