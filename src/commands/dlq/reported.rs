//! A file with the dead letters that a cron job has reported, so that it pages once for each.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use uuid::Uuid;

use crate::domain::tools::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};
use crate::input::limits::{MESSAGE_BYTES, read_file};
use crate::ui::Destination;

/// Adds `found` to the file, and returns whether any of them was new.
///
/// `all` says that `found` is complete, so the file can forget dead letters that are gone. A file that cannot be read
/// or written is an error, because a dead letter might otherwise go unreported.
pub fn any_new(file: &Path, found: &[Uuid], all: bool) -> Result<bool> {
    let known = read(file).map_err(|cause| file_error("read", file, cause))?;
    let mut reported: BTreeSet<Uuid> = found.iter().copied().collect();
    let any_new = !reported.is_subset(&known);
    if !all {
        reported.extend(&known);
    }
    if reported != known {
        write(file, &reported).map_err(|cause| file_error("write", file, cause))?;
    }
    Ok(any_new)
}

fn read(file: &Path) -> io::Result<BTreeSet<Uuid>> {
    match fs::metadata(file) {
        Ok(found) if found.is_file() => {
            let text = read_file(file, MESSAGE_BYTES)?;
            text.lines().map(|line| parse_uuid(line).map_err(io::Error::other)).collect()
        }
        Ok(_) => Err(io::Error::other("not a regular file")),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(BTreeSet::new()),
        Err(error) => Err(error),
    }
}

/// Replaces the file atomically, so a run that is killed leaves it unchanged.
fn write(file: &Path, ids: &BTreeSet<Uuid>) -> Result<()> {
    let mut destination = Destination::create(file, true)?;
    ids.iter().try_for_each(|id| destination.write(&format!("{id}\n")))?;
    destination.finish()
}

fn file_error(what: &str, file: &Path, cause: impl Into<anyhow::Error>) -> Error {
    let message =
        format!("could not {what} {}, which tracks the dead letters already reported", file.display());
    Error::new(ExitStatus::Failed, message)
        .because(cause)
        .hint("use a dedicated file in a writable directory for --fail-if-new")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_is_followed_and_a_pipe_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let [link, real, pipe] = ["link", "real", "pipe"].map(|name| folder.path().join(name));
        std::os::unix::fs::symlink("real", &link).unwrap();
        nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
        let found = [Uuid::from_u128(1)];
        assert!(any_new(&link, &found, true).unwrap());
        assert!(link.is_symlink() && !any_new(&real, &found, true).unwrap());
        assert!(any_new(&pipe, &found, true).is_err());
    }

    #[test]
    fn each_dead_letter_is_new_once() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("reported");
        let [a, b] = [Uuid::from_u128(1), Uuid::from_u128(2)];
        let any_new = |found: &[Uuid], all| any_new(&file, found, all).unwrap();
        assert!(any_new(&[a], true));
        assert!(!any_new(&[a], true));
        assert!(any_new(&[b], false), "another one, and perhaps the first beyond the page");
        assert!(!any_new(&[a, b], true));
        assert!(!any_new(&[], true));
        assert!(any_new(&[a], true), "it was gone in between");
    }

    #[test]
    fn an_unrelated_file_is_rejected_and_left_unchanged() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("notes.txt");
        fs::write(&file, "not ours\n").unwrap();
        assert!(any_new(&file, &[Uuid::from_u128(1)], true).is_err());
        assert_eq!(fs::read_to_string(&file).unwrap(), "not ours\n");
    }
}
