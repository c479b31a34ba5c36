//! Polls for requests, and keeps the runner's heartbeat going until its last repair has finished.

use std::time::{Duration, Instant};

use uuid::Uuid;

use super::CommandDispatch;
use super::configuration::{ConfigurationWatch, RETRY_INTERVAL};
use super::execute::adopted_environment;
use super::threads::RequestThreads;
use crate::commands::runner::RunnerArgs;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::session::launch::Launch;
use crate::settings;
use crate::store::operator::requests::{self, ClaimedRequest, RunnerRegistration};

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a runner counts as alive after a heartbeat. `Store::poll_requests` hands its requests
/// to other runners after the same time.
const HEARTBEAT_LIFETIME: Duration = Duration::from_secs(10);
pub(super) const RECONNECT_DELAY: Duration = Duration::from_secs(2);
const CLEANUP_INTERVAL: Duration = Duration::from_secs(3600);
const MAX_CONCURRENT_REQUESTS: usize = 8;

pub(super) struct Runner {
    registration: RunnerRegistration,
    launch: Launch,
    /// Whether to exit once no request is left.
    runs_once: bool,
    threads: RequestThreads,
    configuration: ConfigurationWatch,
}

impl Runner {
    /// Sends the first heartbeat without claiming a request. This also checks the schema and
    /// grants.
    pub async fn register(
        args: &RunnerArgs,
        mut launch: Launch,
        context: &mut Context<'_>,
    ) -> Result<Self> {
        ConfigurationWatch::validate(&context.settings)?;
        let service = context
            .store
            .read(async |tx| {
                // It would otherwise end requests that can run after the migration.
                tx.capabilities().require_current_audit_log()?;
                Ok(tx.capabilities().service.clone())
            })
            .await?;

        let lifetime = if args.once {
            args.interval.saturating_add(HEARTBEAT_LIFETIME)
        } else {
            HEARTBEAT_LIFETIME
        };
        launch.globals.connection.schemas = vec![service.clone()];
        let runner = Self {
            registration: RunnerRegistration {
                id: Uuid::now_v7(),
                service,
                host: context.actor()?.host,
                environment: context.settings.environment_name(),
                lifetime,
                problem: None,
            },
            runs_once: args.once,
            threads: RequestThreads::default(),
            configuration: ConfigurationWatch::new(&launch.env),
            launch,
        };

        runner.poll(context, 0).await.map_err(with_grants_hint)?;
        context.console.show_times();
        runner.announce(context).await?;
        Ok(runner)
    }

    async fn announce(&self, context: &mut Context<'_>) -> Result<()> {
        let runners = context
            .store
            .read(async |tx| requests::fetch_runner_summary(tx).await)
            .await?;

        let mut environment = self.registration.environment.clone();
        if let Some(adopted) = adopted_environment(&context.settings, &runners) {
            context.console.warn(&format!(
                "another runner of this service has the environment {adopted}, so this one uses \
                 it too; set it in the profile"
            ));
            environment = Some(adopted);
        }

        if !self.runs_once {
            context.console.note(&format!(
                "waiting for requests for {} on {} (environment: {})",
                self.registration.service,
                context.settings.target,
                environment.as_deref().unwrap_or("none")
            ));
        }
        Ok(())
    }

