//! Sends a change to a runner if the role may only request changes, and normalizes its command line
//! to the form that a runner accepts.

use std::ffi::OsString;

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches};

use crate::base::instant::Instant;
use crate::base::time_input::{LocalDay, TimeInput};
use crate::changes::requests::no_runner_error;
use crate::cli::args::Cli;
use crate::cli::help;
use crate::domain::request::CommandParts;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::innermost_command;
use crate::invocation::catalog;
use crate::invocation::catalog::ACKNOWLEDGE_FLAGS;
use crate::session::context::{ChangeRoute, Context};
use crate::settings::{Origin, Sourced};
use crate::store::operator::requests;

/// Flags that the requester handles itself, and doesn't send to the runner.
const LOCAL_FLAGS: [&str; 4] = ["--yes", "--follow", "--report", "--dry-run"];
/// Flags that need direct access to the database.
const DIRECT_ACCESS_FLAGS: [&str; 2] = ["--break-glass", "--reserve"];
/// Commands that never go to a runner. An approver's decision must come from their own database
/// role, and needs no write privilege.
const APPROVAL_COMMANDS: [&str; 2] = ["operation approve", "operation reject"];

/// Routes a change to a runner if this role is a requester. Fails at once if no runner would
/// execute it.
pub(super) async fn choose_route(context: &mut Context<'_>, argv: &[OsString]) -> Result<()> {
    match context.store.is_requester().await {
        Ok(true) => {}
        Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
        // The command itself reports other errors, after any mistakes in its flags.
        Ok(false) | Err(_) => return Ok(()),
    }

    let runners = context
        .store
        .read(async |tx| requests::fetch_runner_summary(tx).await)
        .await?;
    context.update_layout();

    let parts = parse_parts(argv, context.now())?;
    let is_dry_run =
        parts.has_flag("--dry-run") || (parts.path == "reconcile" && !parts.has_flag("--apply"));
    match to_request(parts.clone()) {
        Err(_) if is_dry_run || APPROVAL_COMMANDS.contains(&parts.path.as_str()) => return Ok(()),
        Err(error) => return Err(error),
        Ok(_) if runners.alive == 0 && !is_dry_run && parts.path != "operation cancel" => {
            return Err(no_runner_error());
        }
        Ok(request) => context.route = ChangeRoute::ToRunner(request),
    }

    // Prompt as for production if the runner says that it is.
    if let Some(environment) = runners.environment
        && !context.settings.is_production()
    {
        context.settings.environment =
            Some(Sourced::new(environment, Origin::Derived("the runner")));
    }

    Ok(())
}

/// Converts a command to the request that a runner executes. Fails with [`ExitStatus::Forbidden`]
/// if the command needs direct access.
pub(super) fn to_request(mut parts: CommandParts) -> Result<CommandParts> {
    if let Some(command_or_flag) = find_unrequestable(&parts) {
        let message = format!("`{command_or_flag}` can't be sent to a runner");
        return Err(
            Error::new(ExitStatus::Forbidden, message).hint("use a role with direct access")
        );
    }

    parts
        .options
        .retain(|option| !LOCAL_FLAGS.contains(&option.as_str()));
    Ok(parts)
}

/// Finds a command or flag that a runner won't execute.
fn find_unrequestable(parts: &CommandParts) -> Option<&str> {
    let can_be_requested = catalog::find(&parts.path)
        .is_some_and(|command| command.can_be_requested)
        && (parts.path != "check" || ACKNOWLEDGE_FLAGS.iter().any(|flag| parts.has_flag(flag)));

    if can_be_requested {
        DIRECT_ACCESS_FLAGS
            .into_iter()
            .find(|flag| parts.has_flag(flag))
    } else if parts.path == "reconcile" {
        Some("reconcile --apply")
    } else {
        Some(&parts.path)
    }
}

/// Parses a command line into the command's path and its own arguments, without the global flags.
pub(super) fn parse_parts(
    argv: &[impl Into<OsString> + Clone],
    now: Instant,
) -> Result<CommandParts> {
    let mut program = Cli::full_command();
    let all_matches = program
        .try_get_matches_from_mut(argv.to_vec())
        .map_err(|error| help::explain(&Cli::full_command(), &error))?;
    let (path, matches) = innermost_command(&all_matches);
    let command = path
        .split(' ')
        .try_fold(&program, |parent, name| parent.find_subcommand(name));

    let mut parts = CommandParts {
        path,
        ..CommandParts::default()
    };
    let Some(command) = command else {
        return Ok(parts);
    };

    for argument in command.get_arguments() {
        let id = argument.get_id().as_str();
        if argument.is_global_set()
            || matches!(id, "help" | "version")
            || matches.value_source(id) != Some(ValueSource::CommandLine)
        {
            continue;
        }

        match flag_name(argument) {
            None => parts
                .positionals
                .extend(argument_values(argument, matches, now)),
            Some(flag) if !argument.get_action().takes_values() => parts.options.push(flag),
            Some(flag) => {
                for value in argument_values(argument, matches, now) {
                    parts.options.push(format!("{flag}={value}"));
                }
            }
        }
    }

    Ok(parts)
}

/// The argument's flag, preferably the long one. A positional argument has none.
fn flag_name(argument: &Arg) -> Option<String> {
    match argument.get_long() {
        Some(long) => Some(format!("--{long}")),
        None => argument.get_short().map(|short| format!("-{short}")),
    }
}

/// The values of an argument. Local times get an offset, because the runner may be in another time
/// zone.
fn argument_values(argument: &Arg, matches: &ArgMatches, now: Instant) -> Vec<String> {
    let value_name = argument.get_value_names().and_then(|names| names.first());
    let default_day = match value_name.map(|name| name.as_str()) {
        Some("TIME") => Some(LocalDay::Next),
        Some("TIME|DURATION") => Some(LocalDay::Last),
        _ => None,
    };
    let Some(raw_values) = matches.get_raw(argument.get_id().as_str()) else {
        return Vec::new();
    };

    raw_values
        .map(|value| {
            let value = value.to_string_lossy().into_owned();
            match (default_day, value.parse()) {
                (Some(default_day), Ok(time @ TimeInput::Local(..))) => time
                    .with_default_day(default_day)
                    .resolve(now)
                    .map_or(value, |time| time.rfc3339()),
                _ => value,
            }
        })
        .collect()
}
