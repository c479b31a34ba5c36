//! Pairs up the hosts, addresses and ports of a target the way libpq does.

use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;

use super::env::Env;
use super::lookup::Lookup;
use super::mask::Secret;
use super::origin::{Origin, Sourced};
use super::target::refuse_unprintable;
use crate::error::{Error, Result};

const DEFAULT_PORT: u16 = 5432;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Host {
    /// A name or an address, without brackets.
    Tcp(String),
    /// The folder of a Unix socket.
    Socket(PathBuf),
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp(address) if address.contains(':') => write!(f, "[{address}]"),
            Self::Tcp(name) => f.write_str(name),
            Self::Socket(folder) => write!(f, "{}", folder.display()),
        }
    }
}

#[derive(Clone, Debug)]
pub struct Server {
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
    /// Falls back to any server if there is no primary. Only Npgsql and JDBC have it.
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

    /// libpq's name.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub(super) fn resolve(lookup: &Lookup<'_>) -> Result<Sourced<Self>> {
        let Some(given) = lookup.value("target_session_attrs") else {
            return Ok(Sourced::default(Self::Any));
        };

        match Self::ALL
            .into_iter()
            .find(|wanted| wanted.name() == given.value)
        {
            Some(wanted) => Ok(Sourced::new(wanted, given.origin)),
            None => Err(Error::config(format!(
                "target_session_attrs from {} has an invalid value",
                given.origin
            ))
            .hint(format!(
                "use one of {}",
                Self::ALL.map(Self::name).join(", ")
            ))),
        }
    }
}

impl fmt::Display for WantedServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Whether the servers are tried in random order (`load_balance_hosts`).
pub(super) fn shuffled(lookup: &Lookup<'_>) -> Result<Sourced<bool>> {
    let Some(given) = lookup.value("load_balance_hosts") else {
        return Ok(Sourced::default(false));
    };

    match given.value.as_str() {
        "random" => Ok(Sourced::new(true, given.origin)),
        "disable" => Ok(Sourced::new(false, given.origin)),
        _ => Err(Error::config(format!(
            "load_balance_hosts from {} has an invalid value",
            given.origin
        ))
        .hint("use disable or random")),
    }
}

/// Returns at least one server, in order. Passwords are filled in later.
pub(super) fn resolve(lookup: &Lookup<'_>, env: &Env) -> Result<Vec<Server>> {
    let addresses = lookup.value("hostaddr");
    let hosts = lookup.value("host").or_else(|| addresses.clone());

    // Addresses that only repeat the hosts add nothing.
    let addresses = addresses
        .filter(|addresses| {
            hosts
                .as_ref()
                .is_some_and(|hosts| hosts.value != addresses.value)
        })
        .map(|addresses| addresses.map(|addresses| list(&addresses)));

    let hosts = hosts.map_or_else(
        || Sourced::default(vec![String::new()]),
        |hosts| hosts.map(|hosts| list(&hosts)),
    );
    let ports = ports(lookup)?;
    let count = hosts.value.len();
    if let Some(addresses) = addresses
        .as_ref()
        .filter(|addresses| addresses.value.len() != count)
    {
        return Err(Error::config(format!(
            "host from {} and hostaddr from {} have different lengths ({count} and {})",
            hosts.origin,
            addresses.origin,
            addresses.value.len()
        ))
        .hint("specify one address for each host"));
    }

    if ports.value.len() != 1 && ports.value.len() != count {
        return Err(Error::config(format!(
            "host from {} and port from {} have different lengths ({count} and {})",
            hosts.origin,
            ports.origin,
            ports.value.len()
        ))
        .hint("specify one port for all hosts, or one for each"));
    }

    let Sourced {
        value: names,
        origin,
    } = hosts;
    let server = |(at, name): (usize, String)| {
        let port = ports
            .value
            .get(at)
            .or(ports.value.first())
            .copied()
            .unwrap_or(DEFAULT_PORT);

        let address = addresses
            .as_ref()
            .map(|addresses| address(at, addresses))
            .transpose()?
            .flatten();
        let host = if name.is_empty() {
            default_host(env, port)
        } else {
            host(Sourced::new(name, origin.clone()), address.as_ref())?
        };

        Ok(Server {
            host,
            address,
            port: Sourced::new(port, ports.origin.clone()),
            password: None,
        })
    };

    names.into_iter().enumerate().map(server).collect()
}

fn list(text: &str) -> Vec<String> {
    text.split(',')
        .map(|part| part.trim_matches(' ').to_owned())
        .collect()
}

fn ports(lookup: &Lookup<'_>) -> Result<Sourced<Vec<u16>>> {
    let Some(given) = lookup.value("port") else {
        return Ok(Sourced::default(vec![DEFAULT_PORT]));
    };

    let port = |text: &String| {
        if text.is_empty() {
            Some(DEFAULT_PORT)
        } else {
            text.parse().ok().filter(|port| *port > 0)
        }
    };

    match list(&given.value).iter().map(port).collect() {
        Some(ports) => Ok(Sourced::new(ports, given.origin)),
        // Never show the value: it may be part of a password that was not URL-encoded.
        None => Err(Error::config(format!(
            "the port from {} is not a number from 1 to 65535",
            given.origin
        ))
        .hint(
            "put the port after the host, as in db.example:5432; in a password, encode : as %3A \
             and / as %2F",
        )),
    }
}

fn address(at: usize, addresses: &Sourced<Vec<String>>) -> Result<Option<Sourced<IpAddr>>> {
    let Some(text) = addresses.value.get(at).filter(|text| !text.is_empty()) else {
        return Ok(None);
    };

    match text.parse() {
        Ok(address) => Ok(Some(Sourced::new(address, addresses.origin.clone()))),
        Err(_) => Err(Error::config(format!(
            "hostaddr from {} is not an IP address",
            addresses.origin
        ))
        .hint("put host names in host or PGHOST")),
    }
}

fn host(given: Sourced<String>, address: Option<&Sourced<IpAddr>>) -> Result<Sourced<Host>> {
    if given.value.starts_with('@') {
        return Err(Error::config(format!(
            "the host from {} is an abstract socket",
            given.origin
        ))
        .hint("use a socket directory or a host name"));
    }

    refuse_unprintable("host", &given)?;
    Ok(match address {
        // As in libpq, an address overrides a socket.
        Some(address) if given.value.starts_with('/') => {
            Sourced::new(Host::Tcp(address.value.to_string()), address.origin.clone())
        }
        None if given.value.starts_with('/') => given.map(|folder| Host::Socket(folder.into())),
        _ => given.map(Host::Tcp),
    })
}

fn default_host(env: &Env, port: u16) -> Sourced<Host> {
    let socket = format!(".s.PGSQL.{port}");
    match env
        .socket_folders()
        .iter()
        .find(|folder| folder.join(&socket).exists())
    {
        Some(folder) => Sourced::new(
            Host::Socket(folder.clone()),
            Origin::Derived("a server socket was found there"),
        ),
        None => Sourced::new(Host::Tcp("localhost".to_owned()), Origin::Default),
    }
}
