//! Tells a listener what the store is waiting for, so that a slow command can show it.

use std::sync::Arc;

/// What a [`WaitListener`] is told.
#[derive(Clone, Copy, Debug)]
pub enum WaitEvent<'t> {
    /// The server was given a task, which is worded like an error context: "count the work rows".
    Task(&'t str),
    /// The store no longer waits, and the command may print again.
    End,
}

pub type WaitListener = Arc<dyn Fn(WaitEvent<'_>) + Send + Sync>;

/// A wait for the server, which ends when this is dropped.
#[derive(Default)]
pub(in crate::store) struct ServerWait(Option<WaitListener>);

impl ServerWait {
    pub fn begin(listener: Option<WaitListener>, task: &str) -> Self {
        let wait = Self(listener);
        wait.set_task(task);
        wait
    }

    pub fn set_task(&self, task: &str) {
        if let Some(listener) = &self.0 {
            listener(WaitEvent::Task(task));
        }
    }
}

impl Drop for ServerWait {
    fn drop(&mut self) {
        if let Some(listener) = &self.0 {
            listener(WaitEvent::End);
        }
    }
}
