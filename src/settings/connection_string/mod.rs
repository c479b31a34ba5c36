//! Parses a pasted connection string: a URL, or `key=value` pairs in libpq or .NET syntax.
//!
//! Errors quote only the names of parameters, because after a syntax error any other text could be
//! part of a password.

mod drivers;
mod overrides;
mod pairs;
mod stray_password;
mod url;

use std::collections::BTreeMap;
use std::path::Path;

pub use self::overrides::ParameterOverrides;
use super::mask::Secret;
use super::origin::Origin;
use crate::error::{Error, Result};
use crate::platform::environment::PASSWORD_FILE;

const URL_TEMPLATE: &str = "postgresql://USER@HOST:PORT/DATABASE";

/// Quotes that may have been copied along with the string.
const QUOTES: [(char, char); 5] = [('"', '"'), ('\'', '\''), ('`', '`'), ('“', '”'), ('‘', '’')];

/// The parameters whose values are paths.
const FILE_PARAMETERS: [&str; 4] = ["sslrootcert", "sslcert", "sslkey", "passfile"];

pub(super) const SEPARATOR_HINT: &str = "separate the parameters as in `Host=db;Port=5432`, \
     `host=db port=5432` or `/orders?user=ann&port=5432`";

/// The decoded parameters of a connection string, under libpq's names.
#[derive(Clone, Debug)]
pub(super) struct ConnectionString {
    parameters: BTreeMap<String, Secret>,
    /// The separator between parameters.
    separator: &'static str,
    /// Whether it is in Npgsql's or JDBC's syntax, where verification needs no root certificate.
    pub is_driver_syntax: bool,
}

impl ConnectionString {
    /// Parses a connection string in any supported syntax. `origin` is used in error messages.
    pub fn parse(text: &str, origin: &Origin) -> Result<Self> {
        Self::parse_with_overrides(text, origin, &ParameterOverrides::default())
    }

    /// Like [`parse`](Self::parse). A parameter that is overridden may be one that is not supported.
    pub fn parse_with_overrides(
        text: &str,
        origin: &Origin,
        overrides: &ParameterOverrides,
    ) -> Result<Self> {
        let mut string = Self::parse_text(text, origin, overrides)?;
        overrides.apply(&mut string, origin)?;
        Ok(string)
    }

    fn parse_text(text: &str, origin: &Origin, overrides: &ParameterOverrides) -> Result<Self> {
        let text = strip_wrapping(text);
        let builder = ConnectionStringBuilder {
            origin,
            overrides,
            parameters: BTreeMap::new(),
            is_driver_syntax: false,
        };
        if let Some(rest) = text.strip_prefix("jdbc:postgresql://") {
            return url::parse_jdbc(rest, builder);
        }

        let result = match text.split_once("://") {
            Some(("postgres" | "postgresql", rest)) => url::parse(rest, builder),
            Some((scheme, _)) if !scheme.contains('=') => {
                Err(builder.error("is not a PostgreSQL URL"))
            }
            _ if text.contains('=') => pairs::parse(text, builder),
            _ => Err(builder.error("is neither a URL nor `key=value` pairs")),
        };
        result.map_err(|error| with_default_hint(error, origin))
    }

    /// Returns a parameter's value. An empty value counts as unset.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.parameters
            .get(name)
            .map(Secret::reveal)
            .filter(|value| !value.is_empty())
    }

    /// Sets the user. If that replaces a different user, that user's password is dropped.
    pub fn set_user(&mut self, user: &str) {
        if self.get("user").is_some_and(|current| current != user) {
            self.parameters.remove("password");
        }
        self.parameters.insert("user".to_owned(), Secret::new(user));
    }

    /// The parameters that name a file by a relative path, with those paths. Settings that were
    /// written on Windows separate folders by backslashes.
    pub fn relative_files(&self) -> Vec<(&'static str, String)> {
        let relative = |name| {
            let path = self.get(name).filter(|path| *path != "system")?;
            let is_relative = Path::new(path).is_relative();
            is_relative.then(|| (name, path.replace('\\', "/")))
        };
        FILE_PARAMETERS.into_iter().filter_map(relative).collect()
    }

    /// Resolves relative paths against `dir`, for the files that exist there.
    pub fn locate_files(&mut self, dir: &Path) {
        for (name, file) in self.relative_files() {
            let path = dir.join(file);
            if path.is_file() {
                let path = Secret::new(path.to_string_lossy());
                self.parameters.insert(name.to_owned(), path);
            }
        }
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.parameters.keys().map(String::as_str)
    }

    /// Joins parameters in this string's syntax, for a hint.
    pub fn join_parameters(&self, parameters: &[&str]) -> String {
        parameters.join(self.separator)
    }

    /// Builds a connection string from a section of the service file.
    pub fn from_pairs(pairs: impl IntoIterator<Item = (String, String)>) -> Self {
        let parameters = pairs
            .into_iter()
            .map(|(name, value)| (name, Secret::new(value)))
            .collect();

        Self {
            parameters,
            // Hints put backticks around the joined text, so this gives "`a` and `b`".
            separator: "` and `",
            is_driver_syntax: false,
        }
    }
}

