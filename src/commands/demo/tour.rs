//! Runs the demo tour. Each step is a separate process, exactly as if the user had typed it.

use std::cell::Cell;
use std::env;
use std::path::Path;
use std::process::Stdio;

use anstyle::{AnsiColor, Style};
use anyhow::Context;
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};

use super::steps::STEPS;
use super::work::TIME_LIMIT;
use crate::demo::incident;
use crate::demo::server::LocalServer;
use crate::demo::work::{WorkDuration, work};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::{self, command};
use crate::output::terminal::{Console, wait_for_enter};

/// The only configuration variables that a step inherits. Others could point it at a different
/// database.
const INHERITED_VARIABLES: [&str; 2] = ["WHIZBANG_DEMO_DIR", "WHIZBANG_NOW"];

/// Runs all steps, pausing between them on a terminal.
///
/// On Ctrl-C it waits for the running step to end, so that the user sees whether the step's change
/// was made.
pub(super) async fn run(console: &mut Console, server: &LocalServer) -> Result<ExitStatus> {
    let mut tour_ids = incident::fetch_tour_ids(server).await?;
    let program = env::current_exe().context("could not find the whizbang executable")?;

    // Listen before the loop, or a signal between two steps would be lost.
    let mut interrupt =
        signal(SignalKind::interrupt()).context("could not install the Ctrl-C handler")?;
    let mut failed_steps = Vec::new();
    for (index, step) in STEPS.iter().enumerate() {
        let number = index + 1;
        if index > 0
            && console.is_interactive()
            && !wait_for_enter("Press Enter to continue, or q to quit ")?
        {
            break;
        }

        let args = (step.args)(&tour_ids);
        let colour = console.layout().colour;
        console.print_styled(&format_heading(number, step.explanation, &args, colour))?;

        let mut child = spawn_step(&program, &args)?;
        // A canary waits for its messages to be processed.
        let needs_worker = args.iter().any(|word| word == "--canary");
        let succeeded = tokio::select! {
            succeeded = wait_for_step(&mut child, needs_worker.then_some(server)) => succeeded?,
            _ = interrupt.recv() => {
                // The step received the signal too, and prints its own outcome before it exits.
                let _ = child.wait().await;
                return Err(interrupted_error());
            }
        };
        if !succeeded {
            failed_steps.push(number);
        }

        tour_ids.last_operation = incident::fetch_tour_ids(server).await?.last_operation;
    }

    // Under `cargo run`, whizbang may not be on the PATH.
    let program = if env::var_os("CARGO").is_some() {
        "cargo run --"
    } else {
        suggest::program_name()
    };
    console.print(&format_closing_text(program))?;

    if failed_steps.is_empty() {
        return Ok(ExitStatus::Ok);
    }

    let steps: Vec<String> = failed_steps.iter().map(ToString::to_string).collect();
    Err(Error::new(
        ExitStatus::Failed,
        format!("failed tour steps: {}", steps.join(", ")),
    ))
}

fn spawn_step(program: &Path, args: &[String]) -> Result<Child> {
    let mut command = Command::new(program);
    // A step gets no standard input, so that it cannot wait for an answer.
    command
        .arg0(suggest::program_name())
        .args(args)
        .stdin(Stdio::null());

    for (name, _) in env::vars_os() {
        let text = name.to_string_lossy();
        let is_setting = text.starts_with("WHIZBANG_") || text.starts_with("PG");
        if is_setting && !INHERITED_VARIABLES.contains(&text.as_ref()) {
            command.env_remove(&name);
        }
    }

    Ok(command.spawn().context("could not run whizbang")?)
}

fn interrupted_error() -> Error {
    Error::new(ExitStatus::Interrupted, "interrupted").hint(format!(
        "the demo server is still running; stop it with {}",
        command!("demo stop")
    ))
}

/// Waits for a step and returns whether it succeeded. If `server` is given, the demo worker
/// processes its messages in the meantime.
async fn wait_for_step(step: &mut Child, server: Option<&LocalServer>) -> Result<bool> {
    let step_ended = Cell::new(false);
    let waiting = async {
        let status = step.wait().await;
        step_ended.set(true);
        status.is_ok_and(|status| status.success())
    };
    let Some(server) = server else {
        return Ok(waiting.await);
    };

    let (succeeded, worker_result) = tokio::join!(
        waiting,
        work(server, WorkDuration::Fixed(TIME_LIMIT), || step_ended.get())
    );
    worker_result?;

    // The step ends as soon as it has replayed its last messages, so they may still be waiting.
    let should_stop = || false;
    work(server, WorkDuration::UntilIdle(TIME_LIMIT), should_stop).await?;
    Ok(succeeded)
}

fn format_heading(number: usize, explanation: &str, args: &[String], colour: bool) -> String {
    let (bold, command_style) = if colour {
        (Style::new().bold(), AnsiColor::Green.on_default())
    } else {
        (Style::new(), Style::new())
    };
    let line: Vec<String> = args.iter().map(|word| shell_quote(word)).collect();
    let gap = if number == 1 { "" } else { "\n" };

    format!(
        "{gap}{bold}[{number}/{}] {explanation}{bold:#}\n{command_style}$ {} {}{command_style:#}\n",
        STEPS.len(),
        suggest::program_name(),
        line.join(" ")
    )
}

/// Quotes a word for a shell.
fn shell_quote(word: &str) -> String {
    if word.contains([' ', ';', '\'']) {
        format!("'{}'", word.replace('\'', r"'\''"))
    } else {
        word.to_owned()
    }
}

fn format_closing_text(program: &str) -> String {
    let suggestions = [
        ("--profile demo saga stuck", "list stuck checkouts"),
        (
            "--profile demo dlq campaigns",
            "see what the service is retrying",
        ),
        ("demo start --fresh", "reset the incident"),
        ("demo stop", "stop the server"),
    ];
    let lines =
        suggestions.map(|(args, description)| format!("  {program} {args:<28}  {description}\n"));

    format!(
        "\nThe demo server is still running, so you can try any command:\n\n{}\n\
         To handle the rest of the incident from one screen, run:\n\n  \
         {program} --profile demo watch\n",
        lines.concat()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn step_headings_fit_a_narrow_terminal() {
        let longest = STEPS
            .iter()
            .map(|step| "[10/10] ".len() + step.explanation.len())
            .max();
        assert!(longest <= Some(80), "{longest:?}");
    }

    #[test]
    fn a_command_can_be_pasted_into_a_shell() {
        assert_eq!(shell_quote("--yes"), "--yes");
        assert_eq!(shell_quote("it's done; go"), r"'it'\''s done; go'");
    }
}
