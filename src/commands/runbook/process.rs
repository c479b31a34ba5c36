//! Runs each step as a child process.
//!
//! A step thus has its own connection and runtime, handles Ctrl-C as usual, and a panic or hang
//! fails only that step.

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::{self, Stdio};

use serde_json::Value;
use tokio::io::AsyncReadExt;
use tokio::process::{Child, Command};

use crate::base::duration;
use crate::domain::runbook::{RunbookStep, StepOutput};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::program;
use crate::session::child_process::{ChildGuard, GRACE_PERIOD};
use crate::settings::{Env, PARENT_OPERATION};

/// How much of a step's output is kept. No report should come near this.
const MAX_OUTPUT_BYTES: u64 = 16 * 1024 * 1024;

/// Starts steps with the flags and environment that they share.
pub struct StepLauncher {
    program: PathBuf,
    /// Output flags, such as `--quiet`.
    flags: Vec<&'static str>,
    environment: Vec<(OsString, OsString)>,
}

impl StepLauncher {
    pub fn new(flags: Vec<&'static str>, environment: Vec<(OsString, OsString)>) -> Result<Self> {
        let program = std::env::current_exe().map_err(|cause| {
            Error::new(
                ExitStatus::Failed,
                "could not locate the whizbang executable",
            )
            .because(cause)
        })?;

        Ok(Self {
            program,
            flags,
            environment,
        })
    }

    /// Runs a step with extra flags until it ends or times out. Returns its result and any output
    /// that is not a report.
    pub async fn run(
        &self,
        step: &RunbookStep,
        extra_flags: &[&str],
    ) -> Result<(StepOutput, Option<String>)> {
        let spawn_error = |cause: io::Error| {
            let message = format!("could not run step `{}`", step.name);
            Error::new(ExitStatus::Failed, message).because(cause)
        };
        let child = self
            .command(step, extra_flags)
            .spawn()
            .map_err(spawn_error)?;
        let mut guard = ChildGuard(child);

        let wait = wait_with_output(&mut guard.0);
        let ended = match step.timeout {
            Some(timeout) => tokio::time::timeout(timeout + GRACE_PERIOD, wait).await,
            None => Ok(wait.await),
        };
        let Ok(ended) = ended else {
            let output = StepOutput {
                exit: ExitStatus::Timeout as u8,
                ..StepOutput::default()
            };
            return Ok((
                output,
                Some("the step timed out and did not stop".to_owned()),
            ));
        };

        let (status, stdout) = ended.map_err(spawn_error)?;
        Ok(parse_output(step, status, &stdout))
    }

    fn command(&self, step: &RunbookStep, extra_flags: &[&str]) -> Command {
        // After `--`, our flags would be taken for values.
        let end_of_flags = step
            .run
            .iter()
            .position(|word| word == "--")
            .unwrap_or(step.run.len());
        let (words, values) = step.run.split_at(end_of_flags);

        let mut command = Command::new(&self.program);
        command
            .arg0(program())
            .args(words)
            .args(extra_flags)
            .args(&self.flags);
        if step.reports {
            command.args(["-o", "json"]);
        }
        if let Some(timeout) = step.timeout {
            command.arg("--timeout").arg(duration::argument(timeout));
        }
        command.args(values);

        command
            .env_clear()
            .envs(self.environment.iter().map(|(name, value)| (name, value)));
        // Standard input is not passed on, because it is unclear which step should get it.
        command.stdin(Stdio::null()).stdout(Stdio::piped());
        command
    }
}

/// Waits for the child to end. Output beyond [`MAX_OUTPUT_BYTES`] is read and discarded.
async fn wait_with_output(child: &mut Child) -> io::Result<(process::ExitStatus, Vec<u8>)> {
    let mut stdout = Vec::new();
    if let Some(pipe) = child.stdout.take() {
        let mut pipe = pipe.take(MAX_OUTPUT_BYTES);
        // After a read error, partial output is better than none.
        let _ = pipe.read_to_end(&mut stdout).await;
        let _ = tokio::io::copy(pipe.get_mut(), &mut tokio::io::sink()).await;
    }

    Ok((child.wait().await?, stdout))
}

/// Returns a step's result, and its output if that is not a report.
fn parse_output(
    step: &RunbookStep,
    status: process::ExitStatus,
    stdout: &[u8],
) -> (StepOutput, Option<String>) {
    // A process killed by a signal has no exit code.
    let exit = status
        .code()
        .and_then(|code| u8::try_from(code).ok())
        .unwrap_or(ExitStatus::Failed as u8);
    let mut output = StepOutput {
        exit,
        ..StepOutput::default()
    };

    if step.reports
        && let Ok(report) = serde_json::from_slice::<Value>(stdout)
    {
        output.rows = report["data"]
            .as_array()
            .and_then(|rows| i64::try_from(rows.len()).ok());
        output.summary = report["summary"].as_object().cloned().unwrap_or_default();
        return (output, None);
    }

    let text = String::from_utf8_lossy(stdout).trim().to_owned();
    (output, Some(text).filter(|text| !text.is_empty()))
}

/// If this process is a step of a runbook that makes changes, it ends when the runbook does, even
/// if the runbook is killed. Otherwise it could overlap with the next run, which may start at once.
///
/// This works only on Linux. Elsewhere the step runs to completion.
#[cfg_attr(not(target_os = "linux"), allow(unused_variables))]
pub fn stop_with_parent(env: &Env) {
    #[cfg(target_os = "linux")]
    if env.var(PARENT_OPERATION).is_some() {
        // If this fails, the step can outlive the runbook but otherwise works.
        let _ = nix::sys::prctl::set_pdeathsig(nix::sys::signal::Signal::SIGTERM);
    }
}
