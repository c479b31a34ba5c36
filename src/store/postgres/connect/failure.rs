//! Explains to the user why a connection could not be opened.
//!
//! The server's messages may be shown, because they name users, databases and hosts, but never
//! contain a password.

use std::io::ErrorKind;
use std::net::IpAddr;
use std::time::Duration;

use sqlx::Error as SqlxError;
use sqlx::postgres::PgDatabaseError;

use crate::error::{Error, ExitStatus};
use crate::invocation::suggest::quote;
use crate::platform::environment::PASSWORD_FILE;
use crate::settings::{
    ConnectTarget, Host, HostNameCheck, Origin, ServerEndpoint, Sourced, SslMode, WantedServer,
};

// The SQLSTATEs with which a server refuses a connection.
const INVALID_PASSWORD: &str = "28P01";
const INVALID_AUTHORIZATION: &str = "28000";
const UNKNOWN_DATABASE: &str = "3D000";
const TOO_MANY_CONNECTIONS: &str = "53300";
const ADMIN_SHUTDOWN: &str = "57P01";
const CRASH_SHUTDOWN: &str = "57P02";
const CANNOT_CONNECT_NOW: &str = "57P03";
const INSUFFICIENT_PRIVILEGE: &str = "42501";
const UNDEFINED_OBJECT: &str = "42704";
const OBJECT_NOT_READY: &str = "55000";
const PROTOCOL_VIOLATION: &str = "08P01";

/// Whether other servers would fail in the same way, because the login or the settings are at
/// fault. This is not the case for a server that is starting or shutting down.
pub(super) fn affects_all_servers(cause: &SqlxError) -> bool {
    match cause {
        SqlxError::Database(error) => error.code().as_deref() != Some(CANNOT_CONNECT_NOW),
        SqlxError::Io(error) => error.kind() == ErrorKind::InvalidData,
        SqlxError::Tls(_) | SqlxError::Configuration(_) => true,
        _ => false,
    }
}

/// Builds the error for a server that did not respond in time.
pub(super) fn no_response(target: &ConnectTarget, timeout: Duration) -> Error {
    let timeout = humantime::format_duration(timeout);
    unavailable(target, &format!("no response within {timeout}"))
        .hint("check the host, and whether a firewall is dropping the connection")
        .hint("if the server is slow, raise --connect-timeout")
}

pub(super) fn unknown_host(target: &ConnectTarget, cause: std::io::Error) -> Error {
    unavailable(target, "the host name could not be resolved")
        .because(cause)
        .hint(format!(
            "check the host, which came from {}",
            target.server.host.origin
        ))
}

/// Builds the error for a server that does not match `target_session_attrs`.
pub(super) fn wrong_role(
    target: &ConnectTarget,
    role: &str,
    wanted: &Sourced<WantedServer>,
) -> Error {
    let problem = format!(
        "the server {role}, which doesn't match target_session_attrs={}",
        wanted.value
    );
    unavailable(target, &problem).hint(format!(
        "list the other servers too, or change target_session_attrs, which came from {}",
        wanted.origin
    ))
}

/// Combines the failures of all servers into one error.
pub(super) fn combine(mut failures: Vec<Error>) -> Error {
    if failures.len() <= 1 {
        return failures
            .pop()
            .unwrap_or_else(|| Error::bug("no server was tried"));
    }

    let mut hints: Vec<&String> = Vec::new();
    for hint in failures.iter().flat_map(Error::hints) {
        if !hints.contains(&hint) {
            hints.push(hint);
        }
    }

    let messages: Vec<_> = failures.iter().map(Error::message_with_causes).collect();
    let mut error = Error::new(ExitStatus::Unavailable, messages.join("; "));
    if failures.iter().any(Error::is_login_refused) {
        error = error.with_refused_login();
    }
    hints.into_iter().fold(error, Error::hint)
}

fn unavailable(target: &ConnectTarget, problem: &str) -> Error {
    Error::new(
        ExitStatus::Unavailable,
        format!("cannot connect to {target}: {problem}"),
    )
}

