//! Finds the connection strings of a .NET service where the service itself would look for them.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::connection_string::ConnectionString;
use super::env::Env;
use super::environment_name;
use super::origin::Origin;
use super::url_source::{UrlSource, read_json_settings};
use crate::error::{Error, Result};
use crate::input::limits::{MAX_SETTINGS_BYTES, read_file};

/// Deep enough for `src/services/Orders` in a solution.
const MAX_SEARCH_DEPTH: usize = 3;
const BUILD_DIRS: [&str; 3] = ["bin", "obj", "node_modules"];
const PROJECT_EXTENSIONS: [&str; 4] = ["csproj", "fsproj", "sln", "slnx"];
const DEVELOPMENT: &str = "Development";
/// The prefixes of variables that hold connection strings: .NET's own, then those of App Service.
const VARIABLE_PREFIXES: [&str; 4] = [
    "ConnectionStrings:",
    "ConnectionStrings__",
    "POSTGRESQLCONNSTR_",
    "CUSTOMCONNSTR_",
];

/// The sources of configuration, from lowest to highest precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ConfigLayer {
    Base,
    Environment,
    UserSecrets,
    Variable,
    LaunchSettings,
}

/// A PostgreSQL connection string that was found in a project. Its password is not stored.
#[derive(Clone, Debug)]
pub struct DiscoveredConnection {
    pub name: String,
    /// The file or variable, for display.
    pub location: String,
    /// The server as `host/database`.
    pub server: String,
    /// Whether the service would use it in the current environment.
    pub is_effective: bool,
    pub(super) source: UrlSource,
    layer: ConfigLayer,
    /// The .NET environment that the string applies to, or `None` for all.
    environment: Option<String>,
    /// The project's directory, or `None` if the string applies to every project, as variables do.
    project: Option<PathBuf>,
}

impl DiscoveredConnection {
    /// Suggests a profile name. For a generic name such as `DefaultConnection`, it uses the
    /// project's name instead.
    pub fn profile_name(&self) -> String {
        let is_generic = self.name.to_lowercase().starts_with("default");
        let project = self
            .project
            .as_deref()
            .and_then(Path::file_name)
            .and_then(OsStr::to_str);
        let name = match project {
            Some(project) if is_generic => project,
            _ => &self.name,
        };
        name.to_lowercase()
            .replace(|c: char| !c.is_ascii_alphanumeric() && c != '_', "-")
    }

    /// Whether nothing suggests that this is a development or staging database.
    pub fn looks_like_production(&self) -> bool {
        if let Some(name) = &self.environment {
            return environment_name(name) == "production";
        }

        let is_local = ["localhost/", "127.0.0.1/", "::1/", "/"]
            .iter()
            .any(|host| self.server.starts_with(host));
        !is_local
    }

    fn applies_in(&self, environment: &str) -> bool {
        self.environment
            .as_ref()
            .is_none_or(|name| environment_name(name) == environment_name(environment))
    }

    fn overrides(&self, other: &Self) -> bool {
        let is_same_project =
            self.project.is_none() || other.project.is_none() || self.project == other.project;
        self.layer > other.layer && is_same_project && self.name.eq_ignore_ascii_case(&other.name)
    }

    /// Whether the service would use this string in `environment`, given all `candidates`.
    fn is_used_in(&self, environment: &str, candidates: &[Self]) -> bool {
        // The library's `NAME-init` string only bypasses the pooler for its migrations.
        let is_for_migrations = self
            .name
            .strip_suffix("-init")
            .is_some_and(|name| candidates.iter().any(|other| other.name == name));
        let is_overridden = candidates
            .iter()
            .any(|other| other.applies_in(environment) && other.overrides(self));

        self.applies_in(environment) && !is_for_migrations && !is_overridden
    }
}

#[derive(Default)]
pub struct DotnetDiscovery {
    /// The connection strings that were found, with the effective ones first.
    pub candidates: Vec<DiscoveredConnection>,
    /// An error for each file or string that was skipped.
    pub skipped: Vec<Error>,
}

