//! The alerts that `--notify` posts.

mod posted;

pub use self::posted::PostedAlerts;
use super::cause::FailedMessages;
use super::check::CheckState;
use super::judgement::Verdict;
use super::redact::Redactor;
use super::signature::ErrorGroupKey;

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
    /// Tenants with their number of unrecovered dead letters.
    pub tenants: Vec<(String, i64)>,
    pub notes: Vec<String>,
}

/// Where the problems are. Staging and production usually have the same subject.
#[derive(Clone, Debug, Default)]
pub struct AlertPlace {
    pub environment: Option<String>,
    pub profile: Option<String>,
    /// The host and port of the database. `None` for a fleet.
    pub server: Option<String>,
}

#[derive(Clone, Debug)]
pub struct AlertProblem {
    /// Identifies the problem across runs. `None` for a problem that is reported only once, so that
    /// its absence from the next run doesn't mean that it has cleared.
    pub key: Option<String>,
    pub state: CheckState,
    /// How many things are affected, or 0 if that isn't counted.
    pub count: i64,
    pub text: String,
    /// A command that helps to investigate or fix the problem.
    pub command: Option<String>,
    /// Where to find the causes, if the problem is a number of failed messages.
    pub cause_search: Option<CauseSearch>,
    /// The causes, new ones first and then the most frequent. `None` if they have not been read.
    pub causes: Option<Vec<AlertCause>>,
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
    /// Whether the job's previous run didn't find this error.
    pub is_new: bool,
    pub count: i64,
    /// The error, with everything masked that doesn't identify the cause.
    pub error: String,
    /// The most frequent verdict.
    pub verdict: Option<Verdict>,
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
            count: 0,
            text,
            command,
            cause_search: None,
            causes: None,
        }
    }

    /// Whether the messages are still being tried. Their errors may then alternate, which is not
    /// news each time.
    fn has_changing_errors(&self) -> bool {
        let messages = self.cause_search.as_ref().map(|search| search.messages);
        matches!(messages, Some(FailedMessages::PoisonCandidates { .. }))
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
    Acknowledged,
    Resolved,
    Report,
}

impl Alert {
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
            for cause in problem.causes.iter_mut().flatten() {
                for (name, _) in cause.message_types.iter_mut().chain(&mut cause.tenants) {
                    *name = redactor.redact_text(name);
                }
            }
        }
        for (tenant, _) in &mut self.tenants {
            *tenant = redactor.redact_text(tenant);
        }
        for note in &mut self.notes {
            *note = redactor.redact_text(note);
        }
        self.subject = redactor.redact_text(&self.subject);
    }
}
