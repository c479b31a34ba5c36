//! The entry point: parses the arguments, runs the command, and maps its result to an exit code.

pub mod args;
mod fleet;
pub mod help;
mod misplaced_url;
mod missing_flags;
mod parse;
mod passwords;
mod production;
pub mod report_kinds;
mod short_ids;

use std::ffi::OsString;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use clap::CommandFactory;
use clap::error::{ContextKind, ContextValue, ErrorKind};

use self::parse::{ParsedCommand, parse_command_line};
use self::passwords::ArgumentPasswords;
use self::short_ids::ShortIds;
use crate::base::instant::Instant;
use crate::changes::request;
use crate::cli::args::{Cli, TopLevelCommand};
use crate::commands::completions;
use crate::domain::check::CheckState;
use crate::domain::conclusion::Conclusion;
use crate::domain::request::find_unrequestable;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::invocation::catalog::CommandEffect;
use crate::invocation::short_ids::IdAbbreviations;
use crate::invocation::suggest::{
    command, program_name, set_interactive, set_program_name, with_program_name,
};
use crate::invocation::{CommandId, Flag, Invocation, unquoted_reason};
use crate::jobs;
use crate::monitoring::commands::check;
use crate::monitoring::notify;
use crate::output::format::{Format, Layout};
use crate::output::terminal::{
    Console, OutputFailure, StandardStreams, is_closed_pipe, output_error,
};
use crate::platform::terminal::{IS_UNICODE_BY_DEFAULT, enable_escape_sequences};
use crate::runner::{self, CommandDispatch};
use crate::session::context::Context;
use crate::session::hosted::HostedCommand;
use crate::session::launch::{Launch, StartClock, StopSwitch};
use crate::settings::{COMPLETION_VARIABLE, Env, Origin, PARENT_SHOWS_PROGRESS, demo_config_path};

/// Runs one command line. All state is passed in, except the connection flags of suggested commands
/// (see `invocation::suggest`).
///
/// `check` uses only monitoring plugin exit codes, so any failure, even a panic, becomes UNKNOWN.
pub fn run(argv: Vec<OsString>, env: Env, mut streams: StandardStreams) -> ExitStatus {
    set_program_name(argv.first());
    if env.var(PARENT_SHOWS_PROGRESS).is_some() {
        streams.stdout_is_pipe = false;
    }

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
    let run = AssertUnwindSafe(|| parse_and_run(&argv, env, streams, None).status);
    catch_unwind(run).unwrap_or_else(|_| {
        if is_check(&argv) {
            ExitStatus::CHECK_UNKNOWN
        } else {
            ExitStatus::Bug
        }
    })
}

/// Runs a command for the triage screen, exactly as if it had been typed in a shell.
fn run_hosted(command: HostedCommand) -> Conclusion {
    let streams = command.host.into_streams(command.width);
    let stop_switch = Some(command.stop_switch);
    parse_and_run(&command.argv, command.env, streams, stop_switch)
}

