//! Keeps a job's history in the database and in a local file.
//!
//! The database serves jobs without a disk, and the file serves while the database is down or
//! read-only. Each run writes both, and the next one uses the newer copy. A run has them to itself
//! from loading to saving, so that overlapping runs post once.

use std::fs::{File, TryLockError};
use std::io::{self, Seek, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use sha2::{Digest, Sha256};

use super::Notifier;
use crate::domain::alert::AlertHistory;
use crate::error::{Error, ExitStatus, Result};
use crate::input::blocking::interruptible;
use crate::platform::FileAccess;
use crate::platform::files::create_new;

/// How long a run keeps the others out, in case it hangs or is killed.
const CLAIM_PERIOD: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// The places from which a run has loaded the history, and to which it saves it.
pub(super) struct HistoryCopies {
    database_key: Option<String>,
    /// The file, which is locked until it is closed.
    file: Option<File>,
}

/// Where a job's history is kept.
struct HistoryLocation {
    database_key: String,
    path: Option<PathBuf>,
}

impl Notifier<'_> {
    /// Loads the newer copy. Fails if there is no place to keep one.
    pub(super) fn load_history(
        &self,
        job: &str,
        is_database_down: bool,
    ) -> Result<(AlertHistory, HistoryCopies)> {
        let HistoryLocation {
            database_key: key,
            path,
        } = self.locate_history(job)?;
        let from_file = open_locked(path);
        let from_database = if is_database_down {
            Err(Error::new(
                ExitStatus::Unavailable,
                "the database is unavailable",
            ))
        } else {
            self.claim_in_database(&key)
        };

        if let (Err(database_error), Err(file_error)) = (&from_database, &from_file) {
            let cause = database_error.message_with_causes();
            let message = format!("{cause}, and no local file can be written: {file_error}");
            return Err(Error::new(ExitStatus::Failed, message));
        }

        let copies = HistoryCopies {
            database_key: from_database.is_ok().then_some(key),
            file: from_file.ok(),
        };
        // The file is empty at first, and may be damaged after a crash.
        let local = copies.file.as_ref().and_then(parse);
        let histories = local.into_iter().chain(from_database.ok());
        let newest = histories.max_by_key(|history| history.revision);
        Ok((newest.unwrap_or_default(), copies))
    }

    /// Saves the history, and fails only if no copy could be written.
    pub(super) fn save_history(&self, copies: HistoryCopies, history: &AlertHistory) -> Result<()> {
        let in_database = copies.database_key.map(|key| {
            self.with_connection(async |context| {
                context.store.save_alert_history(&key, history).await
            })
        });
        let in_file = copies.file.map(|file| {
            overwrite(file, history).map_err(|error| {
                Error::new(ExitStatus::Failed, "could not write the local file").because(error)
            })
        });

        let results = in_database.into_iter().chain(in_file);
        results.reduce(Result::or).unwrap_or(Ok(()))
    }

    /// This doesn't connect.
    fn locate_history(&self, job: &str) -> Result<HistoryLocation> {
        let flags = &self.launch.globals.connection;
        let fleet = flags.fleet.as_deref().unwrap_or_default();

        self.with_connection(async |context| {
            let schemas = context.settings.schemas.value.key();
            let key = format!("{} {job} {fleet} {schemas}", self.webhook);

            // A login may be generated for each run. A pooler may choose the database by it, so
            // something has to take its place.
            let target = &context.settings.target;
            let user = match &context.settings.profile {
                Some(profile) => format!("profile {}", profile.value),
                None => target.user.value.clone(),
            };
            let identity = [
                &target.hosts_and_ports(),
                &target.database.value,
                &user,
                &key,
            ];

            let dir = context.env.state_dir().map(|dir| dir.join("alerts"));
            Ok(HistoryLocation {
                path: dir.map(|dir| hashed_path(&dir, &identity.map(String::as_str).join("\n"))),
                database_key: key,
            })
        })
    }

    fn claim_in_database(&self, key: &str) -> Result<AlertHistory> {
        let claim = || {
            self.with_connection(async |context| {
                context.store.claim_alert_history(key, CLAIM_PERIOD).await
            })
        };
        wait_for_other_runs(claim)?
            .ok_or_else(|| Error::new(ExitStatus::Failed, "other runs of the job keep using it"))
    }
}

fn hashed_path(dir: &Path, identity: &str) -> PathBuf {
    let digest = Sha256::digest(identity);
    dir.join(hex::encode(&digest[..16])).with_extension("json")
}

fn parse(file: &File) -> Option<AlertHistory> {
    serde_json::from_reader(io::BufReader::new(file)).ok()
}

fn open_locked(path: Option<PathBuf>) -> io::Result<File> {
    let path = path.ok_or_else(|| io::Error::other("the user has no home directory"))?;
    if let Some(dir) = path.parent() {
        std::fs::create_dir_all(dir)?;
    }
    let file = match create_new(&path, FileAccess::Private) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            File::options().read(true).write(true).open(&path)?
        }
        created => created?,
    };

    // Without the lock, the worst outcome is a second post.
    let _ = wait_for_other_runs(|| match file.try_lock() {
        Ok(()) => Ok(Some(())),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) => Err(error),
    });
    Ok(file)
}

fn overwrite(mut file: File, history: &AlertHistory) -> io::Result<()> {
    let json = serde_json::to_vec(history)?;
    file.rewind()?;
    file.write_all(&json)?;
    file.set_len(json.len() as u64)
}

/// Repeats `attempt` until it returns a value, or until any other run's claim has expired.
fn wait_for_other_runs<T, E>(
    mut attempt: impl FnMut() -> Result<Option<T>, E>,
) -> Result<Option<T>, E> {
    let deadline = Instant::now() + CLAIM_PERIOD;
    loop {
        let is_last = Instant::now() > deadline;
        let value = attempt()?;
        if value.is_some() || is_last {
            return Ok(value);
        }
        interruptible(|| std::thread::sleep(POLL_INTERVAL));
    }
}
