//! Runs a command that prints a secret: `url_command` or `password_command`.
//!
//! Its standard output is never shown. On a terminal it may prompt. Otherwise its standard error is
//! shown only if it fails, with passwords masked.

use std::io::Read;
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, PoisonError, mpsc};
use std::time::{Duration, Instant};

use super::env::Env;
use super::mask::{Secret, printable};
use super::origin::Origin;
use super::variables::ASKS_FOR_COMPLETIONS;
use crate::error::{Error, Result};

const LIMIT: Duration = Duration::from_secs(10);
/// Long enough to log in with a browser.
const LIMIT_ON_TERMINAL: Duration = Duration::from_secs(300);
const POLL: Duration = Duration::from_millis(10);
/// Enough for any URL, token or error message.
const LONGEST_OUTPUT: u64 = 64 * 1024;

/// Keeps the commands of a fleet from prompting at the same time.
static TERMINAL: Mutex<()> = Mutex::new(());

#[derive(Clone)]
pub struct SecretCommand {
    /// The configuration key.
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
    /// Runs `sh -c command` and returns its trimmed standard output.
    pub(super) fn output(&self) -> Result<Secret> {
        // The command might prompt, and the user has only pressed Tab.
        if self.env.var(ASKS_FOR_COMPLETIONS).is_some() {
            return Err(Error::config(format!(
                "{} is not run during shell completion",
                self.key
            )));
        }

        if !self.env.has_terminal() {
            return self.output_within(LIMIT);
        }

        let _turn = TERMINAL.lock().unwrap_or_else(PoisonError::into_inner);
        self.output_within(LIMIT_ON_TERMINAL)
    }

    fn spawn(&self) -> std::io::Result<Child> {
        let mut process = Command::new("sh");
        process
            .arg("-c")
            .arg(&self.command)
            .stdout(Stdio::piped())
            .env_clear()
            .envs(self.env.variables());

        // The command must not consume our standard input, which may contain message ids.
        match self
            .env
            .has_terminal()
            .then(|| std::fs::File::open("/dev/tty"))
        {
            Some(Ok(terminal)) => process.stdin(terminal).spawn(),
            Some(Err(_)) | None => {
                own_group(&mut process);
                process.stdin(Stdio::null()).stderr(Stdio::piped()).spawn()
            }
        }
    }

    fn output_within(&self, limit: Duration) -> Result<Secret> {
        let failed = |what: &str| Error::config(format!("{self:?} {what}"));
        let mut child = self
            .spawn()
            .map_err(|cause| failed("could not be started").because(cause))?;
        let outputs = (
            read_in_thread(child.stdout.take()),
            read_in_thread(child.stderr.take()),
        );

        let deadline = Instant::now() + limit;
        let status = loop {
            match child.try_wait() {
                Ok(Some(status)) => break status,
                Ok(None) if Instant::now() < deadline => std::thread::sleep(POLL),
                Ok(None) => {
                    stop(&mut child);
                    return Err(with_complaint(
                        failed(&format!(
                            "timed out after {}",
                            humantime::format_duration(limit)
                        )),
                        &outputs.1.recv_timeout(POLL).unwrap_or_default(),
                    ));
                }
                Err(cause) => return Err(failed("could not be monitored").because(cause)),
            }
        };

        // A process that the command left behind may hold the pipe open.
        let left = || {
            deadline
                .saturating_duration_since(Instant::now())
                .clamp(POLL, LIMIT)
        };
        let complaint = outputs
            .1
            .recv_timeout(left().min(Duration::from_secs(1)))
            .unwrap_or_default();

        if !status.success() {
            let error = failed(&format!("failed ({status})"))
                .hint("run the command in a shell; it should print one line and exit with 0");
            return Err(with_complaint(error, &complaint));
        }

        let Ok(output) = outputs.0.recv_timeout(left()) else {
            stop(&mut child);
            return Err(failed(
                "left a background process that is holding its output open",
            ));
        };
        let Ok(output) = String::from_utf8(output) else {
            return Err(failed("printed invalid UTF-8"));
        };

        match output.trim() {
            "" => Err(with_complaint(failed("printed nothing"), &complaint)),
            line if line.contains('\n') => {
                Err(failed("printed more than one line").hint("make it print only the value"))
            }
            line => Ok(Secret::new(line)),
        }
    }
}

fn with_complaint(error: Error, complaint: &[u8]) -> Error {
    match printable(&String::from_utf8_lossy(complaint), 2000) {
        complaint if complaint.is_empty() => error,
        complaint => error.because(anyhow::Error::msg(complaint)),
    }
}

fn read_in_thread(pipe: Option<impl Read + Send + 'static>) -> mpsc::Receiver<Vec<u8>> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut output = Vec::new();
        if let Some(mut pipe) = pipe {
            // Partial output is better than none.
            let _ = pipe.by_ref().take(LONGEST_OUTPUT).read_to_end(&mut output);
            let _ = std::io::copy(&mut pipe, &mut std::io::sink());
        }

        // The receiver is gone if the time ran out.
        let _ = sender.send(output);
    });
    receiver
}

/// Uses a new process group, so that the shell's children can be killed with it.
#[cfg(unix)]
fn own_group(command: &mut Command) {
    use std::os::unix::process::CommandExt;
    command.process_group(0);
}

#[cfg(not(unix))]
fn own_group(_: &mut Command) {}

fn stop(child: &mut Child) {
    #[cfg(unix)]
    if let Ok(id) = i32::try_from(child.id()) {
        // The process may have exited already.
        let _ = nix::sys::signal::killpg(
            nix::unistd::Pid::from_raw(id),
            nix::sys::signal::Signal::SIGKILL,
        );
    }

    let _ = child.kill();
    let _ = child.wait();
}

#[cfg(test)]
mod tests {
    use std::error::Error as _;

    use super::*;

    fn run(command: &str) -> Result<String> {
        let env = Env::empty()
            .with("PATH", std::env::var_os("PATH").unwrap())
            .with("WHO", "ann");
        let command = SecretCommand {
            key: "url_command",
            command: command.to_owned(),
            origin: Origin::Default,
            env,
        };

        Ok(command
            .output_within(Duration::from_millis(500))?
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
    fn a_failure_shows_the_complaint_but_no_password() {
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
    fn silence_is_a_failure() {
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
    fn a_command_that_hangs_is_ended_with_all_that_it_started() {
        let begun = Instant::now();
        assert!(error_text("sleep 60 & sleep 60").contains("timed out after 500ms"));
        assert!(error_text("sleep 60 & echo x").contains("left a background process"));
        assert!(begun.elapsed() < Duration::from_secs(10));
    }
}
