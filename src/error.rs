//! The one error type that reaches the user: message, exit code ([`ExitStatus`]), causes and hints.
//!
//! It depends on no other module. Messages and hints are in lower case and have no full stop. A
//! hint says what to do next. To add only a message to a library's error, use `anyhow`'s `context`,
//! which gives exit code 1.

use std::error::Error as StdError;
use std::fmt;

/// The exit codes. They are part of the public interface, because scripts depend on them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum ExitStatus {
    /// The command succeeded.
    Ok = 0,
    /// Failed for a reason that has no code of its own.
    Failed = 1,
    /// The command line is wrong.
    Usage = 2,
    /// Some items were done, some were not.
    Partial = 3,
    /// Nothing matched, and `--fail-if-empty` was given.
    Empty = 4,
    /// Declined at the prompt, or the approval that the change needs is missing.
    Declined = 5,
    /// Nothing was done because of the state of the rows, a lock, or a mismatch with `--expect`.
    Conflict = 6,
    /// The schema lacks what the command needs.
    Schema = 7,
    /// The server could not be reached, refused the login, or went away.
    Unavailable = 8,
    /// A privilege is missing, or the server is read-only.
    Forbidden = 9,
    /// The command timed out.
    Timeout = 10,
    /// The audit record could not be written; its transaction was rolled back.
    Audit = 11,
    /// Something was found, and a flag such as `--fail-if-found` was given.
    Found = 12,
    /// A bug in whizbang.
    Bug = 70,
    /// Standard output could not be written.
    Output = 74,
    /// The configuration is wrong.
    Config = 78,
    /// Stopped by Ctrl-C.
    Interrupted = 130,
}

impl ExitStatus {
    /// The status with this exit code. An unknown code is a failure.
    pub fn from_code(code: i32) -> Self {
        let mut statuses = Self::ALL.into_iter().map(|(status, _)| status);
        let known = statuses.find(|status| *status as i32 == code);
        known.unwrap_or(Self::Failed)
    }

    /// The WARNING status of `check`, which uses only the exit codes of monitoring plugins.
    pub const CHECK_WARNING: Self = Self::Failed;
    /// The CRITICAL status of `check`.
    pub const CHECK_CRITICAL: Self = Self::Usage;
    /// The UNKNOWN status of `check`: any failure to get a result, including a usage error.
    pub const CHECK_UNKNOWN: Self = Self::Partial;

    /// Every exit code with its meaning, for the manual. The texts have no full stop.
    pub const ALL: [(Self, &'static str); 17] = [
        (Self::Ok, "success"),
        (Self::Failed, "failed"),
        (Self::Usage, "invalid command line"),
        (
            Self::Partial,
            "partial success: some items did not complete, ids were not found, or a post was lost",
        ),
        (Self::Empty, "nothing matched (only with --fail-if-empty)"),
        (
            Self::Declined,
            "declined at the prompt, or approval is required",
        ),
        (
            Self::Conflict,
            "nothing changed: ids not found, or blocked by row state, a lock or --expect",
        ),
        (
            Self::Schema,
            "the schema doesn't support the command; a migration may be needed",
        ),
        (
            Self::Unavailable,
            "the server is unreachable, the login failed, or the connection was lost",
        ),
        (
            Self::Forbidden,
            "a privilege is missing, or the server is read-only",
        ),
        (Self::Timeout, "timed out"),
        (
            Self::Audit,
            "the audit record could not be written, so the change (or its current chunk) was not \
             applied",
        ),
        (
            Self::Found,
            "something was found (only with a flag such as --fail-if-found)",
        ),
        (Self::Bug, "a bug in whizbang"),
        (Self::Output, "the output could not be written"),
        (Self::Config, "invalid configuration"),
        (Self::Interrupted, "interrupted by Ctrl-C"),
    ];
}

pub type Result<T, E = Error> = std::result::Result<T, E>;

/// An error for the user. It is printed as the message, the chain of causes, and then the hints.
#[derive(Debug)]
pub struct Error {
    status: ExitStatus,
    message: String,
    hints: Vec<String>,
    source: Option<anyhow::Error>,
    not_found: bool,
    login_refused: bool,
    answered_no: bool,
    missing_flag: bool,
}

impl Error {
    pub fn new(status: ExitStatus, message: impl Into<String>) -> Self {
        Self {
            status,
            message: message.into(),
            hints: Vec::new(),
            source: None,
            not_found: false,
            login_refused: false,
            answered_no: false,
            missing_flag: false,
        }
    }

    /// Exit code 2: the command line is wrong.
    pub fn usage(message: impl Into<String>) -> Self {
        Self::new(ExitStatus::Usage, message)
    }

    /// Exit code 78: the configuration is wrong.
    pub fn config(message: impl Into<String>) -> Self {
        Self::new(ExitStatus::Config, message)
    }

    /// Exit code 6: the state of the rows does not allow the change.
    pub fn conflict(message: impl Into<String>) -> Self {
        Self::new(ExitStatus::Conflict, message)
    }

    /// Exit code 6: the command's subject is not in this database. Another database of a fleet may
    /// have it.
    pub fn not_found(message: impl Into<String>) -> Self {
        Self {
            not_found: true,
            ..Self::conflict(message)
        }
    }

    /// Exit code 7: the schema lacks what the command needs.
    pub fn schema(message: impl Into<String>) -> Self {
        Self::new(ExitStatus::Schema, message)
    }

    /// Exit code 70: a bug in whizbang.
    pub fn bug(message: impl Into<String>) -> Self {
        Self::new(ExitStatus::Bug, message)
    }

