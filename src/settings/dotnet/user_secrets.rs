//! Locates a project's user secrets.

use std::path::{Path, PathBuf};

use super::build_file::BuildFile;
use crate::settings::env::Env;

/// Returns the file with the project's user secrets if it exists, or else why it is unknown which
/// one that is.
pub fn find_file(project_file: &Path, env: &Env) -> Result<Option<PathBuf>, String> {
    let Some(id) = find_id(project_file)? else {
        return Ok(None);
    };

    let project_name = project_file.file_stem().unwrap_or_default();
    let id = id.replace("$(MSBuildProjectName)", &project_name.to_string_lossy());
    if id.contains("$(") {
        return Err(format!("only MSBuild can evaluate its UserSecretsId, {id}"));
    }

    let dir = match env.var("APPDATA") {
        Some(app_data) => Some(Path::new(app_data).join("Microsoft").join("UserSecrets")),
        None => env.home().map(|home| home.join(".microsoft/usersecrets")),
    };
    let file = dir.map(|dir| dir.join(id).join("secrets.json"));
    Ok(file.filter(|file| file.is_file()))
}

/// Looks in the project file, and then in the nearest `Directory.Build.props`. MSBuild reads one
/// further up only if the nearer one imports it.
fn find_id(project_file: &Path) -> Result<Option<String>, String> {
    if let Some(id) = BuildFile::read(project_file)?.user_secrets_id {
        return Ok(Some(id));
    }

    let dirs = project_file.ancestors().skip(1);
    let files = dirs.map(|dir| dir.join("Directory.Build.props"));
    for file in files.filter(|file| file.is_file()) {
        let props = BuildFile::read(&file)?;
        if props.user_secrets_id.is_some() || !props.imports_parent {
            return Ok(props.user_secrets_id);
        }
    }
    Ok(None)
}
