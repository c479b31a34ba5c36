//! Runs a configured command without a shell and with a timeout. Any processes that it starts are
//! killed when it ends.
//!
//! The caller interprets the outcome.

use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::Command;

use crate::base::text::{escape_terminal, first_line};
use crate::input::unicode::decode;
use crate::platform::process::{ProcessTree, exit_code};
use crate::settings::Env;

const MAX_STDOUT_BYTES: u64 = 64 * 1024;
/// Bytes of standard error to keep.
const MAX_STDERR_BYTES: u64 = 2_000;

/// How a command ended, regardless of its output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Termination {
    NotStarted,
    Succeeded,
    /// It exited with a code other than 0.
    Failed,
    /// It was killed, so its progress is unknown.
    Killed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandResult {
    pub termination: Termination,
    /// Standard output if the command succeeded and the output is readable, otherwise a description
    /// of the failure.
    pub output: Result<String, String>,
    /// The beginning of standard error.
    pub stderr: String,
}

/// Runs a command with the given environment and an empty standard input. Dropping the future kills
/// it.
pub async fn run(command: &[String], timeout: Duration, env: &Env) -> CommandResult {
    match tokio::time::timeout(timeout, run_to_end(command, env)).await {
        Ok(result) => result,
        Err(_) => {
            let reason = format!("it timed out after {}", humantime::format_duration(timeout));
            CommandResult::failure(Termination::Killed, reason)
        }
    }
}

impl CommandResult {
    fn failure(termination: Termination, reason: impl Into<String>) -> Self {
        Self {
            termination,
            output: Err(reason.into()),
            stderr: String::new(),
        }
    }

    /// Describes the failure, including the first line of standard error.
    pub fn describe_failure(&self) -> Option<String> {
        let reason = self.output.as_ref().err()?;
        let stderr = escape_terminal(first_line(&self.stderr));
        Some(if stderr.is_empty() {
            reason.clone()
        } else {
            format!("{reason}: {stderr}")
        })
    }
}

async fn run_to_end(command: &[String], env: &Env) -> CommandResult {
    let Some((program, arguments)) = command.split_first() else {
        return CommandResult::failure(Termination::NotStarted, "no program is specified");
    };

    let mut process = Command::new(program);
    process.args(arguments).env_clear().envs(env.variables());
    process
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());

    let (mut child, tree) = match ProcessTree::spawn_async(process.kill_on_drop(true)) {
        Ok(spawned) => spawned,
        Err(error) => {
            return CommandResult::failure(
                Termination::NotStarted,
                format!("could not start '{program}': {error}"),
            );
        }
    };

    let tree = KillOnDrop(tree);
    let stdout = child.stdout.take();
    let stderr = child.stderr.take();

    // Read until both pipes close, because a background child may still write the answer.
    let (stdout, stderr, status) = tokio::join!(
        capture_output(stdout, MAX_STDOUT_BYTES),
        capture_output(stderr, MAX_STDERR_BYTES),
        child.wait()
    );
    drop(tree);

    let termination = match status.as_ref().ok().and_then(|status| exit_code(*status)) {
        Some(0) => Termination::Succeeded,
        Some(_) => Termination::Failed,
        None => Termination::Killed,
    };

    let output = match status {
        Err(error) => Err(format!("could not wait for it: {error}")),
        Ok(status) if !status.success() => Err(format!("it failed ({status})")),
        Ok(_) if stdout.is_truncated => {
            Err(format!("it printed more than {MAX_STDOUT_BYTES} bytes"))
        }
        Ok(_) => match decode(&stdout.bytes) {
            Ok(text) => Ok(text.into_owned()),
            Err(_) => Err("its output is not valid UTF-8".to_owned()),
        },
    };

    CommandResult {
        termination,
        output,
        stderr: String::from_utf8_lossy(&stderr.bytes).trim().to_owned(),
    }
}

#[derive(Default)]
struct CapturedOutput {
    bytes: Vec<u8>,
    is_truncated: bool,
}

/// Reads up to `max_bytes` and discards the rest, so that a full pipe never blocks the command.
async fn capture_output(pipe: Option<impl AsyncRead + Unpin>, max_bytes: u64) -> CapturedOutput {
    let mut captured = CapturedOutput::default();
    if let Some(mut pipe) = pipe {
        // After a read error, partial output is better than none.
        let _ = (&mut pipe)
            .take(max_bytes)
            .read_to_end(&mut captured.bytes)
            .await;

        captured.is_truncated = tokio::io::copy(&mut pipe, &mut tokio::io::sink())
            .await
            .is_ok_and(|discarded_bytes| discarded_bytes > 0);
    }
    captured
}

struct KillOnDrop(ProcessTree);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        self.0.kill();
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;

    fn run_script(script: &str, timeout: Duration) -> CommandResult {
        let env = Env::empty()
            .with_var("PATH", std::env::var_os("PATH").unwrap())
            .with_var("WHO", "ann");
        let command = ["sh", "-c", script].map(str::to_owned);
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .unwrap();

        runtime.block_on(run(&command, timeout, &env))
    }

    const LONG_TIMEOUT: Duration = Duration::from_secs(30);

    #[test]
    fn only_a_successful_command_has_output() {
        assert_eq!(
            run_script("cat; printf %s \"$WHO\"", LONG_TIMEOUT)
                .output
                .as_deref(),
            Ok("ann")
        );

        let failed = run_script("echo no >&2; echo '{}'; exit 3", LONG_TIMEOUT);
        assert_eq!(failed.output.unwrap_err(), "it failed (exit status: 3)");
        assert_eq!(failed.stderr, "no");

        let killed = run_script("kill -9 $$", LONG_TIMEOUT);
        assert_eq!(killed.termination, Termination::Killed);
        assert!(killed.output.unwrap_err().contains("signal: 9"));

        // The command succeeded, even though its output is too long to use.
        let verbose = run_script("head -c 70000 /dev/zero", LONG_TIMEOUT);
        assert_eq!(verbose.termination, Termination::Succeeded);
        assert!(verbose.output.unwrap_err().contains("more than"));
    }

    #[test]
    fn a_hung_command_is_killed_with_its_children() {
        let started_at = Instant::now();
        let dir = tempfile::tempdir().unwrap();
        let marker_file = dir.path().join("went-on");
        let script = format!("(sleep 2; touch '{}') & sleep 60", marker_file.display());
        let timed_out = run_script(&script, Duration::from_millis(300));
        assert!(
            timed_out
                .output
                .unwrap_err()
                .contains("timed out after 300ms")
        );
        assert!(
            run_script("sleep 60 & echo x", Duration::from_millis(300))
                .output
                .is_err()
        );
        assert!(started_at.elapsed() < Duration::from_secs(10));

        std::thread::sleep(Duration::from_millis(2_500));
        assert!(!marker_file.exists(), "a child of the command kept running");
    }

    #[test]
    fn a_missing_program_is_reported() {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .unwrap();
        let command = ["/nonexistent/probe".to_owned()];
        let result = runtime.block_on(run(&command, LONG_TIMEOUT, &Env::empty()));
        assert_eq!(result.termination, Termination::NotStarted);
        assert!(
            result
                .output
                .unwrap_err()
                .starts_with("could not start '/nonexistent/probe'")
        );
    }
}