    /// Adds a hint that says what to do next.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    #[must_use]
    pub fn without_hints(mut self) -> Self {
        self.hints.clear();
        self
    }

    /// Replaces the message, keeping the exit code, cause and hints.
    #[must_use]
    pub fn with_message(self, message: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            ..self
        }
    }

    /// Replaces the exit code, keeping the message, cause and hints.
    #[must_use]
    pub fn with_status(self, status: ExitStatus) -> Self {
        Self { status, ..self }
    }

    /// Adds the cause. For plain text, pass `anyhow::Error::msg(text)`.
    #[must_use]
    pub fn because(mut self, cause: impl Into<anyhow::Error>) -> Self {
        self.source = Some(cause.into());
        self
    }

    pub fn is_caused_by<T: std::error::Error + Send + Sync + 'static>(&self) -> bool {
        self.source.as_ref().is_some_and(anyhow::Error::is::<T>)
    }

    /// The error for a question that the user answered with no.
    pub fn answered_no(message: impl Into<String>) -> Self {
        Self {
            answered_no: true,
            ..Self::new(ExitStatus::Declined, message)
        }
    }

    /// Whether the user said no. Exit code 5 has other causes too, such as a missing approval.
    pub fn is_answered_no(&self) -> bool {
        self.answered_no
    }

    /// Formats the message followed by its chain of causes.
    pub fn message_with_causes(&self) -> String {
        let mut text = self.message.clone();
        let mut cause = self.source();
        while let Some(inner) = cause {
            // Some libraries repeat the cause in the message.
            let cause_text = inner.to_string();
            if !text.contains(&cause_text) {
                text.push_str(": ");
                text.push_str(&cause_text);
            }
            cause = inner.source();
        }
        text
    }

    /// The innermost cause, for an error that replaces this one.
    pub fn root_cause(&self) -> anyhow::Error {
        let chain = std::iter::successors(self.source(), |&cause| cause.source());
        anyhow::Error::msg(chain.last().unwrap_or(self).to_string())
    }

    /// Rewrites the message, its causes and the hints.
    #[must_use]
    pub fn map_text(mut self, rewrite: impl Fn(&str) -> String) -> Self {
        // Callers may still inspect the cause, so it is merged into the message only if need be.
        let message = self.message_with_causes();
        let rewritten = rewrite(&message);
        if rewritten != message {
            self.message = rewritten;
            self.source = None;
        }

        self.hints = self.hints.iter().map(|hint| rewrite(hint)).collect();
        self
    }

    pub fn status(&self) -> ExitStatus {
        self.status
    }

    pub fn is_not_found(&self) -> bool {
        self.not_found
    }

    /// Marks a failure to connect that no retry with the same credentials would cure.
    #[must_use]
    pub fn with_refused_login(mut self) -> Self {
        self.login_refused = true;
        self
    }

    /// Marks the lack of a flag that every change needs. The command may lack others too.
    #[must_use]
    pub fn with_missing_flag(mut self) -> Self {
        self.missing_flag = true;
        self
    }

    pub fn is_missing_flag(&self) -> bool {
        self.missing_flag
    }

    pub fn is_login_refused(&self) -> bool {
        self.login_refused
    }

    pub fn hints(&self) -> &[String] {
        &self.hints
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl StdError for Error {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.source
            .as_deref()
            .map(|source| source as &(dyn StdError + 'static))
    }
}

/// Takes the exit code and hints from an [`Error`] in the chain of causes. If the chain has no such
/// error, the exit code is 1.
impl From<anyhow::Error> for Error {
    fn from(error: anyhow::Error) -> Self {
        let (status, hints) = match error.downcast_ref::<Self>() {
            Some(inner) => (inner.status, inner.hints.clone()),
            None => (ExitStatus::Failed, Vec::new()),
        };

        Self {
            status,
            message: error.to_string(),
            hints,
            source: Some(error),
            not_found: false,
            login_refused: false,
            answered_no: false,
            missing_flag: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Context;

    use super::*;

    #[test]
    fn exit_codes_have_their_documented_numbers() {
        for (status, code) in [
            (ExitStatus::Ok, 0),
            (ExitStatus::Failed, 1),
            (ExitStatus::Usage, 2),
            (ExitStatus::Partial, 3),
            (ExitStatus::Empty, 4),
            (ExitStatus::Declined, 5),
            (ExitStatus::Conflict, 6),
            (ExitStatus::Schema, 7),
            (ExitStatus::Unavailable, 8),
            (ExitStatus::Forbidden, 9),
            (ExitStatus::Timeout, 10),
            (ExitStatus::Audit, 11),
            (ExitStatus::Bug, 70),
            (ExitStatus::Output, 74),
            (ExitStatus::Config, 78),
            (ExitStatus::Interrupted, 130),
        ] {
            assert_eq!(status as u8, code, "{status:?}");
        }
    }

    #[test]
    fn context_keeps_the_causes_hints_and_exit_code() {
        let missing = || std::io::Error::other("no such file");
        let result: std::io::Result<()> = Err(missing());
        let plain = Error::from(result.context("cannot read the list").unwrap_err());
        assert_eq!(plain.status(), ExitStatus::Failed);
        assert_eq!(
            plain.message_with_causes(),
            "cannot read the list: no such file"
        );

        let inner = Error::conflict("the list is locked")
            .because(missing())
            .hint("wait for the other person");
        let outer = Error::from(anyhow::Error::from(inner).context("cannot add a line"));
        assert_eq!(outer.status(), ExitStatus::Conflict);
        assert_eq!(
            outer.message_with_causes(),
            "cannot add a line: the list is locked: no such file"
        );
        assert_eq!(outer.hints(), ["wait for the other person"]);
    }
}
