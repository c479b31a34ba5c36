//! Runs a command that prints a secret: `url_command`, `password_command` or a header's `command`.
//!
//! Its standard output is never shown. On a terminal it may prompt. Otherwise its standard error is
//! shown only if it fails, with passwords masked.

use std::io::Read;
use std::process::{Child, ExitStatus, Stdio};
use std::sync::{Mutex, PoisonError, TryLockError, mpsc};
use std::time::{Duration, Instant};

use super::env::Env;
use super::mask::{Secret, sanitize};
use super::origin::Origin;
use super::variables::COMPLETION_VARIABLE;
use crate::error::{Error, Result};
use crate::input::unicode::decode;
use crate::platform::process::{ProcessTree, shell_command};
use crate::platform::terminal::open_keyboard;

const TIMEOUT: Duration = Duration::from_secs(10);
/// Long enough to log in with a browser.
const TIMEOUT_ON_TERMINAL: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How long to wait for standard error to close after the command has exited.
const STDERR_GRACE_PERIOD: Duration = Duration::from_secs(1);
/// The maximum number of characters of standard error that an error message quotes.
const MAX_STDERR_CHARS: usize = 2000;
/// Enough for any URL, token or error message.
const MAX_OUTPUT_BYTES: u64 = 64 * 1024;

/// Prevents the commands of a fleet's profiles from prompting at the same time.
static TERMINAL_LOCK: Mutex<()> = Mutex::new(());

/// Whether a command that may prompt is running, so that nothing else should draw on the terminal.
pub fn may_be_prompting() -> bool {
    matches!(TERMINAL_LOCK.try_lock(), Err(TryLockError::WouldBlock))
}

#[derive(Clone)]
pub struct SecretCommand {
    /// The configuration key that defines the command, such as `url_command`.
    pub(super) key: &'static str,
    pub(super) command: String,
    pub(super) origin: Origin,
    pub(super) env: Env,
}

impl std::fmt::Debug for SecretCommand {
    /// Omits the command and the environment, which may contain secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the {} of {}", self.key, self.origin)
    }
}

impl SecretCommand {
    /// Runs the command in a shell, and returns its trimmed standard output.
    pub(super) fn run(&self) -> Result<Secret> {
        // Never run during shell completion, where a prompt would be unexpected.
        if self.env.var(COMPLETION_VARIABLE).is_some() {
            return Err(Error::config(format!(
                "{} is not run during shell completion",
                self.key
            )));
        }

        if !self.env.has_terminal() {
            return self.run_with_timeout(TIMEOUT);
        }

        let _guard = TERMINAL_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
        self.run_with_timeout(TIMEOUT_ON_TERMINAL)
    }

    fn spawn(&self) -> std::io::Result<RunningShell> {
        let mut process = shell_command(&self.command, self.env.variables());
        process.stdout(Stdio::piped());

        // The command must not consume our standard input, which may contain message ids.
        if self.env.has_terminal()
            && let Ok(terminal) = open_keyboard()
        {
            let child = process.stdin(terminal).spawn()?;
            return Ok(RunningShell { child, tree: None });
        }

        process.stdin(Stdio::null()).stderr(Stdio::piped());
        let (child, tree) = ProcessTree::spawn(&mut process)?;
        Ok(RunningShell {
            child,
            tree: Some(tree),
        })
    }

    fn run_with_timeout(&self, timeout: Duration) -> Result<Secret> {
        let mut shell = self
            .spawn()
            .map_err(|cause| self.error("could not be started").because(cause))?;
        let stdout = read_in_thread(shell.child.stdout.take());
        let stderr = read_in_thread(shell.child.stderr.take());

        let deadline = Instant::now() + timeout;
        let status = wait_until(&mut shell.child, deadline)
            .map_err(|cause| self.error("could not be monitored").because(cause))?;
        let Some(status) = status else {
            shell.kill();
            let timeout = humantime::format_duration(timeout);
            let error = self.error(&format!("timed out after {timeout}"));
            let stderr = stderr.recv_timeout(POLL_INTERVAL).unwrap_or_default();
            return Err(with_stderr(error, &stderr));
        };

        // A process that the command left behind may hold the pipes open.
        let time_left = || {
            deadline
                .saturating_duration_since(Instant::now())
                .clamp(POLL_INTERVAL, TIMEOUT)
        };
        let stderr = stderr
            .recv_timeout(time_left().min(STDERR_GRACE_PERIOD))
            .unwrap_or_default();
        if !status.success() {
            let error = self
                .error(&format!("failed ({status})"))
                .hint("run the command in a shell; it should print one line and exit with 0");
            return Err(with_stderr(error, &stderr));
        }

        let Ok(stdout) = stdout.recv_timeout(time_left()) else {
            shell.kill();
            return Err(self.error("left a background process that is holding its output open"));
        };
        self.parse_output(&stdout, &stderr)
    }

