//! The connection target, with libpq's defaults and the origin of each part.

use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;

use super::command::SecretCommand;
use super::env::Env;
use super::lookup::Lookup;
use super::mask::Secret;
use super::origin::{Origin, Sourced};
use super::problems::Problems;
use super::servers::{self, Host, Server, WantedServer};
use super::tls::{self, RootCertificates, SslMode, Tls};
use super::variables::PARENT_SERVER;
use super::{channel_binding, passfile, server_options};
use crate::base::text::escape_terminal;
use crate::error::{Error, Result};

/// Servers, a database and a login. Displays as `user@host:port/database` plus any explicit
/// address, never with the password.
#[derive(Clone, Debug)]
pub struct ConnectTarget {
    /// The server that is tried first, in most cases the only one.
    pub server: Server,
    /// Fallback servers.
    pub others: Vec<Server>,
    pub wanted: Sourced<WantedServer>,
    /// Whether the servers are tried in random order.
    pub shuffled: Sourced<bool>,
    /// Defaults to the user name.
    pub database: Sourced<String>,
    pub user: Sourced<String>,
    /// The mode as asked for; see [`ConnectTarget::effective_sslmode`].
    pub sslmode: Sourced<SslMode>,
    /// Authorities that may sign the server's certificate.
    pub root_certificates: Option<Sourced<RootCertificates>>,
    /// Certificate that the server may ask for (PEM file).
    pub client_certificate: Option<Sourced<PathBuf>>,
    /// Its private key (PEM file).
    pub client_key: Option<Sourced<PathBuf>>,
    /// Server settings from `options` or `PGOPTIONS`, as name and value.
    pub server_options: Option<Sourced<Vec<(String, String)>>>,
    /// The schemas of a driver's `Search Path`. The first one that holds a service is chosen by
    /// default.
    pub search_path: Vec<String>,
    /// Prints the password for each new connection.
    pub password_command: Option<SecretCommand>,
    /// What the user should know about this target, for `config check` and `-v`.
    pub notes: Vec<String>,
}

impl ConnectTarget {
    pub fn servers(&self) -> impl Iterator<Item = &Server> {
        std::iter::once(&self.server).chain(&self.others)
    }

    /// Restricts the target to one server, which is accepted whatever its role.
    #[must_use]
    pub fn on(&self, server: &Server) -> Self {
        let wanted = Sourced::default(WantedServer::Any);
        Self {
            server: server.clone(),
            others: Vec::new(),
            wanted,
            ..self.clone()
        }
    }

    /// Makes the password come from a command. Until that has run, the password is only known by
    /// its origin.
    pub(super) fn with_password_command(mut self, command: SecretCommand) -> Self {
        self.set_password(&Sourced::new(Secret::new(""), Origin::PasswordCommand));
        Self {
            password_command: Some(command),
            ..self
        }
    }

    /// Runs the `password_command`, if there is one, because the previous token may have expired.
    pub async fn with_fresh_password(&self) -> Result<Self> {
        let mut target = self.clone();
        if let Some(command) = self.password_command.clone() {
            let output = tokio::task::spawn_blocking(move || command.output()).await;
            let password = output
                .map_err(|cause| Error::bug("the password_command was lost").because(cause))??;
            target.set_password(&Sourced::new(password, Origin::PasswordCommand));
        }
        Ok(target)
    }

    fn set_password(&mut self, password: &Sourced<Secret>) {
        let servers = std::iter::once(&mut self.server).chain(&mut self.others);
        servers.for_each(|server| server.password = Some(password.clone()));
    }

    /// Keeps the `password_command` off the terminal, for as long as something else uses it.
    pub fn forbid_prompts(&mut self) {
        if let Some(command) = &mut self.password_command {
            command.env = command.env.clone().with_terminal(false);
        }
    }

    /// Pins the target to a resolved address.
    #[must_use]
    pub fn at(mut self, address: IpAddr) -> Self {
        self.server.address = Some(Sourced::new(address, Origin::Derived("the host name")));
        self
    }

    /// The first server in the format of [`PARENT_SERVER`]: address, host and port.
    pub fn place(&self) -> String {
        let Server {
            host,
            address,
            port,
            ..
        } = &self.server;

        let address = address
            .as_ref()
            .map_or_else(|| "-".to_owned(), |address| address.value.to_string());
        format!("{address} {}:{}", host.value, port.value)
    }

