//! The user, the host, environment variables and the usual places of files.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use crate::platform::{OsAccount, UserPath};

pub const CONFIG_DIR: UserPath = in_app_data(&[]);
pub const STATE_DIR: UserPath = UserPath {
    base_variable: Some("LOCALAPPDATA"),
    components: &[],
};

pub const PASSWORD_FILE: UserPath = in_app_data(&["postgresql", "pgpass.conf"]);
pub const SERVICE_FILE: UserPath = in_app_data(&["postgresql", ".pg_service.conf"]);
pub const CERTIFICATE_DIR: UserPath = in_app_data(&["postgresql"]);

/// There is no usual place, and any user could create `C:\etc`.
pub const SYSTEM_SERVICE_DIRS: &[&str] = &[];
/// sqlx has no Unix sockets on Windows.
pub const SOCKET_DIRS: &[&str] = &[];

const fn in_app_data(components: &'static [&'static str]) -> UserPath {
    UserPath {
        base_variable: Some("APPDATA"),
        components,
    }
}

/// Asks the system for the name, because the audit log records it and anyone can set `USERNAME`.
pub fn account() -> Option<OsAccount> {
    Some(OsAccount {
        name: whoami::username().ok()?,
        home: env::home_dir()?,
    })
}

pub fn host_name() -> Option<String> {
    whoami::hostname().ok()
}

/// Names are not case-sensitive.
pub fn canonical_variable_name(name: &OsStr) -> OsString {
    name.to_ascii_uppercase()
}

pub fn default_temp_dir() -> PathBuf {
    env::temp_dir()
}

/// Keeps the path whole, because few programs understand `~`.
pub fn display_path(path: &Path, _home: Option<&Path>) -> String {
    path.display().to_string()
}
