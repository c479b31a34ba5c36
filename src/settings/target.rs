//! The connection target, with libpq's defaults and the origin of each part.

use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use super::command::SecretCommand;
use super::env::Env;
use super::lookup::ParameterLookup;
use super::mask::Secret;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::servers::{self, Host, ServerEndpoint, WantedServer};
use super::tls::{self, HostNameCheck, RootCertificates, SslMode, Tls};
use super::variables::PARENT_SERVER;
use super::{channel_binding, passfile, server_options};
use crate::base::text::escape_terminal;
use crate::error::{Error, Result};

/// Servers, a database and a login. Displays as `user@host:port/database` plus any explicit
/// address, never with the password.
#[derive(Clone, Debug)]
pub struct ConnectTarget {
    /// The server that is tried first, in most cases the only one.
    pub server: ServerEndpoint,
    /// The servers to try if the first is unreachable or unsuitable.
    pub fallback_servers: Vec<ServerEndpoint>,
    /// The kind of server to accept (`target_session_attrs`).
    pub wanted_server: Sourced<WantedServer>,
    /// Whether the servers are tried in random order.
    pub shuffle_servers: Sourced<bool>,
    /// Defaults to the user name.
    pub database: Sourced<String>,
    pub user: Sourced<String>,
    /// The requested mode. See also [`ConnectTarget::effective_sslmode`].
    pub sslmode: Sourced<SslMode>,
    /// Authorities that may sign the server's certificate.
    pub root_certificates: Option<Sourced<RootCertificates>>,
    pub host_name_check: HostNameCheck,
    /// The PEM file with the client's certificate, which the server may ask for.
    pub client_certificate: Option<Sourced<PathBuf>>,
    /// The PEM file with the private key of the client's certificate.
    pub client_key: Option<Sourced<PathBuf>>,
    /// Server settings from `options` or `PGOPTIONS`, as name and value.
    pub server_options: Option<Sourced<Vec<(String, String)>>>,
    /// The schemas of a driver's `Search Path`. The first one that holds a service is chosen by
    /// default.
    pub search_path: Vec<String>,
    /// The command that prints the password. It runs for each new connection.
    pub password_command: Option<SecretCommand>,
    /// Warnings about this target, which `config check` and `-v` show.
    pub notes: Vec<String>,
}

impl ConnectTarget {
    pub fn servers(&self) -> impl Iterator<Item = &ServerEndpoint> {
        std::iter::once(&self.server).chain(&self.fallback_servers)
    }

    /// Lists the servers as `host:port`, separated by commas.
    pub fn hosts_and_ports(&self) -> String {
        let servers: Vec<_> = self.servers().map(host_and_port).collect();
        servers.join(",")
    }

    /// Restricts the target to one server, which is accepted whatever its role.
    #[must_use]
    pub fn with_only_server(&self, server: &ServerEndpoint) -> Self {
        Self {
            server: server.clone(),
            fallback_servers: Vec::new(),
            wanted_server: Sourced::default(WantedServer::Any),
            ..self.clone()
        }
    }

    /// Makes the password come from a command. Until the command runs, the password is an empty
    /// placeholder that only records its origin.
    pub(super) fn with_password_command(mut self, command: SecretCommand) -> Self {
        self.set_password(&Sourced::new(Secret::new(""), Origin::PasswordCommand));
        self.password_command = Some(command);
        self
    }

    /// Runs the `password_command`, if there is one, because the previous token may have expired.
    pub async fn with_fresh_password(&self) -> Result<Self> {
        let mut target = self.clone();
        if let Some(command) = self.password_command.clone() {
            let output = tokio::task::spawn_blocking(move || command.run()).await;
            let password = output
                .map_err(|cause| Error::bug("the password_command was lost").because(cause))??;
            target.set_password(&Sourced::new(password, Origin::PasswordCommand));
        }
        Ok(target)
    }

    fn set_password(&mut self, password: &Sourced<Secret>) {
        self.server.password = Some(password.clone());
        for server in &mut self.fallback_servers {
            server.password = Some(password.clone());
        }
    }

    /// Stops the `password_command` from prompting, for when something else is using the terminal.
    pub fn forbid_prompts(&mut self) {
        if let Some(command) = &mut self.password_command {
            command.env = command.env.clone().with_terminal(false);
        }
    }

    /// Pins the target to a resolved address.
    #[must_use]
    pub fn with_address(mut self, address: IpAddr) -> Self {
        self.server.address = Some(Sourced::new(address, Origin::Derived("the host name")));
        self
    }

    /// The first server in the format of [`PARENT_SERVER`]: address, host and port.
    pub fn server_locator(&self) -> String {
        let address = match &self.server.address {
            Some(address) => address.value.to_string(),
            None => "-".to_owned(),
        };
        format!("{address} {}", host_and_port(&self.server))
    }

