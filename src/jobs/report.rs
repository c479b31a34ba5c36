//! The report of a runbook.

use std::time::Duration;

use serde_json::{Value, json};

use crate::domain::audit_record::RunbookStepRecord;
use crate::domain::runbook::{StepOutput, StepResult};
use crate::output::format::{Column, ReportKind, ReportShape};

/// A step and its result.
pub struct StepReport {
    pub name: String,
    pub result: StepResult,
    pub command: String,
    /// The step's output, or `None` if it did not run.
    pub output: Option<StepOutput>,
    pub elapsed: Option<Duration>,
    /// Why the step was not done, or its output if that is not a report.
    pub message: Option<String>,
    /// Whether a dry run has shown that the step would stop the job.
    pub would_stop: bool,
}

impl StepReport {
    /// The duration, truncated to whole milliseconds.
    fn duration(&self) -> Option<Duration> {
        self.elapsed
            .map(|took| Duration::from_millis(u64::try_from(took.as_millis()).unwrap_or(u64::MAX)))
    }

    fn summary(&self) -> Option<Value> {
        self.output
            .as_ref()
            .filter(|output| !output.summary.is_empty())
            .map(|output| json!(output.summary))
    }

    /// The result as it is stored in the operation's item.
    pub fn to_audit_json(&self) -> Value {
        let record = self.output.as_ref().map(|output| RunbookStepRecord {
            exit_code: output.exit_code,
            rows: output.row_count,
            summary: &output.summary,
        });
        json!(record)
    }
}

pub static KIND: ReportKind<StepReport> = ReportKind {
    name: "runbook",
    version: 1,
    doc: "One runbook step and its result",
    columns: &[
        Column::new("step", "its name").with_cell(|step| step.name.clone().into()),
        Column::new(
            "result",
            "done, skipped (a condition was not met), failed, or not-run (an earlier step failed)",
        )
        .with_cell(|step| step.result.name().into()),
        Column::new(
            "exit_code",
            "the command's exit code; null if it did not run",
        )
        .align_right()
        .with_cell(|step| {
            step.output
                .as_ref()
                .map(|output| i32::from(output.exit_code))
                .into()
        }),
        Column::new("duration", "how long it ran")
            .low_priority()
            .with_cell(|step| step.duration().into()),
        Column::new(
            "rows",
            "number of rows in its report; null if there was no report",
        )
        .align_right()
        .with_cell(|step| {
            step.output
                .as_ref()
                .and_then(|output| output.row_count)
                .into()
        }),
        Column::new("command", "the command it runs")
            .low_priority()
            .with_cell(|step| step.command.clone().into()),
        Column::new("summary", "the summary of its report")
            .wide_only()
            .with_cell(|step| step.summary().into()),
        Column::new(
            "message",
            "why it was skipped or failed, or its output if that is not a report",
        )
        .no_truncate()
        .with_cell(|step| step.message.clone().into()),
    ],
    id: "step",
    shape: ReportShape::List,
    summary: &[
        ("runbook", "its name"),
        ("dry_run", "whether changes were only previewed"),
        (
            "operation_id",
            "the parent of the steps' operations; null if the runbook changes nothing",
        ),
        ("exit_code", "the worst exit code of its steps"),
        ("matched", "all steps"),
        ("done", "steps that ran"),
        ("skipped", "steps whose condition was not met"),
        ("failed", "steps that failed"),
        ("ready", "only in a dry run: the same as done"),
        (
            "pending",
            "steps that were not run, because an earlier one failed",
        ),
    ],
};
