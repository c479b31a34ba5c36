//! The server and its databases.

use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;
use whizbang::testing::server::{ListenMode, LocalServer, OwnedServer, ServerSpec};
use whizbang::testing::whizbang_schema;

use super::real_schema::{self, DUMP};

const SCHEMA: &str = "orders";

/// A running server. Fields are dropped in this order: the server before its folders.
pub struct Bench {
    server: OwnedServer,
    tls: bool,
    home: TempDir,
    _folders: [TempDir; 2],
}

pub struct Database {
    pub name: String,
    /// `c`, `d`, `s`, `e` or `real`.
    pub era: &'static str,
    /// Whether it has the table `wh_receptor_processing`, which newer releases lack.
    pub tracks_receptors: bool,
    /// A message that blocks its stream.
    pub message: String,
    /// The stream that `message` blocks.
    pub stream: String,
}

impl Bench {
    /// Starts the server, with TLS if a certificate can be created. It uses default settings,
    /// except that autovacuum is off and nothing is synced to disk unless `durable` is set.
    pub fn start(durable: bool) -> Self {
        let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        let mut settings = vec![
            ("autovacuum".to_owned(), "off".to_owned()),
            ("max_wal_size".to_owned(), "8GB".to_owned()),
        ];
        let certificate = super::tls::certificate(folders[1].path());
        let tls = certificate.is_some();

        if let Some((certificate, key)) = certificate {
            let file = |path: PathBuf| path.to_str().unwrap().to_owned();
            settings.push(("ssl".to_owned(), "on".to_owned()));
            settings.push(("ssl_cert_file".to_owned(), file(certificate)));
            settings.push(("ssl_key_file".to_owned(), file(key)));
        }

        let spec = ServerSpec {
            dir: folders[0].path().to_path_buf(),
            listen: ListenMode::SocketAndTcp(0),
            settings,
            is_durable: durable,
        };
        let server = LocalServer::start(&spec).unwrap().stop_when_dropped();

        Self {
            server,
            tls,
            home: tempfile::tempdir().unwrap(),
            _folders: folders,
        }
    }

    pub fn tls(&self) -> bool {
        self.tls
    }