/// Whether a text is a PostgreSQL URL, or has a host among its `key=value` pairs. It need not be
/// valid.
pub fn looks_like_connection_string(text: &str) -> bool {
    const SCHEMES: [&str; 3] = ["postgres://", "postgresql://", "jdbc:postgresql://"];

    let text = strip_wrapping(text);
    let is_url = SCHEMES.iter().any(|scheme| text.starts_with(scheme));
    let has_host = text
        .split([';', ' '])
        .filter_map(|pair| pair.split_once('='))
        .any(|(name, _)| ["host", "server"].contains(&name.to_lowercase().as_str()));
    is_url || has_host
}

fn with_default_hint(error: Error, origin: &Origin) -> Error {
    if !error.hints().is_empty() {
        return error;
    }

    error.hint(match origin {
        Origin::Demo => "write it as postgresql://USER:PASSWORD@HOST:PORT/DATABASE".to_owned(),
        _ => format!(
            "write it as {URL_TEMPLATE}, with the password in PGPASSWORD or {PASSWORD_FILE}"
        ),
    })
}

/// Strips text that was copied along with the string: white space, quotes, and the `psql` prefix
/// that web consoles add.
fn strip_wrapping(text: &str) -> &str {
    let text = text.trim();
    let text = text.strip_prefix("psql ").map_or(text, str::trim_start);
    let unquote = |(open, close)| text.strip_prefix(open)?.strip_suffix(close);
    QUOTES.into_iter().find_map(unquote).map_or(text, str::trim)
}

/// Collects the parameters while a string is parsed.
struct ConnectionStringBuilder<'a> {
    origin: &'a Origin,
    overrides: &'a ParameterOverrides,
    parameters: BTreeMap<String, Secret>,
    is_driver_syntax: bool,
}

impl ConnectionStringBuilder<'_> {
    fn add(&mut self, name: &str, value: String) -> Result<()> {
        self.require_no_password(name, &value)?;
        if self.parameters.contains_key(name) {
            return Err(self
                .error(&format!("sets `{name}` twice"))
                .hint("keep one of them"));
        }
        self.parameters.insert(name.to_owned(), Secret::new(value));
        Ok(())
    }

    /// Fails if a missing separator has joined the password to the value of another parameter.
    fn require_no_password(&self, name: &str, value: &str) -> Result<()> {
        if stray_password::is_in_value(name, value) {
            let problem = format!("has a password within the value of `{name}`");
            return Err(self.error(&problem).hint(SEPARATOR_HINT));
        }
        Ok(())
    }

    /// Finishes parsing. Without an explicit mode, `ssl=true` selects `implied_mode`.
    fn build(mut self, implied_mode: &str, separator: &'static str) -> ConnectionString {
        match self.parameters.get("ssl").map(Secret::reveal) {
            Some("true") => {
                self.parameters.remove("ssl");
                self.parameters
                    .entry("sslmode".to_owned())
                    .or_insert_with(|| Secret::new(implied_mode));
            }
            // The drivers still prefer TLS in this case, which is our default too.
            Some("false") if self.is_driver_syntax => {
                self.parameters.remove("ssl");
            }
            _ => {}
        }

        ConnectionString {
            parameters: self.parameters,
            separator,
            is_driver_syntax: self.is_driver_syntax,
        }
    }

    fn error(&self, problem: &str) -> Error {
        Error::config(format!(
            "the connection string from {} {problem}",
            self.origin
        ))
    }
}
