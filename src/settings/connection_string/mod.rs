//! Parses a pasted connection string: a URL, or `key=value` pairs in libpq or .NET syntax.
//!
//! Errors quote only the names of parameters. If a password breaks the syntax, the text after it
//! may be a piece of it.

mod drivers;
mod pairs;
mod url;

use std::collections::BTreeMap;

use super::mask::Secret;
use super::origin::Origin;
use crate::error::{Error, Result};

const FORM: &str = "postgresql://USER@HOST:PORT/DATABASE";

/// Quotes that may have been copied along with the string.
const QUOTES: [(char, char); 5] = [('"', '"'), ('\'', '\''), ('`', '`'), ('“', '”'), ('‘', '’')];

/// The decoded parameters of a connection string, under libpq's names.
#[derive(Clone, Debug)]
pub(super) struct ConnectionString {
    parameters: BTreeMap<String, Secret>,
    /// The separator between parameters.
    separator: &'static str,
    /// Whether it is in Npgsql's or JDBC's syntax, where verification needs no root certificate.
    pub of_driver: bool,
}

impl ConnectionString {
    /// Reads a string in any of its forms. `origin` is for messages.
    pub fn parse(text: &str, origin: &Origin) -> Result<Self> {
        let text = unwrapped(text);
        let parameters = Parameters {
            origin,
            found: BTreeMap::new(),
            of_driver: false,
        };
        if let Some(rest) = text.strip_prefix("jdbc:postgresql://") {
            return url::read_jdbc(rest, parameters);
        }

        match text.split_once("://") {
            Some(("postgres" | "postgresql", rest)) => url::read(rest, parameters),
            Some((scheme, _)) if !scheme.contains('=') => {
                Err(parameters.invalid("is not a PostgreSQL URL"))
            }
            _ if text.contains('=') => pairs::read(text, parameters),
            _ => Err(parameters.invalid("is neither a URL nor `key=value` pairs")),
        }
        .map_err(|error| {
            if error.hints().is_empty() {
                error.hint(write_as_url())
            } else {
                error
            }
        })
    }

    /// An empty value counts as unset.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.parameters
            .get(name)
            .map(Secret::reveal)
            .filter(|value| !value.is_empty())
    }

    /// Logs in as another user, without the password of the one that the string names.
    pub fn set_user(&mut self, user: &str) {
        if self.get("user").is_some_and(|named| named != user) {
            self.parameters.remove("password");
        }
        self.parameters.insert("user".to_owned(), Secret::new(user));
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.parameters.keys().map(String::as_str)
    }

    /// Joins parameters in this string's syntax, for a hint.
    pub fn written(&self, parameters: &[&str]) -> String {
        parameters.join(self.separator)
    }

    /// Builds a connection string from a section of the service file.
    pub fn of_lines(lines: impl IntoIterator<Item = (String, String)>) -> Self {
        let parameters = lines
            .into_iter()
            .map(|(name, value)| (name, Secret::new(value)))
            .collect();

        Self {
            parameters,
            separator: "` and `",
            of_driver: false,
        }
    }
}

fn write_as_url() -> String {
    format!("write it as {FORM}, with the password in PGPASSWORD or ~/.pgpass")
}

/// Strips copy-and-paste debris: white space, quotes, and the `psql` prefix that web consoles add.
fn unwrapped(text: &str) -> &str {
    let text = text.trim();
    let text = text.strip_prefix("psql ").map_or(text, str::trim_start);
    let within = |(open, close)| text.strip_prefix(open)?.strip_suffix(close);
    QUOTES.into_iter().find_map(within).map_or(text, str::trim)
}

/// The parameters found so far.
struct Parameters<'a> {
    origin: &'a Origin,
    found: BTreeMap<String, Secret>,
    of_driver: bool,
}

impl Parameters<'_> {
    fn add(&mut self, name: &str, value: String) -> Result<()> {
        if self.found.contains_key(name) {
            return Err(self
                .invalid(&format!("sets `{name}` twice"))
                .hint("keep one of them"));
        }
        self.found.insert(name.to_owned(), Secret::new(value));
        Ok(())
    }

    /// Finishes parsing. Without an explicit mode, `ssl=true` selects `mode_of_ssl`.
    fn done(mut self, mode_of_ssl: &str, separator: &'static str) -> ConnectionString {
        match self.found.get("ssl").map(Secret::reveal) {
            Some("true") => {
                self.found.remove("ssl");
                self.found
                    .entry("sslmode".to_owned())
                    .or_insert_with(|| Secret::new(mode_of_ssl));
            }
            // The drivers still prefer TLS in this case, which is our default too.
            Some("false") if self.of_driver => drop(self.found.remove("ssl")),
            _ => {}
        }

        ConnectionString {
            parameters: self.found,
            separator,
            of_driver: self.of_driver,
        }
    }

    fn invalid(&self, what: &str) -> Error {
        Error::config(format!("the connection string from {} {what}", self.origin))
    }
}