    /// A command isolated from this machine's environment.
    pub fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = Command::new(program);
        command
            .env_clear()
            .env("HOME", self.home.path())
            .env("PATH", "/usr/bin:/bin")
            .env("LANG", "C.UTF-8");
        command
    }

    /// psql on a database, with nothing but the answer.
    pub fn psql(&self, url: &str) -> Command {
        let mut command = self.command(self.server.psql_path());
        command
            .args(["-X", "-q", "-d", url])
            .env("PGOPTIONS", Self::pgoptions());
        command
    }

    /// The schema of the service, as psql takes it.
    pub fn pgoptions() -> String {
        match &*DUMP {
            Some(dump) => format!("-c search_path={SCHEMA},{}", dump.schema),
            None => format!("-c search_path={SCHEMA}"),
        }
    }

    pub fn whizbang(&self, url: &str) -> Command {
        let mut command = self.command(env!("CARGO_BIN_EXE_whizbang"));
        command.env("WHIZBANG_DATABASE_URL", url);
        command
    }

    pub fn socket_url(&self, database: &Database) -> String {
        self.url(&database.name)
    }

    pub fn tls_url(&self, database: &Database) -> String {
        self.server
            .tcp_url(&database.name)
            .unwrap()
            .replace("sslmode=prefer", "sslmode=require")
    }

    /// A database of `era` with `rows` outbox rows.
    pub fn fill(&self, era: &'static str, rows: u64) -> Database {
        let name = format!("era_{era}_{rows}");
        self.create(
            era,
            &name,
            "benches/sql/data.sql",
            &format!("SET bench.rows = {rows}"),
        );

        let subject = self.query(&name, include_str!("../sql/subject.sql"));
        let (message, stream) = subject.split_once(' ').unwrap();
        let receptors = self.query(&name, "SELECT to_regclass('wh_receptor_processing')");
        Database {
            name,
            era,
            tracks_receptors: !receptors.is_empty(),
            message: message.to_owned(),
            stream: stream.to_owned(),
        }
    }

    /// Creates a database of `era` and fills it from the script `data`, scaled by `size`.
    pub fn create(&self, era: &str, name: &str, data: &str, size: &str) {
        match &*DUMP {
            Some(dump) if era == real_schema::ERA => self.restore(&dump.path, name, data, size),
            _ => self.create_without_analyzing(era, name, data, size),
        }
        self.run(name, &[("-c", "VACUUM ANALYZE"), ("-c", "CHECKPOINT")]);
    }

    /// Creates a database from the dump of a real service, and fills it from the script `data`.
    fn restore(&self, dump: &str, name: &str, data: &str, size: &str) {
        let create = format!("CREATE DATABASE {name} TEMPLATE template0");
        self.run("postgres", &[("-c", &create)]);
        // The dump creates its schema, even if that is `public`.
        self.run(name, &[("-c", "DROP SCHEMA public"), ("-f", dump)]);

        let root = env!("CARGO_MANIFEST_DIR");
        let seed = format!("{root}/tests/fixtures/real_schema_seed.sql");
        let data = format!("{root}/{data}");
        self.run(name, &[("-f", &seed), ("-c", size), ("-f", &data)]);

        let mut migrate = self.whizbang(&self.url(name));
        migrate.args(["migrate", "run", "--yes", "--actor=bench", "--reason=bench"]);
        super::measure::time(&mut migrate).unwrap();
    }

    /// Like [`create`](Self::create), but keeps the statistics that the script leaves.
    pub fn create_without_analyzing(&self, era: &str, name: &str, data: &str, size: &str) {
        self.run(
            "postgres",
            &[("-c", &format!("CREATE DATABASE {name} TEMPLATE template0"))],
        );

        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        self.run(
            name,
            &[
                ("-c", &format!("CREATE SCHEMA {SCHEMA}")),
                ("-c", "CREATE SCHEMA whizbang_operator"),
            ],
        );

        for (file, _) in whizbang_schema::FILES {
            let file = root.join("migrations/whizbang").join(file);
            self.run(name, &[("-f", file.to_str().unwrap())]);
        }

        // Each of these turns the schema before it into an older one.
        let older_releases = [
            "src/demo/sql/release_0.4521.sql",
            "tests/fixtures/releases/0.2624.sql",
            "tests/fixtures/releases/0.2603.sql",
            "tests/fixtures/releases/0.1024.sql",
        ];
        let additions: &[&str] = match era {
            "c" => &older_releases,
            "d" => &older_releases[..3],
            "s" => &older_releases[..1],
            _ => &[],
        };
        for file in additions {
            self.run(name, &[("-f", root.join(file).to_str().unwrap())]);
        }

        let operator = files(&root.join("migrations/operator"));
        for file in operator {
            self.run(
                name,
                &[
                    ("-c", "SET search_path = whizbang_operator"),
                    ("-f", file.to_str().unwrap()),
                ],
            );
        }

        let data = root.join(data);
        self.run(name, &[("-c", size), ("-f", data.to_str().unwrap())]);
    }

    /// Replaces the database `to` with a copy of `from`, and flushes pending writes.
    pub fn copy(&self, from: &str, to: &str) {
        self.remove(to);
        self.run(
            "postgres",
            &[
                ("-c", &format!("CREATE DATABASE {to} TEMPLATE {from}")),
                ("-c", "CHECKPOINT"),
            ],
        );
    }

    pub fn remove(&self, name: &str) {
        self.run(
            "postgres",
            &[("-c", &format!("DROP DATABASE IF EXISTS {name}"))],
        );
    }

    /// URL of a database over the Unix socket.
    pub fn url(&self, database: &str) -> String {
        self.server.url(database)
    }

    /// What a statement answers, as psql prints it.
    pub fn query(&self, database: &str, sql: &str) -> String {
        let output = self
            .psql(&self.server.url(database))
            .args(["-At", "-c", sql])
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );

        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    fn run(&self, database: &str, what: &[(&str, &str)]) {
        let mut psql = self.psql(&self.server.url(database));
        psql.args(["-v", "ON_ERROR_STOP=1", "-o", "/dev/null"]);
        psql.args(what.iter().flat_map(|(flag, value)| [flag, value]));

        let output = psql.output().unwrap();
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
    }
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "sql"));
    files.sort();
    files
}
