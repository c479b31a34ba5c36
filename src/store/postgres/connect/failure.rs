//! Why a connection could not be opened, in words for the user.
//!
//! Knows sqlx's errors and the server's SQLSTATEs. The server's texts name users, databases and hosts, but
//! never hold a password.

use std::io::ErrorKind;
use std::net::IpAddr;
use std::time::Duration;

use sqlx::Error as SqlxError;
use sqlx::postgres::PgDatabaseError;

use crate::domain::printed::quote;
use crate::error::{Error, ExitStatus};
use crate::settings::{ConnectTarget, Host, Origin, Server, Sourced, SslMode, WantedServer};

/// Whether other servers would fail in the same way, because the login or the settings are at fault. This is not the
/// case for a server that is starting or shutting down.
pub(super) fn is_final(cause: &SqlxError) -> bool {
    match cause {
        SqlxError::Database(error) => error.code().as_deref() != Some("57P03"),
        SqlxError::Io(error) => error.kind() == ErrorKind::InvalidData,
        SqlxError::Tls(_) | SqlxError::Configuration(_) => true,
        _ => false,
    }
}

/// The server did not answer in time.
pub(super) fn silent(target: &ConnectTarget, limit: Duration) -> Error {
    let limit = humantime::format_duration(limit);
    unavailable(target, &format!("no answer within {limit}"))
        .hint("check the host, and whether a firewall drops the connection")
        .hint("give a slow server more time with --connect-timeout")
}

pub(super) fn unknown_host(target: &ConnectTarget, cause: std::io::Error) -> Error {
    unavailable(target, "the host's name is not known")
        .because(cause)
        .hint(format!("check the host, which came from {}", target.server.host.origin))
}

/// The server answered, but does not match `target_session_attrs`.
pub(super) fn unwanted(target: &ConnectTarget, standing: &str, wanted: &Sourced<WantedServer>) -> Error {
    unavailable(
        target,
        &format!("the server {standing}, and target_session_attrs={} asks for another", wanted.value),
    )
    .hint(format!(
        "name the other servers as well, or change target_session_attrs, which came from {}",
        wanted.origin
    ))
}

/// Combines the failures of all servers into one error.
pub(super) fn all(failures: Vec<Error>) -> Error {
    let mut failures = failures.into_iter();
    let Some(first) = failures.next() else { return Error::bug("no server was tried") };
    let others: Vec<Error> = failures.collect();
    if others.is_empty() {
        return first;
    }
    let messages: Vec<_> = std::iter::once(&first).chain(&others).map(Error::with_causes).collect();
    let hints = first.hints().iter().chain(others.iter().flat_map(Error::hints));
    let mut shown: Vec<&String> = Vec::new();
    for hint in hints {
        if !shown.contains(&hint) {
            shown.push(hint);
        }
    }
    let error = Error::new(ExitStatus::Unavailable, messages.join("; "));
    shown.into_iter().fold(error, Error::hint)
}

fn unavailable(target: &ConnectTarget, what: &str) -> Error {
    Error::new(ExitStatus::Unavailable, format!("cannot connect to {target}: {what}"))
}

/// Exit code 8, a message that names the target, the server's or system's own words as cause, and a hint.
pub(super) fn explain(target: &ConnectTarget, cause: SqlxError) -> Error {
    let explained = match &cause {
        SqlxError::Database(error) => match error.try_downcast_ref::<PgDatabaseError>() {
            Some(error) => from_server(target, error.code(), error.message()),
            None => explanation("the server refused the connection"),
        },
        SqlxError::Io(error) => from_system(target, error),
        SqlxError::Tls(error) => from_tls(target, &error.to_string()),
        // The cause names a character of the password.
        SqlxError::Configuration(error) if error.to_string().contains("saslprep") => {
            return Error::config(format!(
                "cannot connect to {target}: the password has a character that the login does not allow"
            ))
            .hint("check that the password was copied as it is, or set another with ALTER ROLE");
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
            "the answer is not that of a PostgreSQL server, or of one that asks for a login \
                                        that is not supported",
        )
        .hint(
            "check the port; logins work by password (SCRAM, MD5, clear text), certificate, peer and trust",
        ),
        _ => explanation("the connection failed"),
    };
    let error = unavailable(target, &explained.what);
    let error = explained.hints.into_iter().fold(error, Error::hint);
    // Keep only the inner error, because the outer one repeats its text.
    match cause {
        SqlxError::Database(cause) => error.because(anyhow::Error::msg(cause.message().to_owned())),
        SqlxError::Io(cause) => error.because(cause),
        SqlxError::Tls(cause) => error.because(anyhow::Error::from_boxed(cause)),
        cause => error.because(cause),
    }
}

