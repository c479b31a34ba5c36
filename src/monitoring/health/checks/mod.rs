//! The list of checks. Each is defined in its own file.

mod audit_chain;
mod backlog;
mod blocked_streams;
mod bulk_commands;
mod compensation_failed;
mod crash_loop;
mod dead_letters;
mod health;
mod instances;
mod interrupted_operations;
mod invariants;
mod jobs;
mod library_sagas;
mod lost_parks;
mod name;
mod old_plans;
mod oldest;
mod parked_overdue;
pub(super) mod paused_types;
mod pending_approvals;
mod poison;
mod recovery;
mod rejected_publishes;
mod runner;
pub(super) mod standby;
mod stopped_queue;
mod stuck_sagas;
mod unattended;

pub use invariants::InvariantGaps;
pub use name::CheckName;

use std::future::Future;
use std::pin::Pin;

use uuid::Uuid;

use super::cache::{CheckOptions, ServiceCache};
use super::saga_counts::SagaCounts;
use crate::base::text::counted;
use crate::domain::check::{CheckState, MeasuredValue, MeasurementUnit};
use crate::domain::diagnosis::HealthProblem;
use crate::error::Result;
use crate::store::{ReadTx, Statement};

/// Every check, in the order in which they are run and shown.
pub const CHECKS: &[HealthCheck] = &[
    standby::CHECK,
    // A headline names the first of equally bad results, and `dead-letters` sounds harmless.
    recovery::RECEPTORS,
    recovery::REJECTED,
    rejected_publishes::UNRESOLVED,
    unattended::OVERDUE,
    unattended::GIVEN_UP,
    dead_letters::CHECK,
    recovery::AT_RISK,
    recovery::DAMAGED,
    recovery::SENT,
    recovery::DETACHED,
    rejected_publishes::CHECK,
    oldest::CHECK,
    crash_loop::CHECK,
    poison::CHECK,
    blocked_streams::CHECK,
    stopped_queue::CHECK,
    paused_types::CHECK,
    backlog::CHECK,
    parked_overdue::CHECK,
    lost_parks::CHECK,
    bulk_commands::CHECK,
    compensation_failed::CHECK,
    stuck_sagas::CHECK,
    library_sagas::CHECK,
    pending_approvals::CHECK,
    interrupted_operations::CHECK,
    old_plans::CHECK,
    runner::CHECK,
    jobs::CHECK,
    invariants::CHECK,
    instances::CHECK,
    audit_chain::CHECK,
    health::PARTITION_MAP,
    health::ROLES,
    health::SCHEDULES,
    health::EVENT_BODIES,
    health::REWINDS,
    health::MAINTENANCE,
];

/// The definition of one check.
pub struct HealthCheck {
    pub name: CheckName,
    /// The numbers that the check measures, the main one first.
    pub measures: &'static [MeasureDefinition],
    /// Builds the check's queries, so that those of all checks can be sent together.
    pub prefetch: fn(&ReadTx<'_>, &CheckOptions) -> Vec<Statement>,
    /// Runs the check. The reading has one value per measure, in the same order.
    pub run: for<'l> fn(&'l mut ReadTx<'_>, &'l mut ServiceCache) -> CheckFuture<'l>,
}

pub type CheckFuture<'l> = Pin<Box<dyn Future<Output = Result<CheckReading>> + 'l>>;

/// A number that a check measures.
pub struct MeasureDefinition {
    /// The label in performance data.
    pub label: &'static str,
    pub unit: MeasurementUnit,
    /// The default range outside of which the state is WARNING. Empty means never.
    pub warning: &'static str,
    /// The default range outside of which the state is CRITICAL. Empty means never.
    pub critical: &'static str,
    /// The description in the manual.
    pub meaning: &'static str,
    /// The measure whose ranges from the command line also apply to this one, unless it has its own.
    pub inherits_from: Option<&'static str>,
}

impl MeasureDefinition {
    const fn count(
        label: &'static str,
        warning: &'static str,
        critical: &'static str,
        meaning: &'static str,
    ) -> Self {
        Self {
            label,
            unit: MeasurementUnit::Count,
            warning,
            critical,
            meaning,
            inherits_from: None,
        }
    }

    const fn age(
        label: &'static str,
        warning: &'static str,
        critical: &'static str,
        meaning: &'static str,
    ) -> Self {
        Self {
            label,
            unit: MeasurementUnit::Age,
            warning,
            critical,
            meaning,
            inherits_from: None,
        }
    }
}

/// The result of a check, before thresholds are applied.
pub struct CheckReading {
    /// One value per measure, or none if the check doesn't apply.
    pub values: Vec<MeasuredValue>,
    /// Whether the check is left out of the report.
    pub is_omitted: bool,
    pub message: String,
    /// A command that shows or fixes the problem, without the program name.
    pub command: String,
    /// What needs attention if the state is not OK.
    pub advice: Option<CheckAdvice>,
    /// Another check that reports everything that this one has found, so that a post needs only that.
    pub covered_by: Option<CheckName>,
}

