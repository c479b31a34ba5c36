//! Looks up a libpq parameter in the connection string, then in the service file, then in the
//! environment.

use super::connection_string::ConnectionString;
use super::env::Env;
use super::origin::{Origin, Sourced};
use super::parameters::{PARAMETERS, Treatment, find};
use super::problems::Problems;
use super::service_file;
use crate::error::{Error, Result};

pub(super) struct Lookup<'a> {
    strings: Vec<Sourced<ConnectionString>>,
    env: &'a Env,
}

impl<'a> Lookup<'a> {
    /// Builds the lookup. If `string` or a variable names a service, its section of the service
    /// file is read too.
    pub fn open(string: Option<&Sourced<ConnectionString>>, env: &'a Env) -> Result<Self> {
        let mut lookup = Self::without_service(string, env);
        if let Some(service) = lookup.value("service") {
            let file = lookup.value("servicefile").map(|file| file.value);
            lookup
                .strings
                .push(service_file::read(&service, file.as_deref(), env)?);
        }
        Ok(lookup)
    }

    /// As [`Lookup::open`], but reads no file.
    pub fn without_service(string: Option<&Sourced<ConnectionString>>, env: &'a Env) -> Self {
        Self {
            strings: string.cloned().into_iter().collect(),
            env,
        }
    }

    /// An empty value counts as unset.
    pub fn value(&self, name: &str) -> Option<Sourced<String>> {
        let given = |string: &Sourced<ConnectionString>| {
            string
                .value
                .get(name)
                .map(|value| Sourced::new(value.to_owned(), string.origin.clone()))
        };

        self.strings
            .iter()
            .find_map(given)
            .or_else(|| self.in_variable(name))
    }

    /// The connection string or service that sets a parameter, if any.
    pub fn string_with(&self, name: &str) -> Option<&ConnectionString> {
        self.strings
            .iter()
            .map(|string| &string.value)
            .find(|string| string.get(name).is_some())
    }

    fn in_variable(&self, name: &str) -> Option<Sourced<String>> {
        let variable = find(name)?.variable?;
        self.env
            .var(variable)
            .map(|value| Sourced::new(value.to_owned(), Origin::Variable(variable)))
    }

    /// Rejects unknown and unsupported parameters, whichever source they come from.
    pub fn refuse_unsupported(&self, problems: &mut Problems) {
        for string in &self.strings {
            for name in string.value.names().filter(|name| find(name).is_none()) {
                problems.push(
                    Error::config(format!(
                        "unknown parameter `{name}` in the URL from {}",
                        string.origin
                    ))
                    .hint(
                        "remove it or use the libpq name; other drivers' parameters (such as \
                         Timeout or Pooling) don't work in a URL",
                    ),
                );
            }
        }

        for parameter in PARAMETERS {
            let Some(given) = self.value(parameter.name) else {
                continue;
            };

            let origin = &given.origin;
            match parameter.treatment {
                Treatment::Used | Treatment::Ignored => {}
                Treatment::Only { allowed, .. } if allowed.contains(&given.value.as_str()) => {}
                Treatment::Only { allowed, hint } => problems.push(
                    Error::config(format!(
                        "{} from {origin} has an unsupported value; allowed values: {}",
                        parameter.name,
                        allowed.join(", ")
                    ))
                    .hint(hint),
                ),
                Treatment::Refused { hint } => problems.push(
                    Error::config(format!("{} from {origin} is not supported", parameter.name))
                        .hint(hint),
                ),
            }
        }
    }
}
