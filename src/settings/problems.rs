//! Collects configuration problems. `config check` shows all of them; other commands show the
//! first.

use crate::error::{Error, Result};
use crate::invocation::suggest::command;

/// Problems in the order in which they were found.
#[derive(Debug, Default)]
pub(super) struct ConfigProblems(Vec<Error>);

impl ConfigProblems {
    pub fn push(&mut self, problem: Error) {
        self.0.push(problem);
    }

    /// Returns the value, or records the error and returns `None`.
    pub fn ok_or_record<T>(&mut self, result: Result<T>) -> Option<T> {
        match result {
            Ok(value) => Some(value),
            Err(problem) => {
                self.push(problem);
                None
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn append(&mut self, others: Self) {
        self.0.extend(others.0);
    }

    pub fn into_all(self) -> Vec<Error> {
        self.0
    }

    /// The first problem, with a hint if there are more.
    pub fn into_first(self) -> Option<Error> {
        let count = self.0.len();
        let first = self.0.into_iter().next()?;
        if count == 1 {
            return Some(first);
        }
        Some(first.hint(format!(
            "run {} to see all {count} problems",
            command!("config check")
        )))
    }
}