/// Converts a connection failure into an error with a hint. Its message names the target, and its
/// cause is the server's or the system's own message.
pub(super) fn explain(target: &ConnectTarget, cause: SqlxError) -> Error {
    let explained = match &cause {
        SqlxError::Database(error) => match error.try_downcast_ref::<PgDatabaseError>() {
            Some(error) => explain_server_error(target, error.code(), error.message()),
            None => explanation("the server refused the connection"),
        },
        SqlxError::Io(error) => explain_io_error(target, error),
        SqlxError::Tls(error) => explain_tls_error(target, &error.to_string()),
        // The cause is omitted, because it quotes a character of the password.
        SqlxError::Configuration(error) if error.to_string().contains("saslprep") => {
            return Error::config(format!(
                "cannot connect to {target}: the password contains a character that is not allowed \
                 for login"
            ))
            .hint("check that the password was copied correctly, or change it with ALTER ROLE");
        }
        // The certificate or key files are invalid.
        SqlxError::Configuration(_) => {
            return Error::config(format!(
                "cannot connect to {target}: sslcert, sslkey or sslrootcert is not usable"
            ))
            .because(cause)
            .hint("check that the files are in PEM format and that the key has no passphrase");
        }
        SqlxError::Protocol(_) => explanation(
            "the server is not PostgreSQL, or it requires an unsupported authentication method",
        )
        .hint(
            "check the port; supported methods are password (SCRAM, MD5, cleartext), certificate, \
             peer and trust",
        ),
        _ => explanation("the connection failed"),
    };

    let error = unavailable(target, &explained.problem);
    let error = explained.hints.into_iter().fold(error, Error::hint);

    // Keep only the inner error, because the outer one repeats its text.
    match cause {
        SqlxError::Database(cause) => {
            let error = error.because(anyhow::Error::msg(cause.message().to_owned()));
            // A pooler has no special code for a wrong password.
            let is_refused = matches!(
                cause.code().as_deref(),
                Some(INVALID_PASSWORD | INVALID_AUTHORIZATION)
            ) || cause.message().contains("authentication failed");
            if is_refused {
                error.with_refused_login()
            } else {
                error
            }
        }
        SqlxError::Io(cause) => error.because(cause),
        SqlxError::Tls(cause) => error.because(anyhow::Error::from_boxed(cause)),
        cause => error.because(cause),
    }
}

/// The end of the error message, and its hints.
#[derive(Debug)]
struct Explanation {
    problem: String,
    hints: Vec<String>,
}

impl Explanation {
    fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }
}

fn explanation(problem: impl Into<String>) -> Explanation {
    Explanation {
        problem: problem.into(),
        hints: Vec::new(),
    }
}

fn explain_server_error(target: &ConnectTarget, sqlstate: &str, message: &str) -> Explanation {
    let user = &target.user;
    match sqlstate {
        INVALID_PASSWORD => wrong_password(target),
        // A missing role, a wrong peer and pg_hba.conf share one code, so match on the message.
        // That only works if the server's locale is English.
        _ if message.contains("pg_hba.conf") => rejected_by_hba(target),
        INVALID_AUTHORIZATION if message.contains("client certificate") => {
            explanation("the server requires a client certificate")
                .hint("set sslcert and sslkey to the certificate and its private key")
        }
        // The first letter is left out so that either case matches.
        INVALID_AUTHORIZATION if message.contains("eer authentication") => explanation(format!(
            "user {} does not match the current OS user (peer authentication)",
            user.value
        ))
        .hint("run as that user, or connect over TCP with a password"),
        INVALID_AUTHORIZATION => {
            explanation(format!("user {} is not allowed to log in", user.value))
                .hint(format!("check the user, which came from {}", user.origin))
        }
        UNKNOWN_DATABASE => {
            // These are the words of an English server, so that its message isn't repeated.
            let Sourced { value, origin } = &target.database;
            explanation(format!("database \"{value}\" does not exist"))
                .hint(format!("check the database, which came from {origin}"))
        }
        TOO_MANY_CONNECTIONS => explanation("the server has no free connections")
            .hint("try again, close idle sessions, or connect through the pooler"),
        CANNOT_CONNECT_NOW if message.contains("shutting down") => {
            explanation("the server is shutting down").hint("try again when it is back")
        }
        CANNOT_CONNECT_NOW => explanation("the server is starting up or recovering")
            .hint("try again in a few seconds"),
        ADMIN_SHUTDOWN | CRASH_SHUTDOWN => {
            explanation("the server ended the session").hint("try again when it is back")
        }
        INSUFFICIENT_PRIVILEGE => explanation(format!(
            "user {} is not allowed to connect to database {}",
            user.value, target.database.value
        ))
        .hint("ask for GRANT CONNECT ON DATABASE"),
        OBJECT_NOT_READY => explanation("the database does not accept connections")
            .hint("check that it is not a template"),
        // PgBouncer uses this code for all of its refusals.
        PROTOCOL_VIOLATION => explain_pooler_error(target, message),
        code if code.starts_with("22") || code == UNDEFINED_OBJECT => {
            explanation("the server rejected a session setting")
                .hint("check `options` in the URL and PGOPTIONS")
        }
        _ => explanation("the server refused the connection"),
    }
}

