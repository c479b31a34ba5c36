//! Reads the configuration of one service, from its folder or from a single file.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::build_file::BuildFile;
use super::launch::{self, LaunchProfile};
use super::layer::{ConfigLayer, SourceFile, StringDefinition, UnreadableSource, connection_name};
use super::settings_file::{self, SettingsFormat};
use super::{DEVELOPMENT, STAGING, user_secrets};
use crate::settings::env::Env;
use crate::settings::resolve::is_production;

const COMMON_STEM: &str = "appsettings";
pub const LAUNCH_FILE: &str = "launchSettings.json";
/// Text in a project file that only a test project has.
const TEST_MARKERS: [&str; 5] = [
    "<IsTestProject>true",
    "\"Microsoft.NET.Test.Sdk\"",
    "\"MSTest",
    "\"TUnit\"",
    "\"xunit",
];

/// Text in the project file of an AppHost, or of a service that one starts.
const ASPIRE_MARKERS: [&str; 3] = ["Aspire.", "IsAspireHost", "ServiceDefaults"];

pub struct DotnetProject {
    pub dir: Option<PathBuf>,
    pub kind: ProjectKind,
    pub uses_aspire: bool,
    /// The files with settings, from the lowest precedence to the highest.
    pub files: Vec<SettingsLayer>,
    pub user_secrets: Option<ConfigLayer>,
    pub launch_profiles: Result<Vec<LaunchProfile>, UnreadableSource>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProjectKind {
    /// An ASP.NET Core application, which is assumed if there is no project file.
    Web,
    /// A worker service, which ignores the `ASPNETCORE_` variables.
    Worker,
    Test,
    /// A file that the user named. Nothing overrides it.
    SingleFile,
}

/// The settings of one file.
pub struct SettingsLayer {
    pub file_name: String,
    /// The only environment in which it applies, as for `appsettings.Staging.json`.
    pub environment: Option<String>,
    pub layer: ConfigLayer,
}

/// Reads projects, and names their files relative to the folder that is searched.
#[derive(Clone, Copy)]
pub struct ProjectReader<'r> {
    pub root: &'r Path,
    pub env: &'r Env,
}

impl DotnetProject {
    pub fn empty(kind: ProjectKind) -> Self {
        Self {
            dir: None,
            kind,
            uses_aspire: false,
            files: Vec::new(),
            user_secrets: None,
            launch_profiles: Ok(Vec::new()),
        }
    }

    /// The files that belong to one environment, each with that environment.
    pub fn overlays(&self) -> impl Iterator<Item = (&str, &SettingsLayer)> + Clone {
        let files = self.files.iter();
        files.filter_map(|file| Some((file.environment.as_deref()?, file)))
    }

    /// Whether any of its sources, for any environment, has a connection string under this key.
    pub fn has_string_at(&self, key: &StringDefinition) -> bool {
        let layers = self.files.iter().map(|file| &file.layer);
        let in_files = layers.chain(&self.user_secrets).flatten().flatten();
        let launch_profiles = self.launch_profiles.iter().flatten();

        in_files
            .chain(launch_profiles.flat_map(|profile| &profile.definitions))
            .any(|other| other.has_same_key(key) && other.is_connection_string())
    }

    fn add_file(&mut self, path: &Path, environment: Option<&str>, layer: ConfigLayer) {
        self.files.push(SettingsLayer {
            file_name: file_name(path).to_owned(),
            environment: environment.map(str::to_owned),
            layer,
        });
    }
}

