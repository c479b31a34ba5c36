//! The arguments and entry point of `demo`.

use std::time::Duration;

use anyhow::Context;
use clap::{Args, Subcommand};

use super::{server, tour, work};
use crate::base::time_input::parse_duration;
use crate::demo::files::DemoPaths;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::Format;
use crate::output::terminal::Console;
use crate::settings::Env;

#[derive(Args, Clone, Debug)]
pub struct DemoArgs {
    /// Without a subcommand, starts the server with a new incident and runs the tour
    #[command(subcommand)]
    command: Option<DemoCommand>,
}

#[derive(Clone, Debug, Subcommand)]
enum DemoCommand {
    /// Start the demo server without running the tour
    Start {
        /// Reset the incident if the server is already running
        #[arg(long)]
        fresh: bool,
    },
    /// Process the demo's waiting messages, as its service would
    ///
    /// Simulates a recovered broker, so messages that failed with a broker error now succeed.
    /// Invalid messages fail again. The worker finishes the messages it has claimed before it
    /// exits.
    Work {
        /// How long to run; by default, until no more messages can be processed
        #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
        time: Option<Duration>,
    },
    /// Stop the demo server
    Stop {
        /// Also delete its data
        #[arg(long)]
        delete: bool,
    },
    /// Show the demo server's status, location and connection details
    Status,
}

impl DemoArgs {
    pub fn run(&self, console: &mut Console, env: &Env) -> Result<ExitStatus> {
        if self.command.is_none() && console.layout().format != Format::Table {
            return Err(
                Error::usage("the tour only supports table output").hint(format!(
                    "run {} to start only the server",
                    command!("demo start")
                )),
            );
        }

        if matches!(self.command, None | Some(DemoCommand::Start { .. })) {
            server::ensure_installed(console)?;
        }

        let paths = DemoPaths::from_env(env)?;
        match &self.command {
            Some(DemoCommand::Status) => server::print_status(console, &paths),
            Some(DemoCommand::Stop { delete }) => server::stop(console, &paths, *delete),
            Some(DemoCommand::Start { fresh }) => {
                build_runtime()?.block_on(server::start(console, &paths, *fresh))?;
                server::print_status(console, &paths)
            }
            Some(DemoCommand::Work { time }) => {
                build_runtime()?.block_on(work::run(console, &paths, *time))
            }
            None => build_runtime()?.block_on(async {
                let fresh = true;
                let server = server::start(console, &paths, fresh).await?;
                tour::run(console, &server).await
            }),
        }
    }
}

fn build_runtime() -> Result<tokio::runtime::Runtime> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("could not start the runtime")?;
    Ok(runtime)
}
