//! The alerts that `--notify` posts.

mod decision;
mod history;
#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::BTreeMap;

pub use self::decision::{PostDecision, QUIET_TIME, decide};
pub use self::history::AlertHistory;
use super::cause::FailedMessages;
use super::check::CheckState;
use super::judgement::ErrorClass;
use super::redact::Redactor;
use super::signature::ErrorGroupKey;
use crate::base::instant::Instant;
use crate::base::text::truncate_width;
use crate::error::{Error, ExitStatus};
use crate::invocation::suggest::command;

/// The key of the problem that the command itself has failed.
pub const COMMAND_FAILED: &str = "error";
/// Every key of a problem begins with this.
pub const EVERY_KEY: &str = "";
/// How many names one problem may have. If the history has no room for them, every run posts.
pub const MAX_TRACKED_NAMES: usize = 200;
const MAX_HEADLINE_WIDTH: usize = 120;

/// The problems that one run of a command found.
#[derive(Clone, Debug, Default)]
pub struct Alert {
    /// The command that produced the alert.
    pub source: &'static str,
    /// The service or fleet, such as `orders on shop`.
    pub subject: String,
    pub place: AlertPlace,
    pub problems: Vec<AlertProblem>,
    /// The keys of the problems that are not listed, because someone acknowledged them.
    pub acknowledged: Vec<String>,
    /// The beginnings of the keys of the problems that this run couldn't look for.
    pub unchecked: Vec<String>,
    /// The keys of the problems that are not listed, because another one says the same.
    pub covered: Vec<String>,
    /// The problems that are absent, but would be if the service were only retrying the messages.
    pub quiet_failures: Vec<QuietFailures>,
    /// The headlines of the problems that have cleared since the last post.
    pub cleared: Vec<String>,
    /// What the all-clear of a problem has to say, by its key. The problem may already be absent.
    pub closing_notes: BTreeMap<String, &'static str>,
    /// Tenants with their number of unrecovered dead letters.
    pub tenants: Vec<(String, i64)>,
    pub notes: Vec<String>,
    /// What the run has paid. This is always posted, and needs no all-clear.
    pub receipts: Vec<String>,
}

/// Where the problems are. Staging and production usually have the same subject.
#[derive(Clone, Debug, Default)]
pub struct AlertPlace {
    pub environment: Option<String>,
    pub profile: Option<String>,
    /// The host and port of the database. `None` for a fleet.
    pub server: Option<String>,
}

/// A service in which a run found no dead letters or poison messages.
#[derive(Clone, Debug)]
pub struct QuietFailures {
    /// The key that the problem would have.
    pub key: String,
    pub profile: Option<String>,
    pub service: String,
    /// Whether the service is retrying messages that have failed repeatedly.
    pub are_being_retried: bool,
}

#[derive(Clone, Debug)]
pub struct AlertProblem {
    /// Identifies the problem across runs. Problems that share a key are tracked as one. `None` for
    /// a problem that is reported only once, so that its absence from the next run doesn't mean
    /// that it has cleared.
    pub key: Option<String>,
    pub state: CheckState,
    pub patience: Patience,
    /// Whether it is a reason for the post.
    pub is_news: bool,
    /// Whether it is news only because it concerns other things than before, and no more of them.
    pub has_only_shifted: bool,
    /// What its all-clear calls it, if its headline can still be true then.
    pub cleared_as: Option<String>,
    /// When an earlier run found it, if that run's post failed and this run didn't find it.
    pub unsent_since: Option<Instant>,
    /// How many things are affected, or 0 if that isn't counted.
    pub count: i64,
    /// The names of what is affected, if each further one is news, as a paused type is.
    pub names: Vec<String>,
    pub text: String,
    /// Further sentences, each of which gets a line of its own.
    pub details: Vec<String>,
    /// A command that helps to investigate or fix the problem.
    pub command: Option<String>,
    /// Where to find the causes, if the problem is a number of failed messages.
    pub cause_search: Option<CauseSearch>,
    /// The causes, new ones first and then the most frequent. `None` if they have not been read.
    pub causes: Option<Vec<AlertCause>>,
}

/// How long a problem has to last before it is posted, from the shortest time to the longest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Patience {
    None,
    /// It is expected for a while after the database was unreachable, and is otherwise posted at
    /// once.
    AfterOutage,
    /// One query can fail by accident.
    SecondRun,
    /// A restart of the service causes it for a minute.
    AfterRestart,
    /// It often passes without an operator.
    GracePeriod,
}

