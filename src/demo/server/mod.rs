//! A private PostgreSQL server for the demo, the tests and the benchmarks.
//!
//! Its state is read from `postmaster.pid`, so that other processes can attach to it.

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
use sha2::{Digest, Sha256};

pub use self::account::ServerAccount;
pub use self::binaries::Binaries;
use self::pid_file::PidFile;
use crate::error::{Error, ExitStatus, Result};

/// The server's superuser, which needs no password on the private socket.
pub(super) const SUPERUSER: &str = "postgres";
/// A socket address holds only 104 bytes on macOS.
const SOCKET_PATH_LIMIT: usize = 100;
const POLL_INTERVAL: Duration = Duration::from_millis(15);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListenMode {
    /// Only on its Unix socket, which just root and the owner of the folder can reach.
    SocketOnly,
    /// Also on the loopback address, with a password. Port 0 picks a free port.
    SocketAndTcp(u16),
}

#[derive(Clone, Debug)]
pub struct ServerSpec {
    /// The folder for the data, log, socket and password. It is created with mode 0700 if it is
    /// missing.
    pub folder: PathBuf,
    pub listen: ListenMode,
    /// Server settings, as `-c name=value`.
    pub settings: Vec<(String, String)>,
    /// Whether the data must survive a crash of the machine. If not, nothing is synced to disk.
    pub durable: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerStatus {
    /// There is no data in the folder.
    Absent,
    /// There is data, but no server runs.
    Stopped,
    /// It runs, but does not accept connections (starting or stopping).
    Busy,
    /// It accepts connections.
    Running,
}

/// A running server. Dropping it leaves the server running; see [`LocalServer::stop_when_dropped`].
#[derive(Debug)]
pub struct LocalServer {
    folder: PathBuf,
    binaries: Binaries,
    pid: Pid,
    port: u16,
    socket_dir: PathBuf,
    password: Option<String>,
    /// Set if this process started the server and therefore has to reap it.
    child: Option<Child>,
}

impl LocalServer {
    /// Starts the server in `spec.folder`, and waits up to 60 s until it accepts connections. A new
    /// folder gets `initdb` first. The server has its own process group, so Ctrl-C does not reach
    /// it.
    ///
    /// Fails with [`ExitStatus::Unavailable`] if the server programs are missing or the server does
    /// not start, with [`ExitStatus::Conflict`] if it already runs, and with [`ExitStatus::Failed`]
    /// if the folder cannot be used.
    pub fn start(spec: &ServerSpec) -> Result<Self> {
        let binaries = Binaries::find()?;
        let account = ServerAccount::for_server()?;
        let folder =
            std::path::absolute(&spec.folder).map_err(|error| folder_error(&spec.folder, error))?;
        if !account.can_reach(&folder) {
            return Err(Error::new(
                ExitStatus::Failed,
                format!(
                    "the PostgreSQL server, which does not run as root, cannot access {}",
                    folder.display()
                ),
            )
            .hint(
                "choose a directory that other users can access, such as one under the temporary \
                 directory",
            ));
        }

        account
            .own_folder(&folder)
            .map_err(|error| folder_error(&folder, error))?;

        let _start_lock = lock(&folder).map_err(|error| folder_error(&folder, error))?;
        if status(&folder) != ServerStatus::Absent
            && PidFile::read_live(&data_dir(&folder)).is_some_and(|file| is_listening(&file))
        {
            return Err(Error::conflict(format!(
                "a server is already running in {}",
                folder.display()
            )));
        }

        launch::initialise(&binaries, account, &folder, spec.durable)?;
        let socket_dir = socket_dir(&folder);
        account
            .own_folder(&socket_dir)
            .map_err(|error| folder_error(&socket_dir, error))?;

        let (child, file) = launch::launch(&binaries, account, &folder, &socket_dir, spec)?;
        Ok(Self::from_pid_file(folder, binaries, &file, Some(child)))
    }

    /// Attaches to the server running in `folder`, whoever started it.
    pub fn attach(folder: &Path) -> Result<Option<Self>> {
        let folder = std::path::absolute(folder).map_err(|error| folder_error(folder, error))?;
        match PidFile::read_live(&data_dir(&folder)) {
            Some(file) if file.ready && is_listening(&file) => Ok(Some(Self::from_pid_file(
                folder,
                Binaries::find()?,
                &file,
                None,
            ))),
            _ => Ok(None),
        }
    }

