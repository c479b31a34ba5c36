//! The PostgreSQL server that all test processes share. A file lock decides which one starts it.
//!
//! Setting `TEST_DATABASE_URL` to a superuser's URL selects an external server instead. The local
//! server is keyed by the sources of its templates, so that a changed migration gets a new server.
//! It stops after ten minutes without use.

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
    templates: [OnceLock<String>; Era::ALL.len()],
}

enum ServerKind {
    External(Url),
    Shared(LocalServer),
    Private(PrivateServer),
}

impl Cluster {
    /// Returns the shared server, and starts it unless another test process already has.
    pub fn shared() -> Arc<Self> {
        static CLUSTER: OnceLock<Arc<Cluster>> = OnceLock::new();
        Arc::clone(CLUSTER.get_or_init(|| Arc::new(Self::open())))
    }

    /// Starts a dedicated server for a test that needs to stop it. The server shuts down when the
    /// last reference is dropped.
    pub fn private() -> Arc<Self> {
        require_postgres();
        let dir = tempfile::tempdir_in(base_dir()).unwrap();
        let mut spec = server_spec(dir.path());
        let server = LocalServer::start(&spec).unwrap();

        // Pin the port, so that a restart keeps the address.
        spec.listen = ListenMode::SocketAndTcp(server.port());
        let lock = dir.path().join("lock");
        let heartbeat = dir.path().join("heartbeat");
        let server_kind = ServerKind::Private(PrivateServer {
            server: Mutex::new(server),
            spec,
            _dir: dir,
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
        let dir = base_dir().join(format!("whizbang-tests-{uid}-{key}"));
        let lock = dir.with_extension("lock");
        if let Ok(url) = std::env::var("TEST_DATABASE_URL") {
            let heartbeat = dir.with_extension("heartbeat");
            let server_kind = ServerKind::External(Url::parse(&url).unwrap());
            return Self {
                key,
                lock,
                heartbeat,
                server_kind,
                templates: Default::default(),
            };
        }

        require_postgres();
        let _lock = lock_file(&lock);
        let heartbeat = dir.join("heartbeat");
        if dir.is_dir() {
            // Touch the heartbeat before looking for a running server, so that the watchdog does
            // not stop it.
            File::create(&heartbeat).unwrap();
        }

        let server = LocalServer::attach(&dir)
            .unwrap()
            .unwrap_or_else(|| start_with_watchdog(&dir, &heartbeat));
        Self {
            key,
            lock,
            heartbeat,
            server_kind: ServerKind::Shared(server),
            templates: Default::default(),
        }
    }

    /// Returns a digest of all inputs of the template databases.
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Returns the cell that caches the name of an era's template. It is set once this process has
    /// checked that the template is up to date.
    pub fn template(&self, era: Era) -> &OnceLock<String> {
        &self.templates[era as usize]
    }

    /// Takes the lock that all test processes share. Dropping the file releases it.
    pub fn lock(&self) -> File {
        lock_file(&self.lock)
    }

    /// Updates the heartbeat file, so that the watchdog keeps the server running.
    pub fn touch(&self) {
        // Best effort: at worst, the watchdog stops the server during a test of over ten minutes.
        let _ = File::create(&self.heartbeat);
    }

    /// Returns the URL of a database. A local server is reached over its Unix socket.
    pub fn url(&self, database: &str) -> String {
        self.with_server(|server| server.url(database))
            .unwrap_or_else(|url| with_database(url, database))
    }

    pub fn tcp_url(&self, database: &str) -> String {
        self.with_server(|server| server.tcp_url(database).unwrap())
            .unwrap_or_else(|url| with_database(url, database))
    }

    pub fn psql(&self) -> PathBuf {
        self.with_server(LocalServer::psql_path)
            .unwrap_or_else(|_| PathBuf::from("psql"))
    }

    /// Returns the socket directory and port of a local server, or `None` for an external one.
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
        File::create(self.as_private().spec.dir.join("data/standby.signal")).unwrap();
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

    /// Calls `read` with the local server. If the server is external, returns its URL as the error.
    fn with_server<T>(&self, read: impl FnOnce(&LocalServer) -> T) -> Result<T, &Url> {
        match &self.server_kind {
            ServerKind::External(url) => Err(url),
            ServerKind::Shared(server) => Ok(read(server)),
            ServerKind::Private(private) => Ok(read(&private.server.lock().unwrap())),
        }
    }
}

/// Exits the test binary with installation advice if PostgreSQL is missing. Almost every test needs
/// it, so failing each one would only repeat the message.
#[expect(
    clippy::exit,
    reason = "a panic would end one test, and the next would say the same"
)]
#[expect(
    clippy::disallowed_methods,
    reason = "the harness would hold back `eprintln!`"
)]
pub fn require_postgres() {
    static CHECKED: OnceLock<()> = OnceLock::new();

    CHECKED.get_or_init(|| {
        if let Err(error) = find_or_install(&[Package::Server], Binaries::search) {
            let error = error
                .hint(packages::ANY_SERVER_HINT)
                .hint("or set TEST_DATABASE_URL to a superuser's URL of a scratch server");
            // Bypass the harness's output capture.
            let _ = writeln!(std::io::stderr(), "\n{error}; {}", error.hints().join("; "));
            std::process::exit(1);
        }
    });
}

