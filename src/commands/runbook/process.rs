//! Runs each step as a child process.
//!
//! A step thus has its own connection and runtime, handles Ctrl-C as usual, and a panic or hang
//! fails only that step.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Stdio;

use serde_json::Value;
use tokio::io::AsyncReadExt;
use tokio::process::Command;

use crate::base::duration;
use crate::domain::runbook::{Step, StepOutput};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::program;
use crate::session::child_process::{ChildGuard, GRACE};
use crate::settings::{Env, PARENT_OPERATION};

/// The most bytes of a step's output that are kept. No report should come near this.
const LONGEST_OUTPUT: u64 = 16 * 1024 * 1024;

/// Starts steps with the flags and environment that they share.
pub struct Launcher {
    program: PathBuf,
    /// Output flags, such as `--quiet`.
    flags: Vec<&'static str>,
    environment: Vec<(OsString, OsString)>,
}

impl Launcher {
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
        step: &Step,
        extra_flags: &[&str],
    ) -> Result<(StepOutput, Option<String>)> {
        let mut command = Command::new(&self.program);
        // After `--`, our flags would be taken for values.
        let end_of_flags = step
            .run
            .iter()
            .position(|word| word == "--")
            .unwrap_or(step.run.len());
        let (words, values) = step.run.split_at(end_of_flags);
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

        command
            .args(values)
            .env_clear()
            .envs(self.environment.iter().map(|(name, value)| (name, value)));

        // Standard input is not passed on, because it is unclear which step should get it.
        command.stdin(Stdio::null()).stdout(Stdio::piped());
        let cannot = |cause: std::io::Error| {
            Error::new(
                ExitStatus::Failed,
                format!("could not run step `{}`", step.name),
            )
            .because(cause)
        };
        let mut running = ChildGuard(command.spawn().map_err(cannot)?);
        let ended = async {
            let mut printed = Vec::new();
            if let Some(pipe) = running.0.stdout.take() {
                let mut pipe = pipe.take(LONGEST_OUTPUT);
                // After a read error, partial output is better than none.
                let _ = pipe.read_to_end(&mut printed).await;
                let _ = tokio::io::copy(pipe.get_mut(), &mut tokio::io::sink()).await;
            }

            running.0.wait().await.map(|status| (status, printed))
        };

        let ended = match step.timeout {
            Some(timeout) => tokio::time::timeout(timeout + GRACE, ended).await,
            None => Ok(ended.await),
        };
        let Ok(ended) = ended else {
            let ran = StepOutput {
                exit: ExitStatus::Timeout as u8,
                ..StepOutput::default()
            };
            return Ok((ran, Some("the step timed out and did not stop".to_owned())));
        };

        let (status, printed) = ended.map_err(cannot)?;
        // A process killed by a signal has no exit code.
        let exit = status
            .code()
            .and_then(|code| u8::try_from(code).ok())
            .unwrap_or(ExitStatus::Failed as u8);
        let report = step
            .reports
            .then(|| serde_json::from_slice::<Value>(&printed).ok())
            .flatten();

        Ok(match report {
            Some(report) => {
                let rows = report["data"]
                    .as_array()
                    .and_then(|rows| i64::try_from(rows.len()).ok());
                (
                    StepOutput {
                        exit,
                        rows,
                        summary: report["summary"].as_object().cloned().unwrap_or_default(),
                    },
                    None,
                )
            }
            None => (
                StepOutput {
                    exit,
                    ..StepOutput::default()
                },
                Some(String::from_utf8_lossy(&printed).trim().to_owned())
                    .filter(|text| !text.is_empty()),
            ),
        })
    }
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
