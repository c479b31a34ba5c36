//! PgBouncer in transaction mode in front of the server.
//!
//! `cargo test` must pass with PostgreSQL alone, so tests that use this belong to the full suite.

use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use tempfile::TempDir;
use url::Url;
use whizbang::testing::packages::Package;
use whizbang::testing::server::ServerAccount;

use super::cluster::installed;
use super::database::TestDatabase;

/// A running pooler. Stopped when dropped.
pub struct Pooler {
    child: Child,
    folder: TempDir,
    url: String,
}

impl Pooler {
    /// Starts PgBouncer in front of the server of `db`. All clients share two server connections,
    /// so a client's next transaction may get another client's session. The other settings are the
    /// defaults, so a client that sends unknown startup parameters is refused.
    pub fn new(db: &TestDatabase) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let account = ServerAccount::for_server().unwrap();
        account.own_folder(folder.path()).unwrap();

        let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
            .unwrap()
            .local_addr()
            .unwrap()
            .port();
        let server = Url::parse(&db.operator_tcp_url()).unwrap();
        let host = server.host_str().unwrap();
        let server_port = server.port().unwrap_or(5432);
        let user = server.username();
        let password = server.password().unwrap_or_default();
        let path = folder.path().display();
        let settings = format!(
            "[databases]\n\
             * = host={host} port={server_port} user={user} password={password}\n\
             \n\
             [pgbouncer]\n\
             listen_addr = 127.0.0.1\n\
             listen_port = {port}\n\
             unix_socket_dir =\n\
             auth_type = any\n\
             pool_mode = transaction\n\
             default_pool_size = 2\n\
             logfile = {path}/pooler.log\n\
             pidfile = {path}/pooler.pid\n"
        );
        let file = folder.path().join("pgbouncer.ini");
        std::fs::write(&file, settings).unwrap();
        account.own(&file).unwrap();

        let program = installed(&[Package::Pooler], || Ok(program()))
            .unwrap_or_else(|error| panic!("{error}; {}", error.hints().join("; ")));
        let mut command = Command::new(program);
        command
            .arg(&file)
            .env_clear()
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());

        account.apply(&mut command);
        let child = command.current_dir(folder.path()).spawn().unwrap();
        let url = format!(
            "postgresql://{user}@127.0.0.1:{port}/{}?sslmode=disable",
            db.name()
        );
        let mut pooler = Self { child, folder, url };
        let end = Instant::now() + Duration::from_secs(20);

        while TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            let ended = pooler.child.try_wait().unwrap();
            assert!(
                ended.is_none() && Instant::now() < end,
                "pgbouncer does not start: {}",
                pooler.log()
            );
            thread::sleep(Duration::from_millis(10));
        }

        pooler
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(self.folder.path().join("pooler.log")).unwrap_or_default()
    }
}

impl Drop for Pooler {
    fn drop(&mut self) {
        // It holds no data, so it can simply be killed.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn program() -> Option<PathBuf> {
    if let Some(chosen) = std::env::var_os("WHIZBANG_PGBOUNCER") {
        return Some(chosen.into());
    }

    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path)
        .chain([PathBuf::from("/usr/sbin")])
        .map(|folder| folder.join("pgbouncer"))
        .find(|file| file.is_file())
}
