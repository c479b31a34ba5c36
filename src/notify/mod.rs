//! Posts a command's result to a webhook, for `--notify`.
//!
//! This runs after the command has printed its result and disconnected. Whatever goes wrong here is
//! only a warning, so it never changes that result or the exit code.

mod causes;
mod details;
mod message;
mod post;

use std::time::Duration;

use self::causes::CausePurpose;
use self::post::PostFailure;
use crate::domain::alert::{Alert, AlertEvent, AlertProblem, PostedAlerts};
use crate::domain::check::CheckState;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::launch::Launch;
use crate::settings::{Webhook, load_fleet_profiles, load_redactor};

/// The timeout for each connection to the database.
const DATABASE_TIMEOUT: Duration = Duration::from_secs(10);

/// Where to post a command's result, and how to avoid posting it twice.
pub struct NotifyOptions {
    /// The name of the configured webhook.
    pub webhook: String,
    /// The command whose result is posted, such as `check`.
    pub source: &'static str,
    /// Distinguishes this job from others on the same database. If `None`, every run posts.
    pub job: Option<String>,
}

/// Posts the result of a command, unless the job has already posted the same problems.
pub fn send(
    options: &NotifyOptions,
    result: &Result<Conclusion>,
    launch: &Launch,
    console: &mut Console,
) {
    let Some(mut alert) = alert_for(options, result, launch, console) else {
        return;
    };
    let mut notifier = Notifier {
        webhook: &options.webhook,
        launch,
        console,
        state_key: None,
    };

    let update = match &options.job {
        None => AlertUpdate::untracked(Some(AlertEvent::Report)),
        Some(job) => {
            let previous = match result {
                Err(error) if error.status() == ExitStatus::Unavailable => Err(Error::new(
                    ExitStatus::Unavailable,
                    "the database is unavailable",
                )),
                _ => notifier.load_state(options.source, job),
            };
            notifier.read_causes(&mut alert, CausePurpose::Compare);
            notifier.prepare_update(&mut alert, previous)
        }
    };
    notifier.deliver(alert, update);
}

/// Builds the alert for a command's result. Returns `None` if there is nothing to post, or if the
/// user stopped the command or is there to see its mistake.
fn alert_for(
    options: &NotifyOptions,
    result: &Result<Conclusion>,
    launch: &Launch,
    console: &Console,
) -> Option<Alert> {
    match result {
        Ok(conclusion) => conclusion.alert.as_deref().cloned(),
        Err(error) => match error.status() {
            ExitStatus::Interrupted | ExitStatus::Declined => None,
            // A job that used to work can become ambiguous, for example when a schema is added.
            ExitStatus::Usage if console.is_on_terminal() => None,
            _ => Some(failure_alert(options, error, launch)),
        },
    }
}

/// Builds the alert for a command that could not run.
fn failure_alert(options: &NotifyOptions, error: &Error, launch: &Launch) -> Alert {
    let flags = &launch.globals.connection;
    let profile = match flags.fleet {
        Some(_) => None,
        None => flags
            .profile
            .as_deref()
            .or(launch.env.var("WHIZBANG_PROFILE")),
    };
    let subject = flags.fleet.as_deref().or(profile);

    let command = command!("doctor").in_profile(profile).line();
    let problem = AlertProblem {
        key: Some("error".to_owned()),
        ..AlertProblem::new(
            CheckState::Unknown,
            error.message_with_causes(),
            Some(command),
        )
    };

    Alert {
        problems: vec![problem],
        ..Alert::new(options.source, subject.unwrap_or("the database").to_owned())
    }
}

/// What to post, given what the job has posted before.
struct AlertUpdate {
    /// The event to post, or `None` if nothing has changed since the last post.
    event: Option<AlertEvent>,
    previous: PostedAlerts,
}

