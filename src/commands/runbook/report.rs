//! The report of a runbook.

use std::time::Duration;

use serde_json::{Value, json};

use crate::domain::runbook::{StepOutput, StepResult};
use crate::view::{Column, Kind, Shape};

/// A step and its result.
pub struct Line {
    pub name: String,
    pub result: StepResult,
    pub command: String,
    /// `None` if the step did not run.
    pub ran: Option<StepOutput>,
    pub took: Option<Duration>,
    /// Why the step was not done, or its output if that is not a report.
    pub message: Option<String>,
}

impl Line {
    /// The duration, cut to whole milliseconds.
    fn duration(&self) -> Option<Duration> {
        self.took.map(|took| Duration::from_millis(u64::try_from(took.as_millis()).unwrap_or(u64::MAX)))
    }

    fn summary(&self) -> Option<Value> {
        self.ran.as_ref().filter(|ran| !ran.summary.is_empty()).map(|ran| json!(ran.summary))
    }

    /// The result as it is stored in the operation's item.
    pub fn after(&self) -> Value {
        match &self.ran {
            Some(ran) => json!({"exit_code": ran.exit, "rows": ran.rows, "summary": ran.summary}),
            None => Value::Null,
        }
    }
}

pub static KIND: Kind<Line> = Kind {
    name: "runbook",
    version: 1,
    doc: "One step of a runbook, with what became of it",
    columns: &[
        Column::new("step", "its name").shows(|step| step.name.clone().into()),
        Column::new(
            "result",
            "done, skipped (a condition does not hold), failed, or not-run (an earlier one failed)",
        )
        .shows(|step| step.result.name().into()),
        Column::new("exit_code", "of its command; null where that was not run")
            .right()
            .shows(|step| step.ran.as_ref().map(|ran| i32::from(ran.exit)).into()),
        Column::new("duration", "how long it ran").spare().shows(|step| step.duration().into()),
        Column::new("rows", "rows of its report; null where it made none")
            .right()
            .shows(|step| step.ran.as_ref().and_then(|ran| ran.rows).into()),
        Column::new("command", "what it runs").spare().shows(|step| step.command.clone().into()),
        Column::new("summary", "the summary of its report").wide().shows(|step| step.summary().into()),
        Column::new("message", "why it was not done, or what it printed that is no report")
            .whole()
            .shows(|step| step.message.clone().into()),
    ],
    id: "step",
    shape: Shape::List,
    summary: &[
        ("runbook", "its name"),
        ("dry_run", "whether its changes were only shown"),
        (
            "operation_id",
            "the operation of which those of its steps are parts; null where it changes nothing",
        ),
        ("exit_code", "the worst of its steps"),
        ("matched", "all steps"),
        ("done", "steps that ran"),
        ("skipped", "steps of which a condition did not hold"),
        ("failed", "steps that failed"),
        ("pending", "steps that were not run, because an earlier one failed"),
    ],
};
