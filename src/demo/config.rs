//! The configuration file that defines the demo's profiles. It exists only while the demo runs.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::database::DemoDatabase;
use super::incident::SCHEMA;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::platform::{FileAccess, files};
use crate::settings::{Env, demo_config_path};

/// The incident's sagas and invariants.
const SAGAS: &str = include_str!("sagas.toml");

const OPERATOR_PROFILE: &str = "demo";
const APPROVER_PROFILE: &str = "demo-approver";

const HEADER: &str = "# Written by `whizbang demo start` and removed by `whizbang demo stop`.\n";
/// The line by which later commands know that the database is not on the private server.
const PROVIDED_MARKER: &str = "# The database was named with --into.\n";

pub struct DemoConfig {
    path: PathBuf,
}

/// The part of the file that is read back.
#[derive(Deserialize)]
struct DemoConfigFile {
    profile: BTreeMap<String, DemoProfile>,
}

#[derive(Deserialize)]
struct DemoProfile {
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

    pub fn create_dir(&self) -> Result<()> {
        fs::create_dir_all(self.dir()).map_err(|error| dir_error(self.dir(), error))
    }

    /// Defines the profiles of the private server, which has an approver too.
    pub fn write_private(&self, database: &DemoDatabase, approver_url: &str) -> Result<()> {
        let operator = format_profile(OPERATOR_PROFILE, database.url().reveal());
        let approver = format_profile(APPROVER_PROFILE, approver_url);
        self.write(&format!(
            "{HEADER}{operator}# The approver, who logs in with a different database role.\n\
             {approver}{SAGAS}"
        ))
    }

    pub fn write_provided(&self, database: &DemoDatabase) -> Result<()> {
        let operator = format_profile(OPERATOR_PROFILE, database.url().reveal());
        self.write(&format!("{HEADER}{PROVIDED_MARKER}{operator}{SAGAS}"))
    }

    fn write(&self, text: &str) -> Result<()> {
        self.create_dir()?;
        self.replace(text)
            .map_err(|error| dir_error(self.dir(), error))
    }

    /// Writes the file atomically, readable only by its owner.
    fn replace(&self, text: &str) -> io::Result<()> {
        let mut file = tempfile::Builder::new().make_in(self.dir(), |path| {
            files::create_new(path, FileAccess::Private)
        })?;
        file.write_all(text.as_bytes())?;
        file.persist(&self.path)?;
        Ok(())
    }

    /// The database that the user provided, if the demo runs in one.
    pub fn provided_database(&self, env: &Env) -> Result<Option<DemoDatabase>> {
        let text = self.read();
        if !text.contains(PROVIDED_MARKER) {
            return Ok(None);
        }

        let url = find_operator_url(&text).ok_or_else(|| {
            Error::config(format!("{} is damaged", self.path.display()))
                .hint(format!("remove it with {}", command!("demo stop")))
        })?;
        DemoDatabase::from_url(&url, env).map(Some)
    }

    /// Whether `--profile demo` leads to this database.
    pub fn selects(&self, database: &DemoDatabase) -> bool {
        find_operator_url(&self.read()).is_some_and(|url| url == database.url().reveal())
    }

    fn read(&self) -> String {
        fs::read_to_string(&self.path).unwrap_or_default()
    }

    /// Removes the file, so that `--profile demo` reports that the demo is not running.
    pub fn remove(&self) -> Result<()> {
        ignore_not_found(fs::remove_file(&self.path)).map_err(|error| dir_error(self.dir(), error))
    }
}

fn find_operator_url(text: &str) -> Option<String> {
    let mut saved: DemoConfigFile = toml::from_str(text).ok()?;
    Some(saved.profile.remove(OPERATOR_PROFILE)?.url)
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
