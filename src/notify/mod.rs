//! `--notify`: posts a command's result to a webhook.
//!
//! This runs after the command has printed its result and disconnected. Whatever goes wrong here is
//! only a warning, so it never changes that result or the exit code.

mod message;
mod post;

use std::time::Duration;

use self::post::PostFailure;
use crate::base::time_window::TimeWindow;
use crate::domain::alert::{Alert, AlertEvent, AlertProblem, PostedAlerts};
use crate::domain::check::CheckState;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::launch::Launch;
use crate::settings::{Webhook, configured_redactor, fleet_profiles};
use crate::store::service::health::incident;

/// The timeout for each connection to the database.
const DATABASE_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for counting the affected tenants, which the message can do without.
const TENANTS_TIMEOUT: Duration = Duration::from_secs(2);
const TENANTS_PERIOD: Duration = Duration::from_secs(24 * 3600);
const MAX_TENANTS: i64 = 20;

/// A command's `--notify`.
pub struct NotifyOptions {
    pub webhook: String,
    pub source: &'static str,
    /// Distinguishes this job from others on the same database. Without one, every run posts.
    pub job: Option<String>,
}

/// Posts the result of a command, unless the job has already posted the same problems.
pub fn send(
    request: &NotifyOptions,
    result: &Result<Conclusion>,
    launch: &Launch,
    console: &mut Console,
) {
    let Some(mut alert) = alert_for(request, result, launch) else {
        return;
    };
    let mut notifier = Notifier {
        webhook: &request.webhook,
        launch,
        console,
        state_key: None,
    };

    let update = match &request.job {
        None => AlertUpdate::untracked(Some(AlertEvent::Report)),
        Some(job) => {
            let previous = match result {
                Err(error) if error.status() == ExitStatus::Unavailable => Err(Error::new(
                    ExitStatus::Unavailable,
                    "the database is unavailable",
                )),
                _ => notifier.load_state(request.source, job),
            };
            notifier.compare(&mut alert, previous)
        }
    };
    notifier.deliver(alert, update);
}

/// `None` if there is nothing to post, or if the command was misused or stopped by the user.
fn alert_for(
    request: &NotifyOptions,
    result: &Result<Conclusion>,
    launch: &Launch,
) -> Option<Alert> {
    match result {
        Ok(conclusion) => conclusion.alert.as_deref().cloned(),
        Err(error) => match error.status() {
            ExitStatus::Usage | ExitStatus::Interrupted | ExitStatus::Declined => None,
            _ => Some(failure_alert(request, error, launch)),
        },
    }
}

/// The alert for a command that could not run.
fn failure_alert(request: &NotifyOptions, error: &Error, launch: &Launch) -> Alert {
    let flags = &launch.globals.connection;
    let subject = flags
        .fleet
        .as_deref()
        .or(flags.profile.as_deref())
        .or(launch.env.var("WHIZBANG_PROFILE"));

    let problem = AlertProblem {
        key: Some("error".to_owned()),
        state: CheckState::Unknown,
        count: 0,
        text: error.with_causes(),
        command: Some(command!("doctor").line()),
    };

    Alert {
        problems: vec![problem],
        ..Alert::new(request.source, subject.unwrap_or("the database").to_owned())
    }
}

/// What to post, and how that changes the record of what the job has posted.
struct AlertUpdate {
    /// `None` if there is no news.
    event: Option<AlertEvent>,
    previous: PostedAlerts,
    next: PostedAlerts,
}

impl AlertUpdate {
    /// An update for a run that keeps no state.
    fn untracked(event: Option<AlertEvent>) -> Self {
        Self {
            event,
            previous: PostedAlerts::default(),
            next: PostedAlerts::default(),
        }
    }
}

struct Notifier<'n> {
    webhook: &'n str,
    launch: &'n Launch,
    console: &'n mut Console,
    /// The key of the stored state, once that has been read.
    state_key: Option<String>,
}

