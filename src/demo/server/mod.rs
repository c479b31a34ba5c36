//! A private PostgreSQL server for the demo, the tests and the benchmarks.
//!
//! The server's state is read from `postmaster.pid`, so that other processes can attach to it.

mod account;
mod binaries;
mod launch;
mod pid_file;

use std::fs::{self, File};
use std::ops::Deref;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::thread;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use percent_encoding::percent_encode;
use sha2::{Digest, Sha256};

pub use self::account::ServerAccount;
pub use self::binaries::Binaries;
use self::pid_file::PidFile;
use crate::base::percent::URL_PART;
use crate::error::{Error, ExitStatus, Result};

/// The server's superuser, which needs no password on the private socket.
pub(super) const SUPERUSER: &str = "postgres";
/// The longest socket path that is used. A socket address holds only 104 bytes on macOS.
const MAX_SOCKET_PATH_BYTES: usize = 100;
const POLL_INTERVAL: Duration = Duration::from_millis(15);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListenMode {
    /// Listen only on the Unix socket, which only root and the directory's owner can reach.
    SocketOnly,
    /// Also listen on the loopback address, with a password. Port 0 picks a free port.
    SocketAndTcp(u16),
}

/// The options for starting a [`LocalServer`].
#[derive(Clone, Debug)]
pub struct ServerSpec {
    /// The directory for the data, log, socket and password. It is created with mode 0700 if it is
    /// missing.
    pub dir: PathBuf,
    pub listen: ListenMode,
    /// Server settings, as `-c name=value`.
    pub settings: Vec<(String, String)>,
    /// Whether the data must survive a crash of the machine. If not, nothing is synced to disk.
    pub is_durable: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerStatus {
    /// There is no data in the directory.
    Absent,
    /// There is data, but no server runs.
    Stopped,
    /// The server is starting or stopping, and does not accept connections.
    Busy,
    /// The server accepts connections.
    Running,
}

/// A running server. Dropping it leaves the server running; see [`LocalServer::stop_when_dropped`].
#[derive(Debug)]
pub struct LocalServer {
    dir: PathBuf,
    binaries: Binaries,
    pid: Pid,
    port: u16,
    socket_dir: PathBuf,
    password: Option<String>,
    /// Set if this process started the server and therefore has to reap it.
    child: Option<Child>,
}

impl LocalServer {
    /// Starts the server, and waits up to 60 s until it accepts connections. Runs `initdb` first if
    /// there is no cluster yet. The server has its own process group, so Ctrl-C does not reach it.
    ///
    /// Fails with [`ExitStatus::Unavailable`] if the server programs are missing or the server does
    /// not start, with [`ExitStatus::Conflict`] if it already runs, and with [`ExitStatus::Failed`]
    /// if the directory cannot be used.
    pub fn start(spec: &ServerSpec) -> Result<Self> {
        let binaries = Binaries::find()?;
        let account = ServerAccount::for_server()?;
        let dir = std::path::absolute(&spec.dir).map_err(|error| dir_error(&spec.dir, error))?;
        if !account.can_reach(&dir) {
            return Err(Error::new(
                ExitStatus::Failed,
                format!(
                    "the PostgreSQL server, which does not run as root, cannot access {}",
                    dir.display()
                ),
            )
            .hint(
                "choose a directory that other users can access, such as one under the temporary \
                 directory",
            ));
        }

        account
            .create_private_dir(&dir)
            .map_err(|error| dir_error(&dir, error))?;

        let _start_lock = lock_start(&dir).map_err(|error| dir_error(&dir, error))?;
        if status(&dir) != ServerStatus::Absent
            && PidFile::read_live(&data_dir(&dir)).is_some_and(|pid_file| is_listening(&pid_file))
        {
            return Err(Error::conflict(format!(
                "a server is already running in {}",
                dir.display()
            )));
        }

        launch::init_cluster(&binaries, account, &dir, spec.is_durable)?;
        let socket_dir = socket_dir(&dir);
        account
            .create_private_dir(&socket_dir)
            .map_err(|error| dir_error(&socket_dir, error))?;

        let (child, pid_file) = launch::launch(&binaries, account, &dir, &socket_dir, spec)?;
        Ok(Self::from_pid_file(dir, binaries, &pid_file, Some(child)))
    }

    /// Attaches to the server running in `dir`, whoever started it.
    pub fn attach(dir: &Path) -> Result<Option<Self>> {
        let dir = std::path::absolute(dir).map_err(|error| dir_error(dir, error))?;
        match PidFile::read_live(&data_dir(&dir)) {
            Some(pid_file) if pid_file.is_ready && is_listening(&pid_file) => Ok(Some(
                Self::from_pid_file(dir, Binaries::find()?, &pid_file, None),
            )),
            _ => Ok(None),
        }
    }

    fn from_pid_file(
        dir: PathBuf,
        binaries: Binaries,
        pid_file: &PidFile,
        child: Option<Child>,
    ) -> Self {
        let password = if pid_file.listens_on_tcp {
            fs::read_to_string(dir.join("password")).ok()
        } else {
            None
        };

        Self {
            dir,
            binaries,
            pid: pid_file.pid,
            port: pid_file.port,
            socket_dir: pid_file.socket_dir.clone(),
            password,
            child,
        }
    }

