//! Finds and reads the configuration file, and reports its errors by line.
//!
//! All keys are optional, and unknown keys are rejected.

mod validation;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Deserializer};
use toml::de::DeTable;

pub(super) use self::validation::{
    ConfigFault, require_exactly_one_key, validate_key, validate_keys, wrong_type_fault,
};
use self::validation::{validate_sections, validate_user_file};
use super::classify::{ClassificationConfig, ClassifyFile, JudgementFile};
use super::connection_string::ParameterOverrides;
use super::demo::demo_config_path;
use super::env::Env;
use super::fleet::FleetFile;
use super::invariant::InvariantFile;
use super::late_types::LateTypesFile;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::retention::RetentionFile;
use super::saga::SagaFile;
use super::url_source::UrlSource;
use super::webhook::WebhookFile;
use crate::domain::attempt_limit::AttemptLimits;
use crate::domain::correlation::Correlation;
use crate::domain::redact::Redactor;
use crate::error::{Error, Result};
use crate::input::limits::{MAX_REPORTED_ERRORS, MAX_SETTINGS_BYTES, read_file};
use crate::platform::environment::CONFIG_DIR;

/// Returns the path of the configuration file: `WHIZBANG_CONFIG`, or else
/// `$XDG_CONFIG_HOME/whizbang/config.toml` with the platform's default for that variable. Returns
/// `None` if there is no default either.
pub fn config_path(env: &Env) -> Option<PathBuf> {
    if let Some(path) = env.var("WHIZBANG_CONFIG") {
        return Some(env.absolute_path(path));
    }

    let dir = env.xdg_dir("XDG_CONFIG_HOME", CONFIG_DIR)?;
    Some(dir.join("whizbang").join("config.toml"))
}

/// The validated contents of the configuration file.
#[derive(Debug, Default)]
pub(super) struct Configuration {
    /// The file's path for display, or `None` if there is no file.
    pub display_path: Option<String>,
    pub default_profile: Option<Sourced<String>>,
    pub profiles: BTreeMap<String, ProfileFile>,
    pub fleets: BTreeMap<String, FleetFile>,
    pub webhooks: BTreeMap<String, WebhookFile>,
    pub redact_keys: Option<Sourced<Vec<String>>>,
    pub invariants: Vec<InvariantFile>,
    pub sagas: BTreeMap<String, SagaFile>,
    pub item_retention: Option<Sourced<Duration>>,
    pub classification: ClassificationConfig,
    pub late_types: Vec<LateTypesFile>,
}

/// The top level of the file, as it is written.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct ConfigurationFile {
    /// The profile to use if none is selected.
    default_profile: Option<String>,
    /// Connection settings, by name.
    #[serde(default)]
    profile: BTreeMap<String, ProfileFile>,
    /// What to redact besides the built-in keys.
    redact: Option<RedactFile>,
    /// Rules that must always hold.
    #[serde(default)]
    invariant: Vec<InvariantFile>,
    /// Sagas, by name.
    #[serde(default)]
    saga: BTreeMap<String, SagaFile>,
    /// How long to keep saved rows.
    retention: Option<RetentionFile>,
    /// Rules for the causes of errors. They come before the built-in ones, and the first whose
    /// conditions all match decides.
    #[serde(default)]
    classify: Vec<ClassifyFile>,
    /// The thresholds of the built-in rules.
    #[serde(default)]
    judgement: JudgementFile,
    /// The message types that may arrive after newer messages of their streams without harm.
    #[serde(default)]
    may_arrive_late: Vec<LateTypesFile>,
    /// Groups of profiles, by name.
    #[serde(default)]
    fleet: BTreeMap<String, FleetFile>,
    /// Webhooks, by name.
    #[serde(default)]
    notify: BTreeMap<String, WebhookFile>,
}

