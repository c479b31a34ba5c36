//! Finding the server and securing the connection, tested with real certificates, a standby and a
//! redirected host name.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;
use whizbang::testing::server::{ListenMode, LocalServer, OwnedServer, ServerSpec};

use crate::support::command::{Output, Whizbang};
use crate::support::screens::Screens;

/// An X.509 version 1 certificate (no extensions), as older OpenSSL creates by default, and its
/// key.
const VERSION_1: &str = include_str!("../../fixtures/certificates/version_1.pem");

struct PrivateServer {
    server: OwnedServer,
    folder: TempDir,
}

impl PrivateServer {
    fn start(folder: TempDir) -> Self {
        let spec = ServerSpec {
            dir: folder.path().to_path_buf(),
            listen: ListenMode::SocketAndTcp(0),
            settings: Vec::new(),
            is_durable: false,
        };

        Self {
            server: LocalServer::start(&spec).unwrap().stop_when_dropped(),
            folder,
        }
    }

    fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    fn query(&self, sql: &str) -> String {
        let output = Command::new(self.server.psql_path())
            .args([&self.server.url("postgres"), "-XAtc", sql])
            .output();
        let output = output.unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Reloads settings and certificates, and waits until a new session sees them.
    fn reload(&self) {
        let loaded = || self.query("SELECT pg_conf_load_time()");
        let before = loaded();
        self.query("SELECT pg_reload_conf()");
        while loaded() == before {}
    }

    /// Makes the server present this certificate.
    fn use_certificate(&self, certificate: &str, key: &str) {
        let owner = fs::metadata(self.data()).unwrap();
        for (name, text) in [("server.crt", certificate), ("server.key", key)] {
            let path = self.data().join(name);
            fs::write(&path, text).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
            chown(&path, Some(owner.uid()), Some(owner.gid())).unwrap();
        }

        self.query("ALTER SYSTEM SET ssl = on");
        self.reload();
    }

    /// Runs `doctor` against the host `name`, which is redirected to this server's address.
    fn doctor(&self, name: &str, parameters: &str) -> Output {
        let password = self.server.password().unwrap();
        let port = self.server.port();
        let url = format!(
            "postgresql://postgres:{password}@{name}:{port}/postgres\
             ?hostaddr=127.0.0.1&{parameters}"
        );
        doctor(&url)
    }
}

fn doctor(url: &str) -> Output {
    Whizbang::without_database()
        .env("DATABASE_URL", url)
        .args(["doctor", "-o", "json"])
        .run()
}

/// The result of one `doctor` check.
fn finding_text(output: Output, check: &str) -> String {
    let report = output.expect_status(0).json();
    let finding = report["data"]
        .as_array()
        .unwrap()
        .iter()
        .find(|finding| finding["check"] == check)
        .unwrap();
    finding["finding"].as_str().unwrap().to_owned()
}

fn run_shell(folder: &Path, command: &str) -> String {
    let output = Command::new("sh")
        .args(["-ec", command])
        .current_dir(folder)
        .output()
        .unwrap();
    assert!(output.status.success(), "{command}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// The backquoted parts of a text, in order.
fn backquoted_parts(text: &str) -> Vec<&str> {
    text.split('`').skip(1).step_by(2).collect()
}

#[suite::test(full)]
fn tls_verifies_the_host_name_and_the_advice_fixes_a_bad_certificate() {
    let mut screens = Screens::new();
    let server = PrivateServer::start(tempfile::tempdir().unwrap());
    server.use_certificate(VERSION_1, VERSION_1);

    // The parameters are in the environment, so the label has to tell the screens apart.
    let mut add_screen = |output: &Output, label: &str, text: &str| {
        let port = format!(":{}", server.server.port());
        screens.add_part(output, label, text.replace(&port, ":[port]"));
    };
    let connection = |output: &Output| finding_text(output.clone(), "connection");

    let output = server
        .doctor("db.example", "sslmode=require")
        .expect_status(8);
    add_screen(&output, "a certificate of version 1", &output.stderr);

    // Run the advice as printed, except that psql is pointed at this server.
    let advice = output.stderr.replace('\n', " ");
    let remedy = backquoted_parts(&advice)
        .into_iter()
        .find(|command| command.starts_with("openssl"))
        .unwrap()
        .to_owned();
    run_shell(&server.data(), &remedy);
    server.reload();

    let trusted = server.data().join("server.crt");
    let roots = format!("sslrootcert={}", trusted.display());
    let output = server.doctor("db.example", "sslmode=require");
    add_screen(&output, "without a root certificate", &connection(&output));

    for mode in ["verify-ca", "verify-full", "require"] {
        let output = server.doctor("db.example", &format!("sslmode={mode}&{roots}"));
        add_screen(&output, mode, &connection(&output));

        let output = server
            .doctor("other.example", &format!("sslmode={mode}&{roots}"))
            .expect_status(8);
        add_screen(
            &output,
            &format!("{mode} with another name"),
            &output.stderr,
        );
    }

    // The parameters that a managed service hands out, and the replacement that we suggest.
    let service = "sslmode=require&channel_binding=require";
    let output = server.doctor("db.example", service).expect_status(78);
    let advice = output.stderr.replace('\n', " ");
    let better = *backquoted_parts(&advice).first().unwrap();
    let url = format!(
        "postgresql://postgres:{}@db.example:{}/postgres?hostaddr=127.0.0.1&{better}",
        server.server.password().unwrap(),
        server.server.port()
    );
    let program = Whizbang::without_database()
        .env("DATABASE_URL", url)
        .env("SSL_CERT_FILE", trusted);
    let output = program.args(["doctor", "-o", "json"]).run();
    add_screen(&output, "as advised", &connection(&output));
}

#[suite::test]
fn npgsqls_verify_ca_accepts_any_name_but_only_from_its_own_authority() {
    let server = PrivateServer::start(tempfile::tempdir().unwrap());
    let certificates = tempfile::tempdir().unwrap();
    let path = |name: &str| certificates.path().join(name);
    for name in ["server", "other"] {
        let create = format!(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} \
             -addext 'subjectAltName=DNS:*.db.example' \
             -addext basicConstraints=critical,CA:FALSE -keyout {name}.key -out {name}.crt"
        );
        run_shell(certificates.path(), &create);
    }
    let read = |name| fs::read_to_string(path(name)).unwrap();
    server.use_certificate(&read("server.crt"), &read("server.key"));

    let doctor = |parameters: &str, root: &str| {
        let string = format!(
            "Host=127.0.0.1;Port={};Username=postgres;Password={};Root Certificate={};{parameters}",
            server.server.port(),
            server.server.password().unwrap(),
            path(root).display()
        );
        // The system trusts the server's certificate, as it would one that anybody can buy.
        Whizbang::without_database()
            .env("DATABASE_URL", string)
            .env("SSL_CERT_FILE", path("server.crt"))
            .args(["doctor", "-o", "json"])
            .run()
    };

    let verified = finding_text(doctor("SSL Mode=VerifyCA", "server.crt"), "connection");
    assert!(verified.contains("but not by its name"), "{verified}");
    doctor("SSL Mode=VerifyCA", "other.crt").expect_status(8);
    doctor("SSL Mode=VerifyFull", "server.crt").expect_status(8);

    let trusting = "SSL Mode=Require;Trust Server Certificate=true";
    let unverified = finding_text(doctor(trusting, "other.crt"), "connection");
    assert!(unverified.contains("is not verified"), "{unverified}");
    doctor(
        "SSL Mode=VerifyFull;Trust Server Certificate=true",
        "other.crt",
    )
    .expect_status(8);
}

#[suite::test(full)]
fn the_first_suitable_server_is_used() {
    let mut screens = Screens::new();
    let mut primary = PrivateServer::start(tempfile::tempdir().unwrap());
    let copy = tempfile::tempdir().unwrap();
    drop(primary.server);

    run_shell(
        copy.path(),
        &format!(
            "cp -a {}/. . && cp -a data/PG_VERSION data/standby.signal",
            primary.folder.path().display()
        ),
    );

    primary = PrivateServer::start(primary.folder);
    let standby = PrivateServer::start(copy);
    let standby_port = standby.server.port();
    let primary_port = primary.server.port();

    // Nothing listens at port 1.
    let servers = format!("127.0.0.1:1,127.0.0.1:{standby_port},127.0.0.1:{primary_port}");
    let password = primary.server.password().unwrap();
    let doctor_with = |wanted: &str| {
        doctor(&format!(
            "postgresql://postgres:{password}@{servers}/postgres?target_session_attrs={wanted}"
        ))
    };

    for (wanted, port) in [
        ("any", standby_port),
        ("read-write", primary_port),
        ("read-only", standby_port),
        ("primary", primary_port),
        ("standby", standby_port),
        ("prefer-standby", standby_port),
    ] {
        let connection = finding_text(doctor_with(wanted), "connection");
        assert!(
            connection.contains(&format!("127.0.0.1:{port}/postgres")),
            "{wanted}: {connection}"
        );
    }

    drop(standby);
    assert!(
        finding_text(doctor_with("prefer-standby"), "connection")
            .contains(&format!("127.0.0.1:{primary_port}/"))
    );

    let output = doctor_with("standby").expect_status(8);
    screens.add(&output);
    assert!(!output.stderr.contains(password));
}

#[suite::test]
fn services_passwords_and_dotnet_connection_strings_work() {
    let mut screens = Screens::new();
    let server = PrivateServer::start(tempfile::tempdir().unwrap());
    let password = server.server.password().unwrap();
    let port = server.server.port();
    server.query("CREATE ROLE ann LOGIN PASSWORD 'a@b#c;d'");

    let program = || Whizbang::without_database().args(["doctor", "-o", "json"]);

    let with_files = program().env("PGSERVICE", "shop");
    let service = format!("[shop]\nhost=localhost\nport={port}\nuser=postgres\ndbname=postgres\n");
    fs::write(with_files.home().join(".pg_service.conf"), service).unwrap();

    let passwords = with_files.home().join(".pgpass");
    fs::write(
        &passwords,
        format!("localhost:{port}:*:postgres:{password}\n"),
    )
    .unwrap();
    fs::set_permissions(&passwords, fs::Permissions::from_mode(0o600)).unwrap();
    assert!(
        finding_text(with_files.run(), "connection")
            .contains(&format!("postgres@localhost:{port}/postgres"))
    );

    for string in [
        format!(
            "\"Host=127.0.0.1;Port={port};Username=ann;Password='a@b#c;d';Database=postgres;\
             Pooling=true\"\n"
        ),
        format!("postgresql://ann:a@b#c;d@127.0.0.1:{port}/postgres"),
        format!("jdbc:postgresql://127.0.0.1:{port}/postgres?user=ann&password=a%40b%23c%3Bd"),
    ] {
        let output = program().env("WHIZBANG_DATABASE_URL", &string).run();
        assert!(
            finding_text(output, "connection").contains("ann@127.0.0.1"),
            "{string}"
        );
    }

    // A later part of the password may look like anything.
    let broken =
        format!("Host=127.0.0.1;Port={port};Username=ann;Password=a@b#c;d;Database=postgres");
    let output = program()
        .env("WHIZBANG_DATABASE_URL", broken)
        .run()
        .expect_status(78);
    assert!(!output.stderr.contains("b#c"), "{}", output.stderr);
    screens.add(&output);
}
