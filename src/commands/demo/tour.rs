//! Runs the demo tour. Each step is a separate process, exactly as if the user had typed it.

use std::env;
use std::process::Stdio;

use anyhow::Context;
use tokio::process::{Child, Command};

use super::steps::STEPS;
use crate::demo::database::DemoDatabase;
use crate::demo::incident;
use crate::error::{Error, ExitStatus, Result};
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

const WATCH: &str = "--profile demo watch";

/// Runs all steps, pausing between them on a terminal, and then offers the triage screen.
///
/// On Ctrl-C it waits for the running step to end, so that the user sees whether the step's change
/// was made.
pub(super) async fn run(console: &mut Console, database: &DemoDatabase) -> Result<ExitStatus> {
    let ids = incident::fetch_tour_ids(database).await?;

    // Listen before the loop, or a signal between two steps would be lost.
    let mut interrupt = SignalListener::new(StopSignal::Interrupt)
        .context("could not install the Ctrl-C handler")?;
    let mut failed_steps = Vec::new();
    let mut has_quit = false;
    for (number, step) in (1..).zip(STEPS) {
        if number > 1 && console.is_interactive() {
            console.prepare_prompt();
            has_quit = !wait_for_enter("Press Enter to continue, or q to quit ")?;
            if has_quit {
                break;
            }
        }

        let title = format!("[{number}/{}] {}", STEPS.len(), step.explanation);
        let line = format!("$ {} {}", program_name(), step.typed_args(&ids));
        console.show(Screen::with_headline(title).line(Text::command_line(line)))?;

        let mut child = spawn(console, &step.args(&ids))?;
        tokio::select! {
            status = child.wait() => {
                if !status.is_ok_and(|status| status.success()) {
                    failed_steps.push(number.to_string());
                }
            }
            _ = interrupt.recv() => {
                // The step received the signal too, and prints its own outcome before it exits.
                let _ = child.wait().await;
                return Err(interrupted_error());
            }
        }
    }

    if !has_quit && failed_steps.is_empty() {
        offer_triage(console).await?;
    }
    suggest_more(console);

    if failed_steps.is_empty() {
        return Ok(ExitStatus::Ok);
    }
    Err(Error::new(
        ExitStatus::Failed,
        format!("failed tour steps: {}", failed_steps.join(", ")),
    ))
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
        (WATCH, "handle the rest from one screen"),
        ("demo work", "let a worker process the messages"),
        ("demo stop", "stop the demo"),
    ];

    console.note("The demo is still running. Any command works with --profile demo.");
    console.suggest(steps.map(|(args, purpose)| NextStep {
        line: format!("{program} {args}"),
        purpose: purpose.to_owned(),
    }));
}

fn interrupted_error() -> Error {
    Error::new(ExitStatus::Interrupted, "interrupted").hint(format!(
        "the demo is still running; stop it with {}",
        command!("demo stop")
    ))
}
