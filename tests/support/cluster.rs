//! One server for all test binaries and processes of a run, found through a file lock.
//!
//! `TEST_DATABASE_URL` (a superuser's) selects an external server instead. Our own is keyed by the
//! sources of its templates, so that a changed migration gets a new server. It stops after ten
//! minutes without use.

use std::fs::{self, File};
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use sha2::{Digest, Sha256};
use tempfile::TempDir;
use url::Url;
use whizbang::error::Result;
use whizbang::testing::packages::{self, Installation, Package};
use whizbang::testing::server::{Binaries, ListenMode, LocalServer, ServerSpec};

use super::era::Era;

pub struct Cluster {
    key: String,
    lock: PathBuf,
    heartbeat: PathBuf,
    server_kind: ServerKind,
    templates: [OnceLock<String>; Era::EPlus as usize + 1],
}

enum ServerKind {
    External(Url),
    Shared(LocalServer),
    Private(PrivateServer),
}

impl Cluster {
    /// The server that all tests share, started by the first caller of all processes.
    pub fn shared() -> Arc<Self> {
        static CLUSTER: OnceLock<Arc<Cluster>> = OnceLock::new();
        Arc::clone(CLUSTER.get_or_init(|| Arc::new(Self::open())))
    }

    /// A server for one test that stops and starts it. Ends with the last reference.
    pub fn private() -> Arc<Self> {
        need_programs();
        let folder = tempfile::tempdir_in(base_folder()).unwrap();
        let mut spec = spec(folder.path());
        let server = LocalServer::start(&spec).unwrap();

        // The same port after a restart.
        spec.listen = ListenMode::SocketAndTcp(server.port());
        let lock = folder.path().join("lock");
        let heartbeat = folder.path().join("heartbeat");
        let server_kind = ServerKind::Private(PrivateServer {
            server: Mutex::new(server),
            spec,
            _folder: folder,
        });

        Arc::new(Self {
            key: "private".to_owned(),
            lock,
            heartbeat,
            server_kind,
            templates: Default::default(),
        })
    }

    fn open() -> Self {
        let key = source_key();
        let uid = nix::unistd::geteuid();
        let folder = base_folder().join(format!("whizbang-tests-{uid}-{key}"));
        let lock = folder.with_extension("lock");
        if let Ok(url) = std::env::var("TEST_DATABASE_URL") {
            let heartbeat = folder.with_extension("heartbeat");
            let server_kind = ServerKind::External(Url::parse(&url).unwrap());
            return Self {
                key,
                lock,
                heartbeat,
                server_kind,
                templates: Default::default(),
            };
        }

        need_programs();
        let _lock = locked(&lock);
        let heartbeat = folder.join("heartbeat");
        if folder.is_dir() {
            // Touch the heartbeat before looking for a running server, so that the watchdog does
            // not stop it.
            File::create(&heartbeat).unwrap();
        }

        let server = LocalServer::attach(&folder)
            .unwrap()
            .unwrap_or_else(|| start(&folder, &heartbeat));
        Self {
            key,
            lock,
            heartbeat,
            server_kind: ServerKind::Shared(server),
            templates: Default::default(),
        }
    }

    /// Digest of everything that a template is made of.
    pub fn key(&self) -> &str {
        &self.key
    }

    /// The name of an era's template, once this process has checked that it is up to date.
    pub fn template(&self, era: Era) -> &OnceLock<String> {
        &self.templates[era as usize]
    }

    /// Waits until no other test process holds the lock.
    pub fn lock(&self) -> File {
        locked(&self.lock)
    }

    /// Says that the server is in use.
    pub fn touch(&self) {
        // Best effort: at worst, the watchdog stops the server during a test of over ten minutes.
        let _ = File::create(&self.heartbeat);
    }

    /// The URL of a database. Our own server is reached over its Unix socket.
    pub fn url(&self, database: &str) -> String {
        self.with_server(|server| server.url(database))
            .unwrap_or_else(|url| with_database(url, database))
    }

    pub fn tcp_url(&self, database: &str) -> String {
        self.with_server(|server| server.tcp_url(database).unwrap())
            .unwrap_or_else(|url| with_database(url, database))
    }

    pub fn psql(&self) -> PathBuf {
        self.with_server(LocalServer::psql)
            .unwrap_or_else(|_| PathBuf::from("psql"))
    }

    /// Socket folder and port of our own server, or `None` for an external one.
    pub fn address(&self) -> Option<(PathBuf, u16)> {
        self.with_server(|server| (server.socket_dir().to_path_buf(), server.port()))
            .ok()
    }

    /// Stops a private server.
    pub fn stop(&self) {
        self.as_private()
            .server
            .lock()
            .unwrap()
            .stop(Duration::from_secs(10))
            .unwrap();
    }

    /// Restarts a private server as a standby that has lost its primary.
    pub fn restart_as_standby(&self) {
        self.stop();
        File::create(self.as_private().spec.folder.join("data/standby.signal")).unwrap();
        self.start_again();
    }