/// Locates a program with `find`, first installing `packages` if that is needed and allowed. Only
/// one process installs at a time.
pub fn find_or_install<T>(packages: &[Package], find: impl Fn() -> Result<Option<T>>) -> Result<T> {
    let _lock = lock_file(&base_dir().join("whizbang-tests-packages.lock"));
    packages::find_or_install(packages, find, may_install)
}

/// Installation must be allowed in advance, because tests may run unattended.
#[expect(
    clippy::disallowed_methods,
    reason = "the harness would hold back `eprintln!`"
)]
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
    _dir: TempDir,
}

impl Drop for PrivateServer {
    fn drop(&mut self) {
        // Stop the server before its directory is removed, even if a failed test poisoned the lock.
        let server = self
            .server
            .get_mut()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        let _ = server.stop(Duration::from_secs(5));
    }
}

/// Returns the directory for server files. This is /dev/shm if it has enough space and `TMPDIR` is
/// not set, because copying a database is much faster in memory.
#[cfg(target_os = "linux")]
fn base_dir() -> PathBuf {
    const MIN_FREE_BYTES: u64 = 4 << 30;

    let memory = Path::new("/dev/shm");
    let free = nix::sys::statvfs::statvfs(memory)
        .map_or(0, |stats| stats.blocks_available() * stats.fragment_size());
    if std::env::var_os("TMPDIR").is_none() && free > MIN_FREE_BYTES {
        memory.to_path_buf()
    } else {
        std::env::temp_dir()
    }
}

#[cfg(not(target_os = "linux"))]
fn base_dir() -> PathBuf {
    std::env::temp_dir()
}

fn server_spec(dir: &Path) -> ServerSpec {
    let settings = [
        ("max_connections", "200"),
        ("shared_buffers", "128MB"),
        ("max_wal_size", "2GB"),
    ];

    ServerSpec {
        dir: dir.to_path_buf(),
        listen: ListenMode::SocketAndTcp(0),
        settings: settings
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .to_vec(),
        is_durable: false,
    }
}

#[expect(
    clippy::zombie_processes,
    reason = "the watchdog outlives this process, which is what it is for"
)]
fn start_with_watchdog(dir: &Path, heartbeat: &Path) -> LocalServer {
    let server = LocalServer::start(&server_spec(dir)).unwrap_or_else(|error| {
        panic!(
            "{error}: {:?} {:?}",
            std::error::Error::source(&error),
            error.hints()
        )
    });

    File::create(heartbeat).unwrap();
    Command::new("sh")
        .args(["-c", include_str!("watchdog.sh"), "whizbang-watchdog"])
        .arg(dir)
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

fn lock_file(path: &Path) -> File {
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
    digest.update(super::real_schema::script().unwrap_or_default());
    for file in super::template::source_files() {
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
