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
        let (name, holder) = match context.store.try_lock(names).await? {
            LockAttempt::Held(lock) => return Ok(Some(lock)),
            LockAttempt::Taken { name, holder } => (name, holder),
        };

        // Behind a tunnel or a pooler, the server keeps the lock of a run whose host has vanished.
        let held_by = holder
            .as_ref()
            .map(|session| format!("{session} holds its lock"));
        if self.skip_if_running {
            let skipped = format!("skipped because another run is in progress ({name})");
            context.console.note(&match held_by {
                Some(held_by) => format!("{skipped}; {held_by}"),
                None => skipped,
            });
            return Ok(None);
        }

        let mut error = Error::conflict(format!("another run is in progress: {name}"))
            .hint("wait for it to finish, or pass `--skip-if-running` to skip this run");
        if let Some((held_by, session)) = held_by.zip(holder) {
            error = error.hint(held_by).hint(format!(
                "if that run is gone, its role or a member of pg_signal_backend can run \
                 `SELECT pg_terminate_backend({})`",
                session.pid
            ));
        }
        Err(error)
    }
}
