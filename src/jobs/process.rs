//! Runs each step as a child process.
//!
//! Each step therefore has its own connection and runtime and handles Ctrl-C as usual, and a panic
//! or hang fails only that step.

use std::io;
use std::process::{self, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::AsyncReadExt;
use tokio::process::{Child, Command};

use crate::base::duration;
use crate::base::text::{first_chars, first_line};
use crate::changes::HANDED_OVER;
use crate::domain::runbook::{RunbookStep, StepNews, StepOutput};
use crate::domain::saga::SagaDefinition;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::{ConnectionFlags, program_name};
use crate::output::terminal::Console;
use crate::platform;
use crate::platform::process::{ask_to_stop, own_command};
use crate::session::child_process::{ChildGuard, GRACE_PERIOD};
use crate::session::context::Context;
use crate::settings::{Env, PARENT_FLAGS, PARENT_OPERATION};
use crate::store::ConnectionProgress;

/// The maximum amount of a step's output that is kept. No report should come near this.
const MAX_OUTPUT_BYTES: u64 = 16 * 1024 * 1024;

/// Starts the last line of a step's output if the step has failed. Its standard error can't be read
/// instead, because that has to remain the user's terminal.
const ERROR_PREFIX: &str = "whizbang-step-error: ";
/// Starts a line with the step's news for the team. A later one replaces it.
const NEWS_PREFIX: &str = "whizbang-step-news: ";
const MAX_ERROR_CHARS: usize = 300;

/// The result of a step's process.
pub struct FinishedStep {
    pub output: StepOutput,
    /// The step's standard output if that is not a report, or a note that the step timed out.
    pub message: Option<String>,
}

/// Starts steps with the flags and environment that they share.
pub struct StepLauncher {
    /// Output flags, such as `--quiet`.
    flags: Vec<&'static str>,
    environment: Env,
    /// How long a step gets to end after its timeout, or after the runbook is stopped.
    grace_period: Duration,
    progress: ConnectionProgress,
}

impl StepLauncher {
    pub fn new(context: &Context<'_>, flags: Vec<&'static str>, environment: Env) -> Self {
        // A step finishes a repair whose effect has begun, as a direct command does.
        let sagas = context.settings.sagas.require("how long a repair takes");
        let sagas = sagas.iter().flat_map(|sagas| &sagas.value);
        let longest_repair = sagas.map(SagaDefinition::max_repair_time).max();

        Self {
            flags,
            environment,
            grace_period: GRACE_PERIOD.saturating_add(longest_repair.unwrap_or_default()),
            progress: context.store.progress(),
        }
    }

    /// Runs a step with extra flags until it ends, times out or is stopped with the runbook.
    pub async fn run(&self, step: &RunbookStep, extra_flags: &[&str]) -> Result<FinishedStep> {
        let spawn_error = |cause: io::Error| {
            let message = format!("could not run step `{}`", step.name);
            Error::new(ExitStatus::Failed, message).because(cause)
        };
        let child = self
            .build_command(step, extra_flags)
            .and_then(|mut command| command.spawn())
            .map_err(spawn_error)?;
        let mut guard = ChildGuard(child);

        let process_id = guard.0.id();
        let mut stdout = Vec::new();
        let result = tokio::select! {
            result = wait_with_output(&mut guard.0, &mut stdout) => Some(result),
            () = self.wait_until_overdue(step, process_id) => None,
        };
        let Some(result) = result else {
            let output = StepOutput {
                exit_code: ExitStatus::Timeout as u8,
                news: split_news(&String::from_utf8_lossy(&stdout)).1,
                ..StepOutput::default()
            };
            return Ok(FinishedStep {
                output,
                message: Some("the step timed out and did not stop".to_owned()),
            });
        };

        Ok(parse_output(step, result.map_err(spawn_error)?, &stdout))
    }

    /// Passes a stop of the runbook on to the step, and returns once the step should have ended.
    async fn wait_until_overdue(&self, step: &RunbookStep, process_id: Option<u32>) {
        let timed_out = async {
            match step.timeout {
                Some(timeout) => tokio::time::sleep(timeout).await,
                None => std::future::pending().await,
            }
        };

        let is_stopped = tokio::select! {
            () = timed_out => false,
            () = self.progress.wait_for_postponed_stop() => true,
        };
        if is_stopped && let Some(id) = process_id {
            ask_to_stop(id);
        }

        tokio::time::sleep(self.grace_period).await;
    }

    fn build_command(&self, step: &RunbookStep, extra_flags: &[&str]) -> io::Result<Command> {
        // The added flags must precede any `--`, or they would be parsed as values.
        let end_of_flags = step
            .args
            .iter()
            .position(|arg| arg == "--")
            .unwrap_or(step.args.len());
        let (args, values) = step.args.split_at(end_of_flags);

        let mut command = Command::from(own_command(program_name())?);
        command.args(args).args(extra_flags).args(&self.flags);
        if step.has_json_report {
            command.args(["-o", "json"]);
        }
        if let Some(timeout) = step.timeout {
            command
                .arg("--timeout")
                .arg(duration::format_as_argument(timeout));
        }
        command.args(values);

        command.env_clear().envs(self.environment.variables());
        // Standard input is not passed on, because it is unclear which step should get it.
        command.stdin(Stdio::null()).stdout(Stdio::piped());
        Ok(command)
    }
}

/// Waits for the child to end. Output beyond [`MAX_OUTPUT_BYTES`] is read and discarded.
async fn wait_with_output(
    child: &mut Child,
    stdout: &mut Vec<u8>,
) -> io::Result<process::ExitStatus> {
    if let Some(pipe) = child.stdout.take() {
        let mut pipe = pipe.take(MAX_OUTPUT_BYTES);
        // After a read error, partial output is better than none.
        let _ = pipe.read_to_end(stdout).await;
        let _ = tokio::io::copy(pipe.get_mut(), &mut tokio::io::sink()).await;
    }

    child.wait().await
}

/// Parses a step's standard output as a report if possible, and otherwise keeps it as a message.
fn parse_output(step: &RunbookStep, status: process::ExitStatus, stdout: &[u8]) -> FinishedStep {
    // A process killed by a signal has no exit code.
    let exit = status
        .code()
        .and_then(|code| u8::try_from(code).ok())
        .unwrap_or(ExitStatus::Failed as u8);
    let text = String::from_utf8_lossy(stdout);
    let (stdout, error) = split_last_line(&text, ERROR_PREFIX);
    let (stdout, news) = split_news(stdout);
    let mut output = StepOutput {
        exit_code: exit,
        error: error.filter(|_| exit != 0),
        news,
        was_killed: status.code().is_none(),
        ..StepOutput::default()
    };

    if step.has_json_report
        && let Ok(report) = serde_json::from_str::<Value>(&stdout)
    {
        output.row_count = report["data"]
            .as_array()
            .and_then(|rows| i64::try_from(rows.len()).ok());
        output.handed_over_count = count_handed_over(&report);
        output.summary = report["summary"].as_object().cloned().unwrap_or_default();
        return FinishedStep {
            output,
            message: None,
        };
    }

    let text = stdout.trim().to_owned();
    FinishedStep {
        output,
        message: Some(text).filter(|text| !text.is_empty()),
    }
}

/// Takes the lines with news out of the output, and returns the latest news too.
fn split_news(output: &str) -> (String, StepNews) {
    let mut rest = String::new();
    let mut news = StepNews::default();
    for line in output.split_inclusive('\n') {
        match line.strip_prefix(NEWS_PREFIX).map(serde_json::from_str) {
            Some(Ok(latest)) => news = latest,
            _ => rest.push_str(line),
        }
    }
    (rest, news)
}

/// Takes the last line off the output if it has this prefix, and returns the rest of that line too.
fn split_last_line<'t>(output: &'t str, prefix: &str) -> (&'t str, Option<String>) {
    match output.trim_end().rsplit_once(prefix) {
        Some((rest, line)) if !line.contains('\n') => (rest, Some(line.to_owned())),
        _ => (output, None),
    }
}