/// A `[profile.NAME]` section.
#[derive(Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ProfileFile {
    /// The connection string. A profile has exactly one of `url`, `url_command` and `url_from`.
    pub url: Option<String>,
    /// A shell command that prints the connection string.
    pub url_command: Option<String>,
    /// The service's schema, if the database has several.
    pub schema: Option<String>,
    /// The environment's name, which alerts show and approval rules can refer to.
    pub environment: Option<String>,
    /// Whether this is production. Changes then ask for the name of the database, payload views are
    /// recorded, and the approval rules for `production` apply besides those for its own name. By
    /// default, an environment is if its first word is `production`, `prod`, `prd` or `live`.
    pub production: Option<bool>,
    /// Whether to accept that row-level security hides rows, as `--partial-view` does.
    pub partial_view: Option<bool>,
    /// The timeout of each statement, such as `"30s"`.
    #[serde(default, deserialize_with = "deserialize_duration")]
    pub statement_timeout: Option<Duration>,
    /// Where to read the connection string: `{ env = "NAME" }`, `{ file = "PATH" }`, or `{ file =
    /// "PATH", key = "ConnectionStrings:NAME" }` for a JSON or `.env` file.
    pub url_from: Option<UrlSource>,
    /// Parameters to override in the connection string, by their names in Npgsql or libpq. An empty
    /// value removes one.
    #[serde(default)]
    pub parameters: ParameterOverrides,
    /// The role to log in as. If the connection string names another, its password is ignored.
    pub user: Option<String>,
    /// A shell command that prints the password or a token. It runs for each connection, and
    /// overrides every other password.
    pub password_command: Option<String>,
    /// The link that screens print for a message. It can contain `{trace_id}` and
    /// `{correlation_id}`.
    #[serde(default, deserialize_with = "deserialize_trace_url")]
    pub trace_url: Option<String>,
    /// The service's limit of attempts: a number, `"unlimited"`, or one for each table, such as
    /// `{ inbox = 20 }`. The default is the library's, which is 10. Forecasts, guards and checks
    /// depend on it.
    #[serde(default, deserialize_with = "super::attempt_limits::deserialize")]
    pub max_attempts: Option<AttemptLimits>,
    /// Whether to look for the library's sagas. The default is `true`.
    pub library_sagas: Option<bool>,
    /// Whether to redact everything that is printed.
    pub redact: Option<bool>,
}

