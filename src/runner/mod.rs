//! `whizbang runner`: executes the requests of roles that can't write.
//!
//! A request is only a command line. It is parsed and run like one that was typed here, with this
//! process's own configuration, so every guard and policy applies. Each request gets a thread and a
//! connection, so that a slow one doesn't hold up the others.

mod configuration;
mod execute;
mod reply;
mod serve;
mod threads;
mod validate;

use self::serve::Runner;
use crate::base::instant::Instant;
use crate::commands::runner::RunnerArgs;
use crate::domain::conclusion::Conclusion;
use crate::error::{ExitStatus, Result};
use crate::invocation::Invocation;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::launch::Launch;

/// Parses and runs commands, which only the layer above knows.
pub trait CommandDispatch: 'static {
    /// Parses a command line that begins with the program's name.
    fn parse(argv: &[String], now: Instant) -> Result<Invocation>;

    async fn run(invocation: &Invocation, context: &mut Context<'_>) -> Result<Conclusion>;
}

pub fn run<D: CommandDispatch>(
    args: &RunnerArgs,
    launch: Launch,
    console: &mut Console,
) -> Result<Conclusion> {
    // Configured commands must not prompt, even if the runner was started on a terminal.
    let launch = Launch {
        env: launch.env.with_terminal(false),
        ..launch
    };

    let mut runner = None;
    let result = launch.clone().run(console, async |context| {
        let registered = Runner::register(args, launch.clone(), context).await?;
        runner.insert(registered).serve::<D>(context).await
    });

    if result.is_err()
        && let Some(runner) = runner
    {
        runner.shut_down(console);
    }

    match result {
        Err(error) if error.status() != ExitStatus::Interrupted => Err(error),
        _ => Ok(ExitStatus::Ok.into()),
    }
}