    /// Restricts the target to the server that `locator` names. A target without that server is a
    /// different database and stays unchanged.
    fn restricted_to(self, locator: &str) -> Self {
        let Some((address, name)) = locator.split_once(' ') else {
            return self;
        };

        let address: Option<IpAddr> = address.parse().ok();
        let is_match = |server: &&ServerEndpoint| {
            host_and_port(server) == name
                && server
                    .address
                    .as_ref()
                    .is_none_or(|explicit| Some(explicit.value) == address)
        };
        let Some(server) = self.servers().find(is_match) else {
            return self;
        };

        let target = self.with_only_server(server);
        match address {
            Some(address) if target.server.address.is_none() => target.with_address(address),
            _ => target,
        }
    }

    /// The mode actually used, which is never weaker than the one requested.
    ///
    /// As in libpq, sockets use no TLS, and `require` verifies if there is a root certificate. Two
    /// modes are stronger than in libpq. `allow` becomes `prefer`, because sqlx would never try
    /// TLS. `verify-ca` becomes `verify-full`, because sqlx also trusts the system's authorities,
    /// so any public certificate would pass without the name check. A driver's `VerifyCA` without a
    /// root certificate asks for exactly that.
    pub fn effective_sslmode(&self) -> SslMode {
        if self.servers().all(uses_socket) {
            return SslMode::Disable;
        }

        match self.sslmode.value {
            SslMode::Allow => SslMode::Prefer,
            SslMode::Require if self.root_certificates.is_some() => SslMode::VerifyFull,
            SslMode::VerifyCa if self.checks_host_name() || self.root_file().is_some() => {
                SslMode::VerifyFull
            }
            mode => mode,
        }
    }

    fn checks_host_name(&self) -> bool {
        self.host_name_check == HostNameCheck::Required
    }

    /// The file with the authorities that may sign the server's certificate, if there is one.
    pub fn root_file(&self) -> Option<&Path> {
        match &self.root_certificates.as_ref()?.value {
            RootCertificates::File(path) => Some(path),
            RootCertificates::System => None,
        }
    }

    /// Describes where the values came from: `host, port from DATABASE_URL; password from
    /// ~/.pgpass`.
    pub fn describe_origins(&self) -> String {
        let server = &self.server;
        let mut names_by_origin: Vec<(&Origin, Vec<&str>)> = Vec::new();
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
            match names_by_origin
                .iter_mut()
                .find(|(other, _)| *other == origin)
            {
                Some((_, names)) => names.push(name),
                None => names_by_origin.push((origin, vec![name])),
            }
        }

        names_by_origin
            .iter()
            .map(|(origin, names)| format!("{} from {origin}", names.join(", ")))
            .collect::<Vec<_>>()
            .join("; ")
    }

    /// Describes how the connection is protected, in human-readable form.
    pub fn describe_protection(&self) -> &'static str {
        match (self.effective_sslmode(), self.sslmode.value) {
            (SslMode::Disable, _) if uses_socket(&self.server) => "local, over a Unix socket",
            (SslMode::Disable, _) => "not encrypted",
            (SslMode::Allow | SslMode::Prefer, _) => {
                "encrypted if the server supports it; the server is not verified"
            }
            (SslMode::Require, _) => "encrypted; the server is not verified",
            (SslMode::VerifyCa | SslMode::VerifyFull, _) if !self.checks_host_name() => {
                "encrypted; the server is verified by its certificate, but not by its name"
            }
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
        write!(
            f,
            "{}@{}/{}",
            self.user.value,
            self.hosts_and_ports(),
            self.database.value
        )?;

        // Resolved addresses add nothing to the host name.
        let addresses: Vec<_> = self
            .servers()
            .filter_map(|server| server.address.as_ref())
            .filter(|address| !matches!(address.origin, Origin::Derived(_)))
            .map(|address| address.value.to_string())
            .collect();
        if !addresses.is_empty() {
            write!(f, " at {}", addresses.join(","))?;
        }
        Ok(())
    }
}

fn host_and_port(server: &ServerEndpoint) -> String {
    format!("{}:{}", server.host.value, server.port.value)
}

fn uses_socket(server: &ServerEndpoint) -> bool {
    matches!(server.host.value, Host::Socket(_))
}

/// Resolves the target, or records the problems and returns `None`.
pub(super) fn resolve(
    lookup: &ParameterLookup<'_>,
    env: &Env,
    problems: &mut ConfigProblems,
) -> Option<ConnectTarget> {
    // Read every part before giving up, so that all problems are reported.
    lookup.refuse_unsupported(problems);
    problems.ok_or_record(channel_binding::reject_if_required(lookup));
    let servers = problems.ok_or_record(servers::resolve(lookup, env));
    let wanted = problems.ok_or_record(WantedServer::resolve(lookup));
    let shuffled = problems.ok_or_record(servers::resolve_load_balancing(lookup));
    let user = problems.ok_or_record(resolve_user(lookup, env));
    let database = user
        .as_ref()
        .and_then(|user| problems.ok_or_record(resolve_database(lookup, user)));
    let server_options = problems.ok_or_record(server_options::resolve(lookup, env));
    let tls = match &servers {
        Some(servers) if servers.iter().all(uses_socket) => Tls::on_socket(),
        _ => problems.ok_or_record(tls::resolve(lookup, env))?,
    };

    let mut servers = servers?.into_iter();
    let mut target = ConnectTarget {
        server: servers.next()?,
        fallback_servers: servers.collect(),
        wanted_server: wanted?,
        shuffle_servers: shuffled?,
        database: database?,
        user: user?,
        sslmode: tls.mode,
        root_certificates: tls.roots,
        host_name_check: tls.host_name_check,
        client_certificate: tls.client_certificate,
        client_key: tls.client_key,
        server_options: server_options?,
        search_path: lookup
            .value("search_path")
            .map(|path| split_search_path(&path.value))
            .unwrap_or_default(),
        password_command: None,
        notes: tls.notes,
    };

    let origin_notes: Vec<String> = target.servers().filter_map(mixed_origins_note).collect();
    target.notes.extend(origin_notes);
    fill_in_passwords(&mut target, lookup, env);
    target.notes.dedup();

    Some(match env.var(PARENT_SERVER) {
        Some(locator) => target.restricted_to(locator),
        None => target,
    })
}

