//! From the arguments to the exit code: parse, run the command, print what went wrong.

pub mod args;
mod fleet;
pub mod help;
pub mod report_kinds;
mod requester;
mod runner;
mod short_ids;

use std::ffi::OsString;
use std::panic::{AssertUnwindSafe, catch_unwind};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{CommandFactory, Parser};

use self::short_ids::ShortIds;
use crate::base::instant::Instant;
use crate::cli::args::{Cli, Command};
use crate::commands::overview::Overview;
use crate::commands::{check, completions, config, runbook};
use crate::domain::check::State;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::{Globals, innermost_command};
use crate::invocation::catalog::{self, Effect};
use crate::invocation::suggest::{command, named_page, program, set_interactive, started_as};
use crate::invocation::unquoted_reason;
use crate::notify;
use crate::output::format::{Format, Layout};
use crate::output::terminal::{Console, Streams, is_closed_pipe};
use crate::session::context::Context;
use crate::session::launch::{Clock, Launch};
use crate::settings::{ASKS_FOR_COMPLETIONS, ConnectTarget, Env, Origin};

/// Runs one command line. All state is passed in, except the connection flags of suggested commands
/// (`domain/printed.rs`).
///
/// `check` uses only monitoring plugin exit codes, so any failure, even a panic, becomes UNKNOWN.
pub fn run(argv: Vec<OsString>, env: Env, mut streams: Streams) -> ExitStatus {
    started_as(argv.first());
    if let Some(shell) = env.var(ASKS_FOR_COMPLETIONS).map(str::to_owned) {
        let answer = completions::answer(&shell, Cli::whole(), &argv, env);
        // Ignore errors, because the shell may have gone away.
        let _ = streams
            .stdout
            .write_all(answer.as_bytes())
            .and_then(|()| streams.stdout.flush());
        return ExitStatus::Ok;
    }

    // A panic has its own exit code. The hook has already printed the message.
    let run = AssertUnwindSafe(|| run_command(&argv, env, streams));
    catch_unwind(run).unwrap_or_else(|_| {
        if names_check(&argv) {
            ExitStatus::CHECK_UNKNOWN
        } else {
            ExitStatus::Bug
        }
    })
}

fn run_command(argv: &[OsString], env: Env, streams: Streams) -> ExitStatus {
    let short_ids = ShortIds::among(
        argv,
        streams.stdin_is_terminal && streams.stderr_is_terminal,
    );
    let cli = match Cli::try_parse_from(short_ids.with_placeholders(argv)) {
        Ok(cli) => cli,
        Err(error) => return answer(error, argv, &env, streams),
    };
    let unreachable = cli.command.as_ref().and_then(unreachable);
    let env = env.with_terminal(streams.stderr_is_terminal);
    let clock = Clock::of(&env);
    let now = clock.as_ref().map_or(Instant::Infinity, |clock| clock.now);
    let layout = layout(&cli.globals, &env, &streams, now);
    let colour_notes = colour(
        cli.globals.output.no_color,
        &env,
        streams.stderr_is_terminal,
    );
    let mut console = Console::new(streams, layout, cli.globals.output.quiet, colour_notes);
    cli.globals.connection.printed().adopt();
    set_interactive(console.interactive());
    let result = clock.and_then(|clock| execute(cli, env, &mut console, argv, &short_ids, clock));

    result.unwrap_or_else(|error| fail(&mut console, &error, unreachable, argv))
}

/// The state that `check` reports if it can't reach the server. It is `None` for other commands.
fn unreachable(command: &Command) -> Option<State> {
    if let Command::Check(check) = command {
        Some(check.unreachable())
    } else {
        None
    }
}

/// Prints an error and returns its exit code.
fn fail(
    console: &mut Console,
    error: &Error,
    unreachable: Option<State>,
    argv: &[OsString],
) -> ExitStatus {
    match unreachable {
        Some(unreachable) => check::unknown(console, error, unreachable),
        // A closed pipe, as with `head`, is not a failure for a command that only displays data.
        None if is_closed_pipe(error) && only_shows(argv) => ExitStatus::Ok,
        None => {
            if !is_closed_pipe(error) {
                console.error(error);
            }
            error.status()
        }
    }
}