fn parse_and_run(
    argv: &[OsString],
    env: Env,
    mut streams: StandardStreams,
    stop_switch: Option<StopSwitch>,
) -> Conclusion {
    let on_terminal = streams.stdin_is_terminal && streams.stderr_is_terminal;
    let parsed = ShortIds::from_argv(argv, on_terminal).and_then(|short_ids| {
        let (globals, command) = parse_command_line(&short_ids.with_placeholders(argv))?;
        Ok((short_ids, globals, command))
    });
    let (short_ids, globals, command) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => return handle_parse_error(error, argv, &env, streams).into(),
    };

    let failure_mode = FailureMode::for_command(&command);
    let is_step = jobs::is_step(&env);
    // A `password_command` can't prompt on a terminal that the host is drawing on.
    let env = env.with_terminal(streams.stderr_is_terminal && streams.host.is_none());
    let clock = StartClock::from_env(&env);
    let now = clock.as_ref().map_or(Instant::Infinity, |clock| clock.now);
    let layout = build_layout(command.invocation.command, &globals, &env, &streams, now);
    let colour_notes = should_use_colour(globals.output.no_color, &env, streams.stderr_is_terminal);
    // A post and the exit code of a gate are results of their own, which a full disk or a closed
    // pipe must not change.
    let output_failure = OutputFailure::default();
    let has_other_result = [Flag::Notify, Flag::FailIfFound, Flag::FailIfNew]
        .into_iter()
        .any(|flag| command.invocation.has(flag));
    // Any step of a runbook can be a gate.
    if has_other_result || command.invocation.command == CommandId::Runbook {
        streams.stdout = output_failure.tolerate(streams.stdout);
    }
    let mut console = Console::new(streams, layout, globals.output.quiet, colour_notes);

    let mut suggested_flags =
        jobs::inherited_flags(&env).unwrap_or_else(|| globals.connection.for_suggestions());
    // Whoever reads what a job has written must not act in its name.
    let is_job = is_step
        || command.invocation.command == CommandId::Runbook
        || command.invocation.has(Flag::Notify);
    if !is_job {
        suggested_flags.actor.clone_from(&globals.connection.actor);
    }
    suggested_flags.set_for_thread();
    set_interactive(console.is_interactive());

    let mut conclusion = clock
        .and_then(|clock| {
            let launch = Launch {
                globals,
                env,
                argv: to_lossy_strings(argv),
                clock,
                hard_limit: hard_limit(&command.args),
                stop_switch,
            };
            execute(command, launch, &mut console, &short_ids)
        })
        .unwrap_or_else(|error| {
            let error = ArgumentPasswords::find(&to_lossy_strings(argv)).hide_in(error);
            failure_mode.report(&mut console, &error, is_step).into()
        });
    if let Some(error) = output_failure.take().map(output_error)
        && !is_closed_pipe(&error)
    {
        console.error(&error);
        if conclusion.status == ExitStatus::Ok {
            conclusion.status = failure_mode.status_of(&error);
        }
    }
    console.print_next_steps();
    conclusion
}

fn hard_limit(command: &TopLevelCommand) -> Option<Duration> {
    match command {
        TopLevelCommand::Check(check) => check.timeout(),
        _ => None,
    }
}

/// How an error becomes a command's output and exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FailureMode {
    /// `check` reports it as a monitoring plugin would.
    Plugin {
        if_unreachable: CheckState,
    },
    /// The command's exit code carries no result, so a closed pipe, as with `head`, is no failure.
    IgnoresClosedPipe,
    Strict,
}

impl FailureMode {
    fn for_command(command: &ParsedCommand) -> Self {
        if let TopLevelCommand::Check(check) = &command.args {
            return Self::Plugin {
                if_unreachable: check.unreachable(),
            };
        }

        match command.invocation.effect() {
            CommandEffect::Reads
            | CommandEffect::Exports
            | CommandEffect::RunsCommands
            | CommandEffect::Local => Self::IgnoresClosedPipe,
            CommandEffect::Answers
            | CommandEffect::Previews
            | CommandEffect::Changes
            | CommandEffect::Continues => Self::Strict,
        }
    }

    fn status_of(self, error: &Error) -> ExitStatus {
        match self {
            Self::Plugin { .. } => ExitStatus::CHECK_UNKNOWN,
            Self::IgnoresClosedPipe | Self::Strict => error.status(),
        }
    }

    /// Prints an error and returns its exit code.
    fn report(self, console: &mut Console, error: &Error, is_step: bool) -> ExitStatus {
        let status = match self {
            Self::Plugin { if_unreachable } => {
                check::report_failure(console, error, if_unreachable)
            }
            Self::IgnoresClosedPipe if is_closed_pipe(error) => ExitStatus::Ok,
            Self::IgnoresClosedPipe | Self::Strict => {
                if !is_closed_pipe(error) {
                    console.error(error);
                }
                error.status()
            }
        };
        if is_step {
            jobs::report_to_parent(console, error);
        }
        status
    }
}

/// Whether the command is `check`. This is for a usage error or a panic, which leave no parsed
/// command to ask.
fn is_check(argv: &[OsString]) -> bool {
    let matches = Cli::command()
        .ignore_errors(true)
        .try_get_matches_from(argv)
        .unwrap_or_default();
    matches.subcommand_name() == Some(CommandId::Check.path())
}

