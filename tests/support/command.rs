//! Runs whizbang as a subprocess, isolated from this machine's environment.

use std::ffi::OsString;
use std::io::{Read, Write};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

use super::database::TestDatabase;
use super::operator::Grants;
use super::terminal::Terminal;

/// How long a command may run, even on a busy machine. A command that hangs fails only its own
/// test.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(240);

/// A builder for a whizbang command. It has its own home directory and can be run repeatedly.
pub struct Whizbang {
    args: Vec<OsString>,
    env: Vec<(OsString, OsString)>,
    stdin: Option<Vec<u8>>,
    wrapper: Vec<OsString>,
    home: TempDir,
    config: String,
    database: Option<DatabaseAccess>,
}

/// The parts of a [`TestDatabase`] that a command needs in order to run.
struct DatabaseAccess {
    owner_url: String,
    grants: Arc<Grants>,
    as_owner: bool,
}

impl Whizbang {
    /// Runs against `db` as an operator, with exactly the grants that `migrate grants` prints for
    /// the configuration.
    pub fn new(db: &TestDatabase) -> Self {
        let mut program = Self::without_database().env("WHIZBANG_DATABASE_URL", db.operator_url());
        program.database = Some(DatabaseAccess {
            owner_url: db.url(),
            grants: Arc::clone(db.grants()),
            as_owner: false,
        });
        program
    }

    /// Runs as the owner instead. Use it only for commands that an operator may not run, such as
    /// `migrate run`.
    pub fn by_owner(mut self) -> Self {
        let database = self.database.as_mut().unwrap();
        database.as_owner = true;
        let url = database.owner_url.clone();
        self.env("WHIZBANG_DATABASE_URL", url)
    }

    pub fn without_database() -> Self {
        let home = tempfile::tempdir().unwrap();
        let mut program = Self {
            args: Vec::new(),
            env: Vec::new(),
            stdin: None,
            wrapper: Vec::new(),
            home,
            config: String::new(),
            database: None,
        };

        for (name, dir) in [
            ("HOME", ""),
            ("XDG_CONFIG_HOME", "config"),
            ("XDG_STATE_HOME", "state"),
            ("XDG_DATA_HOME", "data"),
            ("XDG_CACHE_HOME", "cache"),
            ("XDG_RUNTIME_DIR", "runtime"),
        ] {
            let dir = program.home.path().join(dir);
            program = program.env(name, dir);
        }

        program
            .env("PATH", "/usr/bin:/bin")
            .env("USER", "oncall")
            .env("LOGNAME", "oncall")
            .env("TZ", "UTC")
            .env("LANG", "C.UTF-8")
    }

    pub fn args<I: IntoIterator<Item: Into<OsString>>>(mut self, args: I) -> Self {
        self.args.extend(args.into_iter().map(Into::into));
        self
    }

    /// Sets an environment variable. If it is set twice, the last value wins.
    pub fn json_output(self) -> Self {
        self.args(["-o", "json"])
    }

    pub fn env(mut self, name: impl Into<OsString>, value: impl Into<OsString>) -> Self {
        self.env.push((name.into(), value.into()));
        self
    }

    pub fn without_env(mut self, name: &str) -> Self {
        self.env.retain(|(key, _)| key != name);
        self
    }

    /// Sets whizbang's clock (RFC 3339).
    pub fn with_clock(self, time: &str) -> Self {
        self.env("WHIZBANG_NOW", time)
    }

    /// Starts whizbang through a wrapper such as `nohup`.
    pub fn with_wrapper<const N: usize>(mut self, words: [&str; N]) -> Self {
        self.wrapper = words.map(OsString::from).into();
        self
    }

    /// Sets the standard input, which is empty by default.
    pub fn stdin(mut self, text: impl Into<Vec<u8>>) -> Self {
        self.stdin = Some(text.into());
        self
    }

    /// Writes config.toml.
    pub fn config(mut self, toml: &str) -> Self {
        toml.clone_into(&mut self.config);
        let dir = self.home.path().join("config/whizbang");
        std::fs::create_dir_all(&dir).unwrap();
        std::fs::write(dir.join("config.toml"), toml).unwrap();
        self
    }

    /// Adds sections to config.toml.
    pub fn more_config(self, toml: &str) -> Self {
        let all = format!("{}\n{toml}", self.config);
        self.config(&all)
    }

