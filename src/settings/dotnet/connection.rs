//! The connection string of one name that a service gets in one environment.

use std::path::PathBuf;

use super::layer::{StringDefinition, UnreadableSource};
use super::project::file_name;
use super::value::{DatabaseAddress, StringValue};
use crate::error::{Error, Result};
use crate::settings::connection_string::ParameterOverrides;
use crate::settings::url_source::UrlSource;

/// What a service would connect to, or why that is unknown.
#[derive(Clone, Debug)]
pub struct ResolvedString {
    pub environment: String,
    /// Whether that is the requested environment, or else the service's default.
    pub is_in_scope: bool,
    pub project_dir: Option<PathBuf>,
    pub outcome: Result<EffectiveString, UnreadableSource>,
}

/// The definition that overrides all others of its name.
#[derive(Clone, Debug)]
pub struct EffectiveString {
    pub definition: StringDefinition,
    pub value: StringValue,
    /// Whether it was chosen for its environment, rather than inherited.
    pub is_specific: bool,
}

/// A PostgreSQL connection string that can be saved in a profile. It doesn't hold the password.
#[derive(Clone, Debug)]
pub struct DiscoveredConnection {
    pub name: String,
    /// The file or variable, for display.
    pub location: String,
    /// Whether it is on another machine, or the service uses it in production.
    pub looks_like_production: bool,
    pub(in crate::settings) source: UrlSource,
    /// The absolute paths of files that `source` alone doesn't locate.
    pub(in crate::settings) file_overrides: ParameterOverrides,
    project_dir: Option<PathBuf>,
}

impl ResolvedString {
    pub fn effective(&self) -> Option<&EffectiveString> {
        self.outcome.as_ref().ok()
    }

    pub fn name(&self) -> Option<&str> {
        Some(&self.effective()?.definition.name)
    }

    pub fn has_name(&self, name: &str) -> bool {
        self.name()
            .is_some_and(|own| own.eq_ignore_ascii_case(name))
    }

    pub fn is_other_setting(&self) -> bool {
        self.effective()
            .is_some_and(|own| own.definition.is_other_setting)
    }

    /// Whether it is a PostgreSQL connection string in the section `ConnectionStrings`.
    pub fn is_declared_for_postgres(&self) -> bool {
        let is_for_postgres = |own: &EffectiveString| own.value.is_for_postgres();
        self.effective().is_some_and(is_for_postgres) && !self.is_other_setting()
    }

    pub fn location(&self) -> &str {
        match &self.outcome {
            Ok(effective) => &effective.definition.location,
            Err(unreadable) => &unreadable.location,
        }
    }

    pub fn database(&self) -> Option<&DatabaseAddress> {
        self.effective()?.value.database()
    }

    pub fn has_same_database(&self, other: &Self) -> bool {
        let databases = self.database().zip(other.database());
        databases.is_some_and(|(own, other)| own.is_same_database(other))
    }

    /// Whether choosing either one has the same result.
    pub fn is_same_choice(&self, other: &Self) -> bool {
        match self.database().zip(other.database()) {
            Some((own, other)) => {
                own.is_same_database(other) && own.search_path == other.search_path
            }
            None => self.name() == other.name() && self.location() == other.location(),
        }
    }

    /// Describes it in one line, as in `orders in appsettings.json (db.example/orders)`.
    pub fn label(&self) -> String {
        let location = self.location();
        let Some(EffectiveString {
            definition, value, ..
        }) = self.effective()
        else {
            return format!("{location} (unreadable)");
        };

        let summary = match value {
            StringValue::Postgres(address) => &address.to_string(),
            StringValue::Foreign => "not for PostgreSQL",
            StringValue::Empty => "empty",
            StringValue::Placeholder => "a placeholder",
            StringValue::KeyVaultReference => "in Key Vault",
            StringValue::Invalid { .. } => "invalid",
        };
        format!("{} in {location} ({summary})", definition.name)
    }

    /// Fails unless it is a PostgreSQL connection string, and says how to supply one.
    pub fn require_usable(&self, looks_like_production: bool) -> Result<DiscoveredConnection> {
        let effective = self.outcome.as_ref().map_err(|unreadable| {
            let UnreadableSource { location, cause } = unreadable;
            Error::config(format!("cannot read {location}: {cause}"))
                .hint("it may override the connection string, so correct it or pass another file")
        })?;
        let StringDefinition {
            name,
            location,
            source,
            ..
        } = &effective.definition;

        let problem = match &effective.value {
            StringValue::Postgres(address) => {
                return Ok(DiscoveredConnection {
                    name: name.clone(),
                    location: location.clone(),
                    looks_like_production,
                    source: source.clone(),
                    file_overrides: self.locate_files(address, source),
                    project_dir: self.project_dir.clone(),
                });
            }
            StringValue::Invalid { message, hints } => {
                let error = hints.iter().fold(Error::config(message), Error::hint);
                return Err(error.hint(ParameterOverrides::FLAG_HINT));
            }
            StringValue::Foreign => "is not for PostgreSQL",
            StringValue::Empty => "is empty",
            StringValue::Placeholder => "is a placeholder",
            StringValue::KeyVaultReference => "refers to Key Vault",
        };

        let environment = &self.environment;
        let message = format!(
            "in {environment}, the connection string {name} comes from {location}, where it \
             {problem}"
        );
        Err(Error::config(message)
            .hint(format!(
                "write `{}=..` with the real value into a .env file, and pass that file",
                effective.definition.variable()
            ))
            .hint("to fetch it from a secret store, write a profile with `url_command`"))
    }

    /// The service resolves relative paths against its own folder, which a profile finds only if
    /// the string's file is in it.
    fn locate_files(&self, address: &DatabaseAddress, source: &UrlSource) -> ParameterOverrides {
        let dir = self.project_dir.as_deref();
        let dir = dir.filter(|dir| match source {
            UrlSource::File { file, .. } => file.parent() != Some(dir),
            UrlSource::Variable { .. } => true,
        });

        let files = address.relative_files.iter();
        let files = files.filter_map(|(parameter, file)| Some((parameter, dir?.join(file))));
        files
            .filter(|(_, path)| path.is_file())
            .map(|(parameter, path)| ((*parameter).to_owned(), path.display().to_string()))
            .collect()
    }
}

impl DiscoveredConnection {
    /// Suggests a profile name. For a generic name such as `DefaultConnection`, it uses the
    /// project's name instead.
    pub fn profile_name(&self) -> String {
        let lowercase = self.name.to_lowercase();
        let is_generic = lowercase.starts_with("default")
            || lowercase.contains(':')
            || lowercase == "connectionstring";
        let name = match self.project_dir.as_deref().map(file_name) {
            Some(project) if is_generic => project,
            _ => &self.name,
        };
        name.to_lowercase()
            .replace(|c: char| !c.is_ascii_alphanumeric() && c != '_', "-")
    }
}
