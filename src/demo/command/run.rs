//! The arguments and entry point of `demo`.

use std::time::Duration;

use anyhow::Context;
use clap::{Args, Subcommand};

use super::{provided, server, status, tour, work};
use crate::base::time_input::parse_duration;
use crate::demo::config::DemoConfig;
use crate::demo::database::DemoDatabase;
use crate::demo::incident;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::invocation::suggest::{ConnectionFlags, command};
use crate::output::format::Format;
use crate::output::terminal::Console;
use crate::settings::Env;

#[derive(Args, Clone, Debug)]
pub struct DemoArgs {
    /// Without a subcommand, starts the server with a new incident and runs the tour
    #[command(subcommand)]
    command: Option<DemoCommand>,

    /// Use this empty database instead of starting a server
    #[arg(long, value_name = "URL")]
    into: Option<String>,
}

#[derive(Clone, Debug, Subcommand)]
enum DemoCommand {
    /// Start the demo without running the tour
    Start {
        /// Reset the incident if the private server is already running
        #[arg(long)]
        fresh: bool,

        /// Use this empty database instead of starting a server
        ///
        /// A database that already holds the demo is used as it is. Any other database with
        /// something in it is refused.
        #[arg(long, value_name = "URL", conflicts_with = "fresh")]
        into: Option<String>,
    },
    /// Process the demo's waiting messages, as its service would
    ///
    /// Simulates a recovered broker, so messages that failed with a broker error now succeed.
    /// Invalid messages fail again. Without `--for`, the waits between retries are skipped. The
    /// worker finishes the messages it has claimed before it exits. Each run counts as a restart
    /// of the service.
    Work {
        /// How long to run; by default, until no more messages can be processed
        #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
        time: Option<Duration>,
    },
    /// Stop the demo server
    Stop {
        /// Also delete its data, unless that is in a database given with --into
        #[arg(long)]
        delete: bool,
    },
    /// Show the demo server's status, location and connection details
    Status,
}

impl DemoArgs {
    pub fn run(
        &self,
        console: &mut Console,
        globals: &GlobalArgs,
        env: &Env,
    ) -> Result<ExitStatus> {
        if self.command.is_none() && console.layout().format != Format::Table {
            return Err(
                Error::usage("the tour only supports table output").hint(format!(
                    "run {} to start only the server",
                    command!("demo start")
                )),
            );
        }

        if self.command.is_some() && self.into.is_some() {
            return Err(
                Error::usage("--into cannot come before a subcommand").hint(format!(
                    "run {} once; the other subcommands then use that database",
                    command!("demo start --into URL")
                )),
            );
        }

        if globals.connection.database_url.is_some() {
            console.warn("the demo ignores --database-url; name its database with --into");
        }
        // Suggested commands address the demo, and not the database that the flags select.
        ConnectionFlags::default().set_for_thread();

        let mut demo = Demo {
            console,
            config: DemoConfig::from_env(env)?,
            env,
        };
        build_runtime()?.block_on(async {
            match &self.command {
                None => demo.tour(self.into.as_deref()).await,
                Some(DemoCommand::Start { fresh, into }) => {
                    demo.start(into.as_deref(), *fresh).await
                }
                Some(DemoCommand::Work { time }) => demo.work(*time).await,
                Some(DemoCommand::Stop { delete }) => demo.stop(*delete).await,
                Some(DemoCommand::Status) => demo.print_status().await,
            }
        })
    }
}

/// Directs each subcommand to the private server or to the provided database. A database that was
/// provided stays the demo's until `demo stop`, or until another is provided.
struct Demo<'d> {
    console: &'d mut Console,
    config: DemoConfig,
    env: &'d Env,
}

impl Demo<'_> {
    /// The tour needs an incident that nobody has changed.
    async fn tour(&mut self, into: Option<&str>) -> Result<ExitStatus> {
        let database = if let Some(url) = into {
            let database = DemoDatabase::from_url(url, self.env)?;
            provided::load(self.console, &self.config, &database).await?;
            provided::activate(self.console, &self.config, self.env, &database).await?;
            database
        } else {
            self.reset_private_server().await?
        };

        tour::run(self.console, &self.config, &database).await
    }

    async fn reset_private_server(&mut self) -> Result<DemoDatabase> {
        if let Some(database) = self.config.provided_database(self.env)? {
            let message = format!("the demo uses {database}, which whizbang doesn't reset");
            return Err(Error::conflict(message)
                .hint(format!(
                    "name an empty database with {}",
                    command!("demo --into URL")
                ))
                .hint(format!(
                    "or leave that database with {}",
                    command!("demo stop")
                )));
        }

        let fresh = true;
        server::start(self.console, &self.config, self.env, fresh).await
    }

    async fn start(&mut self, into: Option<&str>, fresh: bool) -> Result<ExitStatus> {
        if let Some(url) = into {
            let database = DemoDatabase::from_url(url, self.env)?;
            if incident::is_loaded(&database).await? {
                self.console.note(&format!(
                    "{database} already holds the demo, and your changes to it are kept."
                ));
            } else {
                provided::load(self.console, &self.config, &database).await?;
            }
            provided::activate(self.console, &self.config, self.env, &database).await?;
        } else if fresh {
            self.reset_private_server().await?;
        } else if let Some(database) = self.config.provided_database(self.env)? {
            provided::require_loaded(&database).await?;
            provided::activate(self.console, &self.config, self.env, &database).await?;
        } else {
            server::start(self.console, &self.config, self.env, fresh).await?;
        }

        self.print_status().await
    }

    async fn work(&mut self, time: Option<Duration>) -> Result<ExitStatus> {
        let database = if let Some(database) = self.config.provided_database(self.env)? {
            provided::require_loaded(&database).await?;
            database
        } else {
            server::find_database(&self.config, self.env)?.ok_or_else(|| {
                Error::new(ExitStatus::Unavailable, "the demo server is not running")
                    .hint(format!("start it with {}", command!("demo start")))
            })?
        };

        work::run(self.console, &database, time).await
    }

    async fn stop(&mut self, delete: bool) -> Result<ExitStatus> {
        let provided = provided::stop(self.console, &self.config, self.env).await;
        if let Some(database) = &provided {
            self.console.note(&format!(
                "Stopped the demo. Nothing in {database} was deleted."
            ));
        }

        if server::stop(&self.config, self.env)? {
            self.console.note("Stopped the demo server.");
        } else if provided.is_none() {
            self.console.note("The demo server is not running.");
        }

        self.config.remove()?;
        if delete {
            server::delete(&self.config, self.env)?;
        }
        Ok(ExitStatus::Ok)
    }

    async fn print_status(&mut self) -> Result<ExitStatus> {
        let current = match self.config.provided_database(self.env)? {
            Some(database) => provided::status(database).await?,
            None => server::status(&self.config, self.env)?,
        };
        status::print(self.console, current)
    }
}

fn build_runtime() -> Result<tokio::runtime::Runtime> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("could not start the runtime")?;
    Ok(runtime)
}
