//! A profile's `url_from`: a reference to a connection string that is kept somewhere else, so that
//! no password is copied into the configuration.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::dotnet::settings_file;
use super::env::Env;
use super::origin::Origin;
use crate::error::{Error, Result};

#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "{ file = \"..\", key = \"..\" } or { env = \"..\" }"
)]
pub(super) enum UrlSource {
    /// A key of a JSON or `.env` file, such as `ConnectionStrings:orders`, or the whole file if
    /// `key` is unset.
    File {
        file: PathBuf,
        key: Option<String>,
    },
    Variable {
        env: String,
    },
}

impl UrlSource {
    pub fn read(&self, origin: &Origin, env: &Env) -> Result<String> {
        match self {
            Self::File { file, key } => read_from_file(file, key.as_deref(), origin, env),
            Self::Variable { env: name } => env.var(name).map(str::to_owned).ok_or_else(|| {
                Error::config(format!(
                    "{origin} refers to the variable {name}, which is not set"
                ))
            }),
        }
    }

    /// The folder that relative paths in the connection string start from.
    pub fn base_dir(&self, env: &Env) -> Option<PathBuf> {
        let Self::File { file, .. } = self else {
            return None;
        };
        expand_path(file, env).parent().map(Path::to_owned)
    }
}

fn expand_path(file: &Path, env: &Env) -> PathBuf {
    match (file.strip_prefix("~"), env.home()) {
        (Ok(rest), Some(home)) => home.join(rest),
        _ => env.absolute_path(file),
    }
}

fn read_from_file(file: &Path, key: Option<&str>, origin: &Origin, env: &Env) -> Result<String> {
    let path = expand_path(file, env);
    let display_path = env.display_path(&path);
    let read_error = |cause: String| {
        Error::config(format!(
            "{origin} refers to {display_path}, which can't be read"
        ))
        .because(anyhow::Error::msg(cause))
    };

    let Some(key) = key else {
        return settings_file::read_text(&path).map_err(read_error);
    };
    settings_file::find_value(&path, key)
        .map_err(read_error)?
        .ok_or_else(|| {
            Error::config(format!(
                "{origin} refers to {key}, which is not in {display_path}"
            ))
        })
}
