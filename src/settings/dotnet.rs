//! Finds the connection strings of a .NET service where the service itself would look for them.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::connection_string::ConnectionString;
use super::env::Env;
use super::environment_name;
use super::origin::Origin;
use super::url_source::{UrlSource, json_settings};
use crate::error::{Error, Result};
use crate::input::limits::{SETTINGS_BYTES, read_file};

/// Deep enough for `src/services/Orders` in a solution.
const DEPTH: usize = 3;
const BUILD_FOLDERS: [&str; 3] = ["bin", "obj", "node_modules"];
const PROJECT_FILES: [&str; 4] = ["csproj", "fsproj", "sln", "slnx"];
const DEVELOPMENT: &str = "Development";
/// The prefixes of variables that hold connection strings: .NET's own, then those of App Service.
const PREFIXES: [&str; 4] = [
    "ConnectionStrings:",
    "ConnectionStrings__",
    "POSTGRESQLCONNSTR_",
    "CUSTOMCONNSTR_",
];

/// The sources of configuration, from lowest to highest precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Layer {
    Base,
    Environment,
    UserSecrets,
    Variable,
    LaunchSettings,
}

/// A PostgreSQL connection string. Its password is not kept.
#[derive(Clone, Debug)]
pub struct Candidate {
    pub name: String,
    /// The file or variable, for display.
    pub place: String,
    /// The host and the database.
    pub server: String,
    /// Whether the service would use it in the current environment.
    pub is_effective: bool,
    pub(super) source: UrlSource,
    layer: Layer,
    /// The environment that it applies to, unless it applies to all.
    environment: Option<String>,
    /// The project's folder. Variables apply to every project.
    project: Option<PathBuf>,
}

impl Candidate {
    /// A name for its profile. The templates' `DefaultConnection` says nothing, so that takes the
    /// project's name.
    pub fn profile_name(&self) -> String {
        let is_generic = self.name.to_lowercase().starts_with("default");
        let project = self
            .project
            .as_deref()
            .and_then(Path::file_name)
            .and_then(OsStr::to_str);
        let name = project
            .filter(|_| is_generic)
            .unwrap_or(&self.name)
            .to_lowercase();

        name.replace(
            |letter: char| !letter.is_ascii_alphanumeric() && letter != '_',
            "-",
        )
    }

    /// Whether nothing suggests that this is a development or staging database.
    pub fn looks_like_production(&self) -> bool {
        let is_local = ["localhost/", "127.0.0.1/", "::1/", "/"]
            .iter()
            .any(|host| self.server.starts_with(host));
        self.environment
            .as_ref()
            .map_or(!is_local, |name| environment_name(name) == "production")
    }
}

#[derive(Default)]
pub struct Discovery {
    /// The effective ones come first.
    pub candidates: Vec<Candidate>,
    /// Why files and strings were skipped.
    pub skipped: Vec<Error>,
}

/// Searches a folder, the projects below it and the environment, or reads a single JSON file.
///
/// `environment` decides which strings are effective, and defaults to the one that .NET would use.
pub fn discover(path: &Path, environment: Option<&str>, env: &Env) -> Result<Discovery> {
    let mut path = env
        .absolute(path)
        .canonicalize()
        .map_err(|cause| Error::usage(format!("cannot read {}", path.display())).because(cause))?;

    if path
        .extension()
        .is_some_and(|extension| PROJECT_FILES.iter().any(|known| extension == *known))
    {
        path.pop();
    }

    let mut search = Search {
        env,
        root: &path,
        found: Discovery::default(),
    };

    if path.is_dir() {
        search.folder(&path, DEPTH);
        search.variables();
    } else {
        search.file(&path, None, Layer::Base, environment_of(&path));
    }

    let mut found = search.found;
    let current = environment
        .or(env.var("DOTNET_ENVIRONMENT"))
        .or(env.var("ASPNETCORE_ENVIRONMENT"))
        .unwrap_or("Production");
    let applies = |one: &Candidate| {
        one.environment
            .as_ref()
            .is_none_or(|name| environment_name(name) == environment_name(current))
    };
    let all = found.candidates.clone();

    for one in &mut found.candidates {
        let overrides = |other: &Candidate| {
            let same_project =
                other.project.is_none() || one.project.is_none() || other.project == one.project;
            other.layer > one.layer && same_project && other.name.eq_ignore_ascii_case(&one.name)
        };

        // The library's `NAME-init` string only bypasses the pooler for its migrations.
        let is_extra = one
            .name
            .strip_suffix("-init")
            .is_some_and(|name| all.iter().any(|other| other.name == name));

        one.is_effective = applies(one)
            && !is_extra
            && !all.iter().any(|other| applies(other) && overrides(other));
    }

    found.candidates.sort_by_key(|one| {
        (
            !one.is_effective,
            one.project.clone(),
            one.name.clone(),
            one.layer,
        )
    });

    Ok(found)
}

/// `Staging` for `appsettings.Staging.json`.
fn environment_of(file: &Path) -> Option<String> {
    let name = file.file_name()?.to_str()?;
    name.strip_prefix("appsettings.")?
        .strip_suffix(".json")
        .map(str::to_owned)
}

