//! Notices when the runner's configuration or its credentials break.
//!
//! Each request reads the configuration again, and logs in. A runner that can't do so must say that, instead of
//! looking alive while every request fails.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use crate::domain::redact::Redactor;
use crate::error::Result;
use crate::session::launch::Launch;
use crate::settings::{self, Env, Settings};
use crate::store::Store;

/// How often to try a broken configuration again, in case the cause was outside of the file.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_secs(10);

pub(super) struct ConfigurationWatch {
    path: Option<PathBuf>,
    /// The file as it was at the last check. Resolving the settings may run a `password_command`,
    /// so it is not done on every poll.
    contents: Option<Vec<u8>>,
    problem: Option<String>,
    retry_at: Option<Instant>,
}

impl ConfigurationWatch {
    /// Starts with a configuration that has just been validated.
    pub fn new(env: &Env) -> Self {
        let mut watch = Self {
            path: settings::config_path(env),
            contents: None,
            problem: None,
            retry_at: None,
        };
        watch.contents = watch.read_file();
        watch
    }

    /// Fails if the file was skipped because it is invalid. Other commands may do without it.
    pub fn validate(settings: &Settings) -> Result<()> {
        let subject = "which sagas and repairs the runner supports";
        settings.sagas.require(subject).map(drop)
    }

    /// Makes the next check read the configuration even if the file is unchanged.
    pub fn invalidate(&mut self) {
        self.retry_at = Some(Instant::now());
    }

    /// Returns why requests would fail, redacted because requesters can read it.
    pub async fn find_problem(&mut self, launch: &Launch, store: &Store) -> Option<String> {
        let contents = self.read_file();
        let is_retry_due = self.retry_at.is_some_and(|time| time <= Instant::now());

        if contents != self.contents || is_retry_due {
            let checked = Self::try_starting(launch, store).await;
            let redactor = Redactor::with_defaults(&[]);

            self.contents = contents;
            self.problem = checked
                .err()
                .map(|error| redactor.redact_text(&error.message_with_causes()));
            self.retry_at = self
                .problem
                .is_some()
                .then(|| Instant::now() + RETRY_INTERVAL);
        }
        self.problem.clone()
    }

    /// Does what a request does first. The runner's own session outlives a change of the password,
    /// so this needs a new one.
    async fn try_starting(launch: &Launch, store: &Store) -> Result<()> {
        let settings = settings::resolve(&launch.globals.connection, &launch.env)?;
        Self::validate(&settings)?;

        let mut store = store.new_connection();
        store.switch_target(settings.target);
        let login = store.read_without_service(async |_| Ok(())).await;
        store.close().await;
        match login {
            Err(error) if error.is_login_refused() => Err(error),
            // Requests wait for a server that is down.
            _ => Ok(()),
        }
    }

    fn read_file(&self) -> Option<Vec<u8>> {
        // Reading a pipe would consume it, or block.
        let path = self.path.as_ref().filter(|path| path.is_file())?;
        std::fs::read(path).ok()
    }
}
