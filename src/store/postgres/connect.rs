//! Opens a connection to the first server of a target that answers and will do.
//!
//! Knows sqlx and [`ConnectTarget`]; asks a server nothing but what it is. Every failure becomes an error with a message
//! and a hint of its own.

mod failure;

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::IpAddr;
use std::time::Duration;

use sqlx::postgres::{PgConnectOptions, PgConnection, PgSslMode};
use sqlx::{ConnectOptions, Connection, Row};

use crate::error::{Error, Result};
use crate::settings::{ConnectTarget, Host, RootCertificates, SslMode, WantedServer};

/// The name under which our sessions stand in `pg_stat_activity`.
pub const APPLICATION_NAME: &str = "whizbang-cli";

/// The first server of the target in sqlx's terms. A host that has no address yet is looked up by sqlx.
///
/// sqlx fills its options from the process's `PG*` variables and has no other constructor. Every field is
/// overridden here, so that only the target counts, with exceptions that sqlx does not let one unset:
/// the settings of `PGOPTIONS` are added (the same ones, where the target comes from
/// [`crate::settings::Env::from_process`]), `PGSSLCERT` with `PGSSLKEY` stay where the target has no
/// client certificate, and `PGHOSTADDR` where it has no address, which [`open`] always gives.
pub fn options(target: &ConnectTarget) -> PgConnectOptions {
    let server = &target.server;
    let options = PgConnectOptions::new_without_pgpass()
        .port(server.port.value)
        .username(&target.user.value)
        .database(&target.database.value)
        // An empty password is what sqlx sends if there is none.
        .password(server.password.as_ref().map_or("", |password| password.value.reveal()))
        .ssl_mode(ssl_mode(target.effective_sslmode()))
        .application_name(APPLICATION_NAME)
        // Unnamed statements only: a pooler in transaction mode loses named ones.
        .statement_cache_capacity(0)
        // Poolers refuse start-up parameters that they do not know.
        .extra_float_digits(None)
        // It would warn of every statement that takes a second, on the user's terminal.
        .disable_statement_logging();
    let options = match &server.address {
        Some(address) => options.hostaddr(address.value),
        None => options,
    };
    let options = match &server.host.value {
        // The certificate has to be for it, whatever the address.
        Host::Tcp(name) => options.host(name),
        // The host is not used then, but shows in logs.
        Host::Socket(folder) => options.host("localhost").socket(folder),
    };
    let options = match target.root_certificates.as_ref().map(|roots| &roots.value) {
        Some(RootCertificates::File(path)) => options.ssl_root_cert(path),
        // No certificate of our own leaves those of the system.
        Some(RootCertificates::System) | None => options.ssl_root_cert_from_pem(Vec::new()),
    };
    let options = match (&target.client_certificate, &target.client_key) {
        (Some(certificate), Some(key)) => {
            options.ssl_client_cert(&certificate.value).ssl_client_key(&key.value)
        }
        _ => options,
    };
    match &target.server_options {
        Some(settings) => options.options(settings.value.iter().map(|(name, value)| (name, value))),
        None => options,
    }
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

/// A connection, and the one server of the target that it leads to, with its address.
#[derive(Debug)]
pub struct Opened {
    /// The connection, logged in.
    pub connection: PgConnection,
    /// Where any further connection gets to the same server.
    pub target: ConnectTarget,
}

/// Opens a connection to the first server that answers and will do, and logs in; waits for each address `limit` at most.
///
/// # Errors
/// Unavailable (8), with what was wrong (not there, refused the login, no such database, full,
/// starting) and what to do; configuration (78) for unusable certificate files. No message holds a password.
pub async fn open(target: &ConnectTarget, limit: Duration) -> Result<Opened> {
    let mut servers: Vec<_> = target.servers().collect();
    if target.shuffled.value {
        shuffle(&mut servers);
    }
    let wanted = &target.wanted;
    let mut failures = Vec::new();
    let mut spare = None;
    for server in servers {
        match reach(&target.on(server), limit).await {
            Ok(opened) if wanted.value == WantedServer::Any => return Ok(opened),
            Ok(mut opened) => match standing(&mut opened, limit).await {
                Ok(standing) if standing.suits(wanted.value) => return Ok(opened),
                Ok(_) if wanted.value == WantedServer::PreferStandby => spare = spare.or(Some(opened)),
                Ok(standing) => {
                    failures.push(failure::unwanted(&opened.target, standing.name(), wanted));
                    // Whether it hears the goodbye does not matter.
                    let _ = opened.connection.close().await;
                }
                Err(error) => failures.push(error),
            },
            Err(Unreached::Refused(error)) => return spare.ok_or(error),
            Err(Unreached::Away(error)) => failures.push(error),
        }
    }
    spare.ok_or_else(|| failure::all(failures))
}

/// Why a server was not reached.
enum Unreached {
    /// It is not there, or serves nobody now: another may.
    Away(Error),
    /// It answered, and another would say the same.
    Refused(Error),
}

/// Tries the addresses of the target's only server one after the other.
async fn reach(target: &ConnectTarget, limit: Duration) -> Result<Opened, Unreached> {
    let silent = || Unreached::Away(failure::silent(target, limit));
    let looked_up = tokio::time::timeout(limit, addresses(target)).await.map_err(|_| silent())?;
    let mut places = looked_up.map_err(|cause| Unreached::Away(failure::unknown_host(target, cause)))?;
    if target.shuffled.value {
        shuffle(&mut places);
    }
    let mut last = None;
    for target in places {
        last = Some(match tokio::time::timeout(limit, options(&target).connect()).await {
            Ok(Ok(connection)) => return Ok(Opened { connection, target }),
            Ok(Err(cause)) if failure::is_final(&cause) => {
                return Err(Unreached::Refused(failure::explain(&target, cause)));
            }
            Ok(Err(cause)) => Unreached::Away(failure::explain(&target, cause)),
            Err(_) => silent(),
        });
    }
    Err(last.unwrap_or_else(silent))
}

/// The target at each address of its only server.
async fn addresses(target: &ConnectTarget) -> io::Result<Vec<ConnectTarget>> {
    let server = &target.server;
    let name = match &server.host.value {
        Host::Tcp(name) if server.address.is_none() => name,
        _ => return Ok(vec![target.clone()]),
    };
    if let Ok(address) = name.parse::<IpAddr>() {
        return Ok(vec![target.clone().at(address)]);
    }
    let found = tokio::net::lookup_host((name.as_str(), server.port.value)).await?;
    Ok(found.map(|address| target.clone().at(address.ip())).collect())
}

/// Every state of the standard library's hasher is another, which is random enough to spread connections.
fn shuffle<T>(items: &mut [T]) {
    items.sort_by_cached_key(|_| RandomState::new().hash_one(()));
}

/// What a server is.
#[derive(Clone, Copy)]
struct Standing {
    standby: bool,
    read_only: bool,
}

impl Standing {
    fn suits(self, wanted: WantedServer) -> bool {
        match wanted {
            WantedServer::Any => true,
            WantedServer::ReadWrite => !self.read_only,
            WantedServer::ReadOnly => self.read_only,
            WantedServer::Primary => !self.standby,
            WantedServer::Standby | WantedServer::PreferStandby => self.standby,
        }
    }

    fn name(self) -> &'static str {
        match (self.standby, self.read_only) {
            (true, _) => "is a standby",
            (false, true) => "is a primary that accepts no changes",
            (false, false) => "is a primary",
        }
    }
}

async fn standing(opened: &mut Opened, limit: Duration) -> Result<Standing> {
    let ask = sqlx::raw_sql(sql!("postgres/session/standing.sql")).fetch_one(&mut opened.connection);
    let answer =
        tokio::time::timeout(limit, ask).await.map_err(|_| failure::silent(&opened.target, limit))?;
    let read = |row: sqlx::postgres::PgRow| {
        Ok(Standing { standby: row.try_get("standby")?, read_only: row.try_get("read_only")? })
    };
    answer.and_then(read).map_err(|error| super::failure::failure("ask whether this is the primary", error))
}

#[cfg(test)]
mod tests;
