//! A file with the dead letters that a cron job has reported, so that it pages once for each.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use uuid::Uuid;

use crate::domain::tools::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};

/// Whether there is one among `found` that the file does not have; then it has all of them. `all`: whether no others were to be
/// found, so that the file can forget those that are gone.
///
/// # Errors
/// Failed (1) where the file cannot be read or written: what is not known to be reported has to be heard of.
pub fn any_new(file: &Path, found: &[Uuid], all: bool) -> Result<bool> {
    let known = read(file).map_err(|cause| trouble("read", file, cause))?;
    let mut reported: BTreeSet<Uuid> = found.iter().copied().collect();
    let any_new = !reported.is_subset(&known);
    if !all {
        reported.extend(&known);
    }
    if reported != known {
        write(file, &reported).map_err(|cause| trouble("write", file, cause))?;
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

/// As a whole: a run that is killed leaves the file as it was.
fn write(file: &Path, ids: &BTreeSet<Uuid>) -> io::Result<()> {
    let mut beside = file.as_os_str().to_owned();
    beside.push(".new");
    let lines: String = ids.iter().map(|id| format!("{id}\n")).collect();
    fs::write(&beside, lines)?;
    fs::rename(&beside, file)
}

fn trouble(what: &str, file: &Path, cause: io::Error) -> Error {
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
    fn another_file_is_neither_read_nor_written_over() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("notes.txt");
        fs::write(&file, "not ours\n").unwrap();
        assert!(any_new(&file, &[Uuid::from_u128(1)], true).is_err());
        assert_eq!(fs::read_to_string(&file).unwrap(), "not ours\n");
    }
}
