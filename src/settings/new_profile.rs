//! A profile that `connect` adds to the configuration file.

use std::path::PathBuf;

use serde_json::json;

use super::demo::is_demo;
use super::dotnet::Candidate;
use super::env::Env;
use super::file::{self, ProfileFile};
use super::lookup::Lookup;
use super::origin::{Origin, Sourced};
use super::problems::Problems;
use super::profile::Profile;
use super::target::{self, ConnectTarget};
use super::url_source::UrlSource;
use crate::error::{Error, Result};

pub struct NewProfile {
    pub name: String,
    pub connection: Candidate,
    pub user: Option<String>,
    pub password_command: Option<String>,
    pub schema: Option<String>,
    pub environment: Option<String>,
}

/// The new contents of the configuration file.
pub struct Rewritten {
    pub path: PathBuf,
    pub text: String,
    /// Whether the new profile is the default one.
    pub is_default: bool,
}

impl NewProfile {
    /// What commands will connect to with this profile.
    pub fn target(&self, env: &Env) -> Result<ConnectTarget> {
        let file = ProfileFile {
            url_from: Some(self.connection.source.clone()),
            user: self.user.clone(),
            password_command: self.password_command.clone(),
            ..ProfileFile::default()
        };

        let origin = Origin::File(self.connection.place.clone());
        let profile = Profile {
            name: Sourced::default(self.name.clone()),
            origin,
            file,
        };
        let mut problems = Problems::default();
        let target = target::resolve(
            &Lookup::open(Some(&profile.url(env)?), env)?,
            env,
            &mut problems,
        );

        match (problems.into_first(), target) {
            (None, Some(target)) => Ok(profile.complete(target, env)),
            (problem, _) => Err(problem
                .unwrap_or_else(|| Error::bug("the target is missing, but no problem was found"))),
        }
    }

    /// Adds the profile to the text of the configuration file, and leaves the rest exactly as it
    /// is.
    pub fn added_to_configuration(&self, env: &Env) -> Result<Rewritten> {
        let name = &self.name;
        if name.is_empty()
            || !name
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
        {
            return Err(Error::usage(
                "a profile name may contain only letters, digits, `-` and `_`",
            ));
        }

        if is_demo(name) {
            return Err(Error::usage(format!(
                "the name {name} is reserved for the demo"
            )));
        }

        let path = file::config_path(env).ok_or_else(|| {
            Error::config("there is no home directory for the configuration file")
                .hint("set WHIZBANG_CONFIG")
        })?;
        let shown = env.display(&path);
        let before = file::read(&path, &shown)?.unwrap_or_default();
        let known = file::validate(&before, &shown)?;

        if known.profiles.contains_key(name) {
            return Err(
                Error::usage(format!("{shown} already has a profile named {name}"))
                    .hint("choose another name with `--name`, or remove that profile first"),
            );
        }

        // A default profile overrides these variables, which would redirect the user's scripts.
        let has_default = ["DATABASE_URL", "PGHOST", "PGSERVICE"]
            .iter()
            .any(|name| env.var(name).is_some());
        let is_default =
            known.profiles.is_empty() && known.default_profile.is_none() && !has_default;
        let top = if is_default {
            format!("default_profile = \"{name}\"\n")
        } else {
            String::new()
        };
        let end_of_line = if before.is_empty() || before.ends_with('\n') {
            ""
        } else {
            "\n"
        };

        let added = |text: String| {
            if before.contains("\r\n") {
                text.replace('\n', "\r\n")
            } else {
                text
            }
        };

        let text = format!(
            "{}{before}{}",
            added(top),
            added(format!("{end_of_line}\n{}", self.section()))
        );
        file::validate(&text, &shown)?;

        Ok(Rewritten {
            path,
            text,
            is_default,
        })
    }

    /// The profile in TOML, whose strings are written like JSON's.
    fn section(&self) -> String {
        let source = match &self.connection.source {
            UrlSource::File { file, key } => {
                format!(
                    "file = {}, key = {}",
                    json!(file.to_string_lossy()),
                    json!(key)
                )
            }
            UrlSource::Variable { env } => format!("env = {}", json!(env)),
        };

        let settings = [
            ("user", &self.user),
            ("password_command", &self.password_command),
            ("schema", &self.schema),
            ("environment", &self.environment),
        ];

        let lines = settings
            .iter()
            .filter_map(|(key, value)| Some(format!("{key} = {}\n", json!(value.as_ref()?))));
        format!(
            "[profile.{}]\nurl_from = {{ {source} }}\n{}",
            self.name,
            lines.collect::<String>()
        )
    }
}
