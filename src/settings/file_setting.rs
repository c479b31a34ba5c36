//! Settings that come only from the configuration file.
//!
//! A run that does not need the file to connect continues even if the file is invalid. These
//! settings are then unknown rather than unset, and code that depends on them must fail.

use std::sync::Arc;

use crate::error::{Error, Result};
use crate::invocation::suggest::command;

#[derive(Clone, Debug)]
pub struct FileSetting<T> {
    /// The configured value, or the default.
    value: T,
    /// The error that prevented the file from being read, if any.
    file_error: Option<Arc<str>>,
}

impl<T> FileSetting<T> {
    pub(super) fn new(value: T, file_error: Option<Arc<str>>) -> Self {
        Self { value, file_error }
    }

    /// Returns the value, or fails if the file is unreadable. Use this for guards and anything else
    /// that must be correct.
    ///
    /// `subject` completes the sentence "cannot determine ..".
    pub fn require(&self, subject: &str) -> Result<&T> {
        let Some(file_error) = &self.file_error else {
            return Ok(&self.value);
        };

        let hint = format!(
            "fix the configuration file; run {} for details",
            command!("config check")
        );
        Err(Error::config(format!("cannot determine {subject}: {file_error}")).hint(hint))
    }

    /// Returns the value, or `None` if the file is unreadable.
    pub fn if_known(&self) -> Option<&T> {
        self.file_error.is_none().then_some(&self.value)
    }

    /// Returns the value, or the default if the file is unreadable. Use this only for display.
    pub fn or_default(&self) -> &T {
        &self.value
    }
}
