//! Parses a command line, and runs the result on the database.

use std::ffi::OsString;

use clap::{CommandFactory, FromArgMatches};

use crate::cli::args::{Cli, TopLevelCommand};
use crate::cli::{help, missing_flags};
use crate::domain::conclusion::Conclusion;
use crate::error::{ExitStatus, Result};
use crate::flags::filters::refuse_recorded_statuses;
use crate::flags::global::GlobalArgs;
use crate::flags::view_reason::ViewReasonArgs;
use crate::invocation::{CommandId, Flag, Invocation};
use crate::monitoring::commands::overview::OverviewArgs;
use crate::reporting::partial_reads;
use crate::reporting::payload_columns::PayloadColumns;
use crate::session::context::Context;

/// A command in both of its forms: the arguments that it runs with, and the description that other
/// code asks about.
pub(super) struct ParsedCommand {
    pub args: TopLevelCommand,
    pub invocation: Invocation,
}

/// Where a command line comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    User,
    /// A request in the database, which may be older than this version.
    StoredRequest,
}

/// Parses a command line that begins with the program's name.
pub(super) fn parse_command_line(
    argv: &[impl Into<OsString> + Clone],
) -> std::result::Result<(GlobalArgs, ParsedCommand), clap::Error> {
    parse(argv, Source::User)
}

fn parse(
    argv: &[impl Into<OsString> + Clone],
    source: Source,
) -> std::result::Result<(GlobalArgs, ParsedCommand), clap::Error> {
    let mut program = Cli::command();
    let (invocation, mut matches) = Invocation::parse(&mut program, argv.iter().cloned())?;
    if source == Source::User {
        refuse_recorded_statuses(&matches)?;
    }
    let cli =
        Cli::from_arg_matches_mut(&mut matches).map_err(|error| error.format(&mut program))?;

    let args = cli
        .command
        .unwrap_or(TopLevelCommand::Overview(OverviewArgs::default()));
    Ok((cli.globals, ParsedCommand { args, invocation }))
}

impl ParsedCommand {
    /// Parses a command to run within this one. Its global flags are ignored.
    pub fn from_argv(argv: &[impl Into<OsString> + Clone]) -> Result<Self> {
        Self::from_source(argv, Source::User)
    }

    /// Like [`from_argv`](Self::from_argv), for the words of a request.
    pub fn from_request(argv: &[String]) -> Result<Self> {
        Self::from_source(argv, Source::StoredRequest)
    }

    fn from_source(argv: &[impl Into<OsString> + Clone], source: Source) -> Result<Self> {
        match parse(argv, source) {
            Ok((_globals, command)) => Ok(command),
            Err(error) => Err(help::explain(&Cli::full_command(), &error)),
        }
    }

    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let command = self.invocation.command;
        if let Some(name) = self.invocation.find_unredacted_output() {
            context.console.forbid_unredacted(&format!("`{name}`"))?;
        }

        let allows_partial_reads = command.spec().allows_partial_reads;
        if allows_partial_reads {
            let is_human_readable =
                context.console.layout().is_human_readable() && command != CommandId::Metrics;
            partial_reads::choose_depth(context, is_human_readable)?;
        }

        context.view_reason = ViewReasonArgs {
            reason: self.invocation.value(Flag::Reason).map(str::to_owned),
            ticket: self.invocation.value(Flag::Ticket).map(str::to_owned),
        };
        let mut payload_columns = None;
        if context.console.layout().asks_for_payloads() {
            payload_columns = Some(PayloadColumns::new(context)?);
            context.console.withhold_report();
        }
        // The command itself reports other errors, after any mistakes in its flags.
        if (self.invocation.is_change() || self.invocation.has(Flag::DryRun))
            && let Err(error) = context.load_session_facts().await
            && error.status() == ExitStatus::Unavailable
        {
            return Err(error);
        }
        let result = Box::pin(self.args.run(context)).await;
        context.announce_production_mark().await;
        let report = context.console.take_withheld_report();

        match result {
            Ok(conclusion) => {
                if let Some((columns, report)) = payload_columns.zip(report) {
                    columns.print(context, report).await?;
                }
                partial_reads::warn(context);
                Ok(conclusion)
            }
            Err(error) if error.is_missing_flag() && !context.console.is_interactive() => {
                Err(missing_flags::add_hints(error, &self.invocation))
            }
            Err(error) if allows_partial_reads => Err(partial_reads::suggest_quick(context, error)),
            Err(error) => Err(error),
        }
    }
}
