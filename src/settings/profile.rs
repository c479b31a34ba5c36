//! Selects the URL and the profile.
//!
//! A URL from a source with higher precedence disables the profile, so that the profile's
//! environment and schema are never applied to a different database.

use super::command::SecretCommand;
use super::connection_string::{
    ConnectionString, ParameterOverrides, looks_like_connection_string,
};
use super::demo::is_demo;
use super::env::Env;
use super::file::{self, Configuration, LoadedFile, ProfileFile};
use super::flags::ConnectionArgs;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::target::ConnectTarget;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;

#[derive(Debug)]
pub(super) struct Profile {
    pub name: Sourced<String>,
    /// The origin reported for the profile's values.
    pub origin: Origin,
    pub file: ProfileFile,
}

/// The selected URL and profile. With neither, only the `PG*` variables and defaults apply.
#[derive(Debug, Default)]
pub(super) struct SelectedSource {
    pub url: Option<Sourced<ConnectionString>>,
    pub profile: Option<Profile>,
    /// The demo's configuration, which replaces the user's when a demo profile is selected.
    pub demo: Option<Configuration>,
}

/// Whether a section applies to the active profile. A section without `profiles` always does, even
/// if no profile is active.
pub(super) fn applies_to(profiles: Option<&[String]>, active: Option<&str>) -> bool {
    profiles.is_none_or(|names| names.iter().any(|name| Some(name.as_str()) == active))
}

/// Whether the target depends on the configuration file. It does not if a flag or variable
/// overrides the URL, or if the demo is selected.
pub(super) fn needs_configuration(flags: &ConnectionArgs, env: &Env) -> bool {
    match explicit_choice(flags, env) {
        Ok(Some(SourceChoice::Url(_))) => false,
        Ok(Some(SourceChoice::Profile(name))) => !is_demo(&name.value),
        _ => true,
    }
}

enum SourceChoice {
    Url(Sourced<String>),
    Profile(Sourced<String>),
    Neither,
}

/// Selects the URL and profile by precedence. Returns `None` if the requested one is unusable.
pub(super) fn select(
    flags: &ConnectionArgs,
    env: &Env,
    configuration: Option<&Configuration>,
    problems: &mut ConfigProblems,
) -> Option<SelectedSource> {
    match problems.ok_or_record(choose_source(flags, env, configuration))? {
        SourceChoice::Url(url) => {
            let url = problems.ok_or_record(parse_url(url))?;
            Some(SelectedSource {
                url: Some(url),
                ..SelectedSource::default()
            })
        }
        SourceChoice::Profile(name) => {
            let demo = if is_demo(&name.value) {
                Some(load_running_demo(env, problems)?)
            } else {
                None
            };
            let profile = find_profile(name, env, demo.as_ref().or(configuration), problems)?;
            let url = problems.ok_or_record(profile.resolve_url(env))?;

            Some(SelectedSource {
                url: Some(url),
                profile: Some(profile),
                demo,
            })
        }
        SourceChoice::Neither => Some(SelectedSource::default()),
    }
}

fn choose_source(
    flags: &ConnectionArgs,
    env: &Env,
    configuration: Option<&Configuration>,
) -> Result<SourceChoice> {
    if let Some(choice) = explicit_choice(flags, env)? {
        return Ok(choice);
    }

    if let Some(name) =
        configuration.and_then(|configuration| configuration.default_profile.clone())
    {
        return Ok(SourceChoice::Profile(name));
    }

    Ok(env
        .sourced_var("DATABASE_URL")
        .map_or(SourceChoice::Neither, SourceChoice::Url))
}

/// The choice made by flags or `WHIZBANG_*` variables, which override the configuration file.
fn explicit_choice(flags: &ConnectionArgs, env: &Env) -> Result<Option<SourceChoice>> {
    match (&flags.database_url, &flags.profile) {
        (Some(_), Some(_)) => {
            return Err(Error::usage(
                "--database-url and --profile cannot be used together",
            ));
        }
        (Some(url), None) => {
            let url = Sourced::new(url.clone(), Origin::Flag("--database-url"));
            return Ok(Some(SourceChoice::Url(url)));
        }
        (None, Some(name)) => {
            let name = Sourced::new(name.clone(), Origin::Flag("--profile"));
            return Ok(Some(SourceChoice::Profile(name)));
        }
        (None, None) => {}
    }

    let url = env.sourced_var("WHIZBANG_DATABASE_URL");
    let profile = env.sourced_var("WHIZBANG_PROFILE");
    match (url, profile) {
        (Some(_), Some(_)) => Err(Error::config(
            "WHIZBANG_DATABASE_URL and WHIZBANG_PROFILE are both set",
        )
        .hint("unset one of them, or pass --profile or --database-url")),
        (Some(url), None) => Ok(Some(SourceChoice::Url(url))),
        (None, Some(name)) => Ok(Some(SourceChoice::Profile(name))),
        (None, None) => Ok(None),
    }
}