fn rejected_by_hba(target: &ConnectTarget) -> Explanation {
    let hint = match (target.effective_sslmode(), &target.server.host.value) {
        (SslMode::Disable, Host::Tcp(_)) => {
            "try sslmode=require, or ask a DBA to add an entry for this user, database and address"
        }
        _ => "ask a DBA to add an entry for this user, database and address",
    };
    explanation("the server's pg_hba.conf does not allow this login").hint(hint)
}

fn explain_pooler_error(target: &ConnectTarget, message: &str) -> Explanation {
    if message.contains("no such database") {
        let origin = &target.database.origin;
        explanation("the pooler does not recognize the database")
            .hint(format!("check the database, which came from {origin}"))
    } else if message.contains("no such user") || message.contains("password authentication failed")
    {
        wrong_password(target)
    } else if message.contains("startup parameter") {
        explanation("the pooler rejected a session setting")
            .hint("remove `options` from the URL and PGOPTIONS, or connect to the server directly")
    } else if message.contains("too many connections") || message.contains("no more connections") {
        explanation("the pooler has no free connections")
            .hint("try again, or connect to the server directly")
    } else {
        explanation("the server refused the connection")
    }
}

fn wrong_password(target: &ConnectTarget) -> Explanation {
    let user = &target.user.value;
    if let Some(password) = &target.server.password {
        let origin = &password.origin;
        return explanation(format!("authentication failed for user {user}")).hint(format!(
            "check the user and the password, which came from {origin}"
        ));
    }

    let advice = match target.database.origin {
        Origin::Demo => "put it in the URL",
        _ => "set PGPASSWORD",
    };
    let mut explained = explanation(format!("user {user} needs a password, but none was found"))
        .hint(format!("{advice}, or add a line to {PASSWORD_FILE}"));
    for note in &target.notes {
        if note.contains("password file") {
            explained = explained.hint(format!("note that {note}"));
        }
    }
    explained
}

fn explain_io_error(target: &ConnectTarget, error: &std::io::Error) -> Explanation {
    let host = &target.server.host;
    let host_hint = || match (&host.origin, &target.server.port.origin) {
        (Origin::Default, Origin::Default) => {
            "no database was specified; use --database-url, --profile or WHIZBANG_DATABASE_URL"
                .to_owned()
        }
        (host, port) if host == port => format!("check the host and port, which came from {host}"),
        (host, port) => format!("check the host and port, which came from {host} and {port}"),
    };

    match (error.kind(), &host.value) {
        (ErrorKind::InvalidData, _) => explain_tls_error(target, &error.to_string()),
        (ErrorKind::NotFound, Host::Socket(dir)) => {
            explanation(format!("there is no socket in {}", dir.display())).hint(host_hint())
        }
        (ErrorKind::PermissionDenied, Host::Socket(_)) => {
            explanation("permission denied for the socket")
                .hint("run as a user with access to it, or connect over TCP")
        }
        (ErrorKind::ConnectionRefused, _) => explanation("nothing is listening at that address")
            .hint(host_hint())
            .hint("check that the server is running"),
        (ErrorKind::TimedOut, _) => explanation("the connection timed out").hint(host_hint()),
        (
            ErrorKind::HostUnreachable | ErrorKind::NetworkUnreachable | ErrorKind::NetworkDown,
            _,
        ) => explanation("the host cannot be reached")
            .hint("check your network, VPN and the host name"),
        (
            ErrorKind::ConnectionReset
            | ErrorKind::ConnectionAborted
            | ErrorKind::UnexpectedEof
            | ErrorKind::BrokenPipe,
            _,
        ) => explanation("the connection was closed during login")
            .hint("check that PostgreSQL is listening at that address, and check its log"),
        _ => explanation("the connection failed").hint(host_hint()),
    }
}