/// Searches a directory, the projects below it and the environment, or reads a single JSON file.
///
/// `environment` decides which strings are effective, and defaults to the one that .NET would use.
pub fn discover(path: &Path, environment: Option<&str>, env: &Env) -> Result<DotnetDiscovery> {
    let mut path = env
        .absolute_path(path)
        .canonicalize()
        .map_err(|cause| Error::usage(format!("cannot read {}", path.display())).because(cause))?;

    let is_project_file = path.extension().is_some_and(|extension| {
        PROJECT_EXTENSIONS
            .iter()
            .any(|project| extension == *project)
    });
    if is_project_file {
        path.pop();
    }

    let mut scanner = ProjectScanner {
        env,
        root: &path,
        discovery: DotnetDiscovery::default(),
    };
    if path.is_dir() {
        scanner.scan_dir(&path, MAX_SEARCH_DEPTH);
        scanner.scan_variables();
    } else {
        scanner.scan_file(
            &path,
            None,
            ConfigLayer::Base,
            environment_from_file_name(&path),
        );
    }
    let mut discovery = scanner.discovery;

    let environment = environment
        .or(env.var("DOTNET_ENVIRONMENT"))
        .or(env.var("ASPNETCORE_ENVIRONMENT"))
        .unwrap_or("Production");
    let all_candidates = discovery.candidates.clone();
    for candidate in &mut discovery.candidates {
        candidate.is_effective = candidate.is_used_in(environment, &all_candidates);
    }

    discovery.candidates.sort_by_key(|candidate| {
        (
            !candidate.is_effective,
            candidate.project.clone(),
            candidate.name.clone(),
            candidate.layer,
        )
    });
    Ok(discovery)
}

/// Extracts the environment from a file name: `Staging` for `appsettings.Staging.json`.
fn environment_from_file_name(file: &Path) -> Option<String> {
    let name = file.file_name()?.to_str()?;
    name.strip_prefix("appsettings.")?
        .strip_suffix(".json")
        .map(str::to_owned)
}

/// The name of the connection string that a configuration key or a variable holds.
fn connection_name(key: &str) -> Option<&str> {
    VARIABLE_PREFIXES.into_iter().find_map(|prefix| {
        let (start, name) = key.split_at_checked(prefix.len())?;
        start.eq_ignore_ascii_case(prefix).then_some(name)
    })
}

struct ProjectScanner<'s> {
    env: &'s Env,
    root: &'s Path,
    discovery: DotnetDiscovery,
}