    pub fn home(&self) -> &Path {
        self.home.path()
    }

    pub fn run(&self) -> Output {
        self.spawn().wait()
    }

    /// Runs the command to completion and writes its standard output to `path`, such as /dev/full,
    /// instead of capturing it.
    pub fn run_with_stdout(&self, path: &Path) -> Output {
        self.spawn_writing_to(path).wait()
    }

    /// Starts the command with its standard output in `path`, which a test can read meanwhile.
    pub fn spawn_writing_to(&self, path: &Path) -> Running {
        let file = std::fs::OpenOptions::new().write(true).open(path).unwrap();
        self.spawn_with_stdout(file.into())
    }

    /// Starts the command. Its output is read in the background, so that a full pipe never blocks
    /// it.
    pub fn spawn(&self) -> Running {
        self.spawn_with_stdout(Stdio::piped())
    }

    fn spawn_with_stdout(&self, stdout: Stdio) -> Running {
        let mut command = self.build_command(&self.leading_words());
        command
            .stdin(Stdio::piped())
            .stdout(stdout)
            .stderr(Stdio::piped());

        let mut child = command.spawn().unwrap();
        let mut stdin = child.stdin.take().unwrap();
        if let Some(text) = self.stdin.clone() {
            // A program that does not read its input closes the pipe early.
            thread::spawn(move || drop(stdin.write_all(&text)));
        }

        Running {
            args: self.quoted_args(),
            stdout: child.stdout.take().map(spawn_reader),
            stderr: spawn_reader(child.stderr.take().unwrap()),
            child,
        }
    }

    /// Runs a command that asks nothing on a terminal of 80 columns, without colour. In the result,
    /// `stdout` is the screen as a person sees it.
    pub fn run_on_terminal(self) -> Output {
        // The command's home directory is deleted when `command` is dropped.
        let command = self.env("NO_COLOR", "1");
        let terminal = command.spawn_on_terminal_with_size(40, 80);
        terminal.finish()
    }

    /// Starts the command on a terminal of 40 rows and 100 columns.
    pub fn spawn_on_terminal(&self) -> Terminal {
        self.spawn_on_terminal_with_size(40, 100)
    }

    pub fn spawn_on_terminal_with_size(&self, rows: u16, columns: u16) -> Terminal {
        let mut words = self.leading_words();
        // Make it the controlling terminal, because the password prompt opens /dev/tty.
        let setsid = Path::new("/usr/bin/setsid");
        if setsid.is_file() {
            words.splice(..0, [setsid.into(), "--ctty".into()]);
        }

        let mut command = self.build_command(&words);
        command.env("TERM", "xterm-256color");

        Terminal::spawn(command, self.quoted_args(), (rows, columns))
    }

    /// The wrapper, if any, and the path of the program.
    fn leading_words(&self) -> Vec<OsString> {
        let mut words = self.wrapper.clone();
        words.push(env!("CARGO_BIN_EXE_whizbang").into());
        words
    }

    fn build_command(&self, leading_words: &[OsString]) -> Command {
        if let Some(database) = &self.database {
            if !database.as_owner {
                database.grants.ensure(&self.config);
            } else if self.args.iter().any(|arg| arg == "migrate") {
                // A migration creates objects, which need grants.
                database.grants.expire();
            }
        }

        let mut command = Command::new(&leading_words[0]);
        command
            .args(&leading_words[1..])
            .args(&self.args)
            .env_clear()
            .current_dir(self.home.path());
        command.envs(self.env.iter().map(|(name, value)| (name, value)));
        command
    }

    /// Formats the arguments as they would be typed in a shell.
    fn quoted_args(&self) -> String {
        let quoted = |word: &OsString| match word.to_string_lossy() {
            word if word.is_empty() || word.contains(' ') => format!("'{word}'"),
            word => word.into_owned(),
        };
        self.args.iter().map(quoted).collect::<Vec<_>>().join(" ")
    }
}

/// The exit status and captured output of a finished command.
#[derive(Clone, Debug)]
pub struct Output {
    pub args: String,
    /// The exit code, or the negated signal number if the process was killed.
    pub status: i32,
    pub stdout: String,
    pub stderr: String,
}

