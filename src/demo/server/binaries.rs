//! Locates PostgreSQL's server programs.

use std::env;
use std::path::{Path, PathBuf};

use crate::error::{Error, ExitStatus, Result};

/// If set, only this folder is searched.
const BIN_VARIABLE: &str = "WHIZBANG_PG_BIN";

/// The supported major versions, in order of preference.
const MAJORS: [u32; 6] = [19, 18, 17, 16, 15, 14];

/// The folder that holds `postgres`, `initdb` and usually `psql`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binaries {
    folder: PathBuf,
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

    /// Searches `PATH` first, and then the usual package folders, newest version first. If
    /// `WHIZBANG_PG_BIN` is set, the programs must be there.
    pub fn search() -> Result<Option<Self>> {
        let Some(folder) = env::var_os(BIN_VARIABLE).filter(|value| !value.is_empty()) else {
            let path = env::var_os("PATH").unwrap_or_default();
            return Ok(env::split_paths(&path)
                .chain(package_folders())
                .find_map(|folder| Self::in_folder(&folder)));
        };

        let folder = PathBuf::from(folder);
        Self::in_folder(&folder).map(Some).ok_or_else(|| {
            Error::new(
                ExitStatus::Unavailable,
                format!(
                    "{BIN_VARIABLE} points to {}, which is missing postgres or initdb",
                    folder.display()
                ),
            )
            .hint(format!(
                "set {BIN_VARIABLE} to the bin directory of a PostgreSQL server, or unset it"
            ))
        })
    }

    /// Returns `None` unless `folder` has both `postgres` and `initdb`.
    ///
    /// Symlinks are followed, because `psql` and the other programs are next to the real files.
    pub fn in_folder(folder: &Path) -> Option<Self> {
        if !has_server_programs(folder) {
            return None;
        }

        let real_postgres = folder.join("postgres").canonicalize().ok();
        let real_folder = real_postgres
            .as_deref()
            .and_then(Path::parent)
            .filter(|parent| has_server_programs(parent));

        Some(Self {
            folder: real_folder.unwrap_or(folder).to_path_buf(),
        })
    }

    /// The path of the program `name`, which need not exist.
    pub fn program(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }
}

fn has_server_programs(folder: &Path) -> bool {
    ["postgres", "initdb"]
        .iter()
        .all(|name| folder.join(name).is_file())
}

/// The package folders of Debian, PGDG on Red Hat, Alpine, and Homebrew (ARM, Intel, Linux).
fn package_folders() -> impl Iterator<Item = PathBuf> {
    MAJORS.into_iter().flat_map(|major| {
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
    fn a_folder_needs_both_programs() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("postgres"), "").unwrap();
        assert_eq!(Binaries::in_folder(folder.path()), None);

        std::fs::write(folder.path().join("initdb"), "").unwrap();
        let binaries = Binaries::in_folder(folder.path()).unwrap();
        assert_eq!(
            binaries.program("psql"),
            folder.path().canonicalize().unwrap().join("psql")
        );
    }

    #[test]
    fn links_lead_to_the_real_folder() {
        let real = tempfile::tempdir().unwrap();
        let links = tempfile::tempdir().unwrap();
        for name in ["postgres", "initdb"] {
            std::fs::write(real.path().join(name), "").unwrap();
            std::os::unix::fs::symlink(real.path().join(name), links.path().join(name)).unwrap();
        }

        let binaries = Binaries::in_folder(links.path()).unwrap();
        assert_eq!(
            binaries.program("psql"),
            real.path().canonicalize().unwrap().join("psql")
        );
    }

    #[test]
    fn newer_versions_come_first() {
        let folders: Vec<_> = package_folders().collect();
        let rank = |wanted: &str| {
            folders
                .iter()
                .position(|folder| folder == Path::new(wanted))
                .unwrap()
        };
        assert!(rank("/usr/lib/postgresql/18/bin") < rank("/usr/pgsql-17/bin"));
        assert!(rank("/usr/pgsql-17/bin") < rank("/usr/lib/postgresql/14/bin"));
    }
}
