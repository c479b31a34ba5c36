//! The entry point: parses the arguments, runs the command, and maps its result to an exit code.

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
use crate::cli::args::{Cli, TopLevelCommand};
use crate::commands::overview::OverviewArgs;
use crate::commands::{check, completions, config, runbook};
use crate::domain::check::CheckState;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::{GlobalArgs, innermost_command};
use crate::invocation::catalog::{self, CommandEffect};
use crate::invocation::short_ids::IdAbbreviations;
use crate::invocation::suggest::{
    command, program_name, set_interactive, set_program_name, with_program_name,
};
use crate::invocation::unquoted_reason;
use crate::notify;
use crate::output::format::{Format, Layout};
use crate::output::terminal::{Console, StandardStreams, is_closed_pipe};
use crate::session::context::Context;
use crate::session::launch::{Launch, StartClock};
use crate::settings::{COMPLETION_VARIABLE, ConnectTarget, Env, Origin};

/// Runs one command line. All state is passed in, except the connection flags of suggested commands
/// (see `invocation::suggest`).
///
/// `check` uses only monitoring plugin exit codes, so any failure, even a panic, becomes UNKNOWN.
pub fn run(argv: Vec<OsString>, env: Env, mut streams: StandardStreams) -> ExitStatus {
    set_program_name(argv.first());

    if let Some(shell) = env.var(COMPLETION_VARIABLE).map(str::to_owned) {
        let candidates = completions::render_completions(&shell, Cli::full_command(), &argv, env);
        // Ignore errors, because the shell may have gone away.
        let _ = streams
            .stdout
            .write_all(candidates.as_bytes())
            .and_then(|()| streams.stdout.flush());
        return ExitStatus::Ok;
    }

    // A panic has its own exit code. The hook has already printed the message.
    let run = AssertUnwindSafe(|| parse_and_run(&argv, env, streams));
    catch_unwind(run).unwrap_or_else(|_| {
        if is_check(&argv) {
            ExitStatus::CHECK_UNKNOWN
        } else {
            ExitStatus::Bug
        }
    })
}

fn parse_and_run(argv: &[OsString], env: Env, streams: StandardStreams) -> ExitStatus {
    let on_terminal = streams.stdin_is_terminal && streams.stderr_is_terminal;
    let short_ids = ShortIds::from_argv(argv, on_terminal);
    let cli = match Cli::try_parse_from(short_ids.with_placeholders(argv)) {
        Ok(cli) => cli,
        Err(error) => return handle_parse_error(error, argv, &env, streams),
    };

    let if_unreachable = cli.command.as_ref().and_then(state_if_unreachable);
    let env = env.with_terminal(streams.stderr_is_terminal);
    let clock = StartClock::from_env(&env);
    let now = clock.as_ref().map_or(Instant::Infinity, |clock| clock.now);
    let layout = build_layout(&cli.globals, &env, &streams, now);
    let colour_notes = should_use_colour(
        cli.globals.output.no_color,
        &env,
        streams.stderr_is_terminal,
    );
    let mut console = Console::new(streams, layout, cli.globals.output.quiet, colour_notes);

    cli.globals.connection.for_suggestions().set_for_thread();
    set_interactive(console.is_interactive());

    let status = clock
        .and_then(|clock| execute(cli, env, &mut console, argv, &short_ids, clock))
        .unwrap_or_else(|error| report_error(&mut console, &error, if_unreachable, argv));
    console.print_next_steps();
    status
}

/// Returns the state that `check` reports if it can't reach the server, or `None` for any other
/// command.
fn state_if_unreachable(command: &TopLevelCommand) -> Option<CheckState> {
    match command {
        TopLevelCommand::Check(check) => Some(check.unreachable()),
        _ => None,
    }
}

/// Prints an error and returns its exit code.
fn report_error(
    console: &mut Console,
    error: &Error,
    if_unreachable: Option<CheckState>,
    argv: &[OsString],
) -> ExitStatus {
    match if_unreachable {
        Some(state) => check::report_failure(console, error, state),
        // A closed pipe, as with `head`, is not a failure for a command that only displays data.
        None if is_closed_pipe(error) && is_display_only(argv) => ExitStatus::Ok,
        None => {
            if !is_closed_pipe(error) {
                console.error(error);
            }
            error.status()
        }
    }
}

/// Whether a command only displays data: it changes nothing, and its exit code carries no result.
fn is_display_only(argv: &[OsString]) -> bool {
    matches!(
        catalog::effect(&command_path(argv)),
        CommandEffect::Reads | CommandEffect::Local
    )
}

/// Whether the command is `check`, even if its arguments are invalid.
fn is_check(argv: &[OsString]) -> bool {
    command_path(argv) == "check"
}