fn parse_url(text: Sourced<String>) -> Result<Sourced<ConnectionString>> {
    let url = ConnectionString::parse(&text.value, &text.origin)?;
    Ok(Sourced::new(url, text.origin))
}

fn find_profile(
    name: Sourced<String>,
    env: &Env,
    configuration: Option<&Configuration>,
    problems: &mut ConfigProblems,
) -> Option<Profile> {
    let configuration = configuration?;
    let (Some(profile), Some(display_path)) = (
        configuration.profiles.get(&name.value),
        &configuration.display_path,
    ) else {
        problems.push(unknown_profile_error(&name, configuration, env));
        return None;
    };

    let origin = Origin::Profile {
        name: name.value.clone(),
        file: display_path.clone(),
    };
    Some(Profile {
        name,
        origin,
        file: profile.clone(),
    })
}

fn unknown_profile_error(
    name: &Sourced<String>,
    configuration: &Configuration,
    env: &Env,
) -> Error {
    let Sourced {
        value: name,
        origin,
    } = name;
    if looks_like_connection_string(name) {
        return Error::config(format!("{origin} takes a name, not a connection string"))
            .hint("put connection strings in --database-url or WHIZBANG_DATABASE_URL");
    }

    let hint = match &configuration.display_path {
        Some(file) if configuration.profiles.is_empty() => format!("add a profile to {file}"),
        Some(file) => {
            let names: Vec<_> = configuration.profiles.keys().map(String::as_str).collect();
            format!("use one of {} from {file}", names.join(", "))
        }
        None => match file::config_path(env) {
            Some(path) => format!("add [profile.{name}] to {}", env.display_path(&path)),
            None => "set WHIZBANG_CONFIG to a configuration file".to_owned(),
        },
    };
    Error::config(format!("unknown profile `{name}` (from {origin})")).hint(hint)
}

/// Loads the demo's configuration, which exists only while the demo runs.
fn load_running_demo(env: &Env, problems: &mut ConfigProblems) -> Option<Configuration> {
    let file = file::load_demo(env, problems);
    if matches!(file, LoadedFile::Missing) {
        problems.push(
            Error::config("the demo is not running")
                .hint(format!("run {}", command!("demo start"))),
        );
    }
    file.into_valid()
}

impl Profile {
    /// Reads the profile's connection string, which may run its `url_command`.
    pub fn resolve_url(&self, env: &Env) -> Result<Sourced<ConnectionString>> {
        let text = if let Some(url) = &self.file.url {
            url.clone()
        } else if let Some(command) = &self.file.url_command {
            let output = self.secret_command("url_command", command, env).run()?;
            output.reveal().to_owned()
        } else if let Some(source) = &self.file.url_from {
            source.read(&self.origin, env)?
        } else {
            return Err(Error::config(format!("{} has no url", self.origin)));
        };

        let mut url =
            ConnectionString::parse_with_overrides(&text, &self.origin, &self.file.parameters)
                .map_err(|error| self.suggest_override(error))?;
        if let Some(source) = &self.file.url_from
            && let Some(dir) = source.base_dir(env)
        {
            url.locate_files(&dir);
        }
        if let Some(user) = &self.file.user {
            url.set_user(user);
        }
        Ok(Sourced::new(url, self.origin.clone()))
    }

    /// Adds a hint for a connection string that is kept elsewhere, and may not be editable.
    fn suggest_override(&self, error: Error) -> Error {
        match self.file.url_from {
            Some(_) => error.hint(ParameterOverrides::PROFILE_HINT),
            None => error,
        }
    }

    /// Adds the profile's `password_command`, which overrides every other source of a password.
    pub fn add_password_command(&self, target: ConnectTarget, env: &Env) -> ConnectTarget {
        match &self.file.password_command {
            Some(command) => {
                target.with_password_command(self.secret_command("password_command", command, env))
            }
            None => target,
        }
    }

    fn secret_command(&self, key: &'static str, command: &str, env: &Env) -> SecretCommand {
        SecretCommand {
            key,
            command: command.to_owned(),
            origin: self.origin.clone(),
            env: env.clone(),
        }
    }
}
