//! `--notify`: posts a command's result to a webhook.
//!
//! This runs after the command has printed its result and disconnected. Whatever goes wrong here is
//! only a warning, so it never changes that result or the exit code.

mod message;
mod post;

use std::time::Duration;

use self::post::Failure;
use crate::base::time_window::Window;
use crate::domain::alert::{Alert, Event, Posted, Problem};
use crate::domain::check::State;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::launch::Launch;
use crate::settings::{Webhook, configured_redactor, fleet_profiles};
use crate::store::service::health::incident;

/// The timeout for each visit to the database.
const DATABASE_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for counting the affected tenants, which the message can do without.
const TENANTS_TIMEOUT: Duration = Duration::from_secs(2);
const TENANTS_PERIOD: Duration = Duration::from_secs(24 * 3600);
const TENANTS: i64 = 20;

/// A command's `--notify`.
pub struct Request {
    pub webhook: String,
    pub source: &'static str,
    /// Tells this job from others on the same database. Without one, every run posts.
    pub job: Option<String>,
}

pub fn send(
    request: &Request,
    result: &Result<Conclusion>,
    launch: &Launch,
    console: &mut Console,
) {
    let mut alert = match result {
        Ok(Conclusion {
            alert: Some(alert), ..
        }) => Alert::clone(alert),
        Ok(_) => return,
        Err(error)
            if matches!(
                error.status(),
                ExitStatus::Usage | ExitStatus::Interrupted | ExitStatus::Declined
            ) =>
        {
            return;
        }
        Err(error) => failed(request, error, launch),
    };

    let name = &request.webhook;
    let is_down = result
        .as_ref()
        .is_err_and(|error| error.status() == ExitStatus::Unavailable);
    let mut notifier = Notifier {
        launch,
        console,
        job: None,
    };
    let before = match &request.job {
        None => None,
        Some(_) if is_down => Some(Err(Error::new(
            ExitStatus::Unavailable,
            "the database is unavailable",
        ))),
        Some(job) => Some(notifier.recall(format!("{name} {} {job}", request.source))),
    };

    let (event, before, after) = match before {
        None => (Some(Event::Report), Posted::default(), Posted::default()),
        Some(Ok(before)) => {
            let (event, after) = alert.news(&before);
            (event, before, after)
        }
        Some(Err(error)) => {
            let why = error.with_causes();
            notifier.console.warn(&format!(
                "problems are posted to {name} on every run, because whizbang can't record what it \
                 sent: {why}"
            ));
            alert.notes.push(format!(
                "This is posted on every run, because whizbang can't record that it was sent: {why}"
            ));

            (
                alert.news(&Posted::default()).0,
                Posted::default(),
                Posted::default(),
            )
        }
    };

    let remembered = match event.map(|event| notifier.post(name, alert, event, &before)) {
        None => {
            // Don't wait for an outage to reveal a typo.
            if let Err(error) = Webhook::named(name, &launch.env) {
                notifier.console.warn(&format!(
                    "problems could not be posted to {name}: {}",
                    error.with_causes()
                ));
            }
            after
        }
        Some(Ok(())) => {
            notifier.console.note(&format!("posted to {name}"));
            after
        }
        Some(Err(Failure { error, not_before })) => {
            notifier.console.warn(&format!(
                "could not post to {name}: {}",
                error.with_causes()
            ));

            // The next run still sees the old state, so it tries again.
            Posted {
                not_before,
                ..before.clone()
            }
        }
    };
    if remembered != before {
        notifier.remember(&remembered);
    }
}

/// The alert for a command that could not run.
fn failed(request: &Request, error: &Error, launch: &Launch) -> Alert {
    let flags = &launch.globals.connection;
    let subject = flags
        .fleet
        .as_deref()
        .or(flags.profile.as_deref())
        .or(launch.env.var("WHIZBANG_PROFILE"));

    let problem = Problem {
        key: Some("error".to_owned()),
        state: State::Unknown,
        count: 0,
        text: error.with_causes(),
        command: Some(command!("doctor").line()),
    };

    Alert {
        problems: vec![problem],
        ..Alert::new(request.source, subject.unwrap_or("the database").to_owned())
    }
}

struct Notifier<'n> {
    launch: &'n Launch,
    console: &'n mut Console,
    /// The key of the stored state, once that has been read.
    job: Option<String>,
}

impl Notifier<'_> {
    fn recall(&mut self, job: String) -> Result<Posted> {
        let fleet = self
            .launch
            .globals
            .connection
            .fleet
            .as_deref()
            .unwrap_or_default();

        let (job, posted) = self.on_database(async |context| {
            let job = format!("{job} {fleet} {}", context.settings.schemas.value.key());
            let posted = context.store.notification_state(&job, None).await?;
            Ok((job, posted))
        })?;
        self.job = Some(job);
        Ok(posted)
    }

    fn remember(&mut self, posted: &Posted) {
        let Some(job) = &self.job else { return };
        if let Err(error) = self
            .on_database(async |context| context.store.notification_state(job, Some(posted)).await)
        {
            self.console.warn(&format!(
                "the next run may post again, because this post can't be recorded: {}",
                error.with_causes()
            ));
        }
    }

    fn post(
        &self,
        name: &str,
        mut alert: Alert,
        event: Event,
        before: &Posted,
    ) -> Result<(), Failure> {
        let env = &self.launch.env;
        let webhook = Webhook::named(name, env)?;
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
        post::post(
            &webhook.url(env)?,
            &message::body(webhook.format(), &alert, event),
            before.not_before,
        )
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
        launch.run(
            &mut Console::recording(self.console.layout().clone(), Vec::new()),
            work,
        )
    }
}

/// The tenants with the most recent dead letters.
async fn tenants(context: &mut Context<'_>) -> Result<Vec<(String, i64)>> {
    context.store.limit_statements(TENANTS_TIMEOUT);
    let found = context.store.read_each(async |tx| {
        match Window::new(tx.now().saturating_sub(TENANTS_PERIOD), tx.now()) {
            Some(window) => incident::affected(tx, &window, TENANTS).await,
            None => Ok(Vec::new()),
        }
    });

    let rows = found
        .await?
        .into_iter()
        .flatten()
        .filter(|row| row.customer.is_none());

    Ok(rows
        .filter_map(|row| Some((row.tenant?, row.not_recovered)))
        .collect())
}