/// The end of the error message, and its hints.
#[derive(Debug)]
struct Explanation {
    what: String,
    hints: Vec<String>,
}

impl Explanation {
    fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }
}

fn explanation(what: impl Into<String>) -> Explanation {
    Explanation { what: what.into(), hints: Vec::new() }
}

fn from_server(target: &ConnectTarget, sqlstate: &str, message: &str) -> Explanation {
    let user = &target.user;
    match sqlstate {
        "28P01" => wrong_password(target),
        // One code for a missing role, a wrong peer and pg_hba.conf; only the words (of an English server)
        // differ.
        _ if message.contains("pg_hba.conf") => explanation(
            "the server's pg_hba.conf does not admit this login",
        )
        .hint(match (target.effective_sslmode(), &target.server.host.value) {
            (SslMode::Disable, Host::Tcp(_)) => {
                "try sslmode=require, or ask for an entry for this user, database and address"
            }
            _ => "ask for an entry for this user, database and address",
        }),
        "28000" if message.contains("client certificate") => {
            explanation("the server demands a client certificate")
                .hint("let sslcert and sslkey name the certificate and its private key")
        }
        "28000" if message.contains("eer authentication") => explanation(format!(
            "user {} does not belong to the operating system user who runs this",
            user.value
        ))
        .hint("run as that user, or connect by TCP with a password"),
        "28000" => explanation(format!("the server does not let user {} log in", user.value))
            .hint(format!("check the user, which came from {}", user.origin)),
        "3D000" => explanation(format!("database {} does not exist", target.database.value))
            .hint(format!("check the database, which came from {}", target.database.origin)),
        "53300" => explanation("the server has no connection left")
            .hint("try again, close idle sessions, or connect through the pooler"),
        "57P03" if message.contains("shutting down") => {
            explanation("the server is shutting down").hint("try again when it is back")
        }
        "57P03" => explanation("the server is starting up or recovering").hint("try again in a few seconds"),
        "57P01" | "57P02" => explanation("the server ended the session").hint("try again when it is back"),
        "42501" => {
            explanation(format!("user {} may not connect to database {}", user.value, target.database.value))
                .hint("ask for GRANT CONNECT ON DATABASE")
        }
        "55000" => {
            explanation("the database does not accept connections").hint("check that it is not a template")
        }
        // PgBouncer uses this code for all of its refusals.
        "08P01" if message.contains("no such database") => {
            explanation("the pooler does not know the database")
                .hint(format!("check the database, which came from {}", target.database.origin))
        }
        "08P01" if message.contains("no such user") || message.contains("password authentication failed") => {
            wrong_password(target)
        }
        "08P01" if message.contains("startup parameter") => {
            explanation("the pooler refuses a setting of the session")
                .hint("remove `options` from the URL and PGOPTIONS, or connect to the server directly")
        }
        "08P01" if message.contains("too many connections") || message.contains("no more connections") => {
            explanation("the pooler has no connection left")
                .hint("try again, or connect to the server directly")
        }
        code if code.starts_with("22") || code == "42704" => {
            explanation("the server refuses a setting of the session")
                .hint("check `options` of the URL and PGOPTIONS")
        }
        _ => explanation("the server refused the connection"),
    }
}

fn wrong_password(target: &ConnectTarget) -> Explanation {
    let user = &target.user.value;
    match &target.server.password {
        Some(password) => explanation(format!("the login of user {user} failed"))
            .hint(format!("check the user and the password, which came from {}", password.origin)),
        None => target.notes.iter().filter(|note| note.contains("password file")).fold(
            explanation(format!("user {user} needs a password, and none was found"))
                .hint("set PGPASSWORD, or add a line to ~/.pgpass"),
            |explained, note| explained.hint(format!("note that {note}")),
        ),
    }
}