/// Gives each server the explicit password, or else the matching one from the password file.
fn fill_in_passwords(target: &mut ConnectTarget, lookup: &ParameterLookup<'_>, env: &Env) {
    if let Some(password) = lookup.value("password") {
        target.set_password(&password.map(Secret::new));
        return;
    }

    for server in std::iter::once(&mut target.server).chain(&mut target.fallback_servers) {
        let login = passfile::Login {
            host: &server.host.value,
            port: server.port.value,
            database: &target.database.value,
            user: &target.user.value,
        };
        server.password = passfile::find(lookup, env, &login, &mut target.notes);
    }
}

/// Splits a search path. As in PostgreSQL, names without quotes are lower case.
fn split_search_path(search_path: &str) -> Vec<String> {
    search_path
        .split(',')
        .map(str::trim)
        .map(unquote_identifier)
        .collect()
}

fn unquote_identifier(name: &str) -> String {
    match name
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'))
    {
        Some(quoted) => quoted.replace("\"\"", "\""),
        None => name.to_lowercase(),
    }
}

/// Warns if address and host come from different sources, because one may be left over from earlier
/// work.
fn mixed_origins_note(server: &ServerEndpoint) -> Option<String> {
    let host = &server.host;
    let address = server.address.as_ref()?;
    if address.origin == host.origin {
        return None;
    }

    Some(format!(
        "host {} from {} uses address {} from {}",
        host.value, host.origin, address.value, address.origin
    ))
}

fn resolve_user(lookup: &ParameterLookup<'_>, env: &Env) -> Result<Sourced<String>> {
    let os_user = || {
        env.os_user()
            .map(|name| Sourced::new(name.to_owned(), Origin::OsUser))
    };
    let user = lookup.value("user").or_else(os_user).ok_or_else(|| {
        Error::config("no user specified, and the current OS user has no name")
            .hint("specify the user in the URL or in PGUSER")
    })?;
    reject_control_characters("user", &user)?;

    if user.value.chars().any(is_unsupported_in_user_name) {
        return Err(Error::config(format!(
            "the user from {} contains characters that are not supported for login",
            user.origin
        ))
        .hint("use a role with a plain name"));
    }

    Ok(user)
}

/// Whether a character makes sqlx panic when it prepares the user name for SCRAM.
///
/// RFC 4013 forbids private use, replacement and tag characters. Right-to-left letters may not
/// follow the protocol's own left-to-right prefix.
fn is_unsupported_in_user_name(character: char) -> bool {
    matches!(
        character,
        '\u{340}'
            | '\u{341}'
            | '\u{590}'..='\u{8ff}'
            | '\u{2ff0}'..='\u{2ffb}'
            | '\u{e000}'..='\u{f8ff}'
            | '\u{fb1d}'..='\u{fdff}'
            | '\u{fe70}'..='\u{fefe}'
            | '\u{fff0}'..='\u{ffff}'
            | '\u{1d173}'..='\u{1d17a}'
            | '\u{10800}'..='\u{10fff}'
            | '\u{1e800}'..='\u{1efff}'
            | '\u{e0000}'..='\u{10ffff}'
    )
}

fn resolve_database(
    lookup: &ParameterLookup<'_>,
    user: &Sourced<String>,
) -> Result<Sourced<String>> {
    let database = lookup
        .value("dbname")
        .unwrap_or_else(|| Sourced::new(user.value.clone(), Origin::Derived("the user name")));

    // psql accepts a whole connection string in place of the name, and that could hold a password.
    if database.value.contains("://") || database.value.contains('=') {
        return Err(Error::config(format!(
            "the name of the database from {} looks like a connection string",
            database.origin
        ))
        .hint("in a URL, write `?` before the first parameter")
        .hint(
            "put whole connection strings in --database-url, WHIZBANG_DATABASE_URL or DATABASE_URL",
        ));
    }

    reject_control_characters("database", &database)?;
    Ok(database)
}

pub(super) fn reject_control_characters(name: &str, setting: &Sourced<String>) -> Result<()> {
    if escape_terminal(&setting.value) != setting.value {
        return Err(Error::config(format!(
            "the {name} from {} contains control characters",
            setting.origin
        )));
    }
    Ok(())
}