    /// Starts a private server again, at the same address.
    pub fn start_again(&self) {
        let private = self.as_private();
        *private.server.lock().unwrap() = LocalServer::start(&private.spec).unwrap();
    }

    fn as_private(&self) -> &PrivateServer {
        let ServerKind::Private(private) = &self.server_kind else {
            panic!("other tests use this server")
        };
        private
    }

    /// Reads from our own server. For an external one, returns its URL as the error.
    fn with_server<T>(&self, read: impl FnOnce(&LocalServer) -> T) -> Result<T, &Url> {
        match &self.server_kind {
            ServerKind::External(url) => Err(url),
            ServerKind::Shared(server) => Ok(read(server)),
            ServerKind::Private(private) => Ok(read(&private.server.lock().unwrap())),
        }
    }
}

/// Ensures that PostgreSQL is installed. Almost every test needs it, so the first to miss it prints
/// the fix and ends the run.
#[expect(
    clippy::exit,
    reason = "a panic would end one test, and the next would say the same"
)]
pub fn need_programs() {
    static CHECKED: OnceLock<()> = OnceLock::new();

    CHECKED.get_or_init(|| {
        if let Err(error) = installed(&[Package::Server], Binaries::search) {
            // Bypass the harness's output capture.
            let _ = writeln!(std::io::stderr(), "\n{error}; {}", error.hints().join("; "));
            std::process::exit(1);
        }
    });
}

/// Returns what `find` finds, installing `packages` first if needed and allowed. Only one process
/// installs at a time.
pub fn installed<T>(packages: &[Package], find: impl Fn() -> Result<Option<T>>) -> Result<T> {
    let _lock = locked(&base_folder().join("whizbang-tests-packages.lock"));
    packages::ensure(packages, find, may_install)
}

/// Installation must be allowed in advance, because tests may run unattended.
fn may_install(installation: &Installation) -> Result<bool> {
    let allowed = packages::is_preapproved();
    if allowed {
        let _ = writeln!(
            std::io::stderr(),
            "\ninstalling what the tests need: {installation}"
        );
    }
    Ok(allowed)
}

struct PrivateServer {
    server: Mutex<LocalServer>,
    spec: ServerSpec,
    _folder: TempDir,
}

impl Drop for PrivateServer {
    fn drop(&mut self) {
        // Stop the server before its folder is removed, even if a failed test poisoned the lock.
        let server = self
            .server
            .get_mut()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        let _ = server.stop(Duration::from_secs(5));
    }
}

/// Prefers memory if Linux has plenty, because copying a database is much faster there. `TMPDIR`
/// overrides this.
#[cfg(target_os = "linux")]
fn base_folder() -> PathBuf {
    const PLENTY: u64 = 4 << 30;

    let memory = Path::new("/dev/shm");
    let free = nix::sys::statvfs::statvfs(memory)
        .map_or(0, |found| found.blocks_available() * found.fragment_size());
    if std::env::var_os("TMPDIR").is_none() && free > PLENTY {
        memory.to_path_buf()
    } else {
        std::env::temp_dir()
    }
}

#[cfg(not(target_os = "linux"))]
fn base_folder() -> PathBuf {
    std::env::temp_dir()
}

fn spec(folder: &Path) -> ServerSpec {
    let settings = [
        ("max_connections", "200"),
        ("shared_buffers", "128MB"),
        ("max_wal_size", "2GB"),
    ];

    ServerSpec {
        folder: folder.to_path_buf(),
        listen: ListenMode::SocketAndTcp(0),
        settings: settings
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .to_vec(),
        durable: false,
    }
}

#[expect(
    clippy::zombie_processes,
    reason = "the watchdog outlives this process, which is what it is for"
)]
fn start(folder: &Path, heartbeat: &Path) -> LocalServer {
    let server = LocalServer::start(&spec(folder)).unwrap_or_else(|error| {
        panic!(
            "{error}: {:?} {:?}",
            std::error::Error::source(&error),
            error.hints()
        )
    });

    File::create(heartbeat).unwrap();
    Command::new("sh")
        .args(["-c", include_str!("watchdog.sh"), "whizbang-watchdog"])
        .arg(folder)
        .arg(server.pid().to_string())
        .current_dir("/")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .unwrap();

    server
}

fn locked(path: &Path) -> File {
    let file = File::options()
        .create(true)
        .truncate(false)
        .write(true)
        .open(path)
        .unwrap();
    file.lock().unwrap();
    file
}

fn with_database(url: &Url, database: &str) -> String {
    let mut url = url.clone();
    url.set_path(database);
    url.into()
}

fn source_key() -> String {
    let mut digest = Sha256::new_with_prefix(include_str!("template.rs"));
    // Another version of PostgreSQL is another server.
    digest.update(std::env::var("WHIZBANG_PG_BIN").unwrap_or_default());
    for file in super::template::sources() {
        digest.update(file.to_string_lossy().as_bytes());
        digest.update(fs::read(&file).unwrap());
    }

    digest
        .finalize()
        .iter()
        .take(6)
        .map(|byte| format!("{byte:02x}"))
        .collect()
}