fn from_system(target: &ConnectTarget, error: &std::io::Error) -> Explanation {
    let host = &target.server.host;
    let check_host = || match (&host.origin, &target.server.port.origin) {
        (Origin::Default, Origin::Default) => {
            "name the database with --database-url, --profile or WHIZBANG_DATABASE_URL; none was named"
                .to_owned()
        }
        (host, port) if host == port => format!("check the host and port, which came from {host}"),
        (host, port) => format!("check the host and port, which came from {host} and {port}"),
    };
    match (error.kind(), &host.value) {
        (ErrorKind::InvalidData, _) => from_tls(target, &error.to_string()),
        (ErrorKind::NotFound, Host::Socket(folder)) => {
            explanation(format!("there is no socket in {}", folder.display())).hint(check_host())
        }
        (ErrorKind::PermissionDenied, Host::Socket(_)) => {
            explanation("the socket may not be opened").hint("run as a user who may, or connect by TCP")
        }
        (ErrorKind::ConnectionRefused, _) => {
            explanation("nothing listens there").hint(check_host()).hint("check that the server is running")
        }
        (ErrorKind::TimedOut, _) => {
            explanation("the network gave up waiting for an answer").hint(check_host())
        }
        (ErrorKind::HostUnreachable | ErrorKind::NetworkUnreachable | ErrorKind::NetworkDown, _) => {
            explanation("the host cannot be reached").hint("check the network, a VPN, and the host's name")
        }
        (
            ErrorKind::ConnectionReset
            | ErrorKind::ConnectionAborted
            | ErrorKind::UnexpectedEof
            | ErrorKind::BrokenPipe,
            _,
        ) => explanation("the connection was closed during the login")
            .hint("check that a PostgreSQL server listens there, and its log"),
        _ => explanation("the connection failed").hint(check_host()),
    }
}

/// Adds hints on how the server's administrator can create a verifiable certificate.
fn better_certificate(target: &ConnectTarget, explained: Explanation) -> Explanation {
    let name = match &target.server.host.value {
        Host::Tcp(name) => name.clone(),
        Host::Socket(_) => "localhost".to_owned(),
    };
    let kind = if name.parse::<IpAddr>().is_ok() { "IP" } else { "DNS" };
    explained.hint(format!(
        "make a better certificate in the server's data directory: `openssl req -x509 -key server.key -days 3650 -subj {} \
         -addext {} -addext basicConstraints=critical,CA:FALSE -out server.crt`, and `psql -c 'SELECT pg_reload_conf()'`",
        quote(&format!("/CN={name}")),
        quote(&format!("subjectAltName={kind}:{name}")),
    ))
    .hint("where an authority of your own signs it, add `-CA root.crt -CAkey root.key`; else server.crt is its own sslrootcert")
}

fn from_tls(target: &ConnectTarget, message: &str) -> Explanation {
    let mode = target.effective_sslmode();
    if message.contains("does not support TLS") {
        return explanation(format!("the server has no TLS, which sslmode {mode} demands"))
            .hint("turn TLS on in the server; a weaker sslmode sends everything in the clear");
    }
    if message.contains("UnsupportedCertVersion") {
        let Server { host, port, .. } = &target.server;
        let tunnel = format!("ssh -N -L 6543:localhost:{} {}", port.value, quote(&host.value.to_string()));
        let explained =
            explanation("the server's certificate is of version 1, which cannot be used for TLS here");
        return better_certificate(target, explained).hint(format!(
            "until then connect through SSH, which encrypts as well: run `{tunnel}` beside this, and name localhost, \
             port 6543 and sslmode=disable"
        ));
    }
    if message.contains("CaUsedAsEndEntity") {
        let explained =
            explanation("the server's certificate is that of an authority, which no server may show");
        return better_certificate(target, explained);
    }
    if message.contains("UnknownIssuer") {
        return explanation("the server's certificate is not signed by a trusted authority")
            .hint("let sslrootcert name the certificate of the authority that signed it");
    }
    if message.contains("not valid for name") || message.contains("NotValidForName") {
        let explained = explanation(format!("the server's certificate is not for the name {}", target.server.host.value)).hint(
            "name the host as the certificate does, and give its address as hostaddr where the name leads elsewhere",
        );
        return better_certificate(target, explained);
    }
    if message.contains("xpired") || message.contains("NotValidYet") {
        return explanation("the server's certificate is not valid at this time")
            .hint("renew it, or check this machine's clock");
    }
    explanation("the TLS handshake failed").hint("check the certificates on both sides and the server's log")
}