    fn from_pid_file(
        folder: PathBuf,
        binaries: Binaries,
        file: &PidFile,
        child: Option<Child>,
    ) -> Self {
        let password = if file.tcp {
            fs::read_to_string(folder.join("password")).ok()
        } else {
            None
        };

        Self {
            folder,
            binaries,
            pid: file.pid,
            port: file.port,
            socket_dir: file.socket_dir.clone(),
            password,
            child,
        }
    }

    /// Tries a fast shutdown, then an immediate one after `grace_period`. Fails if the server
    /// belongs to another user.
    pub fn stop(&mut self, grace_period: Duration) -> Result<()> {
        for (signal, limit) in [
            (Signal::SIGINT, grace_period),
            (Signal::SIGQUIT, Duration::from_secs(10)),
        ] {
            if self.has_ended() {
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

            let deadline = Instant::now() + limit;
            while Instant::now() < deadline {
                if self.has_ended() {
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

    pub fn log(&self) -> PathBuf {
        log_file(&self.folder)
    }

    /// The superuser's URL for the Unix socket. The host is a query parameter, because only that
    /// way of giving a socket folder works in every client.
    pub fn url(&self, database: &str) -> String {
        self.url_as(SUPERUSER, database)
    }

    /// Like [`LocalServer::url`], for another role. The role name is not escaped.
    pub fn url_as(&self, role: &str, database: &str) -> String {
        let socket = percent_encode(self.socket_dir.as_os_str().as_bytes());
        let database = percent_encode(database.as_bytes());
        format!(
            "postgresql:///{database}?host={socket}&port={}&user={role}",
            self.port
        )
    }

    /// The superuser's loopback URL with its password, or `None` if TCP is off.
    pub fn tcp_url(&self, database: &str) -> Option<String> {
        let password = self.password.as_deref()?;
        let database = percent_encode(database.as_bytes());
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
    pub fn psql(&self) -> PathBuf {
        let psql = self.binaries.program("psql");
        if psql.is_file() {
            psql
        } else {
            PathBuf::from("psql")
        }
    }

    fn has_ended(&mut self) -> bool {
        if let Some(child) = &mut self.child {
            return !matches!(child.try_wait(), Ok(None));
        }
        PidFile::read_live(&data_dir(&self.folder)).is_none_or(|file| file.pid != self.pid)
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

pub fn status(folder: &Path) -> ServerStatus {
    let data = data_dir(folder);
    match PidFile::read_live(&data) {
        Some(file) if file.ready && is_listening(&file) => ServerStatus::Running,
        Some(file) if is_listening(&file) => ServerStatus::Busy,
        _ if data.is_dir() => ServerStatus::Stopped,
        _ => ServerStatus::Absent,
    }
}

/// Whether a server listens on the socket. A pid alone may have been given to another process after
/// a crash.
fn is_listening(file: &PidFile) -> bool {
    UnixStream::connect(file.socket_dir.join(format!(".s.PGSQL.{}", file.port))).is_ok()
}

/// Takes the lock that is held while a server starts. The system releases it when the process ends.
fn lock(folder: &Path) -> std::io::Result<File> {
    let file = File::create(folder.join("start.lock"))?;
    file.lock()?;
    Ok(file)
}

/// The folder itself, or one under the temporary folder when the path is too long for a socket
/// address.
fn socket_dir(folder: &Path) -> PathBuf {
    if folder.as_os_str().len() + "/.s.PGSQL.65535".len() < SOCKET_PATH_LIMIT {
        return folder.to_path_buf();
    }

    let digest = Sha256::digest(folder.as_os_str().as_bytes());
    let name: String = digest
        .iter()
        .take(6)
        .map(|byte| format!("{byte:02x}"))
        .collect();
    std::env::temp_dir().join(format!("whizbang-{name}"))
}

fn data_dir(folder: &Path) -> PathBuf {
    folder.join("data")
}

fn log_file(folder: &Path) -> PathBuf {
    folder.join("server.log")
}

fn percent_encode(bytes: &[u8]) -> String {
    let mut text = String::new();
    for &byte in bytes {
        if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
            text.push(char::from(byte));
        } else {
            text.push_str(&format!("%{byte:02X}"));
        }
    }
    text
}

fn folder_error(folder: &Path, error: std::io::Error) -> Error {
    Error::new(
        ExitStatus::Failed,
        format!("cannot use the directory {}", folder.display()),
    )
    .because(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_folder_gets_a_short_socket_folder() {
        let long = Path::new("/home").join("x".repeat(90));
        assert!(socket_dir(&long).as_os_str().len() < 60);
        assert_ne!(socket_dir(&long), socket_dir(&long.join("y")));
        assert_eq!(socket_dir(Path::new("/home/x")), Path::new("/home/x"));
    }
}
