//! The demo's files: the server directory, and the configuration that `settings` reads.

use std::fs;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use super::incident::{APPROVER, DATABASE, SCHEMA};
use super::server::{LocalServer, ServerAccount};
use crate::error::{Error, ExitStatus, Result};
use crate::settings::{Env, demo_config_path};

/// The server's directory when root runs the demo. The server then runs as another user, who cannot
/// enter root's state directory.
const SERVER_DIR_FOR_ROOT: &str = "/var/lib/whizbang/demo";

/// The incident's sagas and invariants.
const SAGAS: &str = include_str!("sagas.toml");

/// The locations of the demo's files.
#[derive(Clone, Debug)]
pub struct DemoPaths {
    /// The configuration file that defines the `demo` profile.
    pub config: PathBuf,
    /// The directory that holds the server's files.
    pub server_dir: PathBuf,
}

impl DemoPaths {
    /// Locates the files in `WHIZBANG_DEMO_DIR`, or else in the state directory. The server's files
    /// go to `/var/lib` if the server's user cannot reach the state directory.
    pub fn from_env(env: &Env) -> Result<Self> {
        let config = demo_config_path(env).ok_or_else(|| {
            Error::config("no home directory found").hint("set WHIZBANG_DEMO_DIR to a directory")
        })?;
        let config_dir = config.parent().map(PathBuf::from).unwrap_or_default();

        let is_explicit = env.var("WHIZBANG_DEMO_DIR").is_some();
        let server_dir = if is_explicit || ServerAccount::for_server()?.can_reach(&config_dir) {
            config_dir
        } else {
            PathBuf::from(SERVER_DIR_FOR_ROOT)
        };

        Ok(Self { config, server_dir })
    }

    /// Writes the configuration atomically, readable only by its owner.
    pub fn write_config(&self, server: &LocalServer) -> Result<()> {
        let url = server.url(DATABASE);
        let approver_url = server.url_as(APPROVER, DATABASE);
        let text = format!(
            "# Written by `whizbang demo start` and removed by `whizbang demo stop`.\n\
             [profile.demo]\nurl = \"{url}\"\nschema = \"{SCHEMA}\"\nenvironment = \"demo\"\n\n\
             # The approver, who logs in with a different database role.\n\
             [profile.demo-approver]\nurl = \"{approver_url}\"\nschema = \"{SCHEMA}\"\n\
             environment = \"demo\"\n\n{SAGAS}"
        );

        self.replace_config(&text)
            .map_err(|error| self.dir_error(error))
    }

    fn replace_config(&self, text: &str) -> io::Result<()> {
        if let Some(parent) = self.config.parent() {
            fs::create_dir_all(parent)?;
        }

        let temp_path = self.config.with_extension("partial");
        fs::File::options()
            .create(true)
            .truncate(true)
            .write(true)
            .mode(0o600)
            .open(&temp_path)?
            .write_all(text.as_bytes())?;
        fs::rename(&temp_path, &self.config)
    }

    /// Removes the configuration, so that `--profile demo` reports that the demo is not running.
    pub fn remove_config(&self) -> Result<()> {
        ignore_not_found(fs::remove_file(&self.config)).map_err(|error| self.dir_error(error))
    }

    /// Deletes the server's files, and leaves anything else in the directory.
    pub fn delete_data(&self) -> Result<()> {
        // Every removal is attempted before the first error is reported.
        let results = [
            fs::remove_file(self.server_dir.join("server.log")),
            fs::remove_file(self.server_dir.join("password")),
            fs::remove_file(self.server_dir.join("start.lock")),
            fs::remove_dir_all(self.server_dir.join("data")),
        ];
        for result in results {
            ignore_not_found(result).map_err(|error| self.dir_error(error))?;
        }

        // This fails, as intended, if the directory contains other files.
        let _ = fs::remove_dir(&self.server_dir);
        Ok(())
    }

    fn dir_error(&self, error: io::Error) -> Error {
        Error::new(
            ExitStatus::Failed,
            format!("cannot use the directory {}", self.server_dir.display()),
        )
        .because(error)
    }
}

fn ignore_not_found(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_explicit_dir_holds_both_the_data_and_the_configuration() {
        let env = Env::empty().with_var("WHIZBANG_DEMO_DIR", "/somewhere/demo");
        let paths = DemoPaths::from_env(&env).unwrap();
        assert_eq!(paths.server_dir, PathBuf::from("/somewhere/demo"));
        assert_eq!(paths.config, PathBuf::from("/somewhere/demo/config.toml"));
    }

    #[test]
    fn deleting_the_data_keeps_unrelated_files() {
        let home = tempfile::tempdir().unwrap();
        let dir = home.path().join("demo");
        fs::create_dir_all(dir.join("data/base")).unwrap();
        fs::write(dir.join("server.log"), "").unwrap();
        fs::write(dir.join("notes.txt"), "mine").unwrap();

        let paths = DemoPaths {
            config: dir.join("config.toml"),
            server_dir: dir.clone(),
        };
        paths.delete_data().unwrap();

        let remaining: Vec<_> = fs::read_dir(&dir)
            .unwrap()
            .map(|entry| entry.unwrap().file_name())
            .collect();
        assert_eq!(remaining, ["notes.txt"]);

        fs::remove_file(dir.join("notes.txt")).unwrap();
        paths.delete_data().unwrap();
        assert!(!dir.exists());
    }
}
