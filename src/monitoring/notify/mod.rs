//! Posts a command's result to a webhook, for `--notify`.
//!
//! This runs after the command has printed its result and disconnected. Whatever goes wrong here is
//! a warning, and changes only an exit code of 0.

mod causes;
mod details;
mod history;
mod message;
mod post;

use std::time::Duration;

use self::causes::CausePurpose;
use self::post::PostFailure;
use crate::domain::alert::{Alert, AlertEvent, AlertHistory, PostDecision, decide};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::launch::{Launch, StartClock};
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

/// Posts the result of a command, unless the job has already posted the same problems. Returns
/// false if a post failed, or if the webhook's configuration would make it fail.
pub fn send(
    options: &NotifyOptions,
    result: &Result<Conclusion>,
    launch: &Launch,
    console: &mut Console,
) -> bool {
    let Some(alert) = alert_for(options, result, launch, console) else {
        return true;
    };
    let mut notifier = Notifier {
        webhook: &options.webhook,
        launch,
        console,
    };

    match &options.job {
        None => notifier.post_report(alert),
        Some(job) => {
            let status = result.as_ref().err().map(Error::status);
            let is_database_down = status == Some(ExitStatus::Unavailable);
            notifier.post_news(
                alert,
                &format!("{} {job}", options.source),
                is_database_down,
            )
        }
    }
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

    let alert = Alert::new(options.source, subject.unwrap_or("the database").to_owned());
    alert.with_failure(error, profile)
}

struct Notifier<'n> {
    webhook: &'n str,
    launch: &'n Launch,
    console: &'n mut Console,
}

impl Notifier<'_> {
    fn post_report(&mut self, mut alert: Alert) -> bool {
        self.add_details(&mut alert);
        self.redact(&mut alert);
        self.post(&alert, AlertEvent::Report, None).is_ok()
    }

    /// Posts what the job's history says is news, and saves the new history.
    fn post_news(&mut self, mut alert: Alert, job: &str, is_database_down: bool) -> bool {
        self.read_causes(&mut alert, CausePurpose::Compare);
        let (history, copies) = match self.load_history(job, is_database_down) {
            Ok((history, copies)) => (history, Some(copies)),
            Err(error) => {
                self.explain_missing_history(&mut alert, &error);
                (AlertHistory::default(), None)
            }
        };
        self.look_for_retries(&mut alert, &history);

        let mut decision = self.decide(&history, alert.clone());
        if decision.event.is_some() {
            // The details may have further causes, which the history has to record.
            self.add_details(&mut alert);
            decision = self.decide(&history, alert);
        }

        let (next, is_delivered) = self.carry_out(decision);
        if let Some(copies) = copies
            && let Err(error) = self.save_history(copies, &next)
        {
            self.console.warn(&format!(
                "the next run may post again, because this one can't be recorded: {}",
                error.message_with_causes()
            ));
        }
        is_delivered
    }

    fn explain_missing_history(&mut self, alert: &mut Alert, error: &Error) {
        let webhook = self.webhook;
        let cause = error.message_with_causes();
        self.console.warn(&format!(
            "problems are posted to {webhook} on every run, because whizbang can't record what it \
             sent: {cause}"
        ));
        alert.notes.push(format!(
            "This is posted on every run, because whizbang can't record that it was sent: {cause}"
        ));
    }

    fn decide(&self, history: &AlertHistory, mut alert: Alert) -> PostDecision {
        // The history keeps some of the texts.
        self.redact(&mut alert);
        // A runbook may have started long ago.
        let clock = StartClock::from_env(&self.launch.env).unwrap_or(self.launch.clock);
        decide(history, &alert, clock.now)
    }

    fn redact(&self, alert: &mut Alert) {
        alert.redact(&load_redactor(&self.launch.env).unwrap_or_default());
    }

    /// Posts the alert if there is an event, and returns the history to save, and whether
    /// the webhook works.
    fn carry_out(&mut self, decision: PostDecision) -> (AlertHistory, bool) {
        let Some(event) = decision.event else {
            return (decision.history, self.validate_webhook());
        };

        let mut history_if_unsent = decision.history_if_unsent;
        match self.post(&decision.alert, event, history_if_unsent.not_before) {
            Ok(()) => (decision.history, true),
            Err(failure) => {
                history_if_unsent.not_before = failure.not_before;
                (history_if_unsent, false)
            }
        }
    }

    /// Checks the configuration even if there is nothing to post, so that a typo shows up before an
    /// outage does.
    fn validate_webhook(&mut self) -> bool {
        let loaded = Webhook::load(self.webhook, &self.launch.env);
        if let Err(error) = &loaded {
            self.console.warn(&format!(
                "problems could not be posted to {}: {}",
                self.webhook,
                error.message_with_causes()
            ));
        }
        loaded.is_ok()
    }

    /// Posts the alert, and says on the console whether that worked.
    fn post(
        &mut self,
        alert: &Alert,
        event: AlertEvent,
        not_before: Option<i64>,
    ) -> Result<(), PostFailure> {
        let env = &self.launch.env;
        let name = self.webhook;
        let send = || {
            let webhook = Webhook::load(name, env)?;
            let endpoint = webhook.resolve_endpoint(env)?;
            let body = message::render_body(webhook.format(), alert, event);
            let policy = post::RetryPolicy::for_alert(alert, event);
            post::post(&endpoint, env, &body, not_before, policy)
        };

        let result = send();
        match &result {
            Ok(()) => self.console.note(&format!("posted to {name}")),
            Err(failure) => {
                let cause = failure.error.message_with_causes();
                self.console
                    .warn(&format!("could not post to {name}: {cause}"));
            }
        }
        result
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
