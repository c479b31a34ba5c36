//! Finds and reads the configuration file, and reports its errors by line.
//!
//! All keys are optional, and unknown keys are rejected.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use serde::de::IntoDeserializer;
use serde::{Deserialize, Deserializer};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::classify::{
    ClassificationConfig, ClassifyFile, JudgementFile, validate_classify_rules, validate_judgement,
};
use super::demo::{DEMO_PROFILES, demo_config_path};
use super::env::Env;
use super::fleet::{self, FleetFile};
use super::invariant::{self, InvariantFile};
use super::mask::sanitize;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::retention::RetentionFile;
use super::saga::{self, SagaFile};
use super::url_source::UrlSource;
use super::webhook::{self, WebhookFile};
use crate::domain::correlation::Correlation;
use crate::domain::redact::Redactor;
use crate::error::{Error, Result};
use crate::input::limits::{MAX_REPORTED_ERRORS, MAX_SETTINGS_BYTES, read_file};

/// The maximum number of characters in the message of a [`ConfigFault`].
const MAX_MESSAGE_CHARS: usize = 400;

/// Returns the path of the configuration file: `WHIZBANG_CONFIG`, or else
/// `$XDG_CONFIG_HOME/whizbang/config.toml` (by default in `~/.config`). Returns `None` if there is
/// no home directory either.
pub fn config_path(env: &Env) -> Option<PathBuf> {
    if let Some(path) = env.var("WHIZBANG_CONFIG") {
        return Some(env.absolute_path(path));
    }

    let dir = env.xdg_dir("XDG_CONFIG_HOME", ".config")?;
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
    pub retention_items: Option<Sourced<Duration>>,
    pub classification: ClassificationConfig,
}

/// The top level of the file, as it is written.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct ConfigurationFile {
    default_profile: Option<String>,
    #[serde(default)]
    profile: BTreeMap<String, ProfileFile>,
    redact: Option<RedactFile>,
    #[serde(default)]
    invariant: Vec<InvariantFile>,
    #[serde(default)]
    saga: BTreeMap<String, SagaFile>,
    retention: Option<RetentionFile>,
    #[serde(default)]
    classify: Vec<ClassifyFile>,
    #[serde(default)]
    judgement: JudgementFile,
    #[serde(default)]
    fleet: BTreeMap<String, FleetFile>,
    #[serde(default)]
    notify: BTreeMap<String, WebhookFile>,
}

/// A `[profile.NAME]` section.
#[derive(Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ProfileFile {
    pub url: Option<String>,
    pub url_command: Option<String>,
    pub schema: Option<String>,
    pub environment: Option<String>,
    pub partial_view: Option<bool>,
    #[serde(default, deserialize_with = "deserialize_duration")]
    pub statement_timeout: Option<Duration>,
    pub url_from: Option<UrlSource>,
    pub user: Option<String>,
    pub password_command: Option<String>,
    #[serde(default, deserialize_with = "deserialize_trace_url")]
    pub trace_url: Option<String>,
    pub library_sagas: Option<bool>,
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
    let text = String::deserialize(deserializer)?;
    let duration = humantime::parse_duration(&text).map_err(|cause| {
        serde::de::Error::custom(format!(
            "invalid duration ({cause}); use a value such as 30s or 2m"
        ))
    })?;

    if duration.is_zero() {
        return Err(serde::de::Error::custom(
            "zero is not allowed because it would mean no limit",
        ));
    }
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