/// Ignores `args`, so that the outputs of different commands can be compared.
impl PartialEq for Output {
    fn eq(&self, other: &Self) -> bool {
        (self.status, &self.stdout, &self.stderr) == (other.status, &other.stdout, &other.stderr)
    }
}

impl Output {
    /// Parses standard output as one JSON value.
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error} in {self:#?}"))
    }

    /// Returns the arguments of the commands that were suggested last, without `--reason '..'`.
    pub fn next_steps(&self) -> Vec<&str> {
        // On a terminal, both streams are in `stdout`.
        let (_, steps) = [&self.stderr, &self.stdout]
            .into_iter()
            .find_map(|text| text.rsplit_once("Next:  "))
            .unwrap_or_default();

        steps
            .lines()
            .filter_map(|line| line.trim_start().strip_prefix("whizbang "))
            .filter_map(|line| line.split("  ").next())
            .map(|line| line.trim_end_matches(" --reason '..'"))
            .collect()
    }

    /// Returns the arguments of the undo command that was printed, without `--reason`.
    #[track_caller]
    pub fn undo_command(&self) -> Vec<&str> {
        let mut steps = self.next_steps().into_iter();
        let undo = steps.find(|step| step.starts_with("undo") || step.starts_with("dlq restore"));
        let undo = undo.unwrap_or_else(|| panic!("no way back in {}", self.stderr));
        undo.split(' ').collect()
    }

    /// Asserts the exit code, showing all output on failure.
    #[track_caller]
    pub fn expect_status(self, status: i32) -> Self {
        assert_eq!(
            self.status, status,
            "\n--- stdout\n{}\n--- stderr\n{}",
            self.stdout, self.stderr
        );
        self
    }

    /// Asserts that standard output contains `text`, showing all output on failure.
    #[track_caller]
    pub fn assert_stdout_contains(&self, text: &str) {
        assert!(
            self.stdout.contains(text),
            "stdout lacks {text:?}\n--- stdout\n{}\n--- stderr\n{}",
            self.stdout,
            self.stderr
        );
    }

    /// Asserts that standard error contains `text`, showing all output on failure.
    #[track_caller]
    pub fn assert_stderr_contains(&self, text: &str) {
        assert!(
            self.stderr.contains(text),
            "stderr lacks {text:?}\n--- stdout\n{}\n--- stderr\n{}",
            self.stdout,
            self.stderr
        );
    }
}

/// A running whizbang process, which is killed on drop.
pub struct Running {
    child: Child,
    args: String,
    /// Each receives the whole text of its stream, once that is closed.
    stdout: Option<Receiver<String>>,
    stderr: Receiver<String>,
}

impl Running {
    /// Sends a signal: SIGKILL for a crash, SIGINT for Ctrl-C.
    pub fn signal(&self, signal: Signal) {
        kill(
            Pid::from_raw(i32::try_from(self.child.id()).unwrap()),
            signal,
        )
        .unwrap();
    }

    pub fn is_running(&mut self) -> bool {
        self.child.try_wait().unwrap().is_none()
    }

    pub fn wait(mut self) -> Output {
        let stderr = self.stderr.recv_timeout(COMMAND_TIMEOUT);
        let has_hung = stderr.is_err();
        if has_hung {
            let _ = self.child.kill();
        }

        let output = Output {
            args: std::mem::take(&mut self.args),
            status: exit_code(self.child.wait().unwrap()),
            stdout: self.stdout.iter().flatten().collect(),
            stderr: stderr.or_else(|_| self.stderr.recv()).unwrap(),
        };
        assert!(
            !has_hung,
            "still running after {COMMAND_TIMEOUT:?}: {output:#?}"
        );
        output
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // Usually the process has already exited, so errors are ignored.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns the exit code, or the negated signal number if the process was killed.
pub(super) fn exit_code(status: ExitStatus) -> i32 {
    use std::os::unix::process::ExitStatusExt;
    status
        .code()
        .unwrap_or_else(|| -status.signal().unwrap_or_default())
}

fn spawn_reader(mut stream: impl Read + Send + 'static) -> Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut bytes = Vec::new();
        let _ = stream.read_to_end(&mut bytes);
        let _ = sender.send(String::from_utf8_lossy(&bytes).into_owned());
    });
    receiver
}
