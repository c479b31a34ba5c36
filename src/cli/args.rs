//! Defines the top-level commands, and dispatches to their implementations.

use clap::{CommandFactory, Parser, Subcommand};

use crate::cli::help;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::invocation::suggest::program_name;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::settings::Env;
use crate::{commands, demo, jobs, monitoring, report, sagas, triage};

/// Find and fix dead letters and stuck messages in Whizbang services
#[derive(Debug, Parser)]
#[command(
    name = program_name(),
    bin_name = program_name(),
    version,
    propagate_version = true,
    max_term_width = 100,
    disable_help_subcommand = true
)]
pub struct Cli {
    /// Flags that every command takes.
    #[command(flatten)]
    pub globals: GlobalArgs,
    /// The command to run. Defaults to `overview`.
    #[command(subcommand)]
    pub command: Option<TopLevelCommand>,
}

impl Cli {
    /// Builds the full command tree. `Cli::command()` lacks the subcommands' flags, because clap
    /// builds them lazily.
    pub fn full_command() -> clap::Command {
        let mut program = Self::command();
        program.build();
        program
    }
}

#[derive(Debug, Subcommand)]
#[command(defer = true)]
#[allow(
    clippy::large_enum_variant,
    reason = "there is one, and it lives for the whole run"
)]
pub enum TopLevelCommand {
    /// Show service health and what needs attention
    Overview(monitoring::commands::overview::OverviewArgs),
    /// Search by order number, tenant, id or error text
    Find(commands::find::FindArgs),
    /// Inspect messages that fail repeatedly
    #[command(subcommand)]
    Poison(commands::poison::PoisonCommand),
    /// Explain whether a retry can help a message
    Classify(commands::classify::ClassifyArgs),
    /// Show how many messages are waiting, and why
    Backlog(monitoring::commands::backlog::BacklogArgs),
    /// Run monitoring checks: OK, WARNING, CRITICAL or UNKNOWN
    Check(monitoring::commands::check::CheckArgs),
    /// Print Prometheus metrics
    Metrics(monitoring::commands::metrics::MetricsArgs),
    /// Open a live incident dashboard, or print samples
    Watch(triage::WatchArgs),
    /// Diagnose, park and unpark streams
    #[command(subcommand)]
    Stream(commands::stream::StreamCommand),
    /// Show where a message is and what happened to it
    #[command(subcommand)]
    Message(commands::message::MessageCommand),
    /// Inspect and manage dead letters
    #[command(subcommand)]
    Dlq(commands::dlq::DlqCommand),
    /// Move messages to the dead-letter queue
    #[command(visible_alias = "dead-letter")]
    Promote(commands::promote::PromoteArgs),
    /// Pause messages until you unpark them
    Park(commands::park::ParkArgs),
    /// Resume parked messages
    Unpark(commands::unpark::UnparkArgs),
    /// Retry messages now or at a given time
    Retry(commands::retry::RetryArgs),
    /// Release leases held by dead instances
    ReleaseLease(commands::release_lease::ReleaseLeaseArgs),
    /// Requeue dead letters so that they run again
    ///
    /// A replayed message keeps its id, so a receiver that has already seen it drops it as a
    /// duplicate (within 30 days by default). A replayed inbox message goes behind any that are
    /// waiting in its stream.
    Replay(commands::replay::ReplayArgs),
    /// Undo your last change, or a specific one
    Undo(commands::undo::UndoArgs),
    /// Run a sequence of commands from a file, such as a cron job
    Runbook(jobs::RunbookArgs),
    /// Execute changes requested by roles without write access
    Runner(commands::runner::RunnerArgs),
    /// Inspect sagas and repair stuck ones
    #[command(subcommand)]
    Saga(sagas::commands::saga::SagaCommand),
    /// Find and repair work that sagas left incomplete
    Reconcile(sagas::commands::reconcile::ReconcileArgs),
    /// Inspect, apply, resume or cancel bulk changes
    #[command(subcommand)]
    Operation(commands::operation::OperationCommand),
    /// Read and verify the audit log
    #[command(subcommand)]
    Audit(commands::audit::AuditCommand),
    /// Write an incident report
    Report(report::ReportArgs),
    /// List and check invariants (rules that must always be true)
    #[command(subcommand)]
    Invariant(sagas::commands::invariant::InvariantCommand),
    /// Review and resolve invariant violations
    #[command(subcommand)]
    Finding(sagas::commands::finding::FindingCommand),
    /// Manage which changes need approval
    #[command(subcommand)]
    Policy(commands::policy::PolicyCommand),
    /// Diagnose server, connection and service problems
    Doctor(monitoring::commands::doctor::DoctorArgs),
    /// Create or upgrade the schema that stores the audit log
    #[command(subcommand)]
    Migrate(commands::migrate::MigrateCommand),
    /// Create a profile from a .NET service's connection strings
    Connect(commands::connect::ConnectArgs),
    /// Show and validate the configuration
    #[command(subcommand)]
    Config(commands::config::ConfigCommand),
    /// Print a shell completion script
    Completions(commands::completions::CompletionsArgs),
    /// Print the man page, or write all man pages
    Man(commands::man::ManArgs),
    /// Try whizbang on a local server with a sample incident
    Demo(demo::command::DemoArgs),
    /// Show help for a command, or list all commands
    Help(help::HelpArgs),
}

