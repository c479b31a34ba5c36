//! Finds the projects that a path stands for.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::project::{DotnetProject, ProjectKind, ProjectReader, file_name, is_project_file};
use crate::error::{Error, Result};
use crate::settings::env::Env;
use crate::settings::looks_like_connection_string;

/// How many levels below a solution's folder are searched. `src/Services/Orders/Orders.Api` needs
/// four.
const MAX_DEPTH: usize = 6;
/// Folders with build output, which may hold copies of the settings.
const OUTPUT_DIRS: [&str; 7] = [
    "artifacts",
    "bin",
    "node_modules",
    "obj",
    "out",
    "publish",
    "testresults",
];

/// Reads the file or project at `path`, or else all projects below it other than tests. The list
/// is never empty, because the variables can configure a service that has no files here.
pub fn find_projects(path: &Path, env: &Env) -> Result<Vec<DotnetProject>> {
    let mut root = resolve_path(path, env)?;
    let extension = root.extension().and_then(OsStr::to_str);
    let is_solution_file = matches!(extension, Some("sln" | "slnx" | "slnf"));
    let is_one_project = is_project_file(&root);
    if root.is_file() && (is_solution_file || is_one_project) {
        root.pop();
    }

    let reader = ProjectReader { root: &root, env };
    if !root.is_dir() {
        return Ok(vec![reader.read_file(&root)]);
    }

    let mut projects = Vec::new();
    let depth = if is_one_project { 0 } else { MAX_DEPTH };
    add_projects(reader, &root, depth, &mut projects);
    if projects.is_empty() {
        projects.push(DotnetProject::empty(ProjectKind::Web));
    }
    Ok(projects)
}

/// Makes a path absolute. A link to a file is kept, because Kubernetes updates a mounted Secret by
/// changing where the link leads.
fn resolve_path(path: &Path, env: &Env) -> Result<PathBuf> {
    let absolute = env.absolute_path(path);
    let resolved = match (absolute.parent(), absolute.file_name()) {
        (Some(dir), Some(name)) if absolute.is_file() => {
            dunce::canonicalize(dir).map(|dir| dir.join(name))
        }
        _ => dunce::canonicalize(&absolute),
    };
    resolved.map_err(|cause| {
        let error = Error::usage(format!("cannot read {}", path.display())).because(cause);
        if looks_like_connection_string(&path.to_string_lossy()) {
            error
                .hint("specify a project's folder or settings file")
                .hint("or pass the connection string to another command with --database-url")
        } else {
            error
        }
    })
}

fn add_projects(
    reader: ProjectReader<'_>,
    dir: &Path,
    remaining_depth: usize,
    projects: &mut Vec<DotnetProject>,
) {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    let (dirs, files): (Vec<_>, Vec<_>) = paths.into_iter().partition(|path| path.is_dir());

    let project = reader.read_dir(dir, &files);
    projects
        .extend(project.filter(|project| project.kind != ProjectKind::Test || dir == reader.root));

    // .NET doesn't load the settings files in the folders of a project.
    let is_in_project = files.iter().any(|file| is_project_file(file));
    let has_solution = files.iter().any(|file| file_name(file).contains(".sln"));
    if remaining_depth == 0 || (is_in_project && !has_solution) {
        return;
    }
    for dir in dirs.iter().filter(|dir| may_have_services(dir)) {
        add_projects(reader, dir, remaining_depth - 1, projects);
    }
}

fn may_have_services(dir: &Path) -> bool {
    let name = file_name(dir);
    let last_word = name.rsplit(['.', '-', '_']).next().unwrap_or(name);
    let has_tests = name.ends_with("Tests")
        || last_word.eq_ignore_ascii_case("tests")
        || last_word.eq_ignore_ascii_case("test");

    !has_tests
        && !name.starts_with('.')
        && !OUTPUT_DIRS.contains(&name.to_lowercase().as_str())
        && !dir.is_symlink()
}