    /// Restricts the target to the server at `place`. A target without that server is a different
    /// database and stays unchanged.
    fn restricted_to(self, place: &str) -> Self {
        let Some((address, name)) = place.split_once(' ') else {
            return self;
        };

        let address: Option<IpAddr> = address.parse().ok();
        let is_there = |server: &&Server| {
            format!("{}:{}", server.host.value, server.port.value) == name
                && server
                    .address
                    .as_ref()
                    .is_none_or(|known| Some(known.value) == address)
        };
        let Some(server) = self.servers().find(is_there) else {
            return self;
        };

        match (self.on(server), address) {
            (target, Some(address)) if target.server.address.is_none() => target.at(address),
            (target, _) => target,
        }
    }

    /// The mode actually used, which is never weaker than the one requested.
    ///
    /// As in libpq, sockets use no TLS, and `require` verifies if there is a root certificate. Two
    /// modes are stronger than in libpq. `allow` becomes `prefer`, because sqlx would never try
    /// TLS. `verify-ca` becomes `verify-full`, because sqlx also trusts the system's authorities,
    /// so any public certificate would pass without the name check.
    pub fn effective_sslmode(&self) -> SslMode {
        if self
            .servers()
            .all(|server| matches!(server.host.value, Host::Socket(_)))
        {
            return SslMode::Disable;
        }

        match self.sslmode.value {
            SslMode::Allow => SslMode::Prefer,
            SslMode::Require if self.root_certificates.is_some() => SslMode::VerifyFull,
            SslMode::VerifyCa => SslMode::VerifyFull,
            mode => mode,
        }
    }

    /// Describes where the values came from: `host, port from DATABASE_URL; password from
    /// ~/.pgpass`.
    pub fn origins(&self) -> String {
        let server = &self.server;
        let mut from: Vec<(&Origin, Vec<&str>)> = Vec::new();
        for (name, origin) in [
            ("host", Some(&server.host.origin)),
            ("port", Some(&server.port.origin)),
            ("user", Some(&self.user.origin)),
            ("database", Some(&self.database.origin)),
            (
                "password",
                server.password.as_ref().map(|password| &password.origin),
            ),
            ("sslmode", Some(&self.sslmode.origin)),
        ] {
            let Some(origin) = origin else { continue };
            match from.iter_mut().find(|(known, _)| *known == origin) {
                Some((_, names)) => names.push(name),
                None => from.push((origin, vec![name])),
            }
        }

        let parts = from
            .iter()
            .map(|(origin, names)| format!("{} from {origin}", names.join(", ")));
        parts.collect::<Vec<_>>().join("; ")
    }

    /// How the connection is protected, for people.
    pub fn protection(&self) -> &'static str {
        match (self.effective_sslmode(), self.sslmode.value) {
            (SslMode::Disable, _) if matches!(self.server.host.value, Host::Socket(_)) => {
                "local, over a Unix socket"
            }
            (SslMode::Disable, _) => "not encrypted",
            (SslMode::Allow | SslMode::Prefer, _) => {
                "encrypted if the server supports it; the server is not verified"
            }
            (SslMode::Require, _) => "encrypted; the server is not verified",
            (SslMode::VerifyCa | SslMode::VerifyFull, SslMode::VerifyFull) => {
                "encrypted; the server is verified by its certificate and name"
            }
            (SslMode::VerifyCa | SslMode::VerifyFull, _) => {
                "encrypted; the server is verified by its certificate and name, as with verify-full"
            }
        }
    }
}

impl fmt::Display for ConnectTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let servers: Vec<_> = self
            .servers()
            .map(|server| format!("{}:{}", server.host.value, server.port.value))
            .collect();
        write!(
            f,
            "{}@{}/{}",
            self.user.value,
            servers.join(","),
            self.database.value
        )?;

        // Resolved addresses add nothing to the host name.
        let given = |server: &Server| {
            let address = server.address.as_ref()?;
            (!matches!(address.origin, Origin::Derived(_))).then(|| address.value.to_string())
        };
        let addresses: Vec<_> = self.servers().filter_map(given).collect();
        if addresses.is_empty() {
            Ok(())
        } else {
            write!(f, " at {}", addresses.join(","))
        }
    }
}