impl TopLevelCommand {
    /// Runs the command if it needs no database, and otherwise returns `None`.
    pub fn run_offline(
        &self,
        console: &mut Console,
        globals: &GlobalArgs,
        env: &Env,
    ) -> Result<Option<ExitStatus>> {
        match self {
            Self::Config(command) => command.run(console, globals, env).map(Some),
            Self::Connect(command) => command.run(console, globals, env).map(Some),
            Self::Completions(command) => command.run(console).map(Some),
            Self::Man(command) => {
                let program = help::with_flag_headings(Cli::full_command());
                command.run(console, program).map(Some)
            }
            Self::Demo(command) => command.run(console, globals, env).map(Some),
            Self::Help(command) => command.run(console, &mut Cli::full_command()).map(Some),
            Self::Runbook(command) => command.run_offline(console, env, Cli::command()),
            _ => Ok(None),
        }
    }

    /// Runs a command on the database.
    pub(super) async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Overview(command) => command.run(context).await.map(Conclusion::from),
            Self::Find(command) => command.run(context).await.map(Conclusion::from),
            Self::Poison(command) => command.run(context).await.map(Conclusion::from),
            Self::Classify(command) => command.run(context).await.map(Conclusion::from),
            Self::Backlog(command) => command.run(context).await.map(Conclusion::from),
            Self::Check(command) => command.run(context).await,
            Self::Metrics(command) => command.run(context).await.map(Conclusion::from),
            Self::Watch(command) => {
                let status = command.run(context, super::run_hosted).await?;
                Ok(status.into())
            }
            Self::Stream(command) => command.run(context).await,
            Self::Message(command) => command.run(context).await.map(Conclusion::from),
            Self::Dlq(command) => command.run(context).await,
            Self::Promote(command) => command.run(context).await,
            Self::Park(command) => command.run(context).await,
            Self::Unpark(command) => command.run(context).await,
            Self::Retry(command) => command.run(context).await,
            Self::ReleaseLease(command) => command.run(context).await,
            Self::Replay(command) => command.run(context).await,
            Self::Undo(command) => command.run(context).await,
            Self::Runbook(command) => command.run(context, Cli::command()).await,
            Self::Saga(command) => command.run(context).await,
            Self::Reconcile(command) => command.run(context).await.map(Conclusion::from),
            Self::Operation(command) => command.run(context).await,
            Self::Audit(command) => command.run(context).await,
            Self::Report(command) => command.run(context).await,
            Self::Invariant(command) => command.run(context).await.map(Conclusion::from),
            Self::Finding(command) => command.run(context).await,
            Self::Policy(command) => command.run(context).await,
            Self::Doctor(command) => command.run(context).await.map(Conclusion::from),
            Self::Migrate(command) => command.run(context).await,
            Self::Runner(_) => Err(Error::bug("a runner was started within another command")),
            Self::Connect(_)
            | Self::Config(_)
            | Self::Completions(_)
            | Self::Man(_)
            | Self::Demo(_)
            | Self::Help(_) => Err(Error::bug(
                "an offline command requested a database connection",
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use strum::VariantArray;

    use super::*;
    use crate::invocation::{CommandId, Flag, Invocation};

    #[test]
    fn every_command_is_declared_and_only_changes_take_a_reason() {
        fn assert_in_catalog(command: &clap::Command, path: &str) {
            if !command.has_subcommands() {
                let takes_reason = command
                    .get_arguments()
                    .any(|argument| argument.get_id() == "reason");
                let id = CommandId::from_words(path.split(' '))
                    .unwrap_or_else(|| panic!("`{path}` has no CommandId"));
                assert_eq!(id.spec().effect.is_change(), takes_reason, "{path}");
            }

            for subcommand in command.get_subcommands() {
                for name in
                    std::iter::once(subcommand.get_name()).chain(subcommand.get_visible_aliases())
                {
                    assert_in_catalog(subcommand, format!("{path} {name}").trim_start());
                }
            }
        }

        assert_in_catalog(&Cli::full_command(), "");
    }

    #[test]
    fn each_known_flag_takes_a_value_as_it_is_defined() {
        fn assert_flags_match(command: &clap::Command) {
            for argument in command.get_arguments() {
                let name = format!("--{}", argument.get_long().unwrap_or_default());
                if let Some(flag) = Flag::VARIANTS.iter().find(|flag| flag.name() == name) {
                    assert_eq!(
                        flag.takes_value(),
                        argument.get_action().takes_values(),
                        "{name}"
                    );
                }
            }

            for subcommand in command.get_subcommands() {
                assert_flags_match(subcommand);
            }
        }

        assert_flags_match(&Cli::full_command());
    }

    #[test]
    fn every_yes_and_every_list_has_its_hidden_alias() {
        fn assert_has_aliases(command: &clap::Command) {
            if command.get_name() == "list" {
                assert_eq!(Vec::from_iter(command.get_aliases()), ["ls"]);
            }
            for argument in command.get_arguments() {
                if argument.get_long() == Some("yes") {
                    let aliases = argument.get_all_short_aliases();
                    assert_eq!(aliases, Some(vec!['y']), "{}", command.get_name());
                }
            }
            for subcommand in command.get_subcommands() {
                assert_has_aliases(subcommand);
            }
        }

        assert_has_aliases(&Cli::full_command());
    }

    /// A command that only reads has no use for a file, unless it writes it.
    #[test]
    fn a_command_that_is_given_a_file_is_not_read_only() {
        let program = Cli::full_command();
        for &id in CommandId::VARIANTS {
            let command = id
                .path()
                .split(' ')
                .try_fold(&program, |parent, name| parent.find_subcommand(name))
                .unwrap();

            for argument in command.get_arguments() {
                if argument.get_value_parser().type_id() == std::any::TypeId::of::<PathBuf>() {
                    let mut invocation = Invocation::new(id);
                    let name = format!("--{}", argument.get_long().unwrap_or_default());
                    invocation.push_option(&name, Some("file".to_owned()));
                    assert!(!invocation.is_read_only(), "{} {name}", id.path());
                }
            }
        }
    }
}
