//! Tests of settings resolution as a whole. The environment is always injected.

mod checking;
mod dotnet;
mod files;
mod sagas;
mod sources;
mod targets;
mod transport;
mod typos;

use std::error::Error as _;
use std::path::Path;

use super::{ConnectionArgs, Env, Settings, resolve};
use crate::error::{Error, ExitStatus};

/// An environment with the OS user `ann`, a home directory, and no variables.
fn env_with_home(home: &Path) -> Env {
    Env::empty()
        .with_home(home)
        .with_os_user("ann")
        .with_cwd(home)
}

/// Like [`env_with_home`], with a home directory that does not exist.
fn empty_env() -> Env {
    env_with_home(Path::new("/nonexistent/home/ann"))
}

fn with_url(url: &str) -> ConnectionArgs {
    ConnectionArgs {
        database_url: Some(url.to_owned()),
        ..ConnectionArgs::default()
    }
}

fn with_profile(name: &str) -> ConnectionArgs {
    ConnectionArgs {
        profile: Some(name.to_owned()),
        ..ConnectionArgs::default()
    }
}

/// Resolves the settings for `--database-url`, and panics on an error.
#[track_caller]
fn resolve_url(url: &str, env: &Env) -> Settings {
    resolve(&with_url(url), env).unwrap_or_else(|error| panic!("{url}: {}", error_text(&error)))
}

/// Formats an error as `message: cause / hint / hint`.
fn error_text(error: &Error) -> String {
    let cause = error
        .source()
        .map(|cause| format!(": {cause}"))
        .unwrap_or_default();
    format!("{error}{cause} / {}", error.hints().join(" / "))
}

/// Asserts that resolving fails with [`ExitStatus::Config`], and returns the [`error_text`].
#[track_caller]
fn config_error(flags: &ConnectionArgs, env: &Env) -> String {
    match resolve(flags, env) {
        Ok(settings) => panic!("{flags:?} gives {}", settings.target),
        Err(error) => {
            assert_eq!(error.status(), ExitStatus::Config, "{}", error_text(&error));
            error_text(&error)
        }
    }
}

/// Returns the error for a configuration file with this text.
fn file_error(text: &str) -> String {
    let home = tempfile::tempdir().unwrap();
    write_config(home.path(), text);
    config_error(&ConnectionArgs::default(), &env_with_home(home.path()))
}

fn write_config(home: &Path, text: &str) {
    write_private_file(&home.join(".config/whizbang/config.toml"), text);
}

/// Writes a file that only its owner can read, creating its parent directories.
fn write_private_file(path: &Path, text: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
    set_mode(path, 0o600);
}

fn set_mode(path: &Path, mode: u32) {
    use std::os::unix::fs::PermissionsExt;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).unwrap();
}
