//! A file with the dead letters that a cron job has reported, so that it pages once for each.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use uuid::Uuid;

use crate::domain::tools::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};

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
    match fs::read_to_string(file) {
        Ok(text) => {
            let ids = text.lines().map(|line| parse_uuid(line).map_err(io::Error::other));
            ids.collect()
        }
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(BTreeSet::new()),
        Err(error) => Err(error),
    }
}

/// Replaces the file atomically, so a run that is killed leaves it unchanged.
fn write(file: &Path, ids: &BTreeSet<Uuid>) -> io::Result<()> {
    let mut temporary = file.as_os_str().to_owned();
    temporary.push(".new");
    let lines: String = ids.iter().map(|id| format!("{id}\n")).collect();
    fs::write(&temporary, lines)?;
    fs::rename(&temporary, file)
}

fn file_error(what: &str, file: &Path, cause: io::Error) -> Error {
    let message = format!("cannot {what} {}, where the reported dead letters are kept", file.display());
    Error::new(ExitStatus::Failed, message)
        .because(cause)
        .hint("name a file of its own with --fail-if-new, in a folder that you may write to")
}

#[cfg(test)]
mod tests {
    use super::*;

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
