//! Looks up a libpq parameter in the connection string, then in the service file, then in the
//! environment.

use super::connection_string::ConnectionString;
use super::env::Env;
use super::origin::Sourced;
use super::parameters::{LibpqParameter, PARAMETERS, ParameterHandling, find};
use super::problems::ConfigProblems;
use super::service_file;
use crate::error::{Error, Result};

pub(super) struct ParameterLookup<'a> {
    /// The connection string and then the service's section, each if there is one.
    connection_strings: Vec<Sourced<ConnectionString>>,
    env: &'a Env,
}

impl<'a> ParameterLookup<'a> {
    /// Builds the lookup. If `string` or a variable names a service, its section of the service
    /// file is read too.
    pub fn open(string: Option<&Sourced<ConnectionString>>, env: &'a Env) -> Result<Self> {
        let mut lookup = Self::without_service(string, env);
        if let Some(service) = lookup.value("service") {
            let file = lookup.value("servicefile").map(|file| file.value);
            let section = service_file::read(&service, file.as_deref(), env)?;
            lookup.connection_strings.push(section);
        }
        Ok(lookup)
    }

    /// Like [`ParameterLookup::open`], but doesn't read the service file.
    pub fn without_service(string: Option<&Sourced<ConnectionString>>, env: &'a Env) -> Self {
        Self {
            connection_strings: string.cloned().into_iter().collect(),
            env,
        }
    }

    /// Returns a parameter's value from the first source that sets it. An empty value counts as
    /// unset.
    pub fn value(&self, name: &str) -> Option<Sourced<String>> {
        for string in &self.connection_strings {
            if let Some(value) = string.value.get(name) {
                return Some(Sourced::new(value.to_owned(), string.origin.clone()));
            }
        }
        self.env.sourced_var(find(name)?.variable?)
    }

    /// The connection string or service that sets a parameter, if any.
    pub fn connection_string_with(&self, name: &str) -> Option<&ConnectionString> {
        self.connection_strings
            .iter()
            .map(|string| &string.value)
            .find(|string| string.get(name).is_some())
    }

    /// Rejects unknown and unsupported parameters, whichever source they come from.
    pub fn refuse_unsupported(&self, problems: &mut ConfigProblems) {
        for string in &self.connection_strings {
            for name in string.value.names().filter(|name| find(name).is_none()) {
                let origin = &string.origin;
                let message = format!("unknown parameter `{name}` in the URL from {origin}");
                problems.push(Error::config(message).hint(
                    "remove it or use the libpq name; other drivers' parameters (such as \
                     Timeout or Pooling) don't work in a URL",
                ));
            }
        }

        for parameter in PARAMETERS {
            if let Some(setting) = self.value(parameter.name) {
                problems.ok_or_record(check_supported(parameter, &setting));
            }
        }
    }
}

fn check_supported(parameter: &LibpqParameter, setting: &Sourced<String>) -> Result<()> {
    let name = parameter.name;
    let origin = &setting.origin;
    match parameter.handling {
        ParameterHandling::Used | ParameterHandling::Ignored => Ok(()),
        ParameterHandling::Only { allowed, .. } if allowed.contains(&setting.value.as_str()) => {
            Ok(())
        }
        ParameterHandling::Only { allowed, hint } => {
            let message = format!(
                "{name} from {origin} has an unsupported value; allowed values: {}",
                allowed.join(", ")
            );
            Err(Error::config(message).hint(hint))
        }
        ParameterHandling::Refused { hint } => {
            Err(Error::config(format!("{name} from {origin} is not supported")).hint(hint))
        }
    }
}
