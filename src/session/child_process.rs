//! Runs whizbang from within whizbang, as runbooks and the triage screen do.

use std::time::{Duration, Instant};

use tokio::process::Child;

use crate::base::duration;
use crate::platform::process::ask_to_stop;
use crate::session::context::Context;
use crate::settings::rival::RivalVariable;
use crate::settings::{Env, PARENT_SERVER};

/// How long a child gets to cancel its statement after a timeout or a request to stop.
pub const GRACE_PERIOD: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Builds the whole environment for a child with the same connection and actor. An empty value in
/// `extra_vars` unsets a variable.
///
/// The settings go into variables, so that no password appears in the arguments of a process.
pub fn build_environment<'v>(
    context: &Context<'_>,
    extra_vars: impl IntoIterator<Item = (&'v str, Option<String>)>,
) -> Env {
    let flags = &context.globals.connection;

    // A profile given by flag must not conflict with an inherited URL, and vice versa.
    let (database_url, profile) = if flags.database_url.is_some() || flags.profile.is_some() {
        (
            Some(flags.database_url.clone().unwrap_or_default()),
            Some(flags.profile.clone().unwrap_or_default()),
        )
    } else {
        (None, None)
    };
    let inherited = [
        ("WHIZBANG_DATABASE_URL", database_url),
        ("WHIZBANG_PROFILE", profile),
        ("WHIZBANG_SCHEMA", flags.schemas.first().cloned()),
        (
            "WHIZBANG_PARTIAL_VIEW",
            flags.partial_view.then(|| "1".to_owned()),
        ),
        (
            "WHIZBANG_STATEMENT_TIMEOUT",
            flags.statement_timeout.map(duration::format_as_argument),
        ),
        (
            "WHIZBANG_LOCK_TIMEOUT",
            flags.lock_timeout.map(duration::format_as_argument),
        ),
        (
            "WHIZBANG_CONNECT_TIMEOUT",
            flags.connect_timeout.map(duration::format_as_argument),
        ),
        // The parent's timeout covers its whole run, not each child.
        ("WHIZBANG_TIMEOUT", Some(String::new())),
        ("WHIZBANG_ACTOR", flags.actor.clone()),
        // The parent's locks and data are valid only on its own server.
        (PARENT_SERVER, Some(context.store.target().server_locator())),
    ];

    let mut env = context.env.clone();
    for (name, value) in inherited.into_iter().chain(extra_vars) {
        if let Some(value) = value {
            env = env.with_var(name, value);
        }
    }

    let env = env.without_empty_vars();
    // The child has to refuse the same changes as its parent would.
    match context.settings.rival_variable {
        Some(RivalVariable::Empty(name)) => env.with_var(name, ""),
        _ => env,
    }
}

/// Stops the child when dropped, which happens when this process is interrupted or times out.
pub struct ChildGuard(pub Child);

impl Drop for ChildGuard {
    fn drop(&mut self) {
        let Some(id) = self.0.id() else {
            return;
        };
        // `Ok(None)` means that the child is still running.
        if !matches!(self.0.try_wait(), Ok(None)) {
            return;
        }

        // This lets the child roll back.
        ask_to_stop(id);
        let started_at = Instant::now();
        while started_at.elapsed() < GRACE_PERIOD {
            if !matches!(self.0.try_wait(), Ok(None)) {
                return;
            }
            std::thread::sleep(POLL_INTERVAL);
        }

        let _ = self.0.start_kill();
    }
}
