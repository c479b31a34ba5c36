//! Runs a command on one database: resolves the settings, builds the [`Context`], enforces the
//! timeouts and disconnects.

mod interruption;
mod signals;

pub use self::interruption::{hint_at_watch, hint_at_waves};
use std::cell::OnceCell;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::Value;

use self::interruption::{Interruption, run_interruptibly};
pub use self::signals::StopSwitch;
use crate::base::instant::Instant;
use crate::base::time_input::parse_time;
use crate::domain::redact::command_line::hide_passwords;
use crate::domain::redact::{Redactor, set_error_rules};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::flags::view_reason::ViewReasonArgs;
use crate::output::format::Redact;
use crate::output::terminal::Console;
use crate::session::context::{ChangeRoute, Context};
use crate::settings::{Env, Settings, resolve};
use crate::store::operator::lost_commit::CommitStatus;
use crate::store::{Store, StoreTimeouts, WaitEvent, cancel};

/// The longest time to wait for a member of a fleet to disconnect.
const FLEET_DISCONNECT_LIMIT: Duration = Duration::from_secs(1);

struct TimeLimits {
    /// The limit for the command itself, if any.
    work: Option<Duration>,
    disconnect: Duration,
}

/// The arguments, environment and time with which whizbang was started.
#[derive(Clone)]
pub struct Launch {
    pub globals: GlobalArgs,
    pub env: Env,
    pub argv: Vec<String>,
    pub clock: StartClock,
    /// The limit of `check -t`, which counts from startup and includes disconnecting.
    pub hard_limit: Option<Duration>,
    pub stop_switch: Option<StopSwitch>,
}

impl Launch {
    /// Runs `work` with a new [`Context`] on a new runtime, and blocks until it ends.
    pub fn run<T>(
        self,
        console: &mut Console,
        work: impl AsyncFnOnce(&mut Context<'_>) -> Result<T>,
    ) -> Result<T> {
        let settings = resolve(&self.globals.connection, &self.env)?;
        set_error_rules(settings.redactor());
        if settings.redacts_output.value {
            console.start_redacting(Arc::new(settings.redactor()));
        }
        console.warn_if_config_ignored(settings.config_file_error.as_deref());
        tracing::debug!("connect to {}", settings.target);
        for note in &settings.target.notes {
            tracing::debug!("{note}");
        }

        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(|error| {
                Error::new(ExitStatus::Failed, "could not start the runtime").because(error)
            })?;

        let mut store = Store::new(
            settings.target.clone(),
            store_timeouts(&settings),
            settings.schemas.value.clone(),
        );
        store.assume_attempt_limits(settings.max_attempts.value);
        let status_line = console.status_line();
        store.report_waits_to(move |event| match event {
            WaitEvent::Task(task) => {
                status_line.describe_wait(format!("waiting for the database to {task}"));
            }
            WaitEvent::End => status_line.end_wait(),
        });
        if settings.partial_view.value {
            store.accept_partial_view();
            console.warn("results are partial: row-level security may hide rows from this role");
        }

        let time_limits = self.time_limits(&settings);
        let argv = hide_passwords(&self.argv);
        let context = Context {
            console,
            settings,
            store,
            globals: self.globals,
            env: self.env,
            argv,
            clock_is_fixed: self.clock.is_fixed,
            prompted_reason: OnceCell::new(),
            view_reason: ViewReasonArgs::default(),
            session_facts: None,
            route: ChangeRoute::Direct,
        };

        let result = runtime.block_on(run_and_disconnect(
            context,
            work,
            time_limits,
            self.stop_switch,
        ));

        // A pending DNS lookup must not delay the exit.
        runtime.shutdown_background();
        result
    }

    /// Limits the run, including connecting and disconnecting, to `limit` from now.
    #[must_use]
    pub fn limited_to(mut self, limit: Duration) -> Self {
        self.clock.started_at = std::time::Instant::now();
        self.hard_limit = Some(limit);
        self
    }

    fn time_limits(&self, settings: &Settings) -> TimeLimits {
        let mut work = settings.timeout.as_ref().map(|timeout| timeout.value);
        let mut disconnect = settings.connect_timeout.value;
        if self.globals.connection.fleet.is_some() {
            // A server that hangs must not hold back the answers of the others.
            work.get_or_insert(disconnect.saturating_add(settings.statement_timeout.value));
            disconnect = disconnect.min(FLEET_DISCONNECT_LIMIT);
        }

        if let Some(limit) = self.hard_limit {
            // Reserve a tenth of the limit for disconnecting.
            disconnect = limit / 10;
            let remaining = (limit - disconnect).saturating_sub(self.clock.started_at.elapsed());
            work = Some(work.map_or(remaining, |work| work.min(remaining)));
        }
        TimeLimits { work, disconnect }
    }
}

impl Redact for Redactor {
    fn redact_text(&self, text: &str) -> String {
        Redactor::redact_text(self, text)
    }

    fn redact(&self, value: &mut Value) -> usize {
        Redactor::redact(self, value)
    }
}

async fn run_and_disconnect<T>(
    mut context: Context<'_>,
    work: impl AsyncFnOnce(&mut Context<'_>) -> Result<T>,
    time_limits: TimeLimits,
    stop_switch: Option<StopSwitch>,
) -> Result<T> {
    let connect_limit = context.store.timeouts().connect;
    let progress = context.store.progress();

    let work = async {
        match work(&mut context).await {
            Ok(value) => Ok(value),
            Err(error) => Err(context.store.blame_invalid_text(error).await),
        }
    };
    let result = run_interruptibly(Box::pin(work), time_limits.work, stop_switch, &progress).await;

    let mut commit = CommitStatus::Unknown;
    let disconnect = async {
        if result.as_ref().is_err_and(|stop| stop.is_committing) {
            commit = context.store.find_commit_status(Duration::ZERO).await;
        }
        match &result {
            Err(Interruption { backends, .. }) if !backends.is_empty() => {
                cancel(&progress, connect_limit, backends).await;
            }
            _ => context.store.close().await,
        }
    };
    // Only what needs a new connection can take this long.
    let _ = tokio::time::timeout(time_limits.disconnect, disconnect).await;

    result.unwrap_or_else(|interruption| Err(interruption.into_error(commit)))
}

fn store_timeouts(settings: &Settings) -> StoreTimeouts {
    StoreTimeouts {
        connect: settings.connect_timeout.value,
        statement: settings.statement_timeout.value,
        lock: settings.lock_timeout.value,
    }
}

/// The time at which the command began.
#[derive(Clone, Copy)]
pub struct StartClock {
    pub now: Instant,
    /// The start time on the monotonic clock.
    started_at: std::time::Instant,
    /// Whether `WHIZBANG_NOW` fixed the time, for reproducible output.
    is_fixed: bool,
}

impl StartClock {
    pub fn from_env(env: &Env) -> Result<Self> {
        let since_epoch = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        let now =
            Instant::from_unix_micros(i64::try_from(since_epoch.as_micros()).unwrap_or(i64::MAX));
        let started_at = std::time::Instant::now();

        let fixed = env
            .var("WHIZBANG_NOW")
            .map(|text| parse_time(text, now))
            .transpose()
            .map_err(|problem| Error::config(format!("WHIZBANG_NOW: {problem}")))?;
        Ok(Self {
            now: fixed.unwrap_or(now),
            started_at,
            is_fixed: fixed.is_some(),
        })
    }
}
