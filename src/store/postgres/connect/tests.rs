//! Tests against local sockets that imitate a failing server.

use std::error::Error as _;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;
use crate::error::ExitStatus;
use crate::settings::{ConnectionArgs, Env, resolve};

fn target(url: &str) -> ConnectTarget {
    let flags = ConnectionArgs {
        database_url: Some(url.to_owned()),
        ..ConnectionArgs::default()
    };
    resolve(&flags, &Env::empty().with_os_user("ann"))
        .unwrap()
        .target
}

/// Expects connecting to `url` to fail with a hint, and without revealing the password.
async fn expect_connect_error(url: &str, timeout: Duration) -> Error {
    let target = target(url);
    let Err(error) = open(&target, timeout).await else {
        panic!("{url} was opened")
    };
    assert!(
        error
            .to_string()
            .starts_with(&format!("cannot connect to {target}: ")),
        "{error}"
    );
    assert!(!error.hints().is_empty(), "{error}");

    let output = format!(
        "{error} {:?} {:?}",
        error.source().map(ToString::to_string),
        error.hints()
    );
    assert!(!output.contains("s3cret"), "{output}");
    error
}

/// Accepts one connection and replies to its first message. Returns the port.
async fn serve_once(response: Vec<u8>) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut message = [0; 1024];
        let _ = stream.read(&mut message).await.unwrap();
        stream.write_all(&response).await.unwrap();
        // Wait for the client to hang up, so that it can read the response first.
        let _ = stream.read(&mut message).await;
    });
    port
}

fn error_response(sqlstate: &str, message: &str) -> Vec<u8> {
    let mut body = Vec::new();
    for (field, value) in [
        (b'S', "FATAL"),
        (b'V', "FATAL"),
        (b'C', sqlstate),
        (b'M', message),
    ] {
        body.push(field);
        body.extend(value.as_bytes());
        body.push(0);
    }

    body.push(0);
    let mut response = vec![b'E'];
    response.extend(u32::try_from(body.len() + 4).unwrap().to_be_bytes());
    response.extend(body);
    response
}

/// A SQLSTATE, the server's message, and a part of our explanation.
const REFUSALS: [(&str, &str, &str); 14] = [
    (
        "28P01",
        "password authentication failed for user \"ann\"",
        "authentication failed for user ann",
    ),
    (
        "28000",
        "role \"ann\" does not exist",
        "user ann is not allowed to log in",
    ),
    (
        "28000",
        "no pg_hba.conf entry for host \"::1\", user \"ann\"",
        "pg_hba.conf does not allow",
    ),
    (
        "28000",
        "connection requires a valid client certificate",
        "requires a client certificate",
    ),
    (
        "28000",
        "Peer authentication failed for user \"ann\"",
        "the current OS user",
    ),
    (
        "3D000",
        "database \"x\" does not exist",
        "database \"x\" does not exist",
    ),
    (
        "53300",
        "sorry, too many clients already",
        "the server has no free connections",
    ),
    (
        "57P03",
        "the database system is starting up",
        "starting up or recovering",
    ),
    (
        "57P03",
        "the database system is shutting down",
        "is shutting down",
    ),
    (
        "57P01",
        "terminating connection due to administrator command",
        "ended the session",
    ),
    (
        "42501",
        "permission denied for database \"x\"",
        "is not allowed to connect to database x",
    ),
    (
        "08P01",
        "no such database: x",
        "the pooler does not recognize the database",
    ),
    (
        "08P01",
        "unsupported startup parameter: options",
        "the pooler rejected a session setting",
    ),
    (
        "42704",
        "unrecognized configuration parameter \"x\"",
        "the server rejected a session setting",
    ),
];

#[tokio::test]
async fn each_kind_of_refusal_has_its_own_message_and_hint() {
    let mut messages = std::collections::HashSet::new();
    for (sqlstate, message, expected) in REFUSALS {
        let port = serve_once(error_response(sqlstate, message)).await;
        let url = format!("postgres://ann:s3cret@127.0.0.1:{port}/x?sslmode=disable");
        let error = expect_connect_error(&url, Duration::from_secs(5)).await;
        assert_eq!(error.status(), ExitStatus::Unavailable);
        assert!(error.to_string().contains(expected), "{error}");
        assert!(
            error.source().unwrap().to_string().contains(message),
            "the server's words are the cause"
        );
        assert!(
            messages.insert(error.to_string()),
            "the same message for two different refusals: {error}"
        );
    }
}

