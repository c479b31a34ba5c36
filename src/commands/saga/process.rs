//! Runs a command of the configuration: a program with its arguments and no shell, for so long and no longer, with all
//! that it started ended with it.
//!
//! Knows processes. What the outcome means is for others.

use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::Command;

use crate::domain::tools::text::{escape_terminal, first_line};
use crate::settings::Env;

/// More than an answer needs.
const LONGEST_OUTPUT: u64 = 64 * 1024;
/// What is kept of a complaint.
const LONGEST_COMPLAINT: u64 = 2_000;

/// How a command ended, whatever it printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum How {
    /// It never began.
    NotBegun,
    /// With exit code 0.
    Well,
    /// With another exit code.
    Badly,
    /// It was stopped, and nobody knows how far it came.
    CutOff,
}

/// What came of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ended {
    /// How it ended.
    pub how: How,
    /// Standard output where it ended well and that can be read; else what went wrong, a fragment.
    pub output: Result<String, String>,
    /// The beginning of standard error.
    pub complaint: String,
}

/// Runs a command with the environment of this run and an empty standard input. Given up, it is ended too.
pub async fn run(command: &[String], limit: Duration, env: &Env) -> Ended {
    match tokio::time::timeout(limit, attempt(command, env)).await {
        Ok(ended) => ended,
        Err(_) => {
            let why = format!("it did not end within {}", humantime::format_duration(limit));
            Ended::wrong(How::CutOff, why)
        }
    }
}

impl Ended {
    fn wrong(how: How, why: impl Into<String>) -> Self {
        Self { how, output: Err(why.into()), complaint: String::new() }
    }

    /// What went wrong, with what it complained of.
    pub fn why(&self) -> Option<String> {
        let why = self.output.as_ref().err()?;
        let complaint = escape_terminal(first_line(&self.complaint));
        Some(if complaint.is_empty() { why.clone() } else { format!("{why}: {complaint}") })
    }
}

async fn attempt(command: &[String], env: &Env) -> Ended {
    let Some((program, arguments)) = command.split_first() else {
        return Ended::wrong(How::NotBegun, "it names no program");
    };
    let mut process = Command::new(program);
    process.args(arguments).env_clear().envs(env.variables());
    process.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    // A group of its own, so that what it started ends with it.
    process.process_group(0).kill_on_drop(true);
    let mut child = match process.spawn() {
        Ok(child) => child,
        Err(error) => {
            return Ended::wrong(How::NotBegun, format!("'{program}' cannot be started: {error}"));
        }
    };
    let group = Group(child.id());
    let (output, complaint) = (child.stdout.take(), child.stderr.take());
    // Until both are closed, for what it leaves behind may still answer.
    let (output, complaint, status) = tokio::join!(
        beginning(output, LONGEST_OUTPUT),
        beginning(complaint, LONGEST_COMPLAINT),
        child.wait()
    );
    drop(group);
    let how = match status.as_ref().ok().and_then(|status| status.code()) {
        Some(0) => How::Well,
        Some(_) => How::Badly,
        None => How::CutOff,
    };
    let output = match status {
        Err(error) => Err(format!("it cannot be waited for: {error}")),
        Ok(status) if !status.success() => Err(format!("it failed ({status})")),
        Ok(_) if output.more => Err(format!("it printed more than {LONGEST_OUTPUT} bytes")),
        Ok(_) => String::from_utf8(output.bytes).map_err(|_| "what it printed is not UTF-8".to_owned()),
    };
    Ended { how, output, complaint: String::from_utf8_lossy(&complaint.bytes).trim().to_owned() }
}

#[derive(Default)]
struct Beginning {
    bytes: Vec<u8>,
    more: bool,
}

/// The first bytes; the rest is read and left, so that the program is never held up by a full pipe.
async fn beginning(pipe: Option<impl AsyncRead + Unpin>, most: u64) -> Beginning {
    let mut beginning = Beginning::default();
    if let Some(mut pipe) = pipe {
        // What was read before an error still says more than nothing.
        let _ = (&mut pipe).take(most).read_to_end(&mut beginning.bytes).await;
        beginning.more = tokio::io::copy(&mut pipe, &mut tokio::io::sink()).await.is_ok_and(|rest| rest > 0);
    }
    beginning
}

/// The processes of a command, which end with it.
struct Group(Option<u32>);

impl Drop for Group {
    fn drop(&mut self) {
        if let Some(id) = self.0.and_then(|id| i32::try_from(id).ok()) {
            // They may have ended by themselves.
            let _ =
                nix::sys::signal::killpg(nix::unistd::Pid::from_raw(id), nix::sys::signal::Signal::SIGKILL);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;

    fn ended(script: &str, limit: Duration) -> Ended {
        let env = Env::empty().with("PATH", std::env::var_os("PATH").unwrap()).with("WHO", "ann");
        let command = ["sh", "-c", script].map(str::to_owned);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(run(&command, limit, &env))
    }

    const LONG: Duration = Duration::from_secs(30);

    #[test]
    fn the_output_is_that_of_a_command_that_ended_well() {
        assert_eq!(ended("cat; printf %s \"$WHO\"", LONG).output.as_deref(), Ok("ann"));
        let failed = ended("echo no >&2; echo '{}'; exit 3", LONG);
        assert_eq!(failed.output.unwrap_err(), "it failed (exit status: 3)");
        assert_eq!(failed.complaint, "no");
        let killed = ended("kill -9 $$", LONG);
        assert_eq!(killed.how, How::CutOff);
        assert!(killed.output.unwrap_err().contains("signal: 9"));
        // What it did is done, though nobody can read what it says of it.
        let talkative = ended("head -c 70000 /dev/zero", LONG);
        assert_eq!(talkative.how, How::Well);
        assert!(talkative.output.unwrap_err().contains("more than"));
    }

    #[test]
    fn what_hangs_is_ended_with_all_that_it_started() {
        let begun = Instant::now();
        let folder = tempfile::tempdir().unwrap();
        let mark = folder.path().join("went-on");
        let script = format!("(sleep 2; touch '{}') & sleep 60", mark.display());
        let late = ended(&script, Duration::from_millis(300));
        assert!(late.output.unwrap_err().contains("did not end within 300ms"));
        assert!(ended("sleep 60 & echo x", Duration::from_millis(300)).output.is_err());
        assert!(begun.elapsed() < Duration::from_secs(10));
        std::thread::sleep(Duration::from_millis(2_500));
        assert!(!mark.exists(), "what it started went on");
    }

    #[test]
    fn a_program_that_is_not_there_is_told() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let command = ["/nonexistent/probe".to_owned()];
        let ended = runtime.block_on(run(&command, LONG, &Env::empty()));
        assert_eq!(ended.how, How::NotBegun);
        assert!(ended.output.unwrap_err().starts_with("'/nonexistent/probe' cannot be started"));
    }
}
