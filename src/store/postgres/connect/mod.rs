//! Connects to the first suitable server of a target.
//!
//! The only query sent from here asks for the server's role. Each kind of failure gets its own
//! message and hint.

mod certified_name;
mod failure;
#[cfg(test)]
mod tests;

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::IpAddr;
use std::time::Duration;

use sqlx::postgres::{PgConnectOptions, PgConnection, PgSslMode};
use sqlx::{ConnectOptions, FromRow};

use super::silence;
use crate::error::{Error, Result};
use crate::settings::{ConnectTarget, Host, HostNameCheck, SslMode, WantedServer};

queries! {
    // Whether the server is a standby and whether it is read-only, for choosing among several
    // servers.
    SERVER_ROLE = ["
        SELECT pg_catalog.pg_is_in_recovery() AS standby,
               pg_catalog.current_setting('transaction_read_only')::boolean AS read_only"];
}

/// The name of our sessions in `pg_stat_activity`.
pub const APPLICATION_NAME: &str = "whizbang-cli";

/// Converts the target's first server to sqlx's options. If the host has no address yet, sqlx
/// resolves it.
///
/// sqlx fills its options from the process's `PG*` variables and has no other constructor. Every
/// field is overridden here, so that only the target counts. sqlx can't unset these:
///
/// - The settings of `PGOPTIONS` are added. They are the target's own if it comes from
///   [`crate::settings::Env::from_process`].
/// - `PGSSLCERT` and `PGSSLKEY` stay if the target has no client certificate.
/// - `PGHOSTADDR` stays if the target has no address, but [`open`] always sets one.
pub fn options(target: &ConnectTarget) -> PgConnectOptions {
    let server = &target.server;
    // An empty password is what sqlx sends if there is none.
    let password = server
        .password
        .as_ref()
        .map_or("", |password| password.value.reveal());
    let mut options = PgConnectOptions::new_without_pgpass()
        .port(server.port.value)
        .username(&target.user.value)
        .database(&target.database.value)
        .password(password)
        .ssl_mode(ssl_mode(target.effective_sslmode()))
        .application_name(APPLICATION_NAME)
        // Unnamed statements only: a pooler in transaction mode loses named ones.
        .statement_cache_capacity(0)
        // Poolers refuse start-up parameters that they do not know.
        .extra_float_digits(None)
        // sqlx would otherwise print a warning for every statement that takes a second.
        .disable_statement_logging();

    if let Some(address) = &server.address {
        options = options.hostaddr(address.value);
    }
    options = match (&server.host.value, &target.host_name_check) {
        // The certificate must match this name, whatever the address.
        (Host::Tcp(_), HostNameCheck::Replaced(name)) | (Host::Tcp(name), _) => options.host(name),
        // The host is unused with a socket, but appears in logs.
        (Host::Socket(dir), _) => options.host("localhost").socket(dir),
    };

    options = match target.root_file() {
        Some(path) => options.ssl_root_cert(path),
        // An empty list leaves only the system's certificates.
        None => options.ssl_root_cert_from_pem(Vec::new()),
    };
    if let (Some(certificate), Some(key)) = (&target.client_certificate, &target.client_key) {
        options = options
            .ssl_client_cert(&certificate.value)
            .ssl_client_key(&key.value);
    }

    if let Some(settings) = &target.server_options {
        options = options.options(settings.value.iter().map(|(name, value)| (name, value)));
    }
    options
}

fn ssl_mode(mode: SslMode) -> PgSslMode {
    match mode {
        SslMode::Disable => PgSslMode::Disable,
        // sqlx's Allow never tries TLS.
        SslMode::Allow | SslMode::Prefer => PgSslMode::Prefer,
        SslMode::Require => PgSslMode::Require,
        SslMode::VerifyCa => PgSslMode::VerifyCa,
        SslMode::VerifyFull => PgSslMode::VerifyFull,
    }
}

/// A connection that is logged in.
#[derive(Debug)]
pub struct OpenConnection {
    pub connection: PgConnection,
    /// The target narrowed to this server and address, so that further connections reach the same
    /// server.
    pub target: ConnectTarget,
}

/// Connects and logs in to the first suitable server, waiting at most `timeout` for each address.
///
/// Fails with unavailable (exit code 8), a cause and a hint, or with configuration (78) if
/// certificate files are unusable. Messages never contain a password.
pub async fn open(target: &ConnectTarget, timeout: Duration) -> Result<OpenConnection> {
    open_with_known_password(&target.with_fresh_password().await?, timeout).await
}

/// Like [`open`], but doesn't run the target's password command.
pub async fn open_with_known_password(
    target: &ConnectTarget,
    timeout: Duration,
) -> Result<OpenConnection> {
    let mut servers: Vec<_> = target.servers().collect();
    if target.shuffle_servers.value {
        shuffle(&mut servers);
    }

    let wanted = &target.wanted_server;
    let is_preference = matches!(
        wanted.value,
        WantedServer::PreferStandby | WantedServer::PreferPrimary
    );
    let mut failures = Vec::new();
    let mut fallback = None;
    for server in servers {
        let mut opened = match connect_to_server(&target.with_only_server(server), timeout).await {
            Ok(opened) => opened,
            Err(ConnectFailure::Refused(error)) => return fallback.ok_or(error),
            Err(ConnectFailure::Unreachable(error)) => {
                failures.push(error);
                continue;
            }
        };
        if wanted.value == WantedServer::Any {
            return Ok(opened);
        }

        match fetch_server_role(&mut opened, timeout).await {
            Ok(role) if role.satisfies(wanted.value) => return Ok(opened),
            Ok(_) if is_preference => fallback = fallback.or(Some(opened)),
            Ok(role) => {
                failures.push(failure::wrong_role(
                    &opened.target,
                    role.description(),
                    wanted,
                ));
                silence::close(opened.connection).await;
            }
            Err(error) => failures.push(error),
        }
    }

    fallback.ok_or_else(|| failure::combine(failures))
}

/// Why a server was not reached.
enum ConnectFailure {
    /// The server is down or not accepting clients. Another one may work.
    Unreachable(Error),
    /// The server refused us for a reason that applies to the others too.
    Refused(Error),
}

/// Tries the addresses of the target's only server one after the other.
async fn connect_to_server(
    target: &ConnectTarget,
    timeout: Duration,
) -> Result<OpenConnection, ConnectFailure> {
    let timed_out = || ConnectFailure::Unreachable(failure::no_response(target, timeout));
    let mut resolved = tokio::time::timeout(timeout, resolve_addresses(target))
        .await
        .map_err(|_| timed_out())?
        .map_err(|cause| ConnectFailure::Unreachable(failure::unknown_host(target, cause)))?;
    if target.shuffle_servers.value {
        shuffle(&mut resolved);
    }

    let mut last_failure = None;
    for mut target in resolved {
        let logging_in = log_in(&mut target, timeout);
        let unreachable = match tokio::time::timeout(timeout, logging_in).await {
            Ok(Ok(connection)) => return Ok(OpenConnection { connection, target }),
            Ok(Err(cause)) if failure::affects_all_servers(&cause) => {
                return Err(ConnectFailure::Refused(failure::explain(&target, cause)));
            }
            Ok(Err(cause)) => ConnectFailure::Unreachable(failure::explain(&target, cause)),
            Err(_) => timed_out(),
        };
        last_failure = Some(unreachable);
    }

    Err(last_failure.unwrap_or_else(timed_out))
}

/// Connects to the target's address. If the certificate may be for another name, and is, the target
/// takes that name.
async fn log_in(target: &mut ConnectTarget, timeout: Duration) -> sqlx::Result<PgConnection> {
    let error = match options(target).connect().await {
        Err(error)
            if target.host_name_check == HostNameCheck::Waived
                && failure::is_name_mismatch(&error.to_string()) =>
        {
            error
        }
        result => return result,
    };

    let name = certified_name::fetch(target, timeout).await.ok_or(error)?;
    target.host_name_check = HostNameCheck::Replaced(name);
    options(target).connect().await
}

/// Resolves the target's only server into one target per address.
async fn resolve_addresses(target: &ConnectTarget) -> io::Result<Vec<ConnectTarget>> {
    let server = &target.server;
    let name = match &server.host.value {
        Host::Tcp(name) if server.address.is_none() => name,
        _ => return Ok(vec![target.clone()]),
    };
    if let Ok(address) = name.parse::<IpAddr>() {
        return Ok(vec![target.clone().with_address(address)]);
    }

    let socket_addresses = tokio::net::lookup_host((name.as_str(), server.port.value)).await?;
    Ok(socket_addresses
        .map(|address| target.clone().with_address(address.ip()))
        .collect())
}

/// Shuffles `items`. Each `RandomState` has different keys, which is random enough to spread
/// connections.
fn shuffle<T>(items: &mut [T]) {
    items.sort_by_cached_key(|_| RandomState::new().hash_one(()));
}

#[derive(Clone, Copy, FromRow)]
struct ServerRole {
    standby: bool,
    read_only: bool,
}

impl ServerRole {
    fn satisfies(self, wanted: WantedServer) -> bool {
        match wanted {
            WantedServer::Any => true,
            WantedServer::ReadWrite => !self.read_only,
            WantedServer::ReadOnly => self.read_only,
            WantedServer::Primary | WantedServer::PreferPrimary => !self.standby,
            WantedServer::Standby | WantedServer::PreferStandby => self.standby,
        }
    }

    fn description(self) -> &'static str {
        if self.standby {
            "is a standby"
        } else if self.read_only {
            "is a read-only primary"
        } else {
            "is a primary"
        }
    }
}

async fn fetch_server_role(opened: &mut OpenConnection, timeout: Duration) -> Result<ServerRole> {
    let query = sqlx::raw_sql(sqlx::AssertSqlSafe(SERVER_ROLE.text()));
    tokio::time::timeout(timeout, query.fetch_one(&mut opened.connection))
        .await
        .map_err(|_| failure::no_response(&opened.target, timeout))?
        .and_then(|row| ServerRole::from_row(&row))
        .map_err(|error| {
            super::failure::convert_error("check whether the server is the primary", error)
        })
}