impl ProjectScanner<'_> {
    fn scan_dir(&mut self, dir: &Path, remaining_depth: usize) {
        let Ok(entries) = std::fs::read_dir(dir) else {
            return;
        };
        let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        paths.sort();

        let project = Some(dir);
        let development = || Some(DEVELOPMENT.to_owned());
        for path in paths {
            let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
            if name == "appsettings.json" {
                self.scan_file(&path, project, ConfigLayer::Base, None);
            } else if let Some(environment) = environment_from_file_name(&path) {
                self.scan_file(&path, project, ConfigLayer::Environment, Some(environment));
            } else if name == "launchSettings.json" {
                // This file is in the project's `Properties` directory.
                self.scan_file(
                    &path,
                    dir.parent(),
                    ConfigLayer::LaunchSettings,
                    development(),
                );
            } else if name.ends_with(".csproj") || name.ends_with(".fsproj") {
                if let Some(secrets) = self.user_secrets_file(&path) {
                    self.scan_file(&secrets, project, ConfigLayer::UserSecrets, development());
                }
            } else if !name.starts_with('.') && !BUILD_DIRS.contains(&name) && path.is_dir() {
                if name == "Properties" {
                    self.scan_dir(&path, 0);
                } else if remaining_depth > 0 {
                    self.scan_dir(&path, remaining_depth - 1);
                }
            }
        }
    }

    /// The file with a project's user secrets, if there is one.
    fn user_secrets_file(&self, project: &Path) -> Option<PathBuf> {
        let text = read_file(project, MAX_SETTINGS_BYTES).ok()?;
        let (_, after_tag) = text.split_once("<UserSecretsId>")?;
        let (id, _) = after_tag.split_once('<')?;

        let dir = match self.env.var("APPDATA") {
            Some(app_data) => Path::new(app_data).join("Microsoft/UserSecrets"),
            None => self.env.home()?.join(".microsoft/usersecrets"),
        };
        let file = dir.join(id.trim()).join("secrets.json");
        file.is_file().then_some(file)
    }

    fn scan_file(
        &mut self,
        path: &Path,
        project: Option<&Path>,
        layer: ConfigLayer,
        environment: Option<String>,
    ) {
        let location = match path.strip_prefix(self.root) {
            Ok(relative) if path != self.root => relative.display().to_string(),
            _ => self.env.display_path(path),
        };
        let settings = match read_json_settings(path) {
            Ok(settings) => settings,
            Err(cause) => {
                let error = Error::config(format!("cannot read {location}: {cause}"));
                self.discovery.skipped.push(error);
                return;
            }
        };

        for (key, value) in settings {
            // launchSettings.json has the variables of each launch profile.
            let variable = key
                .split_once(":environmentVariables:")
                .map_or(key.as_str(), |(_, name)| name);
            let Some(name) = connection_name(variable) else {
                continue;
            };

            let candidate = DiscoveredConnection {
                name: name.to_owned(),
                location: location.clone(),
                server: String::new(),
                is_effective: false,
                source: UrlSource::File {
                    file: path.to_owned(),
                    key: Some(key.clone()),
                },
                layer,
                environment: environment.clone(),
                project: project.map(Path::to_owned),
            };
            self.add(&value, candidate);
        }
    }

    fn scan_variables(&mut self) {
        let mut connection_names = Vec::new();
        let mut other_variables = Vec::new();
        for (variable, value) in self.env.variables() {
            let (Some(variable), Some(value)) = (variable.to_str(), value.to_str()) else {
                continue;
            };

            if let Some(name) = connection_name(variable) {
                self.add_variable(name.to_owned(), variable, value);
                connection_names.push(name.replace('-', "_"));
            } else {
                other_variables.push((variable, value));
            }
        }

        // Aspire also sets `MY_DB_URI` for `my-db`. It is only needed if the ordinary variable is
        // missing.
        for (variable, value) in other_variables {
            if let Some(name) = variable.strip_suffix("_URI")
                && value.starts_with("postgres")
                && !connection_names
                    .iter()
                    .any(|other| other.eq_ignore_ascii_case(name))
            {
                self.add_variable(name.to_lowercase().replace('_', "-"), variable, value);
            }
        }
    }

    fn add_variable(&mut self, name: String, variable: &str, value: &str) {
        let candidate = DiscoveredConnection {
            name,
            location: format!("${variable}"),
            server: String::new(),
            is_effective: false,
            source: UrlSource::Variable {
                env: variable.to_owned(),
            },
            layer: ConfigLayer::Variable,
            environment: None,
            project: None,
        };
        self.add(value, candidate);
    }

    /// Fills in the candidate's server from its connection string, and adds it.
    fn add(&mut self, connection_string: &str, mut candidate: DiscoveredConnection) {
        // An empty string is a placeholder that another source fills in.
        if connection_string.trim().is_empty() {
            return;
        }

        let origin = Origin::File(format!("{} ({})", candidate.location, candidate.name));
        match ConnectionString::parse(connection_string, &origin) {
            Ok(parsed) => {
                let host = parsed.get("host").unwrap_or_default();
                let database = parsed.get("dbname").unwrap_or_default();
                candidate.server = format!("{host}/{database}");
                self.discovery.candidates.push(candidate);
            }
            Err(error) => self.discovery.skipped.push(error),
        }
    }
}
