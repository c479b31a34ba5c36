//! Runs PgBouncer in transaction mode in front of the test server.
//!
//! `cargo test` must pass with PostgreSQL alone, so tests that use this can't be in the quick tier.

use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use tempfile::TempDir;
use url::Url;
use whizbang::testing::packages::Package;
use whizbang::testing::server::ServerAccount;

use super::cluster::find_or_install;
use super::database::TestDatabase;

/// A running pooler. Stopped when dropped.
pub struct Pooler {
    child: Child,
    dir: TempDir,
    url: String,
}

impl Pooler {
    /// Starts PgBouncer in front of the server of `db`. All clients share two server connections,
    /// so a client's next transaction may get another client's session. The other settings are the
    /// defaults, so a client that sends unknown startup parameters is refused.
    pub fn new(db: &TestDatabase) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let account = ServerAccount::for_server().unwrap();
        account.create_private_dir(dir.path()).unwrap();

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
        let path = dir.path().display();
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
        let file = dir.path().join("pgbouncer.ini");
        std::fs::write(&file, settings).unwrap();
        account.take_ownership(&file).unwrap();

        let program = find_or_install(&[Package::Pooler], || Ok(find_pgbouncer()))
            .unwrap_or_else(|error| panic!("{error}; {}", error.hints().join("; ")));
        let mut command = Command::new(program);
        command
            .arg(&file)
            .env_clear()
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());

        account.apply_to(&mut command);
        let child = command.current_dir(dir.path()).spawn().unwrap();
        let url = format!(
            "postgresql://{user}@127.0.0.1:{port}/{}?sslmode=disable",
            db.name()
        );
        let mut pooler = Self { child, dir, url };
        let deadline = Instant::now() + Duration::from_secs(20);

        while TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            let exit_status = pooler.child.try_wait().unwrap();
            assert!(
                exit_status.is_none() && Instant::now() < deadline,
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
        std::fs::read_to_string(self.dir.path().join("pooler.log")).unwrap_or_default()
    }
}

impl Drop for Pooler {
    fn drop(&mut self) {
        // It holds no data, so it can simply be killed.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn find_pgbouncer() -> Option<PathBuf> {
    if let Some(configured) = std::env::var_os("WHIZBANG_PGBOUNCER") {
        return Some(configured.into());
    }

    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path)
        .chain([PathBuf::from("/usr/sbin")])
        .map(|dir| dir.join("pgbouncer"))
        .find(|file| file.is_file())
}
