//! Writes output files atomically, without overwriting one by accident.
//!
//! Symbolic links are followed. Pipes, devices and directories are refused, because they can't be
//! replaced atomically.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use crate::error::{Error, ExitStatus, Result};
use crate::platform::{FileAccess, files};

/// A temporary file next to its final path. It is removed if dropped unfinished.
pub struct AtomicFile {
    path: PathBuf,
    file: BufWriter<NamedTempFile>,
    force: bool,
}

impl AtomicFile {
    /// Creates a file that only its owner can read. Without `force`, an existing file fails with
    /// [`ExitStatus::Conflict`].
    pub fn create(path: &Path, force: bool) -> Result<Self> {
        Self::create_with_access(path, force, FileAccess::Private)
    }

    pub fn create_with_access(path: &Path, force: bool, access: FileAccess<'_>) -> Result<Self> {
        if path == Path::new("-") {
            return Err(Error::usage("`-` can't be used as the name of this file")
                .hint("leave out the flag to write to standard output, or name a file"));
        }
        if !force && path.symlink_metadata().is_ok() {
            return Err(already_exists_error(path));
        }

        let path = resolve_target(path)?;
        let mut prefix = path.file_name().unwrap_or_default().to_owned();
        prefix.push(".");
        let file = tempfile::Builder::new()
            .prefix(&prefix)
            .suffix(".partial")
            .make_in(parent_dir(&path), |path| files::create_new(path, access))
            .map_err(|error| write_error(&path, error))?;

        Ok(Self {
            path,
            file: BufWriter::new(file),
            force,
        })
    }

    pub fn write(&mut self, text: &str) -> Result<()> {
        self.file
            .write_all(text.as_bytes())
            .map_err(|error| write_error(&self.path, error))
    }

    /// Syncs the file to disk and moves it into place.
    pub fn finish(self) -> Result<()> {
        let Self { path, file, force } = self;
        let persist = || -> io::Result<File> {
            let file = file.into_inner().map_err(io::IntoInnerError::into_error)?;
            file.as_file().sync_all()?;
            if force {
                Ok(file.persist(&path)?)
            } else {
                Ok(file.persist_noclobber(&path)?)
            }
        };
        persist().map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => already_exists_error(&path),
            _ => write_error(&path, error),
        })?;

        // Syncing the directory makes the rename durable. If that fails, the file is still written.
        let _ = File::open(parent_dir(&path)).and_then(|dir| dir.sync_all());
        Ok(())
    }
}

fn parent_dir(path: &Path) -> &Path {
    let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty());
    dir.unwrap_or(Path::new("."))
}

/// Follows symbolic links to the path of the file to write. The file need not exist yet.
fn resolve_target(path: &Path) -> Result<PathBuf> {
    // This also fails on a loop of links, and on a link that the system forbids us to follow.
    match path.metadata() {
        Ok(metadata) if metadata.is_file() => {
            return dunce::canonicalize(path).map_err(|error| write_error(path, error));
        }
        Ok(_) => {
            let cause = io::Error::other("it is not a regular file");
            return Err(write_error(path, cause).hint(
                "specify a regular file, or redirect standard output to write to a pipe or device",
            ));
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(write_error(path, error)),
    }

    match path.read_link() {
        Ok(target) => resolve_target(&path.parent().unwrap_or(path).join(target)),
        Err(_) => Ok(path.to_owned()),
    }
}

fn already_exists_error(path: &Path) -> Error {
    if path.is_dir() {
        return Error::conflict(format!("{} is a directory", path.display()))
            .hint("add the name of the file to write");
    }

    Error::conflict(format!("{} already exists", path.display()))
        .hint("choose another file, or overwrite it with `--force`")
}

fn write_error(path: &Path, error: io::Error) -> Error {
    Error::new(
        ExitStatus::Output,
        format!("could not write {}", path.display()),
    )
    .because(error)
}
