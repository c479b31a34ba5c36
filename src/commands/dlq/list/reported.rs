//! A file with the dead letters that a cron job has reported, so that it pages once for each.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};
use crate::input::limits::{MESSAGE_BYTES, read_file};
use crate::output::terminal::AtomicFile;

/// Replaces the dead letters in the file with `found`, and returns those that it didn't have.
///
/// A file that cannot be read or written is an error, because a dead letter might otherwise go
/// unreported.
pub fn record(file: &Path, found: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    let reported = read(file).map_err(|cause| file_error("read", file, cause))?;
    let found: BTreeSet<Uuid> = found.iter().copied().collect();
    if found != reported {
        write(file, &found).map_err(|cause| file_error("write", file, cause))?;
    }
    Ok(&found - &reported)
}

fn read(file: &Path) -> io::Result<BTreeSet<Uuid>> {
    match fs::metadata(file) {
        Ok(metadata) if metadata.is_file() => {
            let text = read_file(file, MESSAGE_BYTES)?;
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
fn write(file: &Path, ids: &BTreeSet<Uuid>) -> Result<()> {
    let mut destination = AtomicFile::create(file, true)?;
    for id in ids {
        destination.write(&format!("{id}\n"))?;
    }
    destination.finish()
}

fn file_error(verb: &str, file: &Path, cause: impl Into<anyhow::Error>) -> Error {
    let message = format!(
        "could not {verb} {}, which tracks the dead letters already reported",
        file.display()
    );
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
        assert_eq!(record(&link, &found).unwrap(), found.into());
        assert!(link.is_symlink() && record(&real, &found).unwrap().is_empty());
        assert!(record(&pipe, &found).is_err());
    }

    #[test]
    fn each_dead_letter_is_new_once() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("reported");
        let [a, b] = [Uuid::from_u128(1), Uuid::from_u128(2)];
        let new = |found: &[Uuid]| Vec::from_iter(record(&file, found).unwrap());

        assert_eq!(new(&[a]), [a]);
        assert_eq!(new(&[a, b]), [b]);
        assert!(new(&[b]).is_empty());
        assert_eq!(new(&[a, b]), [a], "it was gone in between");
    }

    #[test]
    fn an_unrelated_file_is_rejected_and_left_unchanged() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("notes.txt");
        fs::write(&file, "not ours\n").unwrap();
        assert!(record(&file, &[Uuid::from_u128(1)]).is_err());
        assert_eq!(fs::read_to_string(&file).unwrap(), "not ours\n");
    }
}
