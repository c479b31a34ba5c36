//! Runs a command with `--fleet`. Reads are merged across services, and changes are only previewed.

use super::parse::ParsedCommand;
use super::report_kinds::all_report_kinds;
use crate::changes::consent::requirements::MAX_UNATTENDED_ITEMS;
use crate::cli::args::TopLevelCommand;
use crate::commands::{dlq, message};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::invocation::{CommandId, Flag, Invocation, TypedCommand};
use crate::output::format::ReportOutline;
use crate::output::terminal::Console;
use crate::session::fleet::Fleet;
use crate::session::launch::Launch;

/// Runs a command on each service of the fleet `name`.
pub(super) fn run(
    name: &str,
    command: ParsedCommand,
    launch: Launch,
    console: &mut Console,
) -> Result<Conclusion> {
    let ParsedCommand { args, invocation } = command;
    let argv = launch.argv.clone();
    let typed = TypedCommand::new(&argv[1..]);

    let mut fleet = Fleet::new(name, launch, console)?;
    let status = match args {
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
            Err(suggest_for_each_service(&mut fleet, refusal, typed))
        }
        TopLevelCommand::Reconcile(_) => {
            let refusal = Error::usage("`reconcile` works on one service, so it needs --profile")
                .hint(format!(
                    "{} shows which services have stuck sagas",
                    command!("saga stuck")
                ));
            Err(suggest_for_each_service(&mut fleet, refusal, typed))
        }
        _ if invocation.command.spec().effect.is_change() => {
            preview_change(&mut fleet, invocation, typed)
        }
        _ => {
            let outline = match args {
                TopLevelCommand::Dlq(dlq::DlqCommand::List(list)) if list.work => {
                    Some(dlq::list::with_work::KIND.outline())
                }
                _ => merged_report(invocation.command),
            };
            let outline =
                outline.ok_or_else(|| fleet.unsupported_error(invocation.command.path()))?;
            fleet.run_read_only(outline, async |context| {
                Ok(ParsedCommand::from_argv(&argv)?.run(context).await?.status)
            })
        }
    }?;

    Ok(fleet.conclude(status).into())
}

/// Adds hints to `refusal` that repeat the command line for each service of the fleet.
fn suggest_for_each_service(fleet: &mut Fleet<'_>, refusal: Error, typed: TypedCommand) -> Error {
    let command = SuggestedCommand::new(words_to_repeat(typed).join(" "));
    fleet.add_profile_hints(refusal, &command)
}

/// Returns the kind of report to merge, if the command can run unchanged on each database.
fn merged_report(command: CommandId) -> Option<ReportOutline> {
    let report = command.spec().fleet_report?;
    all_report_kinds()
        .into_iter()
        .find(|kind| kind.name == report)
}

/// Previews a change on each service, and prints the commands that would apply it.
fn preview_change(
    fleet: &mut Fleet<'_>,
    mut invocation: Invocation,
    mut typed: TypedCommand,
) -> Result<ExitStatus> {
    let is_dry_run = !invocation.is_change();
    for flag in [Flag::PlanOnly, Flag::Follow, Flag::Report] {
        invocation.remove(flag);
    }
    invocation.enable(Flag::DryRun);
    let dry_run_argv = invocation.to_argv();
    let has_limit = invocation.has_option("expect") || invocation.has_option("max-items");

    typed.remove(Flag::DryRun);
    let words = words_to_repeat(typed);
    let command_for_service = |previewed: PreviewCounts| {
        let mut words = words.clone();
        // Name the operation, because another change may be the last one when the command is run.
        if let Some(id) = previewed.last_change
            && let Some(undo_index) = words.iter().position(|word| word == "undo")
        {
            words.insert(undo_index + 1, id.to_string());
        }

        let matched = previewed.ready + previewed.skipped + previewed.unknown;
        if matched > MAX_UNATTENDED_ITEMS && !has_limit {
            let end_of_flags = words.iter().position(|word| word == "--");
            words.insert(
                end_of_flags.unwrap_or(words.len()),
                format!("--expect {matched}"),
            );
        }

        SuggestedCommand::new(words.join(" "))
    };
    let status = fleet.propose(command_for_service, async |context| {
        ParsedCommand::from_argv(&dry_run_argv)?.run(context).await
    })?;

    // As on a single database, a dry run succeeds whatever it finds.
    Ok(if is_dry_run && status != ExitStatus::Empty {
        ExitStatus::Ok
    } else {
        status
    })
}

/// Quotes the command for one service, without the options that select the scope and the format.
fn words_to_repeat(mut typed: TypedCommand) -> Vec<String> {
    for flag in [Flag::Fleet, Flag::Schema, Flag::Output, Flag::Columns] {
        typed.remove(flag);
    }
    typed.begin_with_name();

    typed
        .into_words()
        .iter()
        .map(|word| quote_argument(word))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invocation::catalog;

    #[test]
    fn every_report_that_a_fleet_merges_exists_once() {
        for report in catalog::all_commands().filter_map(|command| command.fleet_report) {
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
}