impl std::fmt::Debug for ProfileFile {
    /// Omits the URL, which may contain a password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ProfileFile")
            .field("schema", &self.schema)
            .finish_non_exhaustive()
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct RedactFile {
    /// Further keys whose values are secret, in any spelling.
    keys: Option<Vec<String>>,
}

/// Deserializes a string with [`FromStr`].
pub(super) fn deserialize_from_str<'de, D: Deserializer<'de>, T: FromStr<Err: Display>>(
    deserializer: D,
) -> std::result::Result<Option<T>, D::Error> {
    let text = String::deserialize(deserializer)?;
    text.parse().map(Some).map_err(serde::de::Error::custom)
}

pub(super) fn deserialize_duration<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> std::result::Result<Option<Duration>, D::Error> {
    let duration = deserialize_duration_or_zero(deserializer)?;
    if duration == Some(Duration::ZERO) {
        return Err(serde::de::Error::custom(
            "the duration must be longer than zero",
        ));
    }
    Ok(duration)
}

pub(super) fn deserialize_duration_or_zero<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> std::result::Result<Option<Duration>, D::Error> {
    let text = String::deserialize(deserializer)?;
    let duration = humantime::parse_duration(&text).map_err(|cause| {
        serde::de::Error::custom(format!(
            "invalid duration ({cause}); use a value such as 30s or 2m"
        ))
    })?;
    Ok(Some(duration))
}

fn deserialize_trace_url<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> std::result::Result<Option<String>, D::Error> {
    let template = String::deserialize(deserializer)?;
    if Correlation::PLACEHOLDERS
        .iter()
        .any(|placeholder| template.contains(placeholder))
    {
        Ok(Some(template))
    } else {
        Err(serde::de::Error::custom(format!(
            "must contain {}",
            Correlation::PLACEHOLDERS.join(" or ")
        )))
    }
}

/// The result of loading a configuration file that need not exist.
pub(super) enum LoadedFile {
    Valid(Box<Configuration>),
    Missing,
    /// The file has problems, which were recorded.
    Invalid,
}

impl LoadedFile {
    pub(super) fn into_valid(self) -> Option<Configuration> {
        match self {
            Self::Valid(configuration) => Some(*configuration),
            Self::Missing | Self::Invalid => None,
        }
    }
}

/// Reads the configuration file, if there is one. On failure, records every problem and returns
/// `None`.
pub(super) fn load(env: &Env, problems: &mut ConfigProblems) -> Option<Configuration> {
    let Some(path) = config_path(env) else {
        return Some(Configuration::default());
    };

    let file = load_from(&path, env, validate_user_file, problems);
    let is_missing = matches!(file, LoadedFile::Missing);
    if is_missing && env.var("WHIZBANG_CONFIG").is_some() {
        let display_path = env.display_path(&path);
        problems.push(
            Error::config(format!(
                "the configuration file {display_path} does not exist"
            ))
            .hint("unset WHIZBANG_CONFIG, or point it to an existing file"),
        );
        return None;
    }

    if is_missing {
        Some(Configuration::default())
    } else {
        file.into_valid()
    }
}

/// The redactor for a command that does not connect, or `None` if the file is invalid.
pub fn load_redactor(env: &Env) -> Option<Redactor> {
    let configured_keys = load(env, &mut ConfigProblems::default())?
        .redact_keys
        .map(|keys| keys.value);
    Some(Redactor::with_defaults(
        &configured_keys.unwrap_or_default(),
    ))
}

/// Lists the profile names, including the demo's while it runs. An invalid file contributes none.
pub fn load_profile_names(env: &Env) -> Vec<String> {
    let mut problems = ConfigProblems::default();
    let files = [
        load(env, &mut problems),
        load_demo(env, &mut problems).into_valid(),
    ];

    files
        .into_iter()
        .flatten()
        .flat_map(|file| file.profiles.into_keys())
        .collect()
}

/// Loads the demo's configuration, which exists only while the demo runs.
pub(super) fn load_demo(env: &Env, problems: &mut ConfigProblems) -> LoadedFile {
    match demo_config_path(env) {
        Some(path) => load_from(&path, env, validate_sections, problems),
        None => LoadedFile::Missing,
    }
}

fn load_from(
    path: &Path,
    env: &Env,
    validator: Validator,
    problems: &mut ConfigProblems,
) -> LoadedFile {
    let display_path = env.display_path(path);
    let text = match read(path, &display_path) {
        Ok(Some(text)) => text,
        Ok(None) => return LoadedFile::Missing,
        Err(_) if is_in_foreign_home(path, env) => return LoadedFile::Missing,
        Err(error) => {
            problems.push(error);
            return LoadedFile::Invalid;
        }
    };

    match from_text(&text, display_path, validator, problems) {
        Some(configuration) => LoadedFile::Valid(Box::new(configuration)),
        None => LoadedFile::Invalid,
    }
}

fn from_text(
    text: &str,
    display_path: String,
    validator: Validator,
    problems: &mut ConfigProblems,
) -> Option<Configuration> {
    let file = parse(text, &display_path, validator, problems)?;
    let file_origin = || Origin::File(display_path.clone());
    Some(Configuration {
        default_profile: file
            .default_profile
            .map(|name| Sourced::new(name, file_origin())),
        profiles: file.profile,
        fleets: file.fleet,
        webhooks: file.notify,
        invariants: file.invariant,
        redact_keys: file
            .redact
            .and_then(|redact| redact.keys)
            .map(|keys| Sourced::new(keys, file_origin())),
        sagas: file.saga,
        late_types: file.may_arrive_late,
        item_retention: file
            .retention
            .and_then(|section| section.items)
            .map(|items| Sourced::new(items, file_origin())),
        classification: ClassificationConfig {
            rules: file.classify,
            judgement: file.judgement,
        },
        display_path: Some(display_path),
    })
}

/// Whether this is a default path in a home directory that the user can't even enter, and so can't
/// have configured. A container that runs as another user than its image's has such a home.
fn is_in_foreign_home(path: &Path, env: &Env) -> bool {
    let is_named = env
        .var("WHIZBANG_CONFIG")
        .is_some_and(|named| env.absolute_path(named) == path);
    let home = env
        .home()
        .filter(|home| path.starts_with(home) && !is_named);
    home.is_some_and(|home| {
        let entered = home.join(".").metadata();
        entered.is_err_and(|cause| cause.kind() == ErrorKind::PermissionDenied)
    })
}

/// Reads the file's text, or returns `None` if the file doesn't exist.
pub(super) fn read(path: &Path, display_path: &str) -> Result<Option<String>> {
    match read_file(path, MAX_SETTINGS_BYTES) {
        Ok(text) => Ok(Some(text)),
        Err(cause) if matches!(cause.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(None)
        }
        Err(cause) => Err(Error::config(format!("cannot read {display_path}")).because(cause)),
    }
}

type Validator = fn(&DeTable<'_>, &mut Vec<ConfigFault>);

/// Parses the text, or records its problems with their lines.
fn parse(
    text: &str,
    display_path: &str,
    validator: Validator,
    problems: &mut ConfigProblems,
) -> Option<ConfigurationFile> {
    let faults = match validate_and_deserialize(text, validator) {
        Ok(file) => return Some(file),
        Err(faults) => faults,
    };

    for ConfigFault { offset, message } in faults.into_iter().take(MAX_REPORTED_ERRORS) {
        let line = text
            .get(..offset)
            .map_or(1, |before| before.matches('\n').count() + 1);
        problems.push(Error::config(format!(
            "{display_path}, line {line}: {message}"
        )));
    }
    None
}

/// Validates the text key by key before deserializing it, so that every problem is reported rather
/// than only the first.
fn validate_and_deserialize(
    text: &str,
    validator: Validator,
) -> Result<ConfigurationFile, Vec<ConfigFault>> {
    let table = DeTable::parse(text).map_err(|error| vec![ConfigFault::from_toml(&error)])?;

    let mut faults = Vec::new();
    validator(table.get_ref(), &mut faults);
    if !faults.is_empty() {
        return Err(faults);
    }

    toml::from_str(text).map_err(|error| vec![ConfigFault::from_toml(&error)])
}

/// Parses text as the contents of the user's configuration file. Fails with the first problem.
pub(super) fn parse_user_config(text: &str, display_path: &str) -> Result<Configuration> {
    let mut problems = ConfigProblems::default();
    let configuration = from_text(
        text,
        display_path.to_owned(),
        validate_user_file,
        &mut problems,
    );
    match problems.into_first() {
        Some(problem) => Err(problem),
        None => Ok(configuration.unwrap_or_default()),
    }
}