impl AlertUpdate {
    /// An update for a run that keeps no state.
    fn untracked(event: Option<AlertEvent>) -> Self {
        Self {
            event,
            previous: PostedAlerts::default(),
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

        let (key, posted) = self.with_connection(async |context| {
            let schemas = context.settings.schemas.value.key();
            let key = format!("{webhook} {source} {job} {fleet} {schemas}");
            let posted = context.store.load_notification_state(&key).await?;
            Ok((key, posted))
        })?;
        self.state_key = Some(key);
        Ok(posted)
    }

    fn save_state(&mut self, posted: &PostedAlerts) {
        let Some(key) = &self.state_key else { return };
        let result = self.with_connection(async |context| {
            context.store.save_notification_state(key, posted).await
        });
        if let Err(error) = result {
            self.console.warn(&format!(
                "the next run may post again, because this post can't be recorded: {}",
                error.message_with_causes()
            ));
        }
    }

    /// Determines what is new since the last post. If that post is unknown, every problem counts as
    /// new, and a note in the alert explains why.
    fn prepare_update(&mut self, alert: &mut Alert, previous: Result<PostedAlerts>) -> AlertUpdate {
        match previous {
            Ok(previous) => {
                previous.mark_new_causes(alert);
                AlertUpdate {
                    event: previous.event_for(alert),
                    previous,
                }
            }
            Err(error) => {
                let webhook = self.webhook;
                let cause = error.message_with_causes();
                self.console.warn(&format!(
                    "problems are posted to {webhook} on every run, because whizbang can't record \
                     what it sent: {cause}"
                ));
                alert.notes.push(format!(
                    "This is posted on every run, because whizbang can't record that it was sent: \
                     {cause}"
                ));

                AlertUpdate::untracked(PostedAlerts::default().event_for(alert))
            }
        }
    }

    /// Posts the alert if there is an event, and saves the new state.
    fn deliver(&mut self, mut alert: Alert, update: AlertUpdate) {
        let AlertUpdate { event, previous } = update;
        let webhook = self.webhook;

        let next = match event.map(|event| self.post(&mut alert, event, &previous)) {
            None => {
                self.validate_webhook();
                previous.after(&alert, event)
            }
            Some(Ok(())) => {
                self.console.note(&format!("posted to {webhook}"));
                previous.after(&alert, event)
            }
            Some(Err(PostFailure { error, not_before })) => {
                let cause = error.message_with_causes();
                self.console
                    .warn(&format!("could not post to {webhook}: {cause}"));
                // The next run still sees the old state, so it tries again.
                PostedAlerts {
                    not_before,
                    ..previous.clone()
                }
            }
        };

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
                error.message_with_causes()
            ));
        }
    }

    fn post(
        &mut self,
        alert: &mut Alert,
        event: AlertEvent,
        previous: &PostedAlerts,
    ) -> Result<(), PostFailure> {
        let env = &self.launch.env;
        let webhook = Webhook::load(self.webhook, env)?;

        self.add_details(alert, previous);
        alert.redact(&load_redactor(env).unwrap_or_default());

        let endpoint = webhook.resolve_endpoint(env)?;
        let body = message::render_body(webhook.format(), alert, event);
        let policy = post::RetryPolicy::for_alert(alert, event);
        post::post(&endpoint, &body, previous.not_before, policy)
    }

    /// Runs `work` on a new connection. For a fleet, this connects to the first profile, whose
    /// database holds the fleet's state.
    fn with_connection<T>(
        &self,
        work: impl AsyncFnOnce(&mut Context<'_>) -> Result<T>,
    ) -> Result<T> {
        self.with_profile(None, work)
    }

    /// Runs `work` on a new connection to one member of a fleet, or to the only database.
    fn with_profile<T>(
        &self,
        member: Option<&str>,
        work: impl AsyncFnOnce(&mut Context<'_>) -> Result<T>,
    ) -> Result<T> {
        let mut launch = Launch {
            hard_limit: None,
            ..self.launch.clone()
        };
        let flags = &mut launch.globals.connection;
        flags.timeout = Some(DATABASE_TIMEOUT);
        if let Some(fleet) = flags.fleet.take() {
            flags.profile = match member {
                Some(member) => Some(member.to_owned()),
                None => load_fleet_profiles(&fleet, &launch.env)?.into_iter().next(),
            };
        }

        // The command has already printed the warnings about the connection.
        let mut silent_console = Console::recording(self.console.layout().clone(), Vec::new());
        launch.run(&mut silent_console, work)
    }
}
