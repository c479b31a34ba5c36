//! The command line: the tree of commands.

use clap::{CommandFactory, Parser, Subcommand};

use crate::commands;
use crate::context::Context;
use crate::domain::conclusion::Conclusion;
use crate::domain::printed::program;
use crate::error::{Error, ExitStatus, Result};
use crate::globals::Globals;
use crate::help;
use crate::settings::Env;
use crate::ui::Console;

/// Find dead letters and stuck messages of Whizbang services, and put them right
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
    /// What to do; `overview` where nothing is said.
    #[command(subcommand)]
    pub command: Option<Command>,
}

impl Cli {
    /// Builds the full command tree. `Cli::command()` lacks the subcommands' flags, because clap builds them lazily.
    pub fn whole() -> clap::Command {
        let mut program = Self::command();
        program.build();
        program
    }
}

#[derive(Debug, Subcommand)]
#[command(defer = true)]
#[allow(clippy::large_enum_variant, reason = "there is one, and it lives for the whole run")]
pub enum Command {
    /// See what needs you now, and how the service stands
    Overview(commands::overview::Overview),
    /// Find an order number, a tenant, an id of anything or a part of an error
    Find(commands::find::Find),
    /// See which messages fail again and again
    #[command(subcommand)]
    Poison(commands::poison::Command),
    /// See whether another try can help a message, and why
    Classify(commands::classify::Classify),
    /// See which messages wait for a later time, and why
    Backlog(commands::backlog::Backlog),
    /// Answer a monitoring system: OK, WARNING, CRITICAL or UNKNOWN
    Check(commands::check::Check),
    /// Print metrics for Prometheus
    Metrics(commands::metrics::Metrics),
    /// Follow a service live, or print a sample every few seconds
    Watch(commands::watch::Watch),
    /// See why a stream is stuck, and stop or free it
    #[command(subcommand)]
    Stream(commands::stream::Command),
    /// See where a message is, and what happened to it
    #[command(subcommand)]
    Message(commands::message::Command),
    /// Look at dead letters and act on them
    #[command(subcommand)]
    Dlq(commands::dlq::Command),
    /// Move messages out of the way, to the dead letters
    Promote(commands::promote::Promote),
    /// Stop messages until you let them go on
    Park(commands::park::Park),
    /// Let stopped messages go on
    Unpark(commands::unpark::Unpark),
    /// Try messages again now, or at a time
    Retry(commands::retry::Retry),
    /// Clear leases of instances that are gone
    #[command(name = "release-lease", visible_alias = "release")]
    Release(commands::release::Release),
    /// Put dead letters back, so that they are tried again
    Replay(commands::replay::Replay),
    /// Take back your last change, or the one that you name
    Undo(commands::undo::Undo),
    /// Run the commands of a file one after the other, as for cron
    Runbook(commands::runbook::RunbookArgs),
    /// See how sagas do, and which of them are stuck
    #[command(subcommand)]
    Saga(commands::saga::Command),
    /// Find what sagas left undone, and repair it
    Reconcile(commands::reconcile::Reconcile),
    /// See changes of many messages; apply, resume or cancel them
    #[command(subcommand)]
    Operation(commands::operation::Command),
    /// See who changed what and why, and whether that record is complete
    #[command(subcommand)]
    Audit(commands::audit::Command),
    /// Write the report of an incident, for the morning after
    Report(commands::report::Report),
    /// List and check invariants (rules that must always be true)
    #[command(subcommand)]
    Invariant(commands::invariant::Command),
    /// See what broke an invariant, and say what became of it
    #[command(subcommand)]
    Finding(commands::finding::Command),
    /// Say which changes need the approval of a second person
    #[command(subcommand)]
    Policy(commands::policy::Command),
    /// Check the server, the connection and each service, with remedies
    Doctor(commands::doctor::Doctor),
    /// Create and upgrade the schema that keeps the record of changes
    #[command(subcommand)]
    Migrate(commands::migrate::Command),
    /// See which settings hold, and where they come from
    #[command(subcommand)]
    Config(commands::config::Command),
    /// Print what a shell needs to complete commands
    Completions(commands::completions::Completions),
    /// Print the manual page, or write all of them
    Man(commands::man::Man),
    /// Try everything on a private server that has an incident
    Demo(commands::demo::Demo),
    /// Explain a command, or list all of them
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
            let for_people = context.console.layout().is_for_people() && !matches!(self, Self::Metrics(_));
            commands::depth::choose(context, for_people)?;
        }
        match Box::pin(self.dispatch(context)).await {
            Ok(conclusion) => {
                commands::depth::warn(context);
                Ok(conclusion)
            }
            Err(error) if may_read_a_part => Err(commands::depth::suggest_quick(context, error)),
            Err(error) => Err(error),
        }
    }

    /// Whether a part of a very large table can answer the command. This is never so for a change.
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
            Self::Check(command) => command.run(context).await.map(Conclusion::from),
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
            Self::Runbook(command) => command.run(context, Cli::command()).await.map(Conclusion::from),
            Self::Saga(command) => command.run(context).await,
            Self::Reconcile(command) => command.run(context).await.map(Conclusion::from),
            Self::Operation(command) => command.run(context).await,
            Self::Audit(command) => command.run(context).await,
            Self::Report(command) => command.run(context).await.map(Conclusion::from),
            Self::Invariant(command) => command.run(context).await.map(Conclusion::from),
            Self::Finding(command) => command.run(context).await,
            Self::Policy(command) => command.run(context).await,
            Self::Doctor(command) => command.run(context).await.map(Conclusion::from),
            Self::Migrate(command) => command.run(context).await,
            Self::Config(_) | Self::Completions(_) | Self::Man(_) | Self::Demo(_) | Self::Help(_) => {
                Err(Error::bug("a command that needs no database asked for one"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::catalog;

    #[test]
    fn every_command_is_declared_and_only_changes_take_a_reason() {
        fn check(command: &clap::Command, path: &str) {
            if !command.has_subcommands() {
                let takes_reason = command.get_arguments().any(|argument| argument.get_id() == "reason");
                assert!(catalog::find(path).is_some(), "`{path}` is missing in domain/catalog.rs");
                assert_eq!(catalog::is_change(path), takes_reason, "{path}");
            }
            for below in command.get_subcommands() {
                for name in std::iter::once(below.get_name()).chain(below.get_visible_aliases()) {
                    check(below, format!("{path} {name}").trim_start());
                }
            }
        }
        check(&Cli::whole(), "");
    }
}
