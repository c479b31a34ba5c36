//! Parses a pasted connection string: a URL, or `key=value` pairs in libpq or .NET syntax.
//!
//! Errors quote only the names of known parameters. If a password breaks the syntax, any other part of the string may
//! be a piece of it.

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
}

impl ConnectionString {
    /// Reads a string in any of its forms. `origin` is for messages.
    pub fn parse(text: &str, origin: &Origin) -> Result<Self> {
        let text = unwrapped(text);
        let parameters = Parameters { origin, found: BTreeMap::new() };
        if let Some(rest) = text.strip_prefix("jdbc:postgresql://") {
            return url::read_jdbc(rest, parameters);
        }
        match text.split_once("://") {
            Some(("postgres" | "postgresql", rest)) => url::read(rest, parameters),
            Some((scheme, _)) if !scheme.contains('=') => Err(parameters.invalid("is not a PostgreSQL URL")),
            _ if text.contains('=') => pairs::read(text, parameters),
            _ => Err(parameters.invalid("is neither a URL nor `key=value` pairs")),
        }
        .map_err(|error| if error.hints().is_empty() { error.hint(write_as_url()) } else { error })
    }

    /// An empty value counts as unset.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.parameters.get(name).map(Secret::reveal).filter(|value| !value.is_empty())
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
        let parameters = lines.into_iter().map(|(name, value)| (name, Secret::new(value))).collect();
        Self { parameters, separator: "` and `" }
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
}

impl Parameters<'_> {
    fn add(&mut self, name: &str, value: String) -> Result<()> {
        if self.found.contains_key(name) {
            return Err(self.invalid(&format!("sets `{name}` twice")).hint("keep one of them"));
        }
        self.found.insert(name.to_owned(), Secret::new(value));
        Ok(())
    }

    /// Finishes parsing. Without an explicit mode, `ssl=true` selects `mode_of_ssl`.
    fn done(mut self, mode_of_ssl: &str, separator: &'static str) -> ConnectionString {
        if self.found.get("ssl").is_some_and(|ssl| ssl.reveal() == "true") {
            self.found.remove("ssl");
            self.found.entry("sslmode".to_owned()).or_insert_with(|| Secret::new(mode_of_ssl));
        }
        ConnectionString { parameters: self.found, separator }
    }

    fn invalid(&self, what: &str) -> Error {
        Error::config(format!("the connection string from {} {what}", self.origin))
    }
}
