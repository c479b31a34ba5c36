//! Tests of settings resolution as a whole. The environment is always injected.

mod checking;
mod files;
mod sagas;
mod sources;
mod targets;
mod transport;

use std::error::Error as _;
use std::path::Path;

use super::{ConnectionArgs, Env, Settings, resolve};
use crate::error::{Error, ExitStatus};

/// A user `ann` with a home folder, and nothing else.
fn env_with_home(home: &Path) -> Env {
    Env::empty()
        .with_home(home)
        .with_os_user("ann")
        .with_working_folder(home)
}

/// As [`env_with_home`], with a home folder that does not exist.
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

#[track_caller]
fn resolved(url: &str, env: &Env) -> Settings {
    resolve(&with_url(url), env).unwrap_or_else(|error| panic!("{url}: {}", error_text(&error)))
}

/// Message, causes and hints in one text.
fn error_text(error: &Error) -> String {
    let cause = error
        .source()
        .map(|cause| format!(": {cause}"))
        .unwrap_or_default();
    format!("{error}{cause} / {}", error.hints().join(" / "))
}

/// The text of a refusal with exit code 78.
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

/// The error for a configuration file with this text.
fn file_error(text: &str) -> String {
    let home = tempfile::tempdir().unwrap();
    write_config(home.path(), text);
    config_error(&ConnectionArgs::default(), &env_with_home(home.path()))
}

fn write_config(home: &Path, text: &str) {
    write(&home.join(".config/whizbang/config.toml"), text);
}

fn write(path: &Path, text: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
    set_mode(path, 0o600);
}

fn set_mode(path: &Path, mode: u32) {
    use std::os::unix::fs::PermissionsExt;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).unwrap();
}
