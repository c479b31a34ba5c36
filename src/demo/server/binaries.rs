//! Locates PostgreSQL's server programs.

use std::env;
use std::path::{Path, PathBuf};

use crate::error::{Error, ExitStatus, Result};

/// The environment variable that restricts the search to one directory.
const BIN_VARIABLE: &str = "WHIZBANG_PG_BIN";

/// The supported major versions, in order of preference.
const MAJOR_VERSIONS: [u32; 6] = [19, 18, 17, 16, 15, 14];

/// The directory that holds `postgres`, `initdb` and usually `psql`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binaries {
    dir: PathBuf,
}

impl Binaries {
    /// Like [`search`](Self::search), but fails if the programs are missing.
    pub fn find() -> Result<Self> {
        Self::search()?.ok_or_else(|| {
            Error::new(
                ExitStatus::Unavailable,
                "no PostgreSQL server binaries (postgres, initdb) found",
            )
            .hint(format!(
                "install PostgreSQL 14 or later, or set {BIN_VARIABLE} to its bin directory"
            ))
        })
    }

    /// Searches `PATH` first, and then the usual package directories, newest version first. If
    /// `WHIZBANG_PG_BIN` is set, the programs must be there.
    pub fn search() -> Result<Option<Self>> {
        let Some(dir) = env::var_os(BIN_VARIABLE).filter(|value| !value.is_empty()) else {
            let path = env::var_os("PATH").unwrap_or_default();
            return Ok(env::split_paths(&path)
                .chain(package_dirs())
                .find_map(|dir| Self::from_dir(&dir)));
        };

        let dir = PathBuf::from(dir);
        Self::from_dir(&dir).map(Some).ok_or_else(|| {
            Error::new(
                ExitStatus::Unavailable,
                format!(
                    "{BIN_VARIABLE} points to {}, which is missing postgres or initdb",
                    dir.display()
                ),
            )
            .hint(format!(
                "set {BIN_VARIABLE} to the bin directory of a PostgreSQL server, or unset it"
            ))
        })
    }

    /// Returns the programs in `dir`, or `None` unless it has both `postgres` and `initdb`.
    ///
    /// Symlinks are followed, because `psql` and the other programs are next to the real files.
    pub fn from_dir(dir: &Path) -> Option<Self> {
        if !has_server_programs(dir) {
            return None;
        }

        let real_postgres = dir.join("postgres").canonicalize().ok();
        let real_dir = real_postgres
            .as_deref()
            .and_then(Path::parent)
            .filter(|parent| has_server_programs(parent));

        Some(Self {
            dir: real_dir.unwrap_or(dir).to_path_buf(),
        })
    }

    /// The path of the program `name`, which need not exist.
    pub fn program_path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }
}

fn has_server_programs(dir: &Path) -> bool {
    ["postgres", "initdb"]
        .iter()
        .all(|name| dir.join(name).is_file())
}

/// The package directories of Debian, PGDG on Red Hat, Alpine, and Homebrew (ARM, Intel, Linux).
fn package_dirs() -> impl Iterator<Item = PathBuf> {
    MAJOR_VERSIONS.into_iter().flat_map(|major| {
        [
            format!("/usr/lib/postgresql/{major}/bin"),
            format!("/usr/pgsql-{major}/bin"),
            format!("/usr/libexec/postgresql{major}"),
            format!("/opt/homebrew/opt/postgresql@{major}/bin"),
            format!("/usr/local/opt/postgresql@{major}/bin"),
            format!("/home/linuxbrew/.linuxbrew/opt/postgresql@{major}/bin"),
        ]
        .map(PathBuf::from)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dir_needs_both_programs() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("postgres"), "").unwrap();
        assert_eq!(Binaries::from_dir(dir.path()), None);

        std::fs::write(dir.path().join("initdb"), "").unwrap();
        let binaries = Binaries::from_dir(dir.path()).unwrap();
        assert_eq!(
            binaries.program_path("psql"),
            dir.path().canonicalize().unwrap().join("psql")
        );
    }

    #[test]
    fn links_lead_to_the_real_dir() {
        let real = tempfile::tempdir().unwrap();
        let links = tempfile::tempdir().unwrap();
        for name in ["postgres", "initdb"] {
            std::fs::write(real.path().join(name), "").unwrap();
            std::os::unix::fs::symlink(real.path().join(name), links.path().join(name)).unwrap();
        }

        let binaries = Binaries::from_dir(links.path()).unwrap();
        assert_eq!(
            binaries.program_path("psql"),
            real.path().canonicalize().unwrap().join("psql")
        );
    }

    #[test]
    fn newer_versions_come_first() {
        let dirs: Vec<_> = package_dirs().collect();
        let index_of = |wanted: &str| {
            dirs.iter()
                .position(|dir| dir == Path::new(wanted))
                .unwrap()
        };
        assert!(index_of("/usr/lib/postgresql/18/bin") < index_of("/usr/pgsql-17/bin"));
        assert!(index_of("/usr/pgsql-17/bin") < index_of("/usr/lib/postgresql/14/bin"));
    }
}
