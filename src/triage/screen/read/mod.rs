//! Loads the screen's values in the background, one task at a time and on one connection.

pub mod access;
mod change;
mod facts;
mod lists;
mod previews;

use std::rc::Rc;
use std::time::{Duration, Instant};

use futures_util::future::LocalBoxFuture;
use uuid::Uuid;

use super::model::access::RoleAccess;
use super::model::change::RecordStatus;
use super::model::facts::SelectionFacts;
use super::model::item::{ItemList, ListSource};
use super::model::job::JobId;
use super::model::selection::{Selection, SelectionKey};
use crate::invocation::short_ids::IdAbbreviations;
use crate::monitoring::health::CheckOptions;
use crate::output::format::Layout;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::Store;
use crate::triage::sample::Sample;

pub enum ReadTask {
    Sample,
    List(ListSource),
    Facts(Box<Selection>),
    /// The record of a job's operation.
    Change(JobId, Uuid),
    Access,
}

/// The result of the [`ReadTask`] with the same name. An error is a message, or `None` if the
/// screen can do without the value.
pub enum ReadResult {
    Sample(Result<Rc<Sample>, String>),
    List(ListSource, Result<ItemList, String>),
    Facts(SelectionKey, Box<SelectionFacts>),
    Change(JobId, Option<RecordStatus>),
    Access(Option<RoleAccess>),
}

pub struct CompletedRead {
    pub result: ReadResult,
    pub elapsed: Duration,
}

/// Owns the connection, and lends it to the running task. Exactly one field is `Some`.
pub struct BackgroundReader<'c> {
    idle: Option<TriageReader<'c>>,
    busy: Option<LocalBoxFuture<'c, (TriageReader<'c>, CompletedRead)>>,
}

impl<'c> BackgroundReader<'c> {
    /// Creates an idle reader. `context` needs a console of its own, whose output is discarded.
    pub fn new(context: Context<'c>, options: CheckOptions, first_sample: Rc<Sample>) -> Self {
        let reader = TriageReader {
            layout: context.console.layout().clone(),
            context,
            options,
            last_sample: first_sample,
        };
        Self {
            idle: Some(reader),
            busy: None,
        }
    }

    /// Returns the connection, or `None` if a task is still using it.
    pub fn into_store(self) -> Option<Store> {
        self.idle.map(|reader| reader.context.store)
    }

    pub fn is_idle(&self) -> bool {
        self.idle.is_some()
    }

    /// Starts a task. Does nothing if another task is running.
    pub fn start(&mut self, task: ReadTask) {
        let Some(mut reader) = self.idle.take() else {
            return;
        };

        self.busy = Some(Box::pin(async move {
            let started_at = Instant::now();
            let result = reader.execute(task).await;
            let elapsed = reader.context.store.discount_silence(started_at).elapsed();
            (reader, CompletedRead { result, elapsed })
        }));
    }

    /// Waits for the running task to finish, or indefinitely if the reader is idle.
    ///
    /// This is cancel safe, because the task continues with the next call.
    pub async fn next_result(&mut self) -> CompletedRead {
        let Some(busy) = &mut self.busy else {
            return std::future::pending().await;
        };

        let (reader, completed) = busy.await;
        self.idle = Some(reader);
        self.busy = None;
        completed
    }
}

struct TriageReader<'c> {
    context: Context<'c>,
    options: CheckOptions,
    layout: Layout,
    /// The baseline for the rates of the next sample.
    last_sample: Rc<Sample>,
}

impl TriageReader<'_> {
    async fn execute(&mut self, task: ReadTask) -> ReadResult {
        // The commands' functions may print warnings and declare ids, which must not pile up.
        let context = &mut self.context;
        *context.console = Console::recording(self.layout.clone(), Vec::new());
        context.console.layout_mut().ids = IdAbbreviations::enabled();
        context.update_layout();

        match task {
            ReadTask::Sample => {
                let sample = Sample::fetch(&mut context.store, &self.options).await;
                let sample = sample.map(|sample| {
                    self.last_sample = Rc::new(sample.with_baseline(Some(&self.last_sample)));
                    Rc::clone(&self.last_sample)
                });
                ReadResult::Sample(sample.map_err(|error| error.message_with_causes()))
            }
            ReadTask::List(source) => {
                let list = lists::fetch(context, source, self.options.poison_threshold).await;
                ReadResult::List(source, list.map_err(|error| error.message_with_causes()))
            }
            ReadTask::Facts(selection) => {
                let facts = facts::fetch(context, &selection).await;
                ReadResult::Facts(selection.key(), Box::new(facts))
            }
            ReadTask::Change(job, operation) => {
                ReadResult::Change(job, change::fetch(context, operation).await.ok())
            }
            ReadTask::Access => ReadResult::Access(access::fetch(context).await.ok()),
        }
    }
}
