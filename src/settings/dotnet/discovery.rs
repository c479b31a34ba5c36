//! Chooses among the connection strings of a solution, and refuses to guess.

use std::path::Path;

use super::DEVELOPMENT;
use super::connection::{DiscoveredConnection, ResolvedString};
use super::layer::StringDefinition;
use super::project::LAUNCH_FILE;
use super::resolve::ProjectResolver;
use super::search::find_projects;
use super::value::StringValue;
use crate::error::{Error, ExitStatus, Result};
use crate::settings::connection_string::ParameterOverrides;
use crate::settings::env::Env;
use crate::settings::resolve::is_production;
use crate::settings::url_source::UrlSource;

/// Parts of names that suggest another product, for strings whose values don't tell.
const FOREIGN_NAMES: [&str; 12] = [
    "blob",
    "broker",
    "bus",
    "cache",
    "insights",
    "kafka",
    "messaging",
    "mongo",
    "rabbit",
    "redis",
    "smtp",
    "storage",
];
const ASPIRE_ADVICE: &str = "Aspire passes the connection string to the service when it starts. \
                             Copy the service's ConnectionStrings__NAME variable from the Aspire \
                             dashboard into a .env file, and pass that file to `connect`.";

pub struct ConnectionSearch<'s> {
    /// A folder, a solution or project file, or a file with settings.
    pub path: &'s Path,
    /// The requested environment. The default is the one that .NET would use.
    pub environment: Option<&'s str>,
    /// The requested name of the connection string, or the whole key of its setting.
    pub name: Option<&'s str>,
    pub overrides: &'s ParameterOverrides,
}

pub struct DotnetDiscovery<'s> {
    search: &'s ConnectionSearch<'s>,
    /// The strings of every project in every environment.
    strings: Vec<ResolvedString>,
    /// The strings of the default environment that can't be assumed, each with the reason.
    doubts: Vec<(ResolvedString, String)>,
    uses_aspire: bool,
}

/// A connection string that the user may choose.
pub struct ConnectionChoice<'d>(&'d ResolvedString);

impl ConnectionChoice<'_> {
    pub fn is_for_production(&self) -> bool {
        is_production(&self.0.environment)
    }

    /// Describes it for a menu, which may cut off the end.
    pub fn label(&self) -> String {
        let string = self.0;
        let environment = &string.environment;
        match string.database().zip(string.name()) {
            Some((address, name)) => {
                let database = address.name_first();
                let location = string.location();
                format!("{environment}: {database} ({name} in {location})")
            }
            None => format!("{environment}: {}", string.label()),
        }
    }
}

impl ConnectionSearch<'_> {
    pub fn run(&self, env: &Env) -> Result<DotnetDiscovery<'_>> {
        let mut discovery = DotnetDiscovery {
            search: self,
            strings: Vec::new(),
            doubts: Vec::new(),
            uses_aspire: false,
        };

        for project in &find_projects(self.path, env)? {
            discovery.uses_aspire |= project.uses_aspire;
            let resolver = ProjectResolver {
                project,
                search: self,
                env,
            };

            let mut strings = resolver.resolve_all();
            if self.name.is_none() && strings.iter().any(ResolvedString::is_declared_for_postgres) {
                strings.retain(|string| !string.is_other_setting());
            }

            for string in strings {
                if string.is_in_scope && self.environment.is_none() {
                    let doubt = find_doubt(&resolver, &string);
                    discovery
                        .doubts
                        .extend(doubt.map(|doubt| (string.clone(), doubt)));
                }
                discovery.strings.push(string);
            }
        }

        discovery.strings.sort_by_key(|string| !string.is_in_scope);
        Ok(discovery)
    }

    pub(super) fn asks_for(&self, definition: &StringDefinition) -> bool {
        let has_name = |name: &str| name.eq_ignore_ascii_case(&definition.name);
        self.name.is_some_and(has_name) || self.asks_for_key(definition)
    }

    /// Whether the request is a key with its sections, separated by `:` or `__`.
    pub(super) fn asks_for_key(&self, definition: &StringDefinition) -> bool {
        let key = self.name.unwrap_or_default().replace(':', "__");
        key.contains("__") && key.eq_ignore_ascii_case(&definition.variable())
    }
}

/// Says why a string of the default environment may not be the one that the service uses.
fn find_doubt(resolver: &ProjectResolver<'_>, string: &ResolvedString) -> Option<String> {
    let effective = string.effective()?;
    let name = &effective.definition.name;
    if matches!(effective.definition.source, UrlSource::Variable { .. }) {
        return None;
    }

    if let Some((environment, overlay)) = resolver.doubtful_overlay() {
        let when = if environment.eq_ignore_ascii_case(&string.environment) {
            "only on Windows, or if"
        } else {
            "only if"
        };
        return Some(format!(
            "{} applies {when} the environment is called {environment}",
            overlay.file_name
        ));
    }

    // A local database that is not meant for production is probably just a default.
    let is_for_production = effective.is_specific && !string.location().ends_with(LAUNCH_FILE);
    if is_for_production || !string.database()?.is_local() {
        return None;
    }
    let mut local_run = resolver.resolve_local_run().into_iter();
    let other = local_run.find(|other| other.has_name(name) && !other.has_same_database(string))?;
    Some(format!(
        "{} uses {}, but `dotnet run` uses {}",
        string.environment,
        string.label(),
        other.label()
    ))
}

