//! A profile's `parameters`, which replace those of a connection string that the user can't edit.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;

use super::drivers::{self, DriverParameter};
use super::{ConnectionString, FILE_PARAMETERS};
use crate::error::{Error, Result};
use crate::settings::env::Env;
use crate::settings::mask::Secret;
use crate::settings::origin::Origin;
use crate::settings::parameters;

/// Values by the name of their parameter, in the spelling of libpq or of a driver. An empty value
/// removes the parameter.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct ParameterOverrides(BTreeMap<String, String>);

impl ParameterOverrides {
    pub const FLAG_HINT: &str =
        "to override a parameter, pass `--set 'NAME=VALUE'`; an empty value removes it";
    pub(in crate::settings) const PROFILE_HINT: &str =
        "to override a parameter, set it in the profile's `parameters`; an empty value removes it";

    /// Prepares the values of `--set` for a profile, which must hold no password and must work in
    /// every folder.
    pub fn from_flags(pairs: &[(String, String)], env: &Env) -> Result<Self> {
        let prepare = |(name, value): &(String, String)| {
            let parameter = canonical_name(name);
            let value = match parameter.as_str() {
                _ if value.is_empty() => String::new(),
                "password" | "sslpassword" => {
                    let message = format!("`--set` would save `{name}` in plain text");
                    return Err(Error::usage(message).hint(
                        "use `--password-command`, or remove the password with `--set Password=` \
                         and supply it in PGPASSWORD or the password file",
                    ));
                }
                parameter if FILE_PARAMETERS.contains(&parameter) && value != "system" => {
                    env.absolute_path(Path::new(value)).display().to_string()
                }
                _ => value.clone(),
            };
            Ok((name.clone(), value))
        };
        pairs.iter().map(prepare).collect()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        let pairs = self.0.iter();
        pairs.map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Adds those of `other` for parameters that have no override yet.
    #[must_use]
    pub fn or(mut self, other: &Self) -> Self {
        for (name, value) in other.iter() {
            if !self.covers(name) {
                self.0.insert(name.to_owned(), value.to_owned());
            }
        }
        self
    }

    /// Whether a parameter is overridden under any of its names.
    pub(super) fn covers(&self, name: &str) -> bool {
        let name = canonical_name(name);
        self.0.keys().any(|own| canonical_name(own) == name)
    }

    pub(super) fn apply(&self, string: &mut ConnectionString, origin: &Origin) -> Result<()> {
        string.parameters.retain(|name, _| !self.covers(name));

        for (name, value) in self.iter().filter(|(_, value)| !value.is_empty()) {
            let refusal = |hint: &str| {
                Error::config(format!("`{name}` can't be set for {origin}")).hint(hint)
            };
            let (name, value) = match drivers::translate(name, value) {
                Some(DriverParameter::Parameter(name, value)) => (name, value),
                Some(DriverParameter::Ignored) => continue,
                Some(DriverParameter::Unsupported(hint)) => return Err(refusal(hint)),
                None if parameters::find(name).is_some() => (name, value.to_owned()),
                None => return Err(refusal("check its spelling")),
            };
            string
                .parameters
                .insert(name.to_owned(), Secret::new(value));
        }
        Ok(())
    }
}

impl FromIterator<(String, String)> for ParameterOverrides {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(pairs: I) -> Self {
        Self(pairs.into_iter().collect())
    }
}

fn canonical_name(name: &str) -> String {
    match drivers::translate(name, "") {
        Some(DriverParameter::Parameter(name, _)) => name.to_owned(),
        _ => drivers::normalize_name(name),
    }
}
