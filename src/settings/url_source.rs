//! A profile's `url_from`: a reference to a connection string that is kept somewhere else, so that
//! no password is copied into the configuration.

use std::path::{Path, PathBuf};

use jsonc_parser::{JsonValue, ParseOptions};
use serde::Deserialize;

use super::env::Env;
use super::origin::Origin;
use crate::error::{Error, Result};
use crate::input::limits::{MAX_SETTINGS_BYTES, read_file};

#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "{ file = \"..\", key = \"..\" } or { env = \"..\" }"
)]
pub(super) enum UrlSource {
    /// A key of a JSON file, such as `ConnectionStrings:orders`, or the whole file if `key` is
    /// unset.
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
}

fn read_from_file(file: &Path, key: Option<&str>, origin: &Origin, env: &Env) -> Result<String> {
    let path = match (file.strip_prefix("~"), env.home()) {
        (Ok(rest), Some(home)) => home.join(rest),
        _ => env.absolute_path(file),
    };
    let display_path = env.display_path(&path);
    let read_error = |cause: String| {
        Error::config(format!(
            "{origin} refers to {display_path}, which can't be read"
        ))
        .because(anyhow::Error::msg(cause))
    };

    let Some(key) = key else {
        return read_file(&path, MAX_SETTINGS_BYTES).map_err(|cause| read_error(cause.to_string()));
    };
    read_json_settings(&path)
        .map_err(read_error)?
        .into_iter()
        .find(|(name, _)| name.eq_ignore_ascii_case(key))
        .map(|(_, value)| value)
        .ok_or_else(|| {
            Error::config(format!(
                "{origin} refers to {key}, which is not in {display_path}"
            ))
        })
}

/// Reads the string values of a JSON file, with nested keys joined by `:` as in .NET's
/// configuration.
pub(super) fn read_json_settings(path: &Path) -> Result<Vec<(String, String)>, String> {
    let text = read_file(path, MAX_SETTINGS_BYTES).map_err(|cause| cause.to_string())?;

    // Report only the line, because the parser's message could quote part of a password.
    let root = jsonc_parser::parse_to_value(
        text.trim_start_matches('\u{feff}'),
        &ParseOptions::default(),
    )
    .map_err(|cause| format!("invalid JSON on line {}", cause.line_display()))?;

    let mut pending = Vec::from_iter(root.map(|root| (String::new(), root)));
    let mut settings = Vec::new();
    while let Some((path, value)) = pending.pop() {
        match value {
            JsonValue::String(text) => settings.push((path, text.into_owned())),
            JsonValue::Object(fields) => {
                let separator = if path.is_empty() { "" } else { ":" };
                for (key, value) in fields {
                    pending.push((format!("{path}{separator}{key}"), value));
                }
            }
            _ => {}
        }
    }

    settings.sort();
    Ok(settings)
}