/// Resolves the target, or records the problems and returns `None`.
pub(super) fn resolve(
    lookup: &Lookup<'_>,
    env: &Env,
    problems: &mut Problems,
) -> Option<ConnectTarget> {
    lookup.refuse_unsupported(problems);
    problems.keep(channel_binding::refuse(lookup));
    let servers = problems.keep(servers::resolve(lookup, env));
    let wanted = problems.keep(WantedServer::resolve(lookup));
    let shuffled = problems.keep(servers::shuffled(lookup));
    let user = problems.keep(user(lookup, env));
    let database = user
        .as_ref()
        .and_then(|user| problems.keep(database(lookup, user)));
    let server_options = problems.keep(server_options::resolve(lookup, env));
    let on_sockets = |servers: &Vec<Server>| {
        servers
            .iter()
            .all(|server| matches!(server.host.value, Host::Socket(_)))
    };
    let tls = if servers.as_ref().is_some_and(on_sockets) {
        Some(Tls::on_socket())
    } else {
        tls::resolve(lookup, env, problems)
    };
    let mut servers = servers?;
    let wanted = wanted?;
    let shuffled = shuffled?;
    let user = user?;
    let database = database?;
    let server_options = server_options?;
    let tls = tls?;
    let mut notes = tls.notes;
    notes.extend(servers.iter().filter_map(mixed_origins_note));

    let given = lookup
        .value("password")
        .map(|password| password.map(Secret::new));

    for server in &mut servers {
        let login = passfile::Login {
            host: &server.host.value,
            port: server.port.value,
            database: &database.value,
            user: &user.value,
        };

        server.password = given
            .clone()
            .or_else(|| passfile::find(lookup, env, &login, &mut notes));
    }

    notes.dedup();
    let mut servers = servers.into_iter();
    let target = ConnectTarget {
        server: servers.next()?,
        others: servers.collect(),
        wanted,
        shuffled,
        database,
        user,
        sslmode: tls.mode,
        root_certificates: tls.roots,
        client_certificate: tls.client_certificate,
        client_key: tls.client_key,
        server_options,
        search_path: lookup
            .value("search_path")
            .map(|path| schemas(&path.value))
            .unwrap_or_default(),
        password_command: None,
        notes,
    };

    Some(match env.var(PARENT_SERVER) {
        Some(place) => target.restricted_to(place),
        None => target,
    })
}

/// Splits a search path. As in PostgreSQL, names without quotes are lower case.
fn schemas(search_path: &str) -> Vec<String> {
    let name = |part: &str| match part
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'))
    {
        Some(quoted) => quoted.replace("\"\"", "\""),
        None => part.to_lowercase(),
    };

    search_path.split(',').map(str::trim).map(name).collect()
}

/// Warns if address and host come from different sources, because one may be left over from earlier
/// work.
fn mixed_origins_note(server: &Server) -> Option<String> {
    let address = server
        .address
        .as_ref()
        .filter(|address| address.origin != server.host.origin)?;
    let host = &server.host;
    let at = address.value;
    let origin = &address.origin;

    Some(format!(
        "host {} from {} uses address {at} from {origin}",
        host.value, host.origin
    ))
}

fn user(lookup: &Lookup<'_>, env: &Env) -> Result<Sourced<String>> {
    let os_user = || {
        env.os_user()
            .map(|name| Sourced::new(name.to_owned(), Origin::OsUser))
    };
    let user = lookup.value("user").or_else(os_user).ok_or_else(|| {
        Error::config("no user specified, and the current OS user has no name")
            .hint("specify the user in the URL or in PGUSER")
    })?;
    refuse_unprintable("user", &user)?;

    if user.value.chars().any(breaks_login) {
        return Err(Error::config(format!(
            "the user from {} contains characters that are not supported for login",
            user.origin
        ))
        .hint("use a role with a plain name"));
    }

    Ok(user)
}

/// Characters that make sqlx panic when it prepares the name for SCRAM (RFC 4013: private use,
/// replacement, tags, and right-to-left letters, which may not follow the protocol's own
/// left-to-right prefix).
fn breaks_login(character: char) -> bool {
    matches!(character,
        '\u{340}' | '\u{341}' | '\u{590}'..='\u{8ff}' | '\u{2ff0}'..='\u{2ffb}' | '\u{e000}'..='\u{f8ff}'
        | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefe}' | '\u{fff0}'..='\u{ffff}' | '\u{1d173}'..='\u{1d17a}'
        | '\u{10800}'..='\u{10fff}' | '\u{1e800}'..='\u{1efff}' | '\u{e0000}'..='\u{10ffff}')
}

fn database(lookup: &Lookup<'_>, user: &Sourced<String>) -> Result<Sourced<String>> {
    let database = lookup
        .value("dbname")
        .unwrap_or_else(|| Sourced::new(user.value.clone(), Origin::Derived("the user name")));

    // psql takes a whole connection string in place of the name; that could hold a password.
    if database.value.contains("://") || database.value.contains('=') {
        return Err(Error::config(format!(
            "the database from {} is a connection string",
            database.origin
        ))
        .hint("put connection strings in --database-url, WHIZBANG_DATABASE_URL or DATABASE_URL"));
    }

    refuse_unprintable("database", &database)?;
    Ok(database)
}

pub(super) fn refuse_unprintable(name: &str, given: &Sourced<String>) -> Result<()> {
    if escape_terminal(&given.value) != given.value {
        return Err(Error::config(format!(
            "the {name} from {} contains control characters",
            given.origin
        )));
    }
    Ok(())
}