fn execute(
    command: ParsedCommand,
    launch: Launch,
    console: &mut Console,
    short_ids: &ShortIds,
) -> Result<Conclusion> {
    let Launch { globals, env, .. } = &launch;

    // `help` and `config check` don't depend on the fleet, and must work even if the configuration
    // is broken.
    let ignores_fleet = matches!(
        command.invocation.command,
        CommandId::Help | CommandId::ConfigCheck
    );
    if (ignores_fleet || globals.connection.fleet.is_none())
        && let Some(status) = command.args.run_offline(console, globals, env)?
    {
        return Ok(status.into());
    }

    if console.host().is_none() {
        jobs::stop_with_parent(env);
        init_logging(globals.output.verbose);
    }
    // The log already says what the command does, and it would garble the line.
    if globals.output.verbose == 0 {
        console.show_waits();
    }

    let notification = notify_options(&command.args).map(|options| (options, launch.clone()));
    let failure_mode = FailureMode::for_command(&command);
    let passwords = ArgumentPasswords::find(&launch.argv);
    let is_step = jobs::is_step(env);
    let exits_zero = matches!(&command.args, TopLevelCommand::Check(check) if check.exit_zero);
    let metrics = match &command.args {
        TopLevelCommand::Metrics(metrics) => Some(metrics.clone()),
        _ => None,
    };

    let result = if let Some(name) = launch.globals.connection.fleet.clone() {
        fleet::run(&name, command, launch, console)
    } else if let TopLevelCommand::Runner(args) = &command.args {
        runner::run::<ClapDispatch>(args, launch, console)
    } else {
        run_on_database(command, launch, console, short_ids)
    };
    let result = result.map_err(|error| passwords.hide_in(error));
    if let Some(metrics) = metrics.filter(|_| result.is_err()) {
        // The command's own error is the one to report.
        let _ = metrics.mark_down();
    }

    // Print the result before posting it, which may take a while.
    let mut conclusion = match &result {
        Ok(conclusion) => conclusion.clone(),
        Err(error) => failure_mode.report(console, error, is_step).into(),
    };
    let is_delivered = notification
        .is_none_or(|(options, launch)| notify::send(&options, &result, &launch, console));
    if exits_zero {
        let alert = conclusion.alert.as_ref();
        conclusion.status = if is_delivered && alert.is_some_and(|it| it.unchecked.is_empty()) {
            ExitStatus::Ok
        } else {
            ExitStatus::CHECK_UNKNOWN
        };
    } else if !is_delivered && conclusion.status == ExitStatus::Ok {
        conclusion.status = ExitStatus::Partial;
    }

    Ok(conclusion)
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
    mut command: ParsedCommand,
    launch: Launch,
    console: &mut Console,
    short_ids: &ShortIds,
) -> Result<Conclusion> {
    let is_doctor = command.invocation.command == CommandId::Doctor;
    let is_overview = command.invocation.command == CommandId::Overview;

    let run = async move |context: &mut Context<'_>| {
        if !short_ids.is_empty() {
            command = ParsedCommand::from_argv(&short_ids.expand(context).await?)?;
        }

        production::refuse_accidental_change(context, &command.invocation)?;

        // A requester's change either goes to a runner, or fails before its preview.
        let invocation = &command.invocation;
        if invocation.is_change() || find_unrequestable(invocation).is_none() {
            request::choose_route(context, invocation).await?;
        }

        let is_dry_run = invocation.has(Flag::DryRun) && !production::runs_steps(invocation);
        let run = async |context: &mut Context<'_>| command.run(context).await;
        let conclusion = crate::demo::command::run_beside_worker(context, run).await?;
        if is_dry_run {
            production::name_target(context).await;
        }
        Ok(conclusion)
    };

    launch.run(console, async |context| match run(context).await {
        Err(error) => Err(with_first_run_hints(error, context, is_overview)),
        // `doctor` includes this warning in its report.
        Ok(conclusion) if !is_doctor => {
            context.warn_about_schema();
            Ok(conclusion)
        }
        result => result,
    })
}

/// Gives the runner this module's parser and commands.
struct ClapDispatch;

impl CommandDispatch for ClapDispatch {
    fn parse(argv: &[String], now: Instant) -> Result<Invocation> {
        let command = ParsedCommand::from_request(argv)?;
        Ok(command.invocation.with_absolute_times(now))
    }

    async fn run(invocation: &Invocation, context: &mut Context<'_>) -> Result<Conclusion> {
        ParsedCommand::from_request(&invocation.to_argv())?
            .run(context)
            .await
    }
}