/// The command's name, such as `dlq list`, even if its arguments are invalid.
fn command_path(argv: &[OsString]) -> String {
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
    clock: StartClock,
) -> Result<ExitStatus> {
    let Cli { globals, command } = cli;
    let command = command.unwrap_or(TopLevelCommand::Overview(OverviewArgs::default()));

    // `help` and `config check` don't depend on the fleet, and must work even if the configuration
    // is broken.
    let ignores_fleet = matches!(
        command,
        TopLevelCommand::Help(_) | TopLevelCommand::Config(config::ConfigCommand::Check(_))
    );
    if (ignores_fleet || globals.connection.fleet.is_none())
        && let Some(status) = command.run_offline(console, &globals, &env)?
    {
        return Ok(status);
    }

    runbook::stop_with_parent(&env);
    init_logging(globals.output.verbose);

    let hard_limit = match &command {
        TopLevelCommand::Check(check) => check.timeout(),
        _ => None,
    };
    let launch = Launch {
        globals,
        env,
        argv: to_lossy_strings(argv),
        clock,
        hard_limit,
    };
    let notification = notify_options(&command).map(|options| (options, launch.clone()));
    let if_unreachable = state_if_unreachable(&command);

    let result = match (launch.globals.connection.fleet.clone(), command) {
        (Some(name), command) => fleet::run(&name, command, &command_path(argv), launch, console),
        (None, TopLevelCommand::Runner(args)) => runner::run(&args, launch, console),
        (None, command) => run_on_database(command, launch, console, argv, short_ids),
    };

    // Print the result before posting it, which may take a while.
    let status = match &result {
        Ok(conclusion) => conclusion.status,
        Err(error) => report_error(console, error, if_unreachable, argv),
    };
    if let Some((options, launch)) = &notification {
        notify::send(options, &result, launch, console);
    }

    Ok(status)
}

fn to_lossy_strings(argv: &[OsString]) -> Vec<String> {
    argv.iter()
        .map(|word| word.to_string_lossy().into_owned())
        .collect()
}

/// Returns the notification settings, if the command was given `--notify`.
fn notify_options(command: &TopLevelCommand) -> Option<notify::NotifyOptions> {
    let (webhook, source, job) = match command {
        TopLevelCommand::Check(check) => (&check.notify, "check", Some(check.job_key())),
        TopLevelCommand::Runbook(runbook) => (
            &runbook.notify,
            "runbook",
            Some(runbook.file().display().to_string()),
        ),
        TopLevelCommand::Report(report) => (&report.notify, "report", None),
        _ => return None,
    };

    Some(notify::NotifyOptions {
        webhook: webhook.clone()?,
        source,
        job,
    })
}

fn run_on_database(
    command: TopLevelCommand,
    launch: Launch,
    console: &mut Console,
    argv: &[OsString],
    short_ids: &ShortIds,
) -> Result<Conclusion> {
    let is_doctor = matches!(command, TopLevelCommand::Doctor(_));
    let is_overview = matches!(command, TopLevelCommand::Overview(_));
    let is_change = match &command {
        TopLevelCommand::Check(check) => check.is_acknowledgement(),
        _ => catalog::is_change(&command_path(argv)),
    };

    let run = async |context: &mut Context<'_>| {
        let expanded_argv = if short_ids.is_empty() {
            None
        } else {
            Some(short_ids.expand(context).await?)
        };
        if is_change {
            requester::choose_route(context, expanded_argv.as_deref().unwrap_or(argv)).await?;
        }

        match expanded_argv {
            Some(argv) => run_line(&argv, context).await,
            None => command.run(context).await,
        }
    };

    launch.run(console, async |context| match run(context).await {
        Err(error) if is_overview => Err(with_first_run_hints(error, &context.settings.target)),
        // `doctor` includes this warning in its report.
        Ok(conclusion) if !is_doctor => {
            context.warn_about_schema();
            Ok(conclusion)
        }
        result => result,
    })
}

/// Parses a command line and runs it on the database.
async fn run_line(
    argv: &[impl Into<OsString> + Clone],
    context: &mut Context<'_>,
) -> Result<Conclusion> {
    let cli = Cli::try_parse_from(argv.to_vec())
        .map_err(|error| help::explain(&Cli::full_command(), &error))?;
    let command = cli
        .command
        .unwrap_or(TopLevelCommand::Overview(OverviewArgs::default()));
    Box::pin(command.run(context)).await
}

/// Adds first-run hints if no database was specified and the default one is unavailable.
fn with_first_run_hints(error: Error, target: &ConnectTarget) -> Error {
    let is_configured = |origin: &Origin| !matches!(origin, Origin::Default | Origin::Derived(_));
    if error.status() != ExitStatus::Unavailable
        || is_configured(&target.server.host.origin)
        || is_configured(&target.database.origin)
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
            program_name()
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
fn handle_parse_error(
    error: clap::Error,
    argv: &[OsString],
    env: &Env,
    streams: StandardStreams,
) -> ExitStatus {
    let is_help = matches!(
        error.kind(),
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion
    );
    if error.kind() == ErrorKind::DisplayVersion {
        return print_page(&error, is_help, env, streams);
    }

    if is_help || error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        // Rendering the pages takes a few milliseconds, so do it only when one is shown.
        let mut program = help::with_pages(Cli::full_command(), |name| {
            argv.iter().any(|word| word == name)
        });
        let page = program
            .try_get_matches_from_mut(argv)
            .err()
            .unwrap_or(error);

        // The process is about to end, and freeing the whole command tree would take a quarter of
        // its time.
        std::mem::forget(program);
        return print_page(&page, is_help, env, streams);
    }

    report_usage_error(&error, argv, env, streams)
}

