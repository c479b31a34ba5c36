//! Decides what the value of a connection string is: a database, another product's address, or
//! something that stands in for the real value.

use std::fmt;
use std::net::IpAddr;

use super::layer::StringDefinition;
use crate::settings::connection_string::{ConnectionString, ParameterOverrides};
use crate::settings::origin::Origin;

/// Parameters that Npgsql doesn't have, but the clients of SQL Server, MySQL or RabbitMQ do.
const FOREIGN_PARAMETERS: [&str; 12] = [
    "allowpublickeyretrieval",
    "allowuservariables",
    "attachdbfilename",
    "authentication",
    "characterset",
    "charset",
    "datasource",
    "encrypt",
    "initialcatalog",
    "multipleactiveresultsets",
    "trusted_connection",
    "virtualhost",
];
/// The default ports of SQL Server, MySQL, RabbitMQ and Redis.
const FOREIGN_PORTS: [&str; 4] = ["1433", "3306", "5672", "6379"];

#[derive(Clone, Debug)]
pub enum StringValue {
    Postgres(DatabaseAddress),
    /// It is for another product, such as SQL Server or Redis.
    Foreign,
    Empty,
    Placeholder,
    KeyVaultReference,
    /// It looks like a PostgreSQL connection string, but can't be parsed.
    Invalid {
        message: String,
        hints: Vec<String>,
    },
}

#[derive(Clone, Debug)]
pub struct DatabaseAddress {
    hosts: String,
    ports: String,
    database: String,
    /// Services that share a database differ in this.
    pub search_path: Option<String>,
    /// The certificate and password files that it names with relative paths, by parameter.
    pub relative_files: Vec<(&'static str, String)>,
}

impl StringValue {
    /// Classifies a value. Some strings are valid for several products, so one that the user has
    /// asked for by name is taken for PostgreSQL if that is possible.
    pub fn classify(
        definition: &StringDefinition,
        overrides: &ParameterOverrides,
        is_named: bool,
    ) -> Self {
        let text = definition.value.reveal().trim();
        if text.is_empty() {
            return Self::Empty;
        }
        if text.starts_with("@Microsoft.") {
            return Self::KeyVaultReference;
        }

        let origin = Origin::File(definition.location.clone());
        match ConnectionString::parse_with_overrides(text, &origin, overrides) {
            Ok(_) if !is_named && is_foreign(text) => Self::Foreign,
            Ok(string) => DatabaseAddress::new(&string).map_or(Self::Placeholder, Self::Postgres),
            Err(_) if is_foreign(text) => Self::Foreign,
            Err(_) if !text.contains(['=', '/']) => Self::Placeholder,
            Err(error) => Self::Invalid {
                message: error.message_with_causes(),
                hints: error.hints().to_vec(),
            },
        }
    }

    pub fn database(&self) -> Option<&DatabaseAddress> {
        match self {
            Self::Postgres(address) => Some(address),
            _ => None,
        }
    }

    pub fn is_for_postgres(&self) -> bool {
        matches!(self, Self::Postgres(_) | Self::Invalid { .. })
    }
}

impl DatabaseAddress {
    /// Returns `None` if a part of the address is a placeholder.
    fn new(string: &ConnectionString) -> Option<Self> {
        let part = |name, default: &str| {
            let value = string.get(name).unwrap_or(default);
            (!is_placeholder(value)).then(|| value.to_owned())
        };

        Some(Self {
            hosts: part("host", "")?.to_lowercase(),
            ports: part("port", "5432")?,
            database: part("dbname", string.get("user").unwrap_or_default())?,
            search_path: string.get("search_path").map(str::to_owned),
            relative_files: string.relative_files(),
        })
    }

    pub fn is_same_database(&self, other: &Self) -> bool {
        let is_same_host = self.hosts == other.hosts || (self.is_local() && other.is_local());
        is_same_host && self.ports == other.ports && self.database == other.database
    }

    /// Formats it as `orders on db.example`, so that the name survives if the end is cut off.
    pub fn name_first(&self) -> String {
        format!("{} on {}", self.database, self.server())
    }

    fn server(&self) -> String {
        match self.ports.as_str() {
            "5432" => self.hosts.clone(),
            ports => format!("{}:{ports}", self.hosts),
        }
    }

    pub fn is_local(&self) -> bool {
        // Without a host, it comes from a variable, and could be any.
        self.hosts.split(',').all(|host| {
            let is_loopback = host
                .parse()
                .is_ok_and(|address: IpAddr| address.is_loopback());
            is_loopback || host == "localhost" || host.starts_with('/')
        })
    }
}

impl fmt::Display for DatabaseAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.server(), self.database)
    }
}

/// Recognizes the tokens of deployment tools, such as `#{Host}#`, `$(Host)` and `__HOST__`.
fn is_placeholder(value: &str) -> bool {
    let is_between = |mark| value.starts_with(mark) && value.ends_with(mark);
    value.contains(['{', '<']) || value.starts_with('$') || is_between("__") || is_between("%")
}

fn is_foreign(text: &str) -> bool {
    if let Some((scheme, _)) = text.split_once("://")
        && !scheme.contains('=')
    {
        return !scheme.contains("postgres");
    }

    let text = text.to_lowercase();
    let parameters: Vec<(String, &str)> = text
        .split(';')
        .filter_map(|part| part.split_once('='))
        .map(|(name, value)| (name.replace(' ', ""), value.trim()))
        .collect();
    let value = |names: &[&str]| {
        let mut parameters = parameters.iter();
        parameters.find_map(|(name, value)| names.contains(&name.as_str()).then_some(*value))
    };

    let Some(host) = value(&["host", "server"]) else {
        // Redis and Kafka take `host:port`, and libpq's pairs are separated by spaces.
        let is_address = text.contains(':') && !text.contains([' ', '{', '(']);
        return (is_address || !parameters.is_empty()) && !text.contains("dbname=");
    };
    let port = value(&["port"]).or_else(|| host.rsplit([':', ',']).next());

    // SQL Server and MySQL say `Server`, which Npgsql accepts as well.
    let is_typical_of_others = value(&["server"]).is_some()
        && !host.contains("postgres")
        && port.is_none_or(|port| !port.ends_with("432"))
        && (host.contains(['\\', '('])
            || host.starts_with("tcp:")
            || host.contains(".mysql.")
            || host.ends_with(".database.windows.net")
            || matches!(value(&["userid", "uid", "user"]), Some("sa" | "root"))
            || matches!(value(&["sslmode"]), Some("none" | "preferred" | "required"))
            || matches!(value(&["integratedsecurity"]), Some("true" | "sspi")));

    is_typical_of_others
        || value(&FOREIGN_PARAMETERS).is_some()
        || port.is_some_and(|port| FOREIGN_PORTS.contains(&port))
}
