//! Fleets: named groups of profiles, written as `[fleet.shop] profiles = ["orders", "payments"]`.

use serde::Deserialize;
use serde::de::IntoDeserializer;
use toml::de::{DeTable, DeValue};

use super::demo::is_demo;
use super::env::Env;
use super::file::{self, ConfigFault, validate_keys, wrong_type_fault};
use super::problems::ConfigProblems;
use crate::error::{Error, Result};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct FleetFile {
    /// The names of its profiles.
    #[serde(default)]
    profiles: Vec<String>,
}

/// Loads the profile names of a fleet, in the configured order.
pub fn load_fleet_profiles(name: &str, env: &Env) -> Result<Vec<String>> {
    let mut problems = ConfigProblems::default();
    let mut fleets = file::load(env, &mut problems).unwrap_or_default().fleets;
    if let Some(problem) = problems.into_first() {
        return Err(problem);
    }
    if let Some(fleet) = fleets.remove(name) {
        return Ok(fleet.profiles);
    }

    let names: Vec<String> = fleets.into_keys().collect();
    let hint = if names.is_empty() {
        format!(
            "add `[fleet.{name}]` with `profiles = [\"orders\", \"payments\"]` to the \
             configuration file"
        )
    } else {
        format!("choose from: {}", names.join(", "))
    };
    Err(Error::config(format!("unknown fleet `{name}`")).hint(hint))
}

/// Loads the names of all fleets. Returns none if the configuration is invalid.
pub fn load_fleet_names(env: &Env) -> Vec<String> {
    file::load(env, &mut ConfigProblems::default())
        .unwrap_or_default()
        .fleets
        .into_keys()
        .collect()
}

/// Validates the `[fleet.NAME]` sections.
pub(super) fn validate(
    fleets: &DeTable<'_>,
    profile_names: &[&str],
    faults: &mut Vec<ConfigFault>,
) {
    for (name, fleet) in fleets.iter() {
        let offset = name.span().start;
        let path = format!("fleet.{}", name.get_ref());
        let DeValue::Table(keys) = fleet.get_ref() else {
            faults.push(wrong_type_fault(offset, &path, fleet.get_ref(), "a table"));
            continue;
        };

        validate_keys::<FleetFile>(keys, &path, faults);
        let Ok(FleetFile { profiles }) = FleetFile::deserialize(fleet.clone().into_deserializer())
        else {
            continue;
        };
        if profiles.is_empty() {
            faults.push(ConfigFault::new(offset, format!("{path} has no profiles")));
        }

        for (index, profile) in profiles.iter().enumerate() {
            if profiles[..index].contains(profile) {
                let message = format!("{path} lists the profile `{profile}` twice");
                faults.push(ConfigFault::new(offset, message));
            } else if !is_demo(profile) && !profile_names.contains(&profile.as_str()) {
                let message = format!("{path} lists an unknown profile `{profile}`");
                faults.push(ConfigFault::new(offset, message));
            }
        }
    }
}
