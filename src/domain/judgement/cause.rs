//! The causes of errors, as screens name them and `--cause` selects them.

use crate::domain::error_text::{
    SEARCH_PATH_ADVICE, is_lasting_rejection, is_rewind_without_search_path,
};
use crate::domain::rejection::RETRY_ADVICE;
use std::fmt;

use clap::ValueEnum;

use super::Verdict;

/// What kind of problem an error shows.
///
/// Causes don't map one to one to verdicts. An unknown error has the verdict `page`, or `quarantine`
/// once it has repeated, and errors that need a fix have the same two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum ErrorCause {
    /// Another attempt may succeed
    Transient,
    /// The message can't succeed until the code or the data changes
    #[value(alias = "needs a fix")]
    NeedsAFix,
    /// The other side refused the request
    Rejected,
    /// The message may have taken effect
    #[value(alias = "check first")]
    CheckFirst,
    /// No rule recognizes the error
    Unknown,
}

impl ErrorCause {
    /// The value of `--cause`.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The words for a screen.
    pub fn label(self) -> &'static str {
        match self {
            Self::Transient => "transient",
            Self::NeedsAFix => "needs a fix",
            Self::Rejected => "rejected",
            Self::CheckFirst => "check first",
            Self::Unknown => "unknown",
        }
    }

    /// The cause of an error that a rule has recognized.
    pub(super) fn of_recognized(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Page => Self::NeedsAFix,
            verdict => verdict.into(),
        }
    }

    /// Returns the cause, unless it is unknown only because there is no error to read.
    pub fn if_informative(self, error: Option<&str>) -> Option<Self> {
        let has_error = error.is_some_and(|text| !text.trim().is_empty());
        (has_error || self != Self::Unknown).then_some(self)
    }

    /// Says what the cause means for running the message again.
    pub fn advice(self, error: Option<&str>) -> &'static str {
        match self {
            _ if error.is_some_and(is_lasting_rejection) => RETRY_ADVICE,
            _ if error.is_some_and(is_rewind_without_search_path) => SEARCH_PATH_ADVICE,
            Self::Transient => "The error looks transient, so a retry may succeed.",
            Self::NeedsAFix => "Retries will fail until this error is fixed.",
            Self::Rejected => {
                "The request seems to have been rejected, so a retry is unlikely to help."
            }
            Self::CheckFirst => {
                "The step may have taken effect. Check the other system before you retry it."
            }
            Self::Unknown => "The cause is unknown. Read the error, and then try a few messages.",
        }
    }
}

impl fmt::Display for ErrorCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl From<Verdict> for ErrorCause {
    /// The cause of most errors with this verdict.
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Retry => Self::Transient,
            Verdict::Compensate => Self::Rejected,
            Verdict::Quarantine => Self::NeedsAFix,
            Verdict::Probe => Self::CheckFirst,
            Verdict::Page => Self::Unknown,
        }
    }
}

/// The part of a judgement by which messages are counted and selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ErrorClass {
    pub verdict: Verdict,
    pub cause: ErrorCause,
}

/// The classes that `--verdict` and `--cause` select. An empty list allows any value.
#[derive(Clone, Debug, Default)]
pub struct ClassFilter {
    pub verdicts: Vec<Verdict>,
    pub causes: Vec<ErrorCause>,
}

impl ClassFilter {
    pub fn is_empty(&self) -> bool {
        self.verdicts.is_empty() && self.causes.is_empty()
    }

    /// Whether a message passes. `class` is `None` if it has not failed.
    pub fn admits(&self, class: Option<ErrorClass>) -> bool {
        let Some(ErrorClass { verdict, cause }) = class else {
            return self.is_empty();
        };

        (self.verdicts.is_empty() || self.verdicts.contains(&verdict))
            && (self.causes.is_empty() || self.causes.contains(&cause))
    }
}
