//! One source of a service's configuration, reduced to what may be a connection string.

use std::path::Path;

use super::settings_file::{self, SettingsEntry};
use crate::settings::env::Env;
use crate::settings::looks_like_connection_string;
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
    /// The name in the section `ConnectionStrings`, or the whole key of any other setting.
    pub name: String,
    /// Whether it is outside that section, so that only its value can tell what it is.
    pub is_other_setting: bool,
    pub value: Secret,
    /// The file or variable, for display.
    pub location: String,
    pub source: UrlSource,
}

impl StringDefinition {
    /// The variable that sets it, such as `ConnectionStrings__orders`.
    pub fn variable(&self) -> String {
        let section = if self.is_other_setting { "" } else { SECTION };
        format!("{section}{}", self.name).replace(':', "__")
    }

    /// Whether its section or its value says that it is a connection string.
    pub fn is_connection_string(&self) -> bool {
        !self.is_other_setting || looks_like_connection_string(self.value.reveal())
    }

    pub fn has_same_key(&self, other: &Self) -> bool {
        self.is_other_setting == other.is_other_setting
            && self.name.eq_ignore_ascii_case(&other.name)
    }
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
        let definitions = entries.map(|entry| {
            // A deeper key is a section of its own.
            let name = strip_prefix_ignoring_case(&entry.key, SECTION);
            match name.filter(|name| !name.contains(':')) {
                Some(name) => self.define(name, &entry),
                None => self.define_other(&entry.key, &entry),
            }
        });
        Ok(definitions.collect())
    }

    pub fn define_variable(self, variable: &str, entry: &SettingsEntry) -> StringDefinition {
        match connection_name(variable) {
            Some(name) => self.define(&name, entry),
            None => self.define_other(&variable.replace("__", ":"), entry),
        }
    }

    fn define(self, name: &str, entry: &SettingsEntry) -> StringDefinition {
        self.define_at(name, &entry.value, Some(&entry.key))
    }

    fn define_other(self, key: &str, entry: &SettingsEntry) -> StringDefinition {
        StringDefinition {
            is_other_setting: true,
            ..self.define(key, entry)
        }
    }

    /// Defines a connection string that is the whole file, as in a mounted Kubernetes Secret.
    pub fn define_whole(self, name: &str, text: &str) -> StringDefinition {
        self.define_at(name, text, None)
    }

    fn define_at(self, name: &str, value: &str, key: Option<&str>) -> StringDefinition {
        StringDefinition {
            name: name.to_owned(),
            is_other_setting: false,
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

/// The other settings in this process's variables.
pub fn other_variables(env: &Env) -> Vec<StringDefinition> {
    let mut definitions = define_variables(env, |variable, _| {
        let is_other = connection_name(variable).is_none();
        is_other.then(|| variable.replace("__", ":"))
    });
    for definition in &mut definitions {
        definition.is_other_setting = true;
    }
    definitions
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
            is_other_setting: false,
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
