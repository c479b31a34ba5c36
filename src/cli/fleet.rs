//! Runs a command with `--fleet`. Reads are merged across services, and changes are only previewed.

use clap::CommandFactory;

use super::report_kinds::all_report_kinds;
use super::run_line;
use crate::cli::args::{Cli, TopLevelCommand};
use crate::commands::{dlq, message};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::catalog::{self, is_change};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{self, command};
use crate::output::format::ReportOutline;
use crate::output::terminal::Console;
use crate::session::fleet::Fleet;
use crate::session::launch::Launch;

/// Runs a command on each service of the fleet `name`. `path` names the command, such as
/// `dlq list`.
pub(super) fn run(
    name: &str,
    command: TopLevelCommand,
    path: &str,
    launch: Launch,
    console: &mut Console,
) -> Result<Conclusion> {
    let argv = launch.argv.clone();
    let mut fleet = Fleet::new(name, launch, console)?;
    let status = match command {
        // `check` has its own exit codes, and reports an unreachable database as a finding.
        TopLevelCommand::Check(check) => return check.run_fleet(&mut fleet),
        TopLevelCommand::Metrics(metrics) => metrics.run_fleet(&mut fleet),
        TopLevelCommand::Report(report) => {
            let conclusion = report.run_fleet(&mut fleet)?;
            return Ok(Conclusion {
                status: fleet.conclude(conclusion.status),
                ..conclusion
            });
        }
        TopLevelCommand::Dlq(dlq::DlqCommand::Groups(groups)) => groups.run_fleet(&mut fleet),
        TopLevelCommand::Message(message::MessageCommand::Show(show)) => show.run_fleet(&mut fleet),
        TopLevelCommand::Dlq(dlq::DlqCommand::Import(_)) => {
            let refusal =
                Error::usage("importing one file into each service would duplicate its messages")
                    .hint("choose the service that the file belongs to");
            Err(suggest_for_each_service(&mut fleet, refusal, &argv))
        }
        TopLevelCommand::Reconcile(_) => {
            let refusal = Error::usage(
                "`reconcile` needs --profile, because even a dry run records findings",
            )
            .hint(format!(
                "{} shows which services have stuck sagas",
                command!("saga stuck")
            ));
            Err(suggest_for_each_service(&mut fleet, refusal, &argv))
        }
        _ if is_change(path) => preview_change(&mut fleet, &argv),
        _ => {
            let outline = merged_report(path).ok_or_else(|| fleet.unsupported_error(path))?;
            fleet.run_read_only(outline, async |context| {
                Ok(run_line(&argv, context).await?.status)
            })
        }
    }?;

    Ok(fleet.conclude(status).into())
}

/// Adds hints to `refusal` that repeat the command line for each service of the fleet.
fn suggest_for_each_service(fleet: &mut Fleet<'_>, refusal: Error, argv: &[String]) -> Error {
    let command = suggest::SuggestedCommand::new(args_for_one_service(argv, &[]).join(" "));
    fleet.add_profile_hints(refusal, &command)
}

/// Returns the kind of report to merge, if the command can run unchanged on each database.
fn merged_report(path: &str) -> Option<ReportOutline> {
    let path = if path.is_empty() { "overview" } else { path };
    let report = catalog::find(path)?.fleet_report?;
    all_report_kinds()
        .into_iter()
        .find(|kind| kind.name == report)
}

/// Previews a change on each service, and prints the commands that would apply it.
fn preview_change(fleet: &mut Fleet<'_>, argv: &[String]) -> Result<ExitStatus> {
    // After `--`, a `--dry-run` would be read as an id, and the change would be made.
    if argv.iter().any(|arg| arg == "--") {
        return Err(Error::usage("`--` cannot be used in a change with --fleet").hint("remove it"));
    }

    let mut dry_run_argv = remove_flags(
        argv,
        &["--dry-run", "--plan-only", "--follow", "--report"],
        &[],
    );
    dry_run_argv.push("--dry-run".to_owned());

    let command_for_service = |previewed: PreviewCounts| {
        let mut args = args_for_one_service(argv, &["--dry-run"]);
        // Name the operation, because another change may be the last one when the command is run.
        if let Some(id) = previewed.last_change
            && let Some(undo_index) = args.iter().position(|arg| arg == "undo")
        {
            args.insert(undo_index + 1, id.to_string());
        }

        suggest::SuggestedCommand::new(args.join(" "))
    };
    let status = fleet.propose(command_for_service, async |context| {
        run_line(&dry_run_argv, context).await
    })?;

    // As on a single database, a dry run succeeds whatever it finds.
    let is_dry_run = argv.iter().any(|arg| arg == "--dry-run");
    Ok(if is_dry_run && status != ExitStatus::Empty {
        ExitStatus::Ok
    } else {
        status
    })
}

/// Builds the quoted arguments that repeat the command for one service. This removes `switches`
/// and the options that select the scope and the output format.
fn args_for_one_service(argv: &[String], switches: &[&str]) -> Vec<String> {
    let mut args = remove_flags(
        &argv[1..],
        switches,
        &["--fleet", "--schema", "--output", "-o", "--columns"],
    );

    // A printed command begins with its name, so flags that were typed before it go to the end.
    let cli = Cli::command();
    let is_actor_name = |index: usize| index > 0 && args[index - 1] == "--actor";
    let command_start = (0..args.len())
        .find(|&index| !is_actor_name(index) && cli.find_subcommand(&args[index]).is_some());
    args.rotate_left(command_start.unwrap_or(0));

    args.iter().map(|arg| quote_argument(arg)).collect()
}

/// Removes flags from a command line: `switches`, which take no value, and `options` with their
/// values.
fn remove_flags(argv: &[String], switches: &[&str], options: &[&str]) -> Vec<String> {
    let mut args = argv.iter();
    let mut kept = Vec::new();
    while let Some(arg) = args.next() {
        // `--option=value` or `-ovalue`.
        let is_joined = |option: &&str| {
            arg.strip_prefix(option)
                .is_some_and(|value| value.starts_with('=') || !option.starts_with("--"))
        };

        if options.contains(&arg.as_str()) {
            args.next();
        } else if !switches.contains(&arg.as_str()) && !options.iter().any(is_joined) {
            kept.push(arg.clone());
        }
    }

    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_report_that_a_fleet_merges_exists_once() {
        let declared = catalog::TOPICS.iter().flat_map(|(_, commands)| *commands);
        for report in declared.filter_map(|command| command.fleet_report) {
            assert_eq!(
                all_report_kinds()
                    .iter()
                    .filter(|kind| kind.name == report)
                    .count(),
                1,
                "{report}"
            );
        }
    }

    #[test]
    fn a_repeated_command_begins_with_its_name() {
        let argv = ["whizbang", "stream", "--utc", "park", "1"].map(str::to_owned);
        assert_eq!(args_for_one_service(&argv, &[]), argv[1..]);

        let argv = [
            "whizbang", "--fleet", "a", "--actor", "undo", "dlq", "hold", "--all",
        ]
        .map(str::to_owned);
        assert_eq!(
            args_for_one_service(&argv, &[]),
            ["dlq", "hold", "--all", "--actor", "undo"]
        );
    }

    #[test]
    fn an_option_is_removed_with_its_value_in_every_spelling() {
        let argv = "--fleet a replay --fleet=a -ojson -o json --fleets --dry-run --all".split(' ');
        let argv: Vec<String> = argv.map(str::to_owned).collect();
        assert_eq!(
            remove_flags(&argv, &["--dry-run"], &["--fleet", "-o"]),
            ["replay", "--fleets", "--all"]
        );
    }
}
