//! A profile that `connect` adds to the configuration file.

use std::path::PathBuf;

use serde_json::json;

use super::connection_string::ParameterOverrides;
use super::demo::is_demo;
use super::dotnet::DiscoveredConnection;
use super::env::Env;
use super::file::{self, ProfileFile};
use super::lookup::ParameterLookup;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::profile::Profile;
use super::target::{self, ConnectTarget};
use super::url_source::UrlSource;
use crate::error::{Error, Result};

pub struct NewProfile {
    pub name: String,
    pub connection: DiscoveredConnection,
    pub overrides: ParameterOverrides,
    pub user: Option<String>,
    pub password_command: Option<String>,
    pub schema: Option<String>,
    pub environment: Option<String>,
}

/// The new contents of the configuration file.
pub struct RewrittenConfig {
    pub path: PathBuf,
    pub text: String,
    /// Whether the new profile is the default one.
    pub is_default: bool,
}

impl NewProfile {
    /// Resolves the target that commands will connect to with this profile.
    pub fn resolve_target(&self, env: &Env) -> Result<ConnectTarget> {
        let file = ProfileFile {
            url_from: Some(self.connection.source.clone()),
            parameters: self.parameters(),
            user: self.user.clone(),
            password_command: self.password_command.clone(),
            ..ProfileFile::default()
        };

        let profile = Profile {
            name: Sourced::default(self.name.clone()),
            origin: Origin::File(self.connection.location.clone()),
            file,
        };

        let lookup = ParameterLookup::open(Some(&profile.resolve_url(env)?), env)?;
        let mut problems = ConfigProblems::default();
        let target = target::resolve(&lookup, env, &mut problems);
        if let Some(problem) = problems.into_first() {
            return Err(problem.hint(ParameterOverrides::FLAG_HINT));
        }

        let target =
            target.ok_or_else(|| Error::bug("the target is missing, but no problem was found"))?;
        Ok(profile.add_password_command(target, env))
    }

    /// Returns the text of the configuration file with this profile added and everything else
    /// unchanged. It doesn't write the file.
    pub fn render_updated_config(&self, env: &Env) -> Result<RewrittenConfig> {
        let name = &self.name;
        check_profile_name(name)?;

        let path = file::config_path(env).ok_or_else(|| {
            Error::config("there is no home directory for the configuration file")
                .hint("set WHIZBANG_CONFIG")
        })?;
        let display_path = env.display_path(&path);
        let old_text = file::read(&path, &display_path)?.unwrap_or_default();
        let existing = file::parse_user_config(&old_text, &display_path)?;
        if existing.profiles.contains_key(name) {
            return Err(
                Error::usage(format!("{display_path} already has a profile named {name}"))
                    .hint("choose another name with `--name`, or remove that profile first"),
            );
        }

        // A default profile overrides these variables, which would redirect the user's scripts.
        let env_selects_database = ["DATABASE_URL", "PGHOST", "PGSERVICE"]
            .iter()
            .any(|variable| env.var(variable).is_some());
        let is_default = existing.profiles.is_empty()
            && existing.default_profile.is_none()
            && !env_selects_database;

        // Keep the file's line endings.
        let newline = if old_text.contains("\r\n") {
            "\r\n"
        } else {
            "\n"
        };
        let mut text = String::new();
        if is_default {
            text += &format!("default_profile = \"{name}\"{newline}");
        }
        text += &old_text;
        if !old_text.is_empty() && !old_text.ends_with('\n') {
            text += newline;
        }
        text += newline;
        text += &self.to_toml().replace('\n', newline);
        file::parse_user_config(&text, &display_path)?;

        Ok(RewrittenConfig {
            path,
            text,
            is_default,
        })
    }

    fn parameters(&self) -> ParameterOverrides {
        self.overrides.clone().or(&self.connection.file_overrides)
    }

    /// Renders the profile as a TOML section. Strings are quoted as JSON, which TOML also accepts.
    fn to_toml(&self) -> String {
        let source = match &self.connection.source {
            UrlSource::File { file, key } => {
                let key = key.as_ref().map(|key| format!(", key = {}", json!(key)));
                let file = json!(file.to_string_lossy());
                format!("file = {file}{}", key.unwrap_or_default())
            }
            UrlSource::Variable { env } => format!("env = {}", json!(env)),
        };

        let settings = [
            ("user", &self.user),
            ("password_command", &self.password_command),
            ("schema", &self.schema),
            ("environment", &self.environment),
        ];

        let mut section = format!("[profile.{}]\nurl_from = {{ {source} }}\n", self.name);
        for (name, value) in self.parameters().iter() {
            section += &format!("parameters.{} = {}\n", json!(name), json!(value));
        }
        for (key, value) in settings {
            if let Some(value) = value {
                section += &format!("{key} = {}\n", json!(value));
            }
        }
        section
    }
}

fn check_profile_name(name: &str) -> Result<()> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
    if name.is_empty() || !name.chars().all(is_allowed) {
        return Err(Error::usage(
            "a profile name may contain only letters, digits, `-` and `_`",
        ));
    }
    if is_demo(name) {
        return Err(Error::usage(format!(
            "the name {name} is reserved for the demo"
        )));
    }
    Ok(())
}
