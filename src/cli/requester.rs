//! Decides whether a command becomes a request, and puts its command line into the only form that a
//! runner accepts.

use std::ffi::OsString;

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches};

use crate::base::instant::Instant;
use crate::base::time_input::{Day, TypedTime};
use crate::changes::requests::no_runner;
use crate::cli::args::Cli;
use crate::cli::help;
use crate::domain::request::CommandParts;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::innermost_command;
use crate::invocation::catalog;
use crate::session::context::{Context, Route};
use crate::settings::{Origin, Sourced};
use crate::store::operator::requests;

/// These flags act on the requester's side.
const LOCAL_FLAGS: [&str; 4] = ["--yes", "--follow", "--report", "--dry-run"];
const DIRECT_FLAGS: [&str; 2] = ["--break-glass", "--reserve"];
/// An approver's decision must come from their own database role, and needs no write privilege.
const DECISIONS: [&str; 2] = ["operation approve", "operation reject"];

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
        .read(async |tx| requests::runners(tx).await)
        .await?;
    context.adopt_server_clock();

    let parts = parts(argv, context.now())?;
    let is_dry = parts.has("--dry-run") || parts.path == "reconcile" && !parts.has("--apply");
    match requested(parts.clone()) {
        Err(_) if is_dry || DECISIONS.contains(&parts.path.as_str()) => return Ok(()),
        Ok(_) if runners.alive == 0 && !is_dry && parts.path != "operation cancel" => {
            return Err(no_runner());
        }
        requested => context.route = Route::ToRunner(requested?),
    }

    // Prompt as for production if the runner says that it is.
    if let Some(environment) = runners
        .environment
        .filter(|_| !context.settings.is_production())
    {
        context.settings.environment =
            Some(Sourced::new(environment, Origin::Derived("the runner")));
    }

    Ok(())
}

/// The part of a command that a runner executes. Fails with forbidden (9) if it needs direct
/// access.
pub(super) fn requested(mut parts: CommandParts) -> Result<CommandParts> {
    let is_known = catalog::find(&parts.path).is_some_and(|command| command.can_be_requested);
    let is_allowed = is_known && (parts.path != "check" || parts.has("--ack"));
    let direct = if is_allowed {
        DIRECT_FLAGS.into_iter().find(|flag| parts.has(flag))
    } else {
        Some(if parts.path == "reconcile" {
            "reconcile --apply"
        } else {
            parts.path.as_str()
        })
    };

    if let Some(what) = direct {
        return Err(Error::new(
            ExitStatus::Forbidden,
            format!("`{what}` can't be sent to a runner"),
        )
        .hint("use a role with direct access"));
    }

    parts
        .options
        .retain(|option| !LOCAL_FLAGS.contains(&option.as_str()));

    Ok(parts)
}

/// Parses a command line, and returns its own arguments without the global flags.
pub(super) fn parts(argv: &[impl Into<OsString> + Clone], now: Instant) -> Result<CommandParts> {
    let mut program = Cli::whole();
    let matches = program
        .try_get_matches_from_mut(argv.to_vec())
        .map_err(|error| help::explain(&Cli::whole(), &error))?;
    let (path, given) = innermost_command(&matches);
    let command = path
        .split(' ')
        .try_fold(&program, |above, name| above.find_subcommand(name));
    let mut parts = CommandParts {
        path,
        ..CommandParts::default()
    };
    let is_given = |argument: &&Arg| {
        given.value_source(argument.get_id().as_str()) == Some(ValueSource::CommandLine)
    };
    let own = command
        .into_iter()
        .flat_map(clap::Command::get_arguments)
        .filter(|argument| !argument.is_global_set());

    for argument in own
        .filter(|argument| !["help", "version"].contains(&argument.get_id().as_str()))
        .filter(is_given)
    {
        let long = argument.get_long().map(|long| format!("--{long}"));
        match long.or(argument.get_short().map(|short| format!("-{short}"))) {
            None => parts.positionals.extend(values(argument, given, now)),
            Some(flag) if !argument.get_action().takes_values() => parts.options.push(flag),
            Some(flag) => parts
                .options
                .extend(values(argument, given, now).map(|value| format!("{flag}={value}"))),
        }
    }

    Ok(parts)
}

/// The values of an argument. Local times get an offset, because the runner may be in another time
/// zone.
fn values<'m>(
    argument: &'m Arg,
    given: &'m ArgMatches,
    now: Instant,
) -> impl Iterator<Item = String> + 'm {
    let day = match argument
        .get_value_names()
        .and_then(<[_]>::first)
        .map(clap::builder::Str::as_str)
    {
        Some("TIME") => Some(Day::Next),
        Some("TIME|DURATION") => Some(Day::Last),
        _ => None,
    };

    given
        .get_raw(argument.get_id().as_str())
        .into_iter()
        .flatten()
        .map(move |value| {
            let value = value.to_string_lossy().into_owned();
            match (day, value.parse()) {
                (Some(day), Ok(time @ TypedTime::Local(..))) => {
                    time.on(day).at(now).map_or(value, |time| time.rfc3339())
                }
                _ => value,
            }
        })
}
