//! The list of checks. Each is defined in its own file.

mod audit_chain;
mod backlog;
mod blocked_streams;
mod compensation_failed;
mod dead_letters;
mod health;
mod instances;
mod interrupted_operations;
mod invariants;
mod library_sagas;
mod oldest;
mod parked_overdue;
mod pending_approvals;
mod poison;
mod runner;
pub(super) mod standby;
mod stuck_sagas;

use std::future::Future;
use std::pin::Pin;

use super::cache::{CheckOptions, SagaCounts, ServiceCache};
use crate::base::text::counted;
use crate::domain::check::{MeasuredValue, MeasurementUnit};
use crate::domain::diagnosis::HealthProblem;
use crate::error::Result;
use crate::store::service::partial_reads::TablePart;
use crate::store::{ReadTx, Statement};

/// Every check, in the order in which they are run and shown.
pub const CHECKS: &[HealthCheck] = &[
    standby::CHECK,
    dead_letters::CHECK,
    oldest::CHECK,
    poison::CHECK,
    blocked_streams::CHECK,
    backlog::CHECK,
    parked_overdue::CHECK,
    compensation_failed::CHECK,
    stuck_sagas::CHECK,
    library_sagas::CHECK,
    pending_approvals::CHECK,
    interrupted_operations::CHECK,
    runner::CHECK,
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
    pub name: &'static str,
    /// The numbers that the check measures, the main one first.
    pub measures: &'static [MeasureDefinition],
    /// Builds the check's queries, so that those of all checks can be sent together.
    pub prefetch: fn(&ReadTx<'_>, &CheckOptions) -> Vec<Statement>,
    /// Runs the check. The reading has one value per measure, in the same order.
    pub run: for<'l> fn(&'l mut ReadTx<'_>, &'l mut ServiceCache) -> CheckFuture<'l>,
}

impl HealthCheck {
    /// The part of a very large table that the check may read instead of the whole table. The
    /// check's numbers are then lower bounds.
    pub fn table_part(&self) -> Option<TablePart> {
        match self.name {
            "dead-letters" => Some(TablePart::DeadLetters),
            "oldest" | "poison" | "blocked-streams" | "backlog" => Some(TablePart::Outbox),
            _ => None,
        }
    }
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
}

impl MeasureDefinition {
    const fn count(label: &'static str, warning: &'static str, critical: &'static str) -> Self {
        Self {
            label,
            unit: MeasurementUnit::Count,
            warning,
            critical,
        }
    }

    const fn age(label: &'static str, warning: &'static str, critical: &'static str) -> Self {
        Self {
            label,
            unit: MeasurementUnit::Age,
            warning,
            critical,
        }
    }
}

/// The result of a check, before thresholds are applied.
pub struct CheckReading {
    /// One value per measure. If there are none, the check is omitted from the report.
    pub values: Vec<MeasuredValue>,
    pub message: String,
    /// A command that shows or fixes the problem, without the program name.
    pub command: String,
    /// What needs attention if the state is not OK.
    pub advice: Option<CheckAdvice>,
}

/// A short description of what needs attention, and the command to start with.
#[derive(Clone, Debug)]
pub struct CheckAdvice {
    /// The description, such as `2 streams are stuck`.
    pub text: String,
    /// The command to start with, without the program name.
    pub command: String,
    /// How to fix the problem, if running the command is not enough.
    pub remedy: Option<String>,
}

impl CheckReading {
    /// The result for a feature that is not in use.
    fn omitted() -> Self {
        Self {
            values: Vec::new(),
            message: String::new(),
            command: String::new(),
            advice: None,
        }
    }

    fn new(
        values: impl Into<Vec<MeasuredValue>>,
        message: String,
        command: impl Into<String>,
    ) -> Self {
        Self {
            values: values.into(),
            message,
            command: command.into(),
            advice: None,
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
                remedy: None,
            }),
            ..self
        }
    }
}

/// Reports a count of sagas, as a lower bound if some could not be read.
fn saga_reading(sagas: &SagaCounts, count: i64, message: String, command: String) -> CheckReading {
    match sagas.read_errors.first() {
        _ if sagas.definition_count == 0 => CheckReading::new(
            [MeasuredValue::from_count(0)],
            "no sagas are configured".to_owned(),
            "config show",
        ),
        Some(reason) => CheckReading::new(
            [MeasuredValue::at_least(count)],
            format!("at least {message} ({reason})"),
            command,
        ),
        None => CheckReading::new([MeasuredValue::from_count(count)], message, command),
    }
}