/// Reads the configuration file, if there is one. On failure, records every problem and returns
/// `None`.
pub(super) fn load(env: &Env, problems: &mut ConfigProblems) -> Option<Configuration> {
    let Some(path) = config_path(env) else {
        return Some(Configuration::default());
    };

    let configuration = load_from(&path, env, validate_user_file, problems)?;
    if configuration.is_none() && env.var("WHIZBANG_CONFIG").is_some() {
        let display_path = env.display_path(&path);
        problems.push(
            Error::config(format!(
                "the configuration file {display_path} does not exist"
            ))
            .hint("unset WHIZBANG_CONFIG, or point it to an existing file"),
        );
        return None;
    }

    Some(configuration.unwrap_or_default())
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
        load_demo(env, &mut problems).flatten(),
    ];

    files
        .into_iter()
        .flatten()
        .flat_map(|file| file.profiles.into_keys())
        .collect()
}

/// Like [`load`], for the demo. Returns `Some(None)` if the demo has no configuration.
pub(super) fn load_demo(env: &Env, problems: &mut ConfigProblems) -> Option<Option<Configuration>> {
    match demo_config_path(env) {
        Some(path) => load_from(&path, env, validate_sections, problems),
        None => Some(None),
    }
}

/// Loads the file at `path`. Returns `Some(None)` if it doesn't exist, and `None` if problems were
/// recorded.
fn load_from(
    path: &Path,
    env: &Env,
    validator: Validator,
    problems: &mut ConfigProblems,
) -> Option<Option<Configuration>> {
    let display_path = env.display_path(path);
    let Some(text) = problems.ok_or_record(read(path, &display_path))? else {
        return Some(None);
    };
    from_text(&text, display_path, validator, problems).map(Some)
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
        retention_items: file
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

/// An error at a position in the configuration file.
pub(super) struct ConfigFault {
    offset: usize,
    message: String,
}

impl ConfigFault {
    /// Creates a fault at a byte `offset` in the file. Passwords in the message are masked.
    pub(super) fn new(offset: usize, message: impl AsRef<str>) -> Self {
        Self {
            offset,
            message: sanitize(&message.as_ref().replace('\n', ": "), MAX_MESSAGE_CHARS),
        }
    }

    fn from_toml(error: &toml::de::Error) -> Self {
        Self::new(error.span().map_or(0, |span| span.start), error.message())
    }
}

/// Validates the user's file, in which the demo's profile names are reserved.
fn validate_user_file(table: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
    if let Some(DeValue::Table(profiles)) = table.get("profile").map(Spanned::get_ref) {
        for reserved in DEMO_PROFILES {
            if let Some((name, _)) = profiles.get_key_value(reserved) {
                let message = format!("the name {reserved} is reserved for the demo");
                faults.push(ConfigFault::new(name.span().start, message));
            }
        }
    }

    validate_sections(table, faults);
}

fn validate_sections(table: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
    for (key, value) in table.iter() {
        match (key.get_ref().as_ref(), value.get_ref()) {
            ("profile", DeValue::Table(profiles)) => validate_profiles(profiles, faults),
            ("invariant", DeValue::Array(sections)) => invariant::validate(sections, faults),
            ("saga", DeValue::Table(sagas)) => saga::validate(sagas, &profile_names(table), faults),
            ("fleet", DeValue::Table(fleets)) => {
                fleet::validate(fleets, &profile_names(table), faults);
            }
            ("notify", DeValue::Table(webhooks)) => webhook::validate(webhooks, faults),
            ("classify", _) => validate_classify_rules(value, faults),
            ("judgement", DeValue::Table(keys)) => validate_judgement(keys, faults),
            ("redact", DeValue::Table(keys)) => validate_keys::<RedactFile>(keys, "redact", faults),
            ("retention", DeValue::Table(keys)) => {
                validate_keys::<RetentionFile>(keys, "retention", faults);
            }
            _ => validate_key::<ConfigurationFile>(key, value, "", faults),
        }
    }
}

/// Lists the profile names, to validate sections that refer to them.
fn profile_names<'t>(table: &'t DeTable<'_>) -> Vec<&'t str> {
    let Some(DeValue::Table(profiles)) = table.get("profile").map(Spanned::get_ref) else {
        return Vec::new();
    };
    profiles
        .iter()
        .map(|(name, _)| name.get_ref().as_ref())
        .collect()
}

fn validate_profiles(profiles: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
    for (name, profile) in profiles.iter() {
        let offset = name.span().start;
        let path = format!("profile.{}", name.get_ref());
        let DeValue::Table(keys) = profile.get_ref() else {
            faults.push(wrong_type_fault(
                offset,
                &path,
                profile.get_ref(),
                "a table",
            ));
            continue;
        };

        validate_keys::<ProfileFile>(keys, &path, faults);
        require_exactly_one_key(&["url", "url_command", "url_from"], keys, &path, faults);
    }
}

/// Records a fault unless the table has exactly one of the keys in `names`.
pub(super) fn require_exactly_one_key(
    names: &[&str],
    table: &DeTable<'_>,
    path: &str,
    faults: &mut Vec<ConfigFault>,
) {
    let present: Vec<_> = names
        .iter()
        .filter_map(|name| table.get_key_value(*name))
        .map(|(key, _)| key)
        .collect();

    match present[..] {
        [_] => {}
        [first, second, ..] => {
            let offset = first.span().start.max(second.span().start);
            let message = format!(
                "{path} has both {} and {}; only one is allowed",
                first.get_ref(),
                second.get_ref()
            );
            faults.push(ConfigFault::new(offset, message));
        }
        [] => {
            let offset = table
                .iter()
                .map(|(key, _)| key.span().start)
                .min()
                .unwrap_or(0);
            let message = format!("{path} has neither {}", names.join(" nor "));
            faults.push(ConfigFault::new(offset, message));
        }
    }
}

/// Validates text as the contents of the user's configuration file. Fails with the first problem.
pub(super) fn validate(text: &str, display_path: &str) -> Result<Configuration> {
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

/// Validates each key of a table separately.
pub(super) fn validate_keys<T: for<'de> Deserialize<'de>>(
    table: &DeTable<'_>,
    path: &str,
    faults: &mut Vec<ConfigFault>,
) {
    for (key, value) in table.iter() {
        validate_key::<T>(key, value, path, faults);
    }
}

/// Validates one key by deserializing a table with only that key, so that any error must be about
/// it.
pub(super) fn validate_key<T: for<'de> Deserialize<'de>>(
    key: &Spanned<Cow<'_, str>>,
    value: &Spanned<DeValue<'_>>,
    path: &str,
    faults: &mut Vec<ConfigFault>,
) {
    let mut single_key_table = DeTable::new();
    single_key_table.insert(key.clone(), value.clone());
    let table = Spanned::new(key.span(), single_key_table);
    let Err(cause) = T::deserialize(table.into_deserializer()) else {
        return;
    };

    let name = key.get_ref();
    let path = if path.is_empty() {
        name.to_string()
    } else {
        format!("{path}.{name}")
    };

    let offset = key.span().start;
    let message = cause.message();
    let expected = message.rsplit(", expected ").next().unwrap_or_default();
    let fault = if message.starts_with("unknown field") {
        let allowed = expected.trim_start_matches("one of ");
        ConfigFault::new(
            offset,
            format!("unknown key `{path}`, expected one of {allowed}"),
        )
    } else if message.starts_with("invalid type") {
        wrong_type_fault(offset, &path, value.get_ref(), expected)
    } else {
        ConfigFault::new(offset, format!("{path}: {message}"))
    };
    faults.push(fault);
}

/// Builds the fault for a value of the wrong type. It omits the value, which may contain a
/// password.
pub(super) fn wrong_type_fault(
    offset: usize,
    path: &str,
    value: &DeValue<'_>,
    expected: &str,
) -> ConfigFault {
    let actual = value.type_str();
    let article = if actual.starts_with(['a', 'e', 'i', 'o', 'u']) {
        "an"
    } else {
        "a"
    };
    ConfigFault::new(
        offset,
        format!("{path} is {article} {actual}, expected {expected}"),
    )
}
