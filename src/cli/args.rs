//! The command line: the tree of commands.

use clap::{CommandFactory, Parser, Subcommand};

use crate::cli::help;
use crate::commands;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::Globals;
use crate::invocation::suggest::program;
use crate::output::terminal::Console;
use crate::reporting::partial_reads;
use crate::session::context::Context;
use crate::settings::Env;

/// Find and fix dead letters and stuck messages in Whizbang services
#[derive(Debug, Parser)]
#[command(
    name = program(),
    bin_name = program(),
    version,
    propagate_version = true,
    max_term_width = 100,
    disable_help_subcommand = true
)]
pub struct Cli {
    /// Flags that every command takes.
    #[command(flatten)]
    pub globals: Globals,
    /// The command to run. Defaults to `overview`.
    #[command(subcommand)]
    pub command: Option<Command>,
}

impl Cli {
    /// Builds the full command tree. `Cli::command()` lacks the subcommands' flags, because clap
    /// builds them lazily.
    pub fn whole() -> clap::Command {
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
pub enum Command {
    /// Show service health and what needs attention
    Overview(commands::overview::Overview),
    /// Search by order number, tenant, id or error text
    Find(commands::find::Find),
    /// Inspect messages that fail repeatedly
    #[command(subcommand)]
    Poison(commands::poison::Command),
    /// Explain whether a retry can help a message
    Classify(commands::classify::Classify),
    /// Show which messages are scheduled for later, and why
    Backlog(commands::backlog::Backlog),
    /// Run monitoring checks: OK, WARNING, CRITICAL or UNKNOWN
    Check(commands::check::Check),
    /// Print Prometheus metrics
    Metrics(commands::metrics::Metrics),
    /// Open a live incident dashboard, or print samples
    Watch(commands::watch::Watch),
    /// Diagnose, park and unpark streams
    #[command(subcommand)]
    Stream(commands::stream::Command),
    /// Show where a message is and what happened to it
    #[command(subcommand)]
    Message(commands::message::Command),
    /// Inspect and manage dead letters
    #[command(subcommand)]
    Dlq(commands::dlq::Command),
    /// Move messages to the dead-letter queue
    #[command(visible_alias = "dead-letter")]
    Promote(commands::promote::Promote),
    /// Pause messages until you unpark them
    Park(commands::park::Park),
    /// Resume parked messages
    Unpark(commands::unpark::Unpark),
    /// Retry messages now or at a given time
    Retry(commands::retry::Retry),
    /// Release leases held by dead instances
    #[command(name = "release-lease", visible_alias = "release")]
    Release(commands::release_lease::Release),
    /// Requeue dead letters so that they run again
    ///
    /// A replayed message keeps its id, so a receiver that has already seen it drops it as a
    /// duplicate (within 30 days by default). A replayed inbox message goes behind any that are
    /// waiting in its stream.
    Replay(commands::replay::Replay),
    /// Undo your last change, or a specific one
    Undo(commands::undo::Undo),
    /// Run a sequence of commands from a file, such as a cron job
    Runbook(commands::runbook::RunbookArgs),
    /// Execute changes requested by roles without write access
    Runner(commands::runner::Runner),
    /// Inspect sagas and repair stuck ones
    #[command(subcommand)]
    Saga(commands::saga::Command),
    /// Find and repair work that sagas left incomplete
    Reconcile(commands::reconcile::Reconcile),
    /// Inspect, apply, resume or cancel bulk changes
    #[command(subcommand)]
    Operation(commands::operation::Command),
    /// Read and verify the audit log
    #[command(subcommand)]
    Audit(commands::audit::Command),
    /// Write an incident report
    Report(commands::report::Report),
    /// List and check invariants (rules that must always be true)
    #[command(subcommand)]
    Invariant(commands::invariant::Command),
    /// Review and resolve invariant violations
    #[command(subcommand)]
    Finding(commands::finding::Command),
    /// Manage which changes need approval
    #[command(subcommand)]
    Policy(commands::policy::Command),
    /// Diagnose server, connection and service problems
    Doctor(commands::doctor::Doctor),
    /// Create or upgrade the schema that stores the audit log
    #[command(subcommand)]
    Migrate(commands::migrate::Command),
    /// Create a profile from a .NET service's connection strings
    Connect(commands::connect::Connect),
    /// Show and validate the configuration
    #[command(subcommand)]
    Config(commands::config::Command),
    /// Print a shell completion script
    Completions(commands::completions::Completions),
    /// Print the man page, or write all man pages
    Man(commands::man::Man),
    /// Try whizbang on a local server with a sample incident
    Demo(commands::demo::Demo),
    /// Show help for a command, or list all commands
    Help(help::Help),
}

impl Command {
    /// Runs a command that needs no database. Returns `None` for all others.
    pub fn run_alone(
        &self,
        console: &mut Console,
        globals: &Globals,
        env: &Env,
    ) -> Result<Option<ExitStatus>> {
        match self {
            Self::Config(command) => command.run(console, globals, env).map(Some),
            Self::Connect(command) => command.run(console, globals, env).map(Some),
            Self::Completions(command) => command.run(console).map(Some),
            Self::Man(command) => command.run(console, Cli::whole()).map(Some),
            Self::Demo(command) => command.run(console, env).map(Some),
            Self::Help(command) => command.run(console, &mut Cli::whole()).map(Some),
            Self::Runbook(command) => command.run_alone(console, env, Cli::command()),
            _ => Ok(None),
        }
    }

    /// Runs a command on the database.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let may_read_a_part = self.may_read_a_part();
        if may_read_a_part {
            let for_people =
                context.console.layout().is_for_people() && !matches!(self, Self::Metrics(_));
            partial_reads::choose(context, for_people)?;
        }

        match Box::pin(self.dispatch(context)).await {
            Ok(conclusion) => {
                partial_reads::warn(context);
                Ok(conclusion)
            }
            Err(error) if may_read_a_part => Err(partial_reads::suggest_quick(context, error)),
            Err(error) => Err(error),
        }
    }

    /// Whether a partial read of a very large table can answer the command. Never true of a change.
    fn may_read_a_part(&self) -> bool {
        use commands::{dlq, stream};

        matches!(
            self,
            Self::Overview(_)
                | Self::Watch(_)
                | Self::Check(_)
                | Self::Metrics(_)
                | Self::Backlog(_)
                | Self::Doctor(_)
                | Self::Poison(_)
                | Self::Stream(stream::Command::Blocked(_) | stream::Command::Show(_))
                | Self::Dlq(
                    dlq::Command::List(_)
                        | dlq::Command::Groups(_)
                        | dlq::Command::Histogram(_)
                        | dlq::Command::Due(_)
                        | dlq::Command::Campaigns(_)
                )
        )
    }

    async fn dispatch(self, context: &mut Context<'_>) -> Result<Conclusion> {
        match self {
            Self::Overview(command) => command.run(context).await.map(Conclusion::from),
            Self::Find(command) => command.run(context).await.map(Conclusion::from),
            Self::Poison(command) => command.run(context).await.map(Conclusion::from),
            Self::Classify(command) => command.run(context).await.map(Conclusion::from),
            Self::Backlog(command) => command.run(context).await.map(Conclusion::from),
            Self::Check(command) => command.run(context).await,
            Self::Metrics(command) => command.run(context).await.map(Conclusion::from),
            Self::Watch(command) => command.run(context).await.map(Conclusion::from),
            Self::Stream(command) => command.run(context).await,
            Self::Message(command) => command.run(context).await.map(Conclusion::from),
            Self::Dlq(command) => command.run(context).await,
            Self::Promote(command) => command.run(context).await,
            Self::Park(command) => command.run(context).await,
            Self::Unpark(command) => command.run(context).await,
            Self::Retry(command) => command.run(context).await,
            Self::Release(command) => command.run(context).await,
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
    use super::*;
    use crate::invocation::catalog;

    #[test]
    fn every_command_is_declared_and_only_changes_take_a_reason() {
        fn check(command: &clap::Command, path: &str) {
            if !command.has_subcommands() {
                let takes_reason = command
                    .get_arguments()
                    .any(|argument| argument.get_id() == "reason");
                assert!(
                    catalog::find(path).is_some(),
                    "`{path}` is missing from catalog::TOPICS"
                );
                assert_eq!(catalog::is_change(path), takes_reason, "{path}");
            }

            for subcommand in command.get_subcommands() {
                for name in
                    std::iter::once(subcommand.get_name()).chain(subcommand.get_visible_aliases())
                {
                    check(subcommand, format!("{path} {name}").trim_start());
                }
            }
        }

        check(&Cli::whole(), "");
    }
}
