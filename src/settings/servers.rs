//! Pairs up the hosts, addresses and ports of a target the way libpq does.

use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;

use super::env::Env;
use super::lookup::ParameterLookup;
use super::mask::Secret;
use super::origin::{Origin, Sourced};
use super::target::reject_control_characters;
use crate::error::{Error, Result};

const DEFAULT_PORT: u16 = 5432;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Host {
    /// A name or an address, without brackets.
    Tcp(String),
    /// The directory of a Unix socket.
    Socket(PathBuf),
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp(address) if address.contains(':') => write!(f, "[{address}]"),
            Self::Tcp(name) => f.write_str(name),
            Self::Socket(dir) => write!(f, "{}", dir.display()),
        }
    }
}

#[derive(Clone, Debug)]
pub struct ServerEndpoint {
    /// The server's certificate must match this name.
    pub host: Sourced<Host>,
    /// An explicit address, used instead of resolving the host name.
    pub address: Option<Sourced<IpAddr>>,
    /// Sockets have a port too, as part of their file name.
    pub port: Sourced<u16>,
    pub password: Option<Sourced<Secret>>,
}

/// Which servers are acceptable (`target_session_attrs`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum WantedServer {
    Any,
    ReadWrite,
    ReadOnly,
    Primary,
    Standby,
    /// Falls back to any server if there is no standby.
    PreferStandby,
    /// Falls back to any server if there is no primary. Only Npgsql and JDBC define this value.
    PreferPrimary,
}

impl WantedServer {
    const ALL: [Self; 7] = [
        Self::Any,
        Self::ReadWrite,
        Self::ReadOnly,
        Self::Primary,
        Self::Standby,
        Self::PreferStandby,
        Self::PreferPrimary,
    ];

    /// The value of `target_session_attrs` in libpq's spelling.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub(super) fn resolve(lookup: &ParameterLookup<'_>) -> Result<Sourced<Self>> {
        let Some(Sourced { value, origin }) = lookup.value("target_session_attrs") else {
            return Ok(Sourced::default(Self::Any));
        };
        if let Some(wanted) = Self::ALL.into_iter().find(|wanted| wanted.name() == value) {
            return Ok(Sourced::new(wanted, origin));
        }

        let message = format!("target_session_attrs from {origin} has an invalid value");
        let names = Self::ALL.map(Self::name).join(", ");
        Err(Error::config(message).hint(format!("use one of {names}")))
    }
}

impl fmt::Display for WantedServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Whether the servers are tried in random order (`load_balance_hosts`).
pub(super) fn resolve_load_balancing(lookup: &ParameterLookup<'_>) -> Result<Sourced<bool>> {
    let Some(Sourced { value, origin }) = lookup.value("load_balance_hosts") else {
        return Ok(Sourced::default(false));
    };

    match value.as_str() {
        "random" => Ok(Sourced::new(true, origin)),
        "disable" => Ok(Sourced::new(false, origin)),
        _ => {
            let message = format!("load_balance_hosts from {origin} has an invalid value");
            Err(Error::config(message).hint("use disable or random"))
        }
    }
}

/// Resolves the servers in order. There is at least one. Passwords are filled in later.
pub(super) fn resolve(lookup: &ParameterLookup<'_>, env: &Env) -> Result<Vec<ServerEndpoint>> {
    let addresses = lookup.value("hostaddr");
    let hosts = lookup
        .value("host")
        .or_else(|| addresses.clone())
        .unwrap_or_else(|| Sourced::default(String::new()));

    // Addresses that only repeat the hosts add nothing.
    let addresses = addresses
        .filter(|addresses| addresses.value != hosts.value)
        .map(split_list);
    let hosts = split_list(hosts);
    let ports = resolve_ports(lookup)?;
    check_lengths(&hosts, addresses.as_ref(), &ports)?;

    let mut servers = Vec::new();
    for (index, name) in hosts.value.into_iter().enumerate() {
        // A single port applies to all hosts.
        let port = ports
            .value
            .get(index)
            .or(ports.value.first())
            .copied()
            .unwrap_or(DEFAULT_PORT);
        let address = match &addresses {
            Some(addresses) => parse_address(addresses, index)?,
            None => None,
        };
        let host = if name.is_empty() {
            default_host(env, port)
        } else {
            parse_host(Sourced::new(name, hosts.origin.clone()), address.as_ref())?
        };

        servers.push(ServerEndpoint {
            host,
            address,
            port: Sourced::new(port, ports.origin.clone()),
            password: None,
        });
    }
    Ok(servers)
}

