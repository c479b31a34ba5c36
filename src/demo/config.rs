//! The configuration file that defines the demo's profiles. It exists only while the demo runs.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::database::DemoDatabase;
use super::incident::SCHEMA;
use crate::error::{Error, ExitStatus, Result};
use crate::platform::{FileAccess, files};
use crate::settings::{Env, demo_config_path};

/// The incident's sagas and invariants.
const SAGAS: &str = include_str!("sagas.toml");

const OPERATOR_PROFILE: &str = "demo";
const APPROVER_PROFILE: &str = "demo-approver";

pub struct DemoConfig {
    path: PathBuf,
}

/// The part of the file that is read back.
#[derive(Deserialize)]
struct SavedProfiles {
    profile: BTreeMap<String, SavedProfile>,
}

#[derive(Deserialize)]
struct SavedProfile {
    url: String,
}

impl DemoConfig {
    /// Locates the file in `WHIZBANG_DEMO_DIR`, or else in the state directory.
    pub fn from_env(env: &Env) -> Result<Self> {
        let path = demo_config_path(env).ok_or_else(|| {
            Error::config("no home directory found").hint("set WHIZBANG_DEMO_DIR to a directory")
        })?;
        Ok(Self { path })
    }

    pub fn dir(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    /// Writes the file atomically, readable only by its owner.
    ///
    /// Only the private server has an approver, because the demo creates no role on any other.
    pub fn write(&self, database: &DemoDatabase, approver_url: Option<&str>) -> Result<()> {
        let mut text =
            "# Written by `whizbang demo start` and removed by `whizbang demo stop`.\n".to_owned();
        text += &format_profile(OPERATOR_PROFILE, database.url().reveal());
        if let Some(url) = approver_url {
            text += "# The approver, who logs in with a different database role.\n";
            text += &format_profile(APPROVER_PROFILE, url);
        }

        self.replace(&(text + SAGAS))
            .map_err(|error| dir_error(self.dir(), error))
    }

    fn replace(&self, text: &str) -> io::Result<()> {
        fs::create_dir_all(self.dir())?;

        let temp_path = self
            .path
            .with_extension(format!("{}.partial", std::process::id()));
        ignore_not_found(fs::remove_file(&temp_path))?;
        files::create_new(&temp_path, FileAccess::Private)?.write_all(text.as_bytes())?;
        fs::rename(&temp_path, &self.path)
    }

    /// The database that the user provided, if the demo runs in one.
    pub fn provided_database(&self, env: &Env) -> Result<Option<DemoDatabase>> {
        // A damaged file must not prevent `demo stop` from removing it.
        let text = fs::read_to_string(&self.path).unwrap_or_default();
        let Ok(SavedProfiles { profile }) = toml::from_str(&text) else {
            return Ok(None);
        };
        if profile.contains_key(APPROVER_PROFILE) {
            return Ok(None);
        }

        let operator = profile.get(OPERATOR_PROFILE);
        operator
            .map(|operator| DemoDatabase::from_url(&operator.url, env))
            .transpose()
    }

    /// Removes the file, so that `--profile demo` reports that the demo is not running.
    pub fn remove(&self) -> Result<()> {
        ignore_not_found(fs::remove_file(&self.path)).map_err(|error| dir_error(self.dir(), error))
    }
}

fn format_profile(name: &str, url: &str) -> String {
    // A JSON string is also a TOML string.
    let url = serde_json::Value::from(url);
    format!("[profile.{name}]\nurl = {url}\nschema = \"{SCHEMA}\"\nenvironment = \"demo\"\n\n")
}

pub(super) fn dir_error(dir: &Path, error: io::Error) -> Error {
    let message = format!("cannot use the directory {}", dir.display());
    Error::new(ExitStatus::Failed, message).because(error)
}

pub(super) fn ignore_not_found(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