#[derive(Clone, Debug)]
pub struct CauseSearch {
    pub profile: Option<String>,
    pub service: String,
    pub messages: FailedMessages,
}

/// One error behind a problem.
#[derive(Clone, Debug)]
pub struct AlertCause {
    pub key: ErrorGroupKey,
    /// Whether the job has posted the problem without this error, without one of its types, or
    /// only before a quiet time.
    pub is_new: bool,
    /// Whether a message has failed with it within [`QUIET_TIME`].
    pub is_recent: bool,
    pub count: i64,
    /// The error, with everything masked that doesn't identify the cause.
    pub error: String,
    /// The most frequent verdict and cause.
    pub class: Option<ErrorClass>,
    /// The message types with their counts, the most frequent first.
    pub message_types: Vec<(String, i64)>,
    /// The tenants with their counts, the most frequent first.
    pub tenants: Vec<(String, i64)>,
    /// What to do, as a sentence that leads to `command`.
    pub advice: String,
    pub command: String,
}

impl AlertProblem {
    /// Creates a problem that is neither tracked nor counted.
    pub fn new(state: CheckState, text: String, command: Option<String>) -> Self {
        Self {
            key: None,
            state,
            patience: Patience::None,
            is_news: false,
            has_only_shifted: false,
            cleared_as: None,
            unsent_since: None,
            count: 0,
            names: Vec::new(),
            text,
            details: Vec::new(),
            command,
            cause_search: None,
            causes: None,
        }
    }

    /// The first sentence of the text, without its full stop.
    pub fn headline(&self) -> Cow<'_, str> {
        let sentence = self.text.split(". ").next().unwrap_or_default();
        truncate_width(sentence.trim_end_matches('.'), MAX_HEADLINE_WIDTH)
    }

    /// The text and its details in one paragraph.
    pub fn full_text(&self) -> String {
        let sentences = std::iter::once(&self.text).chain(&self.details);
        Vec::from_iter(sentences.map(String::as_str)).join(" ")
    }

    pub fn has_new_cause(&self) -> bool {
        self.causes.iter().flatten().any(|cause| cause.is_new)
    }
}

/// The reason for posting an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum AlertEvent {
    Problem,
    Worse,
    /// A serious problem has not been posted for a long time.
    Reminder,
    Acknowledged,
    /// Some problems have cleared, but others remain.
    Cleared,
    Resolved,
    Report,
}

impl Alert {
    /// Adds the error that has ended the alert's command.
    #[must_use]
    pub fn with_failure(mut self, error: &Error, profile: Option<&str>) -> Self {
        let command = command!("doctor").in_profile(profile).line();
        let problem = AlertProblem {
            key: Some(COMMAND_FAILED.to_owned()),
            patience: match error.status() {
                ExitStatus::Timeout if self.source == "check" => Patience::SecondRun,
                _ => Patience::None,
            },
            ..AlertProblem::new(
                CheckState::Unknown,
                error.message_with_causes(),
                Some(command),
            )
        };

        self.problems.push(problem);
        self.unchecked = vec![EVERY_KEY.to_owned()];
        self
    }

    pub fn new(source: &'static str, subject: String) -> Self {
        Self {
            source,
            subject,
            ..Self::default()
        }
    }

    /// The most severe state among the problems.
    pub fn state(&self) -> CheckState {
        self.problems
            .iter()
            .map(|problem| problem.state)
            .max()
            .unwrap_or_default()
    }

    pub fn redact(&mut self, redactor: &Redactor) {
        for problem in &mut self.problems {
            problem.text = redactor.redact_text(&problem.text);
            if let Some(command) = &mut problem.command {
                *command = redactor.redact_text(command);
            }
            for text in problem.names.iter_mut().chain(&mut problem.details) {
                *text = redactor.redact_text(text);
            }
            for cause in problem.causes.iter_mut().flatten() {
                for (name, _) in cause.message_types.iter_mut().chain(&mut cause.tenants) {
                    *name = redactor.redact_text(name);
                }
            }
        }
        for (tenant, _) in &mut self.tenants {
            *tenant = redactor.redact_text(tenant);
        }
        for note in self.notes.iter_mut().chain(&mut self.receipts) {
            *note = redactor.redact_text(note);
        }
        self.subject = redactor.redact_text(&self.subject);
    }
}
