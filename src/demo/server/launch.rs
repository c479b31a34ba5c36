//! Runs `initdb` and starts `postgres`. This module deals with directories and processes, and never
//! connects to a database.

use std::fs::{self, File};
use std::net::{Ipv4Addr, TcpListener};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use uuid::Uuid;

use super::account::ServerAccount;
use super::binaries::Binaries;
use super::pid_file::PidFile;
use super::{ListenMode, POLL_INTERVAL, SUPERUSER, ServerSpec, data_dir, dir_error, log_file};
use crate::error::{Error, ExitStatus, Result};

/// How long to wait for the server to start. Crash recovery takes some seconds on a busy machine.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// The number in the socket's name when TCP is off.
const SOCKET_PORT: u16 = 5432;
/// How many lines from the end of the server's log an error quotes.
const LOG_TAIL_LINES: usize = 5;

/// Creates the cluster, unless it exists. `initdb` writes to a temporary directory that is then
/// renamed, so that an interruption leaves no partial cluster.
pub(super) fn init_cluster(
    binaries: &Binaries,
    account: ServerAccount,
    dir: &Path,
    durable: bool,
) -> Result<()> {
    let data = data_dir(dir);
    if data.is_dir() {
        return Ok(());
    }

    let temp_data_dir = dir.join("data.partial");
    let password_file = dir.join("password");
    if temp_data_dir.is_dir() {
        fs::remove_dir_all(&temp_data_dir).map_err(|error| dir_error(dir, error))?;
    }

    // The directory is already private when the password is written.
    let password = format!("{}{}", Uuid::now_v7().simple(), Uuid::now_v7().simple());
    fs::write(&password_file, password)
        .and_then(|()| account.take_ownership(&password_file))
        .map_err(|error| dir_error(dir, error))?;

    let mut command = server_command(binaries, account, dir, "initdb");
    command
        .arg("--pgdata")
        .arg(&temp_data_dir)
        .arg("--pwfile")
        .arg(&password_file)
        .args(["--username", SUPERUSER])
        .args(["--encoding", "UTF8"])
        .args(["--locale", "C"])
        .args(["--auth-local", "trust"])
        .args(["--auth-host", "scram-sha-256"]);
    if !durable {
        command.arg("--no-sync");
    }

    let output = command
        .output()
        .map_err(|error| spawn_error("initdb", error))?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        return Err(Error::new(ExitStatus::Unavailable, "initdb failed")
            .because(anyhow::Error::msg(stderr)));
    }

    fs::rename(&temp_data_dir, &data).map_err(|error| dir_error(dir, error))
}

/// Starts `postgres` and waits until it accepts connections.
pub(super) fn launch(
    binaries: &Binaries,
    account: ServerAccount,
    dir: &Path,
    socket_dir: &Path,
    spec: &ServerSpec,
) -> Result<(Child, PidFile)> {
    let deadline = Instant::now() + START_TIMEOUT;
    let mut port_retries = 3;
    loop {
        let error = match try_launch(binaries, account, dir, socket_dir, spec) {
            Err(error) if Instant::now() < deadline => error,
            result => return result,
        };

        let log = read_log_tail(dir);
        if log.contains("Address already in use") && port_retries > 0 {
            // Another process may take a free port before the server binds it.
            port_retries -= 1;
        } else if log.contains("shared memory block") && log.contains("still in use") {
            // After a crash the server's other processes take a moment to notice it and to end.
            thread::sleep(POLL_INTERVAL);
        } else {
            return Err(error);
        }
    }
}

fn try_launch(
    binaries: &Binaries,
    account: ServerAccount,
    dir: &Path,
    socket_dir: &Path,
    spec: &ServerSpec,
) -> Result<(Child, PidFile)> {
    let (addresses, port) = match spec.listen {
        ListenMode::SocketOnly => ("", SOCKET_PORT),
        ListenMode::SocketAndTcp(0) => (
            "127.0.0.1",
            find_free_port().map_err(|error| spawn_error("postgres", error))?,
        ),
        ListenMode::SocketAndTcp(port) => ("127.0.0.1", port),
    };

    let log = File::create(log_file(dir)).map_err(|error| dir_error(dir, error))?;
    let log_for_stderr = log.try_clone().map_err(|error| dir_error(dir, error))?;

    let mut command = server_command(binaries, account, dir, "postgres");
    command
        .arg("-D")
        .arg(data_dir(dir))
        .arg("-k")
        .arg(socket_dir)
        .args(["-p", &port.to_string()])
        .args(["-c", &format!("listen_addresses={addresses}")])
        .args(["-c", "unix_socket_permissions=0700"]);
    if !spec.is_durable {
        command
            .args(["-c", "fsync=off"])
            .args(["-c", "synchronous_commit=off"])
            .args(["-c", "full_page_writes=off"]);
    }
    for (name, value) in &spec.settings {
        command.arg("-c").arg(format!("{name}={value}"));
    }

    let child = command
        .stdin(Stdio::null())
        .stdout(log)
        .stderr(log_for_stderr)
        .process_group(0)
        .spawn()
        .map_err(|error| spawn_error("postgres", error))?;
    wait_until_ready(child, dir)
}

fn wait_until_ready(mut child: Child, dir: &Path) -> Result<(Child, PidFile)> {
    let deadline = Instant::now() + START_TIMEOUT;
    while Instant::now() < deadline && matches!(child.try_wait(), Ok(None)) {
        if let Some(pid_file) = PidFile::read(&data_dir(dir))
            && pid_file.is_ready
            && pid_file.pid.as_raw().unsigned_abs() == child.id()
        {
            return Ok((child, pid_file));
        }
        thread::sleep(POLL_INTERVAL);
    }

    // The server has either ended already or is too slow, so errors do not matter here.
    let _ = child.kill();
    let _ = child.wait();
    Err(Error::new(
        ExitStatus::Unavailable,
        "the PostgreSQL server did not start",
    )
    .because(anyhow::Error::msg(read_log_tail(dir)))
    .hint(format!("read {}", log_file(dir).display())))
}

/// Builds a command for the server program `name`, isolated from the caller's `PG*` variables.
fn server_command(binaries: &Binaries, account: ServerAccount, dir: &Path, name: &str) -> Command {
    let mut command = Command::new(binaries.program_path(name));
    command.env_clear().env("LC_ALL", "C").current_dir(dir);
    for variable in ["PATH", "LD_LIBRARY_PATH", "DYLD_LIBRARY_PATH"] {
        if let Some(value) = std::env::var_os(variable) {
            command.env(variable, value);
        }
    }

    account.apply_to(&mut command);
    command
}

fn find_free_port() -> std::io::Result<u16> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    Ok(listener.local_addr()?.port())
}

fn read_log_tail(dir: &Path) -> String {
    let bytes = fs::read(log_file(dir)).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text.lines().collect();
    lines
        .get(lines.len().saturating_sub(LOG_TAIL_LINES)..)
        .unwrap_or_default()
        .join("; ")
}

fn spawn_error(name: &str, error: std::io::Error) -> Error {
    Error::new(ExitStatus::Unavailable, format!("cannot run {name}")).because(error)
}