impl Notifier<'_> {
    fn load_state(&mut self, source: &str, job: &str) -> Result<PostedAlerts> {
        let webhook = self.webhook;
        let flags = &self.launch.globals.connection;
        let fleet = flags.fleet.as_deref().unwrap_or_default();

        let (key, posted) = self.on_database(async |context| {
            let schemas = context.settings.schemas.value.key();
            let key = format!("{webhook} {source} {job} {fleet} {schemas}");
            let posted = context.store.notification_state(&key, None).await?;
            Ok((key, posted))
        })?;
        self.state_key = Some(key);
        Ok(posted)
    }

    fn save_state(&mut self, posted: &PostedAlerts) {
        let Some(key) = &self.state_key else { return };
        let saved = self
            .on_database(async |context| context.store.notification_state(key, Some(posted)).await);
        if let Err(error) = saved {
            self.console.warn(&format!(
                "the next run may post again, because this post can't be recorded: {}",
                error.with_causes()
            ));
        }
    }

    /// Works out what is new since the last post. If that post is unknown, every problem is new,
    /// and the alert says why.
    fn compare(&mut self, alert: &mut Alert, previous: Result<PostedAlerts>) -> AlertUpdate {
        match previous {
            Ok(previous) => {
                let (event, next) = alert.compare_with(&previous);
                AlertUpdate {
                    event,
                    previous,
                    next,
                }
            }
            Err(error) => {
                let webhook = self.webhook;
                let cause = error.with_causes();
                self.console.warn(&format!(
                    "problems are posted to {webhook} on every run, because whizbang can't record \
                     what it sent: {cause}"
                ));
                alert.notes.push(format!(
                    "This is posted on every run, because whizbang can't record that it was sent: \
                     {cause}"
                ));

                let (event, _) = alert.compare_with(&PostedAlerts::default());
                AlertUpdate::untracked(event)
            }
        }
    }

    /// Posts the alert if there is news, and stores the new state.
    fn deliver(&mut self, alert: Alert, update: AlertUpdate) {
        let AlertUpdate {
            event,
            previous,
            mut next,
        } = update;
        let webhook = self.webhook;

        match event {
            None => self.validate_webhook(),
            Some(event) => match self.post(alert, event, &previous) {
                Ok(()) => self.console.note(&format!("posted to {webhook}")),
                Err(PostFailure { error, not_before }) => {
                    let cause = error.with_causes();
                    self.console
                        .warn(&format!("could not post to {webhook}: {cause}"));
                    // The next run still sees the old state, so it tries again.
                    next = PostedAlerts {
                        not_before,
                        ..previous.clone()
                    };
                }
            },
        }

        if next != previous {
            self.save_state(&next);
        }
    }

    /// Checks the configuration even if there is nothing to post, so that a typo shows up before an
    /// outage does.
    fn validate_webhook(&mut self) {
        if let Err(error) = Webhook::load(self.webhook, &self.launch.env) {
            self.console.warn(&format!(
                "problems could not be posted to {}: {}",
                self.webhook,
                error.with_causes()
            ));
        }
    }

    fn post(
        &self,
        mut alert: Alert,
        event: AlertEvent,
        previous: &PostedAlerts,
    ) -> Result<(), PostFailure> {
        let env = &self.launch.env;
        let webhook = Webhook::load(self.webhook, env)?;

        let about_dead_letters = alert
            .problems
            .iter()
            .flat_map(|problem| &problem.key)
            .any(|key| key.ends_with("dead-letters"));
        if about_dead_letters
            && alert.source == "check"
            && self.launch.globals.connection.fleet.is_none()
        {
            alert.tenants = self.on_database(tenants).unwrap_or_default();
        }

        alert.redact(&configured_redactor(env).unwrap_or_default());

        let url = webhook.url(env)?;
        let body = message::body(webhook.format(), &alert, event);
        post::post(&url, &body, previous.not_before)
    }

    /// Connects again. A fleet keeps its state in the database of its first profile.
    fn on_database<T>(&self, work: impl AsyncFnOnce(&mut Context<'_>) -> Result<T>) -> Result<T> {
        let mut launch = Launch {
            hard_limit: None,
            ..self.launch.clone()
        };
        let flags = &mut launch.globals.connection;
        flags.timeout = Some(DATABASE_TIMEOUT);
        if let Some(fleet) = flags.fleet.take() {
            flags.profile = fleet_profiles(&fleet, &launch.env)?.into_iter().next();
        }

        // The command has already printed the warnings about the connection.
        let mut silent = Console::recording(self.console.layout().clone(), Vec::new());
        launch.run(&mut silent, work)
    }
}

/// The tenants with the most recent dead letters.
async fn tenants(context: &mut Context<'_>) -> Result<Vec<(String, i64)>> {
    context.store.limit_statements(TENANTS_TIMEOUT);
    let found = context
        .store
        .read_each(async |tx| {
            match TimeWindow::new(tx.now().saturating_sub(TENANTS_PERIOD), tx.now()) {
                Some(window) => incident::affected(tx, &window, MAX_TENANTS).await,
                None => Ok(Vec::new()),
            }
        })
        .await?;

    Ok(found
        .into_iter()
        .flatten()
        .filter(|row| row.customer.is_none())
        .filter_map(|row| Some((row.tenant?, row.not_recovered)))
        .collect())
}
