//! The OS user that the server runs as. PostgreSQL refuses to run as root, so root switches to
//! another user.

use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use nix::unistd::{Gid, Uid, User, chown};

use crate::error::{Error, ExitStatus, Result};

#[derive(Clone, Copy, Debug)]
pub struct ServerAccount {
    /// The user to switch to, if the current one is root.
    run_as: Option<(Uid, Gid)>,
}

impl ServerAccount {
    /// Chooses the current user or, if that is root, `postgres` or else `nobody`.
    pub fn for_server() -> Result<Self> {
        if !Uid::effective().is_root() {
            return Ok(Self { run_as: None });
        }

        let user = ["postgres", "nobody"]
            .iter()
            .find_map(|name| User::from_name(name).ok().flatten())
            .ok_or_else(|| {
                Error::new(
                    ExitStatus::Unavailable,
                    "PostgreSQL cannot run as root, and there is no postgres or nobody user",
                )
                .hint("run this as a non-root user")
            })?;
        Ok(Self {
            run_as: Some((user.uid, user.gid)),
        })
    }

    /// Makes `command` run as this user (std drops root's supplementary groups along with the uid).
    pub fn apply_to(&self, command: &mut Command) {
        if let Some((uid, gid)) = self.run_as {
            command.uid(uid.as_raw()).gid(gid.as_raw());
        }
    }

    /// Creates a private directory for this user. Fails if another user owns the directory, because
    /// that user could plant their own server there.
    pub fn create_private_dir(&self, dir: &Path) -> io::Result<()> {
        fs::create_dir_all(dir)?;

        let metadata = fs::symlink_metadata(dir)?;
        let owner = Uid::from_raw(metadata.uid());
        let is_ours = owner == self.uid() || owner == Uid::effective();
        if !metadata.is_dir() || !is_ours {
            return Err(io::Error::new(
                io::ErrorKind::PermissionDenied,
                "not a directory owned by the expected user",
            ));
        }

        fs::set_permissions(dir, fs::Permissions::from_mode(0o700))?;
        self.take_ownership(dir)
    }

    /// Makes this user the owner of `path`.
    pub fn take_ownership(&self, path: &Path) -> io::Result<()> {
        match self.run_as {
            Some((uid, gid)) => chown(path, Some(uid), Some(gid)).map_err(io::Error::from),
            None => Ok(()),
        }
    }

    /// Whether this user can traverse the path to `dir`. The current user is assumed to be able to.
    pub fn can_reach(&self, dir: &Path) -> bool {
        let Some((uid, gid)) = self.run_as else {
            return true;
        };

        dir.ancestors()
            .skip(1)
            .filter(|ancestor| !ancestor.as_os_str().is_empty())
            .filter_map(|ancestor| fs::metadata(ancestor).ok())
            .all(|metadata| {
                let search_bit = if metadata.uid() == uid.as_raw() {
                    0o100
                } else if metadata.gid() == gid.as_raw() {
                    0o010
                } else {
                    0o001
                };
                metadata.mode() & search_bit != 0
            })
    }

    fn uid(&self) -> Uid {
        self.run_as.map_or_else(Uid::effective, |(uid, _)| uid)
    }
}