/// Adds first-run hints if no database was specified and the default one is of no use.
fn with_first_run_hints(error: Error, context: &Context<'_>, is_overview: bool) -> Error {
    let target = &context.settings.target;
    let is_configured = |origin: &Origin| !matches!(origin, Origin::Default | Origin::Derived(_));
    if !matches!(error.status(), ExitStatus::Unavailable | ExitStatus::Schema)
        || is_configured(&target.server.host.origin)
        || is_configured(&target.database.origin)
    {
        return error;
    }

    // `demo stop` removes the file.
    if demo_config_path(&context.env).is_some_and(|path| path.exists()) {
        return error.hint("to use the demo, add `--profile demo` or set WHIZBANG_PROFILE=demo");
    }
    if !is_overview || error.status() != ExitStatus::Unavailable {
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
#[expect(clippy::disallowed_methods, reason = "the log outlives the console")]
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
        let mut program = help::with_pages(short_ids::command_for(argv), |name| {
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

    let words = to_lossy_strings(argv);
    let error = explain_usage_error(error, &words);
    let error = ArgumentPasswords::find(&words).hide_in(error);
    if is_check(argv) {
        return check::report_failure(&mut console, &error, CheckState::Unknown);
    }

    console.error(&error);
    error.status()
}

/// Looks for a common mistake behind a usage error, which says more than the error itself.
fn explain_usage_error(error: &clap::Error, argv: &[String]) -> Error {
    let rejected_as = |kind| match error.get(kind) {
        Some(ContextValue::String(word)) => Some(word.as_str()),
        _ => None,
    };
    let (command, argument, value) = (
        rejected_as(ContextKind::InvalidSubcommand),
        rejected_as(ContextKind::InvalidArg),
        rejected_as(ContextKind::InvalidValue),
    );

    unquoted_reason::detect(argv, |word| [argument, value].contains(&Some(word)))
        .or_else(|| misplaced_url::detect(argv, command.or(value).or(argument)?))
        .unwrap_or_else(|| help::explain(&Cli::full_command(), error))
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
    command: CommandId,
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
    let is_unicode_by_default = IS_UNICODE_BY_DEFAULT && streams.stdout_is_terminal;
    // Whoever names the columns of a wide table wants one line for each row.
    let is_fitted = streams.stdout_columns.is_some()
        && (!output.wide || output.format == Format::Table && output.columns.is_none());

    Layout {
        format: output.format,
        columns: output.columns.clone(),
        wide: output.wide,
        exact_csv: output.exact,
        keeps_table: output.wide && is_fitted && command.spec().widens_screen,
        width: streams.stdout_columns.filter(|_| is_fitted),
        height: streams.stdout_rows,
        // Choosing a time zone implies absolute times.
        absolute_times: output.wide || output.utc || output.local,
        colour: should_use_colour(output.no_color, env, streams.stdout_is_terminal),
        local_times: output.local,
        has_several_services: globals.connection.all_schemas
            || globals.connection.schemas.len() > 1,
        now,
        is_ascii: !is_utf8_locale(env).unwrap_or(is_unicode_by_default),
        ids: if abbreviates_ids {
            IdAbbreviations::enabled()
        } else {
            IdAbbreviations::default()
        },
        redactor: None,
    }
}

/// Whether the locale uses UTF-8, or `None` if no locale is set. As in the C library, the first
/// variable that is set decides.
fn is_utf8_locale(env: &Env) -> Option<bool> {
    ["LC_ALL", "LC_CTYPE", "LANG"]
        .into_iter()
        .find_map(|name| env.var(name))
        .map(|locale| locale.to_lowercase().replace('-', "").contains("utf8"))
}

/// Decides whether to colour a stream. `NO_COLOR` and `--no-color` override `CLICOLOR_FORCE`, which
/// overrides terminal detection.
fn should_use_colour(no_color: bool, env: &Env, is_terminal: bool) -> bool {
    let is_set = |name: &str| env.var(name).is_some_and(|value| !value.is_empty());
    let is_forced = is_set("CLICOLOR_FORCE") && env.var("CLICOLOR_FORCE") != Some("0");
    let has_colour = is_terminal && enable_escape_sequences();
    !no_color && !is_set("NO_COLOR") && (is_forced || has_colour)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_with_a_meaningful_exit_code_does_more_than_display() {
        let is_display_line = |line: &str| {
            let command = ParsedCommand::from_argv(&line.split(' ').collect::<Vec<_>>()).unwrap();
            FailureMode::for_command(&command) == FailureMode::IgnoresClosedPipe
        };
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
