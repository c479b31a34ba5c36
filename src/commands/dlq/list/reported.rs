//! Tracks which dead letters `--fail-if-new` has reported, so that each alerts only once.
//!
//! The state is a text file with one id per line.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};
use crate::input::limits::{MAX_MESSAGE_BYTES, read_file};
use crate::output::terminal::AtomicFile;

/// The size limit for the file. It guards against reading a large, unrelated file by mistake.
const MAX_FILE_BYTES: usize = MAX_MESSAGE_BYTES;

/// Reads the ids that earlier runs have reported.
///
/// A file that cannot be read or written is an error, because a dead letter might otherwise go
/// unreported.
pub fn read(path: &Path) -> Result<BTreeSet<Uuid>> {
    read_ids(path).map_err(|cause| file_error("read", path, cause))
}

pub fn write(path: &Path, ids: &BTreeSet<Uuid>) -> Result<()> {
    write_ids(path, ids).map_err(|cause| file_error("write", path, cause))
}

fn read_ids(path: &Path) -> io::Result<BTreeSet<Uuid>> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_file() => {
            let text = read_file(path, MAX_FILE_BYTES)?;
            text.lines()
                .map(|line| parse_uuid(line).map_err(io::Error::other))
                .collect()
        }
        Ok(_) => Err(io::Error::other("not a regular file")),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(BTreeSet::new()),
        Err(error) => Err(error),
    }
}

/// Replaces the file atomically, so a run that is killed leaves it unchanged.
fn write_ids(path: &Path, ids: &BTreeSet<Uuid>) -> Result<()> {
    let overwrite = true;
    let mut destination = AtomicFile::create(path, overwrite)?;
    for id in ids {
        destination.write(&format!("{id}\n"))?;
    }
    destination.finish()
}

fn file_error(verb: &str, path: &Path, cause: impl Into<anyhow::Error>) -> Error {
    let message = format!(
        "could not {verb} {}, which tracks the dead letters already reported",
        path.display()
    );
    Error::new(ExitStatus::Failed, message)
        .because(cause)
        .hint("use a dedicated file in a writable directory for --fail-if-new")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Replaces the ids in the file, and returns those that it didn't have.
    fn update(path: &Path, current_ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
        let reported_ids = read(path)?;
        let current_ids = BTreeSet::from_iter(current_ids.iter().copied());
        write(path, &current_ids)?;
        Ok(&current_ids - &reported_ids)
    }

    #[test]
    fn a_link_is_followed_and_a_pipe_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let [link, real, pipe] = ["link", "real", "pipe"].map(|name| dir.path().join(name));
        std::os::unix::fs::symlink("real", &link).unwrap();
        nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();

        let current_ids = [Uuid::from_u128(1)];
        assert_eq!(update(&link, &current_ids).unwrap(), current_ids.into());
        assert!(link.is_symlink());
        assert!(update(&real, &current_ids).unwrap().is_empty());
        assert!(update(&pipe, &current_ids).is_err());
    }

    #[test]
    fn each_dead_letter_is_new_once() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("reported");
        let [a, b] = [Uuid::from_u128(1), Uuid::from_u128(2)];
        let new_ids = |current_ids: &[Uuid]| Vec::from_iter(update(&path, current_ids).unwrap());

        assert_eq!(new_ids(&[a]), [a]);
        assert_eq!(new_ids(&[a, b]), [b]);
        assert!(new_ids(&[b]).is_empty());
        assert_eq!(new_ids(&[a, b]), [a], "it was gone in between");
    }

    #[test]
    fn an_unrelated_file_is_rejected_and_left_unchanged() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("notes.txt");
        fs::write(&path, "not ours\n").unwrap();
        assert!(update(&path, &[Uuid::from_u128(1)]).is_err());
        assert_eq!(fs::read_to_string(&path).unwrap(), "not ours\n");
    }
}