/// The name of the connection string that a configuration key or a variable holds.
fn connection_name(key: &str) -> Option<&str> {
    let after = |prefix: &str| {
        key.split_at_checked(prefix.len())
            .filter(|(start, _)| start.eq_ignore_ascii_case(prefix))
    };
    PREFIXES.into_iter().find_map(after).map(|(_, name)| name)
}

struct Search<'s> {
    env: &'s Env,
    root: &'s Path,
    found: Discovery,
}

impl Search<'_> {
    fn folder(&mut self, folder: &Path, depth: usize) {
        let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
        let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
        paths.sort();

        let development = || Some(DEVELOPMENT.to_owned());
        for path in paths {
            let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
            match (name, environment_of(&path)) {
                ("appsettings.json", _) => self.file(&path, Some(folder), Layer::Base, None),
                (_, Some(environment)) => {
                    self.file(&path, Some(folder), Layer::Environment, Some(environment))
                }
                ("launchSettings.json", _) => {
                    self.file(&path, folder.parent(), Layer::LaunchSettings, development())
                }
                _ if name.ends_with(".csproj") || name.ends_with(".fsproj") => {
                    if let Some(secrets) = self.user_secrets(&path) {
                        self.file(&secrets, Some(folder), Layer::UserSecrets, development());
                    }
                }
                _ if name.starts_with('.') || BUILD_FOLDERS.contains(&name) || !path.is_dir() => {}
                ("Properties", _) => self.folder(&path, 0),
                _ if depth > 0 => self.folder(&path, depth - 1),
                _ => {}
            }
        }
    }

    /// The file with a project's user secrets, if there is one.
    fn user_secrets(&self, project: &Path) -> Option<PathBuf> {
        let text = read_file(project, SETTINGS_BYTES).ok()?;
        let id = text
            .split_once("<UserSecretsId>")?
            .1
            .split_once('<')?
            .0
            .trim();

        let folder = match self.env.var("APPDATA") {
            Some(data) => Path::new(data).join("Microsoft/UserSecrets"),
            None => self.env.home()?.join(".microsoft/usersecrets"),
        };
        Some(folder.join(id).join("secrets.json")).filter(|file| file.is_file())
    }

    fn file(
        &mut self,
        path: &Path,
        project: Option<&Path>,
        layer: Layer,
        environment: Option<String>,
    ) {
        let place = match path.strip_prefix(self.root) {
            Ok(relative) if path != self.root => relative.display().to_string(),
            _ => self.env.display(path),
        };
        let settings = json_settings(path).unwrap_or_else(|why| {
            self.found
                .skipped
                .push(Error::config(format!("cannot read {place}: {why}")));
            Vec::new()
        });

        for (key, value) in settings {
            // launchSettings.json has the variables of each launch profile.
            let variable = key
                .split_once(":environmentVariables:")
                .map_or(key.as_str(), |(_, name)| name);
            let Some(name) = connection_name(variable) else {
                continue;
            };

            self.add(
                &value,
                Candidate {
                    name: name.to_owned(),
                    place: place.clone(),
                    server: String::new(),
                    is_effective: false,
                    source: UrlSource::File {
                        file: path.to_owned(),
                        key: Some(key.clone()),
                    },
                    layer,
                    environment: environment.clone(),
                    project: project.map(Path::to_owned),
                },
            );
        }
    }

    fn variables(&mut self) {
        let env = self.env;
        let variables = env
            .variables()
            .iter()
            .filter_map(|(name, value)| Some((name.to_str()?, value.to_str()?)));
        let (named, others): (Vec<_>, Vec<_>) =
            variables.partition(|(name, _)| connection_name(name).is_some());

        // Aspire also sets `MY_DB_URI` for `my-db`. It is only needed if the ordinary variable is
        // missing.
        let is_repeated = |name: &str| {
            named
                .iter()
                .filter_map(|(variable, _)| connection_name(variable))
                .any(|known| known.replace('-', "_").eq_ignore_ascii_case(name))
        };

        let uris = others
            .iter()
            .filter(|(_, value)| value.starts_with("postgres"))
            .filter_map(|&(variable, value)| {
                let name = variable
                    .strip_suffix("_URI")
                    .filter(|name| !is_repeated(name))?;
                Some((name.to_lowercase().replace('_', "-"), variable, value))
            });

        let ordinary = named.iter().filter_map(|&(variable, value)| {
            Some((connection_name(variable)?.to_owned(), variable, value))
        });

        for (name, variable, value) in ordinary.chain(uris) {
            self.add(
                value,
                Candidate {
                    name,
                    place: format!("${variable}"),
                    server: String::new(),
                    is_effective: false,
                    source: UrlSource::Variable {
                        env: variable.to_owned(),
                    },
                    layer: Layer::Variable,
                    environment: None,
                    project: None,
                },
            );
        }
    }

    fn add(&mut self, value: &str, candidate: Candidate) {
        // An empty string is a placeholder that another source fills in.
        if value.trim().is_empty() {
            return;
        }

        match ConnectionString::parse(
            value,
            &Origin::File(format!("{} ({})", candidate.place, candidate.name)),
        ) {
            Ok(string) => {
                let part = |name| string.get(name).unwrap_or_default();
                let server = format!("{}/{}", part("host"), part("dbname"));
                self.found.candidates.push(Candidate {
                    server,
                    ..candidate
                });
            }
            Err(error) => self.found.skipped.push(error),
        }
    }
}
