//! One source of a service's configuration, reduced to its connection strings.

use std::path::Path;

use super::settings_file::{self, SettingsEntry};
use crate::settings::env::Env;
use crate::settings::mask::Secret;
use crate::settings::url_source::UrlSource;

const SECTION: &str = "ConnectionStrings:";
/// The prefixes of Azure App Service. .NET puts all of them into the same section.
const APP_SERVICE_PREFIXES: [&str; 5] = [
    "POSTGRESQLCONNSTR_",
    "CUSTOMCONNSTR_",
    "SQLCONNSTR_",
    "SQLAZURECONNSTR_",
    "MYSQLCONNSTR_",
];

/// The connection strings of a source, unless it can't be read.
pub type ConfigLayer = Result<Vec<StringDefinition>, UnreadableSource>;

#[derive(Clone, Debug)]
pub struct StringDefinition {
    pub name: String,
    pub value: Secret,
    /// The file or variable, for display.
    pub location: String,
    pub source: UrlSource,
}

#[derive(Clone, Debug)]
pub struct UnreadableSource {
    pub location: String,
    pub cause: String,
}

/// A file that has configuration.
#[derive(Clone, Copy)]
pub struct SourceFile<'f> {
    pub path: &'f Path,
    /// The path for display.
    pub location: &'f str,
}

impl SourceFile<'_> {
    pub fn read_text(self) -> Result<String, UnreadableSource> {
        settings_file::read_text(self.path).map_err(|cause| self.unreadable(cause))
    }

    pub fn read_json(self) -> Result<Vec<SettingsEntry>, UnreadableSource> {
        settings_file::parse_json(&self.read_text()?).map_err(|cause| self.unreadable(cause))
    }

    pub fn unreadable(self, cause: String) -> UnreadableSource {
        UnreadableSource {
            location: self.location.to_owned(),
            cause,
        }
    }

    pub fn json_layer(self) -> ConfigLayer {
        let entries = self.read_json()?.into_iter();
        let definitions = entries.filter_map(|entry| {
            let name = strip_prefix_ignoring_case(&entry.key, SECTION)?;
            // A deeper key is a section of its own.
            (!name.contains(':')).then(|| self.define(name, &entry))
        });
        Ok(definitions.collect())
    }

    pub fn define(self, name: &str, entry: &SettingsEntry) -> StringDefinition {
        self.define_at(name, &entry.value, Some(&entry.key))
    }

    /// Defines a connection string that is the whole file, as in a mounted Kubernetes Secret.
    pub fn define_whole(self, name: &str, text: &str) -> StringDefinition {
        self.define_at(name, text, None)
    }

    fn define_at(self, name: &str, value: &str, key: Option<&str>) -> StringDefinition {
        StringDefinition {
            name: name.to_owned(),
            value: Secret::new(value),
            location: self.location.to_owned(),
            source: UrlSource::File {
                file: self.path.to_owned(),
                key: key.map(str::to_owned),
            },
        }
    }
}

/// The name of the connection string that a variable holds, if it holds one.
pub fn connection_name(variable: &str) -> Option<String> {
    let key = variable.replace("__", ":");
    let mut prefixes = std::iter::once(SECTION).chain(APP_SERVICE_PREFIXES);
    let name = prefixes.find_map(|prefix| strip_prefix_ignoring_case(&key, prefix))?;
    (!name.is_empty() && !name.contains(':')).then(|| name.to_owned())
}

/// The connection strings in this process's variables whose names begin with `prefix`.
pub fn variable_layer(env: &Env, prefix: &str) -> Vec<StringDefinition> {
    define_variables(env, |variable, _| {
        connection_name(strip_prefix_ignoring_case(variable, prefix)?)
    })
}

/// Aspire also sets `MY_DB_URI` for `my-db`, which .NET itself doesn't read.
pub fn aspire_uris(env: &Env) -> Vec<StringDefinition> {
    define_variables(env, |variable, value| {
        let name = variable.strip_suffix("_URI")?.to_lowercase();
        value
            .starts_with("postgres")
            .then(|| name.replace('_', "-"))
    })
}

fn define_variables(
    env: &Env,
    to_name: impl Fn(&str, &str) -> Option<String>,
) -> Vec<StringDefinition> {
    let definitions = env.variables().iter().filter_map(|(variable, value)| {
        let variable = variable.to_str()?;
        let value = value.to_str()?;
        Some(StringDefinition {
            name: to_name(variable, value)?,
            value: Secret::new(value),
            location: format!("${variable}"),
            source: UrlSource::Variable {
                env: variable.to_owned(),
            },
        })
    });
    definitions.collect()
}

pub fn strip_prefix_ignoring_case<'t>(text: &'t str, prefix: &str) -> Option<&'t str> {
    let (start, rest) = text.split_at_checked(prefix.len())?;
    start.eq_ignore_ascii_case(prefix).then_some(rest)
}