impl ProjectReader<'_> {
    /// Reads the project in `dir`, which has these `files`. Returns `None` if there is none.
    pub fn read_dir(self, dir: &Path, files: &[PathBuf]) -> Option<DotnetProject> {
        let project_file = files.iter().find(|file| is_project_file(file));
        let project_text = project_file.and_then(|file| settings_file::read_text(file).ok());
        let project_text = project_text.unwrap_or_default();
        let mut project = DotnetProject {
            dir: Some(dir.to_owned()),
            uses_aspire: ASPIRE_MARKERS
                .iter()
                .any(|marker| project_text.contains(marker)),
            ..DotnetProject::empty(detect_kind(&project_text))
        };

        self.add_json_files(&mut project, files, COMMON_STEM);
        if let Some(application) = find_application_name(project_file, files) {
            self.add_json_files(&mut project, files, &format!("{application}.settings"));
        }
        if dir == self.root {
            self.add_mounted_keys(&mut project, files);
        }
        if project_file.is_none() && project.files.is_empty() {
            return None;
        }

        let launch_file = dir.join("Properties").join(LAUNCH_FILE);
        if launch_file.is_file() {
            project.launch_profiles = self.open(&launch_file, launch::read_profiles);
        }
        project.user_secrets = project_file.and_then(|file| self.read_user_secrets(file));
        Some(project)
    }

    /// Reads a settings file, a `.env` file, or a file that is one connection string.
    pub fn read_file(self, path: &Path) -> DotnetProject {
        let mut project = DotnetProject::empty(ProjectKind::SingleFile);
        let name = file_name(path);
        if name == LAUNCH_FILE {
            project.launch_profiles = self.open(path, launch::read_profiles);
            return project;
        }

        let mut environment = environment_of_file(path).map(str::to_owned);
        let layer = self.open(path, |file| {
            let text = file.read_text()?;
            if SettingsFormat::detect(path, &text) == SettingsFormat::Json {
                return file.json_layer();
            }

            let entries = settings_file::parse_variables(&text);
            let variables = LaunchProfile::from_entries(file, &entries, "");
            environment = variables
                .environment
                .or_else(|| environment_of_dotenv(name).map(str::to_owned));
            let mut definitions = variables.definitions.iter();
            if is_dotenv(name) || definitions.any(|defined| !defined.is_other_setting) {
                return Ok(variables.definitions);
            }

            let connection = connection_name(name).unwrap_or_else(|| name.to_owned());
            Ok(vec![file.define_whole(&connection, &text)])
        });

        project.add_file(path, environment.as_deref(), layer);
        project
    }

    /// Adds `STEM.json`, and then each `STEM.ENVIRONMENT.json`.
    fn add_json_files(self, project: &mut DotnetProject, files: &[PathBuf], stem: &str) {
        let mut found: Vec<(Option<&str>, &PathBuf)> = files
            .iter()
            .filter_map(|path| {
                let middle = file_name(path).strip_prefix(stem)?.strip_suffix(".json")?;
                let environment = middle.strip_prefix('.');
                (middle.is_empty() || environment.is_some()).then_some((environment, path))
            })
            .collect();
        found.sort();

        for (environment, path) in found {
            project.add_file(path, environment, self.open(path, |file| file.json_layer()));
        }
    }

    /// Adds the files of a mounted Kubernetes Secret that are named like variables.
    fn add_mounted_keys(self, project: &mut DotnetProject, files: &[PathBuf]) {
        for path in files {
            if let Some(name) = connection_name(file_name(path)) {
                let layer = self.open(path, |file| {
                    Ok(vec![file.define_whole(&name, &file.read_text()?)])
                });
                project.add_file(path, None, layer);
            }
        }
    }

    fn read_user_secrets(self, project_file: &Path) -> Option<ConfigLayer> {
        match user_secrets::find_file(project_file, self.env) {
            Ok(secrets) => Some(self.open(&secrets?, |file| file.json_layer())),
            Err(cause) => Some(Err(UnreadableSource {
                location: format!("the user secrets of {}", self.display(project_file)),
                cause,
            })),
        }
    }

    fn open<T>(self, path: &Path, read: impl FnOnce(SourceFile<'_>) -> T) -> T {
        read(SourceFile {
            path,
            location: &self.display(path),
        })
    }

    fn display(self, path: &Path) -> String {
        match path.strip_prefix(self.root) {
            Ok(relative) if path != self.root => relative.display().to_string(),
            _ => self.env.display_path(path),
        }
    }
}

/// The name of the application's assembly, after which .NET 10 names further settings files.
fn find_application_name(project_file: Option<&PathBuf>, files: &[PathBuf]) -> Option<String> {
    let Some(project_file) = project_file else {
        // A published application has no project file.
        let mut names = files.iter().map(|file| file_name(file));
        let name = names.find_map(|name| name.strip_suffix(".runtimeconfig.json"));
        return name.map(str::to_owned);
    };

    let project_name = project_file.file_stem()?.to_str()?;
    let assembly_name = BuildFile::read(project_file).ok()?.assembly_name;
    let name = assembly_name.as_deref().unwrap_or(project_name);
    Some(name.replace("$(MSBuildProjectName)", project_name))
}

fn detect_kind(text: &str) -> ProjectKind {
    if TEST_MARKERS.iter().any(|marker| text.contains(marker)) {
        ProjectKind::Test
    } else if text.contains("Microsoft.NET.Sdk.Worker") {
        ProjectKind::Worker
    } else {
        ProjectKind::Web
    }
}

pub fn is_project_file(path: &Path) -> bool {
    let extension = path.extension().and_then(OsStr::to_str);
    matches!(extension, Some("csproj" | "fsproj" | "vbproj"))
}

pub fn file_name(path: &Path) -> &str {
    path.file_name().and_then(OsStr::to_str).unwrap_or_default()
}

fn is_dotenv(name: &str) -> bool {
    name.split('.').skip(1).any(|part| part == "env")
}

/// Finds the environment in a name such as `.env.production` or `staging.env`. Other words, such as
/// `local`, are not environments.
fn environment_of_dotenv(name: &str) -> Option<&str> {
    if !is_dotenv(name) {
        return None;
    }

    let is_environment = |word: &&str| {
        is_production(word)
            || [STAGING, DEVELOPMENT]
                .iter()
                .any(|known| known.eq_ignore_ascii_case(word))
    };
    name.split('.').find(is_environment)
}

/// Extracts the environment from a file name: `Staging` for `appsettings.Staging.json` or
/// `Orders.settings.Staging.json`.
fn environment_of_file(path: &Path) -> Option<&str> {
    let name = file_name(path).strip_suffix(".json")?;
    match name.split_once(".settings.") {
        Some((_, environment)) => Some(environment),
        None => name.strip_prefix(COMMON_STEM)?.strip_prefix('.'),
    }
}
