//! Runs the demo tour. Each step is a separate process, exactly as if the user had typed it.

use std::env;
use std::process::Stdio;

use anyhow::Context;
use tokio::process::{Child, Command};

use super::steps::STEPS;
use crate::demo::config::DemoConfig;
use crate::demo::database::DemoDatabase;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{command, program_name};
use crate::output::format::{NextStep, Screen, Text};
use crate::output::terminal::{Console, confirm, wait_for_enter};
use crate::platform::StopSignal;
use crate::platform::environment::canonical_variable_name;
use crate::platform::process::own_command;
use crate::platform::signals::SignalListener;

/// The only configuration variables that a step inherits. Others could point it at a different
/// database.
const INHERITED_VARIABLES: [&str; 2] = ["WHIZBANG_DEMO_DIR", "WHIZBANG_NOW"];

const PROFILE_VARIABLE: &str = "WHIZBANG_PROFILE";

const WATCH: &str = "--profile demo watch";

/// Runs the tour. However it ends, the demo keeps running with the changes made so far.
pub(super) async fn run(
    console: &mut Console,
    config: &DemoConfig,
    database: &DemoDatabase,
) -> Result<ExitStatus> {
    match run_steps(console, config, database).await {
        Ok(()) => {
            suggest_more(console);
            Ok(ExitStatus::Ok)
        }
        Err(error) if config.selects(database) => Err(explain_early_end(error)),
        Err(error) => Err(error),
    }
}

/// Runs the steps, pausing between them on a terminal, and then offers the triage screen. Each step
/// builds on the previous ones, so the first failure ends the tour.
async fn run_steps(
    console: &mut Console,
    config: &DemoConfig,
    database: &DemoDatabase,
) -> Result<()> {
    // Listen before the loop, or a signal between two steps would be lost.
    let mut interrupt = SignalListener::new(StopSignal::Interrupt)
        .context("could not install the Ctrl-C handler")?;

    for (number, step) in (1..).zip(STEPS) {
        if number > 1 && !wants_to_continue(console)? {
            return Ok(());
        }

        if !config.selects(database) {
            return Err(Error::conflict(
                "the tour can't continue, because the demo was stopped or has moved",
            ));
        }

        let mut args = tokio::select! {
            biased;
            _ = interrupt.recv() => return Err(interrupted_error()),
            args = step.fetch_args(database, console.is_interactive()) => args?,
        };
        if !is_demo_selected() {
            args.splice(..0, ["--profile", "demo"].map(str::to_owned));
        }
        let title = format!("[{number}/{}] {}", STEPS.len(), step.explanation);
        console.show(Screen::with_headline(title).line(format_as_typed(&args)))?;

        let mut child = spawn(console, &args)?;
        let status = tokio::select! {
            biased;
            _ = interrupt.recv() => {
                // The step received the signal too, and says whether its change was made.
                let _ = child.wait().await;
                return Err(interrupted_error());
            }
            status = child.wait() => status.context("could not wait for whizbang")?,
        };

        // Saying no at a prompt, to all or to a part, is a way to try it too.
        let was_declined = [ExitStatus::Declined, ExitStatus::Partial]
            .iter()
            .any(|declined| status.code() == Some(*declined as i32));
        if !status.success() && !was_declined {
            let message = format!("the tour stopped because step {number} failed");
            return Err(Error::new(ExitStatus::Failed, message));
        }
    }

    offer_triage(console).await
}

/// Whether the user's shell selects the demo. Otherwise the lines of the tour need `--profile`, so
/// that pasting one can't change another database.
pub(super) fn is_demo_selected() -> bool {
    env::var_os(PROFILE_VARIABLE).is_some_and(|profile| profile == "demo")
}

fn wants_to_continue(console: &mut Console) -> Result<bool> {
    if !console.is_interactive() {
        return Ok(true);
    }

    console.prepare_prompt();
    wait_for_enter("Press Enter to continue, or q to quit ")
}

fn format_as_typed(args: &[String]) -> Text {
    let quoted: Vec<String> = args.iter().map(|arg| quote_argument(arg)).collect();
    Text::command_line(format!("$ {} {}", program_name(), quoted.join(" ")))
}

fn spawn(console: &Console, args: &[impl AsRef<str>]) -> Result<Child> {
    let command = own_command(program_name()).context("could not find the whizbang executable")?;
    let mut command = Command::from(command);
    command.args(args.iter().map(AsRef::as_ref));
    if !console.is_interactive() {
        command.stdin(Stdio::null());
    }

    for (name, _) in env::vars_os() {
        let canonical_name = canonical_variable_name(&name);
        let text = canonical_name.to_string_lossy();
        let is_setting = text.starts_with("WHIZBANG_") || text.starts_with("PG");
        if is_setting && !INHERITED_VARIABLES.contains(&text.as_ref()) {
            command.env_remove(&name);
        }
    }
    if is_demo_selected() {
        command.env(PROFILE_VARIABLE, "demo");
    }

    Ok(command.spawn().context("could not run whizbang")?)
}

async fn offer_triage(console: &mut Console) -> Result<()> {
    if !console.is_interactive() || !console.is_on_terminal() {
        return Ok(());
    }

    console.prepare_prompt();
    if confirm("Handle the rest of the incident in `watch`?")? {
        // `watch` reports its own errors, and they are not failures of the tour.
        let _ = spawn(console, &Vec::from_iter(WATCH.split(' ')))?
            .wait()
            .await;
    }
    Ok(())
}

fn suggest_more(console: &mut Console) {
    // Under `cargo run`, whizbang may not be on the PATH.
    let program = if env::var_os("CARGO").is_some() {
        "cargo run --"
    } else {
        program_name()
    };
    let steps = [
        ("--profile demo", "see what is left, and follow its advice"),
        (WATCH, "handle the rest from one screen"),
        ("demo stop", "stop the demo"),
    ];

    console.note("The demo is still running. Any command works with --profile demo.");
    console.suggest(steps.map(|(args, purpose)| NextStep {
        line: format!("{program} {args}"),
        purpose: purpose.to_owned(),
    }));
}

fn interrupted_error() -> Error {
    Error::new(ExitStatus::Interrupted, "interrupted")
}

fn explain_early_end(error: Error) -> Error {
    let error = match error.status() {
        // A prompt says that nothing was changed, which isn't true of the earlier steps.
        ExitStatus::Interrupted => interrupted_error(),
        _ => error,
    };

    error.hint(format!(
        "the demo keeps the changes made so far; stop it with {}",
        command!("demo stop")
    ))
}
