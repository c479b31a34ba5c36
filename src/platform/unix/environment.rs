//! The user, the host, environment variables and the usual places of files.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use nix::unistd::{User, geteuid, gethostname};

use crate::platform::{OsAccount, UserPath};

/// The default for `XDG_CONFIG_HOME`.
pub const CONFIG_DIR: UserPath = in_home(&[".config"]);
/// The default for `XDG_STATE_HOME`.
pub const STATE_DIR: UserPath = in_home(&[".local", "state"]);

/// Where libpq looks for passwords.
pub const PASSWORD_FILE: UserPath = in_home(&[".pgpass"]);
/// Where libpq looks for the user's connection services.
pub const SERVICE_FILE: UserPath = in_home(&[".pg_service.conf"]);
/// Where libpq looks for certificates and keys.
pub const CERTIFICATE_DIR: UserPath = in_home(&[".postgresql"]);

/// Where Debian packages, PGDG packages and source builds keep the system's connection services.
pub const SYSTEM_SERVICE_DIRS: &[&str] = &[
    "/etc/postgresql-common",
    "/etc/sysconfig/pgsql",
    "/usr/local/pgsql/etc",
];
/// Where distributions and PostgreSQL itself put the server's socket.
pub const SOCKET_DIRS: &[&str] = &["/var/run/postgresql", "/tmp"];

const fn in_home(components: &'static [&'static str]) -> UserPath {
    UserPath {
        base_variable: None,
        components,
    }
}

pub fn account() -> Option<OsAccount> {
    let user = User::from_uid(geteuid()).ok().flatten()?;
    Some(OsAccount {
        name: user.name,
        home: user.dir,
    })
}

pub fn host_name() -> Option<String> {
    gethostname().ok()?.into_string().ok()
}

/// Returns the spelling that all names of the same variable share.
pub fn canonical_variable_name(name: &OsStr) -> OsString {
    name.to_owned()
}

/// The directory for temporary files if `TMPDIR` is not set.
pub fn default_temp_dir() -> PathBuf {
    PathBuf::from("/tmp")
}

/// Formats a path for display, with `~` for the home directory.
pub fn display_path(path: &Path, home: Option<&Path>) -> String {
    match home.and_then(|home| path.strip_prefix(home).ok()) {
        Some(rest) => format!("~/{}", rest.display()),
        None => path.display().to_string(),
    }
}