#[tokio::test]
async fn a_missing_password_is_distinguished_from_a_wrong_one() {
    let port = serve_once(error_response("28P01", "password authentication failed")).await;
    let url = format!("postgres://127.0.0.1:{port}/x?sslmode=disable");
    let error = expect_connect_error(&url, Duration::from_secs(5)).await;
    assert!(
        error
            .to_string()
            .contains("needs a password, but none was found"),
        "{error}"
    );
    assert!(error.hints()[0].contains("~/.pgpass"));
}

#[tokio::test]
async fn unreachable_and_non_postgres_servers_are_explained() {
    let timeout = Duration::from_secs(5);
    let unused_port = TcpListener::bind("127.0.0.1:0")
        .await
        .unwrap()
        .local_addr()
        .unwrap()
        .port();

    let http_port = serve_once(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()).await;
    let no_tls_port = serve_once(b"N".to_vec()).await;
    let silent_port = serve_once(Vec::new()).await;

    for (url, expected) in [
        (
            format!("postgres://127.0.0.1:{unused_port}/x"),
            "nothing is listening at that address",
        ),
        (
            "postgres:///x?host=/nonexistent".to_owned(),
            "there is no socket in /nonexistent",
        ),
        (
            "postgres://no-such-host.invalid/x".to_owned(),
            "name could not be resolved",
        ),
        (
            format!("postgres://127.0.0.1:{http_port}/x"),
            "the server is not PostgreSQL",
        ),
        (
            format!("postgres://127.0.0.1:{no_tls_port}/x?sslmode=require"),
            "doesn't support TLS, which is required by sslmode require",
        ),
    ] {
        let error = expect_connect_error(&url, timeout).await;
        assert_eq!(error.status(), ExitStatus::Unavailable);
        assert!(error.to_string().contains(expected), "{error}");
    }

    let started = std::time::Instant::now();
    let url = format!("postgres://127.0.0.1:{silent_port}/x?sslmode=disable");
    let error = expect_connect_error(&url, Duration::from_millis(200)).await;
    assert!(
        error.to_string().contains("no response within 200ms"),
        "{error}"
    );
    assert!(started.elapsed() < timeout);
}

#[test]
fn sqlx_gets_the_target_and_nothing_else() {
    let target = target(
        "postgres://bob:pw@db:5433/orders?sslmode=allow&options=-c%20search_path%3Da,%5C%20b",
    );
    let options = options(&target);
    assert_eq!(options.get_host(), "db");
    assert_eq!(options.get_port(), 5433);
    assert_eq!(options.get_username(), "bob");
    assert_eq!(options.get_database(), Some("orders"));
    assert_eq!(options.get_application_name(), Some(APPLICATION_NAME));
    assert!(matches!(options.get_ssl_mode(), PgSslMode::Prefer));
    assert_eq!(options.get_options(), Some(r"-c search_path=a,\ b"));

    let debug = format!("{options:?}");
    assert!(debug.contains("statement_cache_capacity: 0"), "{debug}");
    assert!(debug.contains("extra_float_digits: None"), "{debug}");
}

/// Reruns this test in a child process that has the variables which sqlx normally reads.
#[test]
fn pg_environment_variables_are_ignored() {
    const CHILD_VARIABLE: &str = "WHIZBANG_TEST_CHILD";

    if std::env::var_os(CHILD_VARIABLE).is_some() {
        let debug = format!("{:?}", options(&target("postgres://")));
        assert!(!debug.contains("evil"), "{debug}");
        assert!(debug.contains("port: 5432"), "{debug}");
        assert!(debug.contains("ssl_mode: Prefer"), "{debug}");
        return;
    }

    let names = [
        "PGHOST",
        "PGHOSTADDR",
        "PGUSER",
        "PGPASSWORD",
        "PGDATABASE",
        "PGAPPNAME",
        "PGSSLROOTCERT",
    ];

    let output = std::process::Command::new(std::env::current_exe().unwrap())
        .args([
            "--exact",
            "store::postgres::connect::tests::pg_environment_variables_are_ignored",
        ])
        .envs(names.map(|name| (name, "evil")))
        .envs([
            ("PGPORT", "666"),
            ("PGSSLMODE", "verify-full"),
            (CHILD_VARIABLE, "1"),
        ])
        .output()
        .unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{stdout}");
    assert!(stdout.contains("1 passed"), "{stdout}");
}