fn report_usage_error(
    error: &clap::Error,
    argv: &[OsString],
    env: &Env,
    streams: StandardStreams,
) -> ExitStatus {
    // The output flags couldn't be parsed, so the defaults apply.
    let no_color = false;
    let quiet = false;
    let colour_notes = should_use_colour(no_color, env, streams.stderr_is_terminal);
    let mut console = Console::new(streams, Layout::default(), quiet, colour_notes);

    let error = unquoted_reason_error(error, argv)
        .unwrap_or_else(|| help::explain(&Cli::full_command(), error));
    if is_check(argv) {
        return check::report_failure(&mut console, &error, CheckState::Unknown);
    }

    console.error(&error);
    error.status()
}

/// Detects an error caused by a multi-word reason without quotes.
fn unquoted_reason_error(error: &clap::Error, argv: &[OsString]) -> Option<Error> {
    unquoted_reason::detect(&to_lossy_strings(argv), |word| {
        [ContextKind::InvalidArg, ContextKind::InvalidValue]
            .into_iter()
            .filter_map(|kind| error.get(kind))
            .any(|value| matches!(value, ContextValue::String(text) if text == word))
    })
}

/// Prints help to standard output if it was requested, and to standard error if arguments were
/// missing.
fn print_page(
    page: &clap::Error,
    was_requested: bool,
    env: &Env,
    mut streams: StandardStreams,
) -> ExitStatus {
    let (out, is_terminal) = if was_requested {
        (&mut streams.stdout, streams.stdout_is_terminal)
    } else {
        (&mut streams.stderr, streams.stderr_is_terminal)
    };

    let styled = page.render();
    let no_color = false;
    let text = if should_use_colour(no_color, env, is_terminal) {
        with_program_name(&styled.ansi().to_string())
    } else {
        with_program_name(&styled.to_string())
    };

    match writeln!(out, "{}", text.trim_end()).and_then(|()| out.flush()) {
        Ok(()) if was_requested => ExitStatus::Ok,
        Err(error) if was_requested && error.kind() == std::io::ErrorKind::BrokenPipe => {
            ExitStatus::Ok
        }
        _ => ExitStatus::Usage,
    }
}

fn build_layout(
    globals: &GlobalArgs,
    env: &Env,
    streams: &StandardStreams,
    now: Instant,
) -> Layout {
    let output = &globals.output;
    let abbreviates_ids = streams.stdin_is_terminal
        && streams.stdout_is_terminal
        && streams.stderr_is_terminal
        && output.format == Format::Table
        && !output.wide
        && output.columns.is_none()
        && globals.connection.fleet.is_none();

    Layout {
        format: output.format,
        columns: output.columns.clone(),
        wide: output.wide,
        exact_csv: output.exact,
        width: if output.wide {
            None
        } else {
            streams.stdout_columns
        },
        height: streams.stdout_rows,
        // Choosing a time zone implies absolute times.
        absolute_times: output.wide || output.utc || output.local,
        colour: should_use_colour(output.no_color, env, streams.stdout_is_terminal),
        local_times: output.local,
        has_several_services: globals.connection.all_schemas
            || globals.connection.schemas.len() > 1,
        now,
        is_ascii: !is_utf8_locale(env),
        ids: if abbreviates_ids {
            IdAbbreviations::enabled()
        } else {
            IdAbbreviations::default()
        },
    }
}

/// Whether the locale uses UTF-8. As in the C library, the first variable that is set decides.
fn is_utf8_locale(env: &Env) -> bool {
    ["LC_ALL", "LC_CTYPE", "LANG"]
        .into_iter()
        .find_map(|name| env.var(name).filter(|locale| !locale.is_empty()))
        .is_some_and(|locale| locale.to_lowercase().replace('-', "").contains("utf8"))
}

/// Decides whether to colour a stream. `NO_COLOR` and `--no-color` override `CLICOLOR_FORCE`, which
/// overrides terminal detection.
fn should_use_colour(no_color: bool, env: &Env, is_terminal: bool) -> bool {
    let is_set = |name: &str| env.var(name).is_some_and(|value| !value.is_empty());
    let is_forced = is_set("CLICOLOR_FORCE") && env.var("CLICOLOR_FORCE") != Some("0");
    !no_color && !is_set("NO_COLOR") && (is_forced || is_terminal)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_with_a_meaningful_exit_code_does_more_than_display() {
        let is_display_line =
            |line: &str| is_display_only(&line.split(' ').map(OsString::from).collect::<Vec<_>>());
        for line in [
            "whizbang",
            "whizbang --wide dlq list --limit 5",
            "whizbang watch -o ndjson",
        ] {
            assert!(is_display_line(line), "{line}");
        }

        for line in [
            "whizbang replay --all --yes",
            "whizbang -q audit verify",
            "whizbang runbook nightly.toml",
        ] {
            assert!(!is_display_line(line), "{line}");
        }
    }
}