impl DotnetDiscovery<'_> {
    /// Lists one string for each database, those of the environment in scope first. Fails if there
    /// is none.
    pub fn choices(&self) -> Result<Vec<ConnectionChoice<'_>>> {
        let is_allowed =
            |string: &&ResolvedString| string.is_in_scope || self.search.environment.is_none();
        let mut relevant: Vec<_> = self.relevant().filter(is_allowed).collect();

        // If a service has no other string, an empty one or a placeholder may be its database.
        let projects = Vec::from_iter(relevant.iter().map(|string| &string.project_dir));
        let is_likely = |string: &&ResolvedString| !projects.contains(&&string.project_dir);
        relevant.extend(self.unidentified().filter(is_allowed).filter(is_likely));

        match distinct(relevant) {
            choices if choices.is_empty() => Err(self.nothing_found_error()),
            choices => Ok(choices.into_iter().map(ConnectionChoice).collect()),
        }
    }

    /// Chooses without asking. Fails unless one string is clearly the service's.
    pub fn choose(&self) -> Result<DiscoveredConnection> {
        let mut choices = self.choices()?;
        if choices.iter().any(|choice| choice.0.is_in_scope) {
            choices.retain(|choice| choice.0.is_in_scope);
        }

        let [only] = &choices[..] else {
            let labels = Vec::from_iter(choices.iter().map(|choice| choice.0.label()));
            let message = format!("found several connection strings: {}", labels.join(", "));
            return Err(Error::usage(message).hint(
                "pass the path of its project or file, or choose a name with `--connection NAME`",
            ));
        };

        let connection = self.accept(only)?;
        let mut doubts = self.doubts.iter();
        match doubts.find(|(string, _)| string.is_same_choice(only.0)) {
            Some((_, doubt)) => {
                Err(Error::usage(doubt).hint("choose one with `--environment NAME`"))
            }
            None => Ok(connection),
        }
    }

    /// Checks that a choice can be used, and that it won't be saved under the wrong environment.
    pub fn accept(&self, choice: &ConnectionChoice<'_>) -> Result<DiscoveredConnection> {
        let string = choice.0;
        let is_remote = string.database().is_some_and(|address| !address.is_local());
        let production = self.find_in_production(string);

        if let Some(requested) = self.search.environment {
            let wants_production = is_production(requested);
            if !wants_production && let Some(production) = production {
                return Err(same_as_production_error(string, production));
            }

            // Many services keep the string for development, or that for production, in the base
            // file.
            let may_inherit =
                requested.eq_ignore_ascii_case(DEVELOPMENT) || (wants_production && is_remote);
            if !may_inherit {
                self.reject_if_inherited(string)?;
            }
        }

        let connection = string.require_usable(is_remote || production.is_some());
        connection.map_err(|error| self.add_aspire_hint(error))
    }

    /// Fails if a string is only the base file's default, which other environments
    /// replace. The name of the environment is then probably misspelled.
    fn reject_if_inherited(&self, string: &ResolvedString) -> Result<()> {
        let Some(effective) = string.effective() else {
            return Ok(());
        };
        let is_from_file = matches!(effective.definition.source, UrlSource::File { .. });
        if effective.is_specific || !is_from_file || string.database().is_none() {
            return Ok(());
        }

        // Production usually is the base file, if only Development replaces its string.
        let wants_production = is_production(&string.environment);
        let replacements = distinct(self.strings.iter().filter(|other| {
            other.project_dir == string.project_dir
                && other.has_name(&effective.definition.name)
                && other.effective().is_some_and(|other| other.is_specific)
                && !(wants_production && other.environment.eq_ignore_ascii_case(DEVELOPMENT))
        }));
        if replacements.is_empty() {
            return Ok(());
        }

        let message = format!(
            "{} has no connection string of its own, so it would use {}",
            string.environment,
            string.label()
        );
        let hints = replacements.into_iter().map(describe_environment);
        let error = hints.fold(Error::usage(message), Error::hint);
        Err(error.hint(format!(
            "to use that string anyway, pass {} instead of the folder",
            string.location()
        )))
    }

    /// Remarks on what may make `connection` the wrong one.
    pub fn notes(&self, connection: &DiscoveredConnection) -> Vec<String> {
        let unidentified = self.unidentified().filter(|string| string.is_in_scope);
        let mut notes: Vec<String> = distinct(unidentified)
            .into_iter()
            .map(|string| format!("Ignored {}.", string.label()))
            .collect();

        match &connection.source {
            UrlSource::Variable { env } => notes.push(format!(
                "The profile works only where {env} is set. To use it in any terminal, put that \
                 variable into a .env file, and pass the file to `connect`."
            )),
            UrlSource::File { .. } if self.uses_aspire => notes.push(format!(
                "The AppHost may override this string. {ASPIRE_ADVICE}"
            )),
            UrlSource::File { .. } => {}
        }
        notes
    }

    /// Finds the string with which a service uses the same database in production. An inherited one
    /// counts only if its host is remote, and it is in a project's settings.
    fn find_in_production(&self, string: &ResolvedString) -> Option<&ResolvedString> {
        self.strings.iter().find(|other| {
            let Some((effective, address)) = other.effective().zip(other.database()) else {
                return false;
            };
            let is_in_project = other.project_dir.is_some()
                && matches!(
                    effective.definition.source,
                    UrlSource::File { key: Some(_), .. }
                );

            is_production(&other.environment)
                && other.has_same_database(string)
                && (effective.is_specific || (is_in_project && !address.is_local()))
        })
    }

    /// The strings that have the requested name, and that are for PostgreSQL in some environment.
    /// An unreadable file could have such a string.
    fn relevant(&self) -> impl Iterator<Item = &ResolvedString> {
        self.strings
            .iter()
            .filter(|string| match string.effective() {
                None => true,
                Some(own) if self.search.name.is_some() => self.search.asks_for(&own.definition),
                Some(own) => {
                    self.any_value(string, StringValue::is_for_postgres)
                        && !self.is_for_migrations(&own.definition.name)
                }
            })
    }

    /// The strings of which no environment tells whether they are for PostgreSQL.
    fn unidentified(&self) -> impl Iterator<Item = &ResolvedString> {
        let is_telling =
            |value: &StringValue| value.is_for_postgres() || matches!(value, StringValue::Foreign);
        self.strings.iter().filter(move |string| {
            let Some(name) = string.name().map(str::to_lowercase) else {
                return false;
            };
            self.search.name.is_none()
                && !self.any_value(string, is_telling)
                && !FOREIGN_NAMES.iter().any(|part| name.contains(part))
        })
    }

    /// Whether the project has such a value under the string's name, in any environment.
    fn any_value(&self, string: &ResolvedString, test: impl Fn(&StringValue) -> bool) -> bool {
        self.strings.iter().any(|other| {
            other.project_dir == string.project_dir
                && string.name().is_some_and(|name| other.has_name(name))
                && other.effective().is_some_and(|other| test(&other.value))
        })
    }

    /// The library's `NAME-init` string only bypasses the pooler for its migrations.
    fn is_for_migrations(&self, name: &str) -> bool {
        let main_name = name.strip_suffix("-init");
        main_name.is_some_and(|name| self.strings.iter().any(|other| other.has_name(name)))
    }

    fn nothing_found_error(&self) -> Error {
        let search = self.search;
        let name = search.name.map(|name| format!(" named {name}"));
        let environment = search.environment.map(|name| format!(" for {name}"));
        let message = format!(
            "found no PostgreSQL connection string{}{} in {}",
            name.unwrap_or_default(),
            environment.unwrap_or_default(),
            search.path.display()
        );

        let others = distinct(self.relevant()).into_iter();
        let hints = others.map(describe_environment);
        let error = hints.fold(Error::new(ExitStatus::Empty, message), Error::hint);
        self.add_aspire_hint(error.hint(
            "pass the folder with appsettings.json, a mounted Secret, or a .env file with the line \
             `ConnectionStrings__NAME=..`",
        ))
    }

    fn add_aspire_hint(&self, error: Error) -> Error {
        if self.uses_aspire {
            error.hint(ASPIRE_ADVICE)
        } else {
            error
        }
    }
}

fn describe_environment(string: &ResolvedString) -> String {
    format!("{} has {}", string.environment, string.label())
}

fn same_as_production_error(string: &ResolvedString, production: &ResolvedString) -> Error {
    let message = format!(
        "{} uses the same database as {}: {}",
        string.environment,
        production.environment,
        production.label()
    );
    Error::usage(message)
        .hint("use `--environment production`, so that changes need extra confirmation")
        .hint(format!(
            "if it isn't production, pass {} instead of the folder",
            describe_narrower_source(string)
        ))
}

/// Names what to pass to `connect` so that it reads nothing but this string.
fn describe_narrower_source(string: &ResolvedString) -> &str {
    match string.effective().map(|string| &string.definition.source) {
        Some(UrlSource::File { .. }) => string.location(),
        _ => "a file that has the string",
    }
}

/// Keeps the first string of each choice.
fn distinct<'s>(strings: impl IntoIterator<Item = &'s ResolvedString>) -> Vec<&'s ResolvedString> {
    let mut kept: Vec<&ResolvedString> = Vec::new();
    for string in strings {
        if !kept.iter().any(|other| other.is_same_choice(string)) {
            kept.push(string);
        }
    }
    kept
}
