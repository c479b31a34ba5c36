//! The threads in which requests run.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use uuid::Uuid;

use super::CommandDispatch;
use super::execute;
use crate::error::Result;
use crate::output::terminal::Console;
use crate::session::fleet::STACK_SIZE;
use crate::session::launch::{Launch, StopSwitch};
use crate::store::ConnectionProgress;
use crate::store::operator::requests::ClaimedRequest;

/// How long requests get to commit or roll back after SIGTERM. Kubernetes waits 30 seconds.
const GRACE_PERIOD: Duration = Duration::from_secs(20);
const SHUTDOWN_POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Default)]
pub(super) struct RequestThreads {
    by_request: BTreeMap<Uuid, RequestThread>,
    /// A thread that is still starting would miss a signal.
    stop_switch: StopSwitch,
}

struct RequestThread {
    /// Returns a summary of the reply for the log.
    handle: JoinHandle<Result<String>>,
    role: String,
    /// Set once the thread has read the configuration.
    progress: Arc<OnceLock<ConnectionProgress>>,
}

#[derive(Default)]
pub(super) struct FinishedRequests {
    /// Whether a request could not even read the configuration, or log in.
    pub any_failed_to_start: bool,
}

impl RequestThread {
    fn is_finishing_repair(&self) -> bool {
        self.progress
            .get()
            .is_some_and(ConnectionProgress::is_stop_postponed)
    }
}

impl RequestThreads {
    pub fn len(&self) -> usize {
        self.by_request.len()
    }

    pub fn is_empty(&self) -> bool {
        self.by_request.is_empty()
    }

    pub fn ids(&self) -> Vec<Uuid> {
        self.by_request.keys().copied().collect()
    }

    /// Whether a request has received the signal to stop, and is finishing its repair first.
    pub fn is_finishing_repair(&self) -> bool {
        self.by_request
            .values()
            .any(RequestThread::is_finishing_repair)
    }

    /// Starts the thread of a request. A request that gets no reply, for whatever reason, is
    /// claimed again by a later poll.
    pub fn spawn<D: CommandDispatch>(
        &mut self,
        request: ClaimedRequest,
        runner: Uuid,
        launch: Launch,
        console: &mut Console,
    ) {
        let launch = Launch {
            stop_switch: Some(self.stop_switch.clone()),
            ..launch
        };
        let id = request.request_id;
        let role = request.database_role.clone();
        let layout = console.layout().clone();
        let progress = Arc::new(OnceLock::new());

        let shared_progress = Arc::clone(&progress);
        let run = move || {
            // What the command prints goes to a console of its own, for the reply.
            let mut console = Console::recording(layout, Vec::new());
            launch.run(&mut console, async |context| {
                shared_progress.get_or_init(|| context.store.progress());
                execute::answer::<D>(request, runner, context).await
            })
        };

        match thread::Builder::new().stack_size(STACK_SIZE).spawn(run) {
            Ok(handle) => {
                let thread = RequestThread {
                    handle,
                    role,
                    progress,
                };
                self.by_request.insert(id, thread);
            }
            Err(error) => console.warn(&format!("could not start request {id}: {error}")),
        }
    }

    pub fn log_finished(&mut self, console: &mut Console) -> FinishedRequests {
        let mut finished = FinishedRequests::default();
        for (id, thread) in self
            .by_request
            .extract_if(.., |_, thread| thread.handle.is_finished())
        {
            let result = thread.handle.join();
            let is_login_refused = matches!(&result, Ok(Err(error)) if error.is_login_refused());
            let summary = match result {
                Ok(Ok(summary)) => summary,
                Ok(Err(error)) => format!("not finished: {}", error.message_with_causes()),
                Err(_) => "panicked".to_owned(),
            };
            console.note(&format!("request {id} of role {}: {summary}", thread.role));
            finished.any_failed_to_start |= thread.progress.get().is_none() || is_login_refused;
        }
        finished
    }

    /// Stops the requests, and waits until only repairs that are being finished are left, or the
    /// grace period is over.
    pub fn stop(&mut self, console: &mut Console) {
        self.stop_switch.stop();
        let stopped_at = Instant::now();
        while !self
            .by_request
            .values()
            .all(RequestThread::is_finishing_repair)
            && stopped_at.elapsed() < GRACE_PERIOD
        {
            thread::sleep(SHUTDOWN_POLL_INTERVAL);
            self.log_finished(console);
        }
    }
}
