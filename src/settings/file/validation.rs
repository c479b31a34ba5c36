//! Validates the configuration file key by key, so that every mistake is reported with its line.

use std::borrow::Cow;

use serde::Deserialize;
use serde::de::IntoDeserializer;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{ConfigurationFile, ProfileFile, RedactFile};
use crate::domain::replay::late_types::MAY_ARRIVE_LATE;
use crate::settings::classify::{validate_classify_rules, validate_judgement};
use crate::settings::demo::DEMO_PROFILES;
use crate::settings::late_types;
use crate::settings::mask::sanitize;
use crate::settings::retention::RetentionFile;
use crate::settings::{fleet, invariant, saga, webhook};

/// The maximum number of characters in the message of a [`ConfigFault`].
const MAX_MESSAGE_CHARS: usize = 400;

/// An error at a position in the configuration file.
pub struct ConfigFault {
    pub(super) offset: usize,
    pub(super) message: String,
}

impl ConfigFault {
    /// Creates a fault at a byte `offset` in the file. Passwords in the message are masked.
    pub fn new(offset: usize, message: impl AsRef<str>) -> Self {
        Self {
            offset,
            message: sanitize(&message.as_ref().replace('\n', ": "), MAX_MESSAGE_CHARS),
        }
    }

    pub(super) fn from_toml(error: &toml::de::Error) -> Self {
        Self::new(error.span().map_or(0, |span| span.start), error.message())
    }
}

/// Validates the user's file, in which the demo's profile names are reserved.
pub(super) fn validate_user_file(table: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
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

pub(super) fn validate_sections(table: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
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
            (MAY_ARRIVE_LATE, _) => late_types::validate(value, faults),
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
pub fn require_exactly_one_key(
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

/// Validates each key of a table separately.
pub fn validate_keys<T: for<'de> Deserialize<'de>>(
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
pub fn validate_key<T: for<'de> Deserialize<'de>>(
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

    // serde reports the kind of error only in its wording.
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
pub fn wrong_type_fault(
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