    /// Starts requests until interrupted or, with `--once`, until none are left.
    pub async fn serve<D: CommandDispatch>(&mut self, context: &mut Context<'_>) -> Result<()> {
        let mut last_cleanup_at: Option<Instant> = None;
        let mut is_failing = false;

        loop {
            self.check_on_threads(context).await;

            let claimed = match self.claim(context).await {
                Ok(claimed) => claimed,
                Err(error) if self.is_done() => return Err(error),
                Err(error) => {
                    if !is_failing {
                        let cause = error.message_with_causes();
                        context.console.warn(&format!("{cause}; retrying"));
                        is_failing = true;
                    }

                    self.prepare_reconnect(context, &error).await;
                    continue;
                }
            };
            if is_failing {
                context.console.note("polling works again");
                is_failing = false;
            }

            for request in claimed {
                let launch = self.launch.clone();
                let runner = self.registration.id;
                self.threads
                    .spawn::<D>(request, runner, launch, context.console);
            }

            if last_cleanup_at.is_none_or(|time| time.elapsed() > CLEANUP_INTERVAL) {
                let service = &self.registration.service;
                if context.store.forget_old_requests(service).await.is_ok() {
                    last_cleanup_at = Some(Instant::now());
                }
            }

            if self.is_done() {
                return match &self.registration.problem {
                    Some(problem) => Err(Error::config(problem)),
                    None => Ok(()),
                };
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn prepare_reconnect(&self, context: &mut Context<'_>, error: &Error) {
        // After a failover, the primary is another of the configured servers.
        context.store.forget_connection();
        if !error.is_login_refused() {
            return tokio::time::sleep(RECONNECT_DELAY).await;
        }

        // Reading the credentials may run a command, so it isn't repeated as often.
        let launch = &self.launch;
        match settings::resolve(&launch.globals.connection, &launch.env) {
            Ok(settings) => context.store.switch_target(settings.target),
            Err(error) => tracing::debug!("{}", error.message_with_causes()),
        }
        if context
            .store
            .read_without_service(async |_| Ok(()))
            .await
            .is_err()
        {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    fn is_done(&self) -> bool {
        self.runs_once && self.threads.is_empty()
    }

    /// Logs the requests that have ended, and finds out whether new ones could run.
    async fn check_on_threads(&mut self, context: &mut Context<'_>) {
        let Context { console, store, .. } = context;
        if self.threads.log_finished(console).any_failed_to_start {
            self.configuration.invalidate();
        }

        let problem = self.configuration.find_problem(&self.launch, store).await;
        if problem != self.registration.problem {
            match &problem {
                Some(problem) => console.warn(&format!("accepting no requests: {problem}")),
                None => console.note("accepting requests again"),
            }
            self.registration.problem = problem;
        }
    }

    async fn claim(&self, context: &mut Context<'_>) -> Result<Vec<ClaimedRequest>> {
        if self.registration.problem.is_some() {
            self.hand_back(context).await?;
            return Ok(Vec::new());
        }

        let capacity = MAX_CONCURRENT_REQUESTS.saturating_sub(self.threads.len());
        self.poll(context, capacity).await
    }

    async fn poll(
        &self,
        context: &mut Context<'_>,
        capacity: usize,
    ) -> Result<Vec<ClaimedRequest>> {
        context
            .store
            .poll_requests(&self.registration, self.threads.ids(), capacity)
            .await
    }

    /// Renews the heartbeat, and leaves the requests that have no thread to other runners.
    async fn hand_back(&self, context: &mut Context<'_>) -> Result<()> {
        self.poll(context, 0).await?;
        context
            .store
            .hand_back_requests(self.registration.id, self.threads.ids())
            .await
    }

    /// Waits for the threads of the requests, and then signs off, so that another runner takes
    /// over what they left unfinished.
    pub fn shut_down(mut self, console: &mut Console) {
        self.threads.stop(console);
        if self.threads.is_finishing_repair() {
            console.note("stopping once the repairs in progress have finished");
        }

        // Their own timeouts bound the repairs, so a further signal only restarts the heartbeat.
        // If that can't be sent, their locks still keep other runners out.
        while self.threads.is_finishing_repair() {
            let heartbeat = self.launch.clone().run(console, async |context| {
                self.outlive_repairs(context).await;
                Ok(())
            });
            if heartbeat.is_err() {
                std::thread::sleep(POLL_INTERVAL);
                self.threads.log_finished(console);
            }
        }

        // A runner from cron is expected back at its next run.
        if !self.runs_once {
            // If this fails, the heartbeat expires a few seconds later.
            let id = self.registration.id;
            let _ = self
                .launch
                .limited_to(RECONNECT_DELAY)
                .run(console, async |context| {
                    context.store.retire_runner(id).await
                });
        }
    }

    /// Stays alive while a repair runs, so that its requester keeps waiting.
    async fn outlive_repairs(&mut self, context: &mut Context<'_>) {
        self.registration.problem = Some("it is shutting down".to_owned());

        while self.threads.is_finishing_repair() {
            if self.hand_back(context).await.is_err() {
                context.store.forget_connection();
            }
            tokio::time::sleep(POLL_INTERVAL).await;
            self.threads.log_finished(context.console);
        }
    }
}

fn with_grants_hint(error: Error) -> Error {
    if error.status() != ExitStatus::Forbidden {
        return error;
    }

    Error::new(error.status(), error.message_with_causes()).hint(format!(
        "use a role with the grants from {}",
        command!("migrate grants --role NAME --runner")
    ))
}
