//! Reads a server's pid, port, socket directory and readiness from `postmaster.pid`.

use std::fs;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::sys::signal::kill;
use nix::unistd::Pid;

/// The lines of `postmaster.pid` that matter here. PostgreSQL writes the file on startup and
/// removes it on shutdown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct PidFile {
    pub pid: Pid,
    pub port: u16,
    pub socket_dir: PathBuf,
    /// Whether the server also listens on a TCP address.
    pub listens_on_tcp: bool,
    /// Whether the server accepts connections.
    pub is_ready: bool,
}

impl PidFile {
    /// Reads the file in `data_dir`. Returns `None` if it is missing or incomplete.
    pub fn read(data_dir: &Path) -> Option<Self> {
        Self::parse(&fs::read_to_string(data_dir.join("postmaster.pid")).ok()?)
    }

    /// Like [`PidFile::read`], but ignores a stale file whose process is gone.
    pub fn read_live(data_dir: &Path) -> Option<Self> {
        Self::read(data_dir).filter(|file| kill(file.pid, None) != Err(Errno::ESRCH))
    }

    /// Parses the file. Its lines are the pid, data directory, start time, port, socket directory,
    /// listen address, shared memory key and status.
    fn parse(text: &str) -> Option<Self> {
        let lines: Vec<&str> = text.lines().collect();
        let pid = lines
            .first()?
            .trim()
            .parse::<i32>()
            .ok()
            .filter(|pid| *pid > 1)?;

        Some(Self {
            pid: Pid::from_raw(pid),
            port: lines.get(3)?.trim().parse().ok()?,
            socket_dir: PathBuf::from(lines.get(4)?),
            listens_on_tcp: !lines.get(5)?.trim().is_empty(),
            is_ready: lines
                .get(7)
                .is_some_and(|state| ["ready", "standby"].contains(&state.trim())),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_a_ready_server() {
        let text = "4711\n/x/data\n1790000000\n5433\n/x\n127.0.0.1\n  1234 0\nready   \n";
        let file = PidFile::parse(text).unwrap();
        assert_eq!(
            (
                file.pid.as_raw(),
                file.port,
                file.listens_on_tcp,
                file.is_ready
            ),
            (4711, 5433, true, true)
        );
        assert_eq!(file.socket_dir, PathBuf::from("/x"));
    }

    #[test]
    fn a_starting_server_is_not_ready_and_an_incomplete_file_is_ignored() {
        assert!(
            !PidFile::parse("4711\n/x\n17\n5432\n/x\n\n 1 0\nstarting\n")
                .unwrap()
                .is_ready
        );
        assert!(
            !PidFile::parse("4711\n/x\n17\n5432\n/x\n\n")
                .unwrap()
                .listens_on_tcp
        );
        assert_eq!(PidFile::parse("4711\n/x\n17\n"), None);
        assert_eq!(PidFile::parse("-4711\n/x\n17\n5432\n/x\n\n"), None);
    }
}
