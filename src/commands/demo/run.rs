//! The arguments and entry point of `demo`.

use std::time::Duration;

use anyhow::Context;
use clap::{Args, Subcommand};

use super::{server, tour, work};
use crate::demo::place::DemoPaths;
use crate::domain::printed::command;
use crate::domain::tools::time_input::parse_duration;
use crate::error::{Error, ExitStatus, Result};
use crate::settings::Env;
use crate::ui::Console;
use crate::view::Format;

#[derive(Args, Clone, Debug)]
pub struct Demo {
    /// Without a command: start the server with a new incident and take the tour
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Clone, Debug, Subcommand)]
enum Command {
    /// Start the server with the incident, without the tour
    Start {
        /// Make a new incident if the server runs already
        #[arg(long)]
        fresh: bool,
    },
    /// Process the waiting messages of the demo, as its service would
    ///
    /// The broker works again for this worker: messages that failed because of it are processed. Messages that are wrong
    /// themselves fail again. The worker finishes the messages that it has taken, and ends.
    Work {
        /// Work this long; without it until no message can run
        #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
        time: Option<Duration>,
    },
    /// Stop the server
    Stop {
        /// Also delete its data
        #[arg(long)]
        delete: bool,
    },
    /// Show whether the server runs, where, and how to connect
    Status,
}

impl Demo {
    pub fn run(&self, console: &mut Console, env: &Env) -> Result<ExitStatus> {
        if self.command.is_none() && console.layout().format != Format::Table {
            return Err(Error::usage("the tour has no other format than the table")
                .hint(format!("run {} to start only the server", command!("demo start"))));
        }
        if matches!(self.command, None | Some(Command::Start { .. })) {
            server::programs(console)?;
        }
        let place = DemoPaths::of(env)?;
        match &self.command {
            Some(Command::Status) => server::report(console, &place),
            Some(Command::Stop { delete }) => server::stop(console, &place, *delete),
            Some(Command::Start { fresh }) => {
                runtime()?.block_on(server::start(console, &place, *fresh))?;
                server::report(console, &place)
            }
            Some(Command::Work { time }) => runtime()?.block_on(work::work(console, &place, *time)),
            None => runtime()?.block_on(async {
                let server = server::start(console, &place, true).await?;
                tour::take(console, &server).await
            }),
        }
    }
}

fn runtime() -> Result<tokio::runtime::Runtime> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    Ok(runtime.context("could not start the runtime")?)
}
