//! Named locks that keep long-running commands and cron jobs from running twice at once.

use clap::Args;

use crate::context::Context;
use crate::error::{Error, Result};
use crate::store::postgres::named_lock::{Attempt, NamedLock};

#[derive(Args, Clone, Copy, Debug)]
pub struct AloneFlags {
    /// Exit with 0 rather than 6 where another run goes on
    #[arg(long)]
    pub skip_if_running: bool,
}

impl AloneFlags {
    /// Takes the named locks on a second connection. They are released when the result is dropped.
    ///
    /// If another run holds one, this fails with conflict (6), or returns `None` with `--skip-if-running`.
    pub async fn lock(self, context: &mut Context<'_>, names: &[String]) -> Result<Option<NamedLock>> {
        match context.store.try_lock(names).await? {
            Attempt::Held(lock) => Ok(Some(lock)),
            Attempt::Taken(name) if self.skip_if_running => {
                context.console.note(&format!("another run goes on ({name}): nothing to do"));
                Ok(None)
            }
            Attempt::Taken(name) => Err(Error::conflict(format!("another run goes on: {name}"))
                .hint("wait until it has ended, or give `--skip-if-running` to leave it at that")),
        }
    }
}
