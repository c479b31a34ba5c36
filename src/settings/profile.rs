//! Selects the URL and the profile.
//!
//! A URL from a source with higher precedence disables the profile, so that the profile's
//! environment and schema are never applied to a different database.

use super::command::SecretCommand;
use super::connection_string::ConnectionString;
use super::demo::is_demo;
use super::env::Env;
use super::file::{self, Configuration, ProfileFile};
use super::flags::SettingsFlags;
use super::origin::{Origin, Sourced};
use super::problems::Problems;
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
    /// Replaces the user's configuration when a demo profile is selected.
    pub demo: Option<Configuration>,
}

/// Whether the target depends on the configuration file. It does not if a flag or variable
/// overrides the URL, or if the demo is selected.
pub(super) fn needs_configuration(flags: &SettingsFlags, env: &Env) -> bool {
    match named(flags, env) {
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

/// Applies the order of precedence. Returns `None` if the requested URL or profile is unusable.
pub(super) fn select(
    flags: &SettingsFlags,
    env: &Env,
    configuration: Option<&Configuration>,
    problems: &mut Problems,
) -> Option<SelectedSource> {
    match problems.keep(choose(flags, env, configuration))? {
        SourceChoice::Url(url) => {
            let url = problems.keep(parse(url))?;
            Some(SelectedSource {
                url: Some(url),
                ..SelectedSource::default()
            })
        }
        SourceChoice::Profile(name) => {
            let demo = if is_demo(&name.value) {
                Some(running_demo(env, problems)?)
            } else {
                None
            };
            let profile = find(name, env, demo.as_ref().or(configuration), problems)?;
            let url = problems.keep(profile.url(env))?;

            Some(SelectedSource {
                url: Some(url),
                profile: Some(profile),
                demo,
            })
        }
        SourceChoice::Neither => Some(SelectedSource::default()),
    }
}

fn choose(
    flags: &SettingsFlags,
    env: &Env,
    configuration: Option<&Configuration>,
) -> Result<SourceChoice> {
    if let Some(choice) = named(flags, env)? {
        return Ok(choice);
    }

    if let Some(name) =
        configuration.and_then(|configuration| configuration.default_profile.clone())
    {
        return Ok(SourceChoice::Profile(name));
    }

    Ok(variable(env, "DATABASE_URL").map_or(SourceChoice::Neither, SourceChoice::Url))
}

/// The choice made by flags or `WHIZBANG_*` variables, which override the configuration file.
fn named(flags: &SettingsFlags, env: &Env) -> Result<Option<SourceChoice>> {
    match (&flags.database_url, &flags.profile) {
        (Some(_), Some(_)) => {
            return Err(Error::usage(
                "--database-url and --profile cannot be used together",
            ));
        }
        (Some(url), None) => {
            return Ok(Some(SourceChoice::Url(Sourced::new(
                url.clone(),
                Origin::Flag("--database-url"),
            ))));
        }
        (None, Some(name)) => {
            return Ok(Some(SourceChoice::Profile(Sourced::new(
                name.clone(),
                Origin::Flag("--profile"),
            ))));
        }
        (None, None) => {}
    }

    match (
        variable(env, "WHIZBANG_DATABASE_URL"),
        variable(env, "WHIZBANG_PROFILE"),
    ) {
        (Some(_), Some(_)) => Err(Error::config(
            "WHIZBANG_DATABASE_URL and WHIZBANG_PROFILE are both set",
        )
        .hint("unset one of them, or pass --profile or --database-url")),
        (Some(url), None) => Ok(Some(SourceChoice::Url(url))),
        (None, Some(name)) => Ok(Some(SourceChoice::Profile(name))),
        (None, None) => Ok(None),
    }
}

fn variable(env: &Env, name: &'static str) -> Option<Sourced<String>> {
    env.var(name)
        .map(|value| Sourced::new(value.to_owned(), Origin::Variable(name)))
}

fn parse(text: Sourced<String>) -> Result<Sourced<ConnectionString>> {
    let url = ConnectionString::parse(&text.value, &text.origin)?;
    Ok(Sourced::new(url, text.origin))
}

fn find(
    name: Sourced<String>,
    env: &Env,
    configuration: Option<&Configuration>,
    problems: &mut Problems,
) -> Option<Profile> {
    let configuration = configuration?;
    let shown = configuration.shown.clone();
    match (configuration.profiles.get(&name.value), shown) {
        (Some(profile), Some(file)) => {
            let origin = Origin::Profile {
                name: name.value.clone(),
                file,
            };

            Some(Profile {
                name,
                origin,
                file: profile.clone(),
            })
        }
        (_, shown) => {
            problems.push(unknown(&name, configuration, shown, env));
            None
        }
    }
}

fn unknown(
    name: &Sourced<String>,
    configuration: &Configuration,
    shown: Option<String>,
    env: &Env,
) -> Error {
    let error = Error::config(format!(
        "unknown profile `{}` (from {})",
        name.value, name.origin
    ));

    match shown {
        Some(file) if configuration.profiles.is_empty() => {
            error.hint(format!("add a profile to {file}"))
        }
        Some(file) => {
            let names: Vec<_> = configuration.profiles.keys().map(String::as_str).collect();
            error.hint(format!("use one of {} from {file}", names.join(", ")))
        }
        None => match file::config_path(env) {
            Some(path) => error.hint(format!(
                "add [profile.{}] to {}",
                name.value,
                env.display(&path)
            )),
            None => error.hint("set WHIZBANG_CONFIG to a configuration file"),
        },
    }
}

/// Loads the demo's configuration, which exists only while the demo runs.
fn running_demo(env: &Env, problems: &mut Problems) -> Option<Configuration> {
    let configuration = file::load_demo(env, problems)?;
    if configuration.is_none() {
        problems.push(
            Error::config("the demo is not running")
                .hint(format!("run {}", command!("demo start"))),
        );
    }
    configuration
}

impl Profile {
    pub fn url(&self, env: &Env) -> Result<Sourced<ConnectionString>> {
        let text = match (&self.file.url, &self.file.url_command, &self.file.url_from) {
            (Some(url), ..) => url.clone(),
            (_, Some(command), _) => self
                .command("url_command", command, env)
                .output()?
                .reveal()
                .to_owned(),
            (.., Some(source)) => source.read(&self.origin, env)?,
            _ => return Err(Error::config(format!("{} has no url", self.origin))),
        };
        let mut url = parse(Sourced::new(text, self.origin.clone()))?;
        self.file
            .user
            .iter()
            .for_each(|user| url.value.set_user(user));

        Ok(url)
    }

    /// Adds the profile's `password_command`, which overrides every other source of a password.
    pub fn complete(&self, target: ConnectTarget, env: &Env) -> ConnectTarget {
        match &self.file.password_command {
            Some(command) => {
                target.with_password_command(self.command("password_command", command, env))
            }
            None => target,
        }
    }

    fn command(&self, key: &'static str, command: &str, env: &Env) -> SecretCommand {
        SecretCommand {
            key,
            command: command.to_owned(),
            origin: self.origin.clone(),
            env: env.clone(),
        }
    }
}