fn check_lengths(
    hosts: &Sourced<Vec<String>>,
    addresses: Option<&Sourced<Vec<String>>>,
    ports: &Sourced<Vec<u16>>,
) -> Result<()> {
    let host_count = hosts.value.len();
    if let Some(addresses) = addresses
        && addresses.value.len() != host_count
    {
        return Err(Error::config(format!(
            "host from {} and hostaddr from {} have different lengths ({host_count} and {})",
            hosts.origin,
            addresses.origin,
            addresses.value.len()
        ))
        .hint("specify one address for each host"));
    }

    if ports.value.len() != 1 && ports.value.len() != host_count {
        return Err(Error::config(format!(
            "host from {} and port from {} have different lengths ({host_count} and {})",
            hosts.origin,
            ports.origin,
            ports.value.len()
        ))
        .hint("specify one port for all hosts, or one for each"));
    }
    Ok(())
}

fn split_list(list: Sourced<String>) -> Sourced<Vec<String>> {
    list.map(|text| {
        text.split(',')
            .map(|part| part.trim_matches(' ').to_owned())
            .collect()
    })
}

fn resolve_ports(lookup: &ParameterLookup<'_>) -> Result<Sourced<Vec<u16>>> {
    let Some(Sourced { value, origin }) = lookup.value("port").map(split_list) else {
        return Ok(Sourced::default(vec![DEFAULT_PORT]));
    };
    if let Some(ports) = value.iter().map(|port| parse_port(port)).collect() {
        return Ok(Sourced::new(ports, origin));
    }

    // Never show the value: it may be part of a password that was not URL-encoded.
    let message = format!("the port from {origin} is not a number from 1 to 65535");
    Err(Error::config(message).hint(
        "put the port after the host, as in db.example:5432; \
         in a password, encode : as %3A and / as %2F",
    ))
}

fn parse_port(text: &str) -> Option<u16> {
    if text.is_empty() {
        return Some(DEFAULT_PORT);
    }
    text.parse().ok().filter(|port| *port > 0)
}

fn parse_address(
    addresses: &Sourced<Vec<String>>,
    index: usize,
) -> Result<Option<Sourced<IpAddr>>> {
    let Some(text) = addresses.value.get(index).filter(|text| !text.is_empty()) else {
        return Ok(None);
    };

    let origin = &addresses.origin;
    let address = text.parse().map_err(|_| {
        Error::config(format!("hostaddr from {origin} is not an IP address"))
            .hint("put host names in host or PGHOST")
    })?;
    Ok(Some(Sourced::new(address, origin.clone())))
}

fn parse_host(name: Sourced<String>, address: Option<&Sourced<IpAddr>>) -> Result<Sourced<Host>> {
    if name.value.starts_with('@') {
        let message = format!("the host from {} is an abstract socket", name.origin);
        return Err(Error::config(message).hint("use a socket directory or a host name"));
    }
    reject_control_characters("host", &name)?;

    if !name.value.starts_with('/') {
        // This is part of a connection string, and may be a password. It must not be looked up.
        if name.value.contains(['=', '@']) {
            let message = format!("the host from {} is not a valid host name", name.origin);
            return Err(Error::config(message).hint("specify only its name or address"));
        }
        return Ok(name.map(Host::Tcp));
    }
    Ok(match address {
        // As in libpq, an address overrides a socket.
        Some(address) => Sourced::new(Host::Tcp(address.value.to_string()), address.origin.clone()),
        None => name.map(|dir| Host::Socket(dir.into())),
    })
}

/// Returns the first directory that has a socket for `port`, or else `localhost`.
fn default_host(env: &Env, port: u16) -> Sourced<Host> {
    let socket_name = format!(".s.PGSQL.{port}");
    let dir = env
        .socket_dirs()
        .iter()
        .find(|dir| dir.join(&socket_name).exists());
    match dir {
        Some(dir) => Sourced::new(
            Host::Socket(dir.clone()),
            Origin::Derived("a server socket was found there"),
        ),
        None => Sourced::new(Host::Tcp("localhost".to_owned()), Origin::Default),
    }
}