    /// Stops the server with a fast shutdown, or with an immediate one after `grace_period`. Fails
    /// if the server belongs to another user.
    pub fn stop(&mut self, grace_period: Duration) -> Result<()> {
        for (signal, timeout) in [
            (Signal::SIGINT, grace_period),
            (Signal::SIGQUIT, Duration::from_secs(10)),
        ] {
            if self.has_exited() {
                return Ok(());
            }

            match kill(self.pid, signal) {
                Ok(()) | Err(Errno::ESRCH) => {}
                Err(errno) => {
                    return Err(
                        Error::new(ExitStatus::Forbidden, "cannot stop the server").because(errno)
                    );
                }
            }

            let deadline = Instant::now() + timeout;
            while Instant::now() < deadline {
                if self.has_exited() {
                    return Ok(());
                }
                thread::sleep(POLL_INTERVAL);
            }
        }

        Err(Error::new(
            ExitStatus::Failed,
            format!("the server (process {}) did not stop", self.pid),
        ))
    }

    #[must_use]
    pub fn stop_when_dropped(self) -> OwnedServer {
        OwnedServer(self)
    }

    pub fn socket_dir(&self) -> &Path {
        &self.socket_dir
    }

    /// The TCP port. Without TCP, it is only the number in the socket's name.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The postmaster's process id.
    pub fn pid(&self) -> u32 {
        self.pid.as_raw().unsigned_abs()
    }

    pub fn log_path(&self) -> PathBuf {
        log_file(&self.dir)
    }

    /// The superuser's URL for the Unix socket. The host is a query parameter, because only that
    /// way of giving a socket directory works in every client.
    pub fn url(&self, database: &str) -> String {
        self.url_as(SUPERUSER, database)
    }

    /// Like [`LocalServer::url`], for another role. The role name is not escaped.
    pub fn url_as(&self, role: &str, database: &str) -> String {
        let socket = percent_encode(self.socket_dir.as_os_str().as_bytes(), URL_PART);
        let database = percent_encode(database.as_bytes(), URL_PART);
        format!(
            "postgresql:///{database}?host={socket}&port={}&user={role}",
            self.port
        )
    }

    /// The superuser's loopback URL with its password, or `None` if TCP is off.
    pub fn tcp_url(&self, database: &str) -> Option<String> {
        let password = self.password.as_deref()?;
        let database = percent_encode(database.as_bytes(), URL_PART);
        Some(format!(
            "postgresql://{SUPERUSER}:{password}@127.0.0.1:{}/{database}?sslmode=prefer",
            self.port
        ))
    }

    /// The superuser's password, which only TCP connections need.
    pub fn password(&self) -> Option<&str> {
        self.password.as_deref()
    }

    /// Prefers the `psql` next to the server's programs, which avoids Debian's slower wrapper.
    /// Falls back to `PATH`.
    pub fn psql_path(&self) -> PathBuf {
        let psql = self.binaries.program_path("psql");
        if psql.is_file() {
            psql
        } else {
            PathBuf::from("psql")
        }
    }

    fn has_exited(&mut self) -> bool {
        if let Some(child) = &mut self.child {
            return !matches!(child.try_wait(), Ok(None));
        }
        PidFile::read_live(&data_dir(&self.dir)).is_none_or(|pid_file| pid_file.pid != self.pid)
    }
}

/// A server that is stopped when this is dropped.
#[derive(Debug)]
pub struct OwnedServer(LocalServer);

impl Deref for OwnedServer {
    type Target = LocalServer;

    fn deref(&self) -> &LocalServer {
        &self.0
    }
}

impl Drop for OwnedServer {
    fn drop(&mut self) {
        // `drop` cannot report errors, but the server's log has them.
        let _ = self.0.stop(Duration::from_secs(5));
    }
}

pub fn status(dir: &Path) -> ServerStatus {
    let data = data_dir(dir);
    match PidFile::read_live(&data) {
        Some(pid_file) if pid_file.is_ready && is_listening(&pid_file) => ServerStatus::Running,
        Some(pid_file) if is_listening(&pid_file) => ServerStatus::Busy,
        _ if data.is_dir() => ServerStatus::Stopped,
        _ => ServerStatus::Absent,
    }
}

/// Whether a server listens on the socket. The pid alone proves nothing, because another process
/// may have reused it after a crash.
fn is_listening(pid_file: &PidFile) -> bool {
    UnixStream::connect(
        pid_file
            .socket_dir
            .join(format!(".s.PGSQL.{}", pid_file.port)),
    )
    .is_ok()
}

/// Takes the lock that is held while a server starts. The system releases it when the process ends.
fn lock_start(dir: &Path) -> std::io::Result<File> {
    let file = File::create(dir.join("start.lock"))?;
    file.lock()?;
    Ok(file)
}

/// Chooses the directory for the socket: `dir` itself, or a temporary directory if `dir` is too
/// long for a socket address.
fn socket_dir(dir: &Path) -> PathBuf {
    if dir.as_os_str().len() + "/.s.PGSQL.65535".len() < MAX_SOCKET_PATH_BYTES {
        return dir.to_path_buf();
    }

    let digest = Sha256::digest(dir.as_os_str().as_bytes());
    let name = hex::encode(&digest[..6]);
    std::env::temp_dir().join(format!("whizbang-{name}"))
}

fn data_dir(dir: &Path) -> PathBuf {
    dir.join("data")
}

fn log_file(dir: &Path) -> PathBuf {
    dir.join("server.log")
}

fn dir_error(dir: &Path, error: std::io::Error) -> Error {
    Error::new(
        ExitStatus::Failed,
        format!("cannot use the directory {}", dir.display()),
    )
    .because(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_dir_gets_a_short_socket_dir() {
        let long = Path::new("/home").join("x".repeat(90));
        assert!(socket_dir(&long).as_os_str().len() < 60);
        assert_ne!(socket_dir(&long), socket_dir(&long.join("y")));
        assert_eq!(socket_dir(Path::new("/home/x")), Path::new("/home/x"));
    }
}