    fn parse_output(&self, stdout: &[u8], stderr: &[u8]) -> Result<Secret> {
        let Ok(output) = decode(stdout) else {
            return Err(self.error("printed invalid UTF-8"));
        };

        match output.trim() {
            "" => Err(with_stderr(self.error("printed nothing"), stderr)),
            line if line.contains('\n') => Err(self
                .error("printed more than one line")
                .hint("make it print only the value")),
            line => Ok(Secret::new(line)),
        }
    }

    fn error(&self, problem: &str) -> Error {
        Error::config(format!("{self:?} {problem}"))
    }
}

struct RunningShell {
    child: Child,
    /// `None` if the shell may prompt, because it then has to share the terminal and Ctrl-C with us.
    tree: Option<ProcessTree>,
}

impl RunningShell {
    fn kill(&mut self) {
        if let Some(tree) = &mut self.tree {
            tree.kill();
        }

        // The process may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Waits for the child to exit. Returns `None` if it is still running at the deadline.
fn wait_until(child: &mut Child, deadline: Instant) -> std::io::Result<Option<ExitStatus>> {
    loop {
        let status = child.try_wait()?;
        if status.is_some() || Instant::now() >= deadline {
            return Ok(status);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Adds the command's standard error as the cause, with passwords masked.
fn with_stderr(error: Error, stderr: &[u8]) -> Error {
    let stderr = sanitize(&String::from_utf8_lossy(stderr), MAX_STDERR_CHARS);
    if stderr.is_empty() {
        error
    } else {
        error.because(anyhow::Error::msg(stderr))
    }
}

/// Reads a pipe in the background. Output beyond [`MAX_OUTPUT_BYTES`] is read and discarded, so
/// that the child never blocks.
fn read_in_thread(pipe: Option<impl Read + Send + 'static>) -> mpsc::Receiver<Vec<u8>> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut output = Vec::new();
        if let Some(mut pipe) = pipe {
            // Partial output is better than none.
            let _ = pipe
                .by_ref()
                .take(MAX_OUTPUT_BYTES)
                .read_to_end(&mut output);
            let _ = std::io::copy(&mut pipe, &mut std::io::sink());
        }

        // The receiver is gone if the time ran out.
        let _ = sender.send(output);
    });
    receiver
}

#[cfg(test)]
mod tests {
    use std::error::Error as _;

    use super::*;

    fn run(command: &str) -> Result<String> {
        let env = Env::empty()
            .with_var("PATH", std::env::var_os("PATH").unwrap())
            .with_var("WHO", "ann");
        let command = SecretCommand {
            key: "url_command",
            command: command.to_owned(),
            origin: Origin::Default,
            env,
        };

        Ok(command
            .run_with_timeout(Duration::from_millis(500))?
            .reveal()
            .to_owned())
    }

    fn error_text(command: &str) -> String {
        let error = run(command).unwrap_err();
        assert_eq!(error.status(), crate::error::ExitStatus::Config);
        format!(
            "{error}; {}",
            error.source().map(ToString::to_string).unwrap_or_default()
        )
    }

    #[test]
    fn the_output_is_trimmed_and_the_environment_is_the_injected_one() {
        assert_eq!(
            run("echo \" postgres://$WHO@db\"").unwrap(),
            "postgres://ann@db"
        );
        assert_eq!(run("cat; echo x").unwrap(), "x", "standard input is empty");
    }

    #[test]
    fn a_failure_shows_stderr_but_no_password() {
        let message = error_text("echo 'bad postgres://ann:s3cret@db/x' >&2; exit 3");
        assert_eq!(
            message,
            "the url_command of default failed (exit status: 3); bad postgres://***@db/x"
        );
        assert!(
            !run("exit 3").unwrap_err().hints().is_empty(),
            "an error says what to do"
        );
    }

    #[test]
    fn the_output_must_be_exactly_one_line() {
        assert_eq!(
            error_text("echo '  '"),
            "the url_command of default printed nothing; "
        );
        assert_eq!(
            error_text("echo a; echo b"),
            "the url_command of default printed more than one line; "
        );
    }

    #[test]
    fn a_command_that_hangs_is_killed_with_its_children() {
        let start = Instant::now();
        assert!(error_text("sleep 60 & sleep 60").contains("timed out after 500ms"));
        assert!(error_text("sleep 60 & echo x").contains("left a background process"));
        assert!(start.elapsed() < Duration::from_secs(10));
    }
}