/// Whether a command neither changes anything nor answers by its exit code.
fn only_shows(argv: &[OsString]) -> bool {
    matches!(catalog::effect(&named(argv)), Effect::Reads | Effect::Local)
}

/// Whether the command is `check`, even if its arguments are invalid.
fn names_check(argv: &[OsString]) -> bool {
    named(argv) == "check"
}

/// The command's name, such as `dlq list`, even if its arguments are invalid.
fn named(argv: &[OsString]) -> String {
    let matches = Cli::command()
        .ignore_errors(true)
        .try_get_matches_from(argv)
        .unwrap_or_default();
    innermost_command(&matches).0
}

fn execute(
    cli: Cli,
    env: Env,
    console: &mut Console,
    argv: &[OsString],
    short_ids: &ShortIds,
    clock: Clock,
) -> Result<ExitStatus> {
    let Cli { globals, command } = cli;
    let command = command.unwrap_or(Command::Overview(Overview::default()));

    // These two are the same for every fleet, and must work when the configuration does not.
    let ignores_fleet = matches!(
        command,
        Command::Help(_) | Command::Config(config::Command::Check(_))
    );

    if (ignores_fleet || globals.connection.fleet.is_none())
        && let Some(status) = command.run_alone(console, &globals, &env)?
    {
        return Ok(status);
    }

    runbook::stop_with_parent(&env);
    init_logging(globals.output.verbose);
    let hard_limit = match &command {
        Command::Check(check) => check.limit(),
        _ => None,
    };
    let words = argv
        .iter()
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    let launch = Launch {
        globals,
        env,
        argv: words,
        clock,
        hard_limit,
    };
    let notification = notification(&command).map(|request| (request, launch.clone()));
    let unreachable = unreachable(&command);
    let result = match (launch.globals.connection.fleet.clone(), command) {
        (Some(name), command) => fleet::run(&name, command, &named(argv), launch, console),
        (None, Command::Runner(flags)) => runner::run(&flags, launch, console),
        (None, command) => run_on_database(command, launch, console, argv, short_ids),
    };

    // Print the result before posting it, which may take a while.
    let status = result.as_ref().map_or_else(
        |error| fail(console, error, unreachable, argv),
        |ended| ended.status,
    );
    notification
        .iter()
        .for_each(|(request, launch)| notify::send(request, &result, launch, console));

    Ok(status)
}

/// What the command's `--notify` asks for.
fn notification(command: &Command) -> Option<notify::Request> {
    let (webhook, source, job) = match command {
        Command::Check(check) => (&check.notify, "check", Some(check.job())),
        Command::Runbook(runbook) => (
            &runbook.notify,
            "runbook",
            Some(runbook.file().display().to_string()),
        ),
        Command::Report(report) => (&report.notify, "report", None),
        _ => return None,
    };

    Some(notify::Request {
        webhook: webhook.clone()?,
        source,
        job,
    })
}

fn run_on_database(
    command: Command,
    launch: Launch,
    console: &mut Console,
    argv: &[OsString],
    short_ids: &ShortIds,
) -> Result<Conclusion> {
    let is_doctor = matches!(command, Command::Doctor(_));
    let is_overview = matches!(command, Command::Overview(_));
    let is_change = match &command {
        Command::Check(check) => check.acknowledges(),
        _ => catalog::is_change(&named(argv)),
    };
    let run = async |context: &mut Context<'_>| {
        let expanded = if short_ids.is_empty() {
            None
        } else {
            Some(short_ids.expand(context).await?)
        };
        if is_change {
            requester::choose_route(context, expanded.as_deref().unwrap_or(argv)).await?;
        }

        match expanded {
            Some(argv) => run_line(&argv, context).await,
            None => command.run(context).await,
        }
    };

    launch.run(console, async |context| match run(context).await {
        Err(error) if is_overview => Err(welcome(error, &context.settings.target)),
        // `doctor` includes this warning in its report.
        Ok(ended) if !is_doctor => {
            context.warn_of_schema();
            Ok(ended)
        }
        result => result,
    })
}

