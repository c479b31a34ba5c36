//! Named locks that keep long-running commands and cron jobs from running twice at once.

use clap::Args;

use crate::error::{Error, Result};
use crate::session::context::Context;
use crate::store::postgres::named_lock::{LockAttempt, NamedLock};

#[derive(Args, Clone, Copy, Debug)]
pub struct SingleRunArgs {
    /// Exit with 0 instead of 6 if another run is in progress
    #[arg(long)]
    pub skip_if_running: bool,
}

impl SingleRunArgs {
    /// Takes the named locks on a second connection. They are released when the result is dropped.
    ///
    /// If another run holds one, this fails with conflict (exit code 6), or returns `None` with
    /// `--skip-if-running`.
    pub async fn lock(
        self,
        context: &mut Context<'_>,
        names: &[String],
    ) -> Result<Option<NamedLock>> {
        match context.store.try_lock(names).await? {
            LockAttempt::Held(lock) => Ok(Some(lock)),
            LockAttempt::Taken(name) if self.skip_if_running => {
                context.console.note(&format!(
                    "skipped because another run is in progress ({name})"
                ));
                Ok(None)
            }
            LockAttempt::Taken(name) => Err(Error::conflict(format!(
                "another run is in progress: {name}"
            ))
            .hint("wait for it to finish, or pass `--skip-if-running` to skip this run")),
        }
    }
}