/// A short description of what needs attention, and the command to start with.
#[derive(Clone, Debug, Default)]
pub struct CheckAdvice {
    /// The description, such as `2 streams are stuck`.
    pub text: String,
    /// The command to start with, without the program name.
    pub command: String,
    /// A command without the filters of `command`, which fits beside `text` on the overview.
    pub short_command: Option<&'static str>,
    /// The only stream that is concerned, which the overview then explains instead of listing it.
    pub only_stream: Option<Uuid>,
    /// The queued messages that it names, whose ids a terminal may abbreviate.
    pub messages: Vec<Uuid>,
    /// Why the problem exists, as a clause that can follow "because".
    pub cause: Option<String>,
    /// How to fix the problem, if running the command is not enough.
    pub remedy: Option<String>,
    /// A longer description for an alert, if `text` leaves out the number that the check reports.
    pub alert_text: Option<String>,
    /// The names of what is affected, if each further one is a new problem for an alert or an
    /// acknowledgement.
    pub names: Vec<String>,
    /// The check whose place it takes in the order of urgency, if not its own.
    pub ranks_with: Option<CheckName>,
    /// Whether the check has explained the problem, so that the overview needs no cause for it.
    pub is_explained: bool,
    /// The state of what the text describes, if other lines describe the worse part of the result.
    pub lesser_state: Option<CheckState>,
    /// What the all-clear has to say, as a sentence.
    pub closing_note: Option<&'static str>,
    /// Whether an ordinary restart causes the problem for a moment.
    pub is_usual_in_restart: bool,
    /// Another check, and a text for both with which the overview can give them one line.
    pub joined_with: Option<(CheckName, String)>,
}

impl CheckReading {
    /// The result for a feature that is not in use.
    fn omitted() -> Self {
        Self {
            is_omitted: true,
            ..Self::new([], String::new(), "")
        }
    }

    /// The result of a check that is only reported if it finds something.
    fn nothing_found() -> Self {
        Self {
            values: vec![MeasuredValue::from_count(0)],
            ..Self::omitted()
        }
    }

    fn new(
        values: impl Into<Vec<MeasuredValue>>,
        message: String,
        command: impl Into<String>,
    ) -> Self {
        Self {
            values: values.into(),
            is_omitted: false,
            message,
            command: command.into(),
            advice: None,
            covered_by: None,
        }
    }

    fn from_problem(values: impl Into<Vec<MeasuredValue>>, problem: HealthProblem) -> Self {
        let remedy = Some(format!("{}. {}.", problem.detail, problem.remedy));
        let reading = Self::new(values, problem.to_string(), &problem.command);
        Self {
            advice: Some(CheckAdvice {
                text: problem.summary,
                command: problem.command,
                remedy,
                ..CheckAdvice::default()
            }),
            ..reading
        }
    }

    /// Sets what needs attention. `command` defaults to the check's own.
    fn with_advice(self, text: impl Into<String>, command: Option<&str>) -> Self {
        let command = command.unwrap_or(&self.command).to_owned();
        Self {
            advice: Some(CheckAdvice {
                text: text.into(),
                command,
                ..CheckAdvice::default()
            }),
            ..self
        }
    }

    /// Sets the command that the overview suggests.
    fn with_short_command(mut self, command: &'static str) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.short_command = Some(command);
        }
        self
    }

    /// Says why the problem exists, as a clause that can follow "because".
    fn with_cause(mut self, cause: String) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.cause = Some(cause);
        }
        self
    }

    /// Says how to fix the problem, in whole sentences.
    fn with_remedy(mut self, remedy: &str) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.remedy = Some(remedy.to_owned());
        }
        self
    }

    fn with_messages(mut self, ids: Vec<Uuid>) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.messages = ids;
        }
        self
    }

    fn joined_with(mut self, check: CheckName, text: String) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.joined_with = Some((check, text));
        }
        self
    }

    fn with_names(mut self, names: impl IntoIterator<Item = String>) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.names = Vec::from_iter(names);
        }
        self
    }

    /// Marks the problem as an outage. That is urgent, and its `names` make it news even if a wait
    /// was already posted or acknowledged.
    fn into_outage(mut self, names: impl IntoIterator<Item = String>) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.is_explained = true;
        }
        self.with_names(names).ranking_with(CheckName::Instances)
    }

    /// Gives the problem the place of another check in the order of urgency.
    fn ranking_with(mut self, check: CheckName) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.ranks_with = Some(check);
        }
        self
    }

    fn usual_in_restart(mut self, is_usual: bool) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.is_usual_in_restart = is_usual;
        }
        self
    }

    fn with_closing_note(mut self, note: Option<&'static str>) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.closing_note = note;
        }
        self
    }

    /// Sets how an alert words the advice.
    fn with_alert_text(mut self, text: String) -> Self {
        if let Some(advice) = &mut self.advice {
            advice.alert_text = Some(text);
        }
        self
    }
}

/// Reports a count of sagas, with the reason if some could not be read.
fn saga_reading(
    sagas: &SagaCounts,
    count: MeasuredValue,
    message: String,
    command: String,
) -> CheckReading {
    match sagas.read_errors.first() {
        _ if sagas.definition_count == 0 => CheckReading::new(
            [MeasuredValue::from_count(0)],
            "no sagas are configured".to_owned(),
            "config show",
        ),
        Some(reason) => CheckReading::new([count], format!("{message} ({reason})"), command),
        None => CheckReading::new([count], message, command),
    }
}