/// Parses a command line and runs it on the database.
async fn run_line(
    argv: &[impl Into<OsString> + Clone],
    context: &mut Context<'_>,
) -> Result<Conclusion> {
    let cli =
        Cli::try_parse_from(argv.to_vec()).map_err(|error| help::explain(&Cli::whole(), &error))?;
    Box::pin(
        cli.command
            .unwrap_or(Command::Overview(Overview::default()))
            .run(context),
    )
    .await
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

    Error::new(ExitStatus::Unavailable, "no database specified")
        .hint(format!(
            "from your .NET service's directory, run {} to set up a profile",
            command!("connect")
        ))
        .hint(format!(
            "or use `{} --database-url postgres://USER@HOST/DATABASE`, or set \
             WHIZBANG_DATABASE_URL",
            program()
        ))
        .hint(format!(
            "to try whizbang without a database, run {}",
            command!("demo")
        ))
}

/// Logs each statement with its row count and duration for `-v`, and the driver's messages too for
/// `-vv`.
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

/// Handles help, version and usage errors. For `check`, a usage error becomes the plugin's result.
fn answer(error: clap::Error, argv: &[OsString], env: &Env, streams: Streams) -> ExitStatus {
    let is_help = matches!(
        error.kind(),
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion
    );
    if error.kind() == ErrorKind::DisplayVersion {
        return show(&error, is_help, streams);
    }

    if is_help || error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        // Rendering the pages takes a few milliseconds, so do it only when one is shown.
        let mut program =
            help::with_pages(Cli::whole(), |name| argv.iter().any(|word| word == name));
        let shown = program
            .try_get_matches_from_mut(argv)
            .err()
            .unwrap_or(error);

        // The process is about to end, and freeing the whole command tree would take a quarter of
        // its time.
        std::mem::forget(program);
        return show(&shown, is_help, streams);
    }

    let colour_notes = colour(false, env, streams.stderr_is_terminal);
    let layout = Layout {
        format: Format::Table,
        columns: None,
        wide: false,
        exact: false,
        width: None,
        height: None,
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
    let argv: Vec<String> = argv
        .iter()
        .map(|word| word.to_string_lossy().into_owned())
        .collect();

    unquoted_reason::reason(&argv, |word| {
        let named =
            [ContextKind::InvalidArg, ContextKind::InvalidValue].map(|kind| error.get(kind));
        named
            .into_iter()
            .flatten()
            .any(|value| matches!(value, ContextValue::String(text) if text == word))
    })
}

/// Prints help to standard output if it was requested, and to standard error if arguments were
/// missing.
fn show(page: &clap::Error, asked: bool, mut streams: Streams) -> ExitStatus {
    let (out, terminal) = if asked {
        (&mut streams.stdout, streams.stdout_is_terminal)
    } else {
        (&mut streams.stderr, streams.stderr_is_terminal)
    };
    let text = page.render();
    let text = named_page(&if terminal {
        text.ansi().to_string()
    } else {
        text.to_string()
    });

    match writeln!(out, "{}", text.trim_end()).and_then(|()| out.flush()) {
        Ok(()) if asked => ExitStatus::Ok,
        Err(error) if asked && error.kind() == std::io::ErrorKind::BrokenPipe => ExitStatus::Ok,
        _ => ExitStatus::Usage,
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
        height: streams.stdout_rows,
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_whose_exit_code_says_something_does_not_only_show() {
        let shows =
            |line: &str| only_shows(&line.split(' ').map(OsString::from).collect::<Vec<_>>());
        for line in [
            "whizbang",
            "whizbang --wide dlq list --limit 5",
            "whizbang watch -o ndjson",
        ] {
            assert!(shows(line), "{line}");
        }

        for line in [
            "whizbang replay --all --yes",
            "whizbang -q audit verify",
            "whizbang runbook nightly.toml",
        ] {
            assert!(!shows(line), "{line}");
        }
    }
}