/// Adds hints on how the server's administrator can create a verifiable certificate.
fn with_certificate_hints(target: &ConnectTarget, explained: Explanation) -> Explanation {
    let name = match &target.server.host.value {
        Host::Tcp(name) => name.clone(),
        Host::Socket(_) => "localhost".to_owned(),
    };
    let kind = if name.parse::<IpAddr>().is_ok() {
        "IP"
    } else {
        "DNS"
    };

    explained
        .hint(format!(
            "create a new certificate in the server's data directory: `openssl req -x509 -key \
             server.key -days 3650 -subj {} -addext {} -addext basicConstraints=critical,CA:FALSE \
             -out server.crt`, and `psql -c 'SELECT pg_reload_conf()'`",
            quote(&format!("/CN={name}")),
            quote(&format!("subjectAltName={kind}:{name}")),
        ))
        .hint(
            "to sign it with your own CA, add `-CA root.crt -CAkey root.key`; otherwise use \
             server.crt as sslrootcert",
        )
}

pub(super) fn is_name_mismatch(message: &str) -> bool {
    message.contains("not valid for name") || message.contains("NotValidForName")
}

fn explain_tls_error(target: &ConnectTarget, message: &str) -> Explanation {
    let mode = target.effective_sslmode();
    if message.contains("does not support TLS") {
        return explanation(format!(
            "the server doesn't support TLS, which is required by sslmode {mode}"
        ))
        .hint("enable TLS on the server; a weaker sslmode would send everything unencrypted");
    }

    if message.contains("UnsupportedCertVersion") {
        let ServerEndpoint { host, port, .. } = &target.server;
        let tunnel = format!(
            "ssh -N -L 6543:localhost:{} {}",
            port.value,
            quote(&host.value.to_string())
        );
        let explained =
            explanation("the server has an X.509 version 1 certificate, which is not supported");

        return with_certificate_hints(target, explained).hint(format!(
            "until then, use an encrypted SSH tunnel: run `{tunnel}` in another terminal and \
             connect to localhost, port 6543, with sslmode=disable"
        ));
    }

    if message.contains("CaUsedAsEndEntity") {
        let explained = explanation(
            "the server presented a CA certificate, which is not valid as a server certificate",
        );
        return with_certificate_hints(target, explained);
    }

    if message.contains("UnknownIssuer") {
        return explanation("the server's certificate is not signed by a trusted authority")
            .hint("set sslrootcert to the certificate of the CA that signed it");
    }

    if is_name_mismatch(message) && target.host_name_check != HostNameCheck::Required {
        return explanation(
            "the server's certificate has no subject alternative name, or is not signed by \
             sslrootcert",
        )
        .hint(
            "to encrypt without verifying the server, override the parameters `SSL Mode=Require` \
             and `Trust Server Certificate=true`",
        );
    }

    if is_name_mismatch(message) {
        let explained = explanation(format!(
            "the server's certificate is not valid for {}",
            target.server.host.value
        ))
        .hint(
            "use the host name from the certificate; if it resolves to another address, also set \
             hostaddr",
        );

        return with_certificate_hints(target, explained);
    }

    // The first letter is left out so that either case matches.
    if message.contains("xpired") || message.contains("NotValidYet") {
        return explanation("the server's certificate has expired or is not yet valid")
            .hint("renew it, or check this machine's clock");
    }

    explanation("the TLS handshake failed")
        .hint("check the certificates on both sides and the server's log")
}
