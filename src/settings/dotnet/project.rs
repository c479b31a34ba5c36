//! Reads the configuration of one service, from its folder or from a single file.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::launch::{self, LaunchProfile};
use super::layer::{ConfigLayer, SourceFile, UnreadableSource, connection_name};
use super::settings_file::{self, SettingsFormat};
use super::{DEVELOPMENT, STAGING, user_secrets};
use crate::settings::env::Env;
use crate::settings::resolve::is_production;

const BASE_FILE: &str = "appsettings.json";
pub const LAUNCH_FILE: &str = "launchSettings.json";
/// Text in a project file that only a test project has.
const TEST_MARKERS: [&str; 5] = [
    "<IsTestProject>true",
    "\"Microsoft.NET.Test.Sdk\"",
    "\"MSTest",
    "\"TUnit\"",
    "\"xunit",
];

pub struct DotnetProject {
    pub dir: Option<PathBuf>,
    pub kind: ProjectKind,
    /// The layers that apply in every environment.
    pub base: Vec<ConfigLayer>,
    pub overlays: Vec<EnvironmentOverlay>,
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
    /// An Aspire AppHost, which passes connection strings to the services that it starts.
    AppHost,
    /// A file that the user named. Nothing overrides it.
    SingleFile,
}

/// The settings of one environment, such as `appsettings.Staging.json`.
pub struct EnvironmentOverlay {
    pub environment: String,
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
            base: Vec::new(),
            overlays: Vec::new(),
            user_secrets: None,
            launch_profiles: Ok(Vec::new()),
        }
    }
}

impl ProjectReader<'_> {
    /// Reads the project in `dir`, which has these `files`. Returns `None` if there is none.
    pub fn read_dir(self, dir: &Path, files: &[PathBuf]) -> Option<DotnetProject> {
        let project_file = files.iter().find(|file| is_project_file(file));
        let mut project = DotnetProject {
            dir: Some(dir.to_owned()),
            ..DotnetProject::empty(project_file.map_or(ProjectKind::Web, |file| detect_kind(file)))
        };

        for path in files.iter().filter(|path| is_app_settings(path)) {
            let layer = self.open(path, |file| file.json_layer());
            add_layer(&mut project, environment_of_file(path), layer);
        }
        if dir == self.root {
            project.base.extend(self.read_mounted_keys(files));
        }
        if project_file.is_none() && project.base.is_empty() && project.overlays.is_empty() {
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
            if !variables.definitions.is_empty() || is_dotenv(name) {
                return Ok(variables.definitions);
            }

            let connection = connection_name(name).unwrap_or_else(|| name.to_owned());
            Ok(vec![file.define_whole(&connection, &text)])
        });

        add_layer(&mut project, environment.as_deref(), layer);
        project
    }

    /// Reads the files of a mounted Kubernetes Secret that are named like variables.
    fn read_mounted_keys(self, files: &[PathBuf]) -> Vec<ConfigLayer> {
        let read = |path: &PathBuf| {
            let name = connection_name(file_name(path))?;
            Some(self.open(path, |file| {
                Ok(vec![file.define_whole(&name, &file.read_text()?)])
            }))
        };
        files.iter().filter_map(read).collect()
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

fn add_layer(project: &mut DotnetProject, environment: Option<&str>, layer: ConfigLayer) {
    match environment {
        Some(environment) => project.overlays.push(EnvironmentOverlay {
            environment: environment.to_owned(),
            layer,
        }),
        None => project.base.push(layer),
    }
}

fn detect_kind(project_file: &Path) -> ProjectKind {
    let text = settings_file::read_text(project_file).unwrap_or_default();
    if TEST_MARKERS.iter().any(|marker| text.contains(marker)) {
        ProjectKind::Test
    } else if text.contains("Aspire.AppHost.Sdk") || text.contains("<IsAspireHost>true") {
        ProjectKind::AppHost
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

fn is_app_settings(path: &Path) -> bool {
    file_name(path) == BASE_FILE || environment_of_file(path).is_some()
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

/// Extracts the environment from a file name: `Staging` for `appsettings.Staging.json`.
fn environment_of_file(path: &Path) -> Option<&str> {
    file_name(path)
        .strip_prefix("appsettings.")?
        .strip_suffix(".json")
}