/// Counts the items that a change handed to the service. A row is one item, or a group of them.
fn count_handed_over(report: &Value) -> i64 {
    let rows = report["data"].as_array().into_iter().flatten();
    rows.filter(|row| row["code"] == HANDED_OVER)
        .map(|row| row["count"].as_i64().unwrap_or(1))
        .sum()
}

/// The runbook's connection flags, if this process is a step. A step connects through variables
/// that the user's shell doesn't have, so the commands that it suggests need these flags.
pub fn inherited_flags(env: &Env) -> Option<ConnectionFlags> {
    serde_json::from_str(env.var(PARENT_FLAGS)?).ok()
}

/// Whether this process is a step of a runbook.
pub fn is_step(env: &Env) -> bool {
    env.var(PARENT_FLAGS).is_some()
}

/// Tells the runbook why this step has failed.
pub fn report_to_parent(console: &mut Console, error: &Error) {
    // Other errors may be caused by a user's command, and quote its output.
    let message = match error.status() {
        ExitStatus::Forbidden | ExitStatus::Schema => error.message_with_causes(),
        _ => error.to_string(),
    };
    let line = first_chars(first_line(&message), MAX_ERROR_CHARS);
    // The exit code still says that it has failed.
    let _ = console.print(&format!("{ERROR_PREFIX}{line}\n"));
}

/// Passes news to the runbook, if this process is one of its steps.
pub fn report_news(context: &mut Context<'_>, news: &StepNews) {
    if is_step(&context.env) {
        let _ = context
            .console
            .print(&format!("{NEWS_PREFIX}{}\n", json!(news)));
    }
}

/// Makes this process stop when its parent exits, if it is a step of a runbook that makes changes.
/// Otherwise a step of a killed runbook could overlap with the next run.
///
/// This works only on Linux. Elsewhere the step runs to completion.
pub fn stop_with_parent(env: &Env) {
    if env.var(PARENT_OPERATION).is_some() {
        platform::process::stop_with_parent();
    }
}
