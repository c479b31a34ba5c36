//! The rules for free text that is stored in the audit log.
//!
//! Audit records are never deleted, and the text of an operation is repeated in the record of each
//! of its chunks.

use crate::base::text::{contains_control, first_chars};
use crate::error::{Error, Result};

/// A kind of text that people supply and the audit log keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum AuditText {
    Reason,
    Note,
    Evidence,
    Ticket,
    Actor,
    Generation,
    Environment,
}

impl AuditText {
    const fn max_chars(self) -> usize {
        match self {
            Self::Reason | Self::Note | Self::Evidence => 10_000,
            // A ticket may be a URL.
            Self::Ticket => 500,
            Self::Actor | Self::Generation | Self::Environment => 200,
        }
    }

    /// Returns the trimmed text. Fails with a usage error unless it is one line of plain text,
    /// neither empty nor too long.
    pub fn validate(self, text: &str) -> Result<&str> {
        let text = text.trim();
        if text.is_empty() {
            return Err(Error::usage(format!("the {self} is empty")));
        }

        self.check_length(text)?;
        if contains_control(text) {
            return Err(
                Error::usage(format!("the {self} contains control characters"))
                    .hint(format!("write the {self} as one line of plain text")),
            );
        }
        Ok(text)
    }

    /// Fails with a usage error if the text is too long.
    pub fn check_length(self, text: &str) -> Result<()> {
        let length = text.chars().count();
        let limit = self.max_chars();
        if length <= limit {
            return Ok(());
        }

        let error = Error::usage(format!(
            "the {self} has {length} characters, but the limit is {limit}"
        ));
        Err(match self {
            Self::Reason | Self::Note | Self::Evidence => {
                error.hint("summarize it, and link to the details with `--ticket`")
            }
            Self::Ticket | Self::Actor | Self::Generation | Self::Environment => error,
        })
    }

    /// Cuts text that was stored before there was a limit, so that it can be used again.
    pub fn truncate(self, text: &str) -> &str {
        first_chars(text, self.max_chars())
    }
}
